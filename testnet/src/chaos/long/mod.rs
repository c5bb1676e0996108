//! Runs one ledger with a replica and a monitor for a long time, as institutions would run it unattended.
//!
//! Clients write and read all the time. Each round has a lottery, a new member that comes and goes, a kill,
//! an erasure and a backup. The first member, the replica and the monitor are never restarted, so that a leak
//! adds up in them.
//!
//! - `rounds`: what institutions and operators do.
//! - `resources`: memory, file descriptors and threads.

mod resources;
mod rounds;

use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use tokio::time::sleep;

use self::resources::Watched;
use self::rounds::Rounds;
use super::{TIMEOUT, under_load};
use crate::harness::cairn::{Cairn, args};
use crate::harness::cluster::Cluster;
use crate::harness::metrics;
use crate::harness::monitor::{self, Monitor};
use crate::harness::programs::Programs;
use crate::scene::Scene;
use crate::steps::{Steps, count};
use crate::workload::client::Client;
use crate::workload::oracle::Oracle;
use crate::workload::rng::Rng;

/// Each round uses up a member's number, and a testnet has only a hundred.
const MAX_ROUNDS: u32 = 60;
/// The pause of the reader, which starts a process and opens a connection for each read.
const READ_INTERVAL: Duration = Duration::from_millis(250);

/// Takes rounds for `duration`, and at least one.
pub(super) async fn run(
    cluster: &mut Cluster,
    client: &Client,
    (oracle, rng): (&Oracle, &Rng),
    (duration, writers): (Duration, u32),
) -> anyhow::Result<()> {
    let (programs, layout) = (Programs::find()?, cluster.layout().clone());
    let offline = Cairn::offline(&programs, &layout);
    let scene = Scene::new(&layout, offline, &cluster.plan, Steps::new())?;
    let replica = cluster.add_replica(&cluster.ids())?;
    cluster.start(replica).await?;
    let monitor = Monitor::start(
        &programs,
        &scene.layout,
        &scene.plan.chain_id,
        &cluster.ids(),
    )?;

    let document = layout.genesis();
    let recorded = scene.cairn.run(scene.commands.evidence(&document)).await?;
    // A replica answers for its newest certificate, which can be older than the entry.
    let height = recorded["height"].as_u64().context("no height")?;
    cluster.replica_caught_up(replica, height, TIMEOUT).await?;
    let mut read = args!["evidence", "show", "--file", document];
    read.extend(args!["--replica", cluster.replica_url(replica)]);
    let (reader, mut reads) = (scene.cairn.clone(), 0);
    let reading = async {
        while reader.run(read.clone()).await?.is_object() {
            reads += 1;
            sleep(READ_INTERVAL).await;
        }
        anyhow::Ok(())
    };

    let first = &cluster.plan.nodes[0];
    let [budget] = metrics::read(first.ports.metrics, ["cairn_memory_budget_bytes"]).await?;
    let pid = |id| cluster.pid(id).context("a node has ended");
    let mut watched = [
        Watched::new("the first member", pid(first.raft_id)?, budget),
        Watched::new("the replica", pid(replica)?, budget),
        Watched::new("the monitor", monitor.pid(), monitor::MEMORY_BYTES),
    ];
    let (mut rounds, began) = (Rounds::new(scene, programs, budget), Instant::now());
    let working = async {
        while rounds.done == 0 || began.elapsed() < duration {
            println!("\nround {}, after {:.0?}", rounds.done + 1, began.elapsed());
            rounds.take_one(cluster, rng).await?;
            sleep((duration * rounds.done / MAX_ROUNDS).saturating_sub(began.elapsed())).await;
            for process in &mut watched {
                process.sample().await?;
            }
        }
        Ok(())
    };
    tokio::select! {
        worked = under_load(client, oracle, rng, writers, working) => worked?,
        ended = reading => {
            ended.context("a read failed")?;
            anyhow::bail!("a read had no answer");
        }
    }

    println!(
        "\n{} in {:.0?}, beside {} and {}",
        count(rounds.done.into(), "round", "rounds"),
        began.elapsed(),
        count(oracle.acknowledged() as u64, "write", "writes"),
        count(reads, "verified read", "verified reads"),
    );
    ensure!(reads > 0, "nothing was read");
    client
        .certified(&cluster.ids(), rng, oracle, TIMEOUT)
        .await?;
    cluster
        .replica_caught_up(replica, oracle.height(), TIMEOUT)
        .await?;
    watched.iter().try_for_each(Watched::judge)?;
    let done = rounds.done as usize;
    monitor
        .finish(&[("members-changed", 2 * done), ("bodies-erased", done)])
        .await?;
    println!(
        "the monitor reported each change of members and each erasure, and raised no false alarm"
    );
    Ok(())
}
