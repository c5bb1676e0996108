//! Proofs of a key's value or of its absence: creation and verification.
//!
//! A proof is the path from the root to the position of the key. It ends at the key's own leaf or,
//! for absence, at an empty subtree or at the leaf of another key. Siblings are listed from the
//! root down, and the bitmap says which are not empty. Each statement has exactly one valid proof:
//! other encodings, unused parts, and ends that are deeper than necessary are rejected. The root
//! must come from a verified checkpoint, never from the sender of the proof.

use bytes::Bytes;
use cairn_proto::v1;

use super::bucket::Bucket;
use super::cache::MapCache;
use super::leaf::{Leaf, PREFIX, root_of_leaves, split_at_bit};
use super::page::{Branch, Place, SPAN, WIDTH};
use super::plan::{AtOnce, NodeHasher, Plan};
use super::quarters::{self, quarter_of};
use super::read_ahead::ReadAhead;
use super::shard::Page;
use super::{KEY_BITS, bit, is_leaf, join, leaf_hash, shared_bits, value_hash};
use crate::data::state::{StateError, StateRead};
use crate::hash::Hash;

/// Why a proof is invalid.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum ProofError {
    /// The path is longer than a key.
    #[error("the terminal stands at depth {depth}, but keys have 256 bits")]
    TooDeep {
        /// The depth in the proof.
        depth: u32,
    },
    /// The bitmap must have one bit per level, and zeros up to the next whole byte.
    #[error("the bitmap has {len} bytes, or bits set behind depth {depth}")]
    Bitmap {
        /// The depth in the proof.
        depth: u32,
        /// Bytes of the bitmap.
        len: usize,
    },
    /// The number of siblings does not match the bitmap.
    #[error("{found} siblings where the bitmap has {expected}")]
    SiblingCount {
        /// Siblings in the proof.
        found: usize,
        /// Bits set in the bitmap.
        expected: usize,
    },
    /// A sibling is no hash, or the hash of an empty subtree, which must be omitted.
    #[error("sibling {at} is not the hash of a subtree that holds something")]
    Sibling {
        /// The index of the sibling, from the root down.
        at: usize,
    },
    /// The end of the path is deeper than in a compact trie.
    #[error("the terminal at depth {depth} is deeper than necessary")]
    NotCompact {
        /// The depth in the proof.
        depth: u32,
    },
    /// The proof must end with a value, another leaf or nothing.
    #[error("the terminal is neither a value nor another leaf nor empty")]
    Terminal,
    /// The other leaf is not on the path of the key, so it proves nothing about the key.
    #[error("the other leaf {other} shares {shared} bits with the key, not {depth}")]
    OtherLeaf {
        /// The other leaf's key.
        other: Hash,
        /// Leading bits in common with the key.
        shared: usize,
        /// The depth in the proof.
        depth: u32,
    },
    /// The proof leads to another root than the checkpoint's.
    #[error("the proof leads to root {computed}, not to {expected}")]
    WrongRoot {
        /// The root that the proof leads to.
        computed: Hash,
        /// The root of the checkpoint.
        expected: Hash,
    },
}

/// Proves the value of `key`, or its absence, under `root`.
///
/// Every page and value is checked against the hash above it before it is used, so damage is
/// detected.
pub fn prove(state: &dyn StateRead, root: &Hash, key: &Hash) -> Result<v1::MapProof, StateError> {
    MapCache::new(0).prove(state, root, key)
}

impl MapCache {
    /// Like the function [`prove`], but uses and fills the cache.
    pub fn prove(
        &self,
        state: &dyn StateRead,
        root: &Hash,
        key: &Hash,
    ) -> Result<v1::MapProof, StateError> {
        let mut path = Path::new();
        let terminal = path.find(self, state, root, key)?;
        let mut proof = path.into_proof();
        match terminal {
            None => {}
            Some((found, value)) if found == *key => proof.value = value,
            Some((other, value)) => {
                proof.other_key = other.to_bytes();
                proof.other_value_hash = value_hash(&value).to_bytes();
            }
        }
        debug_assert!(verify(root, key, &proof).is_ok());
        Ok(proof)
    }
}

/// Initial capacity for siblings. Most paths in a map with a billion keys need fewer.
const SIBLINGS_CAPACITY: usize = 32;

/// The siblings on the way from the root down.
struct Path {
    depth: usize,
    bitmap: Vec<u8>,
    siblings: Vec<u8>,
}

impl Path {
    fn new() -> Path {
        Path {
            depth: 0,
            bitmap: Vec::with_capacity(SIBLINGS_CAPACITY / 8),
            siblings: Vec::with_capacity(32 * SIBLINGS_CAPACITY),
        }
    }

    /// Follows `key` to the pair at its end, or to an empty subtree.
    fn find(
        &mut self,
        cache: &MapCache,
        state: &dyn StateRead,
        root: &Hash,
        key: &Hash,
    ) -> Result<Option<(Hash, Bytes)>, StateError> {
        let mut place = Place::ROOT;
        let mut hash = *root;
        while hash != Hash::ZERO {
            let bucket = match cache.page(state, &place, &hash, &mut ReadAhead::default())? {
                Page::Bucket(bucket) => bucket,
                Page::Branch(branch) => {
                    let at = self.find_below(&branch, place.depth, key);
                    (place, hash) = (place.child(at - WIDTH), branch.at(at));
                    continue;
                }
            };
            let Some(leaf) = self.find_leaf(&bucket, key) else {
                break;
            };
            if let Some(cached) = leaf.cached(&cache.patterns, key) {
                return Ok(Some(cached));
            }
            let (found, value) = leaf.read(state, key)?;
            // The next proof is for somebody else, so this value is worth no other.
            if cache.has_room(&place) {
                cache.put_value(&place, &leaf, &value);
            }
            return Ok(Some((found, value)));
        }
        Ok(None)
    }

    /// Follows the path through a branch at `depth`, and returns the index of the subtree in which
    /// it continues.
    fn find_below(&mut self, branch: &Branch, depth: usize, key: &Hash) -> usize {
        let mut at = 1;
        for depth in depth..depth + SPAN {
            let hash = branch.at(at);
            if hash == Hash::ZERO || is_leaf(&hash) {
                // The path ends here. A single leaf has moved up from either side.
                at = 2 * at + usize::from(branch.at(2 * at) == Hash::ZERO);
            } else {
                at = 2 * at + usize::from(bit(key, depth));
                self.step(&branch.at(at ^ 1));
            }
        }
        at
    }

    /// Follows the path through a bucket.
    fn find_leaf<'b>(&mut self, bucket: &'b Bucket, key: &Hash) -> Option<Leaf<'b>> {
        let depth = self.depth + quarters::LEVELS;
        let own = bucket.positions(key, depth.min(8 * PREFIX));
        // With fewer leaves in the key's quarter, the path can end above it.
        let leaves = match bucket
            .quarters()
            .filter(|_| own.len() > 1 && depth <= 8 * PREFIX)
        {
            Some(quarters) => {
                let at = quarter_of(key, self.depth);
                let other_half = (at & 2) ^ 2;
                self.step(&join(&quarters[other_half], &quarters[other_half + 1]));
                self.step(&quarters[at ^ 1]);
                Vec::from_iter(bucket.leaves_at(own))
            }
            None => Vec::from_iter(bucket.leaves()),
        };
        let mut below = &leaves[..];
        while below.len() > 1 {
            let (left, right) = split_at_bit(below, self.depth);
            let beside;
            (below, beside) = if bit(key, self.depth) {
                (right, left)
            } else {
                (left, right)
            };
            self.step(&root_of_leaves(beside, self.depth + 1));
        }
        below.first().copied()
    }

    /// Goes one level down and adds `sibling`.
    fn step(&mut self, sibling: &Hash) {
        if self.depth.is_multiple_of(8) {
            self.bitmap.push(0);
        }
        if *sibling != Hash::ZERO {
            if let Some(last) = self.bitmap.last_mut() {
                *last |= 0x80 >> (self.depth % 8);
            }
            self.siblings.extend_from_slice(sibling.as_bytes());
        }
        self.depth += 1;
    }

    fn into_proof(self) -> v1::MapProof {
        // One allocation for all siblings.
        let siblings = Bytes::from(self.siblings);
        v1::MapProof {
            sibling_bitmap: self.bitmap.into(),
            depth: self.depth as u32,
            siblings: (0..siblings.len() / 32)
                .map(|at| siblings.slice(32 * at..32 * at + 32))
                .collect(),
            ..Default::default()
        }
    }
}

/// Verifies `proof` for `key` under `root`, and returns the value, or `None` if the key is absent.
pub fn verify(root: &Hash, key: &Hash, proof: &v1::MapProof) -> Result<Option<Bytes>, ProofError> {
    let (computed, value) = implied_root(key, proof)?;
    expect_root(root, &computed).map(|()| value)
}

/// Like [`verify`] for each key and its proof, but hashes the paths together.
pub(crate) fn verify_all(
    root: &Hash,
    proofs: &[(Hash, &v1::MapProof)],
) -> Vec<Result<Option<Bytes>, ProofError>> {
    /// The plan of so many paths fits into the processor's cache.
    const AT_ONCE: usize = 64;
    let mut plan = Plan::default();
    let mut results = Vec::with_capacity(proofs.len());
    for proofs in proofs.chunks(AT_ONCE) {
        let paths = proofs
            .iter()
            .map(|(key, proof)| hash_path(&mut plan, key, proof));
        let paths = Vec::from_iter(paths);
        plan.compute();
        results.extend(paths.into_iter().map(|path| {
            let (computed, value) = path?;
            expect_root(root, plan.hash(computed)).map(|()| value)
        }));
        plan.clear();
    }
    results
}

fn expect_root(expected: &Hash, computed: &Hash) -> Result<(), ProofError> {
    if computed != expected {
        return Err(ProofError::WrongRoot {
            computed: *computed,
            expected: *expected,
        });
    }
    Ok(())
}

/// Computes the root and the value that `proof` implies for `key`. The result is only valid if that
/// root is the one of a certified checkpoint.
pub(crate) fn implied_root(
    key: &Hash,
    proof: &v1::MapProof,
) -> Result<(Hash, Option<Bytes>), ProofError> {
    hash_path(&mut AtOnce, key, proof)
}

/// Like [`implied_root`], with any hasher.
fn hash_path<H: NodeHasher>(
    hasher: &mut H,
    key: &Hash,
    proof: &v1::MapProof,
) -> Result<(H::Hash, Option<Bytes>), ProofError> {
    let (end, value) = terminal(key, proof)?;
    check_bitmap(proof)?;
    let depth = proof.depth as usize;
    let mut hash = hasher.known(end);
    let mut siblings = proof.siblings.iter().enumerate().rev();
    for level in (0..depth).rev() {
        let sibling = match is_held(proof, level).then(|| siblings.next()).flatten() {
            None => Hash::ZERO,
            Some((at, bytes)) => Hash::from_slice(bytes)
                .filter(|hash| *hash != Hash::ZERO)
                .ok_or(ProofError::Sibling { at })?,
        };
        let lone = sibling == Hash::ZERO || (end == Hash::ZERO && is_leaf(&sibling));
        if lone && level + 1 == depth {
            return Err(ProofError::NotCompact { depth: proof.depth });
        }
        let sibling = hasher.known(sibling);
        hash = if bit(key, level) {
            hasher.node(sibling, hash)
        } else {
            hasher.node(hash, sibling)
        };
    }
    Ok((hash, value))
}

/// The hash at the end of the path, and the value that it represents.
fn terminal(key: &Hash, proof: &v1::MapProof) -> Result<(Hash, Option<Bytes>), ProofError> {
    if proof.depth as usize > KEY_BITS {
        return Err(ProofError::TooDeep { depth: proof.depth });
    }
    let no_other = proof.other_key.is_empty() && proof.other_value_hash.is_empty();
    if no_other && proof.value.is_empty() {
        return Ok((Hash::ZERO, None));
    }
    if no_other {
        let hash = leaf_hash(key, &value_hash(&proof.value));
        return Ok((hash, Some(proof.value.clone())));
    }
    let other = Hash::from_slice(&proof.other_key).zip(Hash::from_slice(&proof.other_value_hash));
    let Some((other, other_value_hash)) = other.filter(|_| proof.value.is_empty()) else {
        return Err(ProofError::Terminal);
    };
    let shared = shared_bits(key, &other);
    if other == *key || shared < proof.depth as usize {
        return Err(ProofError::OtherLeaf {
            other,
            shared,
            depth: proof.depth,
        });
    }
    Ok((leaf_hash(&other, &other_value_hash), None))
}

/// Whether the sibling at `level` is in the list. The bitmap must have been checked.
fn is_held(proof: &v1::MapProof, level: usize) -> bool {
    let byte = proof.sibling_bitmap.get(level / 8);
    byte.is_some_and(|byte| byte & (0x80 >> (level % 8)) != 0)
}

/// Checks that the bitmap has one bit per level, and as many bits set as there are siblings.
fn check_bitmap(proof: &v1::MapProof) -> Result<(), ProofError> {
    let (depth, bitmap) = (proof.depth as usize, &proof.sibling_bitmap);
    let len = bitmap.len();
    if len != depth.div_ceil(8) || (depth..8 * len).any(|level| is_held(proof, level)) {
        return Err(ProofError::Bitmap {
            depth: proof.depth,
            len,
        });
    }
    let expected = bitmap.iter().map(|byte| byte.count_ones() as usize).sum();
    let found = proof.siblings.len();
    match found == expected {
        true => Ok(()),
        false => Err(ProofError::SiblingCount { found, expected }),
    }
}
