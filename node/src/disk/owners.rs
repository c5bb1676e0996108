//! Whether this process may work in a data folder, and whether the node can use all files there.

use std::io::{Error, ErrorKind, Result};
use std::os::unix::fs::MetadataExt as _;
use std::path::{Path, PathBuf};

use cairn_files::{owner, volume};
use cairn_storage::database_versions::{BACKUP_LOCK, RESTORE_FOLDER};
use rustix::fs::{Access, access};
use rustix::io::Errno;
use rustix::process::geteuid;

/// What the node writes or links. Operators may keep other files in the folder.
pub(super) const PARTS: [&str; 9] = [
    "lock",
    BACKUP_LOCK,
    "reads.log",
    "raft",
    "ledger",
    "index",
    "map",
    "inbox",
    RESTORE_FOLDER,
];

/// What shows the node's user. The folder itself may be a volume that belongs to somebody else.
fn reference(data: &Path) -> PathBuf {
    Some(data.join("identity"))
        .filter(|it| it.exists())
        .unwrap_or_else(|| data.to_owned())
}

/// Fails if this process is not the node's user, or cannot use the node's files.
pub fn check(data: &Path) -> Result<()> {
    owner::check(&reference(data))?;
    data.join("identity").try_exists()?;
    check_files(data)
}

/// Fails if the node cannot use a file, because another user has made it. Changes nothing, so root may ask.
pub fn check_files(data: &Path) -> Result<()> {
    let me = geteuid();
    let node = reference(data).metadata().ok().filter(|_| me.is_root());
    let user = node.as_ref().map_or(me.as_raw(), |found| found.uid());
    let mut left = Vec::from(PARTS.map(|part| data.join(part)));
    while let Some(path) = left.pop().filter(|_| user != 0) {
        // Files of a running node disappear.
        let Ok(found) = path.metadata() else { continue };
        let is_denied = || match &node {
            // Root has to judge by the mode. A volume is root's, and open to the node's group or to all.
            Some(node) => {
                let needed = if found.gid() == node.gid() {
                    0o060
                } else {
                    0o006
                };
                found.mode() & needed != needed
            }
            None => access(&path, Access::READ_OK | Access::WRITE_OK) == Err(Errno::ACCESS),
        };
        if found.uid() != user && is_denied() {
            let (path, other, data) = (path.display(), found.uid(), data.display());
            let message = format!(
                "{path} belongs to user {other}, so the node cannot use it. No data are lost; run as root: chown -R {user} {data}"
            );
            return Err(Error::new(ErrorKind::PermissionDenied, message));
        }
        left.extend(volume::contents(&path).unwrap_or_default());
    }
    Ok(())
}
