//! Errors of making, keeping and verifying snapshots.

use std::io;

use cairn_ledger::checkpoint::CertifyError;
use cairn_ledger::state::StateError;
use cairn_storage::{DiskError, StoreError};

/// Why a snapshot was not made, read or accepted.
#[derive(Debug, thiserror::Error)]
pub(crate) enum SnapshotError {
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
    #[error("the certificate of a snapshot is malformed: {0}")]
    MalformedCertificate(#[from] prost::DecodeError),
    #[error(transparent)]
    InvalidCertificate(#[from] CertifyError),
    #[error("the certificate at height {height} belongs to another block")]
    OtherBlock { height: u64 },
    #[error("Raft's position in the snapshot differs from the offered one")]
    OtherPosition,
}

/// Keeps what `is_damage` looks at: the inner error, or the kind.
impl From<SnapshotError> for io::Error {
    fn from(error: SnapshotError) -> io::Error {
        match error {
            SnapshotError::Disk(error) => io::Error::other(error),
            SnapshotError::Store(error) => io::Error::other(error),
            SnapshotError::State(error) => io::Error::other(error),
            SnapshotError::Io(error) => error,
            SnapshotError::MalformedCertificate(_)
            | SnapshotError::InvalidCertificate(_)
            | SnapshotError::OtherBlock { .. }
            | SnapshotError::OtherPosition => io::Error::new(io::ErrorKind::InvalidData, error),
        }
    }
}
