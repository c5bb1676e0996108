//! The interface to Raft for the rest of the crate: a handle, the current leader, and whether Raft
//! still runs.

use std::sync::Arc;

use openraft::ServerState;
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::errors::Fatal;
use openraft::raft::VoteRequest;
use openraft::storage::RaftStateMachine;
use openraft::type_config::alias::CommittedLeaderIdOf;
use tokio::sync::{oneshot, watch};

use crate::peers::message_checks::MessageChecks;
use crate::raft::log_hashes::LogHashes;
use crate::raft::state_machine::StateMachine;
use crate::stop::{StopCause, StopSignal};
use crate::types::{LogId, Types, Vote};

/// openraft's handle.
pub(crate) type RaftHandle = openraft::Raft<Types, StateMachine>;

/// Raft's vote, log ids and configuration.
pub(crate) type RaftState = openraft::RaftState<Types>;

/// Calls `read` with Raft's current state. Fails if Raft has ended.
///
/// The call may be cancelled, as it is when a peer disconnects. openraft's `with_raft_state` would
/// log that as an error.
pub(crate) async fn read_state<T: Send + 'static>(
    raft: &openraft::Raft<Types, impl RaftStateMachine<Types>>,
    read: impl FnOnce(&RaftState) -> T + Send + 'static,
) -> Result<T, Fatal<Types>> {
    let (sender, receiver) = oneshot::channel();
    raft.external_request(|state| drop(sender.send(read(state))))
        .await?;
    receiver.await.map_err(|_| Fatal::Stopped)
}

/// The current leader, as far as this node knows.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Leadership {
    /// Whether this node leads.
    pub(crate) leading: bool,
    pub(crate) term: u64,
    pub(crate) leader: Option<u64>,
}

/// Follows Raft's metrics until it ends. Reports the current leader, and why Raft stopped.
pub(crate) async fn follow(
    raft: RaftHandle,
    checks: MessageChecks,
    hashes: Arc<LogHashes>,
    leadership: watch::Sender<Leadership>,
    stopped: StopSignal,
) {
    let mut metrics = raft.metrics();
    loop {
        let (now, running) = {
            let metrics = metrics.borrow_watched();
            let leading =
                metrics.state == ServerState::Leader && metrics.current_leader == Some(checks.me);
            let now = Leadership {
                leading: leading && metrics.running_state.is_ok(),
                term: metrics.current_term,
                leader: metrics.current_leader,
            };
            (now, metrics.running_state.clone())
        };
        checks.reached(now.term, now.leader.is_some());
        if let Some(leader) = now.leader {
            hashes.leads(now.term, leader);
        }
        leadership.send_if_modified(|known| {
            let changed = *known != now;
            if changed {
                match now.leader {
                    Some(leader) => tracing::info!(term = now.term, leader, "elected leader"),
                    None => tracing::info!(term = now.term, "no leader"),
                }
                known.clone_from(&now);
            }
            changed
        });
        if running.is_err() || metrics.changed().await.is_err() {
            break;
        }
    }
    // After a panic, the metrics keep their last values.
    leadership.send_if_modified(|known| std::mem::take(&mut known.leading));
    let (cause, reason) = why_ended(&raft).await;
    tracing::error!(fatal = %reason, "Raft has stopped; this node serves reads until it is restarted");
    stopped.stop(cause, reason);
}

/// Why Raft has ended. The metrics do not show a panic; only a call that fails does.
pub(super) async fn why_ended(
    raft: &openraft::Raft<Types, impl RaftStateMachine<Types>>,
) -> (StopCause, String) {
    let reported = raft.metrics().borrow_watched().running_state.clone();
    let fatal = match reported {
        Err(fatal) => Some(fatal),
        Ok(()) => raft.external_request(|_| ()).await.err(),
    };
    match fatal {
        Some(Fatal::StorageError(error)) => (StopCause::Storage, error.to_string()),
        Some(Fatal::Panicked) => (StopCause::Panic, "Raft panicked".to_owned()),
        Some(Fatal::Stopped) | None => (StopCause::ShutDown, "Raft was shut down".to_owned()),
    }
}

/// Shuts Raft down as soon as another part of the node reports that it must stop.
pub(crate) async fn shut_down_when(raft: RaftHandle, mut stopped: watch::Receiver<Option<String>>) {
    if stopped.wait_for(Option::is_some).await.is_ok()
        && let Err(error) = raft.shutdown().await
    {
        tracing::warn!(%error, "Raft did not shut down cleanly");
    }
}

/// No member has this `raft_id`. A vote for it uses up this node's vote in a term.
pub(crate) const NOBODY: u64 = 0;

/// Makes this node vote for nobody in `term`, so that it neither votes nor starts an election in
/// this term or an earlier one. If it leads in an earlier one, it stops leading. Returns false if
/// Raft has ended.
///
/// Raft records this vote like any other. The node still follows a leader of the term.
pub(crate) async fn vote_for_nobody(raft: &RaftHandle, term: u64) -> bool {
    loop {
        let own = match read_state(raft, |state| *state.vote_ref()).await {
            Ok(own) if own.leader_id.term >= term => return true,
            Ok(own) => own,
            Err(_) => return false,
        };
        // With the highest log id, and as a transfer from the present leader, Raft accepts this request.
        let log_id = LogId::new(CommittedLeaderIdOf::<Types>::new(u64::MAX), u64::MAX);
        let mut request = VoteRequest::new(Vote::new(term, NOBODY), Some(log_id));
        request.leadership_transfer_from = Some(own);
        if raft.vote(request).await.is_err() {
            return false;
        }
    }
}
