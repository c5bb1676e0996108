//! Tells damaged data from data that could not be checked. The advice for the first cannot be undone.

use std::error::Error;
use std::io;

use cairn_ledger::state::StateError;
use cairn_storage::{DiskError, LogError, StoreError};

use crate::cosign::CosignError;

/// An error that shows damaged data.
pub(crate) fn invalid_data(detail: impl ToString) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, detail.to_string())
}

/// Whether an error shows that data are damaged. An error that is not known here does not.
pub fn is_damage(error: &(dyn Error + 'static)) -> bool {
    if let Some(error) = error.downcast_ref::<io::Error>() {
        return error.kind() == io::ErrorKind::InvalidData
            || error.get_ref().is_some_and(|it| is_damage(it));
    }
    if let Some(StoreError::Disk(error)) = error.downcast_ref() {
        return is_damage(error);
    }
    if let Some(LogError::Disk(error)) = error.downcast_ref() {
        return is_damage(error);
    }
    match error.downcast_ref() {
        Some(CosignError::State(error)) => return is_damage(error),
        Some(CosignError::Store(error)) => return is_damage(error),
        _ => {}
    }
    error.is::<LogError>()
        || error.is::<StoreError>()
        || matches!(error.downcast_ref(), Some(DiskError::Corrupt { .. }))
        || matches!(error.downcast_ref(), Some(StateError::Corrupt { .. }))
        || error.source().is_some_and(is_damage)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::snapshot::error::SnapshotError;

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
            for wrapped in [
                io::Error::other(StateError::from(error.clone())),
                io::Error::other(StoreError::from(error.clone())),
                io::Error::other(cairn_storage::GuardError::Log(error.clone().into())),
                SnapshotError::State(error.clone().into()).into(),
                SnapshotError::Store(error.clone().into()).into(),
                SnapshotError::Disk(error.clone()).into(),
                io::Error::other(error),
            ] {
                assert_eq!(is_damage(&wrapped), expected, "{wrapped:?}");
            }
        }
    }
}
