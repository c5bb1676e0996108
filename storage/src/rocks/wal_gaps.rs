//! Finds gaps in RocksDB's write-ahead log that RocksDB would skip.
//!
//! A power loss can leave two kinds, after which writes would be missing from the middle of the
//! recovered data. [`mark_gaps`] writes an invalid header there, so that recovery ends at the gap.
//!
//! - **In a file.** A page that was not written reads as zeros. If it begins inside a record, the
//!   record's checksum fails and recovery ends there. If it begins at a record's header, RocksDB
//!   takes the zeros for unused space and continues at the next block.
//! - **Before a file.** During a flush the log has several files, and the older ones are not synced.
//!   One of them may be missing, or end early at a record, while a newer one has data. Every change
//!   has a sequence number, so each file must continue where the one before it ends, and the first
//!   where the tables end. RocksDB's `track_and_verify_wals` is experimental, and checks only files
//!   that were written with it.
//!
//! A damaged header at which RocksDB would hang is marked, too.

use std::fs::{self, File};
use std::io;
use std::ops::Range;
use std::os::unix::fs::FileExt as _;
use std::path::{Path, PathBuf};

use crate::disk::DiskError;
use crate::rocks::files::io_error;
use crate::rocks::manifest;
use crate::rocks::records::{self, Checksums, HEADER};

const DOING: &str = "looking for gaps in the write-ahead log";

/// Marks gaps in the logs of the database in `folder`. Call it before RocksDB opens them.
pub(crate) fn mark_gaps(folder: &Path) -> Result<(), DiskError> {
    for (log, at) in find_gaps(folder)? {
        mark(&log, at).map_err(io_error(DOING, &log))?;
    }
    Ok(())
}

/// The files and offsets of the gaps. Fails if the manifest is damaged.
pub(super) fn find_gaps(folder: &Path) -> Result<Vec<(PathBuf, usize)>, DiskError> {
    let flushed = manifest::flushed(folder)?;
    let (mut gaps, mut written) = (Vec::new(), Vec::new());
    for (number, path) in logs(folder).map_err(io_error(DOING, folder))? {
        let bytes = fs::read(&path).map_err(io_error(DOING, &path))?;
        let in_file = records::recycled(&bytes).chain(first_gap(&bytes));
        gaps.extend(in_file.map(|at| (path.clone(), at)));
        written.extend(sequences(&bytes).map(|sequences| (number, path, sequences)));
    }
    let Some(flushed) = flushed else {
        return Ok(gaps);
    };
    written.retain(|(number, ..)| *number >= flushed.first_log);
    let mut next = flushed.last_sequence.saturating_add(1);
    for (_, path, sequences) in written {
        if sequences.start > next {
            gaps.push((path, 0));
        } else {
            next = next.max(sequences.end);
        }
    }
    Ok(gaps)
}

/// Makes the header at this offset invalid.
pub(super) fn mark(log: &Path, at: usize) -> io::Result<()> {
    tracing::info!(
        file = %log.display(),
        at,
        "the write-ahead log has a gap, as a loss of power leaves it; what follows the gap is dropped"
    );
    let file = File::options().write(true).open(log)?;
    file.write_all_at(&[u8::MAX; HEADER], at as u64)?;
    file.sync_data()
}

/// The files of the write-ahead log with their numbers, in order.
pub(crate) fn logs(folder: &Path) -> io::Result<Vec<(u64, PathBuf)>> {
    let mut logs = Vec::new();
    for entry in fs::read_dir(folder)? {
        let entry = entry?;
        let name = entry.file_name();
        let number = name.to_str().and_then(|name| name.strip_suffix(".log"));
        if let Some(number) = number.and_then(|number| number.parse::<u64>().ok()) {
            logs.push((number, entry.path()));
        }
    }
    logs.sort();
    Ok(logs)
}

/// The sequence numbers of the changes in a file. None if it has no complete batch.
fn sequences(log: &[u8]) -> Option<Range<u64>> {
    let mut found: Option<Range<u64>> = None;
    // At a wrong checksum, RocksDB ends the recovery itself.
    records::read(log, Checksums::Ignore, |batch| {
        // A batch begins with the sequence number of its first change, and the number of changes.
        if let Some((first, rest)) = batch.split_first_chunk::<8>()
            && let Some(count) = rest.first_chunk::<4>()
        {
            let first = u64::from_le_bytes(*first);
            let end = first.saturating_add(u32::from_le_bytes(*count).into());
            found.get_or_insert(first..end).end = end;
        }
    });
    found
}

/// The offset of the first record header that is only zeros.
fn first_gap(log: &[u8]) -> Option<usize> {
    records::headers(log).find_map(|(at, len, kind)| ((len, kind) == (0, 0)).then_some(at))
}
