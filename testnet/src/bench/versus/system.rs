//! Measures a cluster that takes appends, in the same way for Cairn and etcd.

use std::fs::{self, File};
use std::io::Write as _;
use std::net::SocketAddr;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;

use anyhow::{Context as _, bail};
use bytes::Bytes;
use cairn_load::{Echo, GET_STATUS, LEAD, LoadGenerator, Pace, Tally};
use tokio::task::JoinSet;
use tokio::time::{Instant, interval, sleep};

use crate::bench::cpu::{self, IsolatedLeader};

/// What an etcd value has: as much as an entry's envelope, signature and body.
pub(super) const VALUE_BYTES: usize = 512;
/// Calls under way at once, and over how many connections.
pub(super) const IN_FLIGHT: usize = 256;
const CONNECTIONS: usize = 32;
/// Messages that are made for each second of a run: more than either system takes.
pub(super) const MESSAGES_PER_SECOND: usize = 50_000;
/// Nobody gives up here.
const TIMEOUT: Duration = Duration::from_secs(20);
/// Until a cluster has a leader.
pub(super) const LEADER_TIMEOUT: Duration = Duration::from_secs(30);
/// While there is none, somebody tries to write so often.
const RETRY_INTERVAL: Duration = Duration::from_millis(20);

/// What one run came to.
#[derive(Debug, Clone, Copy)]
pub(super) struct Run {
    /// Of appends that are made one after another, half are answered within this time.
    pub(super) alone: Duration,
    /// Appends a second, with [`IN_FLIGHT`] under way.
    pub(super) rate: f64,
    /// The same, sent to a follower.
    pub(super) follower_rate: f64,
    /// The same in a stream, or in transactions of several puts.
    pub(super) batched_rate: f64,
    /// Processor time of all nodes for one of them.
    pub(super) work: Duration,
    /// The leader's part of it. It limits the appends per second if each node has its own processor.
    pub(super) leaders_work: Duration,
    /// From the leader's end by SIGKILL to the first append that another node answers.
    pub(super) leaderless: Duration,
}

/// Something that takes appends.
#[derive(Clone)]
pub(super) struct System {
    pub(super) at: SocketAddr,
    pub(super) path: &'static str,
    pub(super) pids: Vec<u32>,
    /// The process of the node at this address, which leads.
    pub(super) leader: u32,
    /// It has a processor of its own.
    pub(super) apart: bool,
    pub(super) messages: Arc<Messages>,
}

/// Each is sent once: an entry that was recorded before would be answered from memory.
pub(super) struct Messages {
    numbered: Box<dyn Fn(usize) -> Bytes + Send + Sync>,
    next: AtomicUsize,
}

impl Messages {
    pub(super) fn new(all: Vec<Bytes>) -> Arc<Messages> {
        Messages::numbered(move |number| all[number % all.len()].clone())
    }

    pub(super) fn numbered(make: impl Fn(usize) -> Bytes + Send + Sync + 'static) -> Arc<Messages> {
        let (numbered, next) = (Box::new(make), AtomicUsize::new(0));
        Arc::new(Messages { numbered, next })
    }

    fn next(&self) -> Bytes {
        (self.numbered)(self.next.fetch_add(1, Ordering::Relaxed))
    }
}

/// Two round trips through an echo, and one small write that reaches the disk.
pub(super) async fn limit(folder: &Path, time: Duration) -> anyhow::Result<Duration> {
    let echo = Echo::start(100, None, || {})?;
    let nothing = Messages::new(vec![Bytes::new()]);
    let system = System {
        at: echo.address,
        path: GET_STATUS,
        pids: Vec::new(),
        leader: 0,
        apart: false,
        messages: nothing,
    };
    let trip = median_latency(&system.call(1, 1, time).await)?;
    let path = folder.join("sync");
    let mut file = File::create(&path)?;
    let (began, mut syncs) = (Instant::now(), Vec::new());
    while began.elapsed() < time {
        let one = Instant::now();
        file.write_all(&[7; VALUE_BYTES])?;
        file.sync_data()?;
        syncs.push(one.elapsed());
    }
    fs::remove_file(path)?;
    syncs.sort_unstable();
    let sync = syncs
        .get(syncs.len() / 2)
        .context("the disk took no write")?;
    Ok(trip * 2 + *sync)
}

pub(super) fn median_latency(tally: &Tally) -> anyhow::Result<Duration> {
    tally
        .percentile(0.5)
        .context("more than half of the calls had no answer")
}

impl System {
    /// `batched` measures the rate of batches. `kill` ends the leader, which this is. `other` is the address of a follower.
    pub(super) async fn measure(
        &self,
        time: Duration,
        batched: impl Future<Output = anyhow::Result<f64>>,
        kill: impl FnOnce() -> anyhow::Result<()>,
        other: SocketAddr,
    ) -> anyhow::Result<Run> {
        let apart = self
            .apart
            .then(|| IsolatedLeader::begin(self.leader, &self.pids));
        let apart = apart.transpose()?;
        let alone = median_latency(&self.call(1, 1, time).await)?;
        let used = || {
            self.pids
                .iter()
                .map(|pid| cpu::time_of(*pid))
                .sum::<Duration>()
        };
        let (before, leader_before) = (used(), cpu::time_of(self.leader));
        let tally = self.append_singly(time).await?;
        let appends = u32::try_from(tally.answered())?;
        let work = (used() - before) / appends;
        let leaders_work = (cpu::time_of(self.leader) - leader_before) / appends;
        let other = System {
            at: other,
            ..self.clone()
        };
        let forwarded = other.append_singly(time).await?;
        let batched_rate = batched.await?;
        apart.map_or(Ok(()), IsolatedLeader::end)?;
        // Until all nodes have what was recorded last.
        sleep(Duration::from_secs(1)).await;
        kill()?;
        Ok(Run {
            alone,
            rate: tally.within as f64 / time.as_secs_f64(),
            follower_rate: forwarded.within as f64 / time.as_secs_f64(),
            batched_rate,
            work,
            leaders_work,
            leaderless: other.written_again().await?,
        })
    }

    /// Makes single calls for so long, with [`IN_FLIGHT`] under way.
    pub(super) async fn append_singly(&self, time: Duration) -> anyhow::Result<Tally> {
        let tally = self.call(CONNECTIONS, IN_FLIGHT / CONNECTIONS, time).await;
        if tally.rejected > 0 || tally.answered() == 0 {
            let (answered, rejected) = (tally.answered(), tally.rejected);
            bail!(
                "of {} appends, {answered} were answered and {rejected} rejected",
                tally.due
            );
        }
        Ok(tally)
    }

    /// The time until an append is answered. Some are submitted all the time, for what a node does with those
    /// that came before the next leader differs.
    async fn written_again(self) -> anyhow::Result<Duration> {
        let began = Instant::now();
        let (mut again, mut calls) = (interval(RETRY_INTERVAL), JoinSet::new());
        while began.elapsed() < LEADER_TIMEOUT {
            tokio::select! {
                now = again.tick() => {
                    let one = self.clone();
                    calls.spawn(async move { one.call_from(now, 1, 1, RETRY_INTERVAL / 10).await });
                }
                Some(called) = calls.join_next() => {
                    let tally = called?;
                    if tally.answered() > 0 && tally.rejected == 0 {
                        return Ok(began.elapsed());
                    }
                }
            }
        }
        bail!("nothing was recorded for {LEADER_TIMEOUT:?} after the leader had ended")
    }

    pub(super) async fn call(&self, connections: usize, in_flight: usize, time: Duration) -> Tally {
        self.call_from(Instant::now() + LEAD, connections, in_flight, time)
            .await
    }

    async fn call_from(
        &self,
        began: Instant,
        connections: usize,
        in_flight: usize,
        time: Duration,
    ) -> Tally {
        let messages = self.messages.clone();
        let generator = LoadGenerator {
            address: self.at,
            socket: None,
            path: self.path,
            message: Arc::new(move |_| messages.next()),
            network: 5,
            connections,
            pace: Pace::Full(in_flight),
            timeout: TIMEOUT,
            retry: false,
            oldest_first: true,
            fresh: false,
            tls: None,
        };
        generator.call(began, time).await
    }
}
