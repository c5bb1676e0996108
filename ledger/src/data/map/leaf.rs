//! Leaves of the trie, of which the cache may know only a part.

use bytes::Bytes;

use super::patterns::Patterns;
use super::plan::{AtOnce, NodeHasher};
use super::{LEAF, bit, leaf_hash, marked_as_leaf, side_by_side, value_hash, value_key};
use crate::data::state::{StateError, StateRead};
use crate::hash::Hash;

/// The bytes of its key that a lean leaf has. Among 13 million keys, two rarely begin alike. Anybody
/// can find such keys, so an equal prefix is never taken for an equal key.
pub(super) const PREFIX: usize = 6;

/// A leaf.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Leaf<'v> {
    pub(super) key: Hash,
    pub(super) hash: Hash,
    pub(super) value: Value<'v>,
    /// Whether only the prefix of `key` is known. No other key of the map has that prefix.
    pub(super) is_lean: bool,
}

/// What is known of a leaf's value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Value<'v> {
    Unread,
    Plain(&'v [u8]),
    /// As the cache holds it (`patterns`).
    Packed(&'v [u8]),
}

impl<'v> Leaf<'v> {
    pub(super) fn new(key: Hash, value: &'v [u8]) -> Leaf<'v> {
        Leaf {
            key,
            hash: leaf_hash(&key, &value_hash(value)),
            value: Value::Plain(value),
            is_lean: false,
        }
    }

    /// Whether this can be the leaf of `key`.
    pub(super) fn matches(&self, key: &Hash) -> bool {
        self.key.0[..PREFIX] == key.0[..PREFIX] && (self.is_lean || self.key == *key)
    }

    /// This leaf with another form of its value.
    pub(super) fn with<'w>(&self, value: Value<'w>) -> Leaf<'w> {
        Leaf {
            key: self.key,
            hash: self.hash,
            value,
            is_lean: self.is_lean,
        }
    }

    /// The whole key and the value, if the value is cached, and the key is known or `likely`. They count only if
    /// they give the leaf's hash, so the cache cannot return an older value.
    pub(super) fn cached(&self, patterns: &Patterns, likely: &Hash) -> Option<(Hash, Bytes)> {
        let key = if self.is_lean { *likely } else { self.key };
        let value = match self.value {
            Value::Packed(packed) if self.matches(&key) => patterns.unpack(packed)?,
            _ => return None,
        };
        (Leaf::new(key, &value).hash == self.hash).then(|| (key, value.into()))
    }

    /// Reads and verifies the whole key and the value. It is fastest if the key is `likely`.
    pub(super) fn read(
        &self,
        state: &dyn StateRead,
        likely: &Hash,
    ) -> Result<(Hash, Bytes), StateError> {
        let key = if self.is_lean { *likely } else { self.key };
        let value = self.matches(&key).then(|| state.get(&value_key(&key)));
        self.verify(state, key, value.transpose()?.flatten())
    }

    /// Like [`Self::read`], after `value` was read for `key`.
    pub(super) fn verify(
        &self,
        state: &dyn StateRead,
        key: Hash,
        value: Option<Bytes>,
    ) -> Result<(Hash, Bytes), StateError> {
        let found = match value {
            Some(value) => Some((key, value)),
            None => {
                let prefix = &value_key(&self.key)[..=PREFIX];
                let first = state.scan(prefix, prefix, 1)?.pop();
                first.and_then(|(key, value)| Some((Hash::from_slice(&key[1..])?, value)))
            }
        };
        let found = found.filter(|(key, value)| Leaf::new(*key, value).hash == self.hash);
        found.ok_or_else(|| StateError::Corrupt {
            place: format!("map value of {}", self.key),
            detail: "it is not the one that its leaf has the hash of".to_owned(),
        })
    }
}

/// The bytes of a key that a lean leaf has, as a number.
pub(super) fn prefix_of(key: &[u8]) -> u64 {
    let bytes = key[..PREFIX].iter();
    bytes.fold(0, |number, byte| number << 8 | u64::from(*byte))
}

/// Drops the rest of each key from the leaves of a bucket. Returns false instead if two have the same prefix.
pub(super) fn make_lean(leaves: &mut [Leaf<'_>]) -> bool {
    let differ = leaves.is_sorted_by(|a, b| a.key.0[..PREFIX] != b.key.0[..PREFIX]);
    for leaf in leaves {
        leaf.is_lean |= differ;
    }
    differ
}

/// Sorted leaves that share their first `depth` bits, split by the next one.
pub(super) fn split_at_bit<'a, 'v>(
    leaves: &'a [Leaf<'v>],
    depth: usize,
) -> (&'a [Leaf<'v>], &'a [Leaf<'v>]) {
    leaves.split_at(leaves.partition_point(|leaf| !bit(&leaf.key, depth)))
}

/// The hash of the subtree at `depth` that holds exactly `leaves`.
pub(super) fn root_of_leaves(leaves: &[Leaf<'_>], depth: usize) -> Hash {
    hash_leaves(&mut AtOnce, leaves, depth)
}

/// Like [`root_of_leaves`], with any hasher.
pub(super) fn hash_leaves<H: NodeHasher>(
    hasher: &mut H,
    leaves: &[Leaf<'_>],
    depth: usize,
) -> H::Hash {
    match leaves {
        [] => hasher.known(Hash::ZERO),
        [leaf] => hasher.known(leaf.hash),
        _ => {
            let (left, right) = split_at_bit(leaves, depth);
            let left = hash_leaves(hasher, left, depth + 1);
            let right = hash_leaves(hasher, right, depth + 1);
            hasher.node(left, right)
        }
    }
}

/// The leaves of sorted pairs.
pub(super) fn leaves_of(pairs: &[(Hash, Bytes)]) -> Vec<Leaf<'_>> {
    /// The leaves that are hashed together. Their inputs fit into the processor's fastest cache.
    const AT_ONCE: usize = 128;
    let mut leaves = Vec::with_capacity(pairs.len());
    for pairs in pairs.chunks(AT_ONCE) {
        let input = |(key, value): &(Hash, Bytes)| side_by_side(key, &value_hash(value));
        let hashes = LEAF.hash_blocks(&Vec::from_iter(pairs.iter().map(input)));
        leaves.extend(pairs.iter().zip(hashes).map(|((key, value), hash)| Leaf {
            key: *key,
            hash: marked_as_leaf(hash),
            value: Value::Plain(value),
            is_lean: false,
        }));
    }
    leaves
}
