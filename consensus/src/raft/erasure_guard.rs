//! Keeps a leader from sending erased bodies to a node that is behind.
//!
//! Until an erasure is finished, the Raft log and the snapshots have its bodies. A node that needs them
//! waits, and the erasure is finished at once. That takes a new certificate, for which the ledger may need
//! this very node. So if the ledger is stalled, the node receives the bodies, and erases them itself.

use std::sync::Arc;
use std::time::Duration;

use cairn_ledger::checkpoint::CertifiedCheckpoint;
use cairn_ledger::code::erasures;
use cairn_proto::v1;
use cairn_storage::StateStore;
use openraft::EntryPayload;
use openraft::errors::Unreachable;
use prost::Message as _;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::network::Clock;
use crate::snapshot::erasures::ErasureStep;
use crate::snapshot::{Snapshots, StoredSnapshot};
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
}

impl ErasureGuard {
    /// Fails if one of these entries of the Raft log has an erased body. Raft's retries to a disconnected
    /// node do not bring the erasure forward.
    pub(crate) fn check_entries(
        &self,
        entries: &[Entry],
        is_connected: bool,
    ) -> Result<(), Unreachable<Types>> {
        let Some(erasure) = self.snapshots.erasures.newest_up_to(u64::MAX) else {
            return Ok(());
        };
        let is_earlier = |entry: &&Entry| entry.log_id.index < erasure.raft_index;
        let mut earlier = entries.iter().take_while(is_earlier);
        match earlier.any(|entry| has_erased_body(&self.store, entry)) {
            true if !is_connected => Err(Unreachable::from_string("not connected")),
            has_erased_body => self.hold_if(has_erased_body),
        }
    }

    /// Fails if this snapshot may have an erased body.
    pub(crate) fn check_snapshot(
        &self,
        snapshot: &StoredSnapshot,
    ) -> Result<(), Unreachable<Types>> {
        let erasure = self.snapshots.erasures.newest_up_to(u64::MAX);
        self.hold_if(erasure.is_some_and(|erasure| snapshot.compacted < erasure.height))
    }

    fn hold_if(&self, has_erased_body: bool) -> Result<(), Unreachable<Types>> {
        if !has_erased_body {
            return Ok(());
        }
        self.snapshots.erasures.request();
        match self.ledger_stands_still() {
            true => Ok(()),
            false => Err(Unreachable::from_string(
                "replication is paused until erased bodies are removed",
            )),
        }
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

/// The position of the body's block is not sufficient: after a change of leaders, an entry can be proposed
/// twice.
pub(super) fn has_erased_body(store: &StateStore, entry: &Entry) -> bool {
    let EntryPayload::Normal(payload) = &entry.payload else {
        return false;
    };
    let proposal = v1::Proposal::decode(payload.0.clone()).unwrap_or_default();
    let mut entries = proposal.entries.iter();
    entries.any(|entry| erasures::is_erased(store, &entry.envelope).unwrap_or(true))
}
