//! Buckets in memory, in 40 bytes for each leaf.
//!
//! That is enough to hash a bucket again, and to know that a key is absent. The rest of a key and its
//! value are the leaf's *details*. They save a read, and the cache drops them first. Inner hashes are
//! computed when they are needed: about 18 for 12 leaves.

use super::common::{HINTS, hint_of};
use super::leaf::{Leaf, PREFIX, root_of_leaves};
use crate::crypto::hash::Hash;

/// Longer values are not cached; they are read from the state each time.
const MAX_VALUE: usize = 1 << 10;
/// The bucket's hash, and the number of its leaves.
const HEAD: usize = Hash::LEN + 1;
/// The prefix of the key, the length of the details (2), and the leaf's hash. In place of the length, a lean
/// leaf has its hint plus [`HINTS`].
const LEAF: usize = PREFIX + 2 + Hash::LEN;
const REST_OF_KEY: usize = Hash::LEN - PREFIX;

/// The head, all leaves, and then their details.
#[derive(Debug, Clone)]
pub(super) struct Bucket(pub(super) Vec<u8>);

impl Bucket {
    /// The bucket of these sorted leaves, for a page at `depth`.
    pub(super) fn new(leaves: &[Leaf<'_>], depth: usize) -> Bucket {
        Bucket::encode(&root_of_leaves(leaves, depth), leaves)
    }

    fn encode(hash: &Hash, leaves: &[Leaf<'_>]) -> Bucket {
        fn details<'a>(leaf: &'a Leaf<'_>) -> [&'a [u8]; 2] {
            match (leaf.is_lean, leaf.value.len()) {
                (true, _) => [&[], &[]],
                (false, 0..=MAX_VALUE) => [&leaf.key.0[PREFIX..], leaf.value],
                (false, _) => [&leaf.key.0[PREFIX..], &[]],
            }
        }
        let len = |leaf: &Leaf<'_>| details(leaf).iter().map(|part| part.len()).sum::<usize>();
        let all: usize = leaves.iter().map(len).sum();
        let mut bytes = Vec::with_capacity(HEAD + LEAF * leaves.len() + all);
        bytes.extend_from_slice(&hash.0);
        bytes.push(leaves.len() as u8);
        for leaf in leaves {
            bytes.extend_from_slice(&leaf.key.0[..PREFIX]);
            let len = if leaf.is_lean {
                HINTS + leaf.hint
            } else {
                len(leaf) as u16
            };
            bytes.extend_from_slice(&len.to_le_bytes());
            bytes.extend_from_slice(&leaf.hash.0);
        }
        for [rest_of_key, value] in leaves.iter().filter(|leaf| !leaf.is_lean).map(details) {
            bytes.extend_from_slice(rest_of_key);
            bytes.extend_from_slice(value);
        }
        Bucket(bytes)
    }

    /// The hash of the whole.
    pub(super) fn hash(&self) -> Hash {
        Hash::from_slice(&self.0[..Hash::LEN]).unwrap_or_default()
    }

    /// All leaves in the order of their keys.
    pub(super) fn leaves(&self) -> impl ExactSizeIterator<Item = Leaf<'_>> {
        let (leaves, mut rest) = self.0[HEAD..].split_at(LEAF * usize::from(self.0[Hash::LEN]));
        leaves.as_chunks::<LEAF>().0.iter().map(move |bytes| {
            let len = u16::from_le_bytes([bytes[PREFIX], bytes[PREFIX + 1]]);
            let mut leaf = Leaf {
                key: Hash::ZERO,
                hash: Hash::from_slice(&bytes[PREFIX + 2..]).unwrap_or_default(),
                value: &[],
                is_lean: len >= HINTS,
                hint: len.saturating_sub(HINTS),
            };
            leaf.key.0[..PREFIX].copy_from_slice(&bytes[..PREFIX]);
            if !leaf.is_lean {
                let details;
                (details, rest) = rest.split_at(len.into());
                leaf.key.0[PREFIX..].copy_from_slice(&details[..REST_OF_KEY]);
                leaf.value = &details[REST_OF_KEY..];
            }
            leaf
        })
    }

    /// The same bucket, with the details of one of its leaves.
    pub(super) fn with_details(&self, known: &Leaf<'_>) -> Bucket {
        let leaves = self.leaves();
        let leaves = leaves.map(|leaf| {
            if leaf.hash == known.hash {
                *known
            } else {
                leaf
            }
        });
        Bucket::encode(&self.hash(), &leaves.collect::<Vec<_>>())
    }

    /// The same bucket without details. `None` if two keys have the same prefix.
    pub(super) fn lean(mut self) -> Option<Bucket> {
        let lean_len = self.0.len() - Bucket::details_len(&self.0);
        let (lean, rest) = self.0.split_at_mut(lean_len);
        let (leaves, mut rest) = (lean[HEAD..].as_chunks_mut::<LEAF>().0, &*rest);
        for leaf in &mut *leaves {
            if let len @ ..HINTS = u16::from_le_bytes([leaf[PREFIX], leaf[PREFIX + 1]]) {
                let details;
                (details, rest) = rest.split_at(len.into());
                leaf[PREFIX..PREFIX + 2]
                    .copy_from_slice(&(HINTS + hint_of(&details[REST_OF_KEY..])).to_le_bytes());
            }
        }
        let differ = leaves.is_sorted_by(|a, b| a[..PREFIX] != b[..PREFIX]);
        self.0.truncate(lean_len);
        differ.then_some(self)
    }

    /// The length of the details in the bytes of a bucket, which may be empty.
    pub(super) fn details_len(bytes: &[u8]) -> usize {
        let leaves = bytes.get(Hash::LEN);
        leaves.map_or(0, |leaves| bytes.len() - HEAD - LEAF * usize::from(*leaves))
    }

    /// The bytes of so many buckets with so many leaves in all, without details.
    pub(super) fn lean_len(buckets: u64, leaves: u64) -> u64 {
        buckets * HEAD as u64 + leaves * LEAF as u64
    }
}
