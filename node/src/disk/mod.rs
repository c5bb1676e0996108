//! Free space and sync time of the disk with a folder.

use std::fs::File;
use std::io::{self, Write as _};
use std::path::Path;
use std::time::{Duration, Instant};

use rustix::fs::statvfs;

/// Syncs that are measured.
const SYNCS: usize = 21;
/// What each writes: as much as a small proposal.
const BYTES: usize = 4096;

/// Bytes that can still be written below `folder`.
pub fn free(folder: &Path) -> io::Result<u64> {
    let stat = statvfs(folder)?;
    Ok(stat.f_bavail.saturating_mul(stat.f_frsize))
}

/// How long a small write takes to reach the disk below `folder`: the median of a few.
pub fn sync_time(folder: &Path) -> io::Result<Duration> {
    let mut file = tempfile_in(folder)?;
    let mut times = Vec::with_capacity(SYNCS);
    for _ in 0..SYNCS {
        let began = Instant::now();
        file.write_all(&[0; BYTES])?;
        file.sync_data()?;
        times.push(began.elapsed());
    }
    times.sort_unstable();
    Ok(times[SYNCS / 2])
}

/// A file that is gone when it is closed, whatever happens.
fn tempfile_in(folder: &Path) -> io::Result<File> {
    let path = folder.join(format!(".cairn-{}", std::process::id()));
    let file = File::create_new(&path)?;
    std::fs::remove_file(&path)?;
    Ok(file)
}
