//! Tests leaders that receive answers but cannot lead, and slow links and disks.
//!
//! Enough healthy nodes can reach each other at all times. The test measures how soon an entry
//! submitted after the fault is certified at each reachable node.

use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use tokio::task::LocalSet;
use tokio::time::sleep;

use super::cuts::{self, Pairs};
use super::net::Net;
use super::proxy::Proxies;
use super::slow_sync::{HANGS, SlowSync};
use super::times::Times;
use crate::harness::cluster::Cluster;
use crate::harness::layout::Layout;
use crate::workload::client::Client;
use crate::workload::oracle::Oracle;
use crate::workload::rng::Rng;

/// What is not certified by then counts as not certified at all.
const TIMEOUT: Duration = Duration::from_secs(30);
/// Between two faults.
const FAULT_INTERVAL: Duration = Duration::from_secs(1);
/// Nobody writes for so long over slow links.
const PAUSE: Duration = Duration::from_secs(6);
/// Half of the longest round trip that default settings allow.
const ONE_WAY_MS: u64 = 250;
/// What a sync takes in addition on a slow disk.
const SLOW_SYNC_MS: u32 = 300;

/// The injected faults.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fault {
    /// The leader and all followers but one lose what they send each other.
    OneFollower,
    /// All followers but one lose what the leader sends.
    HeardByOne,
    /// The leader loses what all followers but one send.
    HearsOne,
    /// The leader and one follower lose what they send each other.
    OneLink,
    /// The leader's syncs do not end.
    Disk,
    /// Every sync of every node is slow.
    SlowDisks,
}

impl Fault {
    const OF_MANY: [(Fault, &'static str); 5] = [
        (Fault::OneFollower, "leader with one follower"),
        (Fault::HeardByOne, "leader heard by one follower"),
        (Fault::HearsOne, "leader hears one follower"),
        (Fault::Disk, "leader's disk hangs"),
        (Fault::SlowDisks, "300 ms more for each sync"),
    ];
    /// Where each member has to cosign.
    const OF_ALL: [(Fault, &'static str); 2] = [
        (Fault::OneLink, "one cut link"),
        (Fault::SlowDisks, "300 ms more for each sync"),
    ];
}

/// What injects faults and checks the answers.
pub struct Context<'a> {
    pub net: &'a Net,
    pub syncs: &'a SlowSync,
    pub oracle: &'a Oracle,
    pub rng: &'a Rng,
}

/// Each fault so many times.
pub async fn run(
    cluster: &mut Cluster,
    client: &Client,
    layout: &Layout,
    context: &Context<'_>,
    rounds: u32,
) -> anyhow::Result<()> {
    let faults = match cluster.needs_all()? {
        true => Fault::OF_ALL.as_slice(),
        false => Fault::OF_MANY.as_slice(),
    };
    let mut measured = Times::default();
    let mut never = 0;
    for round in 1..=rounds {
        for (fault, name) in faults {
            let took = inject(cluster, client, context, *fault).await;
            let took = took.with_context(|| format!("round {round}, {name}"))?;
            record(&mut measured, &mut never, name, took);
        }
    }
    for took in slow_links(cluster, client, layout, context, rounds).await? {
        let name = "slow links, after a pause";
        record(&mut measured, &mut never, name, took);
    }
    measured.print("next certified write at all that reach enough");
    ensure!(
        never == 0,
        "{never} times nothing was certified in {TIMEOUT:?}, though enough nodes were well"
    );
    Ok(())
}

fn record(
    measured: &mut Times<&'static str>,
    never: &mut u32,
    name: &'static str,
    took: Option<Duration>,
) {
    match took {
        Some(took) => {
            eprintln!("  {name:<34} {:>6.2} s", took.as_secs_f64());
            measured.add(name, took);
        }
        None => {
            eprintln!("  {name:<34} none in {TIMEOUT:?}");
            *never += 1;
            measured.add(name, TIMEOUT);
        }
    }
}

/// One fault; how soon something was certified, if anything was. Afterwards all is well again.
async fn inject(
    cluster: &mut Cluster,
    client: &Client,
    context: &Context<'_>,
    fault: Fault,
) -> anyhow::Result<Option<Duration>> {
    let Context { net, syncs, .. } = context;
    let all = cluster.ids();
    everywhere(client, context, &all)
        .await?
        .context("before it")?;
    sleep(FAULT_INTERVAL + context.rng.millis(500)).await;
    let leader = cluster.leader().await?;
    let others: Vec<u64> = all.iter().copied().filter(|id| *id != leader).collect();
    let kept = *context.rng.pick(&others).context("no followers")?;
    let left = others.iter().copied().filter(|id| *id != kept);
    let (from, to): (Pairs, Pairs) = left.map(|id| ((leader, id), (id, leader))).unzip();
    let lose = |lost: &Pairs| net.lose(&cuts::losses(&all, lost, 0, context.rng));
    match fault {
        Fault::OneFollower => lose(&from.union(&to).copied().collect())?,
        Fault::HeardByOne => lose(&from)?,
        Fault::HearsOne => lose(&to)?,
        Fault::OneLink => lose(&[(leader, kept), (kept, leader)].into())?,
        Fault::Disk => syncs.delay(leader, HANGS)?,
        Fault::SlowDisks => all
            .iter()
            .try_for_each(|id| syncs.delay(*id, SLOW_SYNC_MS))?,
    }
    let asked = match fault {
        Fault::OneLink | Fault::SlowDisks => &all,
        _ => &others,
    };
    let took = everywhere(client, context, asked).await?;
    net.lose(&[])?;
    syncs.end()?;
    let healed = everywhere(client, context, &all).await?;
    healed.context("nothing is certified after it")?;
    cluster.caught_up(context.oracle.height()).await?;
    context.oracle.consistent()?;
    Ok(took)
}

/// How soon a new entry is certified at each of these nodes, asked at once. `None`: not in time.
async fn everywhere(
    client: &Client,
    context: &Context<'_>,
    ids: &[u64],
) -> anyhow::Result<Option<Duration>> {
    let began = Instant::now();
    let local = LocalSet::new();
    let asked = ids.iter().map(|&id| {
        let (client, oracle, rng) = (client.clone(), context.oracle.clone(), context.rng.fork());
        local.spawn_local(async move { client.certified(&[id], &rng, &oracle, TIMEOUT).await })
    });
    let asked: Vec<_> = asked.collect();
    let all = local.run_until(async move {
        let mut all = true;
        for certified in asked {
            all &= certified.await?.is_ok();
        }
        anyhow::Ok(all)
    });
    let all = all.await?;
    Ok(all.then(|| began.elapsed()))
}

/// Over links with the longest round trip that default settings allow, single writes with pauses between.
async fn slow_links(
    cluster: &mut Cluster,
    client: &Client,
    layout: &Layout,
    context: &Context<'_>,
    rounds: u32,
) -> anyhow::Result<Vec<Option<Duration>>> {
    let all = cluster.ids();
    let mut proxies = Proxies::default();
    cuts::through_proxies(cluster, layout, &mut proxies, context.rng).await?;
    everywhere(client, context, &all)
        .await?
        .context("before it")?;
    proxies.delay(ONE_WAY_MS, 0);
    let mut measured = Vec::new();
    for _ in 0..rounds {
        sleep(PAUSE).await;
        measured.push(everywhere(client, context, &all).await?);
    }
    proxies.delay(0, 0);
    cuts::without_proxies(cluster, layout).await?;
    everywhere(client, context, &all)
        .await?
        .context("after it")?;
    Ok(measured)
}
