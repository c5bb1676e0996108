//! Updates the map with a sorted batch of changes in one pass.
//!
//! Each affected page is read at most once, and each branch is written once. So all changes of a
//! block should be in one batch.

use std::borrow::Cow;
use std::collections::BTreeMap;

use bytes::Bytes;

use super::bucket::Bucket;
use super::cache::MapCache;
use super::leaf::Leaf;
use super::page::{Branch, MAX_LEAVES, Place, SPAN, WIDTH};
use super::read_ahead::ReadAhead;
use super::shard::Page;
use super::value_key;
use crate::data::state::{StateError, StateRead, Writes};
use crate::hash::Hash;

/// Inserts or replaces the values of `changes` in the map with `old_root`. Returns the new root and
/// the changes of the state. Values must not be empty: they could not be proven.
///
/// New pages are added to `cache`.
pub fn update(
    state: &dyn StateRead,
    cache: &MapCache,
    old_root: &Hash,
    changes: BTreeMap<Hash, Bytes>,
) -> Result<(Hash, Writes), StateError> {
    cache.make_room(changes.keys());
    let leaves: Vec<Leaf<'_>> = changes
        .iter()
        .map(|(key, value)| {
            assert!(!value.is_empty(), "the map has no empty values: {key}");
            Leaf::new(*key, value)
        })
        .collect();
    let mut pages = Pages {
        state,
        cache,
        branches: Vec::new(),
    };
    let root = match &leaves[..] {
        [] => *old_root,
        all => pages.change(&Place::ROOT, old_root, all, &mut ReadAhead::default())?,
    };
    drop(leaves);
    cache.note_update(root);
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
    state: &'w dyn StateRead,
    cache: &'w MapCache,
    /// The branches by depth, and within a depth from left to right.
    branches: Vec<Writes>,
}

impl Pages<'_> {
    /// Applies changes to the subtree at `place`, which has the hash `hash`, and returns its new hash.
    fn change(
        &mut self,
        place: &Place,
        hash: &Hash,
        changes: &[Leaf<'_>],
        siblings: &mut ReadAhead,
    ) -> Result<Hash, StateError> {
        if *hash == Hash::ZERO {
            return self.build(place, changes.into());
        }
        match self.cache.page(self.state, place, hash, siblings)? {
            Page::Bucket(bucket) => self.build(place, self.merge(&bucket, changes)?.into()),
            Page::Branch(branch) => self.change_branch(place, &branch, changes),
        }
    }

    /// Creates the pages of a subtree that contains exactly `leaves`. Of a bucket, only the values are stored.
    fn build(&mut self, place: &Place, leaves: Cow<'_, [Leaf<'_>]>) -> Result<Hash, StateError> {
        if leaves.len() > MAX_LEAVES {
            return self.change_branch(place, &Branch::empty(), &leaves);
        }
        let bucket = self.cache.bucket(place, leaves.into_owned());
        Ok(self.cache.put(place, &bucket))
    }

    fn change_branch(
        &mut self,
        place: &Place,
        branch: &Branch,
        changes: &[Leaf<'_>],
    ) -> Result<Hash, StateError> {
        let mut changed = Vec::with_capacity(WIDTH);
        let mut children = ReadAhead::below(place, changes.len());
        for (slot, group) in place.groups(changes) {
            let hash = self.change(&place.child(slot), &branch.slot(slot), group, &mut children)?;
            changed.push((slot, hash));
        }
        let (branch, level) = (branch.with(changed), place.depth / SPAN);
        if self.branches.len() <= level {
            self.branches.resize_with(level + 1, Writes::new);
        }
        self.branches[level].push((place.state_key(), branch.stored()));
        Ok(self.cache.put(place, &Page::Branch(branch)))
    }

    /// Merges a bucket's leaves with sorted changes. If a key is in both, the change counts.
    fn merge<'v>(
        &self,
        bucket: &'v Bucket,
        changes: &[Leaf<'v>],
    ) -> Result<Vec<Leaf<'v>>, StateError> {
        let mut merged = Vec::with_capacity(bucket.leaves().len() + changes.len());
        let mut changes = changes.iter().peekable();
        for mut leaf in bucket.leaves() {
            while let Some(change) = changes.peek() {
                // Only the whole key says whether the change replaces this leaf.
                if leaf.is_lean && leaf.matches(&change.key) {
                    (leaf.key, _) = match leaf.cached(&self.cache.patterns, &change.key) {
                        Some(cached) => cached,
                        None => leaf.read(self.state, &change.key)?,
                    };
                    leaf.is_lean = false;
                }
                match changes.next_if(|change| change.key < leaf.key) {
                    Some(earlier) => merged.push(*earlier),
                    None => break,
                }
            }
            let replaced = changes.next_if(|change| change.key == leaf.key);
            merged.push(*replaced.unwrap_or(&leaf));
        }
        merged.extend(changes);
        Ok(merged)
    }
}
