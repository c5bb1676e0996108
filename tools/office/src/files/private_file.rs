//! Writes files that only their owner may read.
//!
//! Files have mode 0600, where there are modes. They are written under a temporary name and renamed when complete, so an
//! interrupted write leaves no partial file under the final name.

use std::fs::{self, File};
use std::io::{BufWriter, Result, Write as _};
use std::path::{Path, PathBuf};

use cairn_client::file::{Locked, folder_of, sync_folder};
use cairn_client::system;

/// Write buffer in bytes.
const BUFFER: usize = 1 << 20;

/// Writes a file with the content that `fill` produces, replaces an existing one, and syncs it to
/// disk. If the content depends on what the file contained, use [`update`].
pub fn write(path: &Path, fill: impl FnOnce(&mut BufWriter<File>) -> Result<()>) -> Result<()> {
    write_synced(path, &own_partial_name(path), fill)
}

/// Like [`write()`], for a file that was locked before it was read.
pub fn update(file: &Locked, fill: impl FnOnce(&mut BufWriter<File>) -> Result<()>) -> Result<()> {
    let partial = partial_name(file.path());
    // With the lock held, this can only be a leftover of an interrupted run.
    if partial.exists() {
        fs::remove_file(&partial)?;
    }
    write_synced(file.path(), &partial, fill)
}

/// Like [`write()`], but without syncing: for large numbers of files that can be created again.
pub fn write_lazily(
    path: &Path,
    fill: impl FnOnce(&mut BufWriter<File>) -> Result<()>,
) -> Result<()> {
    write_as(path, &own_partial_name(path), fill)
}

fn write_synced(
    path: &Path,
    partial: &Path,
    fill: impl FnOnce(&mut BufWriter<File>) -> Result<()>,
) -> Result<()> {
    write_as(path, partial, |buffer| {
        fill(buffer)?;
        buffer.flush()?;
        buffer.get_ref().sync_all()
    })?;
    sync_folder(path)
}

fn write_as(
    path: &Path,
    partial: &Path,
    fill: impl FnOnce(&mut BufWriter<File>) -> Result<()>,
) -> Result<()> {
    let file = cairn_platform::private_file().open(partial)?;
    let mut buffer = BufWriter::with_capacity(BUFFER, file);
    let filled = fill(&mut buffer).and_then(|()| buffer.flush());
    drop(buffer);
    let written = filled.and_then(|()| fs::rename(partial, path));
    if written.is_err() {
        // The first error is the one to report.
        let _ = fs::remove_file(partial);
    }
    written
}

/// The temporary name of a locked file that is being written.
pub fn partial_name(path: &Path) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(".partial");
    PathBuf::from(name)
}

/// A temporary name that no other run uses. With a shared one, a run could give the final name to
/// the incomplete file of another.
fn own_partial_name(path: &Path) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(format!(".{}", hex::encode(system::random::<4>())));
    partial_name(Path::new(&name))
}

/// Waits until no other program creates a file in this folder, and makes others wait until the result
/// is dropped. It is the lock that [`Locked`] holds.
pub fn lock_folder(path: &Path) -> Result<File> {
    cairn_platform::lock_folder(folder_of(path))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::os::unix::fs::PermissionsExt as _;

    use super::*;

    #[test]
    fn a_file_is_there_whole_or_not_at_all() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a");
        let failed = write(&path, |out| {
            out.write_all(b"half")?;
            Err(std::io::Error::other("the disk is full"))
        });
        assert!(failed.is_err() && !path.exists());
        write(&path, |out| out.write_all(b"whole")).unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"whole");
        fs::write(partial_name(&path), "left behind").unwrap();
        update(&Locked::wait(&path).unwrap(), |out| out.write_all(b"new")).unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"new");
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
        let mode = fs::metadata(&path).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
    }

    #[test]
    fn overlapping_writes_never_leave_an_incomplete_file() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a");
        write(&path, |out| {
            let interrupted = write(&path, |other| {
                other.write_all(b"half")?;
                Err(std::io::Error::other("interrupted"))
            });
            assert!(interrupted.is_err());
            out.write_all(b"whole")
        })
        .unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"whole");
    }
}
