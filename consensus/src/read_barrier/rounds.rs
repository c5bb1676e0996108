//! Rounds of questions, which all reads of a node share.
//!
//! A read counts only on rounds that began after the read, because an earlier response may precede a write that the read
//! must see. A round begins as soon as a read needs it, unless the last round began less than [`ROUND_INTERVAL`] ago.
//! A round does not wait for the previous round, but each member has at most one open question. So a slow member delays
//! nobody, and the questions do not fill the lane that also carries heartbeats.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;

use futures::StreamExt as _;
use futures::stream::FuturesUnordered;
use tokio::sync::{Notify, watch};
use tokio::time::{Instant, sleep_until, timeout};

use super::reports::Reports;

/// How long a read waits. That is enough for a round trip between continents and for the certificate in flight, and
/// leaves a client time to try another node.
const TIMEOUT: Duration = Duration::from_secs(1);
/// The shortest time between two rounds. However many reads arrive, a member gets at most 200 questions a second.
const ROUND_INTERVAL: Duration = Duration::from_millis(5);
/// While reads wait, a further round begins after this time, because a member may have come back.
const RETRY_INTERVAL: Duration = Duration::from_millis(50);
/// The most reads that wait at once. That is half of the calls that a public listener admits, so local reads find room
/// during an outage.
const MAX_WAITING: usize = 4_096;

/// Why a node cannot confirm that its view has every certified block. The read can be retried.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
pub enum ReadBarrierError {
    /// Too few members responded, or the view did not reach the blocks that they have signed.
    #[error("too few members respond, or this node lacks blocks that they have signed")]
    TimedOut,
    /// The limit of waiting reads is reached.
    #[error("too many reads are waiting for the other members")]
    TooManyReads,
}

/// The members, as one node sees them.
pub(super) trait Members {
    /// The number of this node's member.
    fn me(&self) -> u64;
    /// The highest block that this member has signed, if that is known.
    fn own_height(&self) -> Option<u64>;
    /// The other members whose heights matter.
    fn peers(&self) -> Vec<u64>;
    /// Asks `peer` for the highest block that it has signed.
    fn ask(&self, peer: u64) -> impl Future<Output = Option<u64>> + Send;
    /// The newest round that `reports` confirm for the present view, or 0.
    fn confirmed_round(&self, reports: &Reports) -> u64;
}

/// The rounds of one node, numbered from 1.
#[derive(Debug, Default)]
pub(super) struct Rounds {
    /// The newest round that has begun. It rises before the round's first question is sent.
    begun: AtomicU64,
    /// The newest round that a read needs.
    needed: AtomicU64,
    needed_changed: Notify,
    /// The newest confirmed round. Each waiting read holds one receiver.
    confirmed: watch::Sender<u64>,
}

impl Rounds {
    /// Returns when a round that began after this call is confirmed.
    pub(super) async fn wait(&self) -> Result<(), ReadBarrierError> {
        if self.confirmed.receiver_count() >= MAX_WAITING {
            return Err(ReadBarrierError::TooManyReads);
        }
        let mut confirmed = self.confirmed.subscribe();
        let round = self.begun.load(Ordering::SeqCst) + 1;
        if self.needed.fetch_max(round, Ordering::SeqCst) < round {
            self.needed_changed.notify_one();
        }
        match timeout(TIMEOUT, confirmed.wait_for(|newest| *newest >= round)).await {
            Ok(Ok(_)) => Ok(()),
            _ => Err(ReadBarrierError::TimedOut),
        }
    }

    /// Runs the rounds, and never returns. `view_changes` reports that the view may have changed.
    pub(super) async fn run<T>(
        &self,
        members: &impl Members,
        mut view_changes: watch::Receiver<T>,
    ) {
        let mut reports = Reports::default();
        let mut questions = FuturesUnordered::new();
        let mut unanswered = BTreeSet::new();
        let mut last_asked_in = BTreeMap::new();
        let mut last_began: Option<Instant> = None;
        let mut round = 0;
        loop {
            let needed = self.needed.load(Ordering::SeqCst);
            let is_waiting =
                needed > *self.confirmed.borrow() && self.confirmed.receiver_count() > 0;
            let interval = if needed > round {
                ROUND_INTERVAL
            } else {
                RETRY_INTERVAL
            };
            let due = last_began.map_or_else(Instant::now, |began| began + interval);
            // A timer would round the start up to the next millisecond.
            if (needed > round || is_waiting) && due <= Instant::now() {
                round = self.begun.fetch_add(1, Ordering::SeqCst) + 1;
                last_began = Some(Instant::now());
                if let Some(height) = members.own_height() {
                    reports.insert(members.me(), round, height);
                }
            } else {
                tokio::select! {
                    biased;
                    Some((peer, asked_in, response)) = questions.next() => {
                        unanswered.remove(&peer);
                        if let Some(height) = response {
                            reports.insert(peer, asked_in, height);
                        }
                    }
                    Ok(()) = view_changes.changed(), if is_waiting => {}
                    () = sleep_until(due), if needed > round || is_waiting => {}
                    () = self.needed_changed.notified() => {}
                }
            }
            let confirmed = members.confirmed_round(&reports);
            if confirmed > *self.confirmed.borrow() {
                self.confirmed.send_replace(confirmed);
            }
            if *self.confirmed.borrow() == round {
                continue;
            }
            for peer in members.peers() {
                if last_asked_in.get(&peer) != Some(&round) && unanswered.insert(peer) {
                    last_asked_in.insert(peer, round);
                    questions.push(async move {
                        let response = timeout(TIMEOUT, members.ask(peer)).await;
                        (peer, round, response.ok().flatten())
                    });
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use futures::future::join_all;
    use tokio::time::sleep;

    use super::super::reports::tests::members;
    use super::*;
    use crate::locked;

    const MS: Duration = Duration::from_millis(1);

    /// Member 1 of four, of which three certify. All tests run on a paused clock.
    #[derive(Default)]
    struct Cluster {
        rounds: Rounds,
        view: watch::Sender<u64>,
        /// The height of each running peer, and the time that its response travels.
        peers: Mutex<BTreeMap<u64, (u64, Duration)>>,
        questions: Mutex<Vec<u64>>,
    }

    impl Cluster {
        fn start(delay: Duration) -> Arc<Cluster> {
            let cluster = Arc::new(Cluster::default());
            cluster.set(&[2, 3, 4], 0, delay);
            let running = cluster.clone();
            tokio::spawn(async move {
                let view_changes = running.view.subscribe();
                running.rounds.run(&*running, view_changes).await;
            });
            cluster
        }

        fn set(&self, peers: &[u64], height: u64, delay: Duration) {
            locked(&self.peers).extend(peers.iter().map(|peer| (*peer, (height, delay))));
        }

        fn questions_to(&self, peer: u64) -> usize {
            let questions = locked(&self.questions);
            questions.iter().filter(|asked| **asked == peer).count()
        }

        /// Waits for `delay`, and then returns the view of a linearizable read.
        async fn read_after(&self, delay: Duration) -> Result<u64, ReadBarrierError> {
            sleep(delay).await;
            self.rounds.wait().await?;
            Ok(*self.view.borrow())
        }
    }

    impl Members for Cluster {
        fn me(&self) -> u64 {
            1
        }

        fn own_height(&self) -> Option<u64> {
            Some(*self.view.borrow())
        }

        fn peers(&self) -> Vec<u64> {
            vec![2, 3, 4]
        }

        async fn ask(&self, peer: u64) -> Option<u64> {
            locked(&self.questions).push(peer);
            let (height, delay) = locked(&self.peers).get(&peer).copied()?;
            sleep(delay).await;
            Some(height)
        }

        fn confirmed_round(&self, reports: &Reports) -> u64 {
            reports.confirmed_round(&members(&[1, 1, 2, 2], 3, 2), 1, *self.view.borrow())
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_read_after_a_pause_takes_one_round_trip_and_an_idle_node_asks_nothing() {
        let cluster = Cluster::start(2 * MS);
        for _ in 0..10 {
            let began = Instant::now();
            assert_eq!(cluster.read_after(10 * MS).await, Ok(0));
            assert_eq!(began.elapsed(), 12 * MS);
        }
        sleep(10 * TIMEOUT).await;
        assert_eq!(cluster.questions_to(2), 10);
    }

    #[tokio::test(start_paused = true)]
    async fn a_read_does_not_count_on_responses_from_before_it_began() {
        let cluster = Cluster::start(20 * MS);
        let write = async {
            sleep(10 * MS).await;
            cluster.set(&[2, 3, 4], 1, 20 * MS);
            sleep(100 * MS).await;
            cluster.view.send_replace(1);
        };
        let (before, after, ()) =
            tokio::join!(cluster.read_after(MS), cluster.read_after(11 * MS), write);
        assert_eq!((before, after), (Ok(0), Ok(1)));
    }

    #[tokio::test(start_paused = true)]
    async fn reads_share_a_limited_number_of_rounds_and_a_frozen_member_gets_one_question() {
        let cluster = Cluster::start(MS);
        cluster.set(&[4], 0, 100 * TIMEOUT);
        let reads = (0..2_000).map(|read| cluster.read_after(MS * (read / 4)));
        assert!(join_all(reads).await.iter().all(Result::is_ok));
        assert_eq!(cluster.questions_to(2), 101);
        assert_eq!(cluster.questions_to(4), 1);
    }

    #[tokio::test(start_paused = true)]
    async fn a_read_fails_without_a_quorum_and_succeeds_if_a_member_returns_in_time() {
        let cluster = Cluster::start(MS);
        locked(&cluster.peers).retain(|peer, _| *peer == 2);
        assert_eq!(
            cluster.read_after(MS).await,
            Err(ReadBarrierError::TimedOut)
        );
        sleep(TIMEOUT).await;
        let asked = cluster.questions_to(3);
        sleep(TIMEOUT).await;
        assert_eq!(cluster.questions_to(3), asked, "nobody waits any more");

        let comes_back = async {
            sleep(TIMEOUT / 2).await;
            cluster.set(&[3], 0, MS);
        };
        assert_eq!(tokio::join!(cluster.read_after(MS), comes_back).0, Ok(0));
    }

    #[tokio::test(start_paused = true)]
    async fn the_number_of_waiting_reads_is_limited() {
        let cluster = Cluster::start(10 * MS);
        let reads = join_all((0..=MAX_WAITING).map(|_| cluster.rounds.wait())).await;
        let failed: Vec<_> = reads.into_iter().filter_map(Result::err).collect();
        assert_eq!(failed, [ReadBarrierError::TooManyReads]);
        assert_eq!(cluster.read_after(MS).await, Ok(0));
    }
}
