//! Removes erased bodies from the files of a running node.
//!
//! Erasures are delayed and batched, unless something needs them finished at once. All that are pending
//! then share these steps, while entries are recorded as usual:
//!
//! 1. The tables of the state with their bodies are compacted, once no read can see the bodies. After an
//!    erasure of a kind, a sweep empties their records first, one stretch of blocks after another.
//! 2. A new snapshot replaces all others, which are hard links to the old tables.
//! 3. The Raft log is purged through its last entry with an erased body, and compacted. Members that are away
//!    still find the later ones.
//! 4. Earlier database versions are deleted.
//!
//! Each round does what can be done now, so a step that waits does not keep a later erasure from step 1.
//! While the state has known damage, all steps wait. After a restart, all steps are repeated, except for the stretches that were finished.
//!
//! A sweep begins where the kind's previous erasure ended, except for the lists of orders, for which it reads all
//! envelopes again. A state from another node or a backup keeps that progress, up to the first erased body that its
//! verification finds.

use std::sync::Arc;
use std::time::Duration;

use cairn_ledger::apps::health_codes::code::erasures::Sweep;
use cairn_storage::{LogStore, StateStore, erased};

use crate::cosign::Certifier;
use crate::damage::{DataError, is_damage};
use crate::network::Clock;
use crate::raft::erasure_guard::has_erased_body;
use crate::raft::handle::RaftHandle;
use crate::raft::purge;
use crate::snapshot::Snapshots;
use crate::snapshot::erasures::{ErasureStep, PAGES_PER_STRETCH};
use crate::stop::StopSignal;
use crate::threads::{Io, run_blocking};
use crate::types::from_bytes;

/// The pause after a step that has to wait.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// The longest pause before the delay of an erasure is compared with the clock again, which may be corrected.
const CLOCK_INTERVAL: Duration = Duration::from_secs(10);
/// How long one round waits for Raft to purge its log.
const PURGE_TIMEOUT: Duration = Duration::from_secs(1);
/// How much of the Raft log is searched at a time.
const SEARCH_BYTES: usize = 8 << 20;

/// The last search of the Raft log: for which state and erasure it was, and the index that it found.
type Searched = ((u64, u64), Option<u64>);

/// The task that finishes erasures.
#[derive(Clone)]
pub(crate) struct Eraser {
    pub(crate) certifier: Arc<Certifier>,
    pub(crate) snapshots: Arc<Snapshots>,
    pub(crate) store: Arc<StateStore>,
    pub(crate) log: Arc<LogStore>,
    pub(crate) raft: RaftHandle,
    pub(crate) clock: Arc<dyn Clock>,
    pub(crate) io: Io,
}

impl Eraser {
    /// Runs until the node stops.
    pub(crate) async fn run(self, failed: StopSignal) {
        let (erasures, mut searched) = (&self.snapshots.erasures, Searched::default());
        loop {
            if erasures.newest_up_to(u64::MAX).is_none() {
                erasures.changed.notified().await;
                continue;
            }
            let starts_in = (self.snapshots.pending_erasures(self.clock.now_ms())).starts_in;
            if !starts_in.is_zero() {
                let pause = starts_in.min(CLOCK_INTERVAL);
                let _ = tokio::time::timeout(pause, erasures.changed.notified()).await;
                continue;
            }
            if erasures.requested() == 0 {
                erasures.request();
            }
            let (is_damaged, installs) = (
                || self.store.disk().damage().is_some(),
                self.snapshots.installs(),
            );
            let step = match is_damaged() {
                true => Ok(Some(ErasureStep::Damage)),
                false => self.round(&mut searched).await,
            };
            match step {
                Ok(None) => {}
                // The next round waits for the repair, or works on its result.
                Err(error)
                    if is_damage(&error)
                        && (is_damaged() || self.snapshots.installs() != installs) => {}
                Ok(Some(step)) => {
                    erasures.set_step(step);
                    tokio::time::sleep(POLL_INTERVAL).await;
                }
                Err(error) => {
                    tracing::error!(%error, "erased bodies cannot be removed; this node stops");
                    return failed.stop_for(&error);
                }
            }
        }
    }

    /// Takes all steps that are possible now. Returns the one that has to wait, if there is one.
    async fn round(&self, searched: &mut Searched) -> Result<Option<ErasureStep>, DataError> {
        let (erasures, installs) = (&self.snapshots.erasures, self.snapshots.installs());
        if erasures.compacted() < erasures.requested() {
            // Listed first: an erasure that is applied after the check still has readers.
            let (keys, height) = erasures.uncompacted();
            if self.store.erased_bodies_are_readable() {
                return Ok(Some(ErasureStep::Readers));
            }
            erasures.set_step(ErasureStep::Compaction);
            self.compact(keys).await?;
            let unfinished = |this: &Self| this.store.unfinished_sweep().map_err(DataError::from);
            while self.snapshots.installs() == installs
                && let Some(sweep) = self.blocking(unfinished).await?
            {
                self.sweep(sweep, installs).await?;
            }
            let compacted = move |this: &Self| {
                this.snapshots.erasures.set_compacted(height);
                Ok(())
            };
            self.unless_replaced(installs, compacted).await?;
        }
        let Some(last) = erasures.newest_up_to(erasures.compacted()) else {
            return Ok(None);
        };
        let height = last.height;
        let renew = move |this: &Self| this.snapshots.renew_after_erasure(height);
        if !self.blocking(renew).await? {
            return Ok(Some(ErasureStep::Snapshot));
        }
        let remove = move |this: &Self| this.snapshots.remove_with_erased(height);
        if !self.blocking(remove).await? {
            return Ok(Some(ErasureStep::Transfer));
        }
        if searched.0 != (installs, height) {
            erasures.set_step(ErasureStep::Log);
            *searched = ((installs, height), self.last_with_erased_body().await?);
        }
        if let Some(index) = searched
            .1
            .filter(|index| self.log.first_index().is_some_and(|first| first <= *index))
        {
            // If Raft has ended, this is reported elsewhere.
            let purged = purge::purge(&self.snapshots, &self.raft, index);
            let _ = tokio::time::timeout(PURGE_TIMEOUT, purged).await;
            return Ok(Some(ErasureStep::Log));
        }
        let unused =
            |this: &Self| (this.snapshots.versions().remove_unused()).map_err(DataError::from);
        if !self.blocking(unused).await? {
            return Ok(Some(ErasureStep::Backup));
        }
        purge::compact(&self.log, self.io).await?;
        let finish = move |this: &Self| {
            let (erasures, took) = this.snapshots.erasures.finish(&this.store, height)?;
            tracing::info!(
                erasures,
                height,
                ?took,
                "erased bodies are gone from the data directory"
            );
            Ok(())
        };
        self.unless_replaced(installs, finish).await?;
        Ok(None)
    }

    /// Removes the bodies of one kind from the state and its tables. Each page is a short write beside those of apply.
    async fn sweep(&self, mut sweep: Sweep, installs: u64) -> Result<(), DataError> {
        let erasures = &self.snapshots.erasures;
        let step = |sweep: &Sweep| {
            let last = sweep.erased.through_height;
            let height = sweep.swept().below.min(last);
            erasures.set_step(ErasureStep::Sweep { height, last });
        };
        while !sweep.is_done() && self.snapshots.installs() == installs {
            let (mut keys, mut pages) = (Vec::new(), 0);
            while !sweep.is_done() && pages < PAGES_PER_STRETCH {
                step(&sweep);
                let page = move |this: &Self| {
                    let found = this.store.sweep_page::<DataError>(&mut sweep);
                    Ok((found?, sweep))
                };
                let (found, rest) = self.blocking(page).await?;
                keys.extend(found);
                (sweep, pages) = (rest, pages + 1);
            }
            while self.store.erased_bodies_are_readable() {
                erasures.set_step(ErasureStep::Readers);
                let renew = |this: &Self| this.certifier.renew_view().map_err(DataError::from);
                self.blocking(renew).await?;
                tokio::time::sleep(POLL_INTERVAL).await;
            }
            step(&sweep);
            self.compact(keys).await?;
            let done = sweep.clone();
            let note = move |this: &Self| this.store.set_swept(&done).map_err(DataError::from);
            self.unless_replaced(installs, note).await?;
        }
        Ok(())
    }

    /// Compacts the tables with these sorted keys: one range at a time, so that the node can stop in between.
    async fn compact(&self, mut keys: Vec<Vec<u8>>) -> Result<(), DataError> {
        while !keys.is_empty() {
            let disk = self.store.disk();
            let next = move || erased::compact_next(&*disk, keys).map_err(DataError::from);
            keys = run_blocking(self.io, next).await?;
        }
        Ok(())
    }

    /// The index of the last entry of the Raft log that has an erased body, up to the newest snapshot.
    async fn last_with_erased_body(&self) -> Result<Option<u64>, DataError> {
        let end = self
            .snapshots
            .newest()
            .map_or(0, |newest| newest.index() + 1);
        let (mut next, mut found) = (Some(0), None);
        while let Some(first) = next {
            let search = move |this: &Self| {
                let records = this.log.read(first..end, SEARCH_BYTES)?;
                let next = records.last().map(|(index, _)| index + 1);
                for (index, record) in records.iter().rev() {
                    if has_erased_body(&this.store, &from_bytes(record)?) {
                        return Ok((next, Some(*index)));
                    }
                }
                Ok((next, found))
            };
            (next, found) = self.blocking(search).await?;
        }
        Ok(found)
    }

    async fn blocking<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Self) -> Result<T, DataError> + Send + 'static,
    ) -> Result<T, DataError> {
        let this = self.clone();
        run_blocking(self.io, move || work(&this)).await
    }

    /// Notes a result, unless another state was installed since: that one has files of its own.
    async fn unless_replaced(
        &self,
        installs: u64,
        note: impl FnOnce(&Self) -> Result<(), DataError> + Send + 'static,
    ) -> Result<(), DataError> {
        self.blocking(move |this| {
            let _state_lock = this.snapshots.lock_state();
            match this.snapshots.installs() == installs {
                true => note(this),
                false => Ok(()),
            }
        })
        .await
    }
}
