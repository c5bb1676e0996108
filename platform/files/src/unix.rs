//! Unix: files have modes and owners, and folders can be opened.

use std::fs::{DirBuilder, File, OpenOptions};
use std::io::{Error, ErrorKind, Result};
use std::os::unix::fs::{DirBuilderExt as _, MetadataExt as _, OpenOptionsExt as _, fchown};
use std::path::{Path, PathBuf};

use rustix::fs::{StatVfs, StatVfsMountFlags, statvfs};

use crate::Access;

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

pub(crate) fn is_provided(path: &Path) -> bool {
    let me = rustix::process::geteuid();
    let is_foreign = |found: std::fs::Metadata| !me.is_root() && found.uid() != me.as_raw();
    let is_read_only = |found: StatVfs| found.f_flag.contains(StatVfsMountFlags::RDONLY);
    path.metadata().is_ok_and(is_foreign) || statvfs(path).is_ok_and(is_read_only)
}

pub(crate) fn rename(from: &Path, to: &Path) -> Result<()> {
    std::fs::rename(from, to)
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

/// The other user who depends on what is written at `path`, and the file that shows it.
pub(crate) fn other_owner(path: &Path) -> Option<(PathBuf, u32)> {
    let path = std::path::absolute(path).ok()?;
    let (at, found) = path
        .ancestors()
        .find_map(|at| Some((at, at.metadata().ok()?)))?;
    // Something new is meant for the owner of its folder only if nobody else can use that folder.
    let is_theirs = at == path || found.mode() & 0o077 == 0;
    // Root can use anybody's files.
    let is_other = ![0, rustix::process::geteuid().as_raw()].contains(&found.uid());
    (is_theirs && is_other).then(|| (at.to_owned(), found.uid()))
}

pub(crate) fn keep_owner(new: &File, old: &Path) -> Result<()> {
    let (Ok(before), after) = (old.metadata(), new.metadata()?) else {
        return Ok(());
    };
    let (uid, gid) = (before.uid(), before.gid());
    if (uid, gid) == (after.uid(), after.gid()) || fchown(new, Some(uid), Some(gid)).is_ok() {
        return Ok(());
    }
    let [owner, group, others] = [6, 3, 0].map(|shift| after.mode() >> shift & 0o6);
    let left = fchown(new, None, Some(gid)).map_or(others, |()| group);
    let needed = other_owner(old).map_or(group, |_| group | owner);
    if needed & !left == 0 {
        return Ok(());
    }
    let message = format!(
        "user {uid} or group {gid} could no longer use it, so it was not changed; run this as its owner, or as root"
    );
    Err(Error::new(ErrorKind::PermissionDenied, message))
}
