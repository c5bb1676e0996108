//! The node's files, and the disk that holds them. Its free space and sync time are measured here; the
//! databases are in `cairn_storage`.
//!
//! - `data_folder`: who owns the data directory, and its lock.
//! - `backup_lock`: the lock that backups and restores hold.
//! - `last_runs`: the results of the last backup, verification and rehearsal.
//! - `old_data`: moves data aside that no node may use again, and deletes it when that is safe.
//! - `origin`: whether the Raft log is a copy.
//! - `owners`: files of other users.
//! - `scrubber`: looks for damage in the background.
//! - `damage`: findings in the state that outlast a process, and the tables that a backup could replace.
//! - `usage`: the size of each part of the data directory.
//! - `mount`, `full_disk`, `integrity`: a missing disk, a full disk and missing blocks.

pub mod backup_lock;
pub mod damage;
pub mod data_folder;
pub mod full_disk;
pub mod integrity;
pub mod last_runs;
pub mod mount;
pub mod old_data;
pub mod origin;
pub mod owners;
pub mod scrubber;
pub mod usage;

use std::fs::File;
use std::io::{self, Write as _};
use std::path::Path;
use std::time::{Duration, Instant};

use rustix::fs::{Access, access, statvfs};

/// How long the last threads may take to close a database.
pub const CLOSE_TIMEOUT: Duration = Duration::from_secs(10);

/// The number of syncs that are measured.
const SYNCS: usize = 21;
/// The bytes written before each sync, as in a small proposal.
const BYTES: usize = 4096;

/// Bytes that can still be written below `folder`. If its databases are on other disks, the fullest one counts.
pub fn free(folder: &Path) -> io::Result<u64> {
    let of = |path: &Path| statvfs(path).map(|stat| stat.f_bavail.saturating_mul(stat.f_frsize));
    let parts = ["raft", "ledger", "map"].map(|part| of(&folder.join(part)));
    Ok(parts.into_iter().flatten().fold(of(folder)?, u64::min))
}

/// Fails if this process cannot make files in `folder`, also because it is mounted read-only.
pub fn check_writable(folder: &Path) -> io::Result<()> {
    // The dot fails for what is no folder.
    Ok(access(
        folder.join("."),
        Access::WRITE_OK | Access::EXEC_OK,
    )?)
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

/// An unlinked temporary file, which disappears when it is closed.
fn tempfile_in(folder: &Path) -> io::Result<File> {
    let path = folder.join(format!(".cairn-{}", std::process::id()));
    #[expect(clippy::disallowed_methods, reason = "only creates a new file")]
    let file = File::create_new(&path)?;
    std::fs::remove_file(&path)?;
    Ok(file)
}
