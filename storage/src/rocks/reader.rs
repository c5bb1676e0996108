//! Reads of a RocksDB database and of its snapshots.

use std::panic::resume_unwind;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread;

use bytes::{Bytes, BytesMut};
use rocksdb::{DB, DBPinnableSlice, ErrorKind, ReadOptions, ReadTier};

use super::files::disk_error;
use super::open::OpenDb;
use super::{COLUMN_FAMILY, RocksDisk, cache_only};
use crate::disk::{self, DiskError, DiskRead, Limit};

/// The largest number of values in one read, which holds all their blocks in memory. Larger
/// requests are split, and their blocks are not cached.
const READ_AT_ONCE: usize = 1_024;
/// RocksDB reads one block after another. From so many keys on, as in a large order, several threads read.
const PARALLEL_FROM: usize = 5_000;
const READS_IN_FLIGHT: usize = 16;

impl RocksDisk {
    fn reader(&self) -> Reader<'_> {
        Reader {
            db: &self.db,
            path: &self.path,
            snapshot: None,
        }
    }
}

impl DiskRead for RocksDisk {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, DiskError> {
        self.reader().get(key)
    }

    fn multi_get(&self, keys: &[Vec<u8>]) -> Result<Vec<Option<Bytes>>, DiskError> {
        self.reader().multi_get(keys)
    }

    fn scan(
        &self,
        prefix: &[u8],
        from: &[u8],
        limit: Limit,
    ) -> Result<Vec<(Bytes, Bytes)>, DiskError> {
        self.reader().scan(prefix, from, limit)
    }

    fn last(&self, prefix: &[u8]) -> Result<Option<(Bytes, Bytes)>, DiskError> {
        self.reader().last(prefix)
    }
}

type DbSnapshot<'a> = rocksdb::Snapshot<'a>;

self_cell::self_cell!(
    struct SnapshotCell {
        owner: Arc<OpenDb>,
        #[covariant]
        dependent: DbSnapshot,
    }
);

/// A snapshot that keeps its database open.
pub(super) struct RocksSnapshot {
    cell: SnapshotCell,
    path: PathBuf,
}

impl RocksSnapshot {
    pub(super) fn of(disk: &RocksDisk) -> Self {
        Self {
            cell: SnapshotCell::new(Arc::clone(&disk.db), |db| db.snapshot()),
            path: disk.path.clone(),
        }
    }

    fn reader(&self) -> Reader<'_> {
        Reader {
            db: self.cell.borrow_owner(),
            path: &self.path,
            snapshot: Some(self.cell.borrow_dependent()),
        }
    }
}

impl DiskRead for RocksSnapshot {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, DiskError> {
        self.reader().get(key)
    }

    fn multi_get(&self, keys: &[Vec<u8>]) -> Result<Vec<Option<Bytes>>, DiskError> {
        self.reader().multi_get(keys)
    }

    fn scan(
        &self,
        prefix: &[u8],
        from: &[u8],
        limit: Limit,
    ) -> Result<Vec<(Bytes, Bytes)>, DiskError> {
        self.reader().scan(prefix, from, limit)
    }

    fn last(&self, prefix: &[u8]) -> Result<Option<(Bytes, Bytes)>, DiskError> {
        self.reader().last(prefix)
    }
}

/// Reads of the database or of a snapshot.
struct Reader<'a> {
    db: &'a DB,
    path: &'a Path,
    snapshot: Option<&'a DbSnapshot<'a>>,
}

impl Reader<'_> {
    fn options(&self) -> ReadOptions {
        let mut options = ReadOptions::default();
        if let Some(snapshot) = self.snapshot {
            options.set_snapshot(snapshot);
        }
        if cache_only::is_on() {
            options.set_read_tier(ReadTier::BlockCache);
        }
        options
    }

    fn failed(&self, error: &rocksdb::Error) -> DiskError {
        match error.kind() {
            ErrorKind::Incomplete if cache_only::is_on() => cache_only::missed(),
            _ => disk_error("reading", self.path, error),
        }
    }

    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, DiskError> {
        self.db
            .get_pinned_opt(key, &self.options())
            .map(|found| found.map(copied))
            .map_err(|error| self.failed(&error))
    }

    fn multi_get(&self, keys: &[Vec<u8>]) -> Result<Vec<Option<Bytes>>, DiskError> {
        if cache_only::is_on() {
            // These end at the first key that needs a file.
            return keys.iter().map(|key| self.get(key)).collect();
        }
        // Thousands of keys are in thousands of blocks, which would evict the blocks that single
        // reads need. Allocating new memory for them also costs more than reading the blocks.
        let is_cached = keys.len() < READ_AT_ONCE;
        if keys.len() < PARALLEL_FROM {
            return self.read_together(keys, is_cached);
        }
        thread::scope(|scope| {
            let parts = keys.chunks(keys.len().div_ceil(READS_IN_FLIGHT));
            let threads = Vec::from_iter(
                parts.map(|part| scope.spawn(|| self.read_together(part, is_cached))),
            );
            let mut values = Vec::with_capacity(keys.len());
            for thread in threads {
                values.extend(thread.join().unwrap_or_else(|panic| resume_unwind(panic))?);
            }
            Ok(values)
        })
    }

    fn read_together(
        &self,
        keys: &[Vec<u8>],
        is_cached: bool,
    ) -> Result<Vec<Option<Bytes>>, DiskError> {
        let Some(family) = self.db.cf_handle(COLUMN_FAMILY) else {
            return Err(DiskError::Unsupported {
                what: "default column family",
            });
        };
        let mut options = self.options();
        options.fill_cache(is_cached);
        let sorted = keys.is_sorted();
        let mut values = Vec::with_capacity(keys.len());
        for keys in keys.chunks(READ_AT_ONCE) {
            let found = self
                .db
                .batched_multi_get_cf_opt(family, keys, sorted, &options);
            let found: Vec<Option<DBPinnableSlice<'_>>> = found
                .into_iter()
                .collect::<Result<_, _>>()
                .map_err(|error| self.failed(&error))?;
            // One allocation for all values.
            let len = found.iter().flatten().map(|value| value.len()).sum();
            let mut all = BytesMut::with_capacity(len);
            values.extend(found.into_iter().map(|value| {
                value.map(|value| {
                    all.extend_from_slice(&value);
                    all.split().freeze()
                })
            }));
        }
        Ok(values)
    }

    fn scan(
        &self,
        prefix: &[u8],
        from: &[u8],
        limit: Limit,
    ) -> Result<Vec<(Bytes, Bytes)>, DiskError> {
        let mut found = Vec::new();
        let mut bytes = 0usize;
        let mut iterator = self.iterator(prefix);
        iterator.seek(from.max(prefix));
        while let Some((key, value)) = iterator.item() {
            let next = key.len() + value.len();
            if !key.starts_with(prefix) || limit.is_reached(found.len(), bytes, next) {
                return Ok(found);
            }
            bytes += next;
            found.push((Bytes::copy_from_slice(key), Bytes::copy_from_slice(value)));
            iterator.next();
        }
        // An iterator also ends after a read error, which is not the end of the data.
        match iterator.status() {
            Ok(()) => Ok(found),
            Err(error) => Err(self.failed(&error)),
        }
    }

    fn last(&self, prefix: &[u8]) -> Result<Option<(Bytes, Bytes)>, DiskError> {
        let mut iterator = self.iterator(prefix);
        iterator.seek_to_last();
        if let Some((key, value)) = iterator.item() {
            return Ok(key
                .starts_with(prefix)
                .then(|| (Bytes::copy_from_slice(key), Bytes::copy_from_slice(value))));
        }
        match iterator.status() {
            Ok(()) => Ok(None),
            Err(error) => Err(self.failed(&error)),
        }
    }

    fn iterator(&self, prefix: &[u8]) -> rocksdb::DBRawIterator<'_> {
        let mut options = self.options();
        if let Some(end) = disk::prefix_end(prefix) {
            options.set_iterate_upper_bound(end);
        }
        options.set_iterate_lower_bound(prefix);
        self.db.raw_iterator_opt(options)
    }
}

fn copied(slice: DBPinnableSlice<'_>) -> Bytes {
    Bytes::copy_from_slice(&slice)
}
