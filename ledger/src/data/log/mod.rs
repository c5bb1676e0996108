//! Merkle logs: the tree of RFC 9162, kept in tiles, with its proofs.
//!
//! A leaf is H(0x00 ‖ data), a node H(0x01 ‖ left ‖ right), the empty tree H of nothing, and H is
//! given by [`TreeHash`]. The state contains many such trees: the ledger's own log, one for each
//! roster and ranking, and one for the acts of each authority. A [`TreeId`] distinguishes them and
//! is not part of any hash. Trees only grow. The caller takes certified sizes and roots from
//! verified headers and map values.

mod between;
mod paths;
mod proof;
mod range;
mod tile;
mod tile_cache;
mod tree;

pub(crate) use paths::inclusion_paths;
pub(crate) use proof::inclusion_proof_from;
pub use proof::{LogError, MAX_PATH, ProofError, consistency_proof, inclusion_proof, read_path};
pub use range::prove_range;
pub use tile_cache::TileCache;
pub(crate) use tree::append_kept_leaves;
pub(crate) use tree::last_tiles;
pub use tree::{append, hashes, root};

use std::fmt;

use bytes::Bytes;
use cairn_proto::v1;
use sha2::{Digest, Sha256};

use crate::entry;
use crate::hash::{Domain, Hash, plain};

/// The number of leaves in one tile. A proof reads whole tiles.
pub(crate) const TILE_LEAVES: u64 = tile::WIDTH as u64;

static RANKING_TREE: Domain = Domain::new("cairn v1 ranking tree");

/// The hash function of a tree. RFC 9162 leaves the choice to the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TreeHash {
    /// For the ledger's own log, so that standard tools can read it. Processors have instructions
    /// for it.
    Sha256,
    /// For all other trees. It is faster: verifying a lottery hashes millions of rows, perhaps on a
    /// phone.
    Blake3,
}

impl TreeHash {
    /// The hash of a leaf: H(0x00 ‖ data).
    pub fn leaf(self, data: &[u8]) -> Hash {
        // Rows of a roster are short. Hashed in one piece they need one call instead of four.
        let mut short = [0; 128];
        if let Some(behind) = short.get_mut(1..=data.len()) {
            behind.copy_from_slice(data);
            return self.of(&short[..=data.len()]);
        }
        match self {
            TreeHash::Sha256 => {
                let hasher = Sha256::new().chain_update([0]).chain_update(data);
                Hash(hasher.finalize().into())
            }
            TreeHash::Blake3 => {
                let mut hasher = blake3::Hasher::new();
                hasher.update(&[0]).update(data);
                Hash(*hasher.finalize().as_bytes())
            }
        }
    }

    /// The hash of a node: H(0x01 ‖ left ‖ right).
    pub(crate) fn node(self, left: &Hash, right: &Hash) -> Hash {
        let mut bytes = [1; 65];
        bytes[1..33].copy_from_slice(left.as_bytes());
        bytes[33..].copy_from_slice(right.as_bytes());
        self.of(&bytes)
    }

    /// The root of a tree without leaves: H of nothing.
    pub fn empty_root(self) -> Hash {
        self.of(&[])
    }

    fn of(self, bytes: &[u8]) -> Hash {
        match self {
            TreeHash::Sha256 => Hash(Sha256::digest(bytes).into()),
            TreeHash::Blake3 => plain(bytes),
        }
    }
}

/// Identifies a tree: one byte for its kind, 32 for its owner.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub struct TreeId([u8; 33]);

impl TreeId {
    /// The ledger's own log.
    pub const LEDGER: TreeId = TreeId([0; 33]);

    /// The roster of a lottery: one leaf for each row.
    pub fn roster(lottery_id: &Hash) -> TreeId {
        TreeId::of(1, lottery_id.as_bytes())
    }

    /// The ranking of one tier in one attempt. The owner is the hash of these three values.
    pub(crate) fn ranking(lottery_id: &Hash, attempt: u32, tier: u32) -> TreeId {
        let owner = RANKING_TREE.hash_parts(&[
            lottery_id.as_bytes(),
            &attempt.to_be_bytes(),
            &tier.to_be_bytes(),
        ]);
        TreeId::of(2, owner.as_bytes())
    }

    /// The log of an authority's acts.
    pub fn acts_of(authority: &[u8; 32]) -> TreeId {
        TreeId::of(3, authority)
    }

    /// The 33 bytes.
    pub fn as_bytes(&self) -> &[u8; 33] {
        &self.0
    }

    /// The hash function of this tree.
    pub fn hash(&self) -> TreeHash {
        match *self == TreeId::LEDGER {
            true => TreeHash::Sha256,
            false => TreeHash::Blake3,
        }
    }

    fn of(kind: u8, owner: &[u8; 32]) -> TreeId {
        let mut id = [kind; 33];
        id[1..].copy_from_slice(owner);
        TreeId(id)
    }
}

impl fmt::Debug for TreeId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "TreeId({})", hex::encode(self.0))
    }
}

/// The hash of an entry's leaf in the ledger's log.
pub fn entry_leaf_hash(parent: &Hash, envelope: &Bytes, signatures: &[v1::Signature]) -> Hash {
    let data = entry::leaf_data(parent, envelope, signatures);
    TreeId::LEDGER.hash().leaf(&data)
}

#[cfg(test)]
mod tests;
