//! Cards: files with an institution's name, role, address and public keys.
//!
//! A card contains no secrets. A genesis and a change of members are made from the cards of their
//! institutions, so nobody copies keys by hand.

use std::path::{Path, PathBuf};

use bytes::Bytes;
use cairn_client::failure::Failure;
use cairn_client::file;
use cairn_ledger::address::Address;
use cairn_proto::v1;
use serde::{Deserialize, Serialize};

use crate::files::toml_file::{self, hex_bytes, peer_id};
use crate::keys::key_file::{self, Purpose};
use crate::keys::public_part::PublicPart;

/// What a card says, in its spelling.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Card {
    /// The institution's name.
    pub institution: String,
    /// The member's role: notary, government or institute.
    pub role: String,
    /// Address at which the other members reach its node.
    pub address: String,
    /// Cosigns checkpoints.
    pub cosign_key: String,
    /// Identifies the node.
    pub peer_id: String,
    /// Signs contributions to lotteries.
    pub seed_key: String,
    /// Proves that the institution has the seed key.
    pub seed_key_proof: String,
    /// The governance key, which signs changes of members.
    pub office_key: String,
}

/// An institution's key files, whose public parts a card contains.
#[derive(Debug, Clone)]
pub struct KeyFiles {
    /// The node's network key.
    pub network: PathBuf,
    /// The node's cosigning key.
    pub cosign: PathBuf,
    /// The seed key.
    pub seed: PathBuf,
    /// The governance key, which is an author key.
    pub office: PathBuf,
}

/// Writes the card of an institution to a new file.
pub fn create(
    institution: String,
    role: String,
    address: String,
    keys: &KeyFiles,
    out: &Path,
) -> Result<Card, Failure> {
    check_address(&address)?;
    let [network, cosign, seed, office] = [
        public_part(Purpose::Network, &keys.network)?,
        public_part(Purpose::Cosign, &keys.cosign)?,
        public_part(Purpose::Seed, &keys.seed)?,
        public_part(Purpose::Author, &keys.office)?,
    ];
    let card = Card {
        institution,
        role,
        address,
        cosign_key: cosign.public_key.unwrap_or_default(),
        peer_id: network.peer_id.unwrap_or_default(),
        seed_key: seed.public_key.unwrap_or_default(),
        seed_key_proof: seed.proof_of_possession.unwrap_or_default(),
        office_key: office.public_key.unwrap_or_default(),
    };
    write(&card, out)?;
    Ok(card)
}

/// Fails unless other members can dial the address. A member that only dials out may have none.
pub(crate) fn check_address(address: &str) -> Result<(), Failure> {
    if !address.is_empty() {
        Address::to_dial(address).map_err(|error| Failure::Failed(error.to_string()))?;
    }
    Ok(())
}

/// Writes a card to a new file.
pub(crate) fn write(card: &Card, out: &Path) -> Result<(), Failure> {
    let failed = |error: &dyn std::fmt::Display| {
        Failure::Failed(format!("cannot write {}: {error}", out.display()))
    };
    let text = toml::to_string(&CardFile { member: card }).map_err(|error| failed(&error))?;
    file::create(out, text.as_bytes()).map_err(|error| failed(&error))
}

/// Reads a card as it is written.
pub(crate) fn read_text(path: &Path) -> Result<Card, Failure> {
    let CardFile { member } = toml_file::read(path)?;
    Ok(member)
}

pub(crate) fn public_part(purpose: Purpose, path: &Path) -> Result<PublicPart, Failure> {
    PublicPart::of(purpose, key_file::of_purpose(purpose, path)?, path)
}

/// Reads a card.
pub(crate) fn read(path: &Path) -> Result<Member, Failure> {
    let CardFile { member } = toml_file::read(path)?;
    Ok(member)
}

/// The file, whose one table has the name of those in a plan.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct CardFile<M> {
    member: M,
}

/// A member, as in cards and plans.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Member {
    /// 0 in a card: the member has no number yet.
    #[serde(default)]
    pub raft_id: u64,
    pub institution: String,
    pub role: MemberRole,
    #[serde(deserialize_with = "hex_bytes")]
    cosign_key: Bytes,
    #[serde(deserialize_with = "peer_id")]
    peer_id: Bytes,
    #[serde(deserialize_with = "hex_bytes")]
    seed_key: Bytes,
    #[serde(deserialize_with = "hex_bytes")]
    seed_key_proof: Bytes,
    #[serde(default, deserialize_with = "hex_bytes")]
    pub office_key: Bytes,
    #[serde(default)]
    address: String,
}

#[derive(Debug, Clone, Copy, Deserialize)]
#[serde(rename_all = "lowercase")]
pub(crate) enum MemberRole {
    Notary,
    Government,
    Institute,
}

impl Member {
    pub(crate) fn format(self) -> v1::Member {
        let role = match self.role {
            MemberRole::Notary => v1::Role::Notary,
            MemberRole::Government => v1::Role::Government,
            MemberRole::Institute => v1::Role::Institute,
        };
        v1::Member {
            raft_id: self.raft_id,
            institution: self.institution,
            role: role.into(),
            cosign_key: self.cosign_key,
            peer_id: self.peer_id,
            seed_key: self.seed_key,
            seed_key_proof: self.seed_key_proof,
            office_key: self.office_key,
            address: self.address,
        }
    }
}
