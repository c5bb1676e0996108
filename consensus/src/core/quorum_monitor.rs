//! Notices that too few members answer, so that nothing can be recorded or certified.
//!
//! Each member is sent a cosignature at least once a second (`cosign::gossip`), and `peers::links` notes who
//! answers. A leader that this node hears has a majority, or gives up leadership within seconds
//! (`leadership::step_down`). So while a leader is heard, the quorum counts as reached, whoever answers this
//! node. The result is for people and clients; Raft does not depend on it.

use std::sync::Arc;
use std::time::Duration;

use cairn_ledger::governance::epochs::Epochs;
use cairn_proto::v1;
use openraft::async_runtime::Instant as _;
use openraft::async_runtime::watch::WatchReceiver as _;
use tokio::sync::watch;

use crate::core::shared::Shared;
use crate::network::{Clock as _, Network};
use crate::peers::links::Links;
use crate::peers::quorum::{Cosigners, Quorum};
use crate::raft::handle::{RaftHandle, RaftState, read_state};

/// The interval at which the members that answer are counted.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);

/// A cosignature that came through a third member is renewed within this time (`leadership::relay`).
const RELAYED_WITHIN: Duration = Duration::from_secs(12);

/// Counts the members that can cosign. `None`: members do not answer this node, because it is not one of them.
pub(super) fn cosigners(shared: &Shared) -> Option<Cosigners> {
    let epochs = shared.epochs.get();
    let certified = shared.certifier.certified().borrow().clone();
    let cosignatures = certified
        .map(|it| it.to_proto().cosignatures)
        .unwrap_or_default();
    let answers = |member: &v1::Member| {
        let (id, connected) = (member.raft_id, shared.network.connected(member.raft_id));
        if id == shared.me {
            return *shared.ready.borrow() && shared.stopped.cause().is_none();
        }
        // It has signed since its link to this node failed.
        let within = shared
            .links
            .evidence(id, connected)
            .watched_for
            .min(RELAYED_WITHIN);
        let is_relayed = |it: &v1::Cosignature| {
            let age = Duration::from_millis(shared.clock.now_ms().abs_diff(it.cosigned_at_ms));
            it.public_key == member.cosign_key && age < within
        };
        !shared.links.is_silent(id, connected) || cosignatures.iter().any(is_relayed)
    };
    let presence = &shared.submitter.presence;
    let cosigns =
        |member: &v1::Member| answers(member) && presence.has_keys_of(member) != Some(false);
    shared
        .node_keys
        .is_in(epochs.newest())
        .then(|| Cosigners::count(epochs.newest(), cosigns))
}

/// Counts the members that answer.
pub(crate) struct QuorumMonitor {
    pub(crate) me: u64,
    pub(crate) raft: RaftHandle,
    pub(crate) epochs: watch::Receiver<Arc<Epochs>>,
    pub(crate) network: Arc<dyn Network>,
    pub(crate) links: Arc<Links>,
    pub(crate) stopped: watch::Receiver<Option<String>>,
    pub(crate) quorum: watch::Sender<Option<Quorum>>,
    /// A leader counts as heard for this time. It is longer than the longest election timeout, so
    /// that slow links, for which the timing settings allow, are no loss of the quorum.
    pub(crate) leader_timeout: Duration,
}

impl QuorumMonitor {
    /// Counts until the runtime ends. Logs once that the quorum is lost, and once that it is back.
    pub(crate) async fn run(self) {
        loop {
            tokio::time::sleep(CHECK_INTERVAL).await;
            let mut found = self.count();
            if let Some(quorum) = &mut found
                && quorum.is_lost()
                && self.has_live_leader().await
            {
                quorum.answering = quorum.needed;
            }
            let was_lost = self.quorum.borrow().is_some_and(|quorum| quorum.is_lost());
            match found {
                // Members do not answer a non-member, so their silence does not mean that the quorum is lost.
                _ if !self.epochs.borrow().has(self.me) => {}
                Some(quorum) if quorum.is_lost() && !was_lost => {
                    tracing::warn!("{quorum}: start the members that are down");
                }
                Some(quorum) if !quorum.is_lost() && was_lost => {
                    tracing::info!("enough members respond again");
                }
                _ => {}
            }
            self.quorum.send_if_modified(|known| {
                let changed = *known != found;
                *known = found;
                changed
            });
        }
    }

    fn count(&self) -> Option<Quorum> {
        let voters = {
            let metrics = self.raft.metrics();
            let metrics = metrics.borrow_watched();
            let stored = metrics.membership_config.membership();
            stored.get_joint_config().clone()
        };
        let takes_part = self.stopped.borrow().is_none();
        Quorum::count(&voters, |id| match id == self.me {
            true => takes_part,
            false => !self.links.is_silent(id, self.network.connected(id)),
        })
    }

    /// Whether this node leads a majority, or received a message from a leader lately.
    async fn has_live_leader(&self) -> bool {
        let acknowledged = {
            let metrics = self.raft.metrics();
            let metrics = metrics.borrow_watched();
            metrics.last_quorum_acked.as_ref().map(|at| at.elapsed())
        };
        if acknowledged.is_some_and(|ago| ago < self.leader_timeout) {
            return true;
        }
        let (me, within) = (self.me, self.leader_timeout);
        let heard = move |state: &RaftState| {
            let vote = state.vote_ref();
            let heard = state.vote_last_modified();
            let follows = vote.committed && vote.leader_id.voted_for != me;
            follows && heard.is_some_and(|heard| heard.elapsed() < within)
        };
        read_state(&self.raft, heard).await.unwrap_or(false)
    }
}
