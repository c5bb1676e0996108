//! Helpers that remove erased bodies from the files of the state.
//!
//! An erasure overwrites a body, and the old value stays in its table until a compaction includes both
//! values and no snapshot can read the old one. `consensus` decides when that happens.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use cairn_ledger::apps::health_codes::code::erasures;
use cairn_ledger::data::state::Writes;

use crate::disk::{Disk, DiskError};

/// Bodies that lie within this many bytes of each other share one compaction. It rewrites whole tables
/// of 64 MiB, so one for each body would repeat work, and one for all could rewrite every body of a
/// large ledger.
const RANGE_BYTES: u64 = 256 << 20;

/// The progress of removing erased bodies from all files of a node.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Purged {
    /// The erasures in all blocks below this height are finished.
    pub below: u64,
    /// Whether these blocks have an erasure.
    pub has_erasures: bool,
}

/// Whether a block with these writes erases a body.
pub fn any_in(writes: &Writes) -> bool {
    writes
        .iter()
        .any(|(key, value)| erasures::erases(key, value))
}

/// Compacts the first range of the sorted `body_keys`, and returns the keys that are left.
pub fn compact_next(
    disk: &dyn Disk,
    mut body_keys: Vec<Vec<u8>>,
) -> Result<Vec<Vec<u8>>, DiskError> {
    let Some((first, others)) = body_keys.split_first() else {
        return Ok(body_keys);
    };
    let is_near = |key: &Vec<u8>| disk.approximate_bytes_between(first, key) < RANGE_BYTES;
    let last = others.partition_point(is_near);
    disk.compact(first, &body_keys[last])?;
    Ok(body_keys.split_off(last + 1))
}

/// Tells whether snapshots from before an erasure are in use.
#[derive(Debug, Default)]
pub(crate) struct Readers(Mutex<Generations>);

#[derive(Debug, Default)]
struct Generations {
    current: Arc<()>,
    earlier: Vec<Weak<()>>,
}

impl Readers {
    fn lock(&self) -> MutexGuard<'_, Generations> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The token that a new snapshot holds.
    pub(crate) fn add(&self) -> Arc<()> {
        self.lock().current.clone()
    }

    pub(crate) fn note_erasure(&self) {
        let generations = &mut *self.lock();
        let ended = Arc::downgrade(&std::mem::take(&mut generations.current));
        generations.earlier.push(ended);
        generations.earlier.retain(|token| token.strong_count() > 0);
    }

    pub(crate) fn any_before_erasure(&self) -> bool {
        let generations = self.lock();
        generations
            .earlier
            .iter()
            .any(|token| token.strong_count() > 0)
    }
}
