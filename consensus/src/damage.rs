//! Errors of work on a node's data, and whether they show damage. The advice for damage cannot be undone, so every
//! match here is exhaustive: a new variant has to be decided.
//!
//! A file that the disk cannot read is damaged, too. Only storage can tell that from a disk that is away, by reading
//! again, and it then reports [`DiskError::Corrupt`].

#![deny(clippy::wildcard_enum_match_arm)]

use std::error::Error;
use std::io;

use cairn_ledger::apply::ApplyError;
use cairn_ledger::state::StateError;
use cairn_storage::{DiskError, GuardError, LogError, StoreError};

use crate::cosign::CosignError;
use crate::stop::StopCause;

/// Why the state, the Raft log, a snapshot or a backup could not be used.
#[derive(Debug, thiserror::Error)]
pub enum DataError {
    /// The rules could not compute a block.
    #[error(transparent)]
    Rules(#[from] ApplyError),
    /// A block contradicts a signature, or could not be signed.
    #[error(transparent)]
    Cosign(#[from] CosignError),
    /// The Raft log could not be read or written.
    #[error(transparent)]
    Log(#[from] LogError),
    /// The sign guard could not be read.
    #[error(transparent)]
    Guard(#[from] GuardError),
    /// A database or its files could not be used.
    #[error(transparent)]
    Disk(#[from] DiskError),
    /// A record beside the state could not be read or written.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The state could not be read, or is damaged.
    #[error(transparent)]
    State(#[from] StateError),
    /// A record of Raft could not be encoded or decoded, or a thread failed.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// The data were read, and fail a check.
    #[error("{0}")]
    Invalid(String),
    /// The data may be intact, but do not allow what was asked for.
    #[error("{0}")]
    Unsuitable(String),
}

/// An error that shows damaged data.
pub(crate) fn invalid_data(detail: impl ToString) -> DataError {
    DataError::Invalid(detail.to_string())
}

impl DataError {
    /// Why the node stops if it cannot apply an entry or install a snapshot.
    pub(crate) fn stop_cause(&self) -> StopCause {
        if let Self::Cosign(error) = self {
            error.cause()
        } else if let Self::Rules(ApplyError::CertifiedOtherwise { .. }) = self {
            StopCause::Diverged
        } else {
            StopCause::Apply
        }
    }
}

/// openraft's traits return this type.
impl From<DataError> for io::Error {
    fn from(error: DataError) -> io::Error {
        io::Error::other(error)
    }
}

/// Whether an error that a command has collected shows damaged data. One of another type does not.
pub fn is_damage(error: &(dyn Error + 'static)) -> bool {
    fn of<T: Damage + Error + 'static>(error: &(dyn Error + 'static)) -> bool {
        error.downcast_ref().is_some_and(T::is_damage)
    }
    of::<DataError>(error)
        || of::<DiskError>(error)
        || of::<LogError>(error)
        || of::<StoreError>(error)
        || of::<StateError>(error)
        || of::<io::Error>(error)
}

trait Damage {
    fn is_damage(&self) -> bool;
}

impl Damage for DataError {
    fn is_damage(&self) -> bool {
        match self {
            Self::Rules(error) => error.is_damage(),
            Self::Cosign(error) => error.is_damage(),
            Self::Log(error) => error.is_damage(),
            Self::Guard(error) => error.is_damage(),
            Self::Disk(error) => error.is_damage(),
            Self::Store(error) => error.is_damage(),
            Self::State(error) => error.is_damage(),
            Self::Io(error) => error.is_damage(),
            Self::Invalid(_) => true,
            Self::Unsuitable(_) => false,
        }
    }
}

impl Damage for io::Error {
    fn is_damage(&self) -> bool {
        self.kind() == io::ErrorKind::InvalidData || self.get_ref().is_some_and(|it| is_damage(it))
    }
}

impl Damage for DiskError {
    fn is_damage(&self) -> bool {
        match self {
            Self::Corrupt { .. } => true,
            Self::Io { .. }
            | Self::Full { .. }
            | Self::Latched { .. }
            | Self::InUse { .. }
            | Self::Unsupported { .. } => false,
        }
    }
}

impl Damage for LogError {
    fn is_damage(&self) -> bool {
        match self {
            Self::Disk(error) => error.is_damage(),
            Self::Damaged { .. } | Self::LostTail { .. } | Self::NoTailMarker { .. } => true,
            // The caller has asked for the wrong index.
            Self::Gap { .. } | Self::Purged { .. } => false,
        }
    }
}

impl Damage for GuardError {
    fn is_damage(&self) -> bool {
        match self {
            Self::Log(error) => error.is_damage(),
            Self::Conflict { .. } | Self::Below { .. } | Self::NotDescendant { .. } => false,
        }
    }
}

impl Damage for StoreError {
    fn is_damage(&self) -> bool {
        match self {
            Self::Disk(error) => error.is_damage(),
            Self::Corrupt { .. } => true,
            Self::OtherLedger { .. } | Self::ForeignKey { .. } => false,
        }
    }
}

impl Damage for StateError {
    fn is_damage(&self) -> bool {
        match self {
            Self::Corrupt { .. } => true,
            Self::Io(_) => false,
        }
    }
}

impl Damage for ApplyError {
    fn is_damage(&self) -> bool {
        match self {
            Self::State(error) => error.is_damage(),
            Self::NoGenesis
            | Self::RulesVersion { .. }
            | Self::Restart(_)
            | Self::CertifiedOtherwise { .. } => false,
        }
    }
}

impl Damage for CosignError {
    fn is_damage(&self) -> bool {
        match self {
            Self::Log(error) => error.is_damage(),
            Self::Guard(error) => error.is_damage(),
            Self::State(error) => error.is_damage(),
            Self::Store(error) => error.is_damage(),
            // Such data are evidence, and have to be kept.
            Self::Contradiction { .. }
            | Self::Diverged { .. }
            | Self::Older { .. }
            | Self::ResumedOnCopy { .. } => false,
        }
    }
}

#[cfg(test)]
mod tests {
    use cairn_ledger::hash::Hash;

    use super::*;

    #[test]
    fn only_wrong_data_are_damage_through_all_layers() {
        let (place, detail) = (String::new(), String::new);
        for (error, expected) in [
            (
                DiskError::Corrupt {
                    place,
                    detail: detail(),
                },
                true,
            ),
            (
                DiskError::Io {
                    doing: "",
                    detail: detail(),
                },
                false,
            ),
            (DiskError::Full { detail: detail() }, false),
        ] {
            assert_eq!(is_damage(&error), expected);
            for wrapped in [
                DataError::State(error.clone().into()),
                DataError::Store(error.clone().into()),
                DataError::Guard(GuardError::Log(error.clone().into())),
                DataError::Rules(ApplyError::State(error.clone().into())),
                DataError::Disk(error),
            ] {
                assert_eq!(is_damage(&wrapped), expected, "{wrapped:?}");
                assert_eq!(is_damage(&io::Error::from(wrapped)), expected);
            }
        }
    }

    #[test]
    fn a_purged_entry_and_the_folder_of_another_ledger_are_not_damaged() {
        assert!(!is_damage(&LogError::Purged {
            index: 1,
            purged: 2
        }));
        let (found, expected) = (Hash::ZERO, Hash([1; 32]));
        assert!(!is_damage(&StoreError::OtherLedger { found, expected }));
    }
}
