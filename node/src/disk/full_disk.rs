//! Recognises a full disk, and waits until it has space again.
//!
//! After a failed write the databases accept no more, because nobody knows what reached the disk. They
//! have to be opened again, so the node then restarts itself.

use std::path::Path;
use std::time::Duration;

use cairn_storage::DISK_FULL;
use indicatif::HumanBytes;

use crate::disk;

/// The free space needed to resume: what the Raft log and snapshots may need at short notice. With
/// less, the node would soon stop again.
const MIN_FREE_BYTES: u64 = 256 << 20;
/// The interval at which the free space is polled.
const POLL_INTERVAL: Duration = Duration::from_secs(5);

/// Whether a full disk is the reason why a node stopped or did not start. Only the text shows that, because
/// openraft and `StateError` keep nothing else of a disk's error.
pub fn is_cause(reason: &str) -> bool {
    reason.contains(DISK_FULL)
}

/// Whether the data folder is known to have too little space for a node to resume.
pub fn lacks_space(data: &Path) -> bool {
    disk::free(data).is_ok_and(|free| free < MIN_FREE_BYTES)
}

/// Waits until there is space for the data folder.
pub async fn wait_for_space(data: &Path) {
    let at = data.display();
    let enough = HumanBytes(MIN_FREE_BYTES);
    tracing::error!(
        "{DISK_FULL}: free some space on the disk of {at}; this node resumes automatically as soon as {enough} are free"
    );
    loop {
        // Sleeps even if there seems to be space, because a disk quota may be used up.
        tokio::time::sleep(POLL_INTERVAL).await;
        if disk::free(data).unwrap_or(0) >= MIN_FREE_BYTES {
            break;
        }
    }
    tracing::info!("there is space on the disk again: restarting");
}

#[cfg(test)]
mod tests {
    use cairn_storage::DiskError;

    use super::*;

    #[test]
    fn a_full_disk_is_recognised_in_whatever_stopped_the_node() {
        let full = DiskError::Full {
            detail: "No space left on device".to_owned(),
        };
        let latched = DiskError::Latched {
            first: full.to_string(),
        };
        assert!(is_cause(&format!("when Write Logs: {full}")));
        assert!(is_cause(&latched.to_string()));
        let failed = DiskError::Io {
            doing: "a write",
            detail: "Input/output error".to_owned(),
        };
        assert!(!is_cause(&failed.to_string()));
    }
}
