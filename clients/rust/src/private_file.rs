//! Writes files that only their owner may read.
//!
//! Files have mode 0600, where there are modes. They are written under a temporary name and renamed when complete, so an
//! interrupted write leaves no partial file under the final name. No file that cannot be created again, such as a key,
//! is replaced by something else.

use std::fs::{self, File};
use std::io::{BufWriter, Result, Write as _};
use std::path::{Path, PathBuf};

use cairn_files::atomic_file::{self, Mode};
use cairn_files::own_file;

use crate::file::{Locked, folder_of};
use crate::irreplaceable::{self, Irreplaceable};
use crate::system;

/// Writes a file with the content that `fill` produces, replaces an existing one, and syncs it to
/// disk. If the content depends on what the file contained, use [`update`].
pub fn write(path: &Path, fill: impl FnOnce(&mut BufWriter<File>) -> Result<()>) -> Result<()> {
    let options = atomic_file::Options {
        temporary: &own_partial_name(path),
        mode: Mode::Private,
        owner_of: None,
        sync: true,
    };
    replace(path, options, fill)
}

/// Like [`write()`], for a file that was locked before it was read. It keeps its owner.
pub fn update(file: &Locked, fill: impl FnOnce(&mut BufWriter<File>) -> Result<()>) -> Result<()> {
    let options = atomic_file::Options {
        temporary: &partial_name(file.path()),
        mode: Mode::Private,
        owner_of: Some(file.path()),
        sync: true,
    };
    replace(file.path(), options, fill)
}

/// Like [`write()`], but without syncing: for large numbers of files that can be created again.
pub fn write_lazily(
    path: &Path,
    fill: impl FnOnce(&mut BufWriter<File>) -> Result<()>,
) -> Result<()> {
    let options = atomic_file::Options {
        temporary: &own_partial_name(path),
        mode: Mode::Private,
        owner_of: None,
        sync: false,
    };
    replace(path, options, fill)
}

#[expect(
    clippy::disallowed_methods,
    reason = "implements the writes that others use"
)]
fn replace(
    path: &Path,
    options: atomic_file::Options<'_>,
    fill: impl FnOnce(&mut BufWriter<File>) -> Result<()>,
) -> Result<()> {
    // Files without a sync are many, and listing the directory for each one would take too long.
    if options.sync {
        remove_leftovers(path);
    }
    atomic_file::write(path, options, |buffer| {
        if options.sync {
            // Tells `remove_leftovers` that this run lives. Without locks, it removes nothing.
            let _ = buffer.get_ref().try_lock();
        }
        fill(buffer)?;
        buffer.flush()?;
        irreplaceable::check(path, || Irreplaceable::at(options.temporary))
    })
}

/// Removes the temporary files of killed runs, which may contain personal data. A failure does not
/// keep the new file from being written.
fn remove_leftovers(path: &Path) {
    let name = path.file_name().unwrap_or_default().as_encoded_bytes();
    let is_temporary = |found: &[u8]| {
        let rest = found.strip_prefix(name);
        match rest.and_then(|rest| rest.strip_suffix(b".partial")) {
            Some([]) => true,
            Some([b'.', own @ ..]) => own.len() == 8 && own.iter().all(u8::is_ascii_hexdigit),
            _ => false,
        }
    };
    let siblings = fs::read_dir(folder_of(path))
        .into_iter()
        .flatten()
        .flatten();
    for found in siblings.filter(|found| is_temporary(found.file_name().as_encoded_bytes())) {
        // An empty one may belong to a run that is about to lock it.
        let has_data = found.metadata().is_ok_and(|m| m.is_file() && m.len() > 0);
        if has_data && own_file::open(found.path()).is_ok_and(|file| file.try_lock().is_ok()) {
            let _ = fs::remove_file(found.path());
        }
    }
}

/// The temporary name of a locked file that is being written.
pub(crate) fn partial_name(path: &Path) -> PathBuf {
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
            out.write_all(b"who")?;
            out.flush()?;
            let interrupted = write(&path, |other| {
                other.write_all(b"half")?;
                Err(std::io::Error::other("interrupted"))
            });
            assert!(interrupted.is_err());
            out.write_all(b"le")
        })
        .unwrap();
        assert_eq!(fs::read(&path).unwrap(), b"whole");
    }

    #[test]
    fn what_a_killed_run_left_is_removed_and_nothing_else() {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("a");
        let left = [partial_name(&path), own_partial_name(&path)];
        let others = ["ab.partial", "a.csv.partial"].map(|name| folder.path().join(name));
        for file in left.iter().chain(&others) {
            fs::write(file, "salts").unwrap();
        }
        write(&path, |out| out.write_all(b"whole")).unwrap();
        assert!(!left.iter().any(|file| file.exists()));
        assert!(others.iter().all(|file| file.exists()));
    }
}
