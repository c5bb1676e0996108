//! Removes overwritten and deleted values from the files of a database, with RocksDB's manual compaction.

use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

use rocksdb::{BottommostLevelCompaction, CompactOptions, DB};

use crate::disk::DiskError;
use crate::rocks::files::{disk_error, io_error};

const DOING: &str = "compacting";
/// The pause between two checks whether the replaced tables are deleted.
const POLL_INTERVAL: Duration = Duration::from_millis(50);

/// Rewrites the tables with the keys from `first` to `last`. Writes go on meanwhile.
pub(super) fn compact(db: &DB, folder: &Path, first: &[u8], last: &[u8]) -> Result<(), DiskError> {
    let failed = |error| disk_error(DOING, folder, &error);
    let errors = || db.property_int_value(rocksdb::properties::BACKGROUND_ERRORS);
    let errors_before = errors().map_err(failed)?;
    // This also deletes the write-ahead log, which has the old values, too.
    db.flush().map_err(failed)?;
    let mut replaced = tables_in(folder)?;

    let mut options = CompactOptions::default();
    options.set_exclusive_manual_compaction(false);
    // A table of the last level has both values if a snapshot needed the old one when it was written.
    options.set_bottommost_level_compaction(BottommostLevelCompaction::Force);
    db.compact_range_opt(Some(first), Some(last), &options);

    // RocksDB deletes a table only after the reads and other compactions that use it have ended.
    loop {
        // The binding drops the result of a compaction. A flush returns the error that it has left.
        if errors().map_err(failed)? != errors_before {
            db.flush().map_err(failed)?;
            let detail = format!("see {}", folder.join("LOG").display());
            return Err(DiskError::Io {
                doing: DOING,
                detail,
            });
        }
        for live in db.live_files().map_err(failed)? {
            replaced.remove(&folder.join(live.name.trim_start_matches('/')));
        }
        replaced.retain(|table| table.exists());
        if replaced.is_empty() {
            return Ok(());
        }
        std::thread::sleep(POLL_INTERVAL);
        // If a read was the last user of a table, RocksDB leaves the file until its next flush, and an
        // idle ledger has none. Enabling deletions makes it delete all unused files now.
        db.disable_file_deletions().map_err(failed)?;
        db.enable_file_deletions().map_err(failed)?;
    }
}

fn tables_in(folder: &Path) -> Result<BTreeSet<PathBuf>, DiskError> {
    let failed = io_error("listing tables", folder);
    let mut tables = BTreeSet::new();
    for entry in fs::read_dir(folder).map_err(&failed)? {
        tables.insert(entry.map_err(&failed)?.path());
    }
    tables.retain(|path| path.extension().is_some_and(|ending| ending == "sst"));
    Ok(tables)
}
