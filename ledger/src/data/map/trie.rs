//! Updates the map with a sorted batch of changes in one pass.
//!
//! Each affected page is read at most once, and each branch is written once. So all changes of a
//! block should be in one batch. The pages of a few hundred changes are planned first, and then hashed together.

use std::borrow::Cow;
use std::collections::BTreeMap;

use bytes::Bytes;

use super::bucket::{Bucket, Edit};
use super::cache::MapCache;
use super::leaf::{Leaf, PREFIX, hash_leaves, leaves_of};
use super::page::{Branch, ChangedHashes, MAX_LEAVES, Place, SPAN, WIDTH};
use super::plan::{NodeHasher as _, Plan, Planned};
use super::quarters::{self, BucketHashes, by_quarter, quarter_of};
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
    Bucket(Bucket, BucketHashes<Planned>),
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
            Page::Bucket(bucket) => self.change_bucket(place, &bucket, changes),
            Page::Branch(branch) => self.change_branch(place, branch, changes),
        }
    }

    /// Creates the pages of a subtree that contains exactly `leaves`. Of a bucket, only the values are stored.
    fn build(&mut self, place: &Place, leaves: Cow<'_, [Leaf<'_>]>) -> Result<Planned, StateError> {
        if leaves.len() > MAX_LEAVES {
            return self.change_branch(place, Branch::empty(), &leaves);
        }
        let hashes = BucketHashes::from_leaves(&mut self.plan, &leaves, place.depth);
        let bucket = self.cache.bucket(place, leaves.into_owned());
        Ok(self.add_bucket(place, bucket, hashes))
    }

    fn change_bucket(
        &mut self,
        place: &Place,
        bucket: &Bucket,
        changes: &[Leaf<'_>],
    ) -> Result<Planned, StateError> {
        let is_lean = self.cache.wants_lean_leaves(place);
        let edits = self.edits(bucket, changes, is_lean)?;
        let loses_keys = is_lean && bucket.sizes().keys > 0;
        if loses_keys || bucket.len_after(&edits) > MAX_LEAVES {
            return self.build(place, bucket.leaves_after(&edits).into());
        }
        let edited = bucket.edited(&edits, &self.cache.patterns);
        let depth = place.depth + quarters::LEVELS;
        let hashes = match bucket.quarters().filter(|_| depth <= 8 * PREFIX) {
            Some(before) => {
                let mut quarters = before.map(|hash| self.plan.known(hash));
                for group in by_quarter(changes, place.depth) {
                    let key = &group[0].key;
                    let leaves = Vec::from_iter(edited.leaves_at(edited.positions(key, depth)));
                    quarters[quarter_of(key, place.depth)] =
                        hash_leaves(&mut self.plan, &leaves, depth);
                }
                BucketHashes::from_quarters(&mut self.plan, quarters)
            }
            None => {
                let leaves = Vec::from_iter(edited.leaves());
                BucketHashes::from_leaves(&mut self.plan, &leaves, place.depth)
            }
        };
        Ok(self.add_bucket(place, edited, hashes))
    }

    fn add_bucket(
        &mut self,
        place: &Place,
        bucket: Bucket,
        hashes: BucketHashes<Planned>,
    ) -> Planned {
        self.unhashed
            .push((*place, UnhashedPage::Bucket(bucket, hashes)));
        hashes.root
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
                UnhashedPage::Bucket(mut bucket, hashes) => {
                    bucket.set_hashes(&hashes.map(|planned| *self.plan.hash(planned)));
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

    /// The edits that sorted changes make in a bucket. With `is_lean`, their leaves are lean where that is possible.
    fn edits<'v>(
        &self,
        bucket: &'v Bucket,
        changes: &[Leaf<'v>],
        is_lean: bool,
    ) -> Result<Vec<Edit<'v>>, StateError> {
        let mut edits = Vec::with_capacity(changes.len());
        for group in changes.chunk_by(|a, b| a.key.0[..PREFIX] == b.key.0[..PREFIX]) {
            // All leaves with this prefix are written anew, because only the whole key says which are replaced.
            let key = &group[0].key;
            let replaced = bucket.positions(key, 8 * PREFIX);
            let edit = |leaf| Edit {
                replaced: replaced.clone(),
                leaf,
            };
            let first = edits.len();
            edits.extend(group.iter().copied().map(edit));
            for mut leaf in bucket.leaves_at(replaced.clone()) {
                if leaf.is_lean {
                    (leaf.key, _) = match leaf.cached(&self.cache.patterns, key) {
                        Some(cached) => cached,
                        None => leaf.read(self.state, key)?,
                    };
                    leaf.is_lean = false;
                }
                if group.iter().all(|change| change.key != leaf.key) {
                    edits.push(edit(leaf));
                }
            }
            match &mut edits[first..] {
                [only] => only.leaf.is_lean = is_lean,
                several => several.sort_unstable_by_key(|edit| edit.leaf.key),
            }
        }
        Ok(edits)
    }
}
