//! A scenario in which most disks are lost, so that nothing can be certified any more. New members
//! continue from the newest certified block on a remaining disk, while their power fails, too.

use std::sync::Arc;
use std::time::Duration;

use cairn_consensus::recovery::backup;
use cairn_consensus::recovery::stopped::Stopped;
use cairn_proto::v1;
use cairn_storage::SimDisk;
use tokio::time::Instant;

use crate::folders;
use crate::invariants::{Violation, acknowledged_is_never_lost};
use crate::network::NetworkFaults;
use crate::oracle::Oracle;
use crate::storm::{begin, check, check_ledger};
use crate::world::World;

const NAME: &str = "a_lost_ledger_goes_on";

pub async fn scenario(world: Arc<World>) -> Result<u64, Violation> {
    begin(&world).await;
    let before = Oracle::default();
    write_through_trouble(&world, &before).await?;
    let all = world.ids();
    world.crash(&all, world.rng.per_mille(300)).await;

    // At least one disk remains, and fewer than a majority.
    let left = world.rng.between(1, (all.len() as u64 - 1) / 2);
    let first = world.rng.between(0, all.len() as u64 - 1);
    let survivors = (first..first + left).map(|at| all[usize::try_from(at).unwrap() % all.len()]);
    let mut newest: Option<(u64, v1::Checkpoint, SimDisk)> = None;
    for id in survivors {
        let (raft, ledger) = world.disks(id);
        let failed = |error: cairn_consensus::DataError| Violation::of(NAME, error.to_string());
        let stopped = Stopped::open(&world.ledger.chain, Arc::new(raft), &ledger);
        let stopped = stopped.map_err(failed)?;
        let found = stopped.newest_certificate().map_err(failed)?;
        let Some((height, certificate)) = found else {
            continue;
        };
        if newest.as_ref().is_none_or(|(known, ..)| *known < height) {
            stopped.stage_backup().map_err(failed)?;
            newest = Some((height, certificate, ledger.take_backup().unwrap()));
        }
    }
    let Some((height, certificate, disk)) = newest else {
        // The power failed before any remaining disk had the certificate of the genesis.
        return Ok(0);
    };

    let next = world.ledger.successors();
    let restart = world
        .ledger
        .restart(&certificate, &next, &all, world.now_ms());
    let chain = &world.ledger.chain;
    let (mut nodes, mut first_block) = (Vec::new(), None);
    for member in &next.members {
        let versions = folders::state_from(&disk);
        let taken = backup::restore_state(
            chain,
            &versions,
            &certificate,
            Some(&restart),
            &Default::default(),
        );
        let taken = taken.map_err(|error| Violation::of(NAME, error.to_string()))?;
        let restarted = taken.restart.unwrap();
        let first = *first_block.get_or_insert(restarted.first_block);
        if first != restarted.first_block || !restarted.recomputed {
            return Err(Violation::of(NAME, "those who go on begin with two blocks"));
        }
        nodes.push((member.raft_id, versions));
    }
    world.restart_from(height, nodes);

    // A node that starts first waits for the others. The power of each may fail.
    let after = Oracle::default();
    for id in world.ids() {
        tokio::time::sleep(Duration::from_millis(world.rng.between(0, 500))).await;
        world.start(id).await.unwrap();
    }
    write_through_trouble(&world, &after).await?;
    world.settle().await?;
    check(&world, &after)?;
    check_ledger(&world, &after)?;
    let mut kept = before.acknowledged();
    kept.retain(|ack| ack.height <= height);
    acknowledged_is_never_lost::check(&world, &kept)?;
    Ok((kept.len() + after.acknowledged().len()) as u64)
}

/// A client writes while nodes lose power and restart.
async fn write_through_trouble(world: &Arc<World>, oracle: &Oracle) -> Result<(), Violation> {
    if world.rng.per_mille(300) {
        world.network.set_network_faults(NetworkFaults::ROUGH);
    }
    let end = Instant::now() + Duration::from_secs(8);
    let name = world.rng.next();
    let client = oracle.clone();
    let client = client.client(world.clone(), name, world.rng.fork(), end);
    let client = tokio::spawn(client);
    for _ in 0..world.rng.between(0, 4) {
        tokio::time::sleep(Duration::from_millis(world.rng.between(0, 1_500))).await;
        let ids = world.ids();
        let victim = *world.rng.pick(&ids).unwrap();
        match world.rng.per_mille(200) {
            true => world.crash(&ids, world.rng.per_mille(500)).await,
            false => world.crash(&[victim], world.rng.per_mille(500)).await,
        }
        tokio::time::sleep(Duration::from_millis(world.rng.between(0, 800))).await;
        for id in world.ids() {
            world.try_start(id).await?;
        }
    }
    client.await.unwrap();
    Ok(())
}
