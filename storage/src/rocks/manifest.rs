//! Reads from RocksDB's manifest where the tables end and the write-ahead log has to continue.
//!
//! RocksDB tells this only after it has replayed the log. Each record of a manifest is a change of
//! the database: fields with a tag in front, the counters before the tables (`VersionEdit::EncodeTo`).

use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

use prost::encoding::decode_varint;

use crate::disk::DiskError;
use crate::rocks::records::{self, Checksums, End};

const COMPARATOR: u64 = 1;
const LOG_NUMBER: u64 = 2;
const NEXT_FILE_NUMBER: u64 = 3;
const LAST_SEQUENCE: u64 = 4;
const PREVIOUS_LOG_NUMBER: u64 = 9;
const OLDEST_LOG_TO_KEEP: u64 = 10;
const LAST_COLUMN_FAMILY: u64 = 203;
const DATABASE_ID: u64 = 8193;

/// What the tables of a database contain.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub(crate) struct Flushed {
    /// Files of the write-ahead log with a lower number are not replayed.
    pub(crate) first_log: u64,
    /// The sequence number of the last change in the tables.
    pub(crate) last_sequence: u64,
}

/// Reads the manifest of the database in `folder`. None if the database is new, or if the manifest
/// is missing or damaged, which RocksDB reports when it opens the database.
pub(crate) fn flushed(folder: &Path) -> io::Result<Option<Flushed>> {
    let Some(name) = name(folder)? else {
        return Ok(None);
    };
    let Some(manifest) = read(&folder.join(name))? else {
        return Ok(None);
    };
    let mut flushed = Flushed::default();
    let end = records::read(&manifest, Checksums::Verify, |change| flushed.add(change));
    Ok((end == End::OfFile).then_some(flushed))
}

/// Fails if RocksDB would hang in the manifest. It reports other damage itself.
pub(super) fn check(folder: &Path) -> Result<(), DiskError> {
    let name = name(folder).ok().flatten();
    name.map_or(Ok(()), |name| records::refuse_recycled(&folder.join(name)))
}

/// The name of the manifest that the database in `folder` uses.
pub(super) fn name(folder: &Path) -> io::Result<Option<String>> {
    let current = read(&folder.join("CURRENT"))?.unwrap_or_default();
    let name = std::str::from_utf8(&current).unwrap_or_default().trim_end();
    // The files may come from another node, so no other path is followed.
    let number = name.strip_prefix("MANIFEST-").unwrap_or_default();
    Ok(number.parse::<u64>().ok().map(|_| name.to_owned()))
}

fn read(path: &Path) -> io::Result<Option<Vec<u8>>> {
    match fs::read(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(None),
        read => read.map(Some),
    }
}

impl Flushed {
    fn add(&mut self, mut change: &[u8]) {
        while let (Ok(tag), Ok(value)) = (decode_varint(&mut change), decode_varint(&mut change)) {
            match tag {
                LOG_NUMBER | OLDEST_LOG_TO_KEEP => self.first_log = self.first_log.max(value),
                LAST_SEQUENCE => self.last_sequence = self.last_sequence.max(value),
                NEXT_FILE_NUMBER | PREVIOUS_LOG_NUMBER | LAST_COLUMN_FAMILY => {}
                // Texts: the value is their length.
                COMPARATOR | DATABASE_ID => {
                    let len = usize::try_from(value).unwrap_or(usize::MAX);
                    change = change.get(len..).unwrap_or_default();
                }
                _ => return,
            }
        }
    }
}
