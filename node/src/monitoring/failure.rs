//! Finds the cause of a failed start, of a stop, and of a damaged file.

use std::io::ErrorKind;
use std::path::Path;

use cairn_consensus::{StartError, StopCause, is_damage, is_disk_full};
use cairn_files::folder_format::FormatError;
use cairn_keys::Unfit;
use cairn_proto::v1::GetNodeStatusResponse;
use cairn_storage::{DiskError, LogError, StoreError};

use crate::cause::{Cause, Diagnosed};
use crate::config::keys::KeyError;
use crate::config::setup::KeyRefusal;
use crate::config::{Config, Role};
use crate::disk::data_folder::DataError;
use crate::peers::PeersError;

/// The cause of an error of the start or of its checks, if its type shows one.
pub fn of_error(error: &anyhow::Error, config: &Config) -> Option<Cause> {
    if let Some(diagnosed) = error.downcast_ref::<Diagnosed>() {
        Some(diagnosed.cause)
    } else if error.chain().any(is_disk_full) {
        Some(Cause::DiskFull)
    } else if let Some(error) = error.downcast_ref() {
        Some(of_key_file(error))
    } else if let Some(error) = error.downcast_ref() {
        Some(of_keys(error))
    } else if let Some(error) = error.downcast_ref() {
        Some(of_folder(error))
    } else if let Some(error) = error.downcast_ref() {
        of_start(error)
    } else if let Some(PeersError::UnknownPeer(_) | PeersError::NoAddress { .. }) =
        error.downcast_ref()
    {
        Some(Cause::Settings)
    } else if let Some(StoreError::OtherLedger { .. }) = error.downcast_ref() {
        Some(Cause::OtherFolder)
    } else if !error.chain().any(is_damage) {
        None
    } else if let Role::Replica(_) = config.role {
        Some(Cause::CopyDamaged)
    } else if let Some(DiskError::Corrupt { place, .. }) = error.downcast_ref() {
        Some(of_damaged_file(Path::new(place), &config.data))
    } else if error.is::<LogError>() {
        Some(Cause::LogDamaged)
    } else {
        Some(Cause::StateDamaged)
    }
}

fn of_key_file(error: &KeyError) -> Cause {
    match error {
        KeyError::Unfit { unfit, .. } => match unfit {
            Unfit::Owner { me: 0, .. } => Cause::WrongUser,
            Unfit::Owner { .. } | Unfit::Mode { .. } => Cause::KeyAccess,
            _ => Cause::KeyFile,
        },
        KeyError::Read { error, .. } if error.kind() == ErrorKind::PermissionDenied => {
            Cause::KeyAccess
        }
        KeyError::Read { .. } | KeyError::Purpose { .. } => Cause::KeyFile,
    }
}

fn of_keys(error: &KeyRefusal) -> Cause {
    match error {
        KeyRefusal::Replaced { .. } => Cause::KeysReplaced,
        KeyRefusal::Removed { .. } => Cause::Removed,
        KeyRefusal::OfOtherMember { .. } | KeyRefusal::NotListed { .. } => Cause::WrongKeys,
    }
}

fn of_folder(error: &DataError) -> Cause {
    match error {
        DataError::InUse { .. } => Cause::FolderInUse,
        DataError::Foreign { .. } => Cause::OtherFolder,
        DataError::Format(FormatError::Newer { .. }) => Cause::UpgradeNeeded,
        DataError::Format(FormatError::Damaged(_)) => Cause::FileDamaged,
        DataError::Io { error, .. } if is_disk_full(error) => Cause::DiskFull,
        DataError::Format(_) | DataError::Io { .. } => Cause::FolderUnusable,
    }
}

fn of_start(error: &StartError) -> Option<Cause> {
    Some(match error {
        StartError::NotAMember { .. } | StartError::WrongKey { .. } => Cause::WrongKeys,
        StartError::Removed { .. } => Cause::Removed,
        StartError::KeysReplaced { .. } => Cause::KeysReplaced,
        StartError::OtherNode { .. } | StartError::Store(StoreError::OtherLedger { .. }) => {
            Cause::OtherFolder
        }
        StartError::BlocksTooLarge { .. } => Cause::Genesis,
        StartError::Timing(_) => Cause::Settings,
        StartError::StateBehindLog { .. } => Cause::StateMissing,
        StartError::DamagedState(_) => Cause::StateDamaged,
        StartError::Log(error) if is_damage(error) => Cause::LogDamaged,
        error => of_stop_cause(error.cause()?),
    })
}

/// Why the member with this status has stopped taking part.
pub fn of_stop(cause: StopCause, status: &GetNodeStatusResponse) -> Cause {
    let needs_other_rules = status.next_rules_version > status.newest_known_rules
        && status.applied_height + 1 >= status.next_rules_height;
    match cause {
        StopCause::Apply if needs_other_rules => Cause::UpgradeNeeded,
        cause => of_stop_cause(cause),
    }
}

fn of_stop_cause(cause: StopCause) -> Cause {
    match cause {
        StopCause::Storage | StopCause::Apply => Cause::StorageFailed,
        StopCause::DiskFull => Cause::DiskFull,
        StopCause::Diverged | StopCause::ResumedOnCopy => Cause::TwoHistories,
        StopCause::RolledBack => Cause::DataLost,
        StopCause::WrongRaftId => Cause::WrongRaftId,
        StopCause::RecoveryRefused => Cause::RecoveryRefused,
        StopCause::ShutDown => Cause::Failed,
        StopCause::Panic => Cause::Panic,
    }
}

/// What is lost with a damaged file in the folder `data`.
pub fn of_damaged_file(path: &Path, data: &Path) -> Cause {
    let is_in = |part| path.starts_with(data.join(part));
    if is_in("raft") {
        Cause::LogDamaged
    } else if is_in("ledger") {
        Cause::StateDamaged
    } else if is_in("index") || is_in("map") {
        Cause::CopyDamaged
    } else {
        Cause::StorageFailed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_block_that_cannot_be_applied_has_the_cause_that_decides_about_the_remedy() {
        let cause = |reason: &str, applied_height| {
            let status = GetNodeStatusResponse {
                stopped: reason.to_owned(),
                applied_height,
                next_rules_height: 10,
                next_rules_version: 9,
                newest_known_rules: 8,
                ..Default::default()
            };
            of_stop(StopCause::Apply, &status)
        };
        assert_eq!(cause("a read failed", 8), Cause::StorageFailed);
        assert_eq!(cause("other rules", 9), Cause::UpgradeNeeded);
    }
}
