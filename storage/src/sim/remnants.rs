//! Values that were deleted or emptied, and stay in the simulated files until a compaction, as in RocksDB.

use bytes::Bytes;

use super::{Medium, SimDisk};
use crate::disk::DiskError;

#[derive(Debug)]
pub(super) struct Remnant {
    key: Bytes,
    value: Bytes,
    /// The number of the batch.
    pub(super) removed_by: u64,
}

impl Medium {
    /// Notes that the newest batch removes the value of `key`.
    pub(super) fn keep_remnant(&mut self, key: &Bytes) {
        let value = self.newest_mut(key).and_then(|it| it.value.clone());
        self.remnants.extend(value.map(|value| Remnant {
            key: key.clone(),
            value,
            removed_by: self.written,
        }));
    }

    /// What an open snapshot can read stays.
    pub(super) fn compact(&mut self, first: &[u8], last: &[u8]) -> Result<(), DiskError> {
        self.sync()?;
        let oldest = self.snapshots.keys().next().copied().unwrap_or(u64::MAX);
        self.remnants
            .retain(|it| oldest < it.removed_by || !(first..=last).contains(&&it.key[..]));
        Ok(())
    }
}

impl SimDisk {
    /// All values that a search of its files would find.
    pub fn contents(&self) -> Vec<Bytes> {
        let mut all: Vec<Bytes> = self.dump().into_values().collect();
        all.extend(self.medium().remnants.iter().map(|it| it.value.clone()));
        all
    }

    /// The pairs that, written in this order, make a copy with the remnants of emptied values.
    pub(super) fn pairs_with_remnants(&self) -> Vec<(Bytes, Bytes)> {
        let (live, medium) = (self.dump(), self.medium());
        let emptied = medium
            .remnants
            .iter()
            .filter(|it| live.get(&it.key).is_some_and(Bytes::is_empty));
        let mut pairs: Vec<_> = emptied
            .map(|it| (it.key.clone(), it.value.clone()))
            .collect();
        pairs.extend(live);
        pairs
    }
}
