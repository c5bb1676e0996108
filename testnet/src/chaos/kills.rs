//! Kills, pauses and restarts processes.

use std::collections::BTreeSet;
use std::time::{Duration, Instant};

use anyhow::bail;
use rustix::process::Signal;
use tokio::time::sleep;

use crate::harness::cluster::Cluster;
use crate::steps::thousands;
use crate::workload::oracle::Oracle;
use crate::workload::rng::Rng;

/// With all nodes up, something must be certified within this time.
const PROGRESS_TIMEOUT: Duration = Duration::from_secs(45);
/// A run that takes longer than this for each kill hangs.
const TIMEOUT_PER_KILL: Duration = Duration::from_secs(10);
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// How often the storm pauses until something was certified again.
const PROGRESS_EVERY: u32 = 8;

/// What was done.
#[derive(Debug, Default)]
pub struct Faults {
    pub kills: u32,
    pub all_at_once: u32,
    pub pauses: u32,
}

/// Kills at least so many processes, and starts them again.
pub async fn storm(
    cluster: &mut Cluster,
    oracle: &Oracle,
    rng: &Rng,
    kills: u32,
) -> anyhow::Result<Faults> {
    let all = cluster.ids();
    let began = Instant::now();
    let mut done = Faults::default();
    let mut reported = 0;
    for round in 1.. {
        if done.kills >= kills {
            break;
        }
        if began.elapsed() > PROGRESS_TIMEOUT + TIMEOUT_PER_KILL * kills {
            bail!("{} of {kills} kills in {:?}", done.kills, began.elapsed());
        }
        fault(cluster, &all, rng, &mut done).await?;
        oracle.consistent()?;
        if round % PROGRESS_EVERY == 0 {
            wait_for_progress(cluster, oracle).await?;
        }
        if done.kills / 25 > reported {
            reported = done.kills / 25;
            let entries = thousands(oracle.acknowledged() as u64);
            eprintln!(
                "  {} of {kills} kills, {entries} entries acknowledged",
                done.kills
            );
        }
    }
    wait_for_progress(cluster, oracle).await?;
    Ok(done)
}

async fn fault(
    cluster: &mut Cluster,
    all: &[u64],
    rng: &Rng,
    done: &mut Faults,
) -> anyhow::Result<()> {
    let one = rng.pick(all).copied().unwrap_or(1);
    let victims: BTreeSet<u64> = match rng.below(10) {
        // A process that stands still, also the leader, and goes on as if nothing had been.
        0 | 1 => {
            let one = match rng.below(2) {
                0 => cluster.leader().await?,
                _ => one,
            };
            cluster.signal(one, Signal::STOP)?;
            done.pauses += 1;
            sleep(rng.millis(4_000)).await;
            cluster.signal(one, Signal::CONT)?;
            return Ok(());
        }
        2 => all.iter().copied().collect(),
        3 => all.iter().copied().filter(|_| rng.below(2) == 0).collect(),
        4 => [cluster.leader().await?].into(),
        _ => [one].into(),
    };
    if victims.len() == all.len() {
        done.all_at_once += 1;
    }
    if let Some(exits) = cluster.describe_exits() {
        bail!("a node ended by itself:{exits}");
    }
    for &id in &victims {
        cluster.kill(id)?;
        done.kills += 1;
    }
    sleep(rng.millis(1_200)).await;
    for &id in &victims {
        cluster.spawn(id)?;
        // Sometimes again, while it opens its databases or replays.
        if rng.below(4) == 0 {
            sleep(rng.millis(400)).await;
            cluster.kill(id)?;
            done.kills += 1;
            cluster.spawn(id)?;
        }
    }
    sleep(rng.millis(1_500)).await;
    Ok(())
}

/// Waits until something is certified that was not before.
pub async fn wait_for_progress(cluster: &mut Cluster, oracle: &Oracle) -> anyhow::Result<()> {
    let (began, before) = (Instant::now(), oracle.last_certified());
    while oracle.last_certified() == before {
        if let Some(exits) = cluster.describe_exits() {
            bail!("a node ended by itself:{exits}");
        }
        if began.elapsed() > PROGRESS_TIMEOUT {
            bail!("all nodes run, and nothing was certified in {PROGRESS_TIMEOUT:?}");
        }
        sleep(POLL_INTERVAL).await;
    }
    Ok(())
}

/// Lets every process go on that was stopped: a stopped one does not end.
pub fn resume_all(cluster: &Cluster) {
    for id in cluster.ids() {
        let _ = cluster.signal(id, Signal::CONT);
    }
}
