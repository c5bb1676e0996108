//! Writes a very large batch as a table of its own, which RocksDB adds atomically.
//!
//! An ordinary write needs two more copies of a batch in memory: RocksDB's own batch, and the memtable.

use std::path::Path;

use rocksdb::{DB, IngestExternalFileOptions, Options, SstFileWriter};

use crate::disk::{Batch, DiskError, Op};
use crate::rocks::files::{disk_error, make_folder, remove_folder};

/// Smaller batches are not worth the flush and the syncs. This is an order for about 200,000 codes.
pub(super) const MIN_BYTES: usize = 48 << 20;
/// The folder in the database's own for unfinished work, such as this table. Opening the database removes it.
pub(super) const FOLDER: &str = "ingest";

/// Whether a batch only sets keys.
pub(super) fn is_possible(batch: &Batch<'_>) -> bool {
    batch.ops().iter().all(|op| pair(op).is_some())
}

fn pair<'a>(op: &'a Op<'_>) -> Option<(&'a [u8], &'a [u8])> {
    match op {
        Op::Put { key, value } => Some((key, value)),
        Op::Delete { .. } | Op::DeleteRange { .. } => None,
    }
}

/// Writes `batch` durably to the database in `folder`.
pub(super) fn write(
    db: &DB,
    options: &Options,
    folder: &Path,
    batch: &Batch<'_>,
) -> Result<(), DiskError> {
    let key = |op| pair(op).map(|(key, _)| key);
    let mut ops: Vec<&Op<'_>> = batch.ops().iter().collect();
    ops.sort_by_key(|op| key(op));
    let newest = ops
        .chunk_by(|a, b| key(a) == key(b))
        .filter_map(|same| pair(same.last()?));
    make_folder(&folder.join(FOLDER))?;
    let path = folder.join(FOLDER).join("table");
    let ingest = || {
        let mut table = SstFileWriter::create(options);
        table.open(&path)?;
        for (key, value) in newest {
            table.put(key, value)?;
        }
        table.finish()?;
        // A crash must not keep this batch and lose an earlier one.
        db.flush()?;
        let mut options = IngestExternalFileOptions::default();
        options.set_move_files(true);
        db.ingest_external_file_opts(&options, vec![&path])
    };
    let ingested = ingest().map_err(|error| disk_error("writing", folder, &error));
    ingested.and(clean(folder))
}

/// Removes what a write has left. It may have bodies that are erased later.
pub(super) fn clean(folder: &Path) -> Result<(), DiskError> {
    remove_folder(&folder.join(FOLDER))
}
