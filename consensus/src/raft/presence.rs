//! Which nodes run, with which keys, and which have caught up, as the leader sees them.

use std::sync::Arc;
use std::time::Duration;

use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use openraft::async_runtime::Instant as _;
use openraft::async_runtime::watch::WatchReceiver as _;

use crate::network::Network;
use crate::peers::key_proof;
use crate::peers::links::Links;
use crate::raft::handle::RaftHandle;

/// A node has caught up if it lacks fewer log entries than this. It gets the rest in one append.
const CAUGHT_UP_WITHIN: u64 = 64;
/// It must also have acknowledged a message from the leader within this time.
pub(crate) const ACKNOWLEDGED_WITHIN: Duration = Duration::from_secs(3);

/// The leader's view of the other nodes.
#[derive(Clone)]
pub(crate) struct Presence {
    pub(crate) me: u64,
    pub(crate) chain_id: Hash,
    pub(crate) own_keys: v1::KeyProof,
    pub(crate) raft: RaftHandle,
    pub(crate) network: Arc<dyn Network>,
    pub(crate) links: Arc<Links>,
}

impl Presence {
    /// Whether a member is connected and takes part with the right keys, as far as this node can know.
    /// It may lack blocks.
    pub(crate) fn runs(&self, member: &v1::Member) -> bool {
        let id = member.raft_id;
        (id == self.me || self.network.connected(id) && !self.links.is_silent(id, true))
            && self.has_keys_of(member) != Some(false)
    }

    /// Whether the node of `member` has proved its keys and its `raft_id`. `None`: it does not answer, or has
    /// an older version.
    pub(crate) fn has_keys_of(&self, member: &v1::Member) -> Option<bool> {
        let proof = match member.raft_id == self.me {
            true => self.own_keys.clone(),
            false => self.links.keys(member.raft_id)?,
        };
        Some(key_proof::proves(&self.chain_id, &proof, member))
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
        let follows = |(missing, ago)| missing < CAUGHT_UP_WITHIN && ago < ACKNOWLEDGED_WITHIN;
        id == self.me || self.network.connected(id) && self.progress(id).is_some_and(follows)
    }

    /// How many log entries a node lacks, and how long ago it acknowledged a message. Only a leader knows.
    pub(crate) fn progress(&self, id: u64) -> Option<(u64, Duration)> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let matched = (*metrics.replication.as_ref()?.get(&id)?)?;
        let acknowledged = metrics.heartbeat.as_ref()?.get(&id)?.as_ref()?.elapsed();
        let missing = metrics.last_log_index?.saturating_sub(matched.index);
        Some((missing, acknowledged))
    }
}
