//! Restarts a node automatically when its full disk has space again.
//!
//! After a failed write its databases accept no more, because nobody knows what reached the disk. They
//! have to be opened again, so the program re-executes itself. The process id stays the same, so a
//! supervisor notices nothing.

use std::convert::Infallible;
use std::os::unix::process::CommandExt as _;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

use anyhow::Context as _;
use cairn_storage::DISK_FULL;
use indicatif::HumanBytes;
use tokio::signal::unix::{SignalKind, signal};

use crate::disk;

/// The free space needed to resume: what the Raft log and snapshots may need at short notice. With
/// less, the node would soon stop again.
const MIN_FREE_BYTES: u64 = 256 << 20;
/// The interval at which the free space is polled.
const POLL_INTERVAL: Duration = Duration::from_secs(5);

/// Whether a full disk is the reason why a node stopped or did not start.
pub fn is_cause(reason: &str) -> bool {
    reason.contains(DISK_FULL)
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

/// Like [`wait_for_space`], for a node that did not start. Returns false if it was told to stop.
pub async fn wait_for_space_or_signal(data: &Path) -> anyhow::Result<bool> {
    let mut term = signal(SignalKind::terminate())?;
    let mut interrupt = signal(SignalKind::interrupt())?;
    Ok(tokio::select! {
        () = wait_for_space(data) => true,
        _ = term.recv() => false,
        _ = interrupt.recv() => false,
    })
}

/// Re-executes this program with the same arguments. Returns only if that fails.
pub fn restart_process() -> anyhow::Result<Infallible> {
    let mut args = std::env::args_os();
    // This is the running executable, even if an upgrade has replaced its file.
    let mut program = Command::new("/proc/self/exe");
    if let Some(name) = args.next() {
        program.arg0(name);
    }
    let error = program.args(args).exec();
    Err(error).context("this node could not restart itself: restart it")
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
