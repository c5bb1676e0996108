//! Notices on the leader that a voter lacks entries that it has acknowledged.
//!
//! That is expected once while a member recovers from a lost disk. Otherwise its disk has lost synced
//! writes, or its machine was reset to an earlier state while it ran. Raft fills the log again in any case.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use openraft::LogIdOptionExt as _;
use openraft::async_runtime::watch::WatchReceiver as _;

use crate::peers::log_throttle::{LogThrottle, ProblemKind};
use crate::raft::handle::RaftHandle;

/// Logs reversions and adds them to `count`, until Raft ends.
pub(crate) async fn watch(raft: RaftHandle, count: Arc<AtomicU64>) {
    let (mut metrics, log_throttle) = (raft.metrics(), LogThrottle::default());
    // The term, and the acknowledged length of the log, by member.
    let mut known = BTreeMap::new();
    while metrics.changed().await.is_ok() {
        let metrics = metrics.borrow_watched();
        for (&member, matched) in metrics.replication.iter().flatten() {
            let entries = matched.next_index();
            if let Some((term, acknowledged)) =
                known.insert(member, (metrics.current_term, entries))
                && term == metrics.current_term
                && entries < acknowledged
                && metrics.membership_config.voter_ids().any(|id| id == member)
            {
                count.fetch_add(1, Ordering::Relaxed);
                if let Some(times) = log_throttle.record(member, ProblemKind::Reversion) {
                    tracing::warn!(
                        member,
                        acknowledged,
                        times,
                        "a voter has lost log entries that it acknowledged; unless it is recovering from a lost disk, have its operator check its disk"
                    );
                }
            }
        }
    }
}
