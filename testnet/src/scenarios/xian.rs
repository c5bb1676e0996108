//! Xi'an's morning: a city's phones ask two replicas at once, one replica is killed, and an authority
//! orders codes yellow meanwhile.
//!
//! It checks results only, so a slow machine does not fail it. `testnet/bench --replica` measures.

use std::time::{Duration, Instant};

use anyhow::{Context as _, ensure};
use cairn_load::LoadGenerator;
use tokio::time::sleep;

use crate::bench::load::{ConnectionMode, Load};
use crate::harness::cairn::{Cairn, Field, args};
use crate::harness::cluster::Cluster;
use crate::scene::health_codes::Order;
use crate::scene::{Scene, code_files};
use crate::steps::thousands;

const CODES: usize = 10_000;
/// Codes that the order turns yellow.
const CONTACTS: usize = 500;
/// How many times a replica's peak is offered, to both together.
const TIMES: f64 = 10.0;
const SURGE: Duration = Duration::from_secs(6);
/// The longest wait for a replica.
const CATCH_UP: Duration = Duration::from_secs(90);

/// The members must serve replicas.
pub async fn run(scene: &mut Scene, cluster: &mut Cluster) -> anyhow::Result<()> {
    let file = scene.issue("codes.csv", CODES).await?;
    let codes = code_files::read(&file)?;
    let contacts = scene.layout.codes("contacts.csv");
    code_files::write(&contacts, &codes[..CONTACTS])?;
    let (contact, other) = (&codes[0], &codes[CONTACTS]);

    let began = Instant::now();
    let members = cluster.ids();
    let replicas = [
        cluster.add_replica(&members)?,
        cluster.add_replica(&members)?,
    ];
    let [killed, survivor] = replicas;
    for replica in replicas {
        cluster.start(replica).await?;
        caught_up(cluster, replica).await?;
    }
    let phone = scene.offline.online(
        &replicas.map(|id| cluster.replica_url(id)),
        &scene.plan.chain_id,
    );
    shows(&phone, contact, "green").await?;
    scene.steps.done_since(
        "7:00, two replicas",
        "each has verified its copy of the map",
        began,
    );

    let mut load = Load::for_codes(scene, cluster, &file).await?;
    let pid = cluster.pid(survivor).context("the replica ended")?;
    load.ask_replica(cluster.replica_ports(survivor).grpc, pid);
    let peak = load
        .together(vec![load.saturating(false)], Duration::from_secs(1))
        .await?
        .rate();
    let mode = ConnectionMode {
        connections: 250,
        fresh: false,
        oldest_first: false,
    };
    let phones = replicas.map(|id| LoadGenerator {
        address: cluster.replica_ports(id).grpc,
        ..load.citizens(peak.max(100.0) * TIMES / 2.0, mode)
    });
    scene.steps.start("7:40, everybody opens the app");
    let meanwhile = async {
        sleep(SURGE / 2).await;
        cluster.kill(killed)?;
        scene
            .steps
            .done("a replica is killed", "kill -9, in the surge", SURGE / 2);
        scene
            .ordered("an order, meanwhile", &Order::of("yellow", contacts))
            .await
    };
    let (surge, _) = tokio::try_join!(load.together(phones.into(), SURGE), meanwhile)?;
    for (name, tally) in ["the killed replica", "the other replica"]
        .iter()
        .zip(&surge.tallies)
    {
        let (answered, calls) = (tally.answered(), tally.due + tally.retries);
        let seen = format!(
            "answered {} of {} calls",
            thousands(answered),
            thousands(calls)
        );
        scene.steps.done(name, seen, SURGE);
    }
    ensure!(
        surge.tallies[1].answered() > 0,
        "the replica that runs answered no call"
    );

    // The phone asks the killed replica first.
    let began = Instant::now();
    caught_up(cluster, survivor).await?;
    shows(&phone, contact, "yellow").await?;
    shows(&phone, other, "green").await?;
    let pass = phone.run(args!["pass", "show", other]).await?;
    let trust = scene.trust(Vec::new()).await?;
    scene
        .gate(
            &Field(&pass, "pass").text()?,
            &trust,
            Vec::new(),
            "accepted",
        )
        .await?;
    let seen = "phones go to the other replica and see the order; a gate accepts its pass";
    scene.steps.done_since("afterwards", seen, began);

    let began = Instant::now();
    cluster.start(killed).await?;
    caught_up(cluster, killed).await?;
    let only = scene
        .offline
        .online(&[cluster.replica_url(killed)], &scene.plan.chain_id);
    shows(&only, contact, "yellow").await?;
    scene.steps.done_since(
        "the killed replica is back",
        "it shows the order that it missed",
        began,
    );
    Ok(())
}

/// Waits until the replica has everything that any member has certified by now.
async fn caught_up(cluster: &Cluster, replica: u64) -> anyhow::Result<()> {
    let mut height = 0;
    for member in cluster.ids() {
        height = height.max(cluster.admin(member)?.status().await?.certified_height);
    }
    cluster.replica_caught_up(replica, height, CATCH_UP).await?;
    Ok(())
}

async fn shows(phone: &Cairn, code: &str, status: &str) -> anyhow::Result<()> {
    let shown = phone.run(args!["code", "status", code]).await?;
    Field(&shown, "effective_status").is(status)
}
