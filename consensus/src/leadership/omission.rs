//! Deposes a leader that leaves entries out, as SmartBFT does with requests that time out.
//!
//! A member *accuses* the leader while an entry that it has checked and forwarded itself
//! (`ordering::overdue`) has stayed out of the blocks for a timeout, and tells the others. Once it
//! accuses the leader and a majority does, it rejects that leader's requests (`peers::deposed`). Raft
//! then elects another one, as after a crash. So no member acts before its own timeout, and one that
//! times out alone goes on following and cosigning.
//!
//! Time counts only while the leader is heard, this node keeps up with its log, and the ledger accepts
//! entries and is not overloaded (`pending::waiting_time`). This node observes each of these itself.
//! That other members have more blocks is no excuse: a leader could then silence a member by sending
//! it none.
//!
//! If one member alone stopped following, certificates that need it would stop. The cost is that all followers of
//! three or four members have to take part, and that a leader is excused while it fills blocks.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use bytes::Bytes;
use cairn_ledger::hash::Hash;
use openraft::LogIdOptionExt as _;
use openraft::async_runtime::Instant as _;
use openraft::async_runtime::watch::WatchReceiver as _;
use tokio::sync::watch;
use tokio::time::Instant;

use crate::cosign::{Certifier, others};
use crate::locked;
use crate::network::Lane;
use crate::peers::deposed::DEPOSED_FOR;
use crate::peers::request_kind::RequestKind;
use crate::pending::tracker::Tracker;
use crate::pending::waiting_time::TICK;
use crate::raft::handle::{RaftState, read_state};
use crate::raft::log::Durable;
use crate::raft::presence::Presence;

/// How long a leader may leave out an entry that this node forwards, unless elections take longer.
/// An honest one needs two blocks. Two dishonest leaders in a row are replaced within 30 s.
const MIN_TIMEOUT: Duration = Duration::from_secs(7);
/// For how long another member's accusation counts. It is repeated at each tick.
const ACCUSATION_LASTS: Duration = Duration::from_secs(2);

/// Judges the leader by the overdue entries.
pub(crate) struct OmissionMonitor {
    presence: Presence,
    certifier: Arc<Certifier>,
    tracker: Arc<Tracker>,
    /// For each member, the leader that it last accused, and when.
    accusations: Mutex<BTreeMap<u64, (u64, Instant)>>,
    omissions: AtomicU64,
}

/// How far the log reaches, and how far it is committed, as the indexes that follow.
#[derive(Debug, Clone, Copy, Default)]
struct LogEnds {
    appended: u64,
    committed: u64,
}

impl OmissionMonitor {
    pub(crate) fn new(
        presence: Presence,
        certifier: Arc<Certifier>,
        tracker: Arc<Tracker>,
    ) -> Self {
        Self {
            presence,
            certifier,
            tracker,
            accusations: Mutex::default(),
            omissions: AtomicU64::new(0),
        }
    }

    /// How often this node has begun to accuse a leader.
    pub(crate) fn omissions(&self) -> u64 {
        self.omissions.load(Ordering::Relaxed)
    }

    /// Handles the accusation of member `from`, which is the leader's `raft_id`.
    pub(crate) fn accused_by(&self, from: u64, request: &[u8]) -> Result<Bytes, String> {
        let leader = (request.try_into()).map_err(|_| "an accusation must have 8 bytes")?;
        locked(&self.accusations).insert(from, (u64::from_be_bytes(leader), Instant::now()));
        Ok(Bytes::new())
    }

    /// Runs until Raft ends.
    pub(crate) async fn run(self: Arc<Self>, durable: watch::Receiver<Durable>) {
        let deposed = &self.presence.deposed;
        let timeout = MIN_TIMEOUT.max(self.presence.links.limits.election.1 * 4);
        // Enough for several elections.
        let max_without_leader = timeout * 3 / 2;
        let (mut log, mut led_at, mut accused) = (LogEnds::default(), Instant::now(), None);
        loop {
            tokio::time::sleep(TICK).await;
            let Some(leader) = self.heard_leader().await else {
                return;
            };
            let synced = durable.borrow().next;
            let counts =
                self.keeps_up(&mut log, synced) && !self.certifier.progress().tail_too_long();
            if let Some(leader) = leader.filter(|leader| !deposed.contains(*leader)) {
                led_at = Instant::now();
                if counts && leader != self.presence.me {
                    self.tracker.waiting_time.count(leader);
                }
                accused = self.judge(leader, timeout, accused);
            } else {
                if led_at.elapsed() >= max_without_leader && deposed.clear() {
                    tracing::warn!(
                        "no other leader is elected: accepting the deposed leader again"
                    );
                }
                // The others may still need this accusation for their majority.
                accused = accused.filter(|leader| deposed.contains(*leader));
            }
            if let Some(leader) = accused {
                let request = RequestKind::Accusation.frame(&leader.to_be_bytes());
                tell_followers(
                    &self.presence,
                    &self.certifier,
                    leader,
                    Lane::Control,
                    &request,
                );
            }
        }
    }

    /// The leader, if it is this node, or was heard so recently that no election is due. The outer
    /// `None`: Raft has ended.
    async fn heard_leader(&self) -> Option<Option<u64>> {
        let (me, within) = (self.presence.me, self.presence.links.limits.election.1 * 2);
        let read = move |state: &RaftState| {
            let (vote, heard) = (state.vote_ref(), state.vote_last_modified());
            let leader = vote.leader_id.voted_for;
            let is_heard = leader == me || heard.is_some_and(|at| at.elapsed() < within);
            (vote.committed && is_heard).then_some(leader)
        };
        read_state(&self.presence.raft, read).await.ok()
    }

    /// Whether this node has synced and applied what it had at the previous tick. If not, its disk
    /// or a block takes long, and probably does so on the leader, too.
    fn keeps_up(&self, log: &mut LogEnds, synced: u64) -> bool {
        let metrics = self.presence.raft.metrics();
        let metrics = metrics.borrow_watched();
        let now = LogEnds {
            appended: metrics.last_log_index.map_or(0, |last| last + 1),
            committed: metrics.local_committed.next_index(),
        };
        let before = std::mem::replace(log, now);
        let applied = metrics.last_applied.next_index();
        // A snapshot moves the end of the log without a sync.
        synced.max(applied) >= before.appended && applied >= before.committed
    }

    /// Returns `leader` if this node accuses it, and deposes it if a majority does.
    fn judge(&self, leader: u64, timeout: Duration, accused: Option<u64>) -> Option<u64> {
        let cutoff = self.tracker.waiting_time.cutoff(timeout, Some(leader))?;
        let entry = self.tracker.overdue.watched_since(cutoff)?;
        if accused != Some(leader) {
            self.omissions.fetch_add(1, Ordering::Relaxed);
            tracing::warn!(
                leader,
                %entry,
                seconds = timeout.as_secs(),
                "the leader omits an entry that this node checked and forwarded"
            );
        }
        self.depose_if_majority(leader, &entry);
        Some(leader)
    }

    fn depose_if_majority(&self, leader: u64, entry: &Hash) {
        let epochs = self.certifier.epochs.get();
        let members = &epochs.newest().members;
        let accusations = locked(&self.accusations);
        let accuses = |id: &u64| {
            let is_current =
                |(of, at): &(u64, Instant)| *of == leader && at.elapsed() < ACCUSATION_LASTS;
            // The leader must not be able to make one member leave the others.
            *id == self.presence.me
                || (*id != leader && accusations.get(id).is_some_and(is_current))
        };
        let accusers: Vec<u64> = members
            .iter()
            .map(|it| it.raft_id)
            .filter(accuses)
            .collect();
        if accusers.len() * 2 > members.len() {
            self.presence.deposed.insert(leader, members.len());
            self.tracker.waiting_time.reset(leader);
            tracing::warn!(
                leader,
                %entry,
                ?accusers,
                seconds = DEPOSED_FOR.as_secs(),
                "deposing the leader, because a majority finds that it omits entries"
            );
        }
    }
}

/// Sends `request` to all other members except `leader`, without waiting. Their responses and refusals are ignored.
pub(crate) fn tell_followers(
    presence: &Presence,
    certifier: &Certifier,
    leader: u64,
    lane: Lane,
    request: &Bytes,
) {
    let epochs = certifier.epochs.get();
    let deadline = presence.links.limits.deadline();
    for member in others(&epochs, presence.me).filter(|member| *member != leader) {
        let (network, request) = (presence.network.clone(), request.clone());
        let call = async move { network.call(member, lane, request).await };
        tokio::spawn(tokio::time::timeout(deadline, call));
    }
}
