//! Limits the Raft log: what exceeds its size is purged, as far as the older of the two snapshots covers it.

use std::sync::Arc;
use std::time::Duration;

use cairn_storage::LogStore;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::errors::Fatal;
use tokio::sync::watch;

use crate::damage::DataError;
use crate::raft::handle::RaftHandle;
use crate::snapshot::Snapshots;
use crate::stop::StopSignal;
use crate::threads::{Io, run_blocking};
use crate::types::{LogId, Types};

/// How long to wait for the end of a purge, which is only logged.
const PURGE_TIMEOUT: Duration = Duration::from_secs(5);
/// The log shrinks to this fraction of the free space, so that it never fills a disk.
const FREE_SPACE_DIVISOR: u64 = 4;

/// After each certificate, updates the snapshots, informs Raft of them, and purges its log.
pub(crate) async fn run(
    snapshots: Arc<Snapshots>,
    log: Arc<LogStore>,
    raft: RaftHandle,
    mut certified: watch::Receiver<
        Option<Arc<cairn_ledger::data::checkpoint::CertifiedCheckpoint>>,
    >,
    io: Io,
    failed: StopSignal,
) {
    loop {
        tokio::select! {
            biased;
            changed = certified.changed() => if changed.is_err() { return },
            () = snapshots.made.notified() => {}
        }
        let (settled, log) = (snapshots.clone(), log.clone());
        match run_blocking(io, move || excess(&settled, &log)).await {
            Ok(None) => {}
            // If Raft has ended, this is reported elsewhere.
            Ok(Some(upto)) => drop(purge_now(&snapshots, &raft, upto).await),
            Err(error) => {
                tracing::error!(%error, "snapshots of the state cannot be stored; this node stops");
                return failed.stop_for(&error);
            }
        }
    }
}

/// Updates the snapshots. If there is a new one, returns the index up to which the log is not kept.
fn excess(snapshots: &Snapshots, log: &LogStore) -> Result<Option<u64>, DataError> {
    let Some(covered) = snapshots.settle()? else {
        return Ok(None);
    };
    let free = snapshots.versions().free_bytes()?;
    if snapshots.is_repairing() {
        // A repair replays the log. It has to begin again only if the log would otherwise fill the disk.
        let excess = log.before_newest(free / FREE_SPACE_DIVISOR);
        let is_due = log.first_index().is_some_and(|first| first < excess);
        return Ok(is_due.then_some(excess.min(covered)));
    }
    let excess = log.before_newest(snapshots.rules.log_bytes.min(free / FREE_SPACE_DIVISOR));
    // The first entries always go, so that an empty node gets a snapshot, which is many times faster.
    Ok(Some(excess.max(1).min(covered)))
}

/// Purges the log up to an index that the newest snapshot covers, unless a repair will replay it.
pub(crate) async fn purge(
    snapshots: &Snapshots,
    raft: &RaftHandle,
    upto: u64,
) -> Result<(), Fatal<Types>> {
    match snapshots.is_repairing() {
        true => Ok(()),
        false => purge_now(snapshots, raft, upto).await,
    }
}

async fn purge_now(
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
    let index = {
        let now = metrics.borrow_watched();
        let covered = now.snapshot.map_or(upto, |last| last.index);
        snapshots.index_to_purge(upto, covered, now.state.is_leader())
    };
    raft.trigger().purge_log(index).await?;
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

/// Removes purged and truncated entries from the files, in parts, so that the node can stop in between.
pub(crate) async fn compact(log: &Arc<LogStore>, io: Io) -> Result<(), DataError> {
    let mut next = Some(0);
    while let Some(first) = next {
        let log = log.clone();
        next = run_blocking(io, move || log.compact_from(first).map_err(DataError::from)).await?;
    }
    Ok(())
}
