//! Applying: turns a committed log entry into a block, and writes it to the state.
//!
//! `cairn_ledger::engine::apply` decides what the block contains. The block's writes and Raft's position
//! are one batch, and waiting clients are notified after it. Reading an entry and verifying its
//! signatures needs no state, so this is a separate step that can run ahead. An error is fatal: the
//! node stops before its state can diverge. Threads and openraft's traits are in `raft::state_machine`.

use std::sync::{Arc, Mutex};

use bytes::Bytes;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::records;
use cairn_ledger::data::state::Writes;
use cairn_ledger::engine::apply::{self, Place, Proposal, RuleCaches};
use cairn_ledger::hash;
use cairn_proto::v1;
use cairn_storage::{LogStore, StateStore};
use openraft::EntryPayload;

use super::read_ahead::read_ahead;
use crate::cosign::Cosigner;
use crate::damage::DataError;
use crate::ledger_state::LedgerState;
use crate::pending::queue::Queue;
use crate::pending::tracker::Tracker;
use crate::pending::waiting_time;
use crate::snapshot::Snapshots;
use crate::types::{
    Applied, Entry, LogId, Membership, Position, StoredMembership, from_bytes, place_of, to_bytes,
};
use crate::{locked, secret};

/// A committed log entry that was read, with its verified signatures.
#[derive(Debug)]
pub(crate) struct ReadEntry {
    log_id: LogId,
    content: Content,
}

#[derive(Debug)]
enum Content {
    Nothing,
    Membership(Membership),
    Block {
        proposal: Box<Proposal>,
        /// The size of the payload.
        bytes: u64,
    },
}

/// Turns committed log entries into blocks.
pub(crate) struct Applier {
    chain: Arc<Chain>,
    store: Arc<StateStore>,
    rule_caches: RuleCaches,
    tracker: Arc<Tracker>,
    cosigner: Arc<Cosigner>,
    ledger: Arc<LedgerState>,
    queue: Arc<Queue>,
    snapshots: Arc<Snapshots>,
    position: Mutex<Position>,
}

/// Writes the genesis block to an empty store.
pub(crate) fn ensure_genesis(chain: &Chain, store: &StateStore) -> Result<(), DataError> {
    if records::tip(store)?.is_some() {
        return Ok(());
    }
    let genesis = apply::genesis_block(chain)?;
    let position = to_bytes(&Position::default())?;
    store
        .commit_block(&genesis.writes, &position)
        .map_err(DataError::from)
}

/// The last index that the Raft log no longer has: it was purged, or an interrupted install left a
/// state that reaches beyond the end of the log, and Raft is about to purge it. Other nodes then
/// need a snapshot that reaches at least this index.
pub(crate) fn purged_up_to(store: &StateStore, log: &LogStore) -> Result<Option<u64>, DataError> {
    let Some(bytes) = store.applied()? else {
        return Ok(None);
    };
    let position: Position = from_bytes(&bytes)?;
    let applied = position.last_applied.map(|applied| applied.index);
    let purged = log.purged()?;
    Ok(match applied > log.last_index() {
        true => applied,
        false => purged.map(|(index, _)| index),
    })
}

impl Applier {
    pub(crate) fn open(
        chain: Arc<Chain>,
        ledger: Arc<LedgerState>,
        tracker: Arc<Tracker>,
        cosigner: Arc<Cosigner>,
        queue: Arc<Queue>,
        snapshots: Arc<Snapshots>,
    ) -> Result<Self, DataError> {
        let store = ledger.store.clone();
        let position = match store.applied()? {
            None => Position::default(),
            Some(bytes) => from_bytes(&bytes)?,
        };
        Ok(Self {
            chain,
            store,
            ledger,
            rule_caches: RuleCaches::new(&secret()),
            tracker,
            cosigner,
            queue,
            snapshots,
            position: Mutex::new(position),
        })
    }

    pub(crate) fn position(&self) -> Position {
        locked(&self.position).clone()
    }

    /// Continues after this position, because another state was installed.
    pub(crate) fn moved_to(&self, position: Position) {
        *locked(&self.position) = position;
    }

    /// Reads a committed log entry, and verifies the signatures that this node has not verified
    /// yet.
    pub(crate) fn read(&self, entry: Entry) -> ReadEntry {
        let content = match entry.payload {
            EntryPayload::Blank => Content::Nothing,
            EntryPayload::Membership(membership) => Content::Membership(membership),
            EntryPayload::Normal(payload) => Content::Block {
                proposal: Box::new(self.read_proposal(&payload.0)),
                bytes: payload.0.len() as u64,
            },
        };
        ReadEntry {
            log_id: entry.log_id,
            content,
        }
    }

    fn read_proposal(&self, payload: &Bytes) -> Proposal {
        let has_pending = self.tracker.pending() > 0 || !self.queue.is_idle();
        let known = |signed: &v1::SignedEntry| {
            let id = has_pending.then(|| hash::plain(&signed.envelope))?;
            let pending = self.queue.get(&id).or_else(|| self.tracker.get(&id))?;
            Some(pending.admitted.clone())
        };
        let proposal = Proposal::read(&self.chain, payload, &known);
        // The block almost always has the edition of the newest one. Apply reports a failed read.
        match records::tip(&*self.store) {
            Ok(Some(tip)) => proposal.verified_in(tip.header.rules_version, &self.chain),
            Ok(None) | Err(_) => proposal,
        }
    }

    /// Loads the values that an entry will need, on several threads.
    pub(crate) fn read_ahead(&self, entry: &ReadEntry) {
        if let Content::Block { proposal, .. } = &entry.content {
            read_ahead(&self.ledger, proposal);
        }
    }

    /// Applies the next entry. After an error the caller must not apply another.
    pub(crate) fn apply(&self, entry: ReadEntry) -> Result<Applied, DataError> {
        let _state_lock = self.snapshots.lock_state();
        let log_id = entry.log_id;
        let result = self.try_apply(entry);
        if let Err(error) = &result {
            tracing::error!(%log_id, %error, "a committed entry could not be applied; this node stops");
        }
        result
    }

    fn try_apply(&self, entry: ReadEntry) -> Result<Applied, DataError> {
        let mut position = self.position();
        // The repair of a node that has stopped may have overtaken entries that were on their way.
        if position
            .last_applied
            .is_some_and(|last| last.index >= entry.log_id.index)
        {
            return Err(DataError::Unsuitable(
                "the state has this entry already".to_owned(),
            ));
        }
        position.last_applied = Some(entry.log_id);
        let done = match entry.content {
            Content::Nothing => self.commit(&Writes::new(), &position).map(|()| None),
            Content::Membership(membership) => {
                position.membership = StoredMembership::new(Some(entry.log_id), membership);
                self.commit(&Writes::new(), &position).map(|()| None)
            }
            Content::Block { proposal, bytes } => {
                let place = place_of(&entry.log_id);
                self.block(&proposal, bytes, place, &position).map(Some)
            }
        }?;
        *locked(&self.position) = position;
        Ok(Applied {
            height: done.unwrap_or(0),
        })
    }

    fn block(
        &self,
        proposal: &Proposal,
        bytes: u64,
        place: Place,
        position: &Position,
    ) -> Result<u64, DataError> {
        let caches = self.rule_caches.with_map(&self.ledger.cache);
        let block = apply::apply(&self.chain, &*self.store, caches, proposal, place)?;
        // This certificate may begin the epoch of the new block, so it is adopted first.
        if let Some(certificate) = proposal.certificate() {
            self.cosigner.certifier.adopt(certificate)?;
        }
        self.cosigner
            .block_computed(&block.header, &block.header_bytes, &block.header_hash)?;
        self.commit(&block.writes, position)?;
        // Recorded before the block can become a view, so that replicas find its changes.
        let heights = block.header.height.saturating_sub(1)..block.header.height;
        self.ledger.map_changes.record(heights, &block.writes);
        (self.snapshots.erasures).block_applied(&self.store, block.header.height, &block.writes)?;
        self.cosigner
            .certifier
            .block_applied(&block.header, bytes)?;
        self.snapshots
            .block_applied(&block.header, bytes, position)?;
        let outcomes = block.outcomes.iter().zip(&block.details);
        self.tracker.applied(block.header.height, outcomes);
        for entry in &block.dropped {
            self.tracker.dropped(&entry.entry_id, &entry.signed_hash);
        }
        let dropped = block.dropped.iter().map(|entry| entry.signed_hash);
        self.tracker.overdue.applied(&block.outcomes, dropped);
        let is_full = waiting_time::is_full(&block, self.chain.limits());
        self.tracker.waiting_time.block_applied(is_full);
        self.queue.wake();
        Ok(block.header.height)
    }

    fn commit(&self, writes: &Writes, position: &Position) -> Result<(), DataError> {
        let position = to_bytes(position)?;
        self.store
            .commit_block(writes, &position)
            .map_err(DataError::from)
    }
}
