//! Provides the state of the newest certified block on a running node that has applied later ones.
//!
//! Usually that state is a database snapshot, the view. But a view is lost in a restart, and has no
//! files that a backup could copy. This task then rebuilds the state (`rebuild`), beside Raft, so that
//! no start waits for it. The next certificate cancels the work, and drops its result.

use std::sync::{Arc, Mutex};
use std::time::Duration;

use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_storage::{LogStore, StateStore};
use tokio::sync::watch;
use tokio::time::{Instant, sleep};
use tokio_util::sync::CancellationToken;

use crate::cosign::Certifier;
use crate::damage::DataError;
use crate::ledger_state::LedgerState;
use crate::locked;
use crate::recovery::rebuild::{Rebuild, compact_erased};
use crate::snapshot::Snapshots;
use crate::threads::{Io, run_blocking};

/// A certificate that has not come after this time is not waited for.
pub(crate) const STALLED_AFTER: Duration = Duration::from_secs(1);
/// The pause after a failure, such as a full disk.
const RETRY_INTERVAL: Duration = Duration::from_secs(10);

/// A state whose files have no erased body, and its certificate.
pub(crate) type Rebuilt = (StateStore, Arc<CertifiedCheckpoint>);

/// The task, and its result.
pub(crate) struct CertifiedState {
    pub(crate) chain: Arc<Chain>,
    pub(crate) log: Arc<LogStore>,
    pub(crate) ledger: Arc<LedgerState>,
    pub(crate) snapshots: Arc<Snapshots>,
    pub(crate) certifier: Arc<Certifier>,
    pub(crate) io: Io,
    /// The height for which a backup has asked last.
    pub(crate) wanted: watch::Sender<Option<u64>>,
    /// The last attempt, with its height.
    pub(crate) result: Mutex<Option<(u64, Result<Rebuilt, String>)>>,
}

impl CertifiedState {
    /// Asks for the state of the newest certified block. `None`: it is not there yet.
    pub(crate) fn request(&self) -> Result<Option<Rebuilt>, DataError> {
        let newest = self.certifier.certified_height();
        self.wanted.send_replace(newest);
        let result = locked(&self.result).clone();
        let result = result.filter(|(height, _)| Some(*height) == newest);
        result
            .map(|(_, result)| result.map_err(DataError::Unsuitable))
            .transpose()
    }

    /// Runs until the runtime ends.
    pub(crate) async fn run(self: Arc<Self>) {
        let height_of = |newest: &Option<Arc<CertifiedCheckpoint>>| {
            newest.as_ref().map(|newest| newest.header().height)
        };
        let mut certified = self.certifier.certified();
        loop {
            let newest = certified.borrow().clone();
            let height = height_of(&newest);
            let provide = async {
                if let Some(newest) = newest {
                    self.provide(newest).await;
                }
                std::future::pending::<()>().await;
            };
            tokio::select! {
                biased;
                _ = certified.wait_for(|newest| height_of(newest) != height) => {}
                () = provide => {}
            }
            *locked(&self.result) = None;
        }
    }

    async fn provide(self: &Arc<Self>, certified: Arc<CertifiedCheckpoint>) {
        let height = certified.header().height;
        let lacks_view = || self.ledger.view().is_none_or(|view| view.height() < height);
        // Only a few uncertified checkpoints keep their database snapshots.
        if lacks_view() && self.ledger.view().is_some() {
            sleep(STALLED_AFTER).await;
        }
        if lacks_view() {
            // The map hides erased bodies, so reads need not wait for their removal.
            let serve = move |this: &Self, state: StateStore, _: &_| {
                this.certifier.serve_rebuilt(height, state.snapshot()?);
                Ok(())
            };
            self.rebuild_for(&certified, serve).await;
            *locked(&self.result) = None;
        }
        _ = self
            .wanted
            .subscribe()
            .wait_for(|at| *at == Some(height))
            .await;
        // A backup gets a state of its own, because no compaction removes what a view can read.
        let clean =
            |_: &Self, state, cancelled: &_| compact_erased(&state, cancelled).map(|()| state);
        let state = self.rebuild_for(&certified, clean).await;
        *locked(&self.result) = Some((height, Ok((state, certified))));
    }

    /// Rebuilds the state and passes it to `finish`, until that succeeds. Dropping the future cancels the work.
    async fn rebuild_for<T: Send + 'static>(
        self: &Arc<Self>,
        certified: &Arc<CertifiedCheckpoint>,
        finish: impl Fn(&Self, StateStore, &CancellationToken) -> Result<T, DataError>
        + Copy
        + Send
        + 'static,
    ) -> T {
        let (height, cancelled) = (certified.header().height, CancellationToken::new());
        let _cancel_on_drop = cancelled.clone().drop_guard();
        loop {
            let (this, certified, cancelled) = (self.clone(), certified.clone(), cancelled.clone());
            let work = move || {
                finish(
                    &this,
                    this.rebuild(&certified, cancelled.clone())?,
                    &cancelled,
                )
            };
            let error = match run_blocking(self.io, work).await {
                Ok(done) => return done,
                Err(error) => error.to_string(),
            };
            tracing::warn!(
                height,
                error,
                "the state of the newest certified block could not be rebuilt; retrying"
            );
            *locked(&self.result) = Some((height, Err(error)));
            sleep(RETRY_INTERVAL).await;
        }
    }

    fn rebuild(
        &self,
        certified: &CertifiedCheckpoint,
        cancelled: CancellationToken,
    ) -> Result<StateStore, DataError> {
        let (height, began) = (certified.header().height, Instant::now());
        tracing::info!(
            height,
            "later blocks have no certificate: rebuilding the state of the newest certified block"
        );
        // Held, so that it is not removed meanwhile.
        let _base = self.snapshots.newest();
        let rebuild = Rebuild {
            chain: &self.chain,
            versions: &**self.snapshots.versions(),
            log: &self.log,
            state: &self.ledger.store,
            cancelled,
        };
        let state = rebuild.state_at(height, &certified.to_proto())?;
        tracing::info!(height, took = ?began.elapsed(), "the certified state was rebuilt");
        Ok(state)
    }
}
