//! Restarts one node after the other under load, like an upgrade.
//!
//! A client that knows nothing of it submits every write at some node, and if that fails, once more
//! at the next one. No write may need more attempts.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use anyhow::{bail, ensure};
use cairn_proto::v1;
use tokio::task::JoinSet;

use super::kills::wait_for_progress;
use super::times::median_and_worst;
use crate::harness::cluster::Cluster;
use crate::steps::{count, thousands};
use crate::workload::client::Client;
use crate::workload::oracle::Oracle;
use crate::workload::rng::Rng;

/// Restarts of whoever leads, after the rounds: leadership may have moved away before its turn.
const LEADER_RESTARTS: u32 = 2;
/// A write on a busy machine is slow, but it has not failed.
const CALL_TIMEOUT: Duration = Duration::from_secs(20);

/// What one client saw.
#[derive(Debug, Default)]
struct Stats {
    times: Vec<Duration>,
    retried: u64,
    lost: Vec<String>,
}

/// Restarts all nodes so many times.
pub async fn run(
    cluster: &mut Cluster,
    client: &Client,
    (oracle, rng): (&Oracle, &Rng),
    (rounds, writers): (u32, u32),
) -> anyhow::Result<()> {
    ensure!(
        !cluster.needs_all()?,
        "while one of {} nodes is stopped nothing is certified; take --nodes 4 or more",
        cluster.plan.nodes.len()
    );
    let all = cluster.ids();
    let mut client = client.clone();
    client.call_timeout = CALL_TIMEOUT;
    let stop = Arc::new(AtomicBool::new(false));
    let mut clients = JoinSet::new();
    for _ in 0..writers {
        let (oracle, stop) = (oracle.clone(), stop.clone());
        clients.spawn(write(client.clone(), all.clone(), oracle, rng.fork(), stop));
    }
    let (mut leaders, mut stops) = (0, Vec::new());
    for round in 0..rounds {
        for &id in &all {
            leaders += u64::from(cluster.leader().await? == id);
            stops.push(restart(cluster, oracle, id).await?);
        }
        eprintln!("  {} of {rounds} rounds", round + 1);
    }
    for _ in 0..LEADER_RESTARTS {
        let leader = cluster.leader().await?;
        stops.push(restart(cluster, oracle, leader).await?);
        leaders += 1;
    }
    stop.store(true, Ordering::Relaxed);
    let mut stats = Stats::default();
    while let Some(one) = clients.join_next().await {
        let one = one??;
        stats.times.extend(one.times);
        stats.retried += one.retried;
        stats.lost.extend(one.lost);
    }
    let (median, worst) = median_and_worst(&stats.times);
    println!(
        "{}, {leaders} of leaders: {} certified writes, {} retried once, {} failed twice; \
         median {:.3} s, slowest {:.2} s; slowest stop {:.2} s",
        count(stops.len() as u64, "restart", "restarts"),
        thousands(stats.times.len() as u64),
        thousands(stats.retried),
        stats.lost.len(),
        median.as_secs_f64(),
        worst.as_secs_f64(),
        median_and_worst(&stops).1.as_secs_f64(),
    );
    match stats.lost.first() {
        Some(first) => bail!("a write needed more than one retry: {first}"),
        None => Ok(()),
    }
}

/// Stops and starts a node, once the clients have written something new; how long the stop took.
async fn restart(cluster: &mut Cluster, oracle: &Oracle, id: u64) -> anyhow::Result<Duration> {
    wait_for_progress(cluster, oracle).await?;
    let began = Instant::now();
    let code = cluster.stop(id).await?;
    ensure!(
        code == Some(0),
        "node {id} ended with {code:?} after SIGTERM"
    );
    let took = began.elapsed();
    cluster.start(id).await?;
    cluster.node_caught_up(id, oracle.height()).await?;
    oracle.consistent()?;
    Ok(took)
}

async fn write(
    client: Client,
    nodes: Vec<u64>,
    oracle: Oracle,
    rng: Rng,
    stop: Arc<AtomicBool>,
) -> anyhow::Result<Stats> {
    let mut stats = Stats::default();
    let first = usize::try_from(rng.below(nodes.len() as u64))?;
    for turn in first.. {
        if stop.load(Ordering::Relaxed) {
            break;
        }
        let (at, next) = (nodes[turn % nodes.len()], nodes[(turn + 1) % nodes.len()]);
        let (signed, ack) = client.entry(&rng);
        let wait_for = v1::WaitFor::Certified;
        let began = Instant::now();
        if let Err(first_error) = client.submit(at, &signed, ack, wait_for, &oracle).await? {
            stats.retried += 1;
            let again = client.submit(next, &signed, ack, wait_for, &oracle).await?;
            if let Err(second_error) = again {
                stats.lost.push(format!(
                    "node {at}: {first_error}; node {next}: {second_error}"
                ));
            }
        }
        stats.times.push(began.elapsed());
    }
    Ok(stats)
}
