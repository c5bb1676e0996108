//! Helpers that remove erased bodies from the files of the state.
//!
//! An erasure overwrites a body, and the old value stays in its table until a compaction includes both
//! values and no snapshot can read the old one. `consensus` decides when that happens.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use bytes::Bytes;
use cairn_ledger::code::erasures::{self, Sweep, Swept};
use cairn_ledger::state::{StateError, Writes};

use crate::disk::{Batch, Disk, DiskError, Durability, Limit};
use crate::state_store::{OWN, StateStore};

/// A [`Swept`] for each kind (4): leaf of the erasure (8) ‖ height (8).
const SWEPT: [u8; 2] = [OWN, b's'];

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

fn swept_key(kind: i32) -> Vec<u8> {
    [&SWEPT[..], &kind.to_be_bytes()].concat()
}

fn read_swept(record: &Bytes) -> Option<Swept> {
    let (leaf_index, below) = record.split_first_chunk()?;
    Some(Swept {
        leaf_index: u64::from_be_bytes(*leaf_index),
        below: u64::from_be_bytes(below.try_into().ok()?),
    })
}

impl StateStore {
    /// A sweep for an erased kind of which this state's files may still have bodies.
    pub fn unfinished_sweep(&self) -> Result<Option<Sweep>, StateError> {
        for erased in erasures::kinds(&erasures::map_of(self))? {
            let record = self.disk().get(&swept_key(erased.kind))?;
            let swept = record.as_ref().and_then(read_swept).unwrap_or_default();
            let sweep = Sweep::new(erased, swept);
            if !sweep.is_done() {
                return Ok(Some(sweep));
            }
        }
        Ok(None)
    }

    /// Empties the records of the next bodies of `sweep`, and returns their keys, which then need a compaction.
    pub fn sweep_page(&self, sweep: &mut Sweep) -> Result<Vec<Vec<u8>>, StateError> {
        let keys = sweep.next_keys(self)?;
        if !keys.is_empty() {
            let mut batch = Batch::with_capacity(keys.len());
            for key in &keys {
                batch.put(&key[..], &[][..]);
            }
            self.disk().write(&batch, Durability::Buffered)?;
            self.readers.note_erasure();
        }
        Ok(keys)
    }

    /// Records that the bodies which `sweep` has passed are gone from the files. If a crash loses this, the work
    /// is repeated.
    pub fn set_swept(&self, sweep: &Sweep) -> Result<(), DiskError> {
        let Swept { leaf_index, below } = sweep.swept();
        let mut batch = Batch::new();
        let record = [leaf_index, below].map(u64::to_be_bytes).concat();
        batch.put(swept_key(sweep.erased.kind), record);
        self.disk().write(&batch, Durability::Buffered)
    }

    /// Makes all sweeps begin again.
    pub fn forget_swept(&self) -> Result<(), DiskError> {
        if self
            .disk()
            .scan(&SWEPT, &SWEPT, Limit::pairs(1))?
            .is_empty()
        {
            return Ok(());
        }
        let mut batch = Batch::new();
        batch.delete_range(&SWEPT[..], &[OWN, SWEPT[1] + 1][..]);
        self.disk().write(&batch, Durability::Buffered)
    }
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
