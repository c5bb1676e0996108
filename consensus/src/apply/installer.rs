//! Installs a state from another member, after `snapshot::verify` has verified it.
//!
//! Before the switch, the Raft log is synced, so that entries that Raft removed for this snapshot
//! stay removed. One rename then makes the new state current, and everything that this node held of
//! the old one is replaced before the next entry is applied. This node's evidence of equivocation
//! is kept.

use std::sync::Arc;

use cairn_ledger::data::records;
use cairn_ledger::hash::Hash;
use cairn_storage::{LogStore, StateStore};

use crate::apply::applier::Applier;
use crate::cosign::Cosigner;
use crate::damage::{DataError, invalid_data};
use crate::ledger_state::LedgerState;
use crate::pending::tracker::Tracker;
use crate::snapshot::{self, SnapshotData, Snapshots};
use crate::types::{Position, SnapshotMeta};

/// The parts of a node that must be updated when its state is replaced.
pub(crate) struct Installer {
    pub(crate) snapshots: Arc<Snapshots>,
    pub(crate) log: Arc<LogStore>,
    pub(crate) ledger: Arc<LedgerState>,
    pub(crate) applier: Arc<Applier>,
    pub(crate) cosigner: Arc<Cosigner>,
    pub(crate) tracker: Arc<Tracker>,
}

impl Installer {
    /// Makes `snapshot` the current state. No entry is applied meanwhile.
    pub(crate) fn install(
        &self,
        meta: &SnapshotMeta,
        snapshot: SnapshotData,
    ) -> Result<(), DataError> {
        let _state_lock = self.snapshots.lock_state();
        let versions = self.snapshots.versions();
        let certificate = match snapshot {
            SnapshotData::Checked(snapshot::Checked { certificate, .. }) => certificate,
            SnapshotData::Kept(snapshot) => {
                // Raft installs this node's own snapshot at a start: the state is older than it,
                // because it was damaged or removed.
                let disk = versions.begin_from(snapshot.height)?;
                let state = StateStore::new_unchecked(disk);
                state.merge_checkpoint(snapshot.height, &snapshot.certificate)?;
                snapshot.certificate.clone()
            }
            SnapshotData::Awaited => return Err(invalid_data("there is no snapshot to install")),
        };
        // If a power loss restored the entries that were truncated for this snapshot, the log would
        // contradict the state.
        self.log.sync()?;
        let evidence = self.ledger.store.list_equivocations();
        let disk = versions.adopt()?;
        self.ledger.replace(disk);
        // The check has copied the evidence that existed then. This adds what was found since.
        for (key, evidence) in evidence? {
            self.ledger.store.put_equivocation(key, &evidence)?;
        }
        let position = Position {
            last_applied: meta.last_log_id,
            membership: meta.last_membership.clone(),
        };
        self.applier.moved_to(position.clone());
        self.cosigner.installed()?;
        let tip = records::tip(&*self.ledger.store)?;
        let height = tip.map_or(0, |tip| tip.header.height);
        self.snapshots.installed(height, position, certificate)?;
        let decided =
            |id: &Hash| matches!(records::entry_outcome(&*self.ledger.store, id), Ok(Some(_)));
        let ids: Vec<_> = self
            .tracker
            .all()
            .iter()
            .map(|entry| entry.admitted.id)
            .collect();
        let decided = ids.into_iter().filter(decided);
        self.tracker.installed(decided);
        tracing::info!(height, "a snapshot of the state was installed");
        Ok(())
    }

    /// Makes the version that a repair has begun the current state. The caller has locked the state.
    ///
    /// Caches and cosignatures stay valid: the new state has the same blocks, unless the node has stopped and applies no
    /// more.
    pub(crate) fn continue_on_new_version(&self, position: Position) -> Result<(), DataError> {
        self.log.sync()?;
        self.ledger
            .store
            .replace(self.snapshots.versions().adopt()?);
        self.applier.moved_to(position);
        self.snapshots.repaired()
    }
}
