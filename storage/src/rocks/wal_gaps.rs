//! Finds gaps in RocksDB's write-ahead log that RocksDB would skip.
//!
//! After a power loss, a page that was not written reads as zeros. If it begins inside a record,
//! the record's checksum fails and recovery ends there. If it begins at a record's header, RocksDB
//! takes the zeros for unused space and continues at the next block, so writes are missing from the
//! middle of the recovered data. [`mark_gaps`] writes an invalid header there, so that recovery ends
//! at the gap.
//!
//! The format: blocks of 32 KiB with consecutive records. Each record has a checksum (4), a length
//! (2, little endian) and a type (1) before its data. Space at the end of a block that is too short
//! for a header stays zero.

use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use crate::disk::DiskError;
use crate::rocks::files::io_error;

pub(crate) const BLOCK: usize = 32 << 10;
pub(crate) const HEADER: usize = 7;

/// Marks gaps in the logs of the database in `folder`. Call it before RocksDB opens them.
pub(crate) fn mark_gaps(folder: &Path) -> Result<(), DiskError> {
    let failed = io_error("looking for gaps in the write-ahead log", folder);
    for path in logs(folder).map_err(&failed)? {
        let bytes = fs::read(&path).map_err(&failed)?;
        if let Some(at) = first_gap(&bytes) {
            tracing::info!(
                file = %path.display(),
                at,
                "the write-ahead log has a gap, as a loss of power leaves it; what follows the gap is dropped"
            );
            File::options()
                .write(true)
                .open(&path)
                .and_then(|file| {
                    file.write_all_at(&[u8::MAX; HEADER], at as u64)?;
                    file.sync_data()
                })
                .map_err(&failed)?;
        }
    }
    Ok(())
}

/// The files of the write-ahead log, in order.
pub(crate) fn logs(folder: &Path) -> io::Result<Vec<PathBuf>> {
    let mut logs = Vec::new();
    for entry in fs::read_dir(folder)? {
        let path = entry?.path();
        if path.extension().is_some_and(|extension| extension == "log") {
            logs.push(path);
        }
    }
    logs.sort();
    Ok(logs)
}

/// The offset of the first record header that is only zeros.
fn first_gap(log: &[u8]) -> Option<usize> {
    for (number, block) in log.chunks(BLOCK).enumerate() {
        let mut at = 0;
        while let Some(header) = block.get(at..at + HEADER) {
            let [.., low, high, kind] = header else {
                return None;
            };
            let len = usize::from(u16::from_le_bytes([*low, *high]));
            if len == 0 && *kind == 0 {
                return Some(number * BLOCK + at);
            }
            at += HEADER + len;
        }
    }
    None
}
