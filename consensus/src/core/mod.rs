//! [`Core`]: the handle to one member's consensus, with which it is started, used and stopped.
//!
//! [`Core::start`] continues from what the node's disks hold. Entries are submitted with
//! [`Core::submit`] and [`Core::wait`]; [`Core::view`] and [`Core::certified`] return what is
//! certified. A node that stopped taking part ([`CoreStatus::stopped`]) still serves reads.
//!
//! - `config`: what a start needs, and why it fails.
//! - `start`: opens the disks and starts Raft. `tasks` spawns every task, and `shared` holds the result.
//! - `admit`: checks the entries of clients, in groups.
//! - `submission`: what a client is told about an entry that it submits.
//! - `catch_up`: when a node that has started may serve the current state.
//! - `compact`: shortens the Raft log for the operator.
//! - `self_repair`: what a node does about a damaged state. `repair`: replaces that state.
//! - `key_switch`: when a node may switch to its next keys.
//! - `inbound`: handles the requests of other members.
//! - `status`, `lag`, `backlog`, `quorum_monitor`: what operators and clients learn of this node.

mod admit;
pub(crate) mod backlog;
mod catch_up;
pub(crate) mod compact;
pub(crate) mod config;
mod inbound;
mod key_switch;
pub(crate) mod lag;
mod quorum_monitor;
mod repair;
pub(crate) mod self_repair;
mod shared;
pub(crate) mod start;
pub(crate) mod status;
pub(crate) mod submission;
mod tasks;

use std::collections::{BTreeMap, BTreeSet};
use std::ops::Deref;
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::Duration;

use async_trait::async_trait;
use bytes::Bytes;
use cairn_ledger::data::admission::Admitted;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::data::records::{self, EntryOutcome};
use cairn_ledger::data::state::StateError;
use cairn_ledger::governance::epochs::{Epochs, MembershipStatus};
use cairn_ledger::governance::members;
use cairn_ledger::governance::upgrade::RulesSchedule;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::signers;
use cairn_proto::v1;
use cairn_storage::{EquivocationKey, StateSnapshot, View};
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::errors::{InitializeError, RaftError};
use openraft::{EmptyNode, ServerState};
use tokio::sync::watch;
use tokio::time::Instant;

use self::compact::CompactError;
use self::config::{CoreConfig, InitError, StartError};
use self::lag::Lag;
use self::shared::Shared;
use self::start::StartMode;
use self::status::{CoreStatus, PeerView};
use crate::cosign::{CosignError, others, tree_heads};
use crate::leadership::leadership_transfer::TransferError;
use crate::locked;
use crate::map_changes::MapChanges;
use crate::network::{Clock as _, Inbound, Lane};
use crate::peers::key_proof;
use crate::peers::quorum::{Cosigners, Quorum};
use crate::pending::rejected::SubmitRejected;
use crate::read_barrier::ReadBarrierError;
use crate::recovery::backup;
use crate::recovery::rollback::ResumeError;
use crate::stop::StopSignal;

/// How long forming a cluster waits for the other members, which may still be starting.
const INITIALIZE_TIMEOUT: Duration = Duration::from_secs(15);
/// The status of a member whose key proof is invalid.
const OTHER_KEYS: &str = "its node runs with a different cosigning key or raft_id than the member set lists; restart \
                          the node with the listed key and raft_id";

/// A running member. Clones refer to the same one.
#[derive(Clone)]
pub struct Core {
    /// A trait object, so that the compiler does not prove again for each handler of the node that all types in
    /// [`Shared`] and in Raft are `Send` and `Sync`.
    shared: Arc<dyn Deref<Target = Shared> + Send + Sync>,
}

impl Core {
    /// Starts the member on its disks. It takes part as soon as enough other members have answered
    /// its rollback check. If the cluster is not formed yet, it waits for [`Core::initialize`] on
    /// this node or another.
    pub async fn start(config: CoreConfig) -> Result<Core, StartError> {
        Self::start_as(config, StartMode::Member).await
    }

    /// Starts a node that will become a member, or whose key will change. The ledger need not list
    /// it yet. It cosigns from the first epoch that does; from then on, this is the same as
    /// [`Core::start`].
    pub async fn join(config: CoreConfig) -> Result<Core, StartError> {
        Self::start_as(config, StartMode::Joining).await
    }

    async fn start_as(config: CoreConfig, mode: StartMode) -> Result<Core, StartError> {
        let shared = Arc::new(start::start(config, mode).await?);
        Ok(Core {
            shared: Arc::new(shared),
        })
    }

    /// Forms the cluster of the genesis members. An operator does this once, on one node.
    pub async fn initialize(&self) -> Result<(), InitError> {
        let mut ready = self.shared.ready.subscribe();
        let asked = tokio::time::timeout(INITIALIZE_TIMEOUT, ready.wait_for(|ready| *ready)).await;
        asked
            .map_err(|_| InitError::NotReady)?
            .map_err(|_| InitError::NotReady)?;
        let members = self.shared.chain.members.members.iter();
        let members: BTreeMap<u64, EmptyNode> = members
            .map(|member| (member.raft_id, EmptyNode {}))
            .collect();
        match self.shared.raft.initialize(members).await {
            Ok(()) => Ok(()),
            Err(RaftError::APIError(InitializeError::NotAllowed(_))) => {
                Err(InitError::AlreadyFormed)
            }
            Err(error) => Err(InitError::Raft(error.to_string())),
        }
    }

    /// Adds admitted entries to the leader's queue, directly or by forwarding them. `Ok`: the entry
    /// is queued, or already recorded. What the client waits for determines how soon the leader
    /// requests a checkpoint.
    pub async fn submit(
        &self,
        entries: Vec<Admitted>,
        wait_for: v1::WaitFor,
    ) -> Vec<Result<(), SubmitRejected>> {
        let awaited = wait_for == v1::WaitFor::Certified;
        self.shared.submitter.submit(entries, awaited).await
    }

    /// Whether a registered author signs with this key after the newest block or, before there is
    /// one, in the genesis. This only protects the queue; the decision is made in apply.
    pub fn is_signer(&self, key: &[u8]) -> Result<bool, StateError> {
        let submitter = &self.shared.submitter;
        let state = submitter.reads.state()?;
        if state.is_empty() {
            let authors = &submitter.chain.genesis.authors;
            return Ok(authors.iter().any(|author| author.public_key == key));
        }
        Ok(signers::signer(&*state, key)?.is_some())
    }

    /// The work of the state's database since it was opened.
    pub fn state_activity(&self) -> cairn_storage::Activity {
        self.shared.store.disk().activity()
    }

    /// The status of an entry: unknown, pending, rejected, committed or certified.
    pub fn entry_status(&self, id: &Hash) -> Result<v1::EntryStatus, StateError> {
        let outcome = records::entry_outcome(&*self.shared.store, id)?;
        Ok(self.status_of(id, outcome))
    }

    fn status_of(&self, id: &Hash, outcome: Option<EntryOutcome>) -> v1::EntryStatus {
        let shared = &self.shared;
        let mut status = v1::EntryStatus {
            entry_id: id.to_bytes(),
            ..v1::EntryStatus::default()
        };
        let state = match outcome {
            None if shared.tracker.is_pending(id) => v1::EntryState::Pending,
            None => v1::EntryState::Unknown,
            Some(outcome) => {
                status.height = outcome.height;
                if outcome.rejected != 0 {
                    status.reason = outcome.rejected;
                    v1::EntryState::Rejected
                } else {
                    status.leaf_index = outcome.leaf_index;
                    let certified = shared.certifier.certified_height();
                    if certified.is_some_and(|certified| certified >= outcome.height) {
                        v1::EntryState::Certified
                    } else {
                        v1::EntryState::Committed
                    }
                }
            }
        };
        status.set_state(state);
        status
    }

    /// Waits until the entry is committed (or certified) or rejected. At the deadline, returns the
    /// current status. A rejection counts once it is committed, like an acceptance.
    pub async fn wait(
        &self,
        id: &Hash,
        wait_for: v1::WaitFor,
        deadline: Instant,
    ) -> Result<v1::EntryStatus, StateError> {
        let (status, _) = self.wait_for_details(id, wait_for, deadline).await?;
        Ok(status)
    }

    /// [`Core::wait`], and the details of a rejection if this node decided the entry meanwhile.
    pub async fn wait_for_details(
        &self,
        id: &Hash,
        wait_for: v1::WaitFor,
        deadline: Instant,
    ) -> Result<(v1::EntryStatus, Option<String>), StateError> {
        let update = self.shared.tracker.outcome_of(id);
        let state = self.shared.submitter.reads.state()?;
        let status = self.status_of(id, records::entry_outcome(&*state, id)?);
        // It would keep the values of its block in memory during the wait.
        drop(state);
        let (status, details) = if status.height == 0 && !decided(&status) {
            let update = tokio::time::timeout_at(deadline, update).await;
            let update = update.ok().and_then(Result::ok).unwrap_or_default();
            let status = match update.outcome {
                Some(outcome) => self.status_of(id, Some(outcome)),
                None => self.entry_status(id)?,
            };
            (status, update.details)
        } else {
            drop(update);
            (status, None)
        };
        self.shared.tracker.prune_waiters(id);
        if wait_for != v1::WaitFor::Certified || status.state() != v1::EntryState::Committed {
            return Ok((status, details));
        }
        let mut certified = self.certified();
        let covers = |newest: &Option<Arc<CertifiedCheckpoint>>| {
            let height = newest.as_ref().map(|newest| newest.header().height);
            height.is_some_and(|height| height >= status.height)
        };
        let _ = tokio::time::timeout_at(deadline, certified.wait_for(covers)).await;
        Ok((self.entry_status(id)?, details))
    }

    /// The view from which reads are answered: the state right after the newest certified
    /// checkpoint. `None`: nothing is certified yet, or that state is being rebuilt after a start.
    pub fn view(&self) -> Option<Arc<View>> {
        self.shared.ledger.view()
    }

    /// Waits until [`Core::view`] has every block that was certified, at any node, before this call. It fails after a
    /// second. Until a change to edition 11 is recorded, it returns at once, and promises nothing.
    pub async fn read_barrier(&self) -> Result<(), ReadBarrierError> {
        self.shared.read_barrier.wait().await
    }

    /// True from the start until the view has caught up with the other members, or has failed to. Meanwhile, the view
    /// must not be served as the current state.
    pub fn is_starting(&self) -> watch::Receiver<bool> {
        self.shared.is_starting.subscribe()
    }

    /// The state after the newest applied block. It may not be certified yet, so it serves to explain
    /// an outcome, but not for reads with proofs.
    pub fn applied_state(&self) -> Result<StateSnapshot, StateError> {
        Ok(self.shared.store.snapshot()?)
    }

    /// The keys that the latest blocks have changed.
    pub fn map_changes(&self) -> &MapChanges {
        &self.shared.ledger.map_changes
    }

    /// The newest certificate. It is updated for a later checkpoint and for newer cosignatures.
    pub fn certified(&self) -> watch::Receiver<Option<Arc<CertifiedCheckpoint>>> {
        self.shared.certifier.certified()
    }

    /// Signatures of the log at a certified `height`, from all members that answer, in formats that
    /// other transparency log tools read. They are not verified yet.
    pub async fn tree_head_signatures(
        &self,
        height: u64,
    ) -> Result<Vec<v1::TreeHeadSignatures>, CosignError> {
        tree_heads::ask(&self.shared.cosigner, &*self.shared.network, height).await
    }

    /// The epochs that this node knows, with their members and certified changes.
    pub fn epochs(&self) -> watch::Receiver<Arc<Epochs>> {
        self.shared.epochs.subscribe()
    }

    /// Whether the certified members include this node with its keys.
    pub fn membership_status(&self) -> MembershipStatus {
        self.epochs()
            .borrow()
            .membership_status(&self.shared.node_keys)
    }

    /// Whether the others may still need this node's vote, although it is no member any more.
    pub fn still_votes(&self) -> bool {
        let (voters, _) = self.raft_members();
        voters.iter().any(|set| set.contains(&self.shared.me))
            && !self.shared.released.load(Ordering::Relaxed)
    }

    /// Accepts the membership changes with which another member explains why it no longer connects
    /// to this node. They are verified, so a false claim has no effect.
    pub(crate) fn accept_notice(&self, changes: &[v1::EpochChange]) {
        if self.shared.epochs.learn(changes).is_ok() && self.membership_status().has_ended() {
            self.shared.released.store(true, Ordering::Relaxed);
        }
    }

    /// The nodes that this node may have to connect to: the newest members, those that left but are
    /// still in Raft's configuration, and those of a prepared change. Empty until the node has
    /// checked the configuration once.
    pub fn reachable(&self) -> watch::Receiver<Arc<v1::MemberSet>> {
        self.shared.reachable.subscribe()
    }

    /// Raft's configuration: the sets of voters (two during a change), and all nodes.
    pub fn raft_members(&self) -> (Vec<BTreeSet<u64>>, BTreeSet<u64>) {
        let metrics = self.shared.raft.metrics();
        let metrics = metrics.borrow_watched();
        let stored = &metrics.membership_config;
        let nodes = stored.nodes().map(|(id, _)| *id).collect();
        (stored.membership().get_joint_config().clone(), nodes)
    }

    /// The certified checkpoint at `height`.
    pub fn checkpoint_at(&self, height: u64) -> Result<Option<v1::Checkpoint>, StateError> {
        Ok(self.shared.store.checkpoint_at(height)?)
    }

    /// The first certified checkpoint at `height` or later.
    pub fn first_checkpoint_of(&self, height: u64) -> Result<Option<v1::Checkpoint>, StateError> {
        let found = self.shared.store.checkpoint_at_or_after(height)?;
        Ok(found.map(|(_, checkpoint)| checkpoint))
    }

    /// Proofs of equivocation: members that cosigned two headers at one height.
    pub fn equivocations(&self) -> Result<Vec<v1::Equivocation>, StateError> {
        let kept = self.shared.store.list_equivocations()?;
        Ok(kept.into_iter().map(|(_, proof)| proof).collect())
    }

    /// At most `limit` proofs of equivocation after that of `after`, ordered by member and height.
    pub fn equivocations_after(
        &self,
        after: Option<EquivocationKey>,
        limit: usize,
    ) -> Result<Vec<(EquivocationKey, v1::Equivocation)>, StateError> {
        Ok(self.shared.store.equivocations_after(after, limit)?)
    }

    /// Why this node stopped taking part. `None` while it takes part.
    pub fn stopped(&self) -> watch::Receiver<Option<String>> {
        self.shared.stopped.subscribe()
    }

    /// The signal with which other parts stop this node, and which records the cause.
    pub fn stop_signal(&self) -> &StopSignal {
        &self.shared.stopped
    }

    /// How many members answer. `None`: the cluster is not formed yet, or the node has just started.
    pub fn quorum(&self) -> watch::Receiver<Option<Quorum>> {
        self.shared.quorum.subscribe()
    }

    /// Who can cosign. `None`: this node is no member.
    pub fn cosigners(&self) -> Option<Cosigners> {
        quorum_monitor::cosigners(&self.shared)
    }

    /// Whether this node votes and cosigns, because its rollback check has passed or its operator has vouched for it.
    pub fn takes_part(&self) -> watch::Receiver<bool> {
        self.shared.ready.subscribe()
    }

    /// The members that may hold early certificates which no other member has yet. This node is among them until it
    /// has compared all of its certificates with one member.
    pub fn uncompared_members(&self) -> Vec<u64> {
        self.shared.certificate_sync.uncompared()
    }

    /// Lets this node take part before its rollback check has passed, because its operator states that its
    /// disk was not restored. Returns the members that it keeps asking.
    pub async fn resume(&self) -> Result<Vec<u64>, ResumeError> {
        self.shared.rollback_check.resume().await
    }

    /// Whether this node lacks blocks that others have.
    pub fn lag(&self) -> watch::Receiver<Lag> {
        self.shared.lag.subscribe()
    }

    /// Calls `callback` with the duration of each sync of the Raft log, on the thread that syncs. Only
    /// the first call of this function has an effect.
    pub fn on_fsync(&self, callback: impl Fn(Duration) + Send + Sync + 'static) {
        self.shared.sync_times.set_callback(callback);
    }

    /// The time that this node uses, in milliseconds since 1970: its own clock, held near the time
    /// that the clocks of a majority have reached.
    pub fn now_ms(&self) -> u64 {
        self.shared.clock.now_ms()
    }

    /// The epoch of a change of members that is recorded, and waits for its certificate.
    pub fn waiting_epoch(&self) -> Option<u64> {
        self.shared.certifier.progress().changing?;
        let recorded = members::newest(&*self.shared.store).ok()??.epoch;
        (recorded > self.epochs().borrow().newest().epoch).then_some(recorded)
    }

    /// The leader that this node follows, which can be the node itself.
    pub fn leader(&self) -> Option<u64> {
        let shared = &self.shared;
        // Raft remembers the last leader, even if the majority is lost or this node has stopped.
        let is_quorum_lost = shared
            .quorum
            .borrow()
            .is_some_and(|quorum| quorum.is_lost());
        if is_quorum_lost || shared.stopped.cause().is_some() {
            return None;
        }
        shared.raft.metrics().borrow_watched().current_leader
    }

    /// The node's current status.
    pub fn status(&self) -> CoreStatus {
        let shared = &self.shared;
        let progress = shared.certifier.progress();
        let epochs = shared.epochs.get();
        let presence = &shared.submitter.presence;
        let prepared = members::last_prepared(&*shared.store).ok().flatten();
        let prepared = prepared.filter(|set| set.epoch == epochs.newest().epoch + 1);
        let sets: Vec<_> = prepared.iter().chain([epochs.newest()]).collect();
        let wrong_setting = key_proof::wrong_setting(&shared.node_keys, &sets);
        let prepared = prepared.map(|set| {
            let new = set.members.iter().filter(|it| !epochs.had(it.raft_id));
            new.map(|member| self.prepared_node(member)).collect()
        });
        let has_other_keys = |raft_id| {
            let has_keys = presence.has_keys_of(epochs.member(raft_id)?)?;
            (!has_keys).then(|| OTHER_KEYS.to_owned())
        };
        let (check, cosigners) = (&shared.rollback_check, self.cosigners());
        let waits = !*shared.ready.borrow() && shared.stopped.cause().is_none();
        let can_resume = waits && check.may_resume().is_ok();
        let unanswered = check.unanswered.borrow().clone();
        let recovery = check.recovery.borrow().clone();
        let leader = self.leader();
        let metrics = shared.raft.metrics();
        let metrics = metrics.borrow_watched();
        let clock_ahead_ms = shared.cosigner.clocks.ahead_ms();
        let peers = others(&epochs, shared.me).map(|raft_id| PeerView {
            raft_id,
            connected: shared.network.connected(raft_id),
            cosigned_height: shared.certifier.seen(raft_id),
            disagrees_at: shared.certifier.disagrees_at(raft_id),
            clock_ahead_ms: clock_ahead_ms.get(&raft_id).map(|ms| ms.saturating_neg()),
            round_trip: shared.links.round_trip(raft_id),
            takes_no_part: has_other_keys(raft_id).or_else(|| shared.links.takes_no_part(raft_id)),
        });
        let quorum = *shared.quorum.borrow();
        CoreStatus {
            raft_id: shared.me,
            raft_state: match metrics.state {
                ServerState::Shutdown => "shutdown",
                // After a panic, the metrics keep their last values.
                _ if shared.stopped.cause().is_some() => "shutdown",
                _ if !*shared.ready.borrow() => "asking",
                ServerState::Leader => "leader",
                ServerState::Follower => "follower",
                ServerState::Candidate => "candidate",
                ServerState::Learner => "learner",
            },
            term: metrics.current_term,
            quorum,
            cosigners,
            unanswered,
            can_resume,
            recovery,
            transfer: shared.receiver.meter.describe(),
            log_reversions: shared.reversions.load(Ordering::Relaxed),
            leader_omissions: shared.omission.omissions(),
            lag: *shared.lag.borrow(),
            leader,
            last_log_index: metrics.last_log_index,
            applied_height: progress.tip,
            certified_height: progress.certified,
            uncertified_bytes: progress.tail_bytes,
            uncertified_for: shared.certifier.uncertified_for(),
            queued_entries: shared.queue.len() as u64,
            pending_entries: shared.tracker.pending() as u64,
            oldest_pending: shared.tracker.oldest(),
            peers: peers.collect(),
            prepared,
            wrong_setting,
            longest_round_trip: shared.links.limits.round_trip,
            conflicts: shared.certifier.conflicts(),
            equivocations: shared.certifier.proofs(),
            log_fork: shared.hashes.fork(),
            rules: RulesSchedule::of(&*shared.store).unwrap_or_default(),
            erasures: shared.snapshots.pending_erasures(shared.clock.now_ms()),
            stopped: shared.stopped.reason(),
        }
    }

    fn prepared_node(&self, member: &v1::Member) -> v1::PreparedNode {
        let (id, presence) = (member.raft_id, &self.shared.submitter.presence);
        v1::PreparedNode {
            raft_id: id,
            institution: member.institution.clone(),
            connected: id == self.shared.me || self.shared.network.connected(id),
            keys_proven: presence.has_keys_of(member) == Some(true),
            missing_log_entries: presence.progress(id).map(|(missing, _)| missing),
        }
    }

    /// If this node leads, hands leadership to another member, and waits until this node no longer
    /// leads or `timeout` has passed. A restart then causes no election timeout.
    pub async fn transfer_leadership(&self, timeout: Duration) {
        self.shared.transfer.to_best(timeout).await;
    }

    /// Transfers leadership to `target` or, without one, to any other member. Returns the new leader.
    pub async fn transfer_leadership_to(&self, target: Option<u64>) -> Result<u64, TransferError> {
        self.shared.transfer.on_request(target).await
    }

    /// Keeps only a snapshot of the current state, and the Raft log after it. Returns the snapshot's height.
    pub async fn compact(&self) -> Result<u64, CompactError> {
        compact::run(&self.shared, self.status().applied_height).await
    }

    /// The height of the newest certified snapshot that this node keeps for other members, and the
    /// last index up to which its Raft log was purged.
    pub fn kept(&self) -> (Option<u64>, Option<u64>) {
        let purged = self.shared.raft.metrics().borrow_watched().purged;
        let snapshot = self.shared.snapshots.newest_height();
        (snapshot, purged.map(|purged| purged.index))
    }

    /// Makes a backup of the newest certified state. See [`backup`].
    pub async fn stage_backup(&self) -> Result<v1::Checkpoint, backup::StageError> {
        backup::stage_running(&self.shared.certified_state).await
    }

    /// Begins at once to remove erased bodies from this node's files. [`Core::status`] shows the progress.
    pub fn purge_erased(&self) {
        self.shared.snapshots.erasures.request();
    }

    /// How many snapshots from other members were installed since the start.
    pub fn installs(&self) -> u64 {
        self.shared.snapshots.installs()
    }

    /// Stops taking part. The databases are closed when the last handle is dropped.
    pub async fn shutdown(&self) {
        // The tasks end first: they would report Raft's end as a failure.
        let tasks = std::mem::take(&mut *locked(&self.shared.tasks));
        for task in tasks {
            task.abort();
            // An error only says that the task was cancelled.
            let _ = task.await;
        }
        // If this fails, the next start shows its block as a few seconds older.
        let _ = self.shared.certifier.keep_renewed();
        if let Err(error) = self.shared.raft.shutdown().await {
            tracing::warn!(%error, "Raft did not shut down cleanly");
        }
    }
}

#[async_trait]
impl Inbound for Core {
    async fn handle(&self, from: u64, lane: Lane, request: Bytes) -> Result<Bytes, String> {
        inbound::handle(&self.shared, from, lane, request).await
    }
}

fn decided(status: &v1::EntryStatus) -> bool {
    !matches!(
        status.state(),
        v1::EntryState::Unspecified | v1::EntryState::Unknown | v1::EntryState::Pending
    )
}
