//! Scenarios with disks that lose data, fail, fill up or are damaged. Bug numbers are those in
//! `planted`.

use std::sync::Arc;
use std::time::Duration;

use cairn_consensus::StartError;
use cairn_proto::v1;
use cairn_storage::LogError;
use tokio::time::Instant;

use crate::invariants::Violation;
use crate::oracle::{Acknowledged, Oracle};
use crate::storm::{begin, check};
use crate::world::World;

use super::catch_up::follower;

const NAME: &str = "a_node_with_a_broken_disk_stops";

/// Submits one entry to `node`, and waits until it is committed there.
pub async fn record(world: &World, node: u64, number: u64) -> Option<Acknowledged> {
    let core = world.core(node).unwrap();
    let entry = world.ledger.evidence(1, number);
    let (id, signed_hash) = (entry.id, entry.signed_hash());
    core.submit(vec![entry], v1::WaitFor::Certified).await;
    let deadline = Instant::now() + Duration::from_secs(5);
    let status = core
        .wait(&id, v1::WaitFor::Committed, deadline)
        .await
        .unwrap();
    (status.state() != v1::EntryState::Unknown && status.height > 0).then_some(Acknowledged {
        by: (1, number),
        id,
        signed_hash,
        height: status.height,
        leaf_index: status.leaf_index,
    })
}

/// Bug 13: a node whose log lost synced records refuses to start, and the others continue.
pub async fn lost_tail(world: Arc<World>) -> Result<(), Violation> {
    begin(&world).await;
    let id = follower(&world);
    for number in 1..=5 {
        record(&world, id, number).await.unwrap();
    }
    world.crash_losing_synced(id, world.rng.between(1, 5)).await;
    match world.start(id).await {
        Err(StartError::Log(LogError::LostTail { .. })) => world.settle().await,
        started => {
            let what = format!("{id} does not notice that its log lost synced writes: {started:?}");
            Err(Violation::of(NAME, what))
        }
    }
}

/// Bug 14: damaged data cause errors, and are never treated as absent.
pub async fn damage(world: Arc<World>) -> Result<(), Violation> {
    begin(&world).await;
    let oracle = Oracle::default();
    let clients = |seconds| {
        let until = Instant::now() + Duration::from_secs(seconds);
        let (name, rng) = (world.rng.next(), world.rng.fork());
        oracle.clone().client(world.clone(), name, rng, until)
    };
    clients(3).await;
    let victim = *world.rng.pick(&world.ids()).unwrap();
    // Several records, because many are never read.
    for _ in 0..20 {
        world.damage(victim, world.rng.per_mille(500), &world.rng);
    }
    clients(3).await;
    check(&world, &oracle).or_else(|violation| match world.notes.check() {
        Ok(()) if violation.invariant != "acknowledged_is_never_lost" => Err(violation),
        // Clients may still have been waiting for certificates.
        Ok(()) => Ok(()),
        noted => noted,
    })?;
    if world.rng.per_mille(500) {
        world.crash(&[victim], false).await;
    }
    if world.ids().len() == 3 {
        // Of three members, all must cosign, and one may be gone for good.
        return world.notes.check();
    }
    world.settle().await?;
    check(&world, &oracle)
}

/// Bug 7: a record of the leader's log is damaged that a member needs. The leader stops or sends
/// the original entry, but never another one.
pub async fn log_damage(world: Arc<World>) -> Result<u64, Violation> {
    begin(&world).await;
    let oracle = Oracle::default();
    let id = follower(&world);
    world.crash(&[id], true).await;
    let until = Instant::now() + Duration::from_millis(700);
    let rng = world.rng.fork();
    oracle.clone().client(world.clone(), 8, rng, until).await;
    let leader = world.leader().unwrap();
    for _ in 0..5 {
        world.damage_log(leader, &world.rng);
    }
    world.start(id).await.unwrap();
    tokio::time::sleep(Duration::from_secs(3)).await;
    world.settle().await?;
    check(&world, &oracle)?;
    Ok(oracle.acknowledged().len() as u64)
}
