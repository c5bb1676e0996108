//! One part of the map's cache, and what it gives up when it is full.
//!
//! The details of leaves go first, then buckets, and then the deepest branches. Keys are hashes, so
//! nothing says which bucket is needed next, and they take turns.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::hash::{BuildHasherDefault, Hasher};
use std::mem;

use super::bucket::{Bucket, Details};
use super::page::{Branch, MAX_LEAVES, WIDTH};
use super::siblings::{PIECE, Siblings};
use crate::hash::Hash;

/// The memory of a cached branch.
const BRANCH_BYTES: usize = 1_024;
/// The memory of an entry of the table, which is partly empty.
const ENTRY_BYTES: usize = size_of::<Entry>() * 2;
/// The mean size of a packed value among health codes with holders: 45 bytes, and 118 for the tenth that has had an order.
const CODE_BYTES: u64 = 53;
/// The rests of keys keep this fraction, so that it is worth copying buckets to drop them.
const KEYS_DIVISOR: usize = 256;
/// Values keep this fraction, so that an update finds those that its block has just read.
const VALUES_DIVISOR: usize = 16;
/// Buckets keep this fraction, however many branches there are.
const BUCKETS_DIVISOR: usize = 4;
/// Pages of other states get at most this fraction.
const OTHERS_DIVISOR: usize = 128;

/// What a part of the cache has given up, apart from the rests of keys.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Loss {
    #[default]
    Nothing,
    Values,
    Pages,
}

/// A page in memory.
#[derive(Debug, Clone)]
pub(super) enum Page {
    Branch(Branch),
    Bucket(Bucket),
}

impl Page {
    pub(super) fn hash(&self) -> Hash {
        match self {
            Page::Branch(branch) => branch.root(),
            Page::Bucket(bucket) => bucket.hash(),
        }
    }
}

/// The size of a cache that holds so many health codes with their values.
pub(super) fn bytes_needed(keys: u64) -> u64 {
    // Sizes vary, so the buckets of a level become branches while their mean size goes through this range.
    let (first, last) = (MAX_LEAVES as u64 * 3 / 4, MAX_LEAVES as u64 * 5 / 4);
    let (mut branches, mut level) = (0, 1);
    while keys > level * first {
        branches += level.min((keys - level * first) / (last - first));
        level *= WIDTH as u64;
    }
    let buckets = Bucket::lean_len(branches * (WIDTH as u64 - 1), keys) + keys * CODE_BYTES;
    let all = branches * (BRANCH_BYTES + ENTRY_BYTES + PIECE / 2) as u64 + buckets;
    all + all / 50
}

/// What is cached of a branch and the buckets right below it.
#[derive(Debug, Default)]
struct Entry {
    branch: Option<Branch>,
    buckets: Siblings,
}

/// Pages by the numbers of their places.
#[derive(Debug, Default)]
pub(super) struct Shard {
    /// In a tree, each search for one of a city's pages missed the processor's caches several times.
    entries: HashMap<u64, Entry, BuildHasherDefault<PlaceHasher>>,
    /// The keys of `entries`, in order.
    places: BTreeSet<u64>,
    branches: usize,
    bucket_bytes: usize,
    /// By [`Details`].
    detail_bytes: [usize; 2],
    /// The entries from which on buckets lose their [`Details`], and are removed.
    next_smaller: [u64; 2],
    next_removed: u64,
    /// Pages whose place has another one: readers of an earlier state need them for a moment.
    others: BTreeMap<(u64, Hash), Page>,
    other_bytes: usize,
}

/// Places are the first bits of hashes, so mixing them is enough.
#[derive(Default)]
struct PlaceHasher(u64);

impl Hasher for PlaceHasher {
    fn write(&mut self, bytes: &[u8]) {
        bytes.iter().for_each(|byte| self.write_u64((*byte).into()));
    }

    fn write_u64(&mut self, place: u64) {
        self.0 = (self.0 ^ place).wrapping_mul(0x9e37_79b9_7f4a_7c15);
    }

    fn finish(&self) -> u64 {
        self.0 ^ self.0 >> 32
    }
}

/// The place of a page's parent, and its slot there.
fn parent_of(place: u64) -> (u64, usize) {
    (place / WIDTH as u64, (place % WIDTH as u64) as usize)
}

impl Shard {
    pub(super) fn bytes(&self) -> usize {
        self.entries.len() * ENTRY_BYTES
            + self.branches * BRANCH_BYTES
            + self.bucket_bytes
            + self.other_bytes
    }

    /// The page at a place, of whatever state.
    pub(super) fn at(&self, place: u64) -> Option<Page> {
        let (parent, slot) = parent_of(place);
        let branch = self
            .entries
            .get(&place)
            .and_then(|entry| entry.branch.clone());
        let bucket = || {
            self.entries
                .get(&parent)?
                .buckets
                .get(slot)
                .map(Page::Bucket)
        };
        branch.map(Page::Branch).or_else(bucket)
    }

    pub(super) fn find(&self, place: u64, hash: &Hash) -> Option<Page> {
        let page = self.at(place).filter(|page| page.hash() == *hash);
        page.or_else(|| self.others.get(&(place, *hash)).cloned())
    }

    /// Replaces the page at a place.
    pub(super) fn put(&mut self, place: u64, page: &Page) {
        let (parent, slot) = parent_of(place);
        match page {
            Page::Branch(branch) => {
                let old = self.change(place, |entry| entry.branch.replace(branch.clone()));
                if old.is_none() {
                    self.change(parent, |entry| entry.buckets.set(slot, None));
                }
            }
            Page::Bucket(bucket) => {
                if self.entries.contains_key(&place) {
                    self.change(place, mem::take);
                }
                self.change(parent, |entry| entry.buckets.set(slot, Some(bucket)));
            }
        }
    }

    /// Adds a page that was read, perhaps from an older state. Updates keep the branches up to date, so a bucket gets
    /// its place if the branch above names it. Another page gets it unless one with another hash is there.
    pub(super) fn add(&mut self, place: u64, page: &Page, limit: usize) {
        let (parent, slot) = parent_of(place);
        let above = self.entries.get(&parent).and_then(|it| it.branch.as_ref());
        let newest = match (page, above) {
            (Page::Bucket(_), Some(above)) => Some(above.slot(slot)),
            _ => self.at(place).map(|held| held.hash()),
        };
        if newest.is_none_or(|hash| hash == page.hash()) {
            return self.put(place, page);
        }
        if self.other_bytes > limit / OTHERS_DIVISOR {
            self.drop_others();
        }
        self.other_bytes += ENTRY_BYTES
            + match page {
                Page::Branch(_) => BRANCH_BYTES,
                Page::Bucket(bucket) => bucket.allocated_bytes(),
            };
        self.others.insert((place, page.hash()), page.clone());
    }

    /// Gets below `limit`, but keeps the buckets and values of the existing keys with the sorted prefixes `needed`.
    pub(super) fn lend(&mut self, limit: usize, needed: &[u64]) {
        // Freed at the end. The allocator would otherwise reuse some of their pieces at once, and return no page.
        let (mut from, mut replaced) = (0, Vec::new());
        while self.bytes() > limit
            && let Some(&place) = self.places.range(from..).next()
        {
            self.change(place, |entry| {
                let smaller = entry.buckets.shrunk(|bucket| bucket.needed_for(needed));
                replaced.push(mem::replace(&mut entry.buckets, smaller));
            });
            from = place + 1;
        }
        // The update goes through the keys in order, so what it displaces is behind it.
        self.next_smaller = [0; 2];
    }

    pub(super) fn drop_buckets(&mut self) {
        while self.remove_next() {}
    }

    fn drop_others(&mut self) {
        self.others.clear();
        self.other_bytes = 0;
    }

    /// Every change of an entry goes through here, so that the counters stay right.
    fn change<T>(&mut self, place: u64, change: impl FnOnce(&mut Entry) -> T) -> T {
        let sizes = |it: &Entry| {
            [
                it.branch.iter().len(),
                it.buckets.bytes(),
                it.buckets.bytes_of(Details::Keys),
                it.buckets.bytes_of(Details::Values),
            ]
        };
        let entry = self.entries.entry(place).or_default();
        let (before, result, after) = (sizes(entry), change(entry), sizes(entry));
        let [keys, values] = &mut self.detail_bytes;
        let counters = [&mut self.branches, &mut self.bucket_bytes, keys, values];
        for (at, counter) in counters.into_iter().enumerate() {
            *counter = *counter + after[at] - before[at];
        }
        if after == [0; 4] {
            self.entries.remove(&place);
            self.places.remove(&place);
        } else if before == [0; 4] {
            self.places.insert(place);
        }
        result
    }

    pub(super) fn shrink_to(&mut self, limit: usize) -> Loss {
        let mut loss = Loss::Nothing;
        while self.bytes() > limit {
            let [keys, values] = self.detail_bytes;
            if keys > limit / KEYS_DIVISOR {
                self.drop_next(Details::Keys);
            } else if values > limit / VALUES_DIVISOR {
                self.drop_next(Details::Values);
                loss = loss.max(Loss::Values);
            } else if self.bucket_bytes > limit / BUCKETS_DIVISOR {
                self.remove_next();
                loss = Loss::Pages;
            } else if let Some(&deepest) = self.places.last() {
                self.change(deepest, mem::take);
                loss = Loss::Pages;
            } else {
                self.drop_others();
            }
        }
        loss
    }

    /// Drops these details below one branch. Returns whether there were any.
    pub(super) fn drop_next(&mut self, details: Details) -> bool {
        let from = self.next_smaller[details as usize];
        let Some(place) = self.next(from, |buckets| buckets.bytes_of(details)) else {
            return false;
        };
        self.change(place, |entry| {
            entry.buckets = entry.buckets.shrunk(|bucket| bucket.without(details));
        });
        self.next_smaller[details as usize] = place + 1;
        true
    }

    /// Drops the buckets below one branch. Returns whether there were any.
    fn remove_next(&mut self) -> bool {
        let Some(place) = self.next(self.next_removed, Siblings::bytes) else {
            return false;
        };
        self.change(place, |entry| entry.buckets = Siblings::default());
        self.next_removed = place + 1;
        true
    }

    /// The first entry from `place` on, or else from the beginning, whose buckets have any such bytes.
    fn next(&self, place: u64, bytes: impl Fn(&Siblings) -> usize) -> Option<u64> {
        let mut places = self.places.range(place..).chain(&self.places).copied();
        places.find(|place| bytes(&self.entries[place].buckets) > 0)
    }
}
