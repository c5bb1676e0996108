//! Applies the node's own Raft log to a verified state, and makes that the state in use.
//!
//! A node that takes part gets a state with exactly the blocks that it had, so nothing changes for Raft or for cosigning.
//! Apply waits only for the last few blocks and the rename. After a crash, the folder has the old state or the new one.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use cairn_ledger::data::state::Writes;
use cairn_ledger::data::{checkpoint, records};
use cairn_storage::{SignGuard, StateStore};
use openraft::LogIdOptionExt as _;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::fetch::Fetched;
use super::{Attempt, Node, Obstacle};
use crate::cosign::stored_epochs;
use crate::damage::DataError;
use crate::recovery::replay::{CACHE_BYTES, Replay, position_of};
use crate::snapshot::verify::check_certificate;
use crate::threads::run_blocking;
use crate::types::{Position, to_bytes};

/// Apply is paused once a round of catching up takes less. Under a load at which none does, the node goes on as it is.
const SHORT_ROUND: Duration = Duration::from_millis(500);
/// The heights whose certificates are copied at a time, or skipped if they cannot be read.
const CERTIFICATES: u64 = 256;

impl Attempt {
    pub(super) async fn switch_to(self: &Arc<Self>, fetched: Fetched) -> Result<(), Obstacle> {
        let (this, cancelled) = (self.clone(), CancellationToken::new());
        let _cancel_on_drop = cancelled.clone().drop_guard();
        run_blocking(self.io, move || this.switch(&fetched.state, cancelled)).await
    }

    fn switch(&self, new: &StateStore, cancelled: CancellationToken) -> Result<(), Obstacle> {
        let mut replay = Replay::new(&self.chain, new, CACHE_BYTES);
        replay.cancelled = cancelled;
        self.repair.meter.begin("applying the Raft log", 0, 1);
        // The copy of the old state's handle outlasts the switch.
        let old = (self.old.as_ref()).map(|old| StateStore::new_unchecked(old.disk()));
        let mut copied = 0;
        // Returns the position, and how long catching up took.
        let mut round = || {
            let began = Instant::now();
            let caught_up = (self.catch_up(&replay, new)?, began.elapsed());
            if let Some(old) = &old {
                copied = self.copy_readable(old, new, copied)?;
            }
            new.sync()?;
            Ok::<_, DataError>(caught_up)
        };
        // Only catching up is timed: each round repeats the reads that fail, which a bad disk makes slow.
        round()?;
        while round()?.1 >= SHORT_ROUND {}
        let Node::Started(installer, stopped) = &self.node else {
            self.check_same_blocks(new)?;
            return Ok(self.adopt_without_node()?);
        };
        let state_lock = installer.snapshots.lock_state();
        let (position, _) = round()?;
        self.node.takes_part()?;
        self.check_same_blocks(new)?;
        let switched = installer.continue_on_new_version(position).and_then(|()| {
            drop(state_lock);
            // Certificates and evidence are stored without that lock.
            old.map_or(Ok(0), |old| self.copy_readable(&old, new, copied))?;
            installer.cosigner.certifier.renew_view()?;
            installer.snapshots.snapshot_idle_tip()
        });
        // It is unknown which of the two states the folder names.
        Ok(switched.inspect_err(|error| stopped.stop_for(error))?)
    }

    /// Applies the entries that the node has applied, and returns the position of `new`.
    fn catch_up(&self, replay: &Replay<'_>, new: &StateStore) -> Result<Position, DataError> {
        let (own, reached) = (self.node.position(), position_of(new)?);
        if own.last_applied.next_index() < reached.last_applied.next_index() {
            return Ok(reached);
        }
        replay.log_before(&self.log, own.last_applied.next_index())?;
        new.commit_block(&Writes::new(), &to_bytes(&own)?)?;
        Ok(own)
    }

    /// Fails if `new` contradicts the newest block that this node has computed, or the newest that it has signed.
    fn check_same_blocks(&self, new: &StateStore) -> Result<(), Obstacle> {
        let tip = self.old.as_ref().and_then(|old| records::tip(old).ok()?);
        let computed = tip.map(|tip| (tip.header.height, tip.header_hash));
        let guard = SignGuard::open(self.log.clone()).map_err(DataError::from)?;
        let signed = guard.held().map(|held| (held.height, held.hash));
        for (height, hash) in computed.into_iter().chain(signed) {
            let header = records::header_at(new, height).map_err(DataError::from)?;
            if header.is_some_and(|header| checkpoint::header_hash(&header) != hash) {
                return Err(Obstacle::Diverged { height });
            }
        }
        Ok(())
    }

    fn adopt_without_node(&self) -> Result<(), DataError> {
        self.log.sync()?;
        self.versions.adopt()?;
        // They share the damaged files. The start makes a new one.
        for (height, _) in self.versions.snapshots()? {
            self.versions.remove_snapshot(height)?;
        }
        Ok(())
    }

    /// Copies what no block computes, as far as it can be read: the evidence of equivocation, and the valid certificates
    /// from the height `first` on, which have this node's first cosignatures. Returns the height of the newest.
    fn copy_readable(
        &self,
        old: &StateStore,
        new: &StateStore,
        first: u64,
    ) -> Result<u64, DataError> {
        let (last, mut newest) = (records::tip(new)?.map_or(0, |tip| tip.header.height), first);
        let mut epochs = self.epochs.clone();
        // A record can be wrong under a valid checksum, and would then replace one that was verified.
        let mut is_valid = |height, certificate: &_| {
            let verifies = |epochs: &_| {
                check_certificate(&self.chain, epochs, new, height, certificate).is_ok()
            };
            // The members may have changed during the repair.
            verifies(&epochs)
                || stored_epochs(&self.chain, new).is_ok_and(|stored| {
                    epochs = stored;
                    verifies(&epochs)
                })
        };
        for page in (first..=last).step_by(CERTIFICATES as usize) {
            let heights = page..=last.min(page + CERTIFICATES - 1);
            let found = old.checkpoints_from(page, CERTIFICATES as usize);
            for (height, certificate) in found.unwrap_or_default() {
                if heights.contains(&height) && is_valid(height, &certificate) {
                    new.merge_checkpoint(height, &certificate)?;
                    newest = height;
                }
            }
        }
        let sets = (0..=self.epochs.newest().epoch).filter_map(|epoch| self.epochs.set(epoch));
        let members = BTreeSet::from_iter(sets.flat_map(|set| &set.members).map(|it| it.raft_id));
        for (key, evidence) in old.readable_equivocations(members.into_iter()) {
            new.put_equivocation(key, &evidence)?;
        }
        Ok(newest)
    }
}
