//! Values that many keys have, so that their lean leaves need no read.
//!
//! Health codes without a holder that were issued together have one value until their status changes. A lean
//! leaf keeps a *hint*: some bits of a fast hash of its value. What this table has for a hint is only a
//! guess, which counts if it gives the leaf's hash.

use std::sync::{Mutex, MutexGuard, PoisonError};

use bytes::Bytes;

/// The number of different hints.
pub(super) const HINTS: u16 = 1 << 15;
/// Longer values have a hash in them, and so are not common.
const MAX_VALUE: usize = 64;
/// The table has a slot for so many bytes of the cache, and takes at most 1 % of them.
const CACHE_BYTES_PER_SLOT: usize = 16 << 10;

#[derive(Debug)]
pub(super) struct CommonValues(Vec<Mutex<Slot>>);

#[derive(Debug, Default)]
struct Slot {
    /// The fast hash of the last value that was seen. A value is kept when it comes a second time.
    seen: u64,
    value: Bytes,
}

/// FNV-1a. Whoever makes values collide only causes reads.
fn fast_hash(value: &[u8]) -> u64 {
    let step = |hash: u64, byte: &u8| (hash ^ u64::from(*byte)).wrapping_mul(0x100_0000_01b3);
    value
        .iter()
        .take(MAX_VALUE)
        .fold(0xcbf2_9ce4_8422_2325, step)
}

fn hint_in(hash: u64) -> u16 {
    (hash ^ hash >> 32) as u16 % HINTS
}

pub(super) fn hint_of(value: &[u8]) -> u16 {
    hint_in(fast_hash(value))
}

impl CommonValues {
    pub(super) fn new(cache_bytes: usize) -> CommonValues {
        let slots = cache_bytes.div_ceil(CACHE_BYTES_PER_SLOT).min(HINTS.into());
        CommonValues((0..slots).map(|_| Mutex::default()).collect())
    }

    /// Notes values that keys have.
    pub(super) fn note<'v>(&self, values: impl Iterator<Item = &'v [u8]>) {
        for value in values.filter(|value| value.len() <= MAX_VALUE) {
            let hash = fast_hash(value);
            if let Some(mut slot) = self.slot(hint_in(hash))
                && std::mem::replace(&mut slot.seen, hash) == hash
                && slot.value != value
            {
                slot.value = Bytes::copy_from_slice(value);
            }
        }
    }

    /// The hint for a value, if the table has that value.
    pub(super) fn hint_for(&self, value: &[u8]) -> Option<u16> {
        let hint = (1..=MAX_VALUE)
            .contains(&value.len())
            .then(|| hint_of(value))?;
        (self.slot(hint)?.value == value).then_some(hint)
    }

    pub(super) fn guess(&self, hint: u16) -> Option<Bytes> {
        Some(self.slot(hint)?.value.clone()).filter(|value| !value.is_empty())
    }

    fn slot(&self, hint: u16) -> Option<MutexGuard<'_, Slot>> {
        let slot = &self.0[usize::from(hint).checked_rem(self.0.len())?];
        Some(slot.lock().unwrap_or_else(PoisonError::into_inner))
    }
}
