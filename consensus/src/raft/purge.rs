//! Keeps the Raft log short: it is purged below the older of the two certified snapshots.

use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::errors::Fatal;
use tokio::sync::watch;

use crate::raft::handle::RaftHandle;
use crate::snapshot::Snapshots;
use crate::stop::{StopCause, StopSignal};
use crate::threads::{Io, run_blocking};
use crate::types::{LogId, Types};

/// How long to wait for the end of a purge, which is only logged.
const PURGE_TIMEOUT: Duration = Duration::from_secs(5);

/// After each certificate, updates the snapshots, informs Raft of them, and purges its log.
pub(crate) async fn run(
    snapshots: Arc<Snapshots>,
    raft: RaftHandle,
    mut certified: watch::Receiver<Option<Arc<cairn_ledger::checkpoint::CertifiedCheckpoint>>>,
    io: Io,
    failed: StopSignal,
) {
    loop {
        tokio::select! {
            biased;
            changed = certified.changed() => if changed.is_err() { return },
            () = snapshots.made.notified() => {}
        }
        let settled = snapshots.clone();
        match run_blocking(io, move || settled.settle()).await {
            Ok(None) => {}
            // If Raft has ended, this is reported elsewhere.
            Ok(Some(upto)) => drop(purge(&snapshots, &raft, upto).await),
            Err(error) => {
                tracing::error!(%error, "snapshots of the state cannot be stored; this node stops");
                return failed.stop(StopCause::Storage, error);
            }
        }
    }
}

/// Purges the log up to an index that the newest snapshot covers.
pub(crate) async fn purge(
    snapshots: &Snapshots,
    raft: &RaftHandle,
    upto: u64,
) -> Result<(), Fatal<Types>> {
    let covers = |last: Option<LogId>| last.is_some_and(|last| last.index >= upto);
    let mut metrics = raft.metrics();
    if covers(metrics.borrow_watched().purged) {
        return Ok(());
    }
    raft.trigger().snapshot().await?;
    // Raft purges only what its newest snapshot covers, and is informed of the new one
    // asynchronously.
    while !covers(metrics.borrow_watched().snapshot) {
        if metrics.changed().await.is_err() {
            return Ok(());
        }
    }
    raft.trigger().purge_log(upto).await?;
    let purged = async {
        while !covers(metrics.borrow_watched().purged) {
            if metrics.changed().await.is_err() {
                return;
            }
        }
        tracing::info!(
            upto,
            snapshot = snapshots.newest_height(),
            "the Raft log is purged below the older snapshot"
        );
    };
    // If the leader is sending these entries to a member, they are purged afterwards.
    let _ = tokio::time::timeout(PURGE_TIMEOUT, purged).await;
    Ok(())
}
