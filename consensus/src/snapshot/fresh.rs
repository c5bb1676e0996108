//! Makes a snapshot of the current state: for a member that needs one, or to replace those that have
//! erased bodies.
//!
//! It belongs to a certified block and is kept like every other snapshot. Apply makes it at the
//! next checkpoint. On an idle ledger, it is made at once from the newest block.

use std::io;
use std::sync::{Arc, MutexGuard};
use std::time::Duration;

use cairn_ledger::apply::{self, Place};
use tokio::time::Instant;

use super::{Inner, Snapshots, StoredSnapshot};
use crate::locked;
use crate::threads::{Io, run_blocking};
use crate::types::{Position, from_bytes, place_of};

/// Before a snapshot is sent, a new one is made if the newest one is behind by this fraction of the
/// normal interval between snapshots. Blocks after the snapshot take the receiver some twenty times
/// as long as blocks in it. The fraction is not smaller, because each new snapshot also shortens
/// the Raft log that is kept.
const FRESH_DIVISOR: u64 = 8;
/// How long to wait for the new snapshot before the newest existing one is sent. A busy ledger
/// certifies several checkpoints per second.
const FRESH_TIMEOUT: Duration = Duration::from_secs(2);
/// The interval between two checks for it.
const FRESH_POLL_INTERVAL: Duration = Duration::from_millis(20);

impl Snapshots {
    /// Makes a snapshot of the current state, if its newest block is certified.
    pub(super) fn snapshot_certified_tip(&self, height: u64) -> io::Result<()> {
        let certificate = self.store.checkpoint_at(height).map_err(io::Error::other)?;
        let position = self.store.applied().map_err(io::Error::other)?;
        if let (Some(certificate), Some(position)) = (certificate, position) {
            let compacted = self.create(height)?;
            locked(&self.inner).reset_counters();
            self.certified(height, from_bytes(&position)?, certificate, compacted)?;
            self.made.notify_one();
            tracing::info!(height, "a snapshot of the state was made");
        }
        Ok(())
    }

    /// Prevents changes of the state while the guard is held.
    pub(crate) fn lock_state(&self) -> MutexGuard<'_, ()> {
        locked(&self.state_lock)
    }

    /// The newest snapshot, at least `known`. If many blocks came since, it waits for a new one.
    pub(crate) async fn fresh(
        self: &Arc<Self>,
        known: &Arc<StoredSnapshot>,
        io: Io,
    ) -> io::Result<Arc<StoredSnapshot>> {
        let until = Instant::now() + FRESH_TIMEOUT;
        while Instant::now() < until {
            {
                let inner = &mut *locked(&self.inner);
                let rules = &self.rules;
                let stale = inner.blocks >= rules.every_blocks.div_ceil(FRESH_DIVISOR)
                    || inner.bytes >= rules.every_bytes.div_ceil(FRESH_DIVISOR);
                inner.wanted |= stale;
                if !stale && inner.pending.is_none() {
                    break;
                }
            }
            let snapshots = self.clone();
            run_blocking(io, move || snapshots.snapshot_idle_tip()).await?;
            tokio::time::sleep(FRESH_POLL_INTERVAL).await;
        }
        Ok(self.newest().unwrap_or_else(|| known.clone()))
    }

    /// Whether the newest snapshot has no body of the erasures up to `height`. If it may have one,
    /// another snapshot is made, now or at the next checkpoint.
    pub(crate) fn renew_after_erasure(&self, height: u64) -> io::Result<bool> {
        let is_clean = || (self.newest()).is_some_and(|newest| newest.compacted >= height);
        if !is_clean() {
            self.snapshot_idle_tip()?;
        }
        let is_clean = is_clean();
        let inner = &mut *locked(&self.inner);
        inner.wanted |= !is_clean && inner.pending.is_none();
        Ok(is_clean)
    }

    /// Removes the snapshots that may have bodies of the erasures up to `height`. Returns false if one
    /// of them is still being sent, or if it is the newest one.
    pub(crate) fn remove_with_erased(&self, height: u64) -> io::Result<bool> {
        let has_bodies = |snapshot: &Arc<StoredSnapshot>| snapshot.compacted < height;
        let (unused, is_done) = {
            let Inner {
                snapshots, retired, ..
            } = &mut *locked(&self.inner);
            // Another state may have been installed meanwhile.
            if snapshots.last().is_none_or(has_bodies) {
                return Ok(false);
            }
            retired.extend(snapshots.extract_if(.., |snapshot| has_bodies(snapshot)));
            let unused = retired.extract_if(.., |snapshot| Arc::strong_count(snapshot) == 1);
            (unused.collect::<Vec<_>>(), !retired.iter().any(has_bodies))
        };
        // Without the lock: deleting large files takes long, and apply needs it.
        for snapshot in unused {
            let removed = self.versions.remove_snapshot(snapshot.height);
            removed.map_err(io::Error::other)?;
        }
        Ok(is_done)
    }

    /// Makes a snapshot of the current state, if its newest block is certified, and the newest
    /// snapshot is older or has erased bodies that the state's files no longer have.
    pub(super) fn snapshot_idle_tip(&self) -> io::Result<()> {
        let _state_lock = self.lock_state();
        let tip = apply::tip(&*self.store).map_err(io::Error::other)?;
        let Some(header) = tip.map(|tip| tip.header) else {
            return Ok(());
        };
        let position = self.store.applied().map_err(io::Error::other)?;
        let position: Position = position.map_or(Ok(Position::default()), |p| from_bytes(&p))?;
        // Not every log entry makes a block, and the position of a snapshot must be that of its
        // block.
        let place = position.last_applied.map(|last| place_of(&last));
        let is_idle = place == Some(Place::of(&header));
        let known = self.newest().is_some_and(|snapshot| {
            snapshot.height >= header.height && snapshot.compacted >= self.erasures.compacted()
        });
        if !is_idle || known || locked(&self.inner).pending.is_some() {
            return Ok(());
        }
        self.snapshot_certified_tip(header.height)
    }
}
