//! Removes the bodies that an erasure of a whole kind covers, and records how far that has come.

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_ledger::apps::health_codes::code::erasures::{self, Sweep, Swept};
use cairn_ledger::data::state::StateError;

use crate::disk::{Batch, DiskError, Durability, Limit};
use crate::state_store::{OWN, StateStore};

/// A [`Swept`] for each kind (4): leaf of the erasure (8) ‖ height (8).
pub(crate) const SWEPT: [u8; 2] = [OWN, b's'];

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
            let sweep = Sweep::new(erased, self.swept(erased.kind)?);
            if !sweep.is_done() {
                return Ok(Some(sweep));
            }
        }
        Ok(None)
    }

    /// Empties the records of the next bodies of `sweep`, and returns their keys, which then need a compaction.
    /// A failed write stays a `DiskError`, because a `StateError` cannot say that the disk is full.
    pub fn sweep_page<E>(&self, sweep: &mut Sweep) -> Result<Vec<Vec<u8>>, E>
    where
        E: From<StateError> + From<DiskError>,
    {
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
        let mut batch = Batch::new();
        put_swept(&mut batch, sweep.erased.kind, sweep.swept());
        self.disk().write(&batch, Durability::Buffered)
    }

    /// For a state from elsewhere: keeps the progress of its sweeps as far as a verification confirms it. That has
    /// found, by kind, the height of the first erased body that is still there.
    pub fn limit_swept<E>(&self, unswept: &BTreeMap<i32, u64>) -> Result<(), E>
    where
        E: From<StateError> + From<DiskError>,
    {
        if self
            .disk()
            .scan(&SWEPT, &SWEPT, Limit::pairs(1))?
            .is_empty()
        {
            return Ok(());
        }
        let mut batch = Batch::new();
        batch.delete_range(&SWEPT[..], &[OWN, SWEPT[1] + 1][..]);
        for erased in erasures::kinds(&erasures::map_of(self))? {
            let claimed = self.swept(erased.kind)?;
            let confirmed = unswept.get(&erased.kind).copied();
            let swept = Swept {
                leaf_index: claimed.leaf_index.min(erased.leaf_index),
                below: claimed
                    .below
                    .min(confirmed.unwrap_or(erased.through_height + 1)),
            };
            put_swept(&mut batch, erased.kind, swept);
        }
        Ok(self.disk().write(&batch, Durability::Buffered)?)
    }

    fn swept(&self, kind: i32) -> Result<Swept, DiskError> {
        let record = self.disk().get(&swept_key(kind))?;
        Ok(record.as_ref().and_then(read_swept).unwrap_or_default())
    }
}

fn put_swept(batch: &mut Batch<'_>, kind: i32, swept: Swept) {
    let record = [swept.leaf_index, swept.below].map(u64::to_be_bytes);
    batch.put(swept_key(kind), record.concat());
}
