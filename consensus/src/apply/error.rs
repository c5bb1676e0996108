//! Errors of applying and installing. Each of them stops the node.

use std::io;

use cairn_ledger::apply::ApplyError;
use cairn_ledger::state::StateError;
use cairn_storage::{DiskError, LogError, StoreError};

use crate::cosign::CosignError;
use crate::snapshot::error::SnapshotError;
use crate::stop::StopCause;

/// Why an entry was not applied, or a snapshot not installed.
#[derive(Debug, thiserror::Error)]
pub(crate) enum UpdateError {
    /// The rules could not compute the block.
    #[error(transparent)]
    Rules(#[from] ApplyError),
    /// The block contradicts a signature, or could not be signed.
    #[error(transparent)]
    Cosign(#[from] CosignError),
    /// A snapshot of the new state could not be made.
    #[error(transparent)]
    Snapshot(#[from] SnapshotError),
    /// The Raft log could not be read or synced.
    #[error(transparent)]
    Log(#[from] LogError),
    /// A database or its files could not be used.
    #[error(transparent)]
    Disk(#[from] DiskError),
    /// A record beside the state could not be read or written.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The state could not be read, or is damaged.
    #[error(transparent)]
    State(#[from] StateError),
    /// Raft's position could not be encoded or decoded, or a thread failed.
    #[error(transparent)]
    Io(#[from] io::Error),
    #[error("there is no snapshot to install")]
    NoSnapshot,
}

impl UpdateError {
    pub(crate) fn stop_cause(&self) -> StopCause {
        match self {
            Self::Rules(ApplyError::CertifiedOtherwise { .. }) => StopCause::Diverged,
            Self::Cosign(error) => error.cause(),
            _ => StopCause::Apply,
        }
    }
}

/// Keeps what `is_damage` looks at: the inner error, or the kind.
impl From<UpdateError> for io::Error {
    fn from(error: UpdateError) -> io::Error {
        match error {
            UpdateError::Rules(error) => io::Error::other(error),
            UpdateError::Cosign(error) => io::Error::other(error),
            UpdateError::Log(error) => io::Error::other(error),
            UpdateError::Disk(error) => io::Error::other(error),
            UpdateError::Store(error) => io::Error::other(error),
            UpdateError::State(error) => io::Error::other(error),
            UpdateError::Snapshot(error) => error.into(),
            UpdateError::Io(error) => error,
            UpdateError::NoSnapshot => io::Error::new(io::ErrorKind::InvalidData, error),
        }
    }
}
