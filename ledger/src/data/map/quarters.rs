//! Hashes a bucket by its *quarters*, the four subtrees two levels below its root.

use super::bit;
use super::leaf::{Leaf, hash_leaves};
use super::plan::NodeHasher;
use crate::hash::Hash;

pub(super) const QUARTERS: usize = 4;
/// The levels of the trie between a bucket's root and its quarters.
pub(super) const LEVELS: usize = QUARTERS.ilog2() as usize;

/// The hashes of a bucket, or what stands for them.
#[derive(Debug, Clone, Copy)]
pub(super) struct BucketHashes<H> {
    pub(super) root: H,
    pub(super) quarters: [H; QUARTERS],
}

impl<H: Copy> BucketHashes<H> {
    pub(super) fn from_quarters(
        hasher: &mut impl NodeHasher<Hash = H>,
        quarters: [H; QUARTERS],
    ) -> Self {
        let left = hasher.join(quarters[0], quarters[1]);
        let right = hasher.join(quarters[2], quarters[3]);
        let root = hasher.join(left, right);
        BucketHashes { root, quarters }
    }

    /// The hashes of the bucket at `depth` that has these sorted leaves.
    pub(super) fn from_leaves(
        hasher: &mut impl NodeHasher<Hash = H>,
        leaves: &[Leaf<'_>],
        depth: usize,
    ) -> Self {
        let mut quarters = [hasher.known(Hash::ZERO); QUARTERS];
        for group in by_quarter(leaves, depth) {
            quarters[quarter_of(&group[0].key, depth)] = hash_leaves(hasher, group, depth + LEVELS);
        }
        Self::from_quarters(hasher, quarters)
    }

    pub(super) fn map<T>(self, convert: impl Fn(H) -> T) -> BucketHashes<T> {
        BucketHashes {
            root: convert(self.root),
            quarters: self.quarters.map(convert),
        }
    }
}

/// The quarter of the bucket at `depth` that contains `key`.
pub(super) fn quarter_of(key: &Hash, depth: usize) -> usize {
    2 * usize::from(bit(key, depth)) + usize::from(bit(key, depth + 1))
}

/// Groups sorted leaves by their quarter of the bucket at `depth`.
pub(super) fn by_quarter<'a, 'v>(
    leaves: &'a [Leaf<'v>],
    depth: usize,
) -> impl Iterator<Item = &'a [Leaf<'v>]> {
    leaves.chunk_by(move |a, b| quarter_of(&a.key, depth) == quarter_of(&b.key, depth))
}
