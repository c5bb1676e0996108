//! The lock that lets one backup or restore at a time work in a data folder.

use std::fs::{self, File, TryLockError};
use std::os::unix::fs::MetadataExt as _;
use std::path::Path;

use anyhow::{Context as _, bail};
use cairn_platform::own_file;
use cairn_storage::database_versions::BACKUP_LOCK;
use rustix::process::geteuid;

/// Takes the lock. No other backup or restore can run in this data folder while it is held.
pub fn acquire(data: &Path) -> anyhow::Result<File> {
    let (owner, me) = (fs::metadata(data)?.uid(), geteuid().as_raw());
    if owner != me {
        bail!(
            "{} belongs to user {owner}, and the node could not use what user {me} writes there; run this as \
             its user: runuser -u cairn-node -- cairn-node …",
            data.display()
        );
    }
    let path = data.join(BACKUP_LOCK);
    let cannot = || format!("cannot use {}", path.display());
    #[expect(clippy::disallowed_methods, reason = "opens the lock file")]
    let file = File::options()
        .create(true)
        .write(true)
        .truncate(false)
        .open(&path)
        .with_context(cannot)?;
    match file.try_lock() {
        Ok(()) => Ok(file),
        Err(TryLockError::WouldBlock) => bail!(
            "another backup or restore is running in {}: wait until it has finished",
            data.display()
        ),
        Err(TryLockError::Error(error)) => Err(error).with_context(cannot),
    }
}

/// Waits for a running backup or restore in this data folder. Returns whether there was one.
pub fn wait(data: &Path) -> anyhow::Result<bool> {
    let Ok(file) = own_file::open(data.join(BACKUP_LOCK)) else {
        return Ok(false);
    };
    match file.try_lock() {
        Ok(()) => Ok(false),
        Err(TryLockError::WouldBlock) => {
            tracing::info!("waiting for a backup that is using the data folder");
            file.lock()?;
            Ok(true)
        }
        Err(TryLockError::Error(error)) => Err(error.into()),
    }
}
