//! Sends Raft's messages over a [`Network`].
//!
//! Appends are pipelined in order on their own lane, with limits on their number and bytes, and a
//! deadline for progress. Heartbeats, votes, pre-votes and leadership transfers use the control
//! lane, where appends cannot delay them. Snapshots have their own lane (`snapshot_transfer`).

use std::future::Future;
use std::pin::Pin;
use std::sync::Arc;
use std::time::Duration;

use futures::Stream;
use futures::future::Either;
use futures::stream::{FuturesOrdered, StreamExt};
use openraft::base::{BoxFuture, BoxStream};
use openraft::errors::{
    NetworkError as RaftNetworkError, RPCError, ReplicationClosed, StreamingError, Timeout,
    Unreachable,
};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendError, AppendResult, SnapshotResponse, VoteRequest, VoteResponse,
};
use openraft::raft::{TransferLeaderRequest, TransferLeaderResponse};
use openraft::{EmptyNode, OptionalSend, RPCTypes, RaftNetworkFactory, RaftNetworkV2};
use serde::Serialize;
use serde::de::DeserializeOwned;

use crate::network::{Lane, Network, NetworkError};
use crate::peers::message_checks::{Claim, MessageChecks, Sent};
use crate::peers::request_kind::RequestKind;
use crate::raft::commit_notice::CommitNotices;
use crate::raft::erasure_guard::ErasureGuard;
use crate::raft::snapshot_transfer::send;
use crate::snapshot::SnapshotData;
use crate::threads::Io;
use crate::types::{AppendAnswer, Types, Vote, VoteMessage, to_bytes};

/// The most appends to one peer that wait for their answers: enough to use a link fully during a
/// disk sync, and few enough to need little memory for a peer that falls behind.
pub(crate) const MAX_APPENDS_IN_FLIGHT: usize = 8;

/// An append stream is restarted if its oldest request has no answer after this time.
pub(crate) const PROGRESS_DEADLINE: Duration = Duration::from_secs(5);

/// Creates a client for each peer.
pub(crate) struct RaftNetworks {
    pub(crate) checks: MessageChecks,
    pub(crate) network: Arc<dyn Network>,
    pub(crate) guard: Arc<ErasureGuard>,
    pub(crate) notices: CommitNotices,
    pub(crate) heartbeat_deadline: Duration,
    pub(crate) io: Io,
}

impl RaftNetworks {
    fn peer(&self, target: u64, appends: Lane, deadline: Duration) -> Peer {
        Peer {
            checks: self.checks.clone(),
            target,
            network: self.network.clone(),
            guard: self.guard.clone(),
            notices: self.notices.clone(),
            io: self.io,
            appends,
            deadline,
        }
    }
}

impl RaftNetworkFactory<Types> for RaftNetworks {
    type Network = Peer;

    async fn new_client(&mut self, target: u64, _node: &EmptyNode) -> Peer {
        self.peer(target, Lane::Append, PROGRESS_DEADLINE)
    }

    async fn new_heartbeat_client(&mut self, target: u64, _node: &EmptyNode) -> Peer {
        self.peer(target, Lane::Control, self.heartbeat_deadline)
    }
}

/// Raft's client for one peer.
#[derive(Clone)]
pub(crate) struct Peer {
    checks: MessageChecks,
    target: u64,
    network: Arc<dyn Network>,
    guard: Arc<ErasureGuard>,
    notices: CommitNotices,
    io: Io,
    /// The lane for appends. One stream must use one lane, because requests on different lanes may
    /// arrive in another order.
    appends: Lane,
    /// The deadline of an append, from its sending. Answers come in order, so that of the oldest
    /// request is that of the stream.
    deadline: Duration,
}

type Failure = RPCError<Types>;
type Answer = Result<AppendResult<Types>, Failure>;

impl Peer {
    async fn call<Q: Claim + Serialize, A: Claim + DeserializeOwned>(
        &self,
        lane: Lane,
        kind: RequestKind,
        action: RPCTypes,
        request: &Q,
        deadline: Duration,
    ) -> Result<A, Failure> {
        // The same bytes as from `RequestKind::frame`, but with one copy less, because blocks are long.
        let sent_ms = self.checks.now_ms();
        let frame = to_bytes(&(kind as u8, Sent { sent_ms, request }));
        let frame = frame.map_err(|error| RaftNetworkError::new(&error))?;
        let call = self.network.call(self.target, lane, frame);
        let timed_out = || Timeout {
            action,
            id: self.checks.me,
            target: self.target,
            timeout: deadline,
        };
        match tokio::time::timeout(deadline, call).await {
            Err(_) => Err(timed_out().into()),
            Ok(Err(NetworkError::TimedOut { .. })) => Err(timed_out().into()),
            Ok(Err(error)) => Err(Unreachable::new(&error).into()),
            Ok(Ok(answer)) => {
                let asked = request.vote().map(|vote| vote.leader_id.term);
                let answer = self.checks.answer(self.target, asked, &answer);
                // Treated as a missing answer, so that Raft pauses. It repeats a rejected request
                // at once, which a malicious member could exploit.
                answer.map_err(|rejected| Unreachable::from_string(rejected).into())
            }
        }
    }

    fn append(
        &self,
        mut request: AppendEntriesRequest<Types>,
    ) -> impl Future<Output = Answer> + Send + use<> {
        if self.appends == Lane::Control {
            // Until a leader's first commit, heartbeats have the index that the previous leader sent. If that
            // one lied, it would reach members that never followed it.
            let term = request.vote.leader_id.term;
            request.leader_commit.take_if(|id| *id.leader_id != term);
        }
        let peer = self.clone();
        async move {
            let is_connected = peer.network.connected(peer.target);
            let has_skipped = peer.guard.skip_erased(&mut request, is_connected);
            let (lane, kind) = (peer.appends, RequestKind::Append);
            let call = peer.call(lane, kind, RPCTypes::AppendEntries, &request, peer.deadline);
            let why = match (call.await?, request.prev_log_id) {
                (AppendAnswer::Success, before) => {
                    let last = request.entries.last().map(|entry| entry.log_id);
                    return Ok(Ok(last.or(before)));
                }
                (AppendAnswer::HigherVote(vote), _) => {
                    return Ok(Err(AppendError::HigherVote(vote)));
                }
                (AppendAnswer::Conflict, _) if has_skipped => {
                    return Err(peer.guard.pause(peer.target).into());
                }
                (AppendAnswer::Conflict, Some(log_id)) => {
                    return Ok(Err(AppendError::Conflict { log_id, hint: None }));
                }
                (AppendAnswer::Conflict, None) => {
                    "a log conflict was reported before the first entry"
                }
                (AppendAnswer::PartialSuccess(_), _) => "unexpected partial success of an append",
            };
            let rejected = peer.checks.reject(peer.target, why.to_owned());
            Err(Unreachable::from_string(rejected).into())
        }
    }
}

impl RaftNetworkV2<Types> for Peer {
    type SnapshotData = SnapshotData;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<Types>,
        _option: RPCOption,
    ) -> Answer {
        self.append(request).await
    }

    fn stream_append<'s, S>(
        &'s mut self,
        input: S,
        _option: RPCOption,
    ) -> BoxFuture<'s, Result<BoxStream<'s, Answer>, Failure>>
    where
        S: Stream<Item = AppendEntriesRequest<Types>> + OptionalSend + Unpin + 'static,
    {
        let is_notice = |request: &AppendEntriesRequest<Types>| request.entries.is_empty();
        let input = Box::pin(self.notices.clone().delay(input, is_notice));
        let pipeline = Pipeline {
            peer: self,
            input: Some(input),
            waiting: FuturesOrdered::new(),
        };
        let answers = futures::stream::unfold(Some(pipeline), |pipeline| async move {
            let mut pipeline = pipeline?;
            let answer = pipeline.next().await?;
            let more = matches!(answer, Ok(Ok(_)));
            Some((answer, more.then_some(pipeline)))
        });
        let answers: BoxStream<'s, _> = Box::pin(answers);
        Box::pin(async move { Ok(answers) })
    }

    async fn vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, Failure> {
        self.call(
            Lane::Control,
            RequestKind::Vote,
            RPCTypes::Vote,
            &VoteMessage::from(request),
            option.hard_ttl(),
        )
        .await
    }

    async fn pre_vote(
        &mut self,
        request: VoteRequest<Types>,
        option: RPCOption,
    ) -> Result<VoteResponse<Types>, Failure> {
        self.call(
            Lane::Control,
            RequestKind::PreVote,
            RPCTypes::Vote,
            &VoteMessage::from(request),
            option.hard_ttl(),
        )
        .await
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote,
        snapshot: openraft::type_config::alias::SnapshotOf<Types, SnapshotData>,
        cancel: impl Future<Output = ReplicationClosed> + OptionalSend + 'static,
        _option: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        let peer = send::Destination {
            target: self.target,
            network: self.network.clone(),
            guard: self.guard.clone(),
            io: self.io,
        };
        send::send(&peer, vote, snapshot, cancel).await
    }

    async fn transfer_leader(
        &mut self,
        request: TransferLeaderRequest<Types>,
        option: RPCOption,
    ) -> Result<TransferLeaderResponse<Types>, Failure> {
        self.call(
            Lane::Control,
            RequestKind::TransferLeader,
            RPCTypes::TransferLeader,
            &request,
            option.hard_ttl(),
        )
        .await
    }
}

/// The requests in flight to one peer, with their answers in the same order.
struct Pipeline<'s, S> {
    peer: &'s Peer,
    /// `None` after its end.
    input: Option<S>,
    waiting: FuturesOrdered<Pin<Box<dyn Future<Output = Answer> + Send>>>,
}

impl<S: Stream<Item = AppendEntriesRequest<Types>> + Unpin> Pipeline<'_, S> {
    /// The next answer. `None` when everything is sent and answered.
    async fn next(&mut self) -> Option<Answer> {
        loop {
            let room = self.waiting.len() < MAX_APPENDS_IN_FLIGHT;
            let request = match &mut self.input {
                Some(input) if room => {
                    if self.waiting.is_empty() {
                        input.next().await
                    } else {
                        let answer = self.waiting.next();
                        match futures::future::select(input.next(), answer).await {
                            Either::Left((request, _)) => request,
                            Either::Right((answer, _)) => return answer,
                        }
                    }
                }
                _ => return self.waiting.next().await,
            };
            match request {
                Some(request) => self.waiting.push_back(Box::pin(self.peer.append(request))),
                None => self.input = None,
            }
        }
    }
}
