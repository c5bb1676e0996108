//! Keeps a leader from sending erased bodies to a node that is behind.
//!
//! Until an erasure is finished, the Raft log and the snapshots have its bodies. A node that needs them
//! waits, and the erasure is finished at once. That takes a new certificate, for which the ledger may need
//! this very node. So if the ledger is stalled, the node receives the bodies, and erases them itself.

use std::sync::Arc;
use std::time::Duration;

use cairn_ledger::apps::health_codes::code::erasures;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_proto::v1;
use cairn_storage::StateStore;
use openraft::EntryPayload;
use openraft::errors::Unreachable;
use openraft::raft::AppendEntriesRequest;
use prost::Message as _;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::network::Clock;
use crate::peers::log_throttle::{LogThrottle, ProblemKind};
use crate::snapshot::Snapshots;
use crate::snapshot::erasures::ErasureStep;
use crate::types::{Entry, Types};

/// Without a certificate for this time, the ledger counts as stalled. Members renew theirs every 3 s.
const STALLED_AFTER: Duration = Duration::from_secs(15);

/// Decides whether entries or a snapshot may be sent.
pub(crate) struct ErasureGuard {
    pub(crate) snapshots: Arc<Snapshots>,
    pub(crate) store: Arc<StateStore>,
    pub(crate) certified: watch::Receiver<Option<Arc<CertifiedCheckpoint>>>,
    pub(crate) clock: Arc<dyn Clock>,
    /// Right after the start of a node, its certificate is old although the ledger runs.
    pub(crate) started: Instant,
    pub(crate) log_throttle: LogThrottle,
}

impl ErasureGuard {
    /// Removes the entries up to the last one with an erased body from an append, and returns whether there were
    /// any. The node often has them, because a new leader searches for its position with entries from the middle of
    /// the log. If it reports a conflict instead, call [`Self::pause`].
    pub(crate) fn skip_erased(
        &self,
        request: &mut AppendEntriesRequest<Types>,
        is_connected: bool,
    ) -> bool {
        let Some(erasure) = self.snapshots.erasures.newest_up_to(u64::MAX) else {
            return false;
        };
        let is_erased = |entry: &Entry| {
            entry.log_id.index < erasure.raft_index && has_erased_body(&self.store, entry)
        };
        let Some(last) = request.entries.iter().rposition(is_erased) else {
            return false;
        };
        if is_connected && self.ledger_stands_still() {
            self.snapshots.erasures.request();
            return false;
        }
        request.prev_log_id = Some(request.entries[last].log_id);
        request.entries.drain(..=last);
        true
    }

    /// Fails if a snapshot or a view may have an erased body. It has none of the erasures up to the height `compacted`.
    pub(crate) fn check_state(&self, to: u64, compacted: u64) -> Result<(), Unreachable<Types>> {
        let erasure = self.snapshots.erasures.newest_up_to(u64::MAX);
        if erasure.is_none_or(|erasure| compacted >= erasure.height) {
            return Ok(());
        }
        if !self.ledger_stands_still() {
            return Err(self.pause(to));
        }
        self.snapshots.erasures.request();
        Ok(())
    }

    /// Begins the removal now, because `member` needs what has erased bodies. Returns the error for Raft.
    pub(crate) fn pause(&self, member: u64) -> Unreachable<Types> {
        const PAUSED: &str =
            "replication to a member is paused until this node has removed erased bodies";
        self.snapshots.erasures.request();
        if self
            .log_throttle
            .record(member, ProblemKind::Paused)
            .is_some()
        {
            tracing::warn!(member, "{PAUSED}");
        }
        Unreachable::from_string(PAUSED)
    }

    fn ledger_stands_still(&self) -> bool {
        let certified = self.certified.borrow();
        let as_of_ms = certified
            .as_ref()
            .map_or(0, |newest| newest.latest_as_of_ms());
        let age = Duration::from_millis(self.clock.now_ms().saturating_sub(as_of_ms));
        // A policy may be satisfied by fewer members than Raft needs, who then renew the old certificate.
        let awaited = self.snapshots.erasures.time_at(ErasureStep::Snapshot);
        age.min(self.started.elapsed()).max(awaited) > STALLED_AFTER
    }
}

/// Whether a proposal has an erased body, or an erased value of a transaction. The position of the body's block is
/// not sufficient: after a change of leaders, an entry can be proposed twice.
pub(super) fn has_erased_body(store: &StateStore, entry: &Entry) -> bool {
    let EntryPayload::Normal(payload) = &entry.payload else {
        return false;
    };
    let proposal = v1::Proposal::decode(payload.0.clone()).unwrap_or_default();
    let mut entries = proposal.entries.iter();
    entries.any(|entry| !erasures::parts(store, entry).is_ok_and(|erased| erased.is_empty()))
}
