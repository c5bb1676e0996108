//! Makes a leader that cannot lead give up leadership.
//!
//! Followers do not replace a leader while they receive its heartbeats, even if it commits nothing.
//! So a leader checks itself. If no majority answers it, or its disk keeps the others waiting for
//! as long as an election timeout, it hands leadership over. If no other member takes it, it gives
//! up its term and becomes a follower. Followers cannot acknowledge entries while their disks sync,
//! so before it gives up for lack of answers, the leader sends them a request that needs no disk.
//!
//! A repaired node may have no snapshot until its next block, which may need the member that waits for the snapshot.
//! Such a leader hands over, too.
//!
//! Followers replace leaders that are gone (`lost_leader`). Leaders that reach too few members for
//! a certificate are handled in `relay`.

use std::sync::Arc;
use std::time::Duration;

use cairn_proto::v1;
use futures::stream::{FuturesUnordered, StreamExt as _};
use openraft::async_runtime::watch::WatchReceiver as _;
use prost::Message as _;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::cosign::{KnownEpochs, MemberSigner};
use crate::leadership::leadership_transfer::LeadershipTransfer;
use crate::network::{Lane, Network, NetworkError};
use crate::peers::request_kind::RequestKind;
use crate::raft::handle::{Leadership, RaftHandle};
use crate::raft::log::Durable;
use crate::snapshot::Snapshots;

/// The interval at which a leader checks itself.
const CHECK_INTERVAL: Duration = Duration::from_millis(50);
/// How long a node waits before it hands over for a slow disk again. If all disks are slow, leaders
/// need time to commit. A disk that hangs cannot commit at all.
const SLOW_DISK_COOLDOWN: Duration = Duration::from_secs(30);
/// Raft asks for a snapshot about once a second, and a busy ledger has the next one sooner.
const MAX_MISSED_SNAPSHOTS: u64 = 8;

/// Checks whether this node can lead.
pub(crate) struct LeaderMonitor {
    pub(crate) me: u64,
    pub(crate) raft: RaftHandle,
    pub(crate) network: Arc<dyn Network>,
    pub(crate) transfer: Arc<LeadershipTransfer>,
    pub(crate) signer: Arc<MemberSigner>,
    pub(crate) epochs: Arc<KnownEpochs>,
    pub(crate) snapshots: Arc<Snapshots>,
    pub(crate) durable: watch::Receiver<Durable>,
    /// The shortest and the longest election timeout.
    pub(crate) election: (Duration, Duration),
}

/// Why a leader cannot lead.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum LeaderFault {
    NoMajority,
    Disk,
    NoSnapshot,
}

impl LeaderMonitor {
    /// Checks this node whenever it leads, until Raft ends.
    pub(crate) async fn run(self, mut leadership: watch::Receiver<Leadership>) {
        let mut cooldown_end = Instant::now();
        loop {
            let now = leadership.borrow_and_update().clone();
            let detected = async {
                match now.leading {
                    true => self.fault(cooldown_end).await,
                    false => std::future::pending().await,
                }
            };
            let fault = tokio::select! {
                changed = leadership.changed() => match changed {
                    Ok(()) => continue,
                    Err(_) => return,
                },
                fault = detected => fault,
            };
            match fault {
                LeaderFault::NoMajority => tracing::warn!(
                    term = now.term,
                    "stepping down: too few members respond to this leader"
                ),
                LeaderFault::NoSnapshot => tracing::warn!(
                    term = now.term,
                    "stepping down: a member needs a snapshot, and this node cannot create one until its next block"
                ),
                LeaderFault::Disk => {
                    cooldown_end = Instant::now() + SLOW_DISK_COOLDOWN;
                    tracing::warn!(
                        term = now.term,
                        "stepping down: this leader's disk is too slow, or hangs; check the disk of the data directory"
                    );
                }
            }
            if !self.transfer.step_down(now.term, None).await {
                return;
            }
        }
    }

    /// Returns when this node cannot lead. Its disk is no reason before `cooldown_end`.
    async fn fault(&self, cooldown_end: Instant) -> LeaderFault {
        let mut answered = StallTimer::default();
        let mut log = DiskLag::default();
        let mut synced = StallTimer::default();
        let mut recorded = StallTimer::default();
        let missed_before = self.snapshots.missed();
        loop {
            tokio::time::sleep(CHECK_INTERVAL).await;
            if self.snapshots.missed() >= missed_before + MAX_MISSED_SNAPSHOTS {
                return LeaderFault::NoSnapshot;
            }
            let (acknowledged, committed, others) = {
                let metrics = self.raft.metrics();
                let metrics = metrics.borrow_watched();
                let voters = metrics.membership_config.voter_ids();
                let others: Vec<u64> = voters.filter(|id| *id != self.me).collect();
                let committed = metrics.cluster_committed.map(|id| id.index);
                (metrics.last_quorum_acked, committed, others)
            };
            let silence = answered.since((!others.is_empty()).then_some(acknowledged));
            if silence >= self.election.1 {
                if !self.majority_answers(&others).await {
                    return LeaderFault::NoMajority;
                }
                answered = StallTimer::default();
            }
            let next = self.durable.borrow().next;
            let syncing = synced.since((committed >= Some(next)).then_some(next));
            let recording = recorded.since(self.signer.recording());
            let hangs = syncing.max(recording) >= self.election.1;
            let slow =
                log.with(committed, next) >= self.election.1 && Instant::now() >= cooldown_end;
            if hangs || slow {
                return LeaderFault::Disk;
            }
        }
    }

    /// Whether enough of the `others` answer to form a majority with this node.
    async fn majority_answers(&self, others: &[u64]) -> bool {
        // The shortest request that members with all versions answer: for changes after the epoch
        // that this node knows.
        let known_epoch = self.epochs.get().newest().epoch;
        let probe = v1::EpochsRequest { known_epoch }.encode_to_vec();
        let probe = RequestKind::Epochs.frame(&probe);
        let mut asked: FuturesUnordered<_> = others
            .iter()
            .map(|id| {
                let call = self.network.call(*id, Lane::Control, probe.clone());
                tokio::time::timeout(self.election.0, call)
            })
            .collect();
        let mut missing = others.len().div_ceil(2);
        while missing > 0
            && let Some(answer) = asked.next().await
        {
            if matches!(answer, Ok(Ok(_) | Err(NetworkError::Rejected { .. }))) {
                missing -= 1;
            }
        }
        missing == 0
    }
}

/// Measures how long this node's disk lacked entries that a majority had stored. The times are
/// added up, because each write waits for the disk again.
#[derive(Debug, Default)]
struct DiskLag {
    /// The commit index at the last check.
    committed: Option<u64>,
    /// The last committed index that was synced here.
    durable: Option<u64>,
    /// Whether a committed entry was still not synced at the next check.
    late: bool,
    time: Duration,
}

impl DiskLag {
    /// Adds a check at which the log is synced up to the index before `next`. Returns the total
    /// time.
    fn with(&mut self, committed: Option<u64>, next: u64) -> Duration {
        if self.committed >= Some(next) {
            self.time += CHECK_INTERVAL;
            self.late = true;
        } else if committed < Some(next) && committed > self.durable {
            if !self.late {
                // At the moment, the disk is as fast as the others.
                self.time /= 2;
            }
            self.late = false;
            self.durable = committed;
        }
        self.committed = committed;
        self.time
    }
}

/// Measures for how long a value has not changed.
#[derive(Debug, Default)]
struct StallTimer<T> {
    seen: Option<T>,
    /// Counts checks instead of time: a process that was suspended could not notice a change.
    checks: u32,
}

impl<T: PartialEq> StallTimer<T> {
    /// Adds a check. `None`: there is no value that should change.
    fn since(&mut self, now: Option<T>) -> Duration {
        self.checks = match now.is_some() && now == self.seen {
            true => self.checks.saturating_add(1),
            false => 0,
        };
        self.seen = now;
        CHECK_INTERVAL * self.checks
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_disk_is_too_slow_if_a_majority_waits_for_it_again_and_again() {
        let mut slow = DiskLag::default();
        let mut time = Duration::ZERO;
        for write in 1..=10 {
            // The others store an entry at once, and this disk after some checks. Then nothing
            // happens for a while.
            for _ in 0..5 {
                time = slow.with(Some(write), write);
            }
            for _ in 0..50 {
                time = slow.with(Some(write), write + 1);
            }
        }
        assert_eq!(time, CHECK_INTERVAL * 40);

        let mut healthy = DiskLag::default();
        for write in 1..1_000 {
            // A check may fall between the two, and a sync takes long now and then.
            healthy.with(Some(write), write);
            if write % 100 == 0 {
                healthy.with(Some(write), write);
            }
            time = healthy.with(Some(write), write + 1);
        }
        assert!(time < CHECK_INTERVAL, "{time:?}");
    }

    #[test]
    fn only_what_should_change_and_does_not_is_counted() {
        let mut unchanged = StallTimer::default();
        for checks in 0..5 {
            assert_eq!(unchanged.since(Some(7)), CHECK_INTERVAL * checks);
        }
        assert_eq!(unchanged.since(Some(8)), Duration::ZERO);
        assert_eq!(unchanged.since(Some(8)), CHECK_INTERVAL);
        for _ in 0..5 {
            assert_eq!(unchanged.since(None), Duration::ZERO);
        }
    }
}
