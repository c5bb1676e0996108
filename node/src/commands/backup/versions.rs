//! Whether a bucket keeps the backups, and whether deleted backups really disappear.
//!
//! A rule that expires or archives old objects hits the files that new backups reuse. A bucket with versioning only
//! hides a deleted file, with all its erased bodies, until a lifecycle rule expires that version.

use std::process::ExitCode;

use super::bucket_settings::{self, ReadError};
use super::manifest::Manifest;
use super::store::Store;
use crate::log;

/// `EX_CONFIG` of sysexits.h. The package's backup job is not retried after it.
const EXIT_NEEDS_RULE: u8 = 78;

/// The backup was made, but its bucket needs a change that no retry brings.
#[derive(Debug, thiserror::Error)]
pub enum UnsuitableBucket {
    #[error(
        "the backup was created, but the bucket's lifecycle rule {id:?} may delete or archive the files below {prefix}. \
         Older backups may already be incomplete, and every backup copies all files until you change the rule. Exclude \
         that prefix from the rule, and use --keep-days to delete old backups (docs/operate/backups.md, Back up to S3)"
    )]
    DangerousRule { id: String, prefix: String },
    #[error(
        "the backup was created, but old backups remain, and still contain all bodies: the bucket keeps the versions \
         of deleted files for ever. Add a lifecycle rule that expires all noncurrent versions below {prefix}, without \
         another condition or a number of versions to retain (docs/operate/backups.md, Buckets with versioning)"
    )]
    NoRule { prefix: String },
    #[error(
        "the backup was created, but old backups may remain, and still contain all bodies: the bucket keeps the \
         versions of deleted files, and its lifecycle rules cannot be read, because {0}. Allow \
         s3:GetLifecycleConfiguration. Alternatively, make sure that a rule expires noncurrent versions, and set \
         CAIRN_VERSIONS_EXPIRE_DAYS to that rule's number of days (docs/operate/backups.md, Buckets with versioning)"
    )]
    UnreadableRules(ReadError),
}

/// The exit code of a command that has failed with this error.
pub fn exit_code(error: &anyhow::Error) -> ExitCode {
    if error.is::<UnsuitableBucket>() {
        ExitCode::from(EXIT_NEEDS_RULE)
    } else {
        ExitCode::FAILURE
    }
}

/// Fails if a lifecycle rule endangers the stored files of `member`. Rules that cannot be read only cause a warning.
pub async fn check_files_are_kept(store: &Store, member: u64) -> Result<(), UnsuitableBucket> {
    let Some(bucket) = store.bucket() else {
        return Ok(());
    };
    let lifecycle = match bucket_settings::lifecycle(bucket).await {
        Ok(lifecycle) => lifecycle,
        Err(error) => {
            log::print_warning(&format!(
                "it is unknown whether a lifecycle rule of the bucket deletes or archives the files of backups, because \
                 the rules cannot be read: {error}"
            ));
            return Ok(());
        }
    };
    match lifecycle.dangerous_rule(&store.prefix_of_files(member)) {
        Some(id) => Err(UnsuitableBucket::DangerousRule {
            id: id.to_owned(),
            prefix: store.prefix(),
        }),
        None => Ok(()),
    }
}

/// The days for which the store keeps the deleted files of these `members`. `None`: it keeps none. Fails unless it is
/// known that they disappear. `confirmed_days` counts only if the rules cannot be read.
pub async fn expiry_days(
    store: &Store,
    new: &Manifest,
    members: impl Iterator<Item = u64>,
    confirmed_days: Option<u32>,
) -> anyhow::Result<Option<u32>> {
    let Some(bucket) = store.bucket() else {
        return Ok(None);
    };
    let is_versioned = match bucket_settings::is_versioned(bucket).await {
        Ok(is_versioned) => is_versioned,
        // This comes second, because a store without versioning may return version ids, too.
        Err(_) => store.has_version_id(new).await?,
    };
    if !is_versioned {
        return Ok(None);
    }
    let lifecycle = match bucket_settings::lifecycle(bucket).await {
        Ok(lifecycle) => lifecycle,
        Err(ReadError::Failed(error)) => {
            return Err(error.context(
                "the backup was created, but the bucket's lifecycle rules could not be read",
            ));
        }
        Err(error) => {
            return Ok(Some(
                confirmed_days.ok_or(UnsuitableBucket::UnreadableRules(error))?,
            ));
        }
    };
    let mut longest = 0;
    for member in members {
        let Some(days) = lifecycle.expiry_days(&store.prefix_of_files(member)) else {
            let prefix = store.prefix();
            return Err(UnsuitableBucket::NoRule { prefix }.into());
        };
        longest = longest.max(days);
    }
    Ok(Some(longest))
}
