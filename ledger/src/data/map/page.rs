//! Pages: how the trie is stored. Only its hashes are relevant for consensus, not this format.
//!
//! A page has a depth that is a multiple of four, and contains all keys with its prefix. With at
//! most [`MAX_LEAVES`] leaves it is a *bucket*, which is not stored: its leaves are the map's
//! values, which are stored next to each other. With more leaves it is a *branch*: the hashes of
//! its sixteen subtrees four levels below, which are pages again unless empty, and the hashes
//! between, so that proofs need not compute them. Nothing is deleted, so the form of a page depends
//! only on the pairs.
//!
//! Key: record ‖ depth (1 byte) ‖ the first `depth` bits of the keys below, padded with zeros to
//! whole bytes. The depth comes first, so that the sixteen children of a branch are stored next to
//! each other.
//!
//! Branch: bitmap (4 bytes) ‖ hashes (32 each). Bit i of the bitmap, from the most significant on,
//! is set if hash i is not empty. Hash 1 is the page's own and is not stored, and hash 0 does
//! not exist. The halves of i are 2i and 2i + 1, and the subtrees are 16 to 31.

use bytes::Bytes;

use super::leaf::{Leaf, PREFIX};
use super::plan::{NodeHasher as _, Plan, Planned};
use super::{Hash, KEY_BITS, join, shared_bits};
use crate::data::keyspace;
use crate::data::state::{StateError, StateRead};

/// The most leaves of a bucket. With 1,000,000 keys, 100,000 changes touched 99,000 pages for a
/// maximum of 16, and 56,000 for 32 or 64. A larger bucket means more values to read and hash for a
/// proof.
pub(super) const MAX_LEAVES: usize = 32;
/// Levels of the trie that a branch spans.
pub(super) const SPAN: usize = 4;
/// Subtrees of a branch.
pub(super) const WIDTH: usize = 1 << SPAN;

/// Bytes before the hashes of a branch.
const BRANCH_HEAD: usize = 4;

/// The values that the first scan for a bucket reads. A scan cannot end in the middle of a byte, and
/// most buckets have fewer.
const USUAL_LEAVES: usize = 20;

/// The position of a page in the trie.
#[derive(Debug, Clone, Copy)]
pub(super) struct Place {
    /// A multiple of [`SPAN`], below 256.
    pub(super) depth: usize,
    /// The prefix; bits after `depth` are zero.
    prefix: Hash,
}

impl Place {
    /// The page of the whole trie.
    pub(super) const ROOT: Place = Place {
        depth: 0,
        prefix: Hash::ZERO,
    };

    /// The position of the page in subtree `slot` of this branch.
    pub(super) fn child(&self, slot: usize) -> Place {
        let mut prefix = self.prefix;
        let shift = if self.depth.is_multiple_of(8) { 4 } else { 0 };
        prefix.0[self.depth / 8] |= (slot as u8) << shift;
        Place {
            depth: self.depth + SPAN,
            prefix,
        }
    }

    /// The subtree of this branch that contains `key`.
    pub(super) fn slot(&self, key: &Hash) -> usize {
        let byte = key.0[self.depth / 8];
        usize::from(if self.depth.is_multiple_of(8) {
            byte >> 4
        } else {
            byte & 0x0f
        })
    }

    /// The key in the state of the branch here.
    pub(super) fn state_key(&self) -> Vec<u8> {
        let prefix = &self.prefix.0[..self.depth.div_ceil(8)];
        keyspace::key(keyspace::MAP_PAGE, &[&[self.depth as u8], prefix])
    }

    /// A one, and then the bits of the prefix: deeper pages have higher numbers. `None` if the prefix is
    /// longer than that of a lean leaf.
    pub(super) fn number(&self) -> Option<u64> {
        let prefix = u64::from_be_bytes(*self.prefix.0.first_chunk()?);
        (self.depth <= 8 * PREFIX).then(|| (1 << 63 | prefix >> 1) >> (63 - self.depth))
    }

    pub(super) fn first_byte(&self) -> u8 {
        self.prefix.0[0]
    }

    /// Groups sorted leaves by the subtree of this branch that they belong to.
    pub(super) fn groups<'a, 'v>(
        &self,
        leaves: &'a [Leaf<'v>],
    ) -> impl Iterator<Item = (usize, &'a [Leaf<'v>])> {
        leaves
            .chunk_by(|a, b| self.slot(&a.key) == self.slot(&b.key))
            .filter_map(|group| Some((self.slot(&group.first()?.key), group)))
    }

    /// Whether `key` belongs to this page.
    pub(super) fn holds(&self, key: &Hash) -> bool {
        shared_bits(key, &self.prefix) >= self.depth
    }

    /// Those of some sorted pairs that belong to this page.
    pub(super) fn among<'p>(&self, pairs: &'p [(Hash, Bytes)]) -> &'p [(Hash, Bytes)] {
        let rest = &pairs[pairs.partition_point(|(key, _)| *key < self.prefix)..];
        &rest[..rest.partition_point(|(key, _)| self.holds(key))]
    }

    /// The pairs of this bucket.
    pub(super) fn bucket(&self, state: &dyn StateRead) -> Result<Vec<(Hash, Bytes)>, StateError> {
        if !self.depth.is_multiple_of(8) {
            let pairs = self.pairs(state, USUAL_LEAVES)?;
            if pairs.len() < USUAL_LEAVES {
                return Ok(pairs);
            }
        }
        let pairs = self.pairs(state, MAX_LEAVES + 1)?;
        self.fits_bucket(pairs.len()).map(|()| pairs)
    }

    /// The first pairs below this page.
    pub(super) fn pairs(
        &self,
        state: &dyn StateRead,
        limit: usize,
    ) -> Result<Vec<(Hash, Bytes)>, StateError> {
        let from = [&self.prefix.0[..self.depth.div_ceil(8)]];
        let from = keyspace::key(keyspace::MAP_VALUE, &from);
        let found = state.scan(&from[..=self.depth / 8], &from, limit)?;
        let pairs = found.into_iter().map_while(|(key, value)| {
            let key = Hash::from_slice(&key[1..]).filter(|key| self.holds(key))?;
            Some((key, value))
        });
        Ok(pairs.collect())
    }

    /// Checks that this many leaves need no branch.
    pub(super) fn fits_bucket(&self, leaves: usize) -> Result<(), StateError> {
        match leaves <= MAX_LEAVES {
            true => Ok(()),
            false => Err(self.corrupt("the page is missing")),
        }
    }

    /// Checks the hash of this subtree against the one in its parent.
    pub(super) fn expect(&self, expected: &Hash, found: &Hash) -> Result<(), StateError> {
        match found == expected {
            true => Ok(()),
            false => Err(self.corrupt(format!("its hash is {found} instead of {expected}"))),
        }
    }

    fn corrupt(&self, detail: impl Into<String>) -> StateError {
        StateError::Corrupt {
            place: format!("map page at depth {} of {}", self.depth, self.prefix),
            detail: detail.into(),
        }
    }
}

/// The hashes of the subtrees one to [`SPAN`] levels below a page, and the page's own. It keeps the
/// stored form, so that the cache and the state can share it.
#[derive(Debug, Clone)]
pub(super) struct Branch {
    root: Hash,
    bitmap: u32,
    stored: Bytes,
}

/// The new hashes of a branch, at their indexes in the page format.
#[derive(Debug, Default)]
pub(super) struct ChangedHashes([Option<Planned>; 2 * WIDTH]);

impl ChangedHashes {
    pub(super) fn set_subtree(&mut self, slot: usize, hash: Planned) {
        self.0[WIDTH + slot] = Some(hash);
    }
}

impl Branch {
    /// A branch whose subtrees are all empty.
    pub(super) fn empty() -> Branch {
        Branch {
            root: Hash::ZERO,
            bitmap: 0,
            stored: Bytes::from_static(&[0; BRANCH_HEAD]),
        }
    }

    /// Parses the stored branch at `place`, and checks all hashes in it against `expected`.
    pub(super) fn read(
        place: &Place,
        stored: Bytes,
        expected: &Hash,
    ) -> Result<Branch, StateError> {
        let branch = Branch::decode(place, stored)?;
        place.expect(expected, &branch.root)?;
        (2..WIDTH).try_for_each(|at| place.expect(&branch.at(at), &branch.joined(at)))?;
        Ok(branch)
    }

    /// Parses the stored branch at `place`, without checking its hashes.
    pub(super) fn decode(place: &Place, stored: Bytes) -> Result<Branch, StateError> {
        let root = Hash::ZERO;
        let bitmap = stored
            .first_chunk()
            .map_or(0, |head| u32::from_be_bytes(*head));
        let mut branch = Branch {
            root,
            bitmap,
            stored,
        };
        let len = BRANCH_HEAD + Hash::LEN * bitmap.count_ones() as usize;
        // The last condition ensures that recursions end within the bits of a key.
        if bitmap >> 30 != 0 || branch.stored.len() != len || place.depth + SPAN >= KEY_BITS {
            return Err(place.corrupt("this is not a page of this place"));
        }
        branch.root = branch.joined(1);
        Ok(branch)
    }

    /// The stored form of the branch.
    pub(super) fn stored(&self) -> Bytes {
        self.stored.clone()
    }

    /// The hash of the whole.
    pub(super) fn root(&self) -> Hash {
        self.root
    }

    /// The hash at an index as defined in the page format.
    pub(super) fn at(&self, at: usize) -> Hash {
        let up_to_it = self.bitmap >> (31 - at);
        if up_to_it & 1 == 0 {
            return if at == 1 { self.root } else { Hash::ZERO };
        }
        let end = BRANCH_HEAD + Hash::LEN * up_to_it.count_ones() as usize;
        Hash::from_slice(&self.stored[end - Hash::LEN..end]).unwrap_or_default()
    }

    /// The hash of the `slot`-th subtree.
    pub(super) fn slot(&self, slot: usize) -> Hash {
        self.at(WIDTH + slot)
    }

    /// The branch with these subtrees.
    pub(super) fn from_subtrees(subtrees: impl IntoIterator<Item = (usize, Hash)>) -> Branch {
        let mut plan = Plan::default();
        let mut changed = ChangedHashes::default();
        for (slot, hash) in subtrees {
            changed.set_subtree(slot, plan.known(hash));
        }
        let empty = Branch::empty();
        empty.plan_above(&mut changed, &mut plan);
        plan.compute();
        empty.with(&changed, &plan)
    }

    /// Adds the hashes above the changed subtrees, and returns that of the whole.
    pub(super) fn plan_above(&self, changed: &mut ChangedHashes, plan: &mut Plan) -> Planned {
        let hashes = &mut changed.0;
        for at in (1..WIDTH).rev() {
            if hashes[2 * at].is_some() || hashes[2 * at + 1].is_some() {
                let half = |at: usize| hashes[at].unwrap_or_else(|| plan.known(self.at(at)));
                let [left, right] = [2 * at, 2 * at + 1].map(half);
                hashes[at] = Some(plan.join(left, right));
            }
        }
        hashes[1].unwrap_or_else(|| plan.known(self.root))
    }

    /// This branch with the hashes that `plan` has computed.
    pub(super) fn with(&self, changed: &ChangedHashes, plan: &Plan) -> Branch {
        let mut before = self.stored[BRANCH_HEAD..].as_chunks().0.iter();
        let mut bytes = [0; BRANCH_HEAD + Hash::LEN * (2 * WIDTH - 2)];
        let mut bitmap = 0_u32;
        let mut len = BRANCH_HEAD;
        for at in 2..2 * WIDTH {
            let bit = 0x8000_0000 >> at;
            let old = (self.bitmap & bit != 0).then(|| before.next()).flatten();
            let hash = match changed.0[at] {
                Some(planned) => Some(&plan.hash(planned).0).filter(|hash| **hash != Hash::ZERO.0),
                None => old,
            };
            if let Some(hash) = hash {
                bitmap |= bit;
                bytes[len..len + Hash::LEN].copy_from_slice(hash);
                len += Hash::LEN;
            }
        }
        bytes[..BRANCH_HEAD].copy_from_slice(&bitmap.to_be_bytes());
        // One allocation has the bytes and their reference count.
        let mut stored = Bytes::from_owner(bytes);
        stored.truncate(len);
        Branch {
            root: changed.0[1].map_or(self.root, |planned| *plan.hash(planned)),
            bitmap,
            stored,
        }
    }

    fn joined(&self, at: usize) -> Hash {
        join(&self.at(2 * at), &self.at(2 * at + 1))
    }
}

/// The hashes of the subtrees in the stored form of a branch. They are its last ones.
pub(super) fn subtrees(stored: &[u8]) -> [Hash; WIDTH] {
    let bitmap = stored
        .first_chunk()
        .map_or(0, |head| u32::from_be_bytes(*head));
    let (held, mut hashes) = (
        (0..WIDTH)
            .rev()
            .filter(|slot| bitmap & (0x8000 >> slot) != 0),
        [Hash::ZERO; WIDTH],
    );
    for (slot, hash) in held.zip(stored.as_rchunks().1.iter().rev()) {
        hashes[slot] = Hash(*hash);
    }
    hashes
}
