//! Unix: files have modes and owners, and folders can be opened.

use std::fs::{DirBuilder, File, OpenOptions};
use std::io::Result;
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, OpenOptionsExt as _};
use std::path::Path;

use super::Access;

pub(crate) fn restrict(options: &mut OpenOptions) {
    options.mode(0o600);
}

pub(crate) fn create_private_folder(path: &Path) -> Result<()> {
    DirBuilder::new().recursive(true).mode(0o700).create(path)
}

pub(crate) fn open_at_once(path: &Path) -> Result<File> {
    let at_once = rustix::fs::OFlags::NONBLOCK.bits().cast_signed();
    File::options().read(true).custom_flags(at_once).open(path)
}

#[allow(clippy::unnecessary_wraps)]
pub(crate) fn access(file: &File) -> Result<Option<Access>> {
    let meta = file.metadata()?;
    Ok(Some(Access {
        mode: meta.mode() & 0o7777,
        owner: meta.uid(),
        me: rustix::process::geteuid().as_raw(),
    }))
}

pub(crate) fn sync_folder(folder: &Path) -> Result<()> {
    File::open(folder)?.sync_all()
}

/// Only Linux can sync one file system; elsewhere, all are synced.
#[cfg(not(any(target_os = "linux", target_os = "android")))]
pub(crate) fn sync_disk(folder: &Path) -> Result<()> {
    rustix::fs::sync();
    sync_folder(folder)
}

#[cfg(any(target_os = "linux", target_os = "android"))]
pub(crate) fn sync_disk(folder: &Path) -> Result<()> {
    Ok(rustix::fs::syncfs(File::open(folder)?)?)
}

pub(crate) fn open_lock(folder: &Path) -> Result<File> {
    File::open(folder)
}
