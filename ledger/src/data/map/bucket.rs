//! Buckets in memory, in 40 bytes for each leaf.
//!
//! That is enough to hash a bucket again, and to know that a key is absent. The rest of a key and its
//! value are the leaf's *details*. They save a read, and the cache drops them first. Inner hashes are
//! computed when they are needed: about 18 for 12 leaves.

use std::sync::Arc;

use super::leaf::{Leaf, PREFIX, Value, make_lean, prefix_of};
use super::patterns::Patterns;
use crate::hash::Hash;

/// Longer values are not cached; they are read from the state each time.
pub(super) const MAX_VALUE: usize = 1 << 10;
/// The bucket's hash, and the number of its leaves.
const HEAD: usize = Hash::LEN + 1;
/// The prefix of the key, the length of the packed value (2), and the leaf's hash.
const LEAF: usize = PREFIX + 2 + Hash::LEN;
/// Set in the length of a lean leaf.
const LEAN: u16 = 1 << 15;
const REST_OF_KEY: usize = Hash::LEN - PREFIX;

/// The head, all leaves, and then their details.
#[derive(Debug, Clone)]
pub(super) struct Bucket(pub(super) Arc<Vec<u8>>);

/// The details of leaves, in the order in which a full cache drops them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Details {
    /// Only a proof that another key is absent needs the rest of a key. Other callers know the key.
    Keys,
    Values,
}

/// The bytes of a bucket, and those of its details.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Sizes {
    pub(super) all: u16,
    pub(super) keys: u16,
    pub(super) values: u16,
}

impl Bucket {
    /// The bucket of these sorted leaves, whose subtree has this hash.
    pub(super) fn encode(hash: &Hash, leaves: &[Leaf<'_>], patterns: &Patterns) -> Bucket {
        let max_len = |leaf: &Leaf<'_>| {
            let value = match leaf.value {
                Value::Plain(value) if value.len() <= MAX_VALUE => value.len() + 1,
                Value::Packed(packed) => packed.len(),
                Value::Plain(_) | Value::Unread => 0,
            };
            LEAF + value + if leaf.is_lean { 0 } else { REST_OF_KEY }
        };
        let mut bytes = Vec::with_capacity(HEAD + leaves.iter().map(max_len).sum::<usize>());
        bytes.extend_from_slice(&hash.0);
        bytes.push(leaves.len() as u8);
        bytes.resize(HEAD + LEAF * leaves.len(), 0);
        for (at, leaf) in leaves.iter().enumerate() {
            if !leaf.is_lean {
                bytes.extend_from_slice(&leaf.key.0[PREFIX..]);
            }
            let start = bytes.len();
            match leaf.value {
                Value::Plain(value) if value.len() <= MAX_VALUE => patterns.pack(value, &mut bytes),
                Value::Packed(packed) => bytes.extend_from_slice(packed),
                Value::Plain(_) | Value::Unread => {}
            }
            let len = (bytes.len() - start) as u16 | if leaf.is_lean { LEAN } else { 0 };
            let head = &mut bytes[HEAD + LEAF * at..][..LEAF];
            head[..PREFIX].copy_from_slice(&leaf.key.0[..PREFIX]);
            head[PREFIX..PREFIX + 2].copy_from_slice(&len.to_le_bytes());
            head[PREFIX + 2..].copy_from_slice(&leaf.hash.0);
        }
        Bucket(Arc::new(bytes))
    }

    /// The hash of the whole.
    pub(super) fn hash(&self) -> Hash {
        Hash::from_slice(&self.0[..Hash::LEN]).unwrap_or_default()
    }

    pub(super) fn set_hash(&mut self, hash: &Hash) {
        Arc::make_mut(&mut self.0)[..Hash::LEN].copy_from_slice(&hash.0);
    }

    /// The bytes of each leaf, whether it is lean, and the length of its value.
    fn heads(&self) -> impl ExactSizeIterator<Item = (&[u8; LEAF], bool, u16)> {
        let heads = &self.0[HEAD..][..LEAF * usize::from(self.0[Hash::LEN])];
        heads.as_chunks::<LEAF>().0.iter().map(|head| {
            let len = u16::from_le_bytes([head[PREFIX], head[PREFIX + 1]]);
            (head, len & LEAN != 0, len & !LEAN)
        })
    }

    /// All leaves in the order of their keys.
    pub(super) fn leaves(&self) -> impl ExactSizeIterator<Item = Leaf<'_>> {
        let mut rest = &self.0[HEAD + LEAF * self.heads().len()..];
        self.heads().map(move |(head, is_lean, len)| {
            let mut key = Hash::ZERO;
            key.0[..PREFIX].copy_from_slice(&head[..PREFIX]);
            if !is_lean {
                key.0[PREFIX..].copy_from_slice(&rest[..REST_OF_KEY]);
                rest = &rest[REST_OF_KEY..];
            }
            let packed;
            (packed, rest) = rest.split_at(len.into());
            Leaf {
                key,
                hash: Hash::from_slice(&head[PREFIX + 2..]).unwrap_or_default(),
                value: match packed {
                    [] => Value::Unread,
                    packed => Value::Packed(packed),
                },
                is_lean,
            }
        })
    }

    /// The leaf that can be that of `key`.
    pub(super) fn leaf_matching(&self, key: &Hash) -> Option<Leaf<'_>> {
        // The heads alone show that most absent keys are absent.
        let first = self
            .heads()
            .position(|(head, ..)| head[..PREFIX] == key.0[..PREFIX])?;
        self.leaves().skip(first).find(|leaf| leaf.matches(key))
    }

    /// Whether the value of every leaf is cached.
    pub(super) fn has_values(&self) -> bool {
        self.heads().all(|(.., len)| len > 0)
    }

    /// The same bucket, with the value of the leaf that has this hash. `None` if it has no such leaf.
    pub(super) fn with_value(
        &self,
        hash: &Hash,
        value: &[u8],
        patterns: &Patterns,
    ) -> Option<Bucket> {
        let mut leaves = Vec::from_iter(self.leaves());
        leaves.iter_mut().find(|leaf| leaf.hash == *hash)?.value = Value::Plain(value);
        Some(Bucket::encode(&self.hash(), &leaves, patterns))
    }

    /// The same bucket with lean leaves, and without these details. The values of the keys with the sorted prefixes
    /// `needed` stay. `None` if two keys have the same prefix.
    pub(super) fn without(&self, details: Details, needed: &[u64]) -> Option<Bucket> {
        let mut leaves = Vec::from_iter(self.leaves());
        for leaf in &mut leaves {
            if details == Details::Values && needed.binary_search(&prefix_of(&leaf.key)).is_err() {
                leaf.value = Value::Unread;
            }
        }
        make_lean(&mut leaves).then(|| Bucket::encode(&self.hash(), &leaves, &Patterns::default()))
    }

    /// The memory of its own allocations, which the allocator rounds up by an eighth on average.
    pub(super) fn allocated_bytes(&self) -> usize {
        /// The reference counts and the head of the vector.
        const SHARED: usize = 48;
        self.0.capacity() / 8 * 9 + SHARED
    }

    pub(super) fn sizes(&self) -> Sizes {
        let values = self.heads().map(|(.., len)| len).sum();
        let details = self.0.len() - HEAD - LEAF * self.heads().len();
        Sizes {
            all: self.0.len() as u16,
            keys: details as u16 - values,
            values,
        }
    }

    /// The bytes of so many buckets with so many leaves in all, without details.
    pub(super) fn lean_len(buckets: u64, leaves: u64) -> u64 {
        buckets * HEAD as u64 + leaves * LEAF as u64
    }
}
