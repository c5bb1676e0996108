//! Creates what an institution needs to be a member, in a new folder:
//!
//! ```text
//! member.card            for the other institutions; no secrets
//! office.key, seed.key   stay in the office
//! node/                  goes to the node, as /etc/cairn: node.toml, keys/network.key, keys/cosign.key
//! ```

use std::net::IpAddr;
use std::path::{Path, PathBuf};

use cairn_client::failure::Failure;
use cairn_client::file;
use cairn_client::session::Session;
use cairn_ledger::address::Address;
use cairn_ledger::members;
use cairn_proto::v1;

use crate::keys::card::{self, Card, KeyFiles};
use crate::keys::key_file::{self, Purpose};

/// The name of the card in the folder.
pub const CARD: &str = "member.card";
/// The name of the subfolder that goes to the node.
pub const NODE: &str = "node";
/// The port for other members of a node that only dials out.
const DEFAULT_PORT: u16 = 7601;

/// An institution that becomes a member.
#[derive(Debug, Clone)]
pub struct NewMember {
    /// Its name.
    pub institution: String,
    /// Its role: notary, government or institute.
    pub role: String,
    /// Where the other members reach its node. Empty: the node only dials out.
    pub address: String,
    /// Where its node listens for clients.
    pub grpc: std::net::SocketAddr,
    /// Its node's data folder.
    pub data: PathBuf,
}

/// A ledger that runs already, and the number that its next new member gets.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Joining {
    /// The number. It is wrong if another member is added first.
    pub raft_id: u64,
    genesis: bytes::Bytes,
}

impl Joining {
    /// Asks the ledger.
    pub async fn of(session: &Session) -> Result<Joining, Failure> {
        let state = session.map_message(members::NAMESPACE, &[]).await?;
        let state: v1::MembershipState = state.unwrap_or_default();
        Ok(Joining {
            raft_id: state.next_raft_id,
            genesis: session.chain.bytes.clone(),
        })
    }
}

/// Creates four keys, the card and the node's settings in the new folder `out`.
pub fn init(member: NewMember, joining: Option<&Joining>, out: &Path) -> Result<Card, Failure> {
    card::check_address(&member.address)?;
    let settings = settings(&member, joining);
    let keys = create_folder(out)?;
    for purpose in [
        Purpose::Network,
        Purpose::Cosign,
        Purpose::Seed,
        Purpose::Author,
    ] {
        key_file::create(purpose, key_path(&keys, purpose)?)?;
    }
    create_file(&out.join(NODE).join("node.toml"), settings.as_bytes())?;
    if let Some(joining) = joining {
        create_file(&out.join(NODE).join("genesis.bin"), &joining.genesis)?;
    }
    card::create(
        member.institution,
        member.role,
        member.address,
        &keys,
        &out.join(CARD),
    )
}

/// Creates new keys for these `purposes` in the new folder `out`, and a card that has them in place of
/// those on the card `old`.
pub fn rekey(old: &Path, purposes: &[Purpose], out: &Path) -> Result<Card, Failure> {
    let mut card = card::read_text(old)?;
    let keys = create_folder(out)?;
    for purpose in Purpose::ALL
        .into_iter()
        .filter(|purpose| purposes.contains(purpose))
    {
        let path = key_path(&keys, purpose)?;
        key_file::create(purpose, path)?;
        let part = card::public_part(purpose, path)?;
        let public_key = part.public_key.unwrap_or_default();
        match purpose {
            Purpose::Network => card.peer_id = part.peer_id.unwrap_or_default(),
            Purpose::Cosign => card.cosign_key = public_key,
            Purpose::Seed => {
                card.seed_key = public_key;
                card.seed_key_proof = part.proof_of_possession.unwrap_or_default();
            }
            Purpose::Author | Purpose::Tag => card.office_key = public_key,
        }
    }
    card::write(&card, &out.join(CARD))?;
    Ok(card)
}

fn key_path(keys: &KeyFiles, purpose: Purpose) -> Result<&Path, Failure> {
    match purpose {
        Purpose::Network => Ok(&keys.network),
        Purpose::Cosign => Ok(&keys.cosign),
        Purpose::Seed => Ok(&keys.seed),
        Purpose::Author => Ok(&keys.office),
        Purpose::Tag => Err(Failure::Usage("a card has no tag key".to_owned())),
    }
}

/// Creates the folders, and returns where the keys belong.
fn create_folder(out: &Path) -> Result<KeyFiles, Failure> {
    let name = out.display();
    if cairn_platform::volume::contents(out).is_ok_and(|files| !files.is_empty()) {
        return Err(Failure::Failed(format!(
            "{name} is not empty, and keys are never overwritten; choose a new folder"
        )));
    }
    let node_keys = out.join(NODE).join("keys");
    cairn_platform::create_private_folder(&node_keys)
        .map_err(|error| Failure::Failed(format!("cannot create {name}: {error}")))?;
    Ok(KeyFiles {
        network: node_keys.join("network.key"),
        cosign: node_keys.join("cosign.key"),
        seed: out.join("seed.key"),
        office: out.join("office.key"),
    })
}

fn create_file(path: &Path, bytes: &[u8]) -> Result<(), Failure> {
    file::create(path, bytes)
        .map_err(|error| Failure::Failed(format!("cannot write {}: {error}", path.display())))
}

/// The text of `node.toml`.
fn settings(member: &NewMember, joining: Option<&Joining>) -> String {
    let address = Address::recorded(&member.address);
    let ip = address
        .as_ref()
        .and_then(|at| at.host().parse::<IpAddr>().ok());
    let port = address.as_ref().map_or(DEFAULT_PORT, Address::port);
    // The address on the card may be a router's, which this machine cannot listen on.
    let listen = match (ip, &address) {
        (Some(ip), Some(address)) if ip.is_loopback() => address.to_string(),
        (Some(IpAddr::V6(_)), _) => format!("[::]:{port}"),
        _ => format!("0.0.0.0:{port}"),
    };
    let data = toml::Value::from(member.data.to_string_lossy().into_owned());
    let joining = joining.map_or_else(String::new, |joining| {
        let raft_id = joining.raft_id;
        format!("raft_id = {raft_id}\n# Has no effect once the node has joined.\njoining = true\n")
    });
    format!(
        "# Paths are relative to this file. All settings: reference/settings.md in the manual.\n\
         genesis = \"genesis.bin\"\n\
         data = {data}\n\
         network_key = \"keys/network.key\"\n\
         cosign_key = \"keys/cosign.key\"\n\
         # For the other members.\n\
         listen = \"{listen}\"\n\
         # For clients.\n\
         grpc = \"{}\"\n\
         # For Prometheus, whose alerts tell you when the node needs you.\n\
         # metrics = \"127.0.0.1:7701\"\n\
         {joining}",
        member.grpc
    )
}
