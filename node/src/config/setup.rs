//! Loads genesis, keys and settings, and checks them against each other.

use std::sync::Arc;

use anyhow::bail;
use cairn_ledger::chain::Chain;
use cairn_proto::v1;
use ed25519_dalek::SigningKey;
use libp2p::{PeerId, identity};

use super::{Config, MemberConfig, keys, number};
use crate::disk::mount;
use crate::peers::PeersConfig;

/// Everything that a member starts from, checked.
pub struct Setup {
    pub chain: Arc<Chain>,
    pub settings: MemberConfig,
    /// Proves to peers who this node is.
    pub network_key: identity::Keypair,
    /// Cosigns checkpoints.
    pub cosign_key: SigningKey,
}

impl Setup {
    /// Reads genesis and keys and checks them against each other and the settings.
    pub fn load(config: &Config) -> anyhow::Result<Setup> {
        let settings = config.member()?;
        let setup = Setup {
            settings: settings.clone(),
            chain: Arc::new(chain(config)?),
            network_key: keys::network(&settings.network_key)?,
            cosign_key: keys::cosign(&settings.cosign_key)?,
        };
        setup.check_owner(&setup.chain.members)?;
        // A node that has run before, or is joining, is checked against its ledger
        // ([`cairn_consensus::Core`]), which may be newer than the genesis.
        if settings.joining || mount::holds(&config.data, "ledger") {
            return Ok(setup);
        }
        // A member that joined later, or rotated its keys, is told to set `joining` if its ledger is missing.
        let checked = setup.check_genesis();
        checked.map_err(|error| anyhow::anyhow!("{error:#}. {}", mount::advice(&config.data)))?;
        Ok(setup)
    }

    fn check_genesis(&self) -> anyhow::Result<()> {
        let config = &self.settings;
        self.peers().check()?;
        let members = &self.chain.members.members;
        let own = members.iter().find(|m| m.raft_id == config.raft_id);
        let own = own.map(|member| &member.cosign_key[..]);
        if own != Some(&self.cosign_key.verifying_key().as_bytes()[..]) {
            bail!(
                "{} is not the cosigning key that the genesis lists for member {} ({}); point \
                 cosign_key at this member's key",
                config.cosign_key.display(),
                config.raft_id,
                self.member(config.raft_id),
            );
        }
        Ok(())
    }

    /// Fails if a key belongs to another of the `members`, for example because files were swapped. This
    /// also applies to a joining node: two nodes with one key would keep disconnecting each other.
    pub fn check_owner(&self, members: &v1::MemberSet) -> anyhow::Result<()> {
        let (config, members) = (&self.settings, &members.members);
        let own = members.iter().find(|m| m.raft_id == config.raft_id);
        let peer_id = PeerId::from(self.network_key.public()).to_bytes();
        let cosign_key = self.cosign_key.verifying_key();
        // A network key may be reused under another `raft_id` once its member has left.
        let of_network = members
            .iter()
            .find(|m| own.is_some() && m.peer_id == peer_id);
        let of_cosign = members
            .iter()
            .find(|m| m.cosign_key[..] == cosign_key.as_bytes()[..]);
        let keys = [
            ("network", &config.network_key, of_network),
            ("cosign", &config.cosign_key, of_cosign),
        ];
        for (purpose, path, owner) in keys {
            if let Some(owner) = owner.filter(|owner| owner.raft_id != config.raft_id) {
                bail!(
                    "{} is the {purpose} key of member {}, {}; this node is configured as member {}, {}: \
                     point {purpose}_key at this member's own key, or set raft_id to {}",
                    path.display(),
                    owner.raft_id,
                    owner.institution,
                    config.raft_id,
                    own.map_or("which is not in the genesis", |own| &own.institution[..]),
                    owner.raft_id,
                );
            }
        }
        Ok(())
    }

    /// The configuration of the peer transport.
    pub fn peers(&self) -> PeersConfig {
        let config = &self.settings;
        PeersConfig {
            chain_id: self.chain.id,
            members: self.chain.members.clone(),
            raft_id: config.raft_id,
            keypair: self.network_key.clone(),
            listen: config.listen.clone(),
            addresses: config.peers.clone(),
        }
    }

    /// A member's institution.
    pub fn member(&self, raft_id: u64) -> &str {
        let mut members = self.chain.members.members.iter();
        members
            .find(|member| member.raft_id == raft_id)
            .map_or("not a member in the genesis", |member| &member.institution)
    }
}

/// The ledger of the configured genesis.
pub fn chain(config: &Config) -> anyhow::Result<Chain> {
    number::read_genesis(&config.genesis)
}
