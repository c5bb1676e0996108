//! Heartbeats: a leader sends one to all followers every [`Timing::heartbeat`](crate::Timing).
//!
//! openraft uses one setting for the interval of heartbeats and for the deadline of their answers.
//! It is set to the deadline (`raft::timing`), so that a leader keeps its lease over a slow link. The
//! interval is implemented here.

use std::time::Duration;

use openraft::async_runtime::watch::WatchReceiver as _;
use tokio::sync::watch;

use crate::raft::handle::{Leadership, RaftHandle};

/// Sends heartbeats while this node leads, until Raft ends.
pub(crate) async fn run(
    raft: RaftHandle,
    every: Duration,
    mut leadership: watch::Receiver<Leadership>,
) {
    while leadership.wait_for(|now| now.leading).await.is_ok() {
        if has_committed(&raft) && raft.trigger().heartbeat().await.is_err() {
            return;
        }
        tokio::time::sleep(every).await;
    }
}

/// Whether this leader has committed and applied an entry of its own term.
///
/// A heartbeat contains the commit index. Until then, it is the one that the previous leader sent:
/// a malicious leader's false index would reach members that never followed it. Until the first
/// commit, the first entry of the term keeps the followers from electing another leader.
fn has_committed(raft: &RaftHandle) -> bool {
    let metrics = raft.metrics();
    let metrics = metrics.borrow_watched();
    let applied = metrics.last_applied;
    applied.is_some_and(|id| *id.leader_id == metrics.current_term)
}
