//! A node's status, for operators and metrics.

use std::time::Duration;

use cairn_ledger::governance::upgrade::RulesSchedule;
use cairn_proto::v1;

use crate::core::lag::Lag;
use crate::peers::key_proof::WrongSetting;
use crate::peers::quorum::{Cosigners, Quorum};
use crate::recovery::lost_disk::Recovery;
use crate::snapshot::erasures::PendingErasures;

/// One other member, as this node sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct PeerView {
    /// Its `raft_id`.
    pub raft_id: u64,
    /// Whether there is a connection to it.
    pub connected: bool,
    /// The height of the newest header that it cosigned, as far as this node knows.
    pub cosigned_height: u64,
    /// The first height at which it cosigned another header than this node's.
    pub disagrees_at: Option<u64>,
    /// How far its clock is ahead of this node's clock, in milliseconds, if it has sent its time.
    pub clock_ahead_ms: Option<i64>,
    /// The round trip to it, if it ever answered.
    pub round_trip: Option<Duration>,
    /// Why it does not take part in consensus although it is connected.
    pub takes_no_part: Option<String>,
}

/// A node's status.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct CoreStatus {
    /// This member's `raft_id`.
    pub raft_id: u64,
    /// "leader", "follower", "candidate", "learner" or "shutdown". "asking": the node does not take
    /// part yet, because too few others have answered its rollback check.
    pub raft_state: &'static str,
    /// Raft's term.
    pub term: u64,
    /// How many members answer. `None`: the cluster is not formed yet, or the node has just started.
    pub quorum: Option<Quorum>,
    /// Who can cosign. `None`: this node is no member.
    pub cosigners: Option<Cosigners>,
    /// The members that the rollback check still waits for.
    pub unanswered: Vec<u64>,
    /// Whether [`Core::resume`](crate::Core::resume) would let this node take part now.
    pub can_resume: bool,
    /// What this node waits for, while it recovers from a lost disk.
    pub recovery: Option<Recovery>,
    /// How far a snapshot is received or verified, in words.
    pub transfer: Option<String>,
    /// How often a voter has lost acknowledged entries while this node led.
    pub log_reversions: u64,
    /// How often a leader has left out an entry that this node checked and forwarded, until this
    /// node's timeout.
    pub leader_omissions: u64,
    /// Whether this node lacks blocks that others have.
    pub lag: Lag,
    /// The `raft_id` of the leader, if known. `None` as long as too few members answer.
    pub leader: Option<u64>,
    /// The last index in the Raft log.
    pub last_log_index: Option<u64>,
    /// The height of the newest block that was applied here.
    pub applied_height: u64,
    /// The height of the newest certified checkpoint.
    pub certified_height: Option<u64>,
    /// Bytes of the proposals above that checkpoint.
    pub uncertified_bytes: u64,
    /// How long the node has waited for the next certificate, if there are blocks without one.
    pub uncertified_for: Option<Duration>,
    /// Entries in this node's queue, if it leads.
    pub queued_entries: u64,
    /// Entries that were submitted to this node and have no outcome yet.
    pub pending_entries: u64,
    /// How long the oldest of these entries has waited.
    pub oldest_pending: Option<Duration>,
    /// The other members.
    pub peers: Vec<PeerView>,
    /// The new nodes of the prepared change of members, if there is one.
    pub prepared: Option<Vec<v1::PreparedNode>>,
    /// The setting of this node that differs from the member set, and the `raft_id` in that set.
    pub wrong_setting: Option<(WrongSetting, u64)>,
    /// The longest round trip to another member that the timing settings allow.
    pub longest_round_trip: Duration,
    /// How many cosignatures contradicted this node's headers. More than 0 is an alarm.
    pub conflicts: u64,
    /// How many proofs this node has stored that a present member's key signed two headers for one height.
    pub equivocations: u64,
    /// A description of the leader that sent members different logs, if one did. This is an alarm.
    pub log_fork: Option<String>,
    /// The ledger's current and coming rules.
    pub rules: RulesSchedule,
    /// The erasures whose bodies may still be in this node's files.
    pub erasures: PendingErasures,
    /// Why this node stopped taking part, if it did.
    pub stopped: Option<String>,
}

impl CoreStatus {
    /// How far this node's clock is ahead of the others, in milliseconds: the median. `None`: no
    /// other member has sent its time.
    pub fn clock_ahead_ms(&self) -> Option<i64> {
        let theirs = self.peers.iter().filter_map(|peer| peer.clock_ahead_ms);
        let mut ahead: Vec<i64> = theirs.map(i64::saturating_neg).collect();
        ahead.sort_unstable();
        ahead.get(ahead.len() / 2).copied()
    }
}
