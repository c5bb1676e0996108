//! Hands leadership over, if a leader is about to stop or cannot lead (`step_down`).
//!
//! The leader informs all others, so that they do not reject its successor because they still
//! follow it, and votes for the successor itself. The successor needs the other votes as in any
//! election.

use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use openraft::ServerState;
use openraft::async_runtime::Instant as _;
use openraft::async_runtime::watch::WatchReceiver as _;
use tokio::time::Instant;

use crate::locked;
use crate::network::Network;
use crate::raft::handle::{RaftHandle, vote_for_nobody};

/// How long a member may take to become the leader when it is asked to: one round of votes.
const ATTEMPT_TIMEOUT: Duration = Duration::from_millis(1_000);
/// How long a leader that cannot lead tries to find a successor.
const STEP_DOWN_TIMEOUT: Duration = Duration::from_secs(2);
/// A member counts as responsive if it acknowledged a heartbeat sent within this time.
const RESPONSIVE_WITHIN: Duration = Duration::from_millis(1_500);

/// Hands this node's leadership over.
pub(crate) struct LeadershipTransfer {
    me: u64,
    raft: RaftHandle,
    network: Arc<dyn Network>,
    /// The member that this node last handed leadership to, and the term that it gave up.
    successor: Mutex<Option<(u64, u64)>>,
}

impl LeadershipTransfer {
    pub(crate) fn new(me: u64, raft: RaftHandle, network: Arc<dyn Network>) -> LeadershipTransfer {
        LeadershipTransfer {
            me,
            raft,
            network,
            successor: Mutex::default(),
        }
    }

    /// Whether this node asked `member` to lead in `term`. In later terms, that member is elected
    /// like any other.
    pub(crate) fn is_successor(&self, member: u64, term: u64) -> bool {
        let successor = *locked(&self.successor);
        successor.is_some_and(|(id, given_up)| id == member && term == given_up + 1)
    }

    /// Gives up leadership of `term`, because this node cannot lead: hands it over to `target` or,
    /// without one, to the best member. Returns false if Raft has ended.
    pub(crate) async fn step_down(&self, term: u64, target: Option<u64>) -> bool {
        match target {
            Some(target) => {
                // Under load, it lacks the newest entries when it is asked first, and does nothing.
                if !self.to(target).await {
                    self.to(target).await;
                }
            }
            None => self.to_best(STEP_DOWN_TIMEOUT).await,
        }
        // This has no effect if another member leads. Otherwise this node would keep a leadership
        // in which it can neither write nor ask for votes.
        vote_for_nobody(&self.raft, term + 1).await
    }

    /// If this node leads, hands leadership to the member that can take it soonest. Returns when
    /// another member leads, or when `timeout` has passed.
    pub(crate) async fn to_best(&self, timeout: Duration) {
        let deadline = Instant::now() + timeout;
        // If the target does not take over, it or another one is asked again.
        while Instant::now() < deadline
            && let Some(target) = self.best()
        {
            if self.to(target).await {
                return;
            }
        }
    }

    /// Hands leadership to `target`, and waits for one round of votes. Returns whether this node no
    /// longer leads.
    async fn to(&self, target: u64) -> bool {
        tracing::info!(to = target, "transferring leadership");
        let term = self.raft.metrics().borrow_watched().current_term;
        *locked(&self.successor) = Some((target, term));
        if self.raft.trigger().transfer_leader(target).await.is_err() {
            return true;
        }
        let mut metrics = self.raft.metrics();
        let moved = async {
            while metrics.borrow_watched().state == ServerState::Leader {
                if metrics.changed().await.is_err() {
                    return;
                }
            }
        };
        tokio::time::timeout(ATTEMPT_TIMEOUT, moved).await.is_ok()
    }

    /// The best successor: a connected voter that answers, and of these the one with the longest
    /// log. `None`: there is none, or this node does not lead.
    fn best(&self) -> Option<u64> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let voters: BTreeSet<u64> = metrics.membership_config.voter_ids().collect();
        let answers = |id: &u64| {
            let acknowledged = metrics.heartbeat.as_ref()?.get(id)?.as_ref()?;
            Some(acknowledged.elapsed() < RESPONSIVE_WITHIN)
        };
        // Only a leader has replication metrics.
        let others = metrics.replication.iter().flatten();
        others
            .filter(|(id, _)| voters.contains(id) && **id != self.me)
            .filter(|(id, _)| self.network.connected(**id))
            .max_by_key(|(id, matched)| (answers(id) == Some(true), **matched, Reverse(**id)))
            .map(|(id, _)| *id)
    }
}
