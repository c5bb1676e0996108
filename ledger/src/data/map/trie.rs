//! Updates the map with a sorted batch of changes in one pass.
//!
//! Each affected page is read at most once, and each branch is written once. So all changes of a
//! block should be in one batch. The pages of a few hundred changes are planned first, and then hashed together.

use std::borrow::Cow;
use std::collections::BTreeMap;

use bytes::Bytes;

use super::bucket::Bucket;
use super::cache::MapCache;
use super::leaf::{Leaf, hash_leaves, leaves_of};
use super::page::{Branch, ChangedHashes, MAX_LEAVES, Place, SPAN, WIDTH};
use super::plan::{NodeHasher as _, Plan, Planned};
use super::read_ahead::ReadAhead;
use super::shard::Page;
use super::value_key;
use crate::data::state::{StateError, StateRead, Writes};
use crate::hash::Hash;

/// The most changes whose pages are hashed together. Their plan fits into the processor's cache.
const CHANGES_AT_ONCE: usize = 256;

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
    let changes = Vec::from_iter(changes);
    for (key, value) in &changes {
        assert!(!value.is_empty(), "the map has no empty values: {key}");
    }
    let leaves = leaves_of(&changes);
    let mut pages = Pages {
        state,
        cache,
        plan: Plan::default(),
        unhashed: Vec::new(),
        branches: Vec::new(),
    };
    let mut root = *old_root;
    if !leaves.is_empty() {
        let planned = pages.change(&Place::ROOT, old_root, &leaves, &mut ReadAhead::default())?;
        root = pages.finish(planned);
    }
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
    plan: Plan,
    /// The pages that wait for the hashes of `plan`, each after the pages below it.
    unhashed: Vec<(Place, UnhashedPage)>,
    /// The branches by depth, and within a depth from left to right.
    branches: Vec<Writes>,
}

#[expect(clippy::large_enum_variant, reason = "few pages wait at a time")]
enum UnhashedPage {
    Bucket(Bucket, Planned),
    /// The branch before the update, and what changes in it.
    Branch(Branch, ChangedHashes),
}

impl Pages<'_> {
    /// Applies changes to the subtree at `place`, which has the hash `hash`, and returns its new hash.
    fn change(
        &mut self,
        place: &Place,
        hash: &Hash,
        changes: &[Leaf<'_>],
        siblings: &mut ReadAhead,
    ) -> Result<Planned, StateError> {
        if *hash == Hash::ZERO {
            return self.build(place, changes.into());
        }
        match self.cache.page(self.state, place, hash, siblings)? {
            Page::Bucket(bucket) => self.build(place, self.merge(&bucket, changes)?.into()),
            Page::Branch(branch) => self.change_branch(place, branch, changes),
        }
    }

    /// Creates the pages of a subtree that contains exactly `leaves`. Of a bucket, only the values are stored.
    fn build(&mut self, place: &Place, leaves: Cow<'_, [Leaf<'_>]>) -> Result<Planned, StateError> {
        if leaves.len() > MAX_LEAVES {
            return self.change_branch(place, Branch::empty(), &leaves);
        }
        let hash = hash_leaves(&mut self.plan, &leaves, place.depth);
        let bucket = self.cache.bucket(place, &Hash::ZERO, leaves.into_owned());
        self.unhashed
            .push((*place, UnhashedPage::Bucket(bucket, hash)));
        Ok(hash)
    }

    fn change_branch(
        &mut self,
        place: &Place,
        branch: Branch,
        changes: &[Leaf<'_>],
    ) -> Result<Planned, StateError> {
        // `finish` clears the plan, so no caller may still need a hash from it.
        let finishes_each_subtree = changes.len() > CHANGES_AT_ONCE && self.unhashed.is_empty();
        let mut finished = Vec::with_capacity(if finishes_each_subtree { WIDTH } else { 0 });
        let mut changed = ChangedHashes::default();
        let mut children = ReadAhead::below(place, changes.len());
        for (slot, group) in place.groups(changes) {
            let hash = self.change(&place.child(slot), &branch.slot(slot), group, &mut children)?;
            if finishes_each_subtree {
                finished.push((slot, self.finish(hash)));
            } else {
                changed.set_subtree(slot, hash);
            }
        }
        for (slot, hash) in finished {
            changed.set_subtree(slot, self.plan.known(hash));
        }
        let hash = branch.plan_above(&mut changed, &mut self.plan);
        self.unhashed
            .push((*place, UnhashedPage::Branch(branch, changed)));
        Ok(hash)
    }

    /// Hashes and caches the pages that wait, and returns the hash of their `root`.
    fn finish(&mut self, root: Planned) -> Hash {
        self.plan.compute();
        for (place, page) in self.unhashed.drain(..) {
            let page = match page {
                UnhashedPage::Bucket(mut bucket, hash) => {
                    bucket.set_hash(self.plan.hash(hash));
                    Page::Bucket(bucket)
                }
                UnhashedPage::Branch(before, changed) => {
                    let branch = before.with(&changed, &self.plan);
                    let level = place.depth / SPAN;
                    if self.branches.len() <= level {
                        self.branches.resize_with(level + 1, Writes::new);
                    }
                    self.branches[level].push((place.state_key(), branch.stored()));
                    Page::Branch(branch)
                }
            };
            self.cache.put(&place, &page);
        }
        let root = *self.plan.hash(root);
        self.plan.clear();
        root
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
