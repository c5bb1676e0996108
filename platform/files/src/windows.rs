//! Windows: files inherit access rights, and folders can neither be opened nor synced like files.

use std::fs::{self, File, OpenOptions};
use std::io::{Error, Result};
use std::os::windows::fs::OpenOptionsExt as _;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use crate::Access;

/// The file in a folder that stands for its lock.
const LOCK: &str = ".lock";
/// `FILE_ATTRIBUTE_HIDDEN`.
const HIDDEN: u32 = 2;
/// `ERROR_ACCESS_DENIED` and `ERROR_SHARING_VIOLATION`.
const IN_USE: [i32; 2] = [5, 32];
/// How long a rename waits for a file that is in use.
const RENAME_TIMEOUT: Duration = Duration::from_secs(5);

pub(crate) fn restrict(_: &mut OpenOptions) {}

pub(crate) fn create_private_folder(path: &Path) -> Result<()> {
    fs::create_dir_all(path)
}

pub(crate) fn open_at_once(path: &Path) -> Result<File> {
    File::open(path)
}

pub(crate) fn access(_: &File) -> Result<Option<Access>> {
    Ok(None)
}

pub(crate) fn is_provided(_: &Path) -> bool {
    false
}

/// A rename can fail while another thread, or a virus scanner, has one of the files open.
pub(crate) fn rename(from: &Path, to: &Path) -> Result<()> {
    let is_in_use = |error: &Error| error.raw_os_error().is_some_and(|it| IN_USE.contains(&it));
    let began = Instant::now();
    loop {
        match fs::rename(from, to) {
            Err(error) if is_in_use(&error) && began.elapsed() < RENAME_TIMEOUT => {
                std::thread::sleep(Duration::from_millis(10));
            }
            renamed => return renamed,
        }
    }
}

/// NTFS records new names in its own journal.
pub(crate) fn sync_folder(folder: &Path) -> Result<()> {
    fs::metadata(folder).map(|_| ())
}

/// Without administrator's rights, only single files can be synced.
pub(crate) fn sync_disk(folder: &Path) -> Result<()> {
    for found in fs::read_dir(folder)? {
        let found = found?;
        if found.file_type()?.is_dir() {
            sync_disk(&found.path())?;
        } else {
            File::options().write(true).open(found.path())?.sync_all()?;
        }
    }
    Ok(())
}

pub(crate) fn open_lock(folder: &Path) -> Result<File> {
    let mut options = File::options();
    let options = options.write(true).create(true).truncate(false);
    options.attributes(HIDDEN).open(folder.join(LOCK))
}

pub(crate) fn other_owner(_: &Path) -> Option<(PathBuf, u32)> {
    None
}

pub(crate) fn keep_owner(_: &File, _: &Path) -> Result<()> {
    Ok(())
}
