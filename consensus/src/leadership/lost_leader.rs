//! Replaces a leader whose connection was closed, without waiting for an election timeout.
//!
//! A follower neither votes for another member nor starts an election until the longest election
//! timeout after the last message of its leader has passed. This is the leader's lease, so that a
//! short stall does not replace a leader. But the connections of a process that died are closed. If
//! there is no connection to the leader for a moment ([`Purpose::Lease`]), this follower ends the lease and starts
//! an election when it is its turn. It needs the votes of a majority, and members that heard from
//! the leader within that time refuse. Votes and terms are up to Raft. No read relies on the lease,
//! so safety does not depend on it.

use std::sync::Arc;
use std::time::Duration;

use openraft::async_runtime::Instant as _;
use openraft::raft::{TransferLeaderRequest, VoteResponse};
use tokio::sync::watch;
use tokio::time::Instant;

use crate::network::Network;
use crate::peers::links::Links;
use crate::peers::liveness::{Evidence, Limits, Liveness, Purpose};
use crate::peers::message_checks::MessageChecks;
use crate::raft::handle::{Leadership, NOBODY, RaftHandle, RaftState, read_state};
use crate::types::Types;

/// The interval at which the connection is checked.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);

/// After this time, all others have noticed the lost leader, too. Before, they would refuse their
/// votes.
const DETECTION_MARGIN: Duration = Duration::from_millis(100);
/// The remaining members start elections one after the other, so that votes are not split. This is
/// the time for one vote with its sync.
const ELECTION_STAGGER: Duration = Duration::from_millis(100);

/// Watches the connection to the leader until Raft ends. A node that is not `ready` neither votes
/// nor starts elections.
pub(crate) async fn watch(
    raft: RaftHandle,
    checks: MessageChecks,
    (network, links): (Arc<dyn Network>, Arc<Links>),
    ready: watch::Receiver<bool>,
    mut leadership: watch::Receiver<Leadership>,
) {
    let limits = links.limits;
    loop {
        let now = leadership.borrow_and_update().clone();
        let lost = async {
            match now.leader {
                Some(leader) if !now.leading => {
                    disconnected(&*network, leader, limits).await;
                    leader
                }
                _ => std::future::pending().await,
            }
        };
        let leader = tokio::select! {
            changed = leadership.changed() => match changed {
                Ok(()) => continue,
                Err(_) => return,
            },
            leader = lost => leader,
        };
        let term = now.term;
        tracing::info!(term, leader, "lost the connection to the leader");
        checks.lost_leader(true);
        let campaign = async {
            let turn = expire_lease(&raft, leader, term, checks.me).await?;
            // Over slow links, both times must be at least a round trip.
            let round_trip = links.median_round_trip();
            let wait = DETECTION_MARGIN.max(round_trip) + ELECTION_STAGGER.max(round_trip) * turn;
            tokio::time::sleep(wait).await;
            // Meanwhile, the leader may be back, or another member may have started an election.
            let leaderless = move |state: &RaftState| {
                state.vote_ref().leader_id.term == term && !has_live_leader(state, limits)
            };
            if read_state(&raft, leaderless).await.ok()? && *ready.borrow() {
                raft.trigger().elect(true).await.ok()?;
            }
            // If the election fails, Raft's own timeout starts the next one.
            std::future::pending::<Option<()>>().await
        };
        tokio::select! {
            changed = leadership.changed() => if changed.is_err() { return },
            () = reconnected(&*network, leader) => {}
            _ = campaign => return,
        }
        checks.lost_leader(false);
    }
}

/// Whether this node received a message from a leader so recently that no follower has ended its
/// lease.
fn has_live_leader(state: &RaftState, limits: Limits) -> bool {
    let heard = state.vote_last_modified();
    state.vote_ref().committed && heard.is_some_and(|heard| keeps_lease(heard.elapsed(), limits))
}

/// Whether a leader that was last seen `ago` keeps its lease.
fn keeps_lease(ago: Duration, limits: Limits) -> bool {
    let evidence = Evidence {
        connected: false,
        silent_for: Some(ago),
        watched_for: ago,
    };
    limits.liveness(Purpose::Lease, evidence) == Liveness::Up
}

/// A refusal for a candidate, if this node still follows a leader that did not hand over its term
/// (`transferred_term`). Raft refuses by itself during a lease, but a lease that was ended stays ended
/// for the whole term, even if the leader is back.
pub(crate) async fn refusal(
    raft: &RaftHandle,
    transferred_term: u64,
    limits: Limits,
) -> Option<VoteResponse<Types>> {
    let refuse = move |state: &RaftState| {
        let leads =
            state.vote_ref().leader_id.term != transferred_term && has_live_leader(state, limits);
        leads.then(|| VoteResponse::new(state.vote_ref(), None, false))
    };
    read_state(raft, refuse).await.ok()?
}

/// Returns as soon as there is a connection to `peer`.
async fn reconnected(network: &dyn Network, peer: u64) {
    while !network.connected(peer) {
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

/// Returns once there was no connection to `peer` for so long that its lease ends.
async fn disconnected(network: &dyn Network, peer: u64, limits: Limits) {
    let mut since = None;
    loop {
        if network.connected(peer) {
            since = None;
        } else if !keeps_lease(since.get_or_insert_with(Instant::now).elapsed(), limits) {
            return;
        }
        tokio::time::sleep(CHECK_INTERVAL).await;
    }
}

/// Ends the lease of the `leader` of `term`. Returns how many other members may start an election
/// before `me`. `None`: Raft has ended.
async fn expire_lease(raft: &RaftHandle, leader: u64, term: u64, me: u64) -> Option<u32> {
    let read = move |state: &RaftState| {
        let voters = state.membership_state.effective().voter_ids();
        let left: Vec<u64> = voters.filter(|voter| *voter != leader).collect();
        let place = left.iter().filter(|voter| **voter < me).count() as u64;
        // The order rotates with the term, because each member's new terms are rate-limited.
        let turn = (place + term) % left.len().max(1) as u64;
        (*state.vote_ref(), turn)
    };
    let (vote, turn) = read_state(raft, read).await.ok()?;
    if vote.leader_id.term == term {
        // openraft ends the lease when a leader announces that it hands over to another member.
        let request = TransferLeaderRequest::new(vote, NOBODY, None);
        let _ = raft.handle_transfer_leader(request).await.ok()?;
    }
    Some(u32::try_from(turn).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicBool, Ordering};

    use async_trait::async_trait;
    use bytes::Bytes;

    use super::*;
    use crate::network::{Lane, NetworkError};

    const DISCONNECT_TIMEOUT: Duration = Duration::from_millis(400);

    struct Line(AtomicBool);

    #[async_trait]
    impl Network for Line {
        async fn call(&self, _: u64, _: Lane, _: Bytes) -> Result<Bytes, NetworkError> {
            std::future::pending().await
        }

        fn connected(&self, _: u64) -> bool {
            self.0.load(Ordering::Relaxed)
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_connection_that_comes_back_in_time_is_not_gone() {
        let line = Arc::new(Line(AtomicBool::new(true)));
        let watched = line.clone();
        let began = Instant::now();
        let watching = tokio::spawn(async move {
            disconnected(&*watched, 1, crate::Timing::default().limits()).await
        });
        for _ in 0..10 {
            tokio::time::sleep(DISCONNECT_TIMEOUT).await;
            line.0.store(false, Ordering::Relaxed);
            tokio::time::sleep(DISCONNECT_TIMEOUT - CHECK_INTERVAL * 2).await;
            assert!(!watching.is_finished(), "after {:?}", began.elapsed());
            line.0.store(true, Ordering::Relaxed);
        }
        line.0.store(false, Ordering::Relaxed);
        let lost = Instant::now();
        watching.await.ok();
        assert!(lost.elapsed() <= DISCONNECT_TIMEOUT + CHECK_INTERVAL * 2);
    }
}
