//! A scenario in which a member misses a membership change until the log entries with it are
//! purged: the new member itself, or one that was down. It can learn of the change only from a
//! snapshot that was certified by members that it does not know.

use std::sync::Arc;
use std::time::Duration;

use cairn_proto::v1;
use tokio::time::Instant;

use crate::invariants::{Violation, no_altered_proof_is_believed};
use crate::network::NetworkFaults;
use crate::notes::Mark;
use crate::oracle::Oracle;
use crate::storm::{begin, check};
use crate::world::World;

use super::catch_up::{follower, trouble, write_beyond};
use super::disks::record;
use super::members::{accepted, accepted_without, agreed, certified_by, until};

const NAME: &str = "a_copy_crosses_a_change_of_members";
/// The new member.
const NEW: u64 = 5;

pub async fn by_copy(world: Arc<World>) -> Result<u64, Violation> {
    begin(&world).await;
    let oracle = Oracle::default();
    let mut next = world.ledger.chain.members.clone();
    next.epoch = 1;
    next.members.push(world.ledger.newcomer(NEW));
    next.policy.as_mut().unwrap().threshold = 4;
    // Four of five certify, so one member can miss the change: the new one, or an old one.
    let old = world.rng.per_mille(500).then(|| follower(&world));
    let behind = old.unwrap_or(NEW);
    match old {
        Some(old) => accepted_without(&world, &next, &[1, 2, 4], old).await?,
        None => accepted(&world, &next, &[1, 2, 4]).await?,
    }
    world.add(NEW);
    if old.is_some() {
        world.start(NEW).await.unwrap();
        until(&world, "five is a voter", |w| {
            agreed(w, 1, &[1, 2, 3, 4, 5])
        })
        .await?;
    }
    let last = world
        .running()
        .iter()
        .map(|(_, core)| core.status().last_log_index)
        .max();
    write_beyond(&world, &oracle, last.flatten().unwrap_or(0) + 10).await;

    if world.rng.per_mille(300) {
        world.network.set_network_faults(NetworkFaults::ROUGH);
    }
    // Clients write while the power fails, or the leader is lost, at any step.
    let end = Instant::now() + Duration::from_secs(6);
    let client = oracle
        .clone()
        .client(world.clone(), 7, world.rng.fork(), end);
    let client = tokio::spawn(client);
    for _ in 0..world.rng.between(0, 3) {
        for id in world.ids() {
            world.try_start(id).await?;
        }
        trouble(&world, behind).await;
        tokio::time::sleep(Duration::from_millis(world.rng.between(0, 800))).await;
    }
    for id in world.ids() {
        world.try_start(id).await?;
    }
    client.await.unwrap();
    world.settle().await?;
    until(&world, "five is a voter", |w| {
        agreed(w, 1, &[1, 2, 3, 4, 5])
    })
    .await?;
    world.settle().await?;
    if !world.has_installed(behind) {
        return Err(Violation::of(NAME, format!("{behind} installed no copy")));
    }
    world.notes.mark(Mark::CopyAcrossAnEpoch);
    check(&world, &oracle)?;

    // Without another member, nothing is certified unless this one cosigns.
    let away = follower_but(&world, behind);
    world.crash(&[away], true).await;
    let ack = record(&world, behind, 1).await;
    let Some(ack) = ack else {
        return Err(Violation::of(NAME, "the four that are left do not commit"));
    };
    let core = world.core(behind).unwrap();
    let deadline = Instant::now() + Duration::from_secs(20);
    let status = core.wait(&ack.id, v1::WaitFor::Certified, deadline).await;
    let key = world.ledger.cosign_key(behind).verifying_key().to_bytes();
    let certified = status.is_ok_and(|status| status.state() == v1::EntryState::Certified);
    if !certified || !certified_by(&core).1.contains(&key[..]) {
        return Err(Violation::of(NAME, format!("{behind} does not cosign")));
    }
    world.settle().await?;
    no_altered_proof_is_believed::check(&world, &core, ack.leaf_index)?;
    check(&world, &oracle)?;
    Ok(oracle.acknowledged().len() as u64 + 1)
}

/// A member that neither leads nor is `other`.
fn follower_but(world: &World, other: u64) -> u64 {
    let leader = world.leader();
    let mut ids = world.ids().into_iter();
    ids.find(|id| Some(*id) != leader && *id != other).unwrap()
}
