//! Tests of a real Raft behind [`Follower`], with a state machine that only keeps its position.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use cairn_sim::rng::Rng;
use cairn_storage::{LogStore, SimDisk};
use futures::{Stream, TryStreamExt as _};
use openraft::async_runtime::watch::WatchReceiver as _;
use openraft::errors::{RPCError, ReplicationClosed, StreamingError};
use openraft::network::RPCOption;
use openraft::raft::{SnapshotResponse, VoteRequest, VoteResponse};
use openraft::storage::{EntryResponder, RaftSnapshotBuilder};
use openraft::type_config::alias::CommittedLeaderIdOf;
use openraft::{EmptyNode, EntryPayload, RaftNetworkFactory, RaftNetworkV2};
use tokio::time::sleep;

use super::*;
use crate::network::SystemClock;
use crate::raft::handle::why_ended;
use crate::raft::log::RaftLog;
use crate::raft::timing::Timing;
use crate::snapshot::meta_of;
use crate::stop::StopCause;
use crate::threads::Io;
use crate::types::{Entry, Membership, Position, Runtime, SnapshotMeta, StoredMembership};

const SYNC: Duration = Duration::from_millis(2);
const INSTALL: Duration = Duration::from_millis(50);

#[derive(Clone, Default)]
struct Machine(Position);

impl RaftStateMachine<Types> for Machine {
    type SnapshotData = SnapshotData;
    type SnapshotBuilder = Self;

    async fn applied_state(&mut self) -> io::Result<(Option<LogId>, StoredMembership)> {
        Ok((self.0.last_applied, self.0.membership.clone()))
    }

    async fn apply<S>(&mut self, mut entries: S) -> io::Result<()>
    where
        S: Stream<Item = io::Result<EntryResponder<Types>>> + Unpin + Send,
    {
        while let Some((entry, _)) = entries.try_next().await? {
            self.0.last_applied = Some(entry.log_id);
        }
        Ok(())
    }

    async fn get_snapshot_builder(&mut self) -> Self {
        self.clone()
    }

    async fn install_snapshot(&mut self, meta: &SnapshotMeta, _: SnapshotData) -> io::Result<()> {
        sleep(INSTALL).await;
        self.0.last_applied = meta.last_log_id;
        Ok(())
    }

    async fn get_current_snapshot(&mut self) -> io::Result<Option<RaftSnapshot>> {
        Ok(None)
    }
}

impl RaftSnapshotBuilder<Types> for Machine {
    type SnapshotData = SnapshotData;

    async fn build_snapshot(&mut self) -> io::Result<RaftSnapshot> {
        let (meta, snapshot) = (meta_of(&self.0), SnapshotData::Awaited);
        Ok(RaftSnapshot { meta, snapshot })
    }
}

/// The node starts no election, so it sends nothing.
struct NoNetwork;

impl RaftNetworkFactory<Types> for NoNetwork {
    type Network = Self;

    async fn new_client(&mut self, _: u64, _: &EmptyNode) -> Self {
        NoNetwork
    }
}

impl RaftNetworkV2<Types> for NoNetwork {
    type SnapshotData = SnapshotData;

    async fn append_entries(
        &mut self,
        _: Append,
        _: RPCOption,
    ) -> Result<openraft::raft::AppendResult<Types>, RPCError<Types>> {
        unreachable!()
    }

    async fn vote(
        &mut self,
        _: VoteRequest<Types>,
        _: RPCOption,
    ) -> Result<VoteResponse<Types>, RPCError<Types>> {
        unreachable!()
    }

    async fn full_snapshot(
        &mut self,
        _: Vote,
        _: RaftSnapshot,
        _: impl Future<Output = ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<Types>, StreamingError<Types>> {
        unreachable!()
    }
}

struct Node {
    raft: openraft::Raft<Types, Machine>,
    follower: Follower,
}

impl Node {
    async fn start() -> Node {
        let store = Arc::new(LogStore::open(Arc::new(SimDisk::new())).unwrap());
        let io = Io::Simulated {
            sync: SYNC,
            entry_cache_bytes: 0,
        };
        let log = RaftLog::new(store, io).unwrap();
        let config = Arc::new(Timing::default().raft("test").unwrap());
        let raft = openraft::Raft::new(1, config, NoNetwork, log, Machine::default());
        let raft = Runtime::scope(0, raft).await.unwrap();
        let chain = cairn_sim::fixture::Ledger::new(3, None).chain;
        let checks = MessageChecks::new(1, chain, Arc::new(SystemClock));
        let (follower, task) = Follower::new(raft.clone(), checks);
        tokio::spawn(task);
        Node { raft, follower }
    }

    /// The last applied entry once all work is done. It must be the committed one, and in the log.
    async fn applied(&self) -> Result<Option<LogId>, String> {
        sleep(4 * INSTALL).await;
        let read = read_state(&self.raft, |state| {
            let committed = state.local_committed().copied();
            let in_log = committed.and_then(|id| state.log_ids.get(id.index));
            (committed, in_log)
        });
        let (committed, in_log) = read.await.map_err(|error| error.to_string())?;
        let applied = self.raft.metrics().borrow_watched().last_applied;
        match committed == in_log && committed == applied {
            true => Ok(applied),
            false => Err(format!("{committed:?}, {in_log:?}, {applied:?}")),
        }
    }
}

fn id(term: u64, index: u64) -> LogId {
    LogId::new(CommittedLeaderIdOf::<Types>::new(term), index)
}

fn leader(term: u64) -> Vote {
    Vote::new_committed(term, 2)
}

/// An append in `term`, with one entry for each of `terms`.
fn append(term: u64, before: Option<LogId>, terms: &[u64], committed: Option<LogId>) -> Append {
    let entry = |(index, term): (u64, &u64)| Entry {
        log_id: id(*term, index),
        payload: EntryPayload::Blank,
    };
    Append {
        vote: leader(term),
        prev_log_id: before,
        entries: (before.next_index()..).zip(terms).map(entry).collect(),
        leader_commit: committed,
    }
}

fn voters() -> Membership {
    Membership::new_with_defaults(vec![[1, 2, 3].into()], [])
}

fn snapshot(last: LogId, configuration: LogId) -> RaftSnapshot {
    let meta = SnapshotMeta {
        last_log_id: Some(last),
        last_membership: StoredMembership::new(Some(configuration), voters()),
    };
    let snapshot = SnapshotData::Awaited;
    RaftSnapshot { meta, snapshot }
}

#[tokio::test(start_paused = true)]
async fn a_leader_cannot_remove_its_own_entries_and_commit_them() {
    let node = Node::start().await;
    let first = append(2, None, &[1, 2, 2], Some(id(1, 0)));
    node.follower.append(first).await.unwrap();
    let lie = append(2, Some(id(1, 1)), &[], Some(id(2, 2)));
    let answer = node.follower.append(lie).await;
    assert_eq!(node.applied().await, Ok(Some(id(1, 0))));
    assert!(answer.is_err(), "{answer:?}");
    // The next leader may replace them.
    let next = append(3, Some(id(1, 0)), &[3], Some(id(3, 1)));
    node.follower.append(next).await.unwrap();
    assert_eq!(node.applied().await, Ok(Some(id(3, 1))));
}

/// The heartbeats wait for the first install, and the second install would wait behind them.
#[tokio::test(start_paused = true)]
async fn no_install_waits_in_the_queue_while_its_purge_is_in_effect() {
    let node = Node::start().await;
    node.follower
        .append(append(1, None, &[1; 9], None))
        .await
        .unwrap();
    node.follower.append(probe(leader(2), None)).await.unwrap();
    let install = |last| node.follower.install(leader(2), snapshot(last, id(1, 0)));
    let heartbeats = async {
        sleep(INSTALL / 4).await;
        let heartbeat = |index| node.follower.append(probe(leader(2), Some(id(1, index))));
        tokio::join!(heartbeat(6), heartbeat(7))
    };
    let second = async {
        sleep(INSTALL / 2).await;
        install(id(2, 20)).await
    };
    let (first, _, second) = tokio::join!(install(id(1, 3)), heartbeats, second);
    assert_eq!((first, second), (Ok(()), Ok(())));
    assert_eq!(node.applied().await, Ok(Some(id(2, 20))));
}

#[tokio::test(start_paused = true)]
async fn a_snapshot_replaces_uncommitted_entries_of_a_later_term() {
    let node = Node::start().await;
    let first = append(3, None, &[1, 3, 3], Some(id(1, 0)));
    node.follower.append(first).await.unwrap();
    let install = |term| (node.follower).install(leader(term), snapshot(id(2, 9), id(1, 0)));
    assert!(install(3).await.is_err(), "they are its own");
    assert_eq!(install(4).await, Ok(()));
    assert_eq!(node.applied().await, Ok(Some(id(2, 9))));
}

#[tokio::test(start_paused = true)]
async fn a_commit_position_beyond_the_log_commits_what_matches() {
    let node = Node::start().await;
    node.follower
        .append(append(1, None, &[1; 5], None))
        .await
        .unwrap();
    let heartbeat = append(2, Some(id(1, 2)), &[], Some(id(2, 9)));
    node.follower.append(heartbeat).await.unwrap();
    assert_eq!(node.applied().await, Ok(Some(id(1, 2))));
}

/// Terms and indexes are small, so that many random requests fit the log.
#[tokio::test(start_paused = true)]
async fn no_requests_of_lying_leaders_make_raft_panic() {
    let mut applying = 0;
    for seed in 0..200 {
        let (node, rng) = (Node::start().await, Rng::new(seed));
        for step in 0..60 {
            let term = 1 + step / 15 + rng.between(0, 1);
            let any = || id(rng.between(1, term), rng.between(0, 2 + step / 5));
            let some = |share| rng.per_mille(share).then(any);
            let follower = node.follower.clone();
            if rng.per_mille(80) {
                let configuration = some(200).unwrap_or(id(1, 0));
                let (vote, snapshot) =
                    (leader(rng.between(1, term)), snapshot(any(), configuration));
                tokio::spawn(async move { follower.install(vote, snapshot).await });
            } else {
                let terms = (0..rng.between(0, 3)).map(|_| rng.between(1, term));
                let mut terms: Vec<u64> = terms.collect();
                terms.sort_unstable();
                let mut request = append(term, some(850), &terms, some(200));
                request.vote = Vote::new_committed(term, 2 + u64::from(rng.per_mille(50)));
                for entry in request.entries.iter_mut().filter(|_| rng.per_mille(150)) {
                    entry.payload = EntryPayload::Membership(voters());
                }
                tokio::spawn(async move { follower.append(request).await });
            }
            if rng.per_mille(400) {
                sleep(SYNC * u32::try_from(rng.between(0, 10)).unwrap()).await;
            }
        }
        sleep(60 * INSTALL).await;
        let applied = node.applied().await;
        let applied = applied.unwrap_or_else(|error| panic!("seed {seed}: {error}"));
        applying += u64::from(applied.is_some());
        node.raft.shutdown().await.unwrap();
    }
    assert!(applying > 100, "only {applying} seeds commit anything");
}

#[tokio::test(start_paused = true)]
async fn a_panic_of_raft_is_told_from_a_shutdown() {
    let node = Node::start().await;
    node.raft
        .external_request(|_| panic!("planted"))
        .await
        .unwrap();
    sleep(SYNC).await;
    assert_eq!(why_ended(&node.raft).await.0, StopCause::Panic);

    let node = Node::start().await;
    node.raft.shutdown().await.unwrap();
    assert_eq!(why_ended(&node.raft).await.0, StopCause::ShutDown);
}
