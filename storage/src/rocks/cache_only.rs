//! Lets a thread that serves many clients try a read without waiting for the disk.

use std::cell::Cell;

use crate::disk::DiskError;

#[derive(Clone, Copy, PartialEq, Eq)]
enum Mode {
    Ordinary,
    CacheOnly,
    Missed,
}

thread_local! {
    static MODE: Cell<Mode> = const { Cell::new(Mode::Ordinary) };
}

/// The result of `work`, or `None` if one of its reads of any database needs a file. Such a read fails, so `work`
/// must be free to run again.
pub fn from_memory<T>(work: impl FnOnce() -> T) -> Option<T> {
    /// Also ends the mode after a panic.
    struct Restore(Mode);
    impl Drop for Restore {
        fn drop(&mut self) {
            MODE.set(self.0);
        }
    }
    let _restore = Restore(MODE.replace(Mode::CacheOnly));
    let result = work();
    (!needs_disk()).then_some(result)
}

/// Whether a read within [`from_memory`] has failed because it needs a file. That is no fault of the disk.
pub fn needs_disk() -> bool {
    MODE.get() == Mode::Missed
}

pub(super) fn is_on() -> bool {
    MODE.get() != Mode::Ordinary
}

/// The error of a read that needs a file.
pub(super) fn missed() -> DiskError {
    MODE.set(Mode::Missed);
    DiskError::Unsupported {
        what: "copy of this record in memory",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Batch, Disk as _, DiskRead, Durability, Limit, Memory, Purpose, RocksDisk};

    #[test]
    fn a_read_that_needs_a_file_is_never_taken_for_an_absent_or_older_value() {
        let folder = tempfile::tempdir().unwrap();
        // Opening writes the previous memtable to a table, and begins with an empty cache.
        let open = || RocksDisk::open(folder.path(), Purpose::Ledger, &Memory::new()).unwrap();
        let put = |disk: &RocksDisk, key: &str, value: &str| {
            let mut batch = Batch::new();
            batch.put(key.as_bytes(), value.as_bytes());
            disk.write(&batch, Durability::Synced).unwrap();
        };
        put(&open(), "k5", "old");
        put(&open(), "k5", "new");
        let reads: [fn(&dyn DiskRead) -> String; 4] = [
            |disk| format!("{:?}", disk.get(b"k5")),
            |disk| format!("{:?}", disk.multi_get(&[b"k1".into(), b"k5".into()])),
            |disk| format!("{:?}", disk.scan(b"k", b"k", Limit::pairs(9))),
            |disk| format!("{:?}", disk.last(b"k")),
        ];
        for read in reads {
            let disk = open();
            put(&disk, "k1", "in memory");
            let snapshot = disk.snapshot().unwrap();
            assert_eq!(from_memory(|| read(&*snapshot)), None);
            assert!(!needs_disk());
            let found = read(&*snapshot);
            assert!(found.contains("new"), "{found}");
            assert_eq!(from_memory(|| read(&*snapshot)), Some(found));
        }
    }
}
