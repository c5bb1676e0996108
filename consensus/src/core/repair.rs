//! Repairs the state of a node that has started. The steps are in `crate::repair`.

use std::time::Duration;

use cairn_ledger::governance::epochs::Epochs;
use cairn_storage::DiskError;
use openraft::async_runtime::watch::WatchReceiver as _;

use super::Core;
use crate::damage::DataError;
use crate::repair::{Attempt, Node, Obstacle, Repair, Repaired};
use crate::threads::run_blocking;

const POLL_INTERVAL: Duration = Duration::from_millis(250);

impl Core {
    /// The first damage that is known in the state that is in use.
    pub fn state_damage(&self) -> Option<DiskError> {
        self.shared.store.disk().damage()
    }

    /// See [`cairn_storage::DatabaseVersions::contain_damage`].
    pub(super) async fn contain_damage(&self, found: Vec<DiskError>) -> Result<bool, DataError> {
        let versions = self.shared.snapshots.versions().clone();
        let contain = move || Ok(versions.contain_damage(&found)?);
        run_blocking(self.shared.receiver.io, contain).await
    }

    pub(super) fn leads(&self) -> bool {
        let state = self.shared.raft.metrics().borrow_watched().state;
        state.is_leader() && self.shared.stopped.cause().is_none()
    }

    /// Makes one attempt to replace the state by another member's. A node that takes part goes on doing so. One that has
    /// stopped must be started again afterwards.
    pub async fn repair_state(&self, repair: &Repair) -> Result<Repaired, Obstacle> {
        let shared = &self.shared;
        let reserved = shared.receiver.reserve_for_repair().await;
        let attempt = Attempt {
            _reserved: Some(reserved.ok_or(Obstacle::SnapshotArrives)?),
            repair: repair.clone(),
            me: shared.me,
            chain: shared.chain.clone(),
            epochs: Epochs::clone(&self.epochs().borrow()),
            log: shared.log.clone(),
            versions: shared.snapshots.versions().clone(),
            network: shared.network.clone(),
            old: Some((*shared.store).clone()),
            node: Node::Started(shared.installer.clone(), shared.stopped.clone()),
            io: shared.receiver.io,
        };
        attempt.run().await
    }

    /// Replaces all snapshots by one of the present state, because only they have a damaged file. Returns false if the
    /// state turns out to be damaged first, whose repair replaces them, too.
    pub(super) async fn replace_snapshots(&self) -> Result<bool, DataError> {
        self.shared.snapshots.suspect_all();
        while self.state_damage().is_none() {
            let snapshots = self.shared.snapshots.clone();
            let replace = move || snapshots.replace_suspects();
            if run_blocking(self.shared.receiver.io, replace).await? {
                return Ok(true);
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
        Ok(false)
    }

    /// Deletes the state that a repair has replaced, once nobody reads it. During an outage, the view may do so until the
    /// next certificate.
    pub async fn remove_replaced_state(&self) -> Result<(), DataError> {
        loop {
            let shared = self.shared.clone();
            let remove = move || {
                shared.certifier.renew_view()?;
                Ok::<_, DataError>(shared.snapshots.versions().remove_unused()?)
            };
            if run_blocking(self.shared.receiver.io, remove).await? {
                return Ok(());
            }
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }
}
