//! The immutable facts of a ledger, and the hashes that identify it and its members.
//!
//! A [`Chain`] exists only for a genesis that passed every check ([`crate::engine::genesis`]).

use std::sync::Arc;

use bytes::Bytes;
use cairn_proto::v1;

use crate::crypto::ed25519::KeyCache;
use crate::edition;
use crate::encoding::canonical;
use crate::hash::{Domain, Hash};

static GENESIS: Domain = Domain::new("cairn v1 genesis");
static MEMBERS: Domain = Domain::new("cairn v1 members");

/// The newest version of the rules that this program knows. It also knows all earlier ones, from 1
/// on ([`crate::governance::upgrade`]).
pub const NEWEST_RULES: u32 = edition::NEWEST;

/// Length of the prefix of the chain id that identifies the ledger in a pass.
pub(crate) const TAG_LEN: usize = 4;

/// The immutable facts of one ledger.
#[derive(Debug, Clone)]
pub struct Chain {
    /// The hash of the genesis.
    pub id: Hash,
    /// The canonical bytes of the genesis.
    pub bytes: Bytes,
    /// The genesis.
    pub genesis: v1::Genesis,
    /// The member set of epoch 0. Nodes take later sets from their state ([`crate::governance::members`]),
    /// other programs from certified changes ([`crate::governance::epochs`]).
    pub members: v1::MemberSet,
    pub(crate) limits: v1::Limits,
    /// Cached multiples of keys that sign often, and valid signatures. They only speed up verification.
    pub(crate) keys: Arc<KeyCache>,
}

impl Chain {
    /// The limits for blocks and entries.
    pub fn limits(&self) -> &v1::Limits {
        &self.limits
    }

    /// Verifies signatures, and each valid one only once.
    pub fn verify_once(&self) -> impl Fn(&[u8], &[u8], &[u8]) -> bool {
        |key, message, signature| self.keys.verify_once(key, message, signature)
    }
}

/// The chain id: the hash of a genesis' canonical bytes.
pub fn id_of(genesis_bytes: &[u8]) -> Hash {
    GENESIS.hash(genesis_bytes)
}

/// The hash by which headers identify a member set.
pub fn members_hash(members: &v1::MemberSet) -> Hash {
    MEMBERS.hash(&canonical::encode(members))
}

/// The first bytes of the chain id, as used in a pass. They distinguish a few ledgers, but prove
/// nothing.
pub type ChainTag = [u8; TAG_LEN];

/// The prefix of the chain id that identifies a ledger in a pass.
pub(crate) fn chain_tag(chain_id: &Hash) -> ChainTag {
    let [a, b, c, d, ..] = chain_id.0;
    [a, b, c, d]
}
