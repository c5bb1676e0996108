//! Writes files that only their owner may read.
//!
//! Files have mode 0600, where there are modes. They are written under a temporary name and renamed when complete, so an
//! interrupted write leaves no partial file under the final name.

use std::fs::{self, File};
use std::io::{BufWriter, Result, Write as _};
use std::path::{Path, PathBuf};

use cairn_client::file::{folder_of, sync_folder};

/// Write buffer in bytes.
const BUFFER: usize = 1 << 20;

/// Writes a file with the content that `fill` produces, replaces an existing one, and syncs it to
/// disk.
pub fn write(path: &Path, fill: impl FnOnce(&mut BufWriter<File>) -> Result<()>) -> Result<()> {
    write_lazily(path, |buffer| {
        fill(buffer)?;
        buffer.flush()?;
        buffer.get_ref().sync_all()
    })?;
    sync_folder(path)
}

/// Like [`write()`], but without syncing: for large numbers of files that can be created again.
pub fn write_lazily(
    path: &Path,
    fill: impl FnOnce(&mut BufWriter<File>) -> Result<()>,
) -> Result<()> {
    let partial = partial_name(path);
    // A leftover of an interrupted run. Nothing reads files under their temporary names.
    if partial.exists() {
        fs::remove_file(&partial)?;
    }
    let file = cairn_platform::private_file().open(&partial)?;
    let mut buffer = BufWriter::with_capacity(BUFFER, file);
    fill(&mut buffer)?;
    buffer.flush()?;
    fs::rename(&partial, path)
}

/// The temporary name of a file that is being written.
pub fn partial_name(path: &Path) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(".partial");
    PathBuf::from(name)
}

/// Waits until no other program creates a file in this folder, and makes others wait until the result
/// is dropped.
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
        fs::write(partial_name(&path), "left behind").unwrap();
        let failed = write(&path, |out| {
            out.write_all(b"half")?;
            Err(std::io::Error::other("the disk is full"))
        });
        assert!(failed.is_err() && !path.exists());
        write(&path, |out| out.write_all(b"whole")).unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"whole");
        assert!(!partial_name(&path).exists());
        let mode = fs::metadata(&path).unwrap().permissions().mode();
        assert_eq!(mode & 0o777, 0o600);
    }
}
