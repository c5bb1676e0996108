//! Range proofs: show that consecutive leaves are in a tree and that none is missing between them.
//!
//! A proof consists of the roots of the largest complete subtrees on both sides of the range, so it
//! has at most two hashes per level. Its shape depends only on the sizes.

use std::ops::Range;

use super::proof::{LogError, ProofError};
use super::tree::{HashSource, roots_of_ranges};
use super::{TreeHash, TreeId};
use crate::data::state::StateRead;
use crate::hash::Hash;

/// The complete subtrees that make up `range`, from the left, each as large as possible.
fn subtrees(range: Range<u64>) -> impl Iterator<Item = Range<u64>> {
    let mut start = range.start;
    std::iter::from_fn(move || {
        let fits = range.end.saturating_sub(start).checked_ilog2()?;
        let height = fits.min(start.trailing_zeros());
        let subtree = start..start + (1 << height);
        start = subtree.end;
        Some(subtree)
    })
}

/// The proof for the leaves `range` in the tree of the first `size` leaves: the roots before the
/// range, and those after it.
pub fn prove_range(
    state: &dyn StateRead,
    tree: &TreeId,
    range: Range<u64>,
    size: u64,
) -> Result<(Vec<Hash>, Vec<Hash>), LogError> {
    if range.start > range.end || range.end > size {
        let index = range.end.max(range.start);
        return Err(LogError::NoSuchLeaf { index, size });
    }
    let mut ranges: Vec<Range<u64>> = subtrees(0..range.start).collect();
    let before = ranges.len();
    ranges.extend(subtrees(range.end..size));
    let mut roots = roots_of_ranges(state, tree, &ranges, HashSource::Nothing)?;
    let after = roots.split_off(before);
    Ok((roots, after))
}

impl TreeHash {
    /// Checks that `leaves` are consecutive leaves from index `first` on, in the tree of `size`
    /// leaves with this `root`.
    pub(crate) fn verify_range(
        self,
        leaves: &[Hash],
        first: u64,
        size: u64,
        before: &[Hash],
        after: &[Hash],
        root: &Hash,
    ) -> Result<(), ProofError> {
        let end = first.checked_add(leaves.len() as u64);
        let end = end
            .filter(|end| *end <= size)
            .ok_or(ProofError::NoSuchLeaf {
                index: first.saturating_add(leaves.len() as u64),
                size,
            })?;
        let mut edge = Edge {
            with: self,
            subtrees: Vec::new(),
        };
        edge.extend(subtrees(0..first), before)?;
        for leaf in leaves {
            edge.push(0, *leaf);
        }
        edge.extend(subtrees(end..size), after)?;
        let computed = edge.root();
        if computed == *root {
            return Ok(());
        }
        Err(ProofError::WrongRoot {
            computed,
            expected: *root,
        })
    }
}

/// The complete subtrees of the leaves so far, the largest first, with their heights.
struct Edge {
    with: TreeHash,
    subtrees: Vec<(u32, Hash)>,
}

impl Edge {
    fn push(&mut self, mut height: u32, mut hash: Hash) {
        while let Some((_, left)) = self.subtrees.pop_if(|(top, _)| *top == height) {
            hash = self.with.node(&left, &hash);
            height += 1;
        }
        self.subtrees.push((height, hash));
    }

    fn extend(
        &mut self,
        subtrees: impl Iterator<Item = Range<u64>>,
        roots: &[Hash],
    ) -> Result<(), ProofError> {
        let len = roots.len();
        let mut roots = roots.iter();
        for subtree in subtrees {
            let root = roots.next().ok_or(ProofError::TooShort { len })?;
            self.push((subtree.end - subtree.start).ilog2(), *root);
        }
        match roots.next() {
            None => Ok(()),
            Some(_) => Err(ProofError::TooLong { len }),
        }
    }

    fn root(self) -> Hash {
        let with = self.with;
        let hashes = self.subtrees.into_iter().rev().map(|(_, hash)| hash);
        hashes
            .reduce(|right, left| with.node(&left, &right))
            .unwrap_or_else(|| with.empty_root())
    }
}
