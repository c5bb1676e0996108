//! A latch that makes a disk read-only. After the first failed write or sync nothing more is
//! written: nobody knows which pages are on the medium, and a later successful sync does not cover
//! them.

use std::path::PathBuf;
use std::sync::{Arc, OnceLock};

use crate::disk::DiskError;

/// The latch. Clones share its state.
#[derive(Debug, Clone)]
pub(crate) struct Latch {
    path: PathBuf,
    first: Arc<OnceLock<DiskError>>,
}

impl Latch {
    /// An open latch for the database in `path`.
    pub(crate) fn new(path: PathBuf) -> Self {
        Self {
            path,
            first: Arc::default(),
        }
    }

    /// Rejects every change from now on.
    pub(crate) fn close(&self, error: &DiskError) {
        tracing::error!(path = %self.path.display(), %error, "a write or sync failed; the database accepts no more writes");
        let _ = self.first.set(error.clone());
    }

    /// Runs `change` unless an earlier one failed, and closes the latch if it fails.
    pub(crate) fn guard<T>(
        &self,
        change: impl FnOnce() -> Result<T, DiskError>,
    ) -> Result<T, DiskError> {
        if let Some(first) = self.first.get() {
            return Err(DiskError::Latched {
                first: first.clone().into(),
            });
        }
        change().inspect_err(|error| self.close(error))
    }
}
