//! Measures a read replica: its first copy, its answers on one processor, its age, and what a surge
//! on it does to the members' writes.

use std::time::{Duration, Instant};

use anyhow::{Context as _, anyhow};
use cairn_load::{LEAD, LoadGenerator, Pace};
use tokio::time::sleep;

use super::cpu::{Cpu, peak_memory_mib};
use super::load::{ConnectionMode, IN_FLIGHT, Load, SubmitCall};
use super::print_group;
use super::table::{percent, print_header};
use crate::harness::cluster::Cluster;
use crate::scene::Scene;
use crate::steps::thousands;

/// The longest wait for the replica, also for its first copy of ten million codes.
pub(super) const CATCH_UP: Duration = Duration::from_secs(1_800);
/// How many times the replica's peak is offered in the surge.
const SURGE: f64 = 10.0;

/// The members must serve replicas.
pub async fn run(
    mut scene: Scene,
    cluster: &mut Cluster,
    codes: usize,
    writes: f64,
    time: Duration,
) -> anyhow::Result<()> {
    let file = scene.issue("codes.csv", codes).await?;
    let replica = first_copy(cluster, codes).await?;
    let mut load = Load::for_codes(&scene, cluster, &file).await?;
    let pid = cluster.pid(replica).context("the replica ended")?;
    load.ask_replica(cluster.replica_ports(replica).grpc, pid);
    let [first, second] = load.cpus;

    println!("\nThe replica has one processor. Members and generator share the other one.\n");
    place(cluster, pid, first, second)?;
    print_header();
    let peak = answers(&load, writes, time).await?;
    age(&load, cluster, replica, writes, time).await?;

    println!("\nMembers and offices have one processor. Replica and public share the other one.\n");
    place(cluster, pid, second, first)?;
    surge(&load, peak, time).await
}

async fn first_copy(cluster: &mut Cluster, codes: usize) -> anyhow::Result<u64> {
    let height = certified_height(cluster).await?;
    let replica = cluster.add_replica(&cluster.ids())?;
    let began = Instant::now();
    cluster.start(replica).await?;
    cluster.replica_caught_up(replica, height, CATCH_UP).await?;
    let pid = cluster.pid(replica).context("the replica ended")?;
    println!(
        "\nfirst copy of {} codes: {:.1} s from the start to a verified view, at most {} MiB of memory",
        thousands(codes as u64),
        began.elapsed().as_secs_f64(),
        peak_memory_mib(pid)?
    );
    Ok(replica)
}

pub(super) async fn certified_height(cluster: &Cluster) -> anyhow::Result<u64> {
    let first = *cluster.ids().first().context("there is no member")?;
    let status = cluster.admin(first)?.status().await?;
    Ok(status.certified_height)
}

fn place(cluster: &Cluster, replica: u32, own: Cpu, members: Cpu) -> anyhow::Result<()> {
    own.pin_process(replica)?;
    for id in cluster.ids() {
        members.pin_process(cluster.pid(id).context("a member ended")?)?;
    }
    Ok(())
}

/// Prints the replica's peak beside the limit, and returns the one that it has while offices write.
async fn answers(load: &Load, writes: f64, time: Duration) -> anyhow::Result<f64> {
    let (echo, most) = (load.echo(load.answer_bytes)?, load.saturating(false));
    let limit = LoadGenerator {
        address: echo.address,
        ..most.clone()
    };
    // The members take processor time from the generator, so the limit is measured beside them, too.
    let offices = || load.offices(writes, SubmitCall::One);
    let limit = load.together(vec![limit, offices()], time).await?;
    let name = format!("an echo, {IN_FLIGHT} calls at once");
    print_group(&[&name, "offices"], &limit, "the limit");
    // The first answers read the map from disk.
    load.together(vec![most.clone()], time).await?;
    let found = load.together(vec![most, offices()], time).await?;
    let share = format!("{} of the limit", percent(found.rate() / limit.rate()));
    print_group(&["the replica, the same", "offices"], &found, &share);
    Ok(found.rate())
}

/// How long after a member the replica has a certificate, while it answers as much as it can.
async fn age(
    load: &Load,
    cluster: &Cluster,
    replica: u64,
    writes: f64,
    time: Duration,
) -> anyhow::Result<()> {
    let sampling = async {
        sleep(LEAD).await;
        let (began, mut ages) = (Instant::now(), Vec::new());
        while ages.is_empty() || began.elapsed() < time {
            let height = certified_height(cluster).await?;
            let seen = Instant::now();
            cluster.replica_caught_up(replica, height, CATCH_UP).await?;
            ages.push(seen.elapsed());
            sleep(Duration::from_millis(130)).await;
        }
        anyhow::Ok(ages)
    };
    let offices = load.offices(writes, SubmitCall::One);
    let calling = load.together(vec![load.saturating(false), offices], time);
    let (mut ages, _) = tokio::try_join!(sampling, calling)?;
    ages.sort();
    println!(
        "age behind a member's certificate: median {:.2} s, at most {:.2} s, of {} samples",
        ages[ages.len() / 2].as_secs_f64(),
        ages[ages.len() - 1].as_secs_f64(),
        ages.len()
    );
    Ok(())
}

/// The members' highest rate of appends before, during and after a surge on the replica.
async fn surge(load: &Load, peak: f64, time: Duration) -> anyhow::Result<()> {
    let mode = ConnectionMode {
        connections: 1_000,
        fresh: false,
        oldest_first: false,
    };
    let before = appends(load, time).await?;
    let public = load.together(vec![load.citizens(peak * SURGE, mode)], time);
    let (during, public) = tokio::try_join!(appends(load, time), public)?;
    let after = appends(load, time).await?;
    print_header();
    print_group(&["10 × the replica's peak"], &public, "");
    println!(
        "members' appends a second: {} before, {} during and {} after the surge; {} of their rate",
        thousands(before as u64),
        thousands(during as u64),
        thousands(after as u64),
        percent(2.0 * during / (before + after))
    );
    Ok(())
}

/// Appends a second, from a thread on the members' processor: this one is busy with the public.
async fn appends(load: &Load, time: Duration) -> anyhow::Result<f64> {
    let offices = LoadGenerator {
        pace: Pace::Full(8),
        ..load.offices(0.0, SubmitCall::One)
    };
    let cpu = load.cpus[0];
    let (done, result) = tokio::sync::oneshot::channel();
    std::thread::spawn(move || {
        let calling = || {
            cpu.pin_this_thread()?;
            let mut runtime = tokio::runtime::Builder::new_current_thread();
            let began = tokio::time::Instant::now() + LEAD;
            anyhow::Ok(
                runtime
                    .enable_all()
                    .build()?
                    .block_on(offices.call(began, time)),
            )
        };
        let _ = done.send(calling());
    });
    let tally = result
        .await
        .map_err(|_| anyhow!("the offices' thread panicked"))??;
    Ok(tally.within as f64 / time.as_secs_f64())
}
