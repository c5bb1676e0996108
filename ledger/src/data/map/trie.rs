//! Updates the map with a sorted batch of changes in one pass.
//!
//! Each affected page is read at most once, and each branch is written once. The affected children
//! of a branch are read together. So all changes of a block should be in one batch.

use std::collections::BTreeMap;

use bytes::Bytes;

use super::bucket::Bucket;
use super::cache::{MapCache, Page};
use super::page::{Branch, Leaf, MAX_LEAVES, Place, SPAN, WIDTH};
use super::read::value_key;
use crate::crypto::hash::Hash;
use crate::data::state::{StateError, StateRead, Writes};

/// Inserts or replaces the values of `changes` in the map with `old_root`. Returns the new root and
/// the changes of the state. Values must not be empty: they could not be proven.
///
/// `warm` is the cache of pages; new pages are added to it.
pub fn update(
    state: &dyn StateRead,
    cache: &MapCache,
    old_root: &Hash,
    changes: BTreeMap<Hash, Bytes>,
) -> Result<(Hash, Writes), StateError> {
    let leaves: Vec<Leaf<'_>> = changes
        .iter()
        .map(|(key, value)| {
            assert!(!value.is_empty(), "the map has no empty values: {key}");
            Leaf::new(*key, value)
        })
        .collect();
    let mut pages = Pages {
        cache,
        branches: Vec::new(),
    };
    let root = match &leaves[..] {
        [] => *old_root,
        all => pages.apply_changes(state, &[(Place::ROOT, *old_root)], &[all])?[0],
    };
    // Sorted like the state, so that inserting them is fast.
    let mut writes: Writes = pages.branches.into_iter().flatten().collect();
    writes.extend(
        changes
            .into_iter()
            .map(|(key, value)| (value_key(&key), value)),
    );
    Ok((root, writes))
}

/// The pages that an update creates.
struct Pages<'w> {
    cache: &'w MapCache,
    /// The branches by depth, and within a depth from left to right.
    branches: Vec<Writes>,
}

impl Pages<'_> {
    /// Applies each list of changes to the page at its place. The hashes are those of the subtrees;
    /// returns the new ones.
    fn apply_changes(
        &mut self,
        state: &dyn StateRead,
        places: &[(Place, Hash)],
        changes: &[&[Leaf<'_>]],
    ) -> Result<Vec<Hash>, StateError> {
        let pages = self.cache.take(state, places)?;
        let pages = pages.into_iter().zip(places).zip(changes);
        pages
            .map(|((page, (place, _)), changes)| match page {
                None => Ok(self.build(place, changes)),
                Some(Page::Bucket(bucket)) => Ok(self.change_bucket(place, bucket, changes)),
                Some(Page::Branch(branch)) => self.change_branch(state, place, branch, changes),
            })
            .collect()
    }

    fn change_branch(
        &mut self,
        state: &dyn StateRead,
        place: &Place,
        mut branch: Box<Branch>,
        changes: &[Leaf<'_>],
    ) -> Result<Hash, StateError> {
        let (slots, groups): (Vec<usize>, Vec<&[Leaf<'_>]>) = groups(place, changes).unzip();
        let child = |slot: &usize| (place.child(*slot), branch.slot(*slot));
        let places: Vec<(Place, Hash)> = slots.iter().map(child).collect();
        let hashes = self.apply_changes(state, &places, &groups)?;
        branch.replace(slots.into_iter().zip(hashes));
        Ok(self.put_branch(place, branch))
    }

    fn change_bucket(
        &mut self,
        place: &Place,
        mut bucket: Box<Bucket>,
        changes: &[Leaf<'_>],
    ) -> Hash {
        if bucket.replace(changes, place.depth) {
            return self.cache_bucket(bucket);
        }
        self.build(place, &merge(&bucket.leaves(), changes))
    }

    /// Creates the pages of a subtree that contains exactly `leaves`.
    fn build(&mut self, place: &Place, leaves: &[Leaf<'_>]) -> Hash {
        if leaves.len() <= MAX_LEAVES {
            return self.cache_bucket(Bucket::new(leaves, place.depth).into());
        }
        let mut slots = [Hash::ZERO; WIDTH];
        for (slot, group) in groups(place, leaves) {
            slots[slot] = self.build(&place.child(slot), group);
        }
        self.put_branch(place, Branch::new(slots).into())
    }

    fn put_branch(&mut self, place: &Place, branch: Box<Branch>) -> Hash {
        let hash = *branch.root();
        let level = place.depth / SPAN;
        if self.branches.len() <= level {
            self.branches.resize_with(level + 1, Writes::new);
        }
        self.branches[level].push((place.state_key(), branch.encode()));
        self.cache.insert(hash, Page::Branch(branch));
        hash
    }

    /// Caches a bucket. Its values are the only part that is stored.
    fn cache_bucket(&self, bucket: Box<Bucket>) -> Hash {
        let hash = *bucket.hash();
        self.cache.insert(hash, Page::Bucket(bucket));
        hash
    }
}

/// Groups sorted leaves by the subtree of the branch at `place` that they belong to.
fn groups<'a, 'v>(
    place: &Place,
    leaves: &'a [Leaf<'v>],
) -> impl Iterator<Item = (usize, &'a [Leaf<'v>])> {
    leaves
        .chunk_by(|a, b| place.slot(&a.key) == place.slot(&b.key))
        .filter_map(|group| Some((place.slot(&group.first()?.key), group)))
}

/// Merges both sorted lists. If a key is in both, the leaf of `changes` counts.
fn merge<'v>(leaves: &[Leaf<'v>], changes: &[Leaf<'v>]) -> Vec<Leaf<'v>> {
    let mut merged = Vec::with_capacity(leaves.len() + changes.len());
    let mut old = leaves.iter().peekable();
    for change in changes {
        while let Some(leaf) = old.next_if(|leaf| leaf.key < change.key) {
            merged.push(*leaf);
        }
        old.next_if(|leaf| leaf.key == change.key);
        merged.push(*change);
    }
    merged.extend(old);
    merged
}
