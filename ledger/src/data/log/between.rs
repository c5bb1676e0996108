//! Shows that consecutive leaves are in a tree, given the inclusion proofs of the first and the last one.
//!
//! Clients that have two such proofs can verify everything in between, without another method of the
//! node. Proofs made for a range are in `range`.

use std::ops::Range;

use super::TreeHash;
use super::proof::ProofError;
use crate::hash::Hash;

impl TreeHash {
    /// Checks that `leaves` are the leaves from index `first` on, in the tree of `size` leaves with
    /// this `root`. `paths` are the inclusion proofs of the first and the last of them.
    pub fn verify_between(
        self,
        leaves: &[Hash],
        first: u64,
        size: u64,
        paths: [&[Hash]; 2],
        root: &Hash,
    ) -> Result<(), ProofError> {
        let more = (leaves.len() as u64).checked_sub(1);
        let last = more.and_then(|more| first.checked_add(more));
        let last = last.filter(|last| *last < size);
        let last = last.ok_or(ProofError::NoSuchLeaf { index: first, size })?;
        let mut between = Between {
            with: self,
            leaves,
            ends: [first, last],
            paths,
        };
        let computed = between.root(0..size)?;
        if let Some(len) = between.paths.iter().map(|path| path.len()).find(|n| *n > 0) {
            return Err(ProofError::TooLong { len });
        }
        if computed == *root {
            return Ok(());
        }
        Err(ProofError::WrongRoot {
            computed,
            expected: *root,
        })
    }
}

struct Between<'a> {
    with: TreeHash,
    leaves: &'a [Hash],
    /// The indexes of the first and the last leaf.
    ends: [u64; 2],
    /// What is left of their paths; the hash next to the root is the last one.
    paths: [&'a [Hash]; 2],
}

impl Between<'_> {
    /// The root of a subtree that contains at least one of the leaves.
    fn root(&mut self, tree: Range<u64>) -> Result<Hash, ProofError> {
        let [first, last] = self.ends;
        let size = tree.end - tree.start;
        if size == 1 {
            let at = usize::try_from(tree.start - first).unwrap_or(usize::MAX);
            let index = tree.start;
            let leaf = self.leaves.get(at).copied();
            return leaf.ok_or(ProofError::NoSuchLeaf { index, size });
        }
        let middle = tree.start + size.next_power_of_two() / 2;
        let mut siblings = [None; 2];
        for ((end, path), sibling) in self.ends.iter().zip(&mut self.paths).zip(&mut siblings) {
            if tree.contains(end) {
                let (top, rest) = path.split_last().ok_or(ProofError::TooShort { len: 0 })?;
                (*path, *sibling) = (rest, Some(*top));
            }
        }
        // An end in the other half has this half's root in its path.
        let left = match siblings[0].filter(|_| first >= middle) {
            Some(left) => left,
            None => self.root(tree.start..middle)?,
        };
        let right = match siblings[1].filter(|_| last < middle) {
            Some(right) => right,
            None => self.root(middle..tree.end)?,
        };
        Ok(self.with.node(&left, &right))
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used, clippy::indexing_slicing)]
mod tests {
    use super::*;

    const TREE: TreeHash = TreeHash::Blake3;

    /// The inclusion path of a leaf, as RFC 9162 defines it.
    fn path(leaves: &[Hash], at: usize) -> Vec<Hash> {
        if leaves.len() < 2 {
            return Vec::new();
        }
        let (left, right) = leaves.split_at(leaves.len().next_power_of_two() / 2);
        let (mut path, sibling) = match at.checked_sub(left.len()) {
            None => (path(left, at), right),
            Some(at) => (path(right, at), left),
        };
        path.push(TREE.root_of(sibling));
        path
    }

    #[test]
    fn two_inclusion_proofs_show_all_leaves_between_them_and_no_others() {
        let leaves: Vec<Hash> = (0..21u8).map(|n| TREE.leaf(&[n])).collect();
        for size in 1..=leaves.len() {
            let tree = &leaves[..size];
            let root = TREE.root_of(tree);
            for first in 0..size {
                for end in first + 1..=size {
                    let paths = [path(tree, first), path(tree, end - 1)];
                    let verify = |leaves: &[Hash], first: usize| {
                        let paths = [&paths[0][..], &paths[1][..]];
                        TREE.verify_between(leaves, first as u64, size as u64, paths, &root)
                    };
                    let range = &tree[first..end];
                    assert_eq!(verify(range, first), Ok(()), "{first}..{end} of {size}");
                    for at in 0..range.len() {
                        let mut other = range.to_vec();
                        other[at] = TREE.leaf(b"other");
                        assert!(verify(&other, first).is_err());
                        other.remove(at);
                        assert!(verify(&other, first).is_err());
                    }
                    assert!(verify(range, first + 1).is_err());
                }
            }
        }
    }
}
