//! The databases that this process has open: their files, and whether all are closed.
//!
//! RocksDB keeps state of its own for the whole process and tears it down when the process exits; a
//! database that is still open then, because some thread has not dropped its last handle yet, ends
//! the process with an abort instead of its exit code.

use std::ops::Deref;
use std::path::PathBuf;
use std::sync::{Arc, Condvar, Mutex, OnceLock, PoisonError, Weak};
use std::time::Duration;

use rocksdb::DB;
use rocksdb::properties::BACKGROUND_ERRORS;

use crate::rocks::files::remove_folder;

static OPEN: Mutex<usize> = Mutex::new(0);
static CLOSED: Condvar = Condvar::new();
static DATABASES: Mutex<Vec<Weak<OpenDb>>> = Mutex::new(Vec::new());

/// A database that is counted as open until it is closed.
pub(crate) struct OpenDb {
    // Dropped in this order.
    db: DB,
    folder: OnceLock<TemporaryFolder>,
    pub(super) access: Access,
    _counted: Counted,
}

/// How a database was opened.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Access {
    ReadWrite,
    ReadOnly,
}

impl OpenDb {
    pub(crate) fn new(db: DB, access: Access) -> Arc<Self> {
        *OPEN.lock().unwrap_or_else(PoisonError::into_inner) += 1;
        let opened = Arc::new(Self {
            db,
            folder: OnceLock::new(),
            access,
            _counted: Counted,
        });
        let mut all = DATABASES.lock().unwrap_or_else(PoisonError::into_inner);
        all.retain(|db| db.strong_count() > 0);
        all.push(Arc::downgrade(&opened));
        opened
    }

    pub(crate) fn remove_when_closed(&self, folder: TemporaryFolder) {
        self.folder.get_or_init(|| folder);
    }
}

/// The folder of a database version that is removed when this is dropped.
pub(crate) struct TemporaryFolder(pub(crate) PathBuf);

impl Drop for TemporaryFolder {
    fn drop(&mut self) {
        // The next start removes what is left.
        let _ = remove_folder(&self.0);
    }
}

impl Deref for OpenDb {
    type Target = DB;

    fn deref(&self) -> &DB {
        &self.db
    }
}

struct Counted;

impl Drop for Counted {
    fn drop(&mut self) {
        *OPEN.lock().unwrap_or_else(PoisonError::into_inner) -= 1;
        CLOSED.notify_all();
    }
}

/// Waits up to `timeout` until every database of this process is closed, and returns how many are
/// still open. The caller must have dropped its own handles.
pub fn wait_until_closed(timeout: Duration) -> usize {
    let open = OPEN.lock().unwrap_or_else(PoisonError::into_inner);
    let waited = CLOSED.wait_timeout_while(open, timeout, |open| *open > 0);
    *waited.unwrap_or_else(PoisonError::into_inner).0
}

/// The tables and manifests that the open databases use. Tables that are being written are not among them.
pub fn files_in_use() -> Vec<PathBuf> {
    let all = DATABASES
        .lock()
        .unwrap_or_else(PoisonError::into_inner)
        .clone();
    let mut files = Vec::new();
    for db in all.iter().filter_map(Weak::upgrade) {
        let tables = db
            .live_files()
            .unwrap_or_default()
            .into_iter()
            .map(|table| table.name);
        // A manifest may end with an incomplete record after a failed write, and after a crash until it is replaced.
        let is_complete = db.access == Access::ReadWrite
            && db.property_int_value(BACKGROUND_ERRORS) == Ok(Some(0));
        let manifest = super::manifest::name(db.path()).ok().flatten();
        let names = tables.chain(manifest.filter(|_| is_complete));
        files.extend(names.map(|name| db.path().join(name.trim_start_matches('/'))));
    }
    files
}
