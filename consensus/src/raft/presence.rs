//! Which nodes run, and which have caught up, as the leader sees them.

use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::Instant as _;
use openraft::async_runtime::watch::WatchReceiver as _;

use crate::network::Network;
use crate::peers::links::Links;
use crate::raft::handle::RaftHandle;

/// A node has caught up if it lacks fewer log entries than this. It gets the rest in one append.
const CAUGHT_UP_WITHIN: u64 = 64;
/// And if it has acknowledged a message of the leader within this time.
const ACKNOWLEDGED_WITHIN: Duration = Duration::from_secs(3);

/// The leader's view of the other nodes.
#[derive(Clone)]
pub(crate) struct Presence {
    pub(crate) me: u64,
    pub(crate) raft: RaftHandle,
    pub(crate) network: Arc<dyn Network>,
    pub(crate) links: Arc<Links>,
}

impl Presence {
    /// Whether a member is connected and takes part. It may lack blocks.
    pub(crate) fn runs(&self, id: u64) -> bool {
        id == self.me || self.network.connected(id) && !self.links.is_silent(id, true)
    }

    /// Whether a node is a voter in Raft's newest configuration.
    pub(crate) fn votes(&self, id: u64) -> bool {
        let configuration = self
            .raft
            .metrics()
            .borrow_watched()
            .membership_config
            .clone();
        configuration.voter_ids().any(|voter| voter == id)
    }

    /// Whether a voter or a learner follows this leader, and has almost all of its log.
    pub(crate) fn has_caught_up(&self, id: u64) -> bool {
        let progress = || {
            let metrics = self.raft.metrics();
            let metrics = metrics.borrow_watched();
            let matched = (*metrics.replication.as_ref()?.get(&id)?)?;
            let acknowledged = metrics.heartbeat.as_ref()?.get(&id)?.as_ref()?.elapsed();
            Some((
                metrics.last_log_index?.saturating_sub(matched.index),
                acknowledged,
            ))
        };
        let follows = |(missing, ago)| missing < CAUGHT_UP_WITHIN && ago < ACKNOWLEDGED_WITHIN;
        id == self.me || self.network.connected(id) && progress().is_some_and(follows)
    }
}
