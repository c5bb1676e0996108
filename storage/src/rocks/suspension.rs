//! Suspends the compactions of a damaged database, and lets it catch up on them afterwards.
//!
//! RocksDB accepts no more writes once a compaction has read a damaged block. Without compactions, flushed tables
//! collect on level 0, and RocksDB does not slow writes down for that.

use std::sync::atomic::{AtomicBool, Ordering};

use rocksdb::DB;
use rocksdb::properties::{BACKGROUND_ERRORS, num_files_at_level};

use super::files::disk_error;
use super::{RocksDisk, TABLES_BEFORE_COMPACTION};
use crate::disk::DiskError;

/// RocksDB's defaults: with so many tables on level 0, it slows writes down, and stops them.
const SLOWDOWN_TABLES: u64 = 20;
const STOP_TABLES: u64 = 36;

pub(super) struct Suspension {
    from_the_start: bool,
    is_on: AtomicBool,
}

impl Suspension {
    pub(super) fn new(from_the_start: bool) -> Self {
        Self {
            from_the_start,
            is_on: from_the_start.into(),
        }
    }
}

impl RocksDisk {
    /// Begins no more compactions in the background. One that is running goes on.
    pub(super) fn suspend_compactions(&self) -> Result<(), DiskError> {
        if !self.suspension.is_on.load(Ordering::Relaxed) {
            let set = self.db.set_options(&[("disable_auto_compactions", "true")]);
            set.map_err(|error| disk_error("suspending compactions", &self.path, &error))?;
            self.suspension.is_on.store(true, Ordering::Relaxed);
        }
        Ok(())
    }

    /// Whether opening the database without compactions may let it accept writes again.
    pub(super) fn has_failed_compaction(&self) -> bool {
        let errors = self.db.property_int_value(BACKGROUND_ERRORS);
        !self.suspension.from_the_start && errors.is_ok_and(|it| it > Some(0))
    }
}

/// Lets writes go on at full speed while the tables that have collected on level 0 are compacted. The limits stay raised
/// until the next start, but they still bound a backlog.
pub(super) fn allow_backlog(db: &DB) -> Result<(), rocksdb::Error> {
    let tables = db.property_int_value(num_files_at_level(0))?.unwrap_or(0);
    if tables < 2 * TABLES_BEFORE_COMPACTION as u64 {
        return Ok(());
    }
    // Their compaction takes longer the more they are, and new ones arrive meanwhile.
    let [slowdown, stop] = [SLOWDOWN_TABLES, STOP_TABLES].map(|it| (it + 2 * tables).to_string());
    db.set_options(&[
        ("level0_slowdown_writes_trigger", &slowdown),
        ("level0_stop_writes_trigger", &stop),
        ("soft_pending_compaction_bytes_limit", "0"),
        ("hard_pending_compaction_bytes_limit", "0"),
    ])
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use rocksdb::properties::{ACTUAL_DELAYED_WRITE_RATE, IS_WRITE_STOPPED};

    use super::*;
    use crate::disk::{Batch, Disk as _, Durability};
    use crate::rocks::{Memory, Purpose};

    #[test]
    fn writes_do_not_stall_while_a_hundred_tables_collect_nor_when_they_are_compacted() {
        let folder = tempfile::tempdir().unwrap();
        let open = |is_suspended| {
            RocksDisk::open_as(folder.path(), Purpose::Ledger, &Memory::new(), is_suspended)
                .unwrap()
        };
        let value = |disk: &RocksDisk, name| disk.db.property_int_value(name).unwrap().unwrap();
        let tables = |disk: &RocksDisk| disk.db.property_int_value(num_files_at_level(0)).unwrap();
        let stalls = |disk: &RocksDisk| {
            value(disk, IS_WRITE_STOPPED) + value(disk, ACTUAL_DELAYED_WRITE_RATE)
        };
        let disk = open(false);
        disk.suspend_compactions().unwrap();
        for table in 0..100_u32 {
            let mut batch = Batch::new();
            for key in 0..200_u32 {
                let key = blake3::hash(&[table, key].map(u32::to_be_bytes).concat());
                batch.put(key.as_bytes().to_vec(), vec![7; 32]);
            }
            disk.write(&batch, Durability::Buffered).unwrap();
            disk.flush().unwrap();
            assert_eq!(stalls(&disk), 0);
        }
        drop(disk);
        assert_eq!(tables(&open(true)), Some(100));

        let disk = open(false);
        assert!(tables(&disk) == Some(100) && stalls(&disk) == 0);
        while tables(&disk) > Some(0) {
            std::thread::sleep(std::time::Duration::from_millis(50));
        }
    }
}
