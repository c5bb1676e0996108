//! The storm, the scenario of most seeds: clients write all the time while one fault follows
//! another.

use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;

use cairn_consensus::Core;
use tokio::time::Instant;

use crate::failpoints::{CrashPoint, Failpoint};
use crate::invariants::{
    Violation, a_chain_only_grows, acknowledged_is_never_lost, no_altered_proof_is_believed,
    no_two_certified_headers_conflict, same_log_same_roots,
};
use crate::network::NetworkFaults;
use crate::oracle::Oracle;
use crate::rng::Rng;
use crate::world::World;

/// The duration of the storm, in simulated time.
const STORM: Duration = Duration::from_secs(25);
const CLIENTS: u64 = 3;

/// Forms the cluster, and waits until every node knows the leader and the voters, and the genesis is certified.
pub async fn begin(world: &World) {
    world.start_all().await;
    let first = world.core(1).unwrap();
    first.initialize().await.unwrap();
    let formed = async {
        let ready = |core: &Core| {
            core.status().leader.is_some()
                && !core.raft_members().1.is_empty()
                && core.view().is_some()
        };
        while !world.running().iter().all(|(_, core)| ready(core)) {
            tokio::time::sleep(Duration::from_millis(10)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(20), formed)
        .await
        .expect("a fresh cluster elects a leader and certifies its genesis");
}

pub async fn storm(world: Arc<World>) -> Result<u64, Violation> {
    begin(&world).await;
    let oracle = Oracle::default();
    storm_for(&world, &oracle, STORM).await?;
    world.settle().await?;
    check(&world, &oracle)?;
    Ok(oracle.acknowledged().len() as u64)
}

/// Runs clients and injects faults, without removing them at the end.
pub async fn storm_for(
    world: &Arc<World>,
    oracle: &Oracle,
    long: Duration,
) -> Result<(), Violation> {
    let until = Instant::now() + long;
    let clients: Vec<_> = (1..=CLIENTS)
        .map(|name| {
            let rng = world.rng.fork();
            // Each storm has its own client names.
            let name = world.rng.next() & !0xf | name;
            tokio::spawn(oracle.clone().client(world.clone(), name, rng, until))
        })
        .collect();
    let faults = world.rng.fork();
    while Instant::now() < until {
        let pause = Duration::from_millis(faults.between(100, 1500));
        tokio::select! {
            biased;
            () = world.network.failpoints.triggered() => world.reap_triggered().await,
            () = tokio::time::sleep(pause) => {}
        }
        fault(world, &faults).await?;
        world.notes.check()?;
        if let Some(violation) = oracle.violations().into_iter().next() {
            return Err(violation);
        }
    }
    for client in clients {
        client.await.unwrap();
    }
    Ok(())
}

/// Checks all invariants, and that no honest leader is accused of forking the log.
pub fn check(world: &World, oracle: &Oracle) -> Result<(), Violation> {
    for (id, core) in world.running() {
        if let Some(fork) = core.status().log_fork {
            let what = format!("{id}, which has the log of all: {fork}");
            return Err(Violation::of("nobody_is_accused_of_a_fork", what));
        }
    }
    check_ledger(world, oracle)
}

/// Checks all invariants.
pub fn check_ledger(world: &World, oracle: &Oracle) -> Result<(), Violation> {
    same_log_same_roots::check(world)?;
    a_chain_only_grows::check(world)?;
    no_two_certified_headers_conflict::check(world)?;
    if let Some(violation) = oracle.violations().into_iter().next() {
        return Err(violation);
    }
    let acknowledged = oracle.acknowledged();
    acknowledged_is_never_lost::check(world, &acknowledged)?;
    let mut running = world.running().into_iter();
    let whole = running.find(|(id, _)| !world.is_damaged(*id));
    match (whole, acknowledged.first()) {
        (Some((_, core)), Some(ack)) => {
            no_altered_proof_is_believed::check(world, &core, ack.leaf_index)
        }
        _ => Ok(()),
    }
}

async fn fault(world: &World, rng: &Rng) -> Result<(), Violation> {
    let all = world.ids();
    let notes = &world.notes;
    let some = || -> BTreeSet<u64> {
        let half = |_: &&u64| rng.per_mille(500);
        all.iter().filter(half).copied().collect()
    };
    let one = *rng.pick(&all).unwrap();
    match rng.between(0, 14) {
        0 | 1 => world.crash(&[one], rng.per_mille(500)).await,
        2 => {
            let several: Vec<u64> = some().into_iter().collect();
            world.crash(&several, rng.per_mille(500)).await;
        }
        3 if rng.per_mille(300) => world.crash(&all, true).await,
        4 => {
            let side = some();
            notes.fault("partition");
            world.trace.event(format_args!("partition {side:?}"));
            world.network.partition(&side, &all);
        }
        5 | 6 => {
            world.trace.event(format_args!("heal"));
            world.network.heal();
        }
        7 => {
            let rough = rng.per_mille(500);
            if rough {
                notes.fault("rough network_faults");
            }
            world
                .trace
                .event(format_args!("rough network_faults: {rough}"));
            world.network.set_network_faults(if rough {
                NetworkFaults::ROUGH
            } else {
                NetworkFaults::FAIR
            });
        }
        8 => {
            // At most half of the clocks jump by a day. If more do, the others cannot tell which
            // are wrong.
            let jumps = (2..=1 + all.len() as u64 / 2).contains(&one);
            let skew = match rng.between(0, 5) {
                0 if jumps => 86_400_000,
                1 if jumps => -86_400_000,
                _ => i64::try_from(rng.between(0, 1500)).unwrap_or(0) - 750,
            };
            notes.fault("clock");
            world.set_skew(one, skew);
        }
        9 => {
            let to = *rng.pick(&all).unwrap();
            notes.fault("one-way cut");
            world.trace.event(format_args!("cut {one}>{to}"));
            world.network.cut_one_way(one, to);
        }
        10 => world.fail_next_sync(one),
        11 => {
            let leader = world.leader().filter(|_| rng.per_mille(500));
            world.set_full(leader.unwrap_or(one), true);
        }
        12 if rng.per_mille(500) => {
            notes.fault("power fails before a cosignature leaves");
            let point = CrashPoint::Cosigning;
            let node = Some(one);
            world.network.failpoints.set(Failpoint { node, point });
        }
        // Interrupts the next install on any node, because installs are rare and their
        // interruptions matter most.
        12 => {
            let point = *rng.pick(&CrashPoint::INSTALL).unwrap();
            world
                .network
                .failpoints
                .set(Failpoint { node: None, point });
        }
        // A damaged node stays down, so the others must be able to start and to certify without it.
        13 if all.len() > 3
            && (one != 1 || !world.setup.lone_notary)
            && !world.network.observer.is_recovering()
            && !all.iter().any(|id| world.is_damaged(*id))
            && rng.per_mille(300) =>
        {
            world.damage(one, rng);
        }
        _ => {}
    }
    // Nodes that are down restart after a while, and full disks get space again.
    for id in &all {
        if rng.per_mille(300) && world.is_full(*id) {
            world.set_full(*id, false);
        }
    }
    if rng.per_mille(600) {
        world.reap().await;
    }
    for id in &all {
        if rng.per_mille(400) {
            world.try_start(*id).await?;
        }
    }
    Ok(())
}
