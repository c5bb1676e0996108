//! Appends to one ledger and to one cluster of etcd in turns, until both are large.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use tokio::time::sleep;

use super::NODES;
use super::entries::{self, Authors};
use super::etcd::Etcd;
use super::system::System;
use crate::bench::cpu;
use crate::harness::cluster::Cluster;
use crate::harness::layout::Layout;
use crate::harness::metrics;
use crate::harness::ports::PortBlock;
use crate::harness::programs::Programs;
use crate::steps::thousands;

const STREAMS: usize = 4;
/// The number of turns of each system. Each turn is a line of the table.
const TURNS: usize = 10;
const RESTART_TIMEOUT: Duration = Duration::from_secs(120);

pub async fn run(
    layout: &Layout,
    programs: &Programs,
    authors: &Authors,
    count: usize,
) -> anyhow::Result<()> {
    let ports = PortBlock::reserve(NODES)?;
    let mut cluster = authors.create_cluster(layout, programs, ports).await?;
    let measured = measure(&mut cluster, authors, count).await;
    cluster.stop_all().await?;
    measured
}

async fn measure(cluster: &mut Cluster, authors: &Authors, count: usize) -> anyhow::Result<()> {
    let turn = count.div_ceil(TURNS);
    let entries = authors.sign(cluster.layout(), count + turn / 2)?;
    let (entries, before_kill) = entries.split_at(count);
    let etcd = Etcd::start(&cluster.layout().root().join("etcd"))?;
    let mut puts = Puts::new(etcd.leader(false).await?.1);
    cluster.start_all().await?;
    cluster.form().await?;
    let (leader, nodes) = (cluster.leader().await?, cluster.plan.nodes.clone());
    let at = nodes.iter().find(|node| node.raft_id == leader);
    let at = at.context("the leader is no member")?.ports.offices;
    let follower = nodes.iter().find(|node| node.raft_id != leader);
    let follower = follower.context("there is no other member")?.raft_id;
    let pids = nodes.iter().filter_map(|node| cluster.pid(node.raft_id));
    let pids: Vec<u32> = pids.collect();
    let scraped: Vec<SocketAddr> = nodes.iter().map(|node| node.ports.metrics).collect();

    let size = entries.first().map_or(0, |entry| entry.len());
    println!(
        "entries of {size} bytes, in {STREAMS} streams to {NODES} nodes; etcd gets single puts\n"
    );
    println!(
        "{:>10} {:>21} {:>6} {:>21} {:>29}",
        "", "appends a second", "", "µs of processor each", "RocksDB, per entry and node"
    );
    print_row([
        "entries",
        "Cairn",
        "etcd",
        "ratio",
        "Cairn",
        "etcd",
        "reads",
        "flushed",
        "compacted",
    ]);
    let (mut costs, mut done) = (Vec::new(), 0);
    let mut counted = rocksdb_counts(&scraped).await?;
    for part in entries.chunks(turn) {
        done += part.len() as u64;
        let (their_rate, their_cost) = puts.fill_to(done).await?;
        let before = cpu::total_time(&pids);
        let rate = entries::stream(at, part, STREAMS).await?;
        let cost =
            (cpu::time_when_idle(&pids).await - before).as_secs_f64() * 1e6 / part.len() as f64;
        let earlier = std::mem::replace(&mut counted, rocksdb_counts(&scraped).await?);
        let each = |at: usize| (counted[at] - earlier[at]) as f64 / (part.len() * NODES) as f64;
        print_row([
            thousands(done),
            thousands(rate as u64),
            thousands(their_rate as u64),
            format!("{:.2}", rate / their_rate),
            format!("{cost:.0}"),
            format!("{their_cost:.0}"),
            format!("{:.2}", each(0)),
            format!("{:.0} B", each(1)),
            format!("{:.0} B", each(2)),
        ]);
        costs.push(cost);
    }
    drop(etcd);
    if let [first, .., last] = costs[..] {
        println!(
            "\nan append of the last turn costs {:.2} times as much as one of the first",
            last / first
        );
    }
    let [_, flushed, compacted] = counted.map(|count| count as f64);
    println!(
        "compactions wrote {:.2} bytes for each byte flushed",
        compacted / flushed.max(1.0)
    );
    let peaks = pids.iter().map(|pid| cpu::peak_memory_mib(*pid));
    println!(
        "peak memory of the nodes, MiB: {:?}",
        peaks.collect::<Result<Vec<_>, _>>()?
    );
    entries::stream(at, before_kill, STREAMS).await?;
    let took = restart(cluster, follower, done + before_kill.len() as u64).await?;
    println!(
        "a follower that is killed right after full load has all entries again {:.2} s after its start",
        took.as_secs_f64()
    );
    Ok(())
}

fn print_row(cells: [impl std::fmt::Display; 9]) {
    let widths = [10, 10, 10, 6, 10, 10, 8, 9, 10];
    let cells = cells.iter().zip(widths);
    let cells: Vec<String> = cells
        .map(|(cell, width)| format!("{cell:>width$}"))
        .collect();
    println!("{}", cells.join(" "));
}

/// The reads, flushed bytes and compacted bytes of all nodes.
async fn rocksdb_counts(nodes: &[SocketAddr]) -> anyhow::Result<[u64; 3]> {
    let mut sums = [0; 3];
    for node in nodes {
        for (sum, count) in sums
            .iter_mut()
            .zip(metrics::read(*node, metrics::ROCKSDB).await?)
        {
            *sum += count;
        }
    }
    Ok(sums)
}

/// The puts to a cluster of etcd.
struct Puts {
    system: System,
    stored: u64,
    /// Puts a second in the last turn.
    rate: f64,
}

impl Puts {
    fn new(system: System) -> Puts {
        // Too high a guess, so that the first call does not overshoot.
        let (stored, rate) = (0, 50_000.0);
        Puts {
            system,
            stored,
            rate,
        }
    }

    /// Puts until etcd has at least `keys`, and returns the puts a second and the µs of processor for each.
    /// The load generator runs for a time, not for a count, so it ends a little above that size.
    async fn fill_to(&mut self, keys: u64) -> anyhow::Result<(f64, f64)> {
        let (before, stored_before) = (cpu::total_time(&self.system.pids), self.stored);
        let (mut seconds, mut within) = (0.0, 0);
        while within == 0 || self.stored < keys {
            let time = (keys.saturating_sub(self.stored) as f64 / self.rate).max(0.2);
            let tally = self
                .system
                .append_singly(Duration::from_secs_f64(time))
                .await?;
            self.stored += tally.answered();
            (seconds, within) = (seconds + time, within + tally.within);
            self.rate = within.max(1) as f64 / seconds;
        }
        let used = cpu::time_when_idle(&self.system.pids).await - before;
        Ok((
            self.rate,
            used.as_secs_f64() * 1e6 / (self.stored - stored_before) as f64,
        ))
    }
}

async fn restart(cluster: &mut Cluster, node: u64, entries: u64) -> anyhow::Result<Duration> {
    cluster.kill(node)?;
    let began = Instant::now();
    cluster.start(node).await?;
    while cluster.admin(node)?.status().await?.tree_size < entries {
        ensure!(
            began.elapsed() < RESTART_TIMEOUT,
            "node {node} did not catch up"
        );
        sleep(Duration::from_millis(10)).await;
    }
    Ok(began.elapsed())
}
