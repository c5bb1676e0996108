//! The map: the current state as key-value pairs under one root, with proofs of values and of
//! absence.
//!
//! A compact binary trie over 32-byte keys; bits are used from the most significant on. An empty
//! subtree has the hash zero, and a subtree with one leaf has the hash of that leaf. A leaf's hash
//! has the top bit 1, and a node's the top bit 0, so neither can be mistaken for the other. The
//! root depends only on the pairs, not on the order of insertion.
//!
//! **Nothing is ever deleted**; values are only replaced. Values are never empty, because an empty
//! value in a proof means absence. Keys are hashes ([`map_key`]), so nobody can create many keys
//! with the same prefix.

mod bucket;
mod cache;
mod check;
mod fill;
mod leaf;
mod page;
mod patterns;
mod plan;
mod progress;
mod proof;
mod quarters;
mod read;
mod read_ahead;
mod shard;
mod siblings;
mod trie;
mod upper;

pub use cache::MapCache;
pub use check::check;
pub(crate) use check::{Subtree, subtrees};
pub use proof::{ProofError, prove, verify};
pub(crate) use proof::{implied_root, verify_all};
pub(crate) use read::decode;
pub(crate) use read::in_order;
pub use read::{get, get_many, message};
pub use trie::update;
pub use {read::approximate_len, upper::UpperPage};

use crate::data::keyspace;
use crate::hash::{Domain, Hash};

static KEY: Domain = Domain::new("cairn v1 map key");
static VALUE: Domain = Domain::new("cairn v1 map value");
static LEAF: Domain = Domain::new("cairn v1 map leaf");
static NODE: Domain = Domain::new("cairn v1 map node");

/// Browsers need no cache. As a constant, this leaves its code out of what they load.
const HAS_CACHE: bool = !cfg!(target_family = "wasm");
/// Bits of a key: no path is longer.
const KEY_BITS: usize = 256;
/// The top bit of a hash's first byte: set in leaves, clear in nodes.
const LEAF_MARK: u8 = 0x80;

/// The key of `raw` in `namespace`.
pub fn map_key(namespace: &str, raw: &[u8]) -> Hash {
    KEY.hash_parts(&[namespace.as_bytes(), raw])
}

/// The hash of a value, as contained in its leaf.
pub fn value_hash(value: &[u8]) -> Hash {
    VALUE.hash(value)
}

/// The key in the state of a value.
fn value_key(key: &Hash) -> Vec<u8> {
    keyspace::key(keyspace::MAP_VALUE, &[key.as_bytes()])
}

/// The hash of a leaf.
fn leaf_hash(key: &Hash, value_hash: &Hash) -> Hash {
    marked_as_leaf(LEAF.hash(&side_by_side(key, value_hash)))
}

/// The hash of a node.
fn node_hash(left: &Hash, right: &Hash) -> Hash {
    marked_as_node(NODE.hash(&side_by_side(left, right)))
}

fn marked_as_leaf(mut hash: Hash) -> Hash {
    hash.0[0] |= LEAF_MARK;
    hash
}

fn marked_as_node(mut hash: Hash) -> Hash {
    hash.0[0] &= !LEAF_MARK;
    hash
}

/// The hash of a subtree from those of its halves.
fn join(left: &Hash, right: &Hash) -> Hash {
    moved_up(left, right).map_or_else(|| node_hash(left, right), |hash| *hash)
}

/// The hash of a subtree that needs no node. A single leaf moves up unchanged, and two empty halves give an empty
/// subtree.
fn moved_up<'h>(left: &'h Hash, right: &'h Hash) -> Option<&'h Hash> {
    if *left == Hash::ZERO && (*right == Hash::ZERO || is_leaf(right)) {
        Some(right)
    } else if *right == Hash::ZERO && is_leaf(left) {
        Some(left)
    } else {
        None
    }
}

fn is_leaf(hash: &Hash) -> bool {
    hash.0[0] & LEAF_MARK != 0
}

fn side_by_side(left: &Hash, right: &Hash) -> [u8; 64] {
    let mut bytes = [0; 64];
    bytes[..32].copy_from_slice(left.as_bytes());
    bytes[32..].copy_from_slice(right.as_bytes());
    bytes
}

/// Bit `depth` of `key`, the most significant first.
fn bit(key: &Hash, depth: usize) -> bool {
    key.0[depth / 8] & (0x80 >> (depth % 8)) != 0
}

/// How many leading bits two keys share.
fn shared_bits(a: &Hash, b: &Hash) -> usize {
    let differing = a.0.iter().zip(&b.0).position(|(x, y)| x != y);
    differing.map_or(KEY_BITS, |at| {
        8 * at + (a.0[at] ^ b.0[at]).leading_zeros() as usize
    })
}

#[cfg(test)]
mod tests;
