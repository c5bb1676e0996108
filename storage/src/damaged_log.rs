//! Reads the slots and the newest records of a Raft log whose older records may be damaged, and copies them.
//!
//! Everything is read through the database, never from single files. A read fails if it needs a damaged block, so
//! it cannot return an older value of a slot, or a record that was removed. The caller decides which records may
//! be left out.

use bytes::Bytes;

use crate::disk::{Batch, Disk, Durability, Limit};
use crate::guard::LastSigned;
use crate::raft_log::{self, LogError, RECORD, Slot, Synced, record_key};
use crate::seal::seal;

/// How many bytes of records are read at a time.
const READ_BYTES: usize = 16 << 20;

/// A Raft log that has all its synced writes, and whose slots are intact. Nothing is written to it.
pub struct DamagedLog<'a> {
    disk: &'a dyn Disk,
    writes: u64,
    synced: Synced,
    purged: Option<(u64, Bytes)>,
    slots: Vec<(Slot, Bytes)>,
}

impl<'a> DamagedLog<'a> {
    /// Reads all slots, and checks them against their checksums and the tail marker.
    pub fn open(disk: &'a dyn Disk) -> Result<Self, LogError> {
        let (writes, synced) = raft_log::check_tail(disk)?;
        let mut slots = Vec::new();
        // One by one, because a scan would also need the blocks with their older values.
        for slot in Slot::ALL {
            slots.extend(raft_log::read_sealed(disk, &slot.key())?.map(|value| (slot, value)));
        }
        Ok(Self {
            disk,
            writes,
            synced: synced.ok_or(LogError::NoTailMarker { writes })?,
            purged: raft_log::read_purged(disk)?,
            slots,
        })
    }

    /// The value of a slot.
    pub fn slot(&self, slot: Slot) -> Option<Bytes> {
        let found = self.slots.iter().find(|(it, _)| *it == slot);
        found.map(|(_, value)| value.clone())
    }

    /// The header in the sign guard.
    pub fn last_signed(&self) -> Result<Option<LastSigned>, LogError> {
        LastSigned::of_slot(self.slot(Slot::SignGuard))
    }

    /// The last purged index and the bytes stored with it.
    pub fn purged(&self) -> Option<(u64, Bytes)> {
        self.purged.clone()
    }

    /// One record, if the log has it.
    pub fn record(&self, index: u64) -> Result<Option<Bytes>, LogError> {
        raft_log::read_sealed(self.disk, &record_key(index))
    }

    /// Passes all records after `index` to `take`, and returns the index that follows them. Fails if one of them
    /// is damaged or missing.
    pub fn each_after<E: From<LogError>>(
        &self,
        index: u64,
        mut take: impl FnMut(u64, Bytes) -> Result<(), E>,
    ) -> Result<u64, E> {
        if let Some((purged, _)) = self.purged
            && index < purged
        {
            return Err(LogError::Purged { index, purged }.into());
        }
        let mut next = index + 1;
        loop {
            let pairs = self
                .disk
                .scan(&[RECORD], &record_key(next), Limit::bytes(READ_BYTES));
            let pairs = pairs.map_err(LogError::from)?;
            if pairs.is_empty() {
                break;
            }
            for (key, sealed) in pairs {
                take(next, raft_log::open_record(next, &key, &sealed)?)?;
                next += 1;
            }
        }
        // A later write may have appended or truncated, so only the last one says where the log ends.
        if self.synced.writes == self.writes && next != self.synced.next.max(index + 1) {
            return Err(LogError::Damaged {
                place: format!("record {next}"),
                detail: "the log does not end where its tail marker says",
            }
            .into());
        }
        Ok(next)
    }

    /// Durably writes to the empty disk `new` what this log would hold after a purge up to `index` with `record`.
    /// The write number stays, so the tail marker of this log is true of the copy, too.
    pub fn copy_after(&self, index: u64, record: &[u8], new: &dyn Disk) -> Result<(), LogError> {
        let writes = self.writes;
        // Until the last batch, the copy is behind its marker, so an unfinished one cannot be opened.
        let next = self.each_after(index, |_, _| Ok::<_, LogError>(()))?;
        new.set_tail_marker(&Synced { writes, next }.to_bytes(), Durability::Synced)?;
        self.each_after(index, |index, content| {
            let (key, mut batch) = (record_key(index), Batch::new());
            batch.put(&key[..], seal(&key, &content));
            new.write(&batch, Durability::Buffered)
                .map_err(LogError::from)
        })?;
        let mut batch = Batch::new();
        for (slot, value) in &self.slots {
            batch.put(slot.key().to_vec(), seal(&slot.key(), value));
        }
        raft_log::put_purged(&mut batch, index, record);
        raft_log::put_write_number(&mut batch, writes);
        Ok(new.write(&batch, Durability::Synced)?)
    }
}
