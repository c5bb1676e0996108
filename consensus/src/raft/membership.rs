//! Adapts Raft's configuration and the connections to the certified members.
//!
//! The leader repeatedly compares Raft's configuration with the newest certified member set and the
//! prepared change, and takes one step towards them (`configuration`). Each step applies only if the
//! configuration is still the one that was compared. So the result is the same after a crash or a
//! change of leaders at any step.
//!
//! Apply never waits for any of this. Who the members are is decided by certificates (`cosign`).

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::governance::members;
use cairn_proto::v1;
use cairn_storage::StateStore;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::raft::Precondition;
use openraft::{EntryPayload, ServerState};
use prost::Message as _;
use tokio::sync::watch;
use tokio::task::{JoinHandle, JoinSet};

use crate::cosign::{Cosigner, gossip, others};
use crate::network::{Lane, Network};
use crate::peers::links::Links;
use crate::peers::liveness::Liveness;
use crate::peers::log_throttle::{LogThrottle, ProblemKind};
use crate::peers::request_kind::RequestKind;
use crate::raft::configuration::Configuration;
use crate::raft::handle::RaftHandle;
use crate::raft::presence::Presence;
use crate::stop::StopSignal;

/// How often the configuration is checked if no change was reported.
const CHECK_INTERVAL: Duration = Duration::from_millis(200);
/// A step that takes longer is tried again. If it succeeded after all, its precondition fails.
const STEP_DEADLINE: Duration = Duration::from_secs(5);
/// The deadline for a member's answer with certified changes.
const FETCH_DEADLINE: Duration = Duration::from_secs(2);

/// The tasks of one node that follow the certified members.
#[derive(Clone)]
pub(crate) struct MembershipFollower {
    pub(crate) me: u64,
    pub(crate) raft: RaftHandle,
    pub(crate) cosigner: Arc<Cosigner>,
    pub(crate) network: Arc<dyn Network>,
    pub(crate) links: Arc<Links>,
    pub(crate) store: Arc<StateStore>,
    pub(crate) presence: Presence,
    pub(crate) stopped: StopSignal,
    pub(crate) reachable: watch::Sender<Arc<v1::MemberSet>>,
}

impl MembershipFollower {
    pub(crate) fn spawn(self) -> [JoinHandle<()>; 3] {
        [
            tokio::spawn(self.clone().align()),
            tokio::spawn(self.clone().send_cosignatures()),
            tokio::spawn(self.fetch_epochs()),
        ]
    }

    fn members(&self) -> Arc<Epochs> {
        self.cosigner.epochs.get()
    }

    /// Adapts Raft's configuration while this node leads and is a member.
    async fn align(self) {
        let mut epochs = self.cosigner.epochs.subscribe();
        let mut voting = None;
        let mut prepared = PreparedCache::default();
        loop {
            prepared.refresh(&self.store, self.cosigner.certifier.progress().tip);
            let moved = self.reconcile(&mut voting, &prepared).await;
            if !moved {
                tokio::select! {
                    changed = epochs.changed() => if changed.is_err() { return },
                    () = tokio::time::sleep(CHECK_INTERVAL) => {}
                }
            }
        }
    }

    /// Checks the configuration, and takes at most one step. Returns whether it did. `voting` is
    /// the epoch whose members were the voters at the last check.
    async fn reconcile(&self, voting: &mut Option<u64>, prepared: &PreparedCache) -> bool {
        let epochs = self.members();
        let incoming = prepared.new_members(&epochs);
        let metrics = self.raft.metrics().borrow_watched().clone();
        let stored = metrics.membership_config.clone();
        let configuration = Configuration::of(&stored);
        self.note_reachable(&epochs, &configuration, &incoming);
        if stored.log_id() > &metrics.last_applied {
            // The last change is not applied yet, and Raft makes only one at a time.
            return false;
        }
        let newest = epochs.newest();
        let members: BTreeSet<u64> = newest.members.iter().map(|m| m.raft_id).collect();
        if configuration.configs == [members.clone()] && *voting != Some(newest.epoch) {
            *voting = Some(newest.epoch);
            tracing::info!(epoch = newest.epoch, "voter set updated");
        }
        if metrics.state != ServerState::Leader || !epochs.has(self.me) {
            return false;
        }
        let incoming = incoming.iter().map(|member| member.raft_id).collect();
        let caught_up = |id| self.presence.caught_up(id) == Liveness::Up;
        let Some(next) = configuration.next(&members, &incoming, caught_up) else {
            return false;
        };
        tracing::info!(voters = ?next.configs, nodes = ?next.nodes, "proposing a configuration change");
        let unchanged = Precondition::LastMembershipLogId {
            last_membership_log_id: *stored.log_id(),
        };
        // With `change_membership`, openraft would choose the steps. Followers accept only ours.
        let raft = &self.raft;
        let taken = raft.append_membership(next.into(), EntryPayload::Blank, [unchanged]);
        match tokio::time::timeout(STEP_DEADLINE, taken).await {
            Ok(Ok(_)) => true,
            Ok(Err(error)) => {
                tracing::info!(%error, "configuration change failed; retrying");
                false
            }
            Err(_) => false,
        }
    }

    /// Updates the nodes to connect to. They include the `incoming` ones of a prepared change, and
    /// members that left but are still in Raft's configuration, because leaving may need their votes
    /// and acknowledgements. Requests of both are rejected, except those needed for a start.
    fn note_reachable(
        &self,
        epochs: &Epochs,
        configuration: &Configuration,
        incoming: &[v1::Member],
    ) {
        let mut set = epochs.newest().clone();
        let leaving = configuration.nodes.iter().filter(|id| !epochs.has(**id));
        let leaving = leaving.filter_map(|id| {
            let sets = (0..set.epoch).rev().filter_map(|epoch| epochs.set(epoch));
            sets.flat_map(|set| &set.members).find(|m| m.raft_id == *id)
        });
        let others: Vec<v1::Member> = leaving.chain(incoming).cloned().collect();
        set.members.extend(others);
        self.reachable.send_if_modified(|known| {
            let changed = **known != set;
            if changed {
                *known = Arc::new(set);
            }
            changed
        });
    }

    /// Sends this member's newest cosignature to each other member. Those that left with the newest
    /// change still get it, because they may need it to learn of the change. The nodes of a prepared
    /// change get it, because they need the newest certificate to finish an erasure.
    async fn send_cosignatures(self) {
        let mut epochs = self.cosigner.epochs.subscribe();
        let mut reachable = self.reachable.subscribe();
        let mut current = BTreeSet::new();
        let mut tasks = JoinSet::new();
        loop {
            let known = epochs.borrow_and_update().clone();
            let before = known.before().map(|set| set.members.clone());
            let leaving = before.unwrap_or_default().into_iter().map(|m| m.raft_id);
            let nodes = reachable.borrow_and_update().clone();
            let nodes = nodes.members.iter().map(|member| member.raft_id);
            let prepared = nodes.filter(|id| !known.had(*id));
            let peers: BTreeSet<u64> = others(&known, self.me)
                .chain(leaving.chain(prepared).filter(|id| *id != self.me))
                .collect();
            if peers != current {
                tasks.shutdown().await;
                for peer in &peers {
                    tasks.spawn(gossip::send_to(
                        *peer,
                        self.cosigner.clone(),
                        self.network.clone(),
                        self.links.clone(),
                        self.stopped.clone(),
                    ));
                }
                current = peers;
            }
            tokio::select! {
                biased;
                changed = epochs.changed() => if changed.is_err() { return },
                _ = reachable.changed() => {}
            }
        }
    }

    /// Asks members that mentioned an unknown epoch for the certified changes.
    async fn fetch_epochs(self) {
        let log_throttle = LogThrottle::default();
        let mut behind = self.cosigner.epochs.behind();
        while behind.changed().await.is_ok() {
            let Some(peer) = *behind.borrow_and_update() else {
                continue;
            };
            let request = v1::EpochsRequest {
                known_epoch: self.members().newest().epoch,
            };
            let request = RequestKind::Epochs.frame(&request.encode_to_vec());
            let call = self.network.call(peer, Lane::Control, request);
            let Ok(Ok(answer)) = tokio::time::timeout(FETCH_DEADLINE, call).await else {
                continue;
            };
            let changes = v1::EpochsResponse::decode(&answer[..]).unwrap_or_default();
            if let Err(error) = self.cosigner.epochs.learn(&changes.epoch_changes)
                && let Some(times) = log_throttle.record(peer, ProblemKind::Members)
            {
                tracing::warn!(
                    peer,
                    %error,
                    times,
                    "a member sent an invalid membership change"
                );
            }
        }
    }
}

/// The member set that was prepared last, as the state had it at one height.
#[derive(Default)]
struct PreparedCache {
    height: Option<u64>,
    set: Option<v1::MemberSet>,
}

impl PreparedCache {
    fn refresh(&mut self, store: &StateStore, height: u64) {
        // A read can fail while a block is written. It is repeated at the next check.
        if self.height != Some(height)
            && let Ok(set) = members::last_prepared(store)
        {
            (self.height, self.set) = (Some(height), set);
        }
    }

    /// The nodes that the prepared change adds. They stay until the next epoch is certified, so that
    /// they are not dropped between the change's block and its certificate.
    fn new_members(&self, epochs: &Epochs) -> Vec<v1::Member> {
        let next = self.set.iter();
        let next = next.filter(|set| set.epoch == epochs.newest().epoch + 1);
        let new = next.flat_map(|set| &set.members);
        new.filter(|m| !epochs.had(m.raft_id)).cloned().collect()
    }
}
