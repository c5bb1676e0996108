//! Numbered versions of the ledger's database, so that a whole state can be replaced atomically.
//!
//! The file `ledger/current` names the version in use. A new one is built beside it, synced, and
//! becomes current by one rename. After a crash, the folder has either the old state or the new
//! one, never a mixture. Unused versions are removed.
//!
//! `ledger/kept/<height>` holds durable snapshots (hard links) of the state after one block, for
//! nodes that are behind, and `ledger/aside` one for a backup. `ledger/incoming` has the files that
//! another node has sent so far. Where a new state comes from, and
//! whether it is valid, is decided elsewhere.

use std::sync::Arc;

use bytes::Bytes;

use crate::disk::{Disk, DiskError};

/// The folder of the snapshot for a backup.
pub const BACKUP_FOLDER: &str = "aside";

/// The folder in the data folder where a backup is put together and verified.
pub const RESTORE_FOLDER: &str = "restoring";

/// The file in the data folder that a command locks while it uses one of these folders.
pub const BACKUP_LOCK: &str = "backup.lock";

/// The versions of the ledger's database, and the snapshots kept for other nodes.
pub trait DatabaseVersions: Send + Sync + 'static {
    /// The version in use. It is empty at first.
    fn current(&self) -> Result<Arc<dyn Disk>, DiskError>;

    /// Begins a new, empty version. An earlier one that was begun and not adopted is dropped.
    fn begin(&self) -> Result<Arc<dyn Disk>, DiskError>;

    /// Drops the version that was begun, if there is one, and frees its space.
    fn abort(&self);

    /// Removes earlier versions, and what an interrupted backup or transfer has left. Returns false if
    /// one of them is still in use.
    fn remove_unused(&self) -> Result<bool, DiskError> {
        Ok(true)
    }

    /// Free bytes on the disk with the versions.
    fn free_bytes(&self) -> Result<u64, DiskError>;

    /// Syncs the version that was begun and makes it the current one, durably. The previous one
    /// is removed when nobody uses it any more: by the next call that begins or drops a version,
    /// or when the folder is opened again.
    fn adopt(&self) -> Result<Arc<dyn Disk>, DiskError>;

    /// If the current version has shown damage, or one of the errors in `found` is about its files, suspends its
    /// compactions for as long as it exists, also after a restart: one that reads the damage ends all writes. Its
    /// [`Disk::damage`] then has the finding. Returns true if a compaction has failed, so that it has to be opened again.
    fn contain_damage(&self, found: &[DiskError]) -> Result<bool, DiskError>;

    /// Keeps a durable snapshot of the current version under a height, and replaces one with the
    /// same height. When this returns, the version itself is synced, too.
    fn create_snapshot(&self, height: u64) -> Result<(), DiskError>;

    /// Durably stores a note (metadata) about the snapshot at `height`. Snapshots without a note
    /// are removed when the folder is opened again.
    fn put_note(&self, height: u64, note: &[u8]) -> Result<(), DiskError>;

    /// The snapshots that have a note, in ascending order.
    fn snapshots(&self) -> Result<Vec<(u64, Bytes)>, DiskError>;

    /// Removes the snapshot at `height`.
    fn remove_snapshot(&self, height: u64) -> Result<(), DiskError>;

    /// The files of the snapshot at `height`. The oldest tables come first, so that those which a later
    /// snapshot shares with it come first there, too.
    fn files(&self, height: u64) -> Result<Vec<SnapshotFile>, DiskError>;

    /// Reads at most `most` bytes of a snapshot's file, from `offset` on.
    fn read_file(
        &self,
        height: u64,
        name: &str,
        offset: u64,
        most: usize,
    ) -> Result<Bytes, DiskError>;

    /// Creates a durable snapshot of `state` for a backup, in the folder [`BACKUP_FOLDER`]. It replaces the
    /// previous one, and stays until somebody removes it.
    fn stage_backup(&self, state: &dyn Disk) -> Result<(), DiskError>;

    /// Opens a copy of the snapshot at this height, or an empty version. It never becomes the current one,
    /// and is removed when nobody uses it any more.
    fn temporary(&self, from: Option<u64>) -> Result<Arc<dyn Disk>, DiskError>;

    /// Begins a version from the snapshot at `height`.
    fn begin_from(&self, height: u64) -> Result<Arc<dyn Disk>, DiskError>;

    /// Begins a version from files of the node `from`. Returns how many of their first bytes, in this order, are
    /// there already: tables that it has sent before stay, also after [`Self::abort`] or a restart.
    fn receive(&self, from: u64, files: &[SnapshotFile]) -> Result<u64, DiskError>;

    /// Like [`Self::abort`], but also removes the files that were received.
    fn discard(&self) -> Result<(), DiskError> {
        self.abort();
        Ok(())
    }

    /// Writes into one of the files of [`Self::receive`].
    fn write_file(&self, name: &str, offset: u64, bytes: &[u8]) -> Result<(), DiskError>;

    /// Syncs the received files and opens them as the version that was begun.
    fn received(&self) -> Result<Arc<dyn Disk>, DiskError>;
}

/// A file of a snapshot.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SnapshotFile {
    /// The file name, without a folder.
    pub name: String,
    /// The length in bytes.
    pub bytes: u64,
}

/// The longest accepted file name. RocksDB's names have about 20 bytes.
const MAX_NAME_BYTES: usize = 64;

impl SnapshotFile {
    /// Whether it is a table. Tables never change, and their numbers are not used again.
    pub(crate) fn is_table(&self) -> bool {
        self.name.ends_with(".sst")
    }

    /// Whether the name is a plain file name, which cannot lead out of its folder. Names may come
    /// from other nodes.
    pub fn is_plain(&self) -> bool {
        let plain = |byte: u8| byte.is_ascii_alphanumeric() || b"._-".contains(&byte);
        self.name.len() <= MAX_NAME_BYTES
            && self.name.bytes().next().is_some_and(|byte| byte != b'.')
            && self.name.bytes().all(plain)
    }
}
