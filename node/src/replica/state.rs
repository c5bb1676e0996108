//! What a replica's follower shares with the API: the verified view, and how current it is.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use cairn_consensus::{Clock as _, MapChanges, StopCause, StopSignal, SystemClock};
use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::governance::epochs::Epochs;
use cairn_proto::v1;
use cairn_storage::View;
use tokio::sync::watch;

/// A replica whose view is older is not ready. Members renew a certificate every 3 s. Only their
/// signatures count: a source that says that it has nothing newer may be cut off itself.
const MAX_AGE: Duration = Duration::from_secs(30);

/// A running replica.
#[derive(Debug)]
pub struct Replica {
    pub chain: Arc<Chain>,
    /// The changed keys of the latest steps, for replicas that follow this one.
    pub changes: MapChanges,
    view: Mutex<Option<Arc<View>>>,
    certified: watch::Sender<Option<Arc<CertifiedCheckpoint>>>,
    epochs: watch::Sender<Arc<Epochs>>,
    is_starting: watch::Sender<bool>,
    stopped: StopSignal,
    progress: Mutex<Progress>,
}

/// The follower's progress.
#[derive(Debug, Default)]
pub(super) struct Progress {
    pub sources: Vec<v1::SourceStatus>,
    /// The pairs and the percentage of a whole copy that is under way.
    pub copying: Option<(u64, u32)>,
    pub copies: u64,
}

impl Replica {
    /// A replica of `chain` without a view, with the addresses of its sources.
    pub fn new(chain: Arc<Chain>, sources: &[String]) -> Replica {
        let sources = sources.iter().map(|address| v1::SourceStatus {
            address: address.clone(),
            ..Default::default()
        });
        Replica {
            epochs: watch::Sender::new(Arc::new(Epochs::of_genesis(&chain))),
            chain,
            changes: MapChanges::default(),
            view: Mutex::default(),
            certified: watch::Sender::default(),
            is_starting: watch::Sender::new(true),
            stopped: StopSignal::default(),
            progress: Mutex::new(Progress {
                sources: sources.collect(),
                ..Progress::default()
            }),
        }
    }

    /// The verified view from which reads are answered.
    pub fn view(&self) -> Option<Arc<View>> {
        let view = self.view.lock().unwrap_or_else(PoisonError::into_inner);
        view.clone()
    }

    /// The view's certificate. It changes right after the view.
    pub fn certified(&self) -> watch::Receiver<Option<Arc<CertifiedCheckpoint>>> {
        self.certified.subscribe()
    }

    /// The member sets, at least up to the view's epoch.
    pub fn epochs(&self) -> Arc<Epochs> {
        self.epochs.borrow().clone()
    }

    /// True from the start until one source has sent a recent certificate, or every source has failed.
    pub fn is_starting(&self) -> watch::Receiver<bool> {
        self.is_starting.subscribe()
    }

    /// Why the replica stopped following. `None` while it follows.
    pub fn stopped(&self) -> watch::Receiver<Option<String>> {
        self.stopped.subscribe()
    }

    /// The kind of that reason.
    pub fn stop_cause(&self) -> Option<StopCause> {
        self.stopped.cause()
    }

    /// Why clients should be sent to other nodes.
    pub fn not_ready_reason(&self) -> Option<String> {
        if self.stop_cause().is_some() {
            return Some("this replica has stopped following the ledger".to_owned());
        }
        let Some(view) = self.view() else {
            return Some("this replica has no verified copy of the map yet".to_owned());
        };
        if *self.is_starting.borrow() {
            return Some("this replica has just started, and is catching up".to_owned());
        }
        let age = age(view.checkpoint());
        (age > MAX_AGE).then(|| {
            let seconds = age.as_secs();
            format!(
                "this replica's checkpoint is {seconds} s old, and members may have a newer one"
            )
        })
    }

    /// The status for the operator, without `faults`.
    pub fn status(&self) -> v1::GetReplicaStatusResponse {
        let not_ready = self.not_ready_reason().unwrap_or_default();
        let view = self.view();
        let checkpoint = view.as_ref().map(|view| view.checkpoint());
        let header = checkpoint.map(CertifiedCheckpoint::header);
        let age = checkpoint.map(age).unwrap_or_default();
        let progress = self.progress();
        v1::GetReplicaStatusResponse {
            ledger: self.chain.genesis.name.clone(),
            chain_id: self.chain.id.to_bytes(),
            version: env!("CARGO_PKG_VERSION").to_owned(),
            certified_height: header.map(|header| header.height),
            tree_size: header.map_or(0, |header| header.tree_size),
            age_ms: u64::try_from(age.as_millis()).unwrap_or(u64::MAX),
            rules_version: header.map_or(0, |header| header.rules_version),
            copied_pairs: progress.copying.map(|(pairs, _)| pairs),
            copied_percent: progress.copying.map_or(0, |(_, percent)| percent),
            copies: progress.copies,
            not_ready,
            stopped: self.stopped.reason().unwrap_or_default(),
            sources: progress.sources.clone(),
            faults: Vec::new(),
        }
    }

    pub(super) fn progress(&self) -> MutexGuard<'_, Progress> {
        self.progress.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub(super) fn set_epochs(&self, epochs: Epochs) {
        self.epochs.send_replace(Arc::new(epochs));
    }

    /// Answers from `view` from now on, or not at all.
    pub(super) fn serve(&self, view: Option<View>) {
        let certified = view.as_ref().map(|view| view.checkpoint().clone().into());
        let mut served = self.view.lock().unwrap_or_else(PoisonError::into_inner);
        let old = std::mem::replace(&mut *served, view.map(Arc::new));
        // Dropping the last view of a database closes it, which readers must not wait for.
        drop((served, old));
        self.certified.send_replace(certified);
    }

    pub(super) fn end_start(&self) {
        self.is_starting.send_if_modified(std::mem::take);
    }

    pub(super) fn stop(&self, cause: StopCause, reason: String) {
        self.end_start();
        self.stopped.stop(cause, reason);
    }
}

/// The time since `checkpoint` was known to be the latest, by this machine's clock.
pub(super) fn age(checkpoint: &CertifiedCheckpoint) -> Duration {
    let now_ms = SystemClock.now_ms();
    Duration::from_millis(now_ms.saturating_sub(checkpoint.latest_as_of_ms()))
}
