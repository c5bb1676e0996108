//! Adapts Raft's configuration and the connections to the certified members.
//!
//! The leader repeatedly compares Raft's configuration with the newest certified member set, and
//! takes one step towards it: it completes an interrupted joint configuration, adds new members as
//! learners or, once all of these have caught up, replaces the voters of one epoch by those of the
//! next with Raft's joint consensus. Each step applies only if the configuration is still the one
//! that was compared. So the result is the same after a crash or a change of leaders at any step.
//! The voters are always the members of one epoch, or of two during a change; followers accept
//! nothing else (`peers::message_checks::configuration`).
//!
//! Apply never waits for any of this. Who the members are is decided by certificates (`cosign`).

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use cairn_ledger::epochs::Epochs;
use cairn_proto::v1;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::raft::Precondition;
use openraft::{ChangeMembers, EmptyNode, ServerState};
use prost::Message as _;
use tokio::sync::watch;
use tokio::task::{JoinHandle, JoinSet};

use crate::cosign::{Cosigner, gossip, others};
use crate::network::{Lane, Network};
use crate::peers::links::Links;
use crate::peers::log_throttle::ProblemKind;
use crate::peers::request_kind::RequestKind;
use crate::raft::handle::RaftHandle;
use crate::types::StoredMembership;

/// How often the configuration is checked if no change was reported.
const CHECK_INTERVAL: Duration = Duration::from_millis(200);
/// A step that takes longer is tried again. If it succeeded after all, its precondition fails.
const STEP_DEADLINE: Duration = Duration::from_secs(5);
/// A learner has caught up if it lacks fewer log entries than this. It gets the rest in one append.
const CAUGHT_UP_WITHIN: u64 = 64;
/// The deadline for a member's answer with certified changes.
const FETCH_DEADLINE: Duration = Duration::from_secs(2);

/// The next step from Raft's configuration towards the members.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Step {
    /// Makes these the voters, by way of a joint configuration.
    Voters(BTreeSet<u64>),
    /// Adds this node as a learner, so that it gets the log.
    Learner(u64),
    /// Removes these nodes.
    Forget(BTreeSet<u64>),
}

/// The sets of voters and the nodes in Raft's configuration.
#[derive(Debug, Clone, Default)]
pub(crate) struct Configuration {
    pub(crate) configs: Vec<BTreeSet<u64>>,
    pub(crate) nodes: BTreeSet<u64>,
}

impl Configuration {
    fn of(stored: &StoredMembership) -> Self {
        Self {
            configs: stored.membership().get_joint_config().clone(),
            nodes: stored.nodes().map(|(id, _)| *id).collect(),
        }
    }

    /// The next step towards `members`. `caught_up` says whether a learner has almost all of the
    /// log.
    pub(crate) fn step(
        &self,
        members: &BTreeSet<u64>,
        caught_up: impl Fn(u64) -> bool,
    ) -> Option<Step> {
        let last = self.configs.last()?;
        if self.configs.len() > 1 {
            return Some(Step::Voters(last.clone()));
        }
        if let Some(new) = members.difference(&self.nodes).next() {
            return Some(Step::Learner(*new));
        }
        if members != last {
            // A voter that has not caught up would make every quorum harder to reach.
            let ready = members.difference(last).all(|id| caught_up(*id));
            return ready.then(|| Step::Voters(members.clone()));
        }
        let forgotten = self.nodes.iter().copied();
        let forgotten: BTreeSet<u64> = forgotten
            .filter(|id| !members.contains(id) && !last.contains(id))
            .collect();
        (!forgotten.is_empty()).then_some(Step::Forget(forgotten))
    }
}

/// The tasks of one node that follow the certified members.
#[derive(Clone)]
pub(crate) struct MembershipFollower {
    pub(crate) me: u64,
    pub(crate) raft: RaftHandle,
    pub(crate) cosigner: Arc<Cosigner>,
    pub(crate) network: Arc<dyn Network>,
    pub(crate) links: Arc<Links>,
    pub(crate) stopped: watch::Sender<Option<String>>,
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
        self.cosigner.epochs().borrow().clone()
    }

    /// Adapts Raft's configuration while this node leads and is a member.
    async fn align(self) {
        let mut epochs = self.cosigner.epochs();
        let mut voting = None;
        loop {
            let moved = self.reconcile(&mut voting).await;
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
    async fn reconcile(&self, voting: &mut Option<u64>) -> bool {
        let epochs = self.members();
        let metrics = self.raft.metrics().borrow_watched().clone();
        let stored = metrics.membership_config.clone();
        let configuration = Configuration::of(&stored);
        self.note_reachable(&epochs, &configuration);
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
        let last = metrics.last_log_index.unwrap_or(0);
        let replication = metrics.replication.unwrap_or_default();
        let caught_up = |id: u64| {
            let matched = replication.get(&id).and_then(|log_id| log_id.as_ref());
            matched.is_some_and(|log_id| log_id.index + CAUGHT_UP_WITHIN > last)
        };
        let Some(step) = configuration.step(&members, caught_up) else {
            return false;
        };
        tracing::info!(?step, "proposing a configuration change");
        let unchanged = Precondition::LastMembershipLogId {
            last_membership_log_id: *stored.log_id(),
        };
        let change = match &step {
            Step::Learner(id) => ChangeMembers::AddNodes([(*id, EmptyNode {})].into()),
            Step::Voters(ids) => ChangeMembers::ReplaceAllVoters(ids.clone()),
            Step::Forget(ids) => ChangeMembers::RemoveNodes(ids.clone()),
        };
        let taken = self.raft.change_membership_if(change, false, [unchanged]);
        match tokio::time::timeout(STEP_DEADLINE, taken).await {
            Ok(Ok(_)) => true,
            Ok(Err(error)) => {
                tracing::info!(?step, %error, "configuration change failed; retrying");
                false
            }
            Err(_) => false,
        }
    }

    /// Updates the nodes to connect to. They include members that left but are still in Raft's
    /// configuration, because leaving may need their votes and acknowledgements. Their own requests
    /// are rejected.
    fn note_reachable(&self, epochs: &Epochs, configuration: &Configuration) {
        let mut set = epochs.newest().clone();
        if let Some(before) = epochs.before() {
            let leaving = before.members.iter().filter(|member| {
                configuration.nodes.contains(&member.raft_id) && !epochs.has(member.raft_id)
            });
            set.members.extend(leaving.cloned());
        }
        self.reachable.send_if_modified(|known| {
            let changed = **known != set;
            if changed {
                *known = Arc::new(set);
            }
            changed
        });
    }

    /// Sends this member's newest cosignature to each other member. Those that left with the newest
    /// change still get it, because they may need it to learn of the change.
    async fn send_cosignatures(self) {
        let mut epochs = self.cosigner.epochs();
        let mut current = BTreeSet::new();
        let mut tasks = JoinSet::new();
        loop {
            let known = epochs.borrow_and_update().clone();
            let before = known.before().map(|set| set.members.clone());
            let leaving = before.unwrap_or_default().into_iter().map(|m| m.raft_id);
            let peers: BTreeSet<u64> = others(&known, self.me)
                .chain(leaving.filter(|id| *id != self.me))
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
            if epochs.changed().await.is_err() {
                return;
            }
        }
    }

    /// Asks members that mentioned an unknown epoch for the certified changes.
    async fn fetch_epochs(self) {
        let mut behind = self.cosigner.behind();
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
            if let Err(error) = self.cosigner.learn(&changes.epoch_changes)
                && let Some(times) = self
                    .cosigner
                    .log_throttle()
                    .record(peer, ProblemKind::Members)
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

#[cfg(test)]
impl Configuration {
    /// The configurations that Raft appends to its log for a step.
    pub(crate) fn after(&self, step: &Step) -> Vec<Configuration> {
        let with = |configs: Vec<BTreeSet<u64>>, nodes| Configuration { configs, nodes };
        let mut nodes = self.nodes.clone();
        match step {
            Step::Learner(id) => {
                nodes.insert(*id);
                vec![with(self.configs.clone(), nodes)]
            }
            Step::Forget(ids) => {
                nodes.retain(|id| !ids.contains(id));
                vec![with(self.configs.clone(), nodes)]
            }
            Step::Voters(ids) => {
                let before: BTreeSet<u64> = self.configs.iter().flatten().copied().collect();
                let joint = self.configs.last().filter(|last| *last != ids);
                let joint = joint.map(|last| with(vec![last.clone(), ids.clone()], nodes.clone()));
                nodes.retain(|id| ids.contains(id) || !before.contains(id));
                joint
                    .into_iter()
                    .chain([with(vec![ids.clone()], nodes)])
                    .collect()
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn ids(ids: &[u64]) -> BTreeSet<u64> {
        ids.iter().copied().collect()
    }

    fn at(configs: &[&[u64]], nodes: &[u64]) -> Configuration {
        Configuration {
            configs: configs.iter().map(|config| ids(config)).collect(),
            nodes: ids(nodes),
        }
    }

    #[test]
    fn each_step_follows_from_what_is_there_alone() {
        let members = ids(&[1, 2, 3, 5]);
        let no = |_| false;
        let lost = at(&[&[1, 2, 3, 4]], &[1, 2, 3, 4]);
        assert_eq!(lost.step(&members, no), Some(Step::Learner(5)));
        let learning = at(&[&[1, 2, 3, 4]], &[1, 2, 3, 4, 5]);
        assert_eq!(learning.step(&members, no), None, "five is on its way");
        let change = Some(Step::Voters(members.clone()));
        assert_eq!(learning.step(&members, |id| id == 5), change);
        let joint = at(&[&[1, 2, 3, 4], &[1, 2, 3, 5]], &[1, 2, 3, 4, 5]);
        assert_eq!(joint.step(&members, no), change, "flattened");
        let fewer = ids(&[1, 2, 3]);
        let out = Some(Step::Voters(fewer.clone()));
        assert_eq!(lost.step(&fewer, no), out, "nobody to wait for");
        let done = at(&[&[1, 2, 3, 5]], &[1, 2, 3, 5]);
        assert_eq!(done.step(&members, no), None);
        let leftover = at(&[&[1, 2, 3, 5]], &[1, 2, 3, 4, 5]);
        let forget = Some(Step::Forget(ids(&[4])));
        assert_eq!(leftover.step(&members, no), forget);
        assert_eq!(at(&[], &[]).step(&members, no), None, "not formed yet");
    }

    #[test]
    fn voters_stay_until_all_who_are_new_have_caught_up() {
        let members = ids(&[5, 6]);
        let all_new = at(&[&[1, 2]], &[1, 2, 5, 6]);
        assert_eq!(all_new.step(&members, |id| id == 5), None);
        let change = Some(Step::Voters(members.clone()));
        assert_eq!(all_new.step(&members, |_| true), change);
    }
}
