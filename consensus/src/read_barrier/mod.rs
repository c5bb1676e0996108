//! The read barrier: waits until this node's view has every block that was certified before a read began.
//!
//! A quorum has signed every certificate, and any two quorums share an honest member. So the node asks the members for
//! the highest block that each has signed. If a quorum has signed nothing above the view, nothing above the view is
//! certified. That needs no leader, no clock and no signature. A member that understates its height cannot hide a block,
//! and a member that overstates its height is not counted.
//!
//! - `rounds`: lets reads share the questions, and limits their rate.
//! - `reports`: decides which rounds the responses confirm.

mod reports;
mod rounds;

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use cairn_ledger::edition::LINEARIZABLE_READS;
use cairn_ledger::governance::epochs::{Epochs, NodeKeys};
use cairn_ledger::governance::upgrade::RulesSchedule;
use cairn_storage::View;
use tokio::sync::watch;

use self::reports::{Reports, is_in_every_quorum};
pub use self::rounds::ReadBarrierError;
use self::rounds::{Members, Rounds};
use crate::cosign::{Certifier, MemberSigner, next_epoch, others};
use crate::ledger_state::LedgerState;
use crate::network::{Lane, Network};
use crate::peers::request_kind::RequestKind;
use crate::recovery::participation::RollbackCheck;
use crate::stop::{StopCause, StopSignal};

/// The barrier of one node. [`ReadBarrier::run`] must be running.
pub(crate) struct ReadBarrier {
    node_keys: NodeKeys,
    ledger: Arc<LedgerState>,
    signer: Arc<MemberSigner>,
    certifier: Arc<Certifier>,
    network: Arc<dyn Network>,
    /// Whether the rollback check lets this node sign.
    ready: watch::Receiver<bool>,
    stopped: StopSignal,
    rounds: Rounds,
    /// One more than the height of the last view that was found to need no barrier, or 0.
    exempt_view: AtomicU64,
}

impl ReadBarrier {
    pub(crate) fn new(check: &RollbackCheck, ledger: Arc<LedgerState>) -> ReadBarrier {
        ReadBarrier {
            node_keys: check.node_keys.clone(),
            ledger,
            signer: check.cosigner.signer.clone(),
            certifier: check.cosigner.certifier.clone(),
            network: check.network.clone(),
            ready: check.ready.subscribe(),
            stopped: check.stopped.clone(),
            rounds: Rounds::default(),
            exempt_view: AtomicU64::new(0),
        }
    }

    /// Returns when the view has every block that was certified before this call.
    pub(crate) async fn wait(&self) -> Result<(), ReadBarrierError> {
        if self.ledger.view().is_some_and(|view| self.is_exempt(&view)) || self.confirms_alone() {
            return Ok(());
        }
        self.rounds.wait().await
    }

    /// Runs the rounds that reads ask for, until the runtime ends.
    pub(crate) async fn run(self: Arc<Self>) {
        self.rounds.run(&*self, self.certifier.certified()).await;
    }

    /// The highest block that this member has signed. `None`: the sign guard may lack a signature of the member.
    pub(crate) fn signed_height(&self) -> Option<u64> {
        let is_intact = matches!(self.stopped.cause(), None | Some(StopCause::DiskFull));
        let is_member = self.node_keys.is_in(self.epochs().newest());
        let counts = *self.ready.borrow() && is_intact && is_member;
        counts.then(|| self.signer.signed_height())
    }

    /// Whether members may still run a release that does not know the question. That ends as soon as the change of
    /// the edition is recorded, because a node that is cut off afterwards cannot tell when the edition begins.
    fn is_exempt(&self, view: &View) -> bool {
        if LINEARIZABLE_READS.is_in(view.checkpoint().header().rules_version) {
            return false;
        }
        if self.exempt_view.load(Ordering::Relaxed) == view.height() + 1 {
            return true;
        }
        let is_exempt = RulesSchedule::of(view).is_ok_and(|schedule| {
            let next = schedule.next.map(|change| change.rules_version);
            !next.is_some_and(|next| LINEARIZABLE_READS.is_in(next))
        });
        if is_exempt {
            self.exempt_view.store(view.height() + 1, Ordering::Relaxed);
        }
        is_exempt
    }

    /// Whether nothing can be certified without this member, and the view has all that the member has signed. Such a
    /// read needs no round, and is therefore not held to the rate of rounds.
    fn confirms_alone(&self) -> bool {
        let epochs = self.epochs();
        if !is_in_every_quorum(epochs.newest(), self.me()) {
            return false;
        }
        let heights = self.signed_height().zip(self.view_height(&epochs));
        heights.is_some_and(|(signed, view)| signed <= view)
    }

    fn epochs(&self) -> Arc<Epochs> {
        self.certifier.epochs.get()
    }

    /// The height of the view, if the newest members certify the next block. Otherwise the view lacks a change of members.
    fn view_height(&self, epochs: &Epochs) -> Option<u64> {
        let view = self.ledger.view()?;
        let is_current = next_epoch(view.checkpoint().header()) == epochs.newest().epoch;
        is_current.then(|| view.height())
    }
}

impl Members for ReadBarrier {
    fn me(&self) -> u64 {
        self.node_keys.raft_id
    }

    fn own_height(&self) -> Option<u64> {
        self.signed_height()
    }

    fn peers(&self) -> Vec<u64> {
        let epochs = self.epochs();
        if is_in_every_quorum(epochs.newest(), self.me()) {
            return Vec::new();
        }
        others(&epochs, self.me()).collect()
    }

    async fn ask(&self, peer: u64) -> Option<u64> {
        let request = RequestKind::SignedHeight.frame(&[]);
        let response = self.network.call(peer, Lane::Control, request).await.ok()?;
        Some(u64::from_be_bytes(response[..].try_into().ok()?))
    }

    fn confirmed_round(&self, reports: &Reports) -> u64 {
        let epochs = self.epochs();
        self.view_height(&epochs).map_or(0, |height| {
            reports.confirmed_round(epochs.newest(), self.me(), height)
        })
    }
}
