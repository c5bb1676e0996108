//! Appends to one ledger until it is large: the rate, the bytes written for an entry, and a restart.

use std::collections::BTreeMap;
use std::convert::Infallible;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use tokio::time::sleep;

use super::NODES;
use super::entries::{self, Authors};
use crate::bench::cpu;
use crate::harness::cluster::Cluster;
use crate::harness::layout::Layout;
use crate::harness::ports::PortBlock;
use crate::harness::programs::Programs;
use crate::steps::thousands;

const STREAMS: usize = 4;
/// The rate is printed for each of so many equal parts.
const PARTS: usize = 10;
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
    let entries = authors.sign(cluster.layout(), count)?;
    cluster.start_all().await?;
    cluster.form().await?;
    let leader = cluster.leader().await?;
    let node = cluster
        .plan
        .nodes
        .iter()
        .find(|node| node.raft_id == leader);
    let at = node.context("the leader is no member")?.ports.offices;
    let follower = cluster.ids().into_iter().find(|id| *id != leader);
    let follower = follower.context("there is no other member")?;
    let pids: Vec<u32> = cluster
        .ids()
        .into_iter()
        .filter_map(|id| cluster.pid(id))
        .collect();
    let work = || pids.iter().map(|pid| cpu::time_of(*pid)).sum::<Duration>();
    let mut logs = WriteAheadLogs::of(&cluster.layout().node_data(follower));

    let size = entries.first().map_or(0, |entry| entry.len());
    println!("entries of {size} bytes, in {STREAMS} streams to {NODES} nodes\n");
    println!(
        "{:>10} {:>10} {:>24} {:>26}",
        "entries", "a second", "µs of processor each", "bytes to ledger/ for each"
    );
    let (mut rates, mut done) = (Vec::new(), 0);
    for part in entries.chunks(count.div_ceil(PARTS)) {
        let (bytes_before, work_before) = (logs.bytes(), work());
        let rate = tokio::select! {
            rate = entries::stream(at, part, STREAMS) => rate?,
            never = logs.follow() => match never {},
        };
        done += part.len() as u64;
        println!(
            "{:>10} {:>10} {:>24} {:>26}",
            thousands(done),
            thousands(rate as u64),
            (work() - work_before).as_micros() / part.len() as u128,
            thousands((logs.bytes() - bytes_before) / part.len() as u64)
        );
        rates.push(rate);
    }
    if let [first, .., last] = rates[..] {
        println!("\nthe last rate is {:.2} of the first", last / first);
    }
    println!(
        "bytes to ledger/ for each entry, in all: {}",
        thousands(logs.bytes() / done)
    );
    let peaks = pids.iter().map(|pid| cpu::peak_memory_mib(*pid));
    println!(
        "peak memory of the nodes, MiB: {:?}",
        peaks.collect::<Result<Vec<_>, _>>()?
    );
    let took = restart(cluster, follower, done).await?;
    println!(
        "a follower that is killed now has all entries again {:.2} s after its start",
        took.as_secs_f64()
    );
    Ok(())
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

/// The write-ahead logs of `ledger/`. Everything that a node stores there passes through them once.
struct WriteAheadLogs {
    folder: PathBuf,
    /// Also of those that RocksDB has deleted.
    sizes: BTreeMap<PathBuf, u64>,
}

impl WriteAheadLogs {
    fn of(data: &Path) -> Self {
        Self {
            folder: data.join("ledger/0"),
            sizes: BTreeMap::new(),
        }
    }

    fn bytes(&mut self) -> u64 {
        for file in fs::read_dir(&self.folder).into_iter().flatten().flatten() {
            if file
                .path()
                .extension()
                .is_some_and(|ending| ending == "log")
                && let Ok(metadata) = file.metadata()
            {
                self.sizes.insert(file.path(), metadata.len());
            }
        }
        self.sizes.values().sum()
    }

    /// Sees the final size of each log: it exists until its table is written, which takes longer than this pause.
    async fn follow(&mut self) -> Infallible {
        loop {
            self.bytes();
            sleep(Duration::from_millis(40)).await;
        }
    }
}
