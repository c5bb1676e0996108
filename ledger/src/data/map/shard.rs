//! One part of the map's cache, and what it gives up when it is full.
//!
//! The details of leaves go first, then buckets, and then the deepest branches. Keys are hashes, so
//! nothing says which bucket is needed next, and they take turns.

use std::collections::{BTreeMap, BTreeSet, HashMap};
use std::hash::{BuildHasherDefault, DefaultHasher};
use std::mem;

use super::bucket::Bucket;
use super::page::{Branch, MAX_LEAVES, WIDTH};
use super::siblings::Siblings;
use crate::crypto::hash::Hash;

/// The memory of a cached branch.
const BRANCH_BYTES: usize = 1_024;
/// The memory of an entry of the table, which is partly empty.
const ENTRY_BYTES: usize = size_of::<Entry>() * 2;
/// Details keep this fraction, so that an update finds those that its block has just read.
pub(super) const DETAILS_DIVISOR: usize = 16;
/// Buckets keep this fraction, however many branches there are.
const BUCKETS_DIVISOR: usize = 4;
/// Pages of other states get at most this fraction.
const OTHERS_DIVISOR: usize = 64;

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

/// The size of a cache from which a map with so many keys loses no bucket.
pub(super) fn bytes_needed(keys: u64) -> u64 {
    let (mut branches, mut buckets) = (0, 1);
    while keys > buckets * MAX_LEAVES as u64 {
        (branches, buckets) = (branches + buckets, buckets * WIDTH as u64);
    }
    // Allocations are rounded up by an eighth, on average.
    let lean =
        branches * (BRANCH_BYTES + ENTRY_BYTES) as u64 + Bucket::lean_len(buckets, keys) / 8 * 9;
    lean + lean / (DETAILS_DIVISOR as u64 - 2) + lean / OTHERS_DIVISOR as u64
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
    entries: HashMap<u64, Entry, BuildHasherDefault<DefaultHasher>>,
    /// The keys of `entries`, in order.
    places: BTreeSet<u64>,
    branches: usize,
    bucket_bytes: usize,
    detail_bytes: usize,
    /// The entries from which on buckets lose their details, and are removed.
    next_lean: u64,
    next_removed: u64,
    /// Pages whose place has another one: readers of an earlier state need them for a moment.
    others: BTreeMap<(u64, Hash), Page>,
    other_bytes: usize,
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
    pub(super) fn put(&mut self, place: u64, page: Page, limit: usize) {
        let (parent, slot) = parent_of(place);
        match page {
            Page::Branch(branch) => {
                if self
                    .change(place, |entry| entry.branch.replace(branch))
                    .is_none()
                {
                    self.change(parent, |entry| entry.buckets.set(slot, None));
                }
            }
            Page::Bucket(bucket) => {
                if self.entries.contains_key(&place) {
                    self.change(place, mem::take);
                }
                self.change(parent, |entry| entry.buckets.set(slot, Some(&bucket)));
            }
        }
        self.shrink_to(limit);
    }

    /// Adds a page without replacing the one at its place, which is probably newer.
    pub(super) fn add(&mut self, place: u64, page: Page, limit: usize) {
        if self.at(place).is_none() {
            return self.put(place, page, limit);
        }
        if self.other_bytes > limit / OTHERS_DIVISOR {
            self.drop_others();
        }
        self.other_bytes += ENTRY_BYTES
            + match &page {
                Page::Branch(_) => BRANCH_BYTES,
                Page::Bucket(bucket) => bucket.0.len(),
            };
        self.others.insert((place, page.hash()), page);
        self.shrink_to(limit);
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
                it.buckets.details_len(),
            ]
        };
        let entry = self.entries.entry(place).or_default();
        let (before, result, after) = (sizes(entry), change(entry), sizes(entry));
        let counters = [
            &mut self.branches,
            &mut self.bucket_bytes,
            &mut self.detail_bytes,
        ];
        for (at, counter) in counters.into_iter().enumerate() {
            *counter = *counter + after[at] - before[at];
        }
        if after == [0; 3] {
            self.entries.remove(&place);
            self.places.remove(&place);
        } else if before == [0; 3] {
            self.places.insert(place);
        }
        result
    }

    fn shrink_to(&mut self, limit: usize) {
        while self.bytes() > limit {
            if self.detail_bytes > limit / DETAILS_DIVISOR {
                self.make_next_lean();
            } else if self.bucket_bytes > limit / BUCKETS_DIVISOR {
                self.remove_next();
            } else if let Some(&deepest) = self.places.last() {
                self.change(deepest, mem::take);
            } else {
                self.drop_others();
            }
        }
    }

    /// Drops the details below one branch. Returns whether there were any.
    pub(super) fn make_next_lean(&mut self) -> bool {
        let Some(place) = self.next(self.next_lean, Siblings::details_len) else {
            return false;
        };
        self.change(place, |entry| entry.buckets = entry.buckets.lean());
        self.next_lean = place + 1;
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
    fn next(&self, place: u64, bytes: fn(&Siblings) -> usize) -> Option<u64> {
        let mut places = self.places.range(place..).chain(&self.places).copied();
        places.find(|place| bytes(&self.entries[place].buckets) > 0)
    }
}
