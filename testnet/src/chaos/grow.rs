//! Measures how the size of a ledger affects restarts and the catch-up of an empty node.
//!
//! The times are printed next to those of the bare disk work, and no value fails the run. One node
//! is started only at the end, with an empty folder.

use std::fs::{self, File};
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::{Duration, Instant};

use anyhow::{Context as _, bail, ensure};
use tokio::task::JoinSet;
use tokio::time::sleep;

use crate::harness::cluster::Cluster;
use crate::harness::layout::{Layout, bytes_below};
use crate::harness::plan::append_config;
use crate::harness::process::peak_memory;
use crate::steps::thousands;
use crate::workload::client::Client;
use crate::workload::oracle::Oracle;
use crate::workload::rng::Rng;

/// Entries are submitted by so many streams, in batches of so many.
const STREAMS: usize = 3;
const BATCH: u64 = 2_000;
/// Sizes of the ledger at which restarts are measured: the end, and these parts of it.
const PARTS: [u64; 4] = [100, 10, 3, 1];
/// A restart is measured so many times at each size: after SIGTERM, and after SIGKILL.
const RESTARTS: usize = 3;
/// For a batch, and until what was written is certified.
const TIMEOUT: Duration = Duration::from_secs(60);
/// Fills and catches up at this rate at least, in entries a second, or hangs.
const MIN_RATE: u64 = 200;
/// Between two lines that say how far it is.
const PROGRESS_INTERVAL: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
const KIB: u64 = 1_024;

/// Grows the ledger to so many entries. `snapshots`: MiB of proposals between snapshots of the state.
pub async fn run(
    cluster: &mut Cluster,
    layout: &Layout,
    client: &Client,
    (oracle, rng): (&Oracle, &Rng),
    (entries, snapshots): (u64, Option<u64>),
) -> anyhow::Result<()> {
    let all = cluster.ids();
    ensure!(
        !cluster.needs_all()?,
        "without one of {} nodes nothing is certified; take --nodes 4 or more",
        all.len()
    );
    let (&late, early) = all.split_last().context("no nodes")?;
    if let Some(mib) = snapshots {
        for &id in &all {
            append_config(layout, id, &format!("[snapshots]\nevery_mib = {mib}"))?;
        }
    }
    for &id in early {
        cluster.start(id).await?;
    }
    cluster.form().await?;
    client.certified(early, rng, oracle, TIMEOUT).await?;

    let mut recorded = 1;
    println!("entries       filled/s  folder MiB   stop s   start s   start after kill s");
    for part in PARTS {
        let target = (entries / part).max(1);
        let began = Instant::now();
        let added = target.saturating_sub(recorded);
        fill(client, rng, early, added).await?;
        recorded += added;
        let rate = added as f64 / began.elapsed().as_secs_f64();
        let height = certified(cluster, client, (oracle, rng), early).await?;
        restarts(cluster, layout, early, (recorded, rate, height)).await?;
    }

    let source = *early.first().context("no nodes")?;
    let peak = cluster.pid(source).and_then(peak_memory).unwrap_or(0);
    let height = certified(cluster, client, (oracle, rng), early).await?;
    let began = Instant::now();
    cluster.start(late).await?;
    let bound = TIMEOUT + Duration::from_secs(entries / MIN_RATE);
    let mut reported = Instant::now();
    loop {
        let status = cluster.admin(late)?.status().await;
        let at = status.map(|status| status.certified_height).unwrap_or(0);
        if at >= height {
            break;
        }
        if began.elapsed() > bound {
            bail!("node {late} is at block {at} of {height} after {bound:?}");
        }
        if reported.elapsed() > PROGRESS_INTERVAL {
            reported = Instant::now();
            eprintln!("  node {late} is at block {at} of {height}");
        }
        sleep(POLL_INTERVAL).await;
    }
    let caught_up = began.elapsed();
    let late_peak = cluster.pid(late).and_then(peak_memory).unwrap_or(0);
    // A node that runs deletes what it has compacted while it is copied.
    cluster.stop(late).await?;
    // Read after the stop: a node reports its new height before it logs the installation.
    let by = match cluster
        .log_since_start(late)?
        .contains("a snapshot of the state was installed")
    {
        true => "a snapshot of the state and the log behind it",
        false => "the log alone",
    };
    let (copied, bytes) = copy(&layout.node_data(late), &layout.root().join("copied"))?;
    println!(
        "catch-up of an empty node at {} entries, by {by}: {:.1} s; copying the {:.0} MiB that it \
         then has, with fsync: {:.1} s; ratio {:.1}; most memory of the node that caught up \
         {:.0} MiB, of node {source} {:.0} MiB",
        thousands(recorded),
        caught_up.as_secs_f64(),
        mib(bytes),
        copied.as_secs_f64(),
        caught_up.as_secs_f64() / copied.as_secs_f64(),
        mib(late_peak),
        mib(peak),
    );
    Ok(())
}

/// A write at the end of all; its height, which all early nodes have.
async fn certified(
    cluster: &mut Cluster,
    client: &Client,
    (oracle, rng): (&Oracle, &Rng),
    early: &[u64],
) -> anyhow::Result<u64> {
    client.certified(early, rng, oracle, TIMEOUT).await?;
    let height = oracle.height();
    for &id in early {
        cluster.node_caught_up(id, height).await?;
    }
    Ok(height)
}

/// Restarts one that does not lead, and prints how long that took.
async fn restarts(
    cluster: &mut Cluster,
    layout: &Layout,
    early: &[u64],
    (entries, rate, height): (u64, f64, u64),
) -> anyhow::Result<()> {
    let leader = cluster.leader().await?;
    let id = *early.iter().find(|id| **id != leader).context("no nodes")?;
    let (mut stops, mut starts, mut kills) = (Vec::new(), Vec::new(), Vec::new());
    for _ in 0..RESTARTS {
        let began = Instant::now();
        cluster.stop(id).await?;
        stops.push(began.elapsed());
        let began = Instant::now();
        cluster.start(id).await?;
        starts.push(began.elapsed());
        cluster.node_caught_up(id, height).await?;
        cluster.kill(id)?;
        let began = Instant::now();
        cluster.start(id).await?;
        kills.push(began.elapsed());
        cluster.node_caught_up(id, height).await?;
    }
    let median = |times: &[Duration]| super::times::median_and_worst(times).0.as_secs_f64();
    println!(
        "{:<12} {rate:>9.0} {:>11.0} {:>8.2} {:>9.2} {:>20.2}",
        thousands(entries),
        mib(bytes_below(&layout.node_data(id))),
        median(&stops),
        median(&starts),
        median(&kills),
    );
    Ok(())
}

/// Submits so many small entries; every one was promised when this returns.
pub async fn fill(client: &Client, rng: &Rng, nodes: &[u64], entries: u64) -> anyhow::Result<()> {
    let began = Instant::now();
    let recorded = Arc::new(AtomicU64::new(0));
    let mut tasks = JoinSet::new();
    for (number, &at) in nodes.iter().cycle().take(STREAMS).enumerate() {
        let share = (entries + number as u64) / STREAMS as u64;
        tasks.spawn(submit(
            client.clone(),
            at,
            rng.fork(),
            share,
            recorded.clone(),
        ));
    }
    let bound = TIMEOUT + Duration::from_secs(entries / MIN_RATE);
    let all = async {
        loop {
            match tokio::time::timeout(PROGRESS_INTERVAL, tasks.join_next()).await {
                Ok(Some(done)) => done??,
                Ok(None) => return Ok(()),
                Err(_) => eprintln!(
                    "  {} of {} more entries",
                    thousands(recorded.load(Ordering::Relaxed)),
                    thousands(entries)
                ),
            }
        }
    };
    let done = tokio::time::timeout(bound, all).await;
    let took = began.elapsed();
    done.with_context(|| format!("{} entries in {took:?}", thousands(entries)))?
}

async fn submit(
    client: Client,
    at: u64,
    rng: Rng,
    entries: u64,
    recorded: Arc<AtomicU64>,
) -> anyhow::Result<()> {
    let mut left = entries;
    while left > 0 {
        let size = left.min(BATCH);
        let (signer, own) = (client.clone(), rng.fork());
        let batch = tokio::task::spawn_blocking(move || {
            let batch = (0..size).map(|_| signer.entry_with(&own, ""));
            batch.collect::<Vec<_>>()
        });
        let batch = batch.await?;
        let mut done = 0;
        while done < batch.len() {
            let (more, ended) = client.stream(at, &batch[done..], None).await?;
            done += more;
            recorded.fetch_add(more as u64, Ordering::Relaxed);
            if ended.is_some() {
                sleep(POLL_INTERVAL).await;
            }
        }
        left -= size;
    }
    Ok(())
}

/// Copies all files below a folder into one folder, each with its fsync: the bare work.
fn copy(from: &Path, to: &Path) -> anyhow::Result<(Duration, u64)> {
    fs::create_dir(to)?;
    let began = Instant::now();
    let (mut bytes, mut number) = (0, 0);
    let mut folders = vec![from.to_owned()];
    while let Some(folder) = folders.pop() {
        for entry in fs::read_dir(&folder)? {
            let path = entry?.path();
            if path.is_dir() {
                folders.push(path);
                continue;
            }
            let target = to.join(number.to_string());
            bytes += fs::copy(&path, &target)?;
            File::open(&target)?.sync_all()?;
            number += 1;
        }
    }
    File::open(to)?.sync_all()?;
    Ok((began.elapsed(), bytes))
}

fn mib(bytes: u64) -> f64 {
    (bytes / KIB) as f64 / KIB as f64
}
