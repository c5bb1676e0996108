//! The cache of the map: pages that updates and reads have made or read.
//!
//! A page is verified before it is cached, and is used only for a subtree with its hash. So the cache
//! serves any state, and needs no invalidation. An update replaces the page at each place that it
//! changes. `shard` decides what a full cache gives up.

use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use super::bucket::Bucket;
use super::common::CommonValues;
use super::leaf::{Leaf, PREFIX, leaves_of};
use super::page::{Branch, Place};
use super::read_ahead::ReadAhead;
use super::shard::{self, Page, Shard};
use crate::crypto::hash::Hash;
use crate::data::state::{StateError, StateRead};

/// The first bits of a key choose the part. Each has its own lock and an equal share of the size.
const SHARD_BITS: u32 = 6;
/// The memory that a change needs until its block is stored.
const CHANGE_BYTES: usize = 800;
/// The details of a health code whose status was changed.
const DETAILS_BYTES: usize = 200;
/// So many changes need no memory of the cache: programs have that much in reserve.
const FEW_CHANGES: usize = 1 << 17;

/// A cache of the map with a limited size.
#[derive(Debug)]
pub struct MapCache {
    /// The size limit of a part in bytes.
    share: usize,
    shards: Vec<Mutex<Shard>>,
    /// Whether a large update uses the memory of the buckets.
    is_lent: AtomicBool,
    pub(super) common: CommonValues,
}

impl MapCache {
    /// Creates a cache with about this many bytes at most; 0 disables it.
    pub fn new(bytes: usize) -> MapCache {
        let share = bytes >> SHARD_BITS;
        let shards = usize::from(share > 0) << SHARD_BITS;
        MapCache {
            share,
            shards: (0..shards).map(|_| Mutex::default()).collect(),
            is_lent: AtomicBool::new(false),
            common: CommonValues::new(bytes),
        }
    }

    /// The size with which adding a key to a map with so many keys needs no read.
    #[doc(hidden)]
    pub fn bytes_needed(keys: u64) -> u64 {
        shard::bytes_needed(keys)
    }

    /// Removes all pages. After the state was replaced, they would only occupy the places of its own.
    #[doc(hidden)]
    pub fn clear(&self) {
        self.shards()
            .for_each(|mut shard| *shard = Shard::default());
    }

    /// Prepares for so many changes at once. If they need more memory than the whole cache, they get that
    /// of its buckets. All of them go: removing some would leave gaps that nothing else fits into.
    pub(crate) fn make_room(&self, changes: usize) {
        let is_large = changes > FEW_CHANGES.max((self.share << SHARD_BITS) / CHANGE_BYTES);
        self.is_lent.store(is_large, Ordering::Relaxed);
        if is_large {
            self.shards().for_each(|mut shard| shard.drop_buckets());
        }
    }

    pub(super) fn keeps_buckets(&self) -> bool {
        self.share > 0 && !self.is_lent.load(Ordering::Relaxed)
    }

    pub(super) fn keeps_details_of(&self, keys: usize) -> bool {
        let kept = (self.share << SHARD_BITS) / shard::DETAILS_DIVISOR;
        self.keeps_buckets() && keys <= kept / DETAILS_BYTES
    }

    /// The page at `place`, whose subtree is not empty and has the hash `hash`.
    pub(super) fn page(
        &self,
        state: &dyn StateRead,
        place: &Place,
        hash: &Hash,
        siblings: &mut ReadAhead,
    ) -> Result<Page, StateError> {
        if let Some(page) = self
            .shard(place)
            .and_then(|(shard, at)| shard.find(at, hash))
        {
            return Ok(page);
        }
        let stored = match siblings.known(place) {
            Some(_) => None,
            None => state.get(&place.state_key())?,
        };
        let page = match stored {
            Some(stored) => Page::Branch(Branch::read(place, stored, hash)?),
            None => {
                let pairs = siblings.bucket(state, place)?;
                // A sample is enough to find the common values again after a start.
                self.common
                    .note(pairs.iter().take(1).map(|(_, value)| &value[..]));
                self.bucket(place, leaves_of(&pairs))
            }
        };
        place.expect(hash, &page.hash())?;
        if let Some((mut shard, at)) = self.shard_for(place, &page) {
            shard.add(at, page.clone(), self.share);
        }
        Ok(page)
    }

    /// The bucket of these sorted leaves. Those with a common value are lean, which leaves the memory for
    /// details to the values that would cost a read.
    pub(super) fn bucket(&self, place: &Place, mut leaves: Vec<Leaf<'_>>) -> Page {
        let can_be_lean = self.keeps_buckets()
            && place.number().is_some()
            && leaves.is_sorted_by(|a, b| a.key.0[..PREFIX] != b.key.0[..PREFIX]);
        if can_be_lean {
            for leaf in &mut leaves {
                if let Some(hint) = self.common.hint_for(leaf.value) {
                    leaf.make_lean(hint);
                }
            }
        }
        Page::Bucket(Bucket::new(&leaves, place.depth))
    }

    /// Replaces the page at `place`, and returns its hash.
    pub(super) fn put(&self, place: &Place, page: Page) -> Hash {
        let hash = page.hash();
        if let Some((mut shard, at)) = self.shard_for(place, &page) {
            shard.put(at, page, self.share);
        }
        hash
    }

    /// Keeps the verified key and value of a leaf, if the bucket at `place` still has that leaf.
    pub(super) fn put_details(&self, place: &Place, leaf: &Leaf<'_>) {
        if let Some((mut shard, at)) = self.shard(place)
            && let Some(Page::Bucket(bucket)) = shard.at(at)
        {
            shard.put(at, Page::Bucket(bucket.with_details(leaf)), self.share);
        }
    }

    /// Whether the cache can keep more at `place` without giving up something else.
    pub(super) fn has_room(&self, place: &Place) -> bool {
        let shard = self.shard(place);
        shard.is_some_and(|(shard, _)| shard.bytes() < self.share / 32 * 31)
    }

    pub(super) fn shards(&self) -> impl Iterator<Item = MutexGuard<'_, Shard>> {
        self.shards.iter().map(locked)
    }

    /// The part for a place, and the place's number. `None` if its page is never cached.
    fn shard(&self, place: &Place) -> Option<(MutexGuard<'_, Shard>, u64)> {
        let number = place.number()?;
        let mut part = usize::from(place.first_byte() >> (u8::BITS - SHARD_BITS));
        // Bulk work goes through the keys in order, and each of its blocks should use all parts. Siblings
        // stay together.
        if let Some(below @ 1..) = place.depth.checked_sub(2 * SHARD_BITS as usize) {
            part ^= (number >> below) as usize % (1 << SHARD_BITS);
        }
        Some((locked(self.shards.get(part)?), number))
    }

    fn shard_for(&self, place: &Place, page: &Page) -> Option<(MutexGuard<'_, Shard>, u64)> {
        let is_kept = matches!(page, Page::Branch(_)) || self.keeps_buckets();
        self.shard(place).filter(|_| is_kept)
    }
}

fn locked(shard: &Mutex<Shard>) -> MutexGuard<'_, Shard> {
    shard.lock().unwrap_or_else(PoisonError::into_inner)
}
