//! The erasures whose bodies may still be in this node's files.
//!
//! Apply notes each erasure. At a start, they are found again in the blocks that the state does not list
//! as finished, so nothing is lost in a crash, and those of an older program are found, too. A state from
//! another node or a backup lists none as finished. `raft::eraser` removes the bodies.

use std::io;
use std::sync::Mutex;
use std::time::Duration;

use cairn_ledger::apps::health_codes::code::erasures::{self, Erasure};
use cairn_ledger::data::state::Writes;
use cairn_proto::v1;
use cairn_storage::StateStore;
use cairn_storage::erased::{self, Purged};
use tokio::sync::Notify;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use crate::damage::DataError;
use crate::locked;

/// While no erasure is pending, the state records this fact every so many blocks. Startup scans only the later
/// blocks.
const RECORD_EVERY_BLOCKS: u64 = 64;
/// A sweep empties the bodies of so many pages of entries, then compacts them, and notes its progress. That is about
/// one table of small bodies. It bounds the memory, and the work that is repeated after a restart.
pub(crate) const PAGES_PER_STRETCH: usize = 256;

/// What the removal of erased bodies is doing, or waits for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum ErasureStep {
    /// The state is damaged, so its compactions are suspended.
    Damage,
    /// The state before the erasure is still being read.
    Readers,
    /// The bodies of a kind are being removed from the state and its tables.
    Sweep {
        /// The block that is reached.
        height: u64,
        /// The last block.
        last: u64,
    },
    /// The state's tables are being rewritten.
    Compaction,
    /// The new snapshot is not certified yet.
    Snapshot,
    /// An older snapshot is being sent.
    Transfer,
    /// The Raft log is being purged and rewritten.
    Log,
    /// An older state is in use, or another one is being received.
    Backup,
}

/// The pending erasures, for operators.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct PendingErasures {
    /// How many there are.
    pub count: u64,
    /// The time until the removal begins.
    pub starts_in: Duration,
    /// If it has begun: for how long it has run, and its step.
    pub running: Option<(Duration, ErasureStep)>,
}

/// The pending erasures of one node.
#[derive(Default)]
pub(crate) struct Erasures {
    inner: Mutex<Inner>,
    /// Notified when there may be work.
    pub(crate) changed: Notify,
}

#[derive(Default)]
struct Inner {
    /// In the order of their blocks.
    pending: Vec<Erasure>,
    /// Whether the ledger has had an erasure.
    has_any: bool,
    /// The erasures up to this height are finished without the usual delay.
    requested: u64,
    /// The bodies of the erasures up to this height are gone from the current state's files.
    compacted: u64,
    /// When the removal began, and its step.
    running: Option<(Instant, ErasureStep)>,
    /// Since when it is at that step.
    step_since: Option<Instant>,
}

/// The erasures that `store` does not list as finished.
pub(crate) fn unfinished(store: &StateStore) -> Result<Vec<Erasure>, DataError> {
    let purged = store.purged()?;
    erasures::since(store, purged.below).map_err(DataError::from)
}

/// The keys of the bodies of these erasures, sorted.
pub(crate) fn body_keys<'a>(erasures: impl IntoIterator<Item = &'a Erasure>) -> Vec<Vec<u8>> {
    let keys = erasures.into_iter().flat_map(|erasure| &erasure.body_keys);
    let mut keys: Vec<Vec<u8>> = keys.cloned().collect();
    keys.sort_unstable();
    keys
}

/// Removes the bodies of erased kinds from the files of a state that nobody else reads.
pub(crate) fn sweep_all(
    state: &StateStore,
    cancelled: &CancellationToken,
) -> Result<(), DataError> {
    while let Some(mut sweep) = state.unfinished_sweep()? {
        while !sweep.is_done() {
            let mut keys = Vec::new();
            for _ in 0..PAGES_PER_STRETCH {
                if cancelled.is_cancelled() {
                    return Err(io::Error::from(io::ErrorKind::Interrupted).into());
                }
                keys.extend(state.sweep_page::<DataError>(&mut sweep)?);
            }
            compact_all(state, keys)?;
            state.set_swept(&sweep)?;
        }
    }
    Ok(())
}

/// Compacts the tables with these sorted keys.
pub(crate) fn compact_all(state: &StateStore, mut keys: Vec<Vec<u8>>) -> Result<(), DataError> {
    while !keys.is_empty() {
        keys = erased::compact_next(&*state.disk(), keys)?;
    }
    Ok(())
}

impl Erasures {
    /// Reloads the pending erasures from the state in `store`.
    pub(crate) fn load(&self, store: &StateStore) -> Result<(), DataError> {
        let pending = unfinished(store)?;
        let has_any = store.purged()?.has_erasures || !pending.is_empty();
        *locked(&self.inner) = Inner {
            pending,
            has_any,
            ..Inner::default()
        };
        self.changed.notify_one();
        Ok(())
    }

    /// Handles the newest block of `store`, which made these writes.
    pub(crate) fn block_applied(
        &self,
        store: &StateStore,
        height: u64,
        writes: &Writes,
    ) -> Result<(), DataError> {
        if erased::any_in(writes) {
            let new = erasures::since(store, height)?;
            let inner = &mut *locked(&self.inner);
            inner.pending.extend(new);
            inner.has_any = true;
            self.changed.notify_one();
        } else if height.is_multiple_of(RECORD_EVERY_BLOCKS) && self.newest_up_to(height).is_none()
        {
            self.record(store, height)?;
        }
        Ok(())
    }

    fn record(&self, store: &StateStore, height: u64) -> Result<(), DataError> {
        let purged = Purged {
            below: height + 1,
            has_erasures: self.has_any(),
        };
        store.set_purged(purged).map_err(DataError::from)
    }

    /// Whether the ledger has had an erasure.
    pub(crate) fn has_any(&self) -> bool {
        locked(&self.inner).has_any
    }

    /// The header of the newest block up to `height` that has a pending erasure.
    pub(crate) fn newest_up_to(&self, height: u64) -> Option<v1::Header> {
        let inner = locked(&self.inner);
        let mut headers = inner.pending.iter().map(|erasure| &erasure.header);
        headers.rfind(|header| header.height <= height).cloned()
    }

    /// Begins the removal now, for all that is pending.
    pub(crate) fn request(&self) {
        if let Some(newest) = self.newest_up_to(u64::MAX) {
            locked(&self.inner).requested = newest.height;
            self.changed.notify_one();
        }
    }

    /// The height up to which erasures have to be finished now. 0: none has to.
    pub(crate) fn requested(&self) -> u64 {
        locked(&self.inner).requested
    }

    /// The height up to which the bodies of erasures are gone from the current state's files.
    pub(crate) fn compacted(&self) -> u64 {
        locked(&self.inner).compacted
    }

    /// The keys of the bodies that the current state's files may have, and the height of their last erasure.
    pub(crate) fn uncompacted(&self) -> (Vec<Vec<u8>>, u64) {
        let inner = locked(&self.inner);
        let is_new = |erasure: &&Erasure| erasure.header.height > inner.compacted;
        let height = inner.pending.last().map_or(0, |last| last.header.height);
        (body_keys(inner.pending.iter().filter(is_new)), height)
    }

    pub(crate) fn set_compacted(&self, height: u64) {
        locked(&self.inner).compacted = height;
    }

    pub(crate) fn set_step(&self, step: ErasureStep) {
        let (inner, now) = (&mut *locked(&self.inner), Instant::now());
        let (began, before) = inner.running.unzip();
        if before != Some(step) {
            (inner.running, inner.step_since) = (Some((began.unwrap_or(now), step)), Some(now));
        }
    }

    /// For how long the removal has been at `step`.
    pub(crate) fn time_at(&self, step: ErasureStep) -> Duration {
        let inner = locked(&self.inner);
        match (inner.running, inner.step_since) {
            (Some((_, now)), Some(since)) if now == step => since.elapsed(),
            _ => Duration::ZERO,
        }
    }

    /// Ends the erasures up to `height`. Returns how many they were, and how long the removal took.
    pub(crate) fn finish(
        &self,
        store: &StateStore,
        height: u64,
    ) -> Result<(usize, Duration), DataError> {
        self.record(store, height)?;
        let inner = &mut *locked(&self.inner);
        let done = (inner.pending).partition_point(|erasure| erasure.header.height <= height);
        inner.pending.drain(..done);
        if inner.requested <= height {
            inner.requested = 0;
        }
        let took = inner.running.take().map(|(began, _)| began.elapsed());
        Ok((done, took.unwrap_or_default()))
    }

    /// The status for operators. `delay` is how long an erasure waits to be batched with later ones. It
    /// counts from the time of its block, so a restart does not prolong it.
    pub(crate) fn status(&self, delay: Duration, now_ms: u64) -> PendingErasures {
        let inner = locked(&self.inner);
        let oldest = inner.pending.first().filter(|_| inner.requested == 0);
        // A block's time can be far ahead if the clocks were wrong.
        let age = oldest.map(|oldest| now_ms.abs_diff(oldest.header.timestamp_ms));
        PendingErasures {
            count: inner.pending.len() as u64,
            starts_in: delay.saturating_sub(age.map_or(delay, Duration::from_millis)),
            running: inner.running.map(|(began, step)| (began.elapsed(), step)),
        }
    }
}
