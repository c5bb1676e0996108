//! The tags of one roster in memory, with a hash table.
//!
//! A chunk is added completely or not at all. Lookups hit random memory, so several are started at
//! once to overlap their cache misses; a standard hash set took twice as long.

use std::hint::black_box;

use super::MAX_LOTTERY_ROWS;

/// The number of bytes of a tag that are stored and compared; this is part of the rules. In the
/// largest roster, two different tags agree in them by chance once in 10^11 rosters. A registrar
/// who creates such a pair on purpose only gets its own chunk rejected.
pub(super) const PREFIX_LEN: usize = 10;
/// The number of lookups that are started together.
const LOOKUP_BATCH: usize = 64;
/// Growth factor of a full table. Growing inserts all tags again, so it should be rare. The size is
/// limited by what the whole roster needs, and by [`SLOTS_AHEAD`].
const GROWTH: usize = 8;
/// The size (4 MiB of slots) above which a table only grows as far as its tags need.
const SLOTS_AHEAD: usize = slots_for(MAX_LOTTERY_ROWS as usize) / 8;

/// The stored part of a tag.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) struct Prefix(pub(super) [u8; PREFIX_LEN]);

impl Prefix {
    pub(super) fn of(tag: &[u8; 32]) -> Prefix {
        Prefix(*tag.first_chunk().expect("a tag is longer"))
    }
}

/// The tags of one roster.
#[derive(Debug)]
pub(crate) struct Tags {
    prefixes: Vec<Prefix>,
    /// The hash table, with open addressing and linear probing. Its size is a power of two, and at
    /// least three eighths of the slots are empty.
    slots: Vec<Slot>,
    seeds: Seeds,
}

impl Tags {
    /// None yet, with room for so many.
    pub(super) fn with_capacity(seeds: Seeds, rows: usize) -> Tags {
        let mut tags = Tags {
            prefixes: Vec::new(),
            slots: Vec::new(),
            seeds,
        };
        tags.reserve(rows, rows);
        tags
    }

    fn len(&self) -> usize {
        self.prefixes.len()
    }

    /// Slots of the table, to which all its memory is in proportion.
    pub(super) fn slots(&self) -> usize {
        self.slots.len()
    }

    /// Adds a chunk's tags to a roster that may have `most` rows. Returns `false` and adds nothing
    /// if a tag is a duplicate.
    pub(crate) fn add_chunk(&mut self, tags: impl Iterator<Item = [u8; 32]>, most: u32) -> bool {
        self.add(tags.map(|tag| Prefix::of(&tag)), most as usize)
    }

    pub(super) fn add(&mut self, prefixes: impl Iterator<Item = Prefix>, most: usize) -> bool {
        let held = self.len();
        let prefixes: Vec<Prefix> = prefixes.collect();
        self.reserve(prefixes.len(), most);
        for prefixes in prefixes.chunks(LOOKUP_BATCH) {
            let mut hashes = [0; LOOKUP_BATCH];
            let mut touched = 0;
            for (hash, prefix) in hashes.iter_mut().zip(prefixes) {
                *hash = self.seeds.hash(prefix);
                touched |= self.slots[self.place(*hash)].0;
            }
            // Forces all reads to begin before the first result is used.
            black_box(touched);
            for (hash, prefix) in hashes.iter().zip(prefixes) {
                let Some(place) = self.free_slot(*hash, prefix) else {
                    self.roll_back(held);
                    return false;
                };
                self.prefixes.push(*prefix);
                self.slots[place] = Slot::new(*hash, self.prefixes.len());
            }
        }
        true
    }

    /// The free slot for `front`, or `None` if it is already there.
    fn free_slot(&self, hash: u64, prefix: &Prefix) -> Option<usize> {
        let holds =
            |slot: Slot, at: usize| slot == Slot::new(hash, at) && self.prefixes[at - 1] == *prefix;
        let place = self.find(hash, |slot| slot.tag().is_none_or(|at| holds(slot, at)));
        (self.slots[place] == Slot::EMPTY).then_some(place)
    }

    /// Removes the tags that were added after the first `held`, in reverse order, so that emptying
    /// their slots breaks no probe sequence.
    fn roll_back(&mut self, held: usize) {
        for at in (held + 1..=self.len()).rev() {
            let hash = self.seeds.hash(&self.prefixes[at - 1]);
            let place = self.find(hash, |slot| slot == Slot::new(hash, at));
            self.slots[place] = Slot::EMPTY;
        }
        self.prefixes.truncate(held);
    }

    /// Room for so many more, of `most` that there may be.
    fn reserve(&mut self, more: usize, most: usize) {
        let tags = self.len() + more;
        if tags * 8 <= self.slots.len() * 5 && !self.slots.is_empty() {
            return;
        }
        let ahead = (slots_for(tags) * GROWTH).min(SLOTS_AHEAD);
        let slots = ahead.min(slots_for(most)).max(slots_for(tags));
        self.slots = vec![Slot::EMPTY; slots];
        self.prefixes
            .reserve_exact(slots / 8 * 5 - self.prefixes.len());
        for at in 1..=self.prefixes.len() {
            let hash = self.seeds.hash(&self.prefixes[at - 1]);
            let place = self.find(hash, |slot| slot == Slot::EMPTY);
            self.slots[place] = Slot::new(hash, at);
        }
    }

    /// The first slot that `is` the one looked for, from the place of `hash` on.
    fn find(&self, hash: u64, is: impl Fn(Slot) -> bool) -> usize {
        let mut place = self.place(hash);
        while !is(self.slots[place]) {
            place = self.place(place as u64 + 1);
        }
        place
    }

    fn place(&self, hash: u64) -> usize {
        hash as usize & (self.slots.len() - 1)
    }
}

/// The slots of a table with room for so many tags.
pub(super) const fn slots_for(tags: usize) -> usize {
    (tags * 8 / 5 + LOOKUP_BATCH).next_power_of_two()
}

/// Which tag is here, from 1, and the upper bits of its hash; 0 where none is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Slot(u32);

/// Enough for the largest roster.
const TAG_BITS: u32 = 22;
const _: () = assert!(MAX_LOTTERY_ROWS < 1 << TAG_BITS);

impl Slot {
    const EMPTY: Slot = Slot(0);

    fn new(hash: u64, at: usize) -> Slot {
        let mark = (hash >> (u64::BITS - (u32::BITS - TAG_BITS))) as u32;
        Slot(mark << TAG_BITS | at as u32)
    }

    fn tag(self) -> Option<usize> {
        let at = self.0 & ((1 << TAG_BITS) - 1);
        (at > 0).then_some(at as usize)
    }
}

/// Hashes tags with a 128-bit product whose halves are combined, as in wyhash. The secret seeds
/// prevent tags with colliding hashes.
#[derive(Debug, Clone, Copy)]
pub(super) struct Seeds([u64; 2]);

impl Seeds {
    pub(super) fn new(secret: &[u8; 32]) -> Seeds {
        let word = |at: usize| u64::from_le_bytes(std::array::from_fn(|byte| secret[at + byte]));
        Seeds([word(0), word(8)])
    }

    fn hash(&self, prefix: &Prefix) -> u64 {
        let mut bytes = [0; 16];
        bytes[..PREFIX_LEN].copy_from_slice(&prefix.0);
        let number = u128::from_le_bytes(bytes);
        let high = (number >> u64::BITS) as u64 ^ self.0[0];
        let low = number as u64 ^ self.0[1];
        let product = u128::from(high) * u128::from(low);
        (product >> u64::BITS) as u64 ^ product as u64
    }
}
