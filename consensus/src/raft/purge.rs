//! Keeps the Raft log short: it is purged below the older of the two certified snapshots.

use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver as _;
use tokio::sync::watch;

use crate::raft::handle::RaftHandle;
use crate::snapshot::Snapshots;
use crate::threads::{Io, run_blocking};
use crate::types::LogId;

/// How long to wait for the end of a purge, which is only logged.
const PURGE_TIMEOUT: Duration = Duration::from_secs(5);

/// After each certificate, updates the snapshots, informs Raft of them, and purges its log.
pub(crate) async fn run(
    snapshots: Arc<Snapshots>,
    raft: RaftHandle,
    mut certified: watch::Receiver<Option<Arc<cairn_ledger::checkpoint::CertifiedCheckpoint>>>,
    io: Io,
    failed: watch::Sender<Option<String>>,
) {
    loop {
        tokio::select! {
            biased;
            changed = certified.changed() => if changed.is_err() { return },
            () = snapshots.made.notified() => {}
        }
        let settled = snapshots.clone();
        let result = match run_blocking(io, move || settled.settle()).await {
            Ok(None) => continue,
            Ok(Some(upto)) => purge(&snapshots, &raft, upto).await,
            Err(error) => Err(error.to_string()),
        };
        if let Err(error) = result {
            tracing::error!(%error, "snapshots of the state cannot be kept; this node stops");
            failed.send_replace(Some(error));
            return;
        }
    }
}

async fn purge(snapshots: &Snapshots, raft: &RaftHandle, upto: u64) -> Result<(), String> {
    let fatal = |error: openraft::errors::Fatal<crate::types::Types>| error.to_string();
    let covers = |last: Option<LogId>| last.is_some_and(|last| last.index >= upto);
    let mut metrics = raft.metrics();
    if covers(metrics.borrow_watched().purged) {
        return Ok(());
    }
    raft.trigger().snapshot().await.map_err(fatal)?;
    // Raft purges only what its newest snapshot covers, and is informed of the new one
    // asynchronously.
    while !covers(metrics.borrow_watched().snapshot) {
        if metrics.changed().await.is_err() {
            return Ok(());
        }
    }
    raft.trigger().purge_log(upto).await.map_err(fatal)?;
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
