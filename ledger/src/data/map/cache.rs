//! The cache of the map: pages that updates and reads have made or read.
//!
//! A page is verified before it is cached, and is used only for a subtree with its hash. A value is used only if it
//! gives the hash of its leaf. So the cache serves any state, needs no invalidation, and any thread may read ahead
//! into it. An update replaces the page at each place that it changes. `shard` decides what a full cache gives up,
//! and `fill` loads what it lacks.
//!
//! A node that applied an old value would sign a wrong header, so the check is worth two hashes for each read. Once
//! the cache is half full, new leaves keep only a part of their keys, so a proof of absence can need the disk.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicBool, AtomicUsize};
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::HAS_CACHE;
use super::bucket::{Bucket, MAX_VALUE};
use super::leaf::{Leaf, Value, leaves_of, make_lean, prefix_of};
use super::page::{Branch, Place};
use super::patterns::Patterns;
use super::plan::AtOnce;
use super::progress::Progress;
use super::quarters::BucketHashes;
use super::read_ahead::ReadAhead;
use super::shard::{self, Page, Shard};
use crate::data::state::{StateError, StateRead};
use crate::hash::Hash;

/// The first bits of a key choose the part. Each has its own lock and an equal share of the size.
const SHARD_BITS: u32 = 6;
/// What a change of an order needs until its block is stored.
pub(super) const NEEDED_BYTES: usize = 700;
/// What is lent for a change if possible, because the allocator can return only a part of what the cache frees.
pub(super) const CHANGE_BYTES: usize = 1_100;
/// So many changes need no memory of the cache: programs have that much in reserve.
pub(super) const FEW_CHANGES: usize = 1 << 17;

/// A cache of the map with a limited size.
#[derive(Debug)]
pub struct MapCache {
    /// The size of a part in bytes.
    share: usize,
    /// What a large update leaves of it. Zero: the update has the memory of all buckets.
    limit: AtomicUsize,
    /// The root after the newest update. Once a reader has it, that update is stored, and its memory is free.
    updated: Mutex<Option<Hash>>,
    shards: Vec<Mutex<Shard>>,
    /// Whether the part that was changed last is less than half full. New leaves then keep their whole keys.
    is_roomy: AtomicBool,
    pub(super) progress: Progress,
    pub(super) patterns: Patterns,
}

impl MapCache {
    /// Creates a cache with about this many bytes at most; 0 disables it.
    pub fn new(bytes: usize) -> MapCache {
        let share = if HAS_CACHE { bytes >> SHARD_BITS } else { 0 };
        let shards = usize::from(share > 0) << SHARD_BITS;
        MapCache {
            share,
            limit: share.into(),
            updated: Mutex::default(),
            shards: (0..shards).map(|_| Mutex::default()).collect(),
            is_roomy: true.into(),
            progress: Progress::default(),
            patterns: (share > 0).then(Patterns::new).unwrap_or_default(),
        }
    }

    /// The size with which proofs and changes of so many health codes with holders need no read.
    pub fn bytes_needed(keys: u64) -> u64 {
        shard::bytes_needed(keys)
    }

    /// Removes all pages. After the state was replaced, they would only occupy the places of its own.
    pub fn clear(&self) {
        self.shards()
            .for_each(|mut shard| *shard = Shard::default());
        self.progress.restart();
    }

    /// Lends memory for changes of these keys, until the next call or [`Self::reclaim`]. Up to half of the cache comes
    /// from what the changes do not read. If they need more, they get the memory of all buckets.
    pub(crate) fn make_room<'k>(&self, keys: impl ExactSizeIterator<Item = &'k Hash>) {
        let mut updated = locked(&self.updated);
        *updated = None;
        let changes = keys.len().saturating_sub(FEW_CHANGES);
        let of_shard = |bytes: usize| changes.saturating_mul(bytes) >> SHARD_BITS;
        let limit = if of_shard(NEEDED_BYTES) <= self.share / 2 {
            self.share - of_shard(CHANGE_BYTES).min(self.share / 2)
        } else {
            0
        };
        if !self.set_limit(limit) || limit == self.share {
            return;
        }
        if limit == 0 {
            return self.shards().for_each(|mut shard| shard.drop_buckets());
        }
        let mut needed = Vec::from_iter(keys.map(|key| prefix_of(&key.0)));
        needed.sort_unstable();
        self.shards()
            .for_each(|mut shard| shard.lend(limit, &needed));
    }

    pub(super) fn note_update(&self, root: Hash) {
        *locked(&self.updated) = Some(root);
    }

    /// Takes the memory back if the map with this root is the result of the update that has borrowed it.
    pub(super) fn reclaim(&self, root: &Hash) {
        let updated = locked(&self.updated);
        if *updated == Some(*root) {
            self.set_limit(self.share);
        }
    }

    /// Returns whether the limit has changed.
    fn set_limit(&self, limit: usize) -> bool {
        let is_new = HAS_CACHE && self.limit.swap(limit, Relaxed) != limit;
        if is_new {
            self.progress.restart();
        }
        is_new
    }

    pub(super) fn keeps_buckets(&self) -> bool {
        HAS_CACHE && self.limit.load(Relaxed) > 0
    }

    pub(super) fn is_lent(&self) -> bool {
        self.limit.load(Relaxed) < self.share
    }

    /// The page at `place`, whose subtree is not empty and has the hash `hash`.
    pub(super) fn page(
        &self,
        state: &dyn StateRead,
        place: &Place,
        hash: &Hash,
        siblings: &mut ReadAhead,
    ) -> Result<Page, StateError> {
        match self.cached(place, hash) {
            Some(page) => Ok(page),
            None => self.load(state, place, hash, siblings),
        }
    }

    pub(super) fn cached(&self, place: &Place, hash: &Hash) -> Option<Page> {
        let (shard, at) = self.shard(place)?;
        shard.find(at, hash)
    }

    /// Like [`Self::page`], but reads it in any case.
    pub(super) fn load(
        &self,
        state: &dyn StateRead,
        place: &Place,
        hash: &Hash,
        siblings: &mut ReadAhead,
    ) -> Result<Page, StateError> {
        let stored = match siblings.known(place) {
            Some(_) => None,
            None => state.get(&place.state_key())?,
        };
        let page = match stored {
            Some(stored) => Page::Branch(Branch::read(place, stored, hash)?),
            None => {
                let pairs = siblings.bucket(state, place)?;
                let leaves = leaves_of(&pairs);
                let hashes = BucketHashes::from_leaves(&mut AtOnce, &leaves, place.depth);
                let mut bucket = self.bucket(place, leaves);
                bucket.set_hashes(&hashes);
                Page::Bucket(bucket)
            }
        };
        place.expect(hash, &page.hash())?;
        if self.keeps(&page) {
            self.change(place, |shard, at| shard.add(at, &page, self.share));
        }
        Ok(page)
    }

    /// The bucket of these sorted leaves, without its hashes.
    pub(super) fn bucket(&self, place: &Place, mut leaves: Vec<Leaf<'_>>) -> Bucket {
        if self.wants_lean_leaves(place) {
            make_lean(&mut leaves);
        }
        Bucket::encode(&leaves, &self.patterns)
    }

    pub(super) fn wants_lean_leaves(&self, place: &Place) -> bool {
        self.keeps_buckets() && place.number().is_some() && !self.is_roomy.load(Relaxed)
    }

    /// Replaces the page at `place`.
    pub(super) fn put(&self, place: &Place, page: &Page) {
        if self.keeps(page) {
            self.change(place, |shard, at| shard.put(at, page));
        }
    }

    /// Keeps the verified value of a leaf that lacks it, if the bucket at `place` still has that leaf.
    pub(super) fn put_value(&self, place: &Place, leaf: &Leaf<'_>, value: &[u8]) {
        if leaf.value != Value::Unread || value.len() > MAX_VALUE {
            return;
        }
        self.change(place, |shard, at| {
            if let Some(Page::Bucket(bucket)) = shard.at(at)
                && let Some(bucket) = bucket.with_value(&leaf.hash, value, &self.patterns)
            {
                shard.put(at, &Page::Bucket(bucket));
            }
        });
    }

    /// Whether the cache can keep more at `place` without giving up something else.
    pub(super) fn has_room(&self, place: &Place) -> bool {
        let shard = self.shard(place);
        shard.is_some_and(|(shard, _)| shard.bytes() < self.limit.load(Relaxed) / 32 * 31)
    }

    pub(super) fn shards(&self) -> impl Iterator<Item = MutexGuard<'_, Shard>> {
        self.shards.iter().filter(|_| HAS_CACHE).map(locked)
    }

    fn keeps(&self, page: &Page) -> bool {
        matches!(page, Page::Branch(_)) || self.keeps_buckets()
    }

    /// Changes the part for a place, and keeps it within its limit.
    fn change(&self, place: &Place, change: impl FnOnce(&mut Shard, u64)) {
        let Some((mut shard, at)) = self.shard(place) else {
            return;
        };
        change(&mut shard, at);
        let limit = match self.limit.load(Relaxed) {
            0 => self.share,
            limit => limit,
        };
        self.progress.note(shard.shrink_to(limit));
        self.is_roomy.store(shard.bytes() < limit / 2, Relaxed);
    }

    /// The part for a place, and the place's number. `None` if its page is never cached.
    fn shard(&self, place: &Place) -> Option<(MutexGuard<'_, Shard>, u64)> {
        let number = place.number().filter(|_| HAS_CACHE)?;
        let mut part = usize::from(place.first_byte() >> (u8::BITS - SHARD_BITS));
        // Bulk work goes through the keys in order, and each of its blocks should use all parts. Siblings
        // stay together.
        if let Some(below @ 1..) = place.depth.checked_sub(2 * SHARD_BITS as usize) {
            part ^= (number >> below) as usize % (1 << SHARD_BITS);
        }
        Some((locked(self.shards.get(part)?), number))
    }
}

fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
