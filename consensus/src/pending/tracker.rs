//! Pending entries: those that were submitted to this node and have no outcome yet, and the clients
//! that wait for them.
//!
//! An entry is pending until this node applies it, or forgets it after a minute. Pending entries
//! are sent again to a new leader, so a leader's crash between queueing and commit only causes a
//! delay. Waiting clients get the outcome as soon as it is applied, or read it from the state if they come
//! later.

use std::collections::{BTreeMap, HashMap, VecDeque};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use cairn_ledger::data::records::EntryOutcome;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use tokio::sync::oneshot;
use tokio::time::Instant;

use crate::locked;
use crate::pending::entry::{FORGET_AFTER, PendingEntry};
use crate::pending::overdue::Overdue;
use crate::pending::waiting_time::WaitingTime;

/// The most pending entries of a node: those of a few seconds at the highest rate. More are
/// rejected.
pub(crate) const MAX_PENDING_ENTRIES: usize = 65_536;
/// The most bytes of pending entries.
pub(crate) const MAX_PENDING_BYTES: usize = 256 << 20;

#[derive(Debug)]
struct Pending {
    entry: Arc<PendingEntry>,
    number: u64,
    submitted_at: Instant,
}

#[derive(Debug, Default)]
struct Inner {
    pending: HashMap<Hash, Pending>,
    /// Entries by number, in the order of submission. They are forgotten and sent again in this
    /// order.
    order: BTreeMap<u64, Hash>,
    bytes: usize,
    next: u64,
    waiters: HashMap<Hash, VecDeque<oneshot::Sender<EntryUpdate>>>,
}

/// What waiting clients are told about an entry.
#[derive(Debug, Clone, Default)]
pub(crate) struct EntryUpdate {
    /// `None`: it is in the state, or there will never be one.
    pub(crate) outcome: Option<EntryOutcome>,
    /// Details of a rejection, if this node computed the block.
    pub(crate) details: Option<String>,
}

#[derive(Debug, Default)]
pub(crate) struct Tracker {
    inner: Mutex<Inner>,
    pub(crate) overdue: Overdue,
    pub(crate) waiting_time: WaitingTime,
}

impl Inner {
    fn remove(&mut self, id: &Hash) {
        if let Some(pending) = self.pending.remove(id) {
            self.order.remove(&pending.number);
            self.bytes -= pending.entry.bytes;
        }
    }

    fn wake(&mut self, id: &Hash, update: impl Fn() -> EntryUpdate) {
        for waiter in self.waiters.remove(id).into_iter().flatten() {
            // An error only says that the client stopped waiting.
            let _ = waiter.send(update());
        }
    }

    fn forget_old(&mut self, now: Instant) {
        let (before, mut oldest) = (self.pending.len(), None);
        while let Some((_, id)) = self.order.first_key_value() {
            let id = *id;
            match self.pending.get(&id) {
                Some(p) if now.duration_since(p.submitted_at) < FORGET_AFTER => break,
                _ => self.remove(&id),
            }
            oldest.get_or_insert(id);
        }
        if let Some(oldest) = oldest {
            tracing::warn!(
                entries = before - self.pending.len(),
                %oldest,
                "giving up entries that were not recorded within a minute; their clients have to submit them again"
            );
        }
    }
}

impl Tracker {
    /// Adds an entry that was submitted to this node. Returns false if there is no room.
    pub(crate) fn insert(&self, entry: &Arc<PendingEntry>) -> bool {
        let inner = &mut *locked(&self.inner);
        // Read under the lock, so that times rise with the entries' numbers.
        let now = Instant::now();
        inner.forget_old(now);
        if let Some(pending) = inner.pending.get_mut(&entry.admitted.id) {
            pending.entry = entry.clone();
            return true;
        }
        if inner.pending.len() >= MAX_PENDING_ENTRIES
            || inner.bytes + entry.bytes > MAX_PENDING_BYTES
        {
            return false;
        }
        let number = inner.next;
        inner.next += 1;
        inner.bytes += entry.bytes;
        inner.order.insert(number, entry.admitted.id);
        let pending = Pending {
            entry: entry.clone(),
            number,
            submitted_at: now,
        };
        inner.pending.insert(entry.admitted.id, pending);
        true
    }

    pub(crate) fn is_pending(&self, id: &Hash) -> bool {
        locked(&self.inner).pending.contains_key(id)
    }

    /// The pending entry with this id.
    pub(crate) fn get(&self, id: &Hash) -> Option<Arc<PendingEntry>> {
        let inner = locked(&self.inner);
        inner.pending.get(id).map(|pending| pending.entry.clone())
    }

    /// Removes an entry that the leader rejected for good.
    pub(crate) fn remove(&self, id: &Hash) {
        locked(&self.inner).remove(id);
    }

    /// Notes that blocks leave out this entry with these signatures, and notifies its waiting
    /// clients.
    pub(crate) fn dropped(&self, id: &Hash, signed_hash: &Hash) {
        let inner = &mut *locked(&self.inner);
        let pending = inner.pending.get(id);
        if pending.is_some_and(|pending| pending.entry.admitted.signed_hash() == *signed_hash) {
            inner.remove(id);
            inner.wake(id, EntryUpdate::default);
        }
    }

    /// All pending entries, oldest first.
    pub(crate) fn all(&self) -> Vec<Arc<PendingEntry>> {
        self.submitted_before(Instant::now())
    }

    /// The pending entries that were submitted at `cutoff` or earlier, oldest first.
    pub(crate) fn submitted_before(&self, cutoff: Instant) -> Vec<Arc<PendingEntry>> {
        let inner = &mut *locked(&self.inner);
        inner.forget_old(Instant::now());
        inner
            .order
            .values()
            .filter_map(|id| inner.pending.get(id))
            .take_while(|pending| pending.submitted_at <= cutoff)
            .map(|pending| pending.entry.clone())
            .collect()
    }

    pub(crate) fn pending(&self) -> usize {
        locked(&self.inner).pending.len()
    }

    /// How long the oldest entry has been pending.
    pub(crate) fn oldest(&self) -> Option<Duration> {
        let inner = locked(&self.inner);
        let (_, id) = inner.order.first_key_value()?;
        Some(inner.pending.get(id)?.submitted_at.elapsed())
    }

    /// Resolves when the entry has an outcome, or will never have one.
    pub(crate) fn outcome_of(&self, id: &Hash) -> oneshot::Receiver<EntryUpdate> {
        let (sender, receiver) = oneshot::channel();
        let inner = &mut *locked(&self.inner);
        inner.waiters.entry(*id).or_default().push_back(sender);
        receiver
    }

    /// Removes clients that stopped waiting.
    pub(crate) fn prune_waiters(&self, id: &Hash) {
        let inner = &mut *locked(&self.inner);
        if let Some(waiters) = inner.waiters.get_mut(id) {
            waiters.retain(|waiter| !waiter.is_closed());
            if waiters.is_empty() {
                inner.waiters.remove(id);
            }
        }
    }

    /// Notes that a block at `height` with these outcomes is part of the state. Each comes with the details
    /// of its rejection.
    pub(crate) fn applied<'a>(
        &self,
        height: u64,
        outcomes: impl Iterator<Item = (&'a v1::Outcome, &'a String)>,
    ) {
        let inner = &mut *locked(&self.inner);
        for (outcome, details) in outcomes {
            let Some(id) = Hash::from_slice(&outcome.entry_id) else {
                continue;
            };
            inner.remove(&id);
            inner.wake(&id, || EntryUpdate {
                outcome: Some(EntryOutcome {
                    height,
                    rejected: outcome.rejected,
                    leaf_index: outcome.leaf_index,
                }),
                details: Some(details.clone()),
            });
        }
    }

    /// Notes that a state with outcomes of these entries was installed.
    pub(crate) fn installed(&self, entries: impl Iterator<Item = Hash>) {
        let inner = &mut *locked(&self.inner);
        for id in entries {
            inner.remove(&id);
            inner.wake(&id, EntryUpdate::default);
        }
    }
}
