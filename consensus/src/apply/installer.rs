//! Verifies and installs a state from another member.
//!
//! [`check`] verifies all of it: the members' certificate under the ledger's genesis, the newest
//! block, the whole log and map, every other certificate, and Raft's position. Before the switch,
//! the Raft log is synced, so that entries that Raft removed for this snapshot stay removed. One
//! rename then makes the new state current, and everything that this node held of the old one is
//! replaced before the next entry is applied. This node's evidence of equivocation is kept.

use std::io;
use std::sync::Arc;

use cairn_ledger::apply;
use cairn_ledger::chain::Chain;
use cairn_ledger::checkpoint::{self, CertifiedCheckpoint};
use cairn_ledger::epochs::Epochs;
use cairn_ledger::foreign::{self, Checked};
use cairn_ledger::hash::Hash;
use cairn_storage::{Disk, LogStore, StateStore};

use crate::apply::applier::Applier;
use crate::cosign::Cosigner;
use crate::ledger_state::LedgerState;
use crate::pending::tracker::Tracker;
use crate::snapshot::{SnapshotData, Snapshots, meta_of};
use crate::types::{Position, SnapshotMeta, from_bytes};
use crate::{secret, snapshot};

/// How many certificates are read at a time.
const PORTION: usize = 256;

pub(crate) fn rejected(detail: impl ToString) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, detail.to_string())
}

/// Verifies the state on `disk` against its certificate, and prepares it as the successor of `own`.
pub(crate) fn check(
    chain: &Chain,
    disk: &Arc<dyn Disk>,
    certified: &CertifiedCheckpoint,
    meta: &SnapshotMeta,
    own: &StateStore,
) -> io::Result<()> {
    let state = StateStore::open(disk.clone(), &chain.id).map_err(rejected)?;
    let position: Option<Position> = match state.applied().map_err(rejected)? {
        Some(bytes) => Some(from_bytes(&bytes)?),
        None => None,
    };
    if position.as_ref().map(meta_of).as_ref() != Some(meta) {
        return Err(rejected(
            "Raft's position in the snapshot differs from the offered one",
        ));
    }
    let checked = check_state(chain, &state, certified)?;
    let evidence = own.list_equivocations().map_err(io::Error::other)?;
    state
        .replace_equivocations(&evidence)
        .map_err(io::Error::other)?;
    state
        .put_checkpoint(certified.header().height, &certified.to_proto())
        .map_err(io::Error::other)?;
    state.sync().map_err(io::Error::other)?;
    tracing::info!(
        height = certified.header().height,
        entries = checked.entries,
        keys = checked.keys,
        "a received state was verified"
    );
    Ok(())
}

/// Verifies everything in a state that this or another certificate covers.
pub(crate) fn check_state(
    chain: &Chain,
    state: &StateStore,
    certified: &CertifiedCheckpoint,
) -> io::Result<Checked> {
    let checked = foreign::check(chain, state, certified, &secret()).map_err(rejected)?;
    check_certificates(&checked.epochs, state)?;
    Ok(checked)
}

/// Verifies every certificate in a state, and that it belongs to the block at its height.
pub(crate) fn check_certificates(epochs: &Epochs, state: &StateStore) -> io::Result<()> {
    let mut from = 0;
    loop {
        let portion = state.checkpoints_from(from, PORTION).map_err(rejected)?;
        let Some((last, _)) = portion.last() else {
            return Ok(());
        };
        from = last + 1;
        for (height, proto) in portion {
            let certified = epochs.certify(&proto);
            let hash = certified.map_err(rejected)?.header_hash();
            let ours = apply::header_at(state, height).map_err(rejected)?;
            if ours.map(|ours| checkpoint::header_hash(&ours)) != Some(hash) {
                return Err(rejected(format!(
                    "the certificate at height {height} belongs to another block"
                )));
            }
        }
    }
}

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
    pub(crate) fn install(&self, meta: &SnapshotMeta, snapshot: SnapshotData) -> io::Result<()> {
        let _still = self.snapshots.still();
        let versions = self.snapshots.versions();
        let certificate = match snapshot {
            SnapshotData::Checked(snapshot::Checked { certificate, .. }) => certificate,
            SnapshotData::Kept(snapshot) => {
                // Raft installs this node's own snapshot at a start: the state is older than it,
                // because it was damaged or removed.
                let disk = versions
                    .begin_from(snapshot.height)
                    .map_err(io::Error::other)?;
                let state = StateStore::new_unchecked(disk);
                state
                    .put_checkpoint(snapshot.height, &snapshot.certificate)
                    .map_err(io::Error::other)?;
                snapshot.certificate.clone()
            }
            SnapshotData::Awaited => return Err(rejected("there is no snapshot to install")),
        };
        // If a power loss restored the entries that were truncated for this snapshot, the log would
        // contradict the state.
        self.log.sync().map_err(io::Error::other)?;
        let evidence = self.ledger.store.list_equivocations();
        let disk = versions.adopt().map_err(io::Error::other)?;
        self.ledger.replace(disk);
        // The check has copied the evidence that existed then. This adds what was found since.
        for (key, evidence) in evidence.map_err(io::Error::other)? {
            self.ledger
                .store
                .put_equivocation(key, &evidence)
                .map_err(io::Error::other)?;
        }
        let position = Position {
            last_applied: meta.last_log_id,
            membership: meta.last_membership.clone(),
        };
        self.applier.moved_to(position.clone());
        self.cosigner.installed().map_err(io::Error::other)?;
        let tip = apply::tip(&*self.ledger.store).map_err(io::Error::other)?;
        let height = tip.map_or(0, |tip| tip.header.height);
        self.snapshots.installed(height, position, certificate)?;
        let decided =
            |id: &Hash| matches!(apply::entry_outcome(&*self.ledger.store, id), Ok(Some(_)));
        let ids: Vec<_> = self.tracker.all().iter().map(|entry| entry.id).collect();
        let decided = ids.into_iter().filter(decided);
        self.tracker.installed(decided);
        tracing::info!(height, "a snapshot of the state was installed");
        Ok(())
    }
}
