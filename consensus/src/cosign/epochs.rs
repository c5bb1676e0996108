//! Epochs: how a node follows changes of the certifying members.
//!
//! A new member set is valid once the old set has certified the block with the change. This node
//! makes that certificate itself, or gets it from the chain or from a member that is ahead. A
//! member cosigns only headers of epochs that list its `raft_id` with its key. Raft's configuration
//! and connections follow in `raft::membership`.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::data::state::StateError;
use cairn_ledger::governance::epochs::{EpochError, Epochs};
use cairn_ledger::governance::members;
use cairn_proto::v1;
use cairn_storage::StateStore;
use tokio::sync::watch;

use super::CosignError;
use crate::locked;

pub(super) fn corrupt(error: impl ToString) -> StateError {
    StateError::Corrupt {
        place: "the changes of members".to_owned(),
        detail: error.to_string(),
    }
}

/// Whether the block with this header is the last one of its epoch.
pub(super) fn ends(header: &v1::Header) -> bool {
    header.next_members_hash != header.members_hash
}

/// The epoch of the block after the one with this header.
pub(crate) fn next_epoch(header: &v1::Header) -> u64 {
    header.epoch + u64::from(ends(header))
}

/// The epochs according to the state: all changes whose certificate is in the chain, and the next
/// one if this node has its certificate.
pub fn stored_epochs(chain: &Chain, store: &StateStore) -> Result<Epochs, CosignError> {
    let changes = members::changes_after(store, 0, usize::MAX)?;
    let mut epochs = Epochs::follow(chain, &changes).map_err(corrupt)?;
    let state = members::state_of(store)?.unwrap_or_default();
    if state.pending
        && let Some(certificate) = store.checkpoint_at(state.changed_at_height)?
    {
        let change = v1::EpochChange {
            checkpoint: Some(certificate),
            next_members: members::recorded(store, state.epoch)?,
            ..Default::default()
        };
        epochs.extend(&change).map_err(corrupt)?;
    }
    Ok(epochs)
}

/// The members of the newest epoch without this one.
pub(crate) fn others(epochs: &Epochs, me: u64) -> impl Iterator<Item = u64> {
    let ids = epochs.newest().members.iter().map(|m| m.raft_id);
    ids.filter(move |id| *id != me)
}

/// The epochs that this node knows, with their members and certified changes.
pub(crate) struct KnownEpochs {
    chain: Arc<Chain>,
    store: Arc<StateStore>,
    epochs: watch::Sender<Arc<Epochs>>,
    learning: Mutex<()>,
    /// By member, the newest epoch whose change it has sent to this node.
    known_by: Mutex<BTreeMap<u64, u64>>,
    /// The member that last mentioned an epoch that this node does not know.
    behind: watch::Sender<Option<u64>>,
}

impl KnownEpochs {
    /// Starts with the epochs in the state.
    pub(super) fn open(chain: Arc<Chain>, store: Arc<StateStore>) -> Result<Self, CosignError> {
        Ok(Self {
            epochs: watch::Sender::new(Arc::new(stored_epochs(&chain, &store)?)),
            chain,
            store,
            learning: Mutex::default(),
            known_by: Mutex::default(),
            behind: watch::Sender::new(None),
        })
    }

    pub(crate) fn get(&self) -> Arc<Epochs> {
        self.epochs.borrow().clone()
    }

    pub(crate) fn subscribe(&self) -> watch::Receiver<Arc<Epochs>> {
        self.epochs.subscribe()
    }

    /// The member that last mentioned an epoch that this node does not know.
    pub(crate) fn behind(&self) -> watch::Receiver<Option<u64>> {
        self.behind.subscribe()
    }

    /// Asks the member after the one that was asked last.
    pub(super) fn ask_next_member(&self, me: u64) {
        let last = *self.behind.borrow();
        let next = others(&self.get(), me).min_by_key(|id| (Some(*id) <= last, *id));
        self.behind.send_replace(next);
    }

    /// Notes that `member` mentioned an epoch that this node does not know. It will be asked for
    /// the certified changes. A node that was away must accept a new leader's connection before it
    /// can get the blocks that made that leader a member.
    pub(crate) fn request_from(&self, member: u64) {
        self.behind.send_replace(Some(member));
    }

    /// Notes that `member` has sent these changes, and so has their certificates.
    pub(crate) fn note_known(&self, member: u64, changes: &[v1::EpochChange]) {
        if let Some(set) = changes.last().and_then(|it| it.next_members.as_ref()) {
            locked(&self.known_by).insert(member, set.epoch);
        }
    }

    /// The members that have sent the change that began `epoch`, or a later one.
    pub(crate) fn members_that_know(&self, epoch: u64) -> BTreeSet<u64> {
        let known_by = locked(&self.known_by);
        let knowing = known_by.iter().filter(|(_, known)| **known >= epoch);
        knowing.map(|(member, _)| *member).collect()
    }

    /// Reads the certified changes from the state, after another state was installed.
    pub(super) fn learn_from_state(&self) -> Result<(), CosignError> {
        let stored = stored_epochs(&self.chain, &self.store)?;
        self.learn(stored.changes_after(0))
            .map_err(|error| CosignError::State(corrupt(error)))
    }

    /// If this certified block ends an epoch, adds the next one. The block must be one that this
    /// node computed.
    pub(super) fn follow(&self, new: &CertifiedCheckpoint) -> Result<(), CosignError> {
        let header = new.header();
        let known = self.epochs.borrow().clone();
        if !ends(header) || known.newest().epoch != header.epoch {
            return Ok(());
        }
        let change = v1::EpochChange {
            checkpoint: Some(new.to_proto()),
            next_members: members::recorded(&*self.store, header.epoch + 1)?,
            ..Default::default()
        };
        self.learn(std::slice::from_ref(&change))
            .map_err(|error| CosignError::State(corrupt(error)))
    }

    /// Adds membership changes from this node or another member. Invalid ones have no effect.
    pub(crate) fn learn(&self, changes: &[v1::EpochChange]) -> Result<(), EpochError> {
        // Locked, so that two concurrent calls do not overwrite each other's result.
        let _one_at_a_time = locked(&self.learning);
        let mut epochs = Epochs::clone(&self.epochs.borrow());
        let learned = epochs.extend_all(changes);
        if epochs.newest().epoch > self.epochs.borrow().newest().epoch {
            let set = epochs.newest();
            let (epoch, members) = (set.epoch, set.members.len());
            tracing::info!(epoch, members, "member set updated");
            self.epochs.send_replace(Arc::new(epochs));
        }
        learned.map(|_| ())
    }
}
