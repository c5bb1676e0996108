//! Errors of work on a node's data, and whether they show damage or a full disk. The advice for damage cannot be undone, so every
//! match here is exhaustive: a new variant has to be decided.
//!
//! A file that the disk cannot read is damaged, too. Only storage can tell that from a disk that is away, by reading
//! again, and it then reports [`DiskError::Corrupt`].

#![deny(clippy::wildcard_enum_match_arm)]

use std::error::Error;
use std::io;

use cairn_ledger::data::state::StateError;
use cairn_ledger::engine::apply::ApplyError;
use cairn_storage::{DiskError, GuardError, LogError, StoreError};

use crate::cosign::CosignError;
use crate::stop::{StopCause, StopSignal};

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
            StopCause::of(error, error.cause())
        } else if let Self::Rules(ApplyError::CertifiedOtherwise { .. }) = self {
            StopCause::Diverged
        } else {
            StopCause::of(self, StopCause::Apply)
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
    kind_of(error) == Kind::Damage
}

/// The same for a full disk.
pub fn is_disk_full(error: &(dyn Error + 'static)) -> bool {
    kind_of(error) == Kind::DiskFull
}

impl StopCause {
    /// The cause of a stop for a failed read or write: a full disk, or `otherwise`.
    pub fn of(error: &(dyn Error + 'static), otherwise: StopCause) -> StopCause {
        match is_disk_full(error) {
            true => StopCause::DiskFull,
            false => otherwise,
        }
    }
}

impl StopSignal {
    /// Stops the node for a failed read or write.
    pub(crate) fn stop_for(&self, error: &(dyn Error + 'static)) {
        self.stop(StopCause::of(error, StopCause::Storage), error);
    }
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Kind {
    Damage,
    DiskFull,
    Other,
}

fn kind_of(error: &(dyn Error + 'static)) -> Kind {
    fn of<T: HasKind + Error + 'static>(error: &(dyn Error + 'static)) -> Option<Kind> {
        error.downcast_ref().map(T::kind)
    }
    let types = [
        of::<DataError>,
        of::<DiskError>,
        of::<LogError>,
        of::<StoreError>,
        of::<StateError>,
        of::<CosignError>,
        of::<io::Error>,
    ];
    let kind = types.iter().find_map(|of| of(error));
    kind.unwrap_or(Kind::Other)
}

trait HasKind {
    fn kind(&self) -> Kind;
}

impl HasKind for DataError {
    fn kind(&self) -> Kind {
        match self {
            Self::Rules(error) => error.kind(),
            Self::Cosign(error) => error.kind(),
            Self::Log(error) => error.kind(),
            Self::Guard(error) => error.kind(),
            Self::Disk(error) => error.kind(),
            Self::Store(error) => error.kind(),
            Self::State(error) => error.kind(),
            Self::Io(error) => HasKind::kind(error),
            Self::Invalid(_) => Kind::Damage,
            Self::Unsuitable(_) => Kind::Other,
        }
    }
}

impl HasKind for io::Error {
    fn kind(&self) -> Kind {
        let kind = io::Error::kind(self);
        if kind == io::ErrorKind::InvalidData {
            Kind::Damage
        } else if [io::ErrorKind::StorageFull, io::ErrorKind::QuotaExceeded].contains(&kind) {
            Kind::DiskFull
        } else {
            self.get_ref().map_or(Kind::Other, |inner| kind_of(inner))
        }
    }
}

impl HasKind for DiskError {
    fn kind(&self) -> Kind {
        match self {
            Self::Corrupt { .. } => Kind::Damage,
            Self::Full { .. } => Kind::DiskFull,
            Self::Latched { first } if first.kind() == Kind::DiskFull => Kind::DiskFull,
            Self::Io { .. }
            | Self::Latched { .. }
            | Self::InUse { .. }
            | Self::Unsupported { .. } => Kind::Other,
        }
    }
}

impl HasKind for LogError {
    fn kind(&self) -> Kind {
        match self {
            Self::Disk(error) => error.kind(),
            Self::Damaged { .. } | Self::LostTail { .. } | Self::NoTailMarker { .. } => {
                Kind::Damage
            }
            // The caller has asked for the wrong index.
            Self::Gap { .. } | Self::Purged { .. } => Kind::Other,
        }
    }
}

impl HasKind for GuardError {
    fn kind(&self) -> Kind {
        match self {
            Self::Log(error) => error.kind(),
            Self::Conflict { .. } | Self::Below { .. } | Self::NotDescendant { .. } => Kind::Other,
        }
    }
}

impl HasKind for StoreError {
    fn kind(&self) -> Kind {
        match self {
            Self::Disk(error) => error.kind(),
            Self::Corrupt { .. } => Kind::Damage,
            Self::OtherLedger { .. } | Self::ForeignKey { .. } => Kind::Other,
        }
    }
}

impl HasKind for StateError {
    fn kind(&self) -> Kind {
        match self {
            Self::Corrupt { .. } => Kind::Damage,
            Self::Io(_) => Kind::Other,
        }
    }
}

impl HasKind for ApplyError {
    fn kind(&self) -> Kind {
        match self {
            Self::State(error) => error.kind(),
            Self::NoGenesis
            | Self::RulesVersion { .. }
            | Self::Restart(_)
            | Self::CertifiedOtherwise { .. } => Kind::Other,
        }
    }
}

impl HasKind for CosignError {
    fn kind(&self) -> Kind {
        match self {
            Self::Log(error) => error.kind(),
            Self::Guard(error) => error.kind(),
            Self::State(error) => error.kind(),
            Self::Store(error) => error.kind(),
            // Such data are evidence, and have to be kept.
            Self::Contradiction { .. }
            | Self::Diverged { .. }
            | Self::Older { .. }
            | Self::ResumedOnCopy { .. } => Kind::Other,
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
    fn a_full_disk_is_known_by_its_type_also_after_the_latch() {
        let detail = "the disk is full".to_owned();
        let (doing, full) = (
            "",
            DiskError::Full {
                detail: String::new(),
            },
        );
        for (first, expected) in [(full, true), (DiskError::Io { doing, detail }, false)] {
            let latched = DiskError::Latched {
                first: first.clone().into(),
            };
            for error in [first, latched] {
                let cosign = CosignError::Guard(GuardError::Log(error.clone().into()));
                assert_eq!(is_disk_full(&cosign), expected);
                let store = DataError::Store(error.into());
                assert_eq!(store.stop_cause() == StopCause::DiskFull, expected);
                assert_eq!(is_disk_full(&io::Error::from(store)), expected);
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
