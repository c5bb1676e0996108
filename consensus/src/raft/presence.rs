//! Which nodes run, with which keys, and which have caught up, as the leader sees them. This collects
//! the evidence, and `peers::liveness` judges it.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use cairn_ledger::chain::Chain;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use openraft::async_runtime::Instant as _;
use openraft::async_runtime::watch::WatchReceiver as _;
use tokio::time::Instant;

use crate::locked;
use crate::network::Network;
use crate::peers::deposed::Deposed;
use crate::peers::key_proof;
use crate::peers::links::Links;
use crate::peers::liveness::{Evidence, Liveness, Purpose};
use crate::pending::queue::Queue;
use crate::raft::handle::RaftHandle;

/// A node has caught up if it lacks fewer log entries than this. It gets the rest in one append.
const CAUGHT_UP_WITHIN: u64 = 64;

/// The leader's view of the other nodes.
#[derive(Clone)]
pub(crate) struct Presence {
    pub(crate) me: u64,
    pub(crate) chain: Arc<Chain>,
    pub(crate) own_keys: v1::KeyProof,
    pub(crate) raft: RaftHandle,
    pub(crate) network: Arc<dyn Network>,
    pub(crate) links: Arc<Links>,
    pub(crate) deposed: Arc<Deposed>,
    /// Knows for how long this node has led.
    pub(crate) queue: Arc<Queue>,
    /// When recent changes of members first arrived, by their ids.
    pub(crate) arrivals: Arc<Mutex<BTreeMap<Hash, Instant>>>,
}

impl Presence {
    /// Whether a node has acknowledged a message that was sent after this entry arrived. A node without power
    /// closes no connection, so it seems to run for some seconds.
    pub(crate) fn has_answered_since(&self, entry: &Hash, id: u64) -> bool {
        let mut arrivals = locked(&self.arrivals);
        arrivals.retain(|_, at| at.elapsed() < 2 * self.links.limits.deadline());
        let waited = arrivals
            .entry(*entry)
            .or_insert_with(Instant::now)
            .elapsed();
        id == self.me || self.progress(id).is_some_and(|(_, ago)| ago < waited)
    }

    /// Whether a member is connected and takes part with the right keys. It may lack blocks.
    pub(crate) fn runs(&self, member: &v1::Member) -> Liveness {
        let id = member.raft_id;
        if self.has_keys_of(member) == Some(false) {
            return Liveness::Down;
        }
        if id == self.me {
            return Liveness::Up;
        }
        let evidence = self.links.evidence(id, self.network.connected(id));
        match self.links.limits.liveness(Purpose::Change, evidence) {
            // A leader that does not cosign has only Raft's acknowledgements.
            Liveness::Unknown => self.follows(id, Purpose::Change, u64::MAX),
            known => known,
        }
    }

    /// Whether the new node of a prepared change has caught up, and has proved its keys.
    pub(crate) fn is_prepared(&self, member: &v1::Member) -> Liveness {
        let keys = match self.has_keys_of(member) {
            Some(true) => Liveness::Up,
            Some(false) => Liveness::Down,
            None => self.as_leader(member.raft_id, Purpose::Change, None),
        };
        keys.min(self.caught_up(member.raft_id))
    }

    /// Whether the node of `member` has proved its keys and its `raft_id`. `None`: it does not respond, or
    /// sends no proof.
    pub(crate) fn has_keys_of(&self, member: &v1::Member) -> Option<bool> {
        let proof = match member.raft_id == self.me {
            true => self.own_keys.clone(),
            false => self.links.keys(member.raft_id)?,
        };
        Some(key_proof::proves(&self.chain, &proof, member))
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
    pub(crate) fn caught_up(&self, id: u64) -> Liveness {
        self.follows(id, Purpose::Change, CAUGHT_UP_WITHIN)
    }

    /// Whether a node answers this leader soon enough to be handed leadership.
    pub(crate) fn can_lead(&self, id: u64) -> Liveness {
        self.follows(id, Purpose::Transfer, u64::MAX)
    }

    /// Whether a node acknowledges this leader's messages, and lacks fewer than `within` entries.
    fn follows(&self, id: u64, purpose: Purpose, within: u64) -> Liveness {
        if id == self.me {
            return Liveness::Up;
        }
        let progress = self.progress(id).filter(|(missing, _)| *missing < within);
        self.as_leader(id, purpose, progress.map(|(_, ago)| ago))
    }

    fn as_leader(&self, id: u64, purpose: Purpose, silent_for: Option<Duration>) -> Liveness {
        let evidence = Evidence {
            connected: self.network.connected(id),
            silent_for,
            watched_for: self.queue.open_time(),
        };
        self.links.limits.liveness(purpose, evidence)
    }

    /// Whether this leader has applied all entries of earlier leaders.
    pub(crate) fn has_applied_earlier_terms(&self) -> bool {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics
            .last_applied
            .is_some_and(|id| *id.leader_id == metrics.current_term)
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
