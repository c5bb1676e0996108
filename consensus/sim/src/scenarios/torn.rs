//! A scenario with power losses after which the unsynced part of the Raft logs has gaps.

use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;

use crate::invariants::Violation;
use crate::oracle::Oracle;
use crate::storm::{begin, check};
use crate::world::{World, locked};

/// The number of power losses.
const POWER_LOSSES: u64 = 12;
/// The number of concurrent clients.
const CLIENTS: u64 = 2;
/// The power fails when a node has this many unsynced writes, or after some time in any case.
const UNSYNCED: u64 = 2;
const AT_LATEST: Duration = Duration::from_millis(500);

/// All nodes repeatedly lose power under load. Each must restart with everything that it had
/// synced, and no acknowledged entry may be lost.
pub async fn torn_log(world: Arc<World>) -> Result<u64, Violation> {
    begin(&world).await;
    let oracle = Oracle::default();
    for round in 0..POWER_LOSSES {
        let pause = Duration::from_millis(world.rng.between(200, 800));
        let until = Instant::now() + pause + AT_LATEST;
        let clients: Vec<_> = (1..=CLIENTS)
            .map(|client| {
                let (name, rng) = (round * CLIENTS + client, world.rng.fork());
                tokio::spawn(oracle.clone().client(world.clone(), name, rng, until))
            })
            .collect();
        tokio::time::sleep(pause).await;
        while !has_unsynced(&world) && Instant::now() < until {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        world.crash(&world.ids(), false).await;
        for id in world.ids() {
            world.try_start(id).await?;
        }
        for client in clients {
            client.await.unwrap();
        }
    }
    world.settle().await?;
    check(&world, &oracle)?;
    Ok(oracle.acknowledged().len() as u64)
}

fn has_unsynced(world: &World) -> bool {
    let nodes = locked(&world.nodes);
    nodes.values().any(|node| node.raft.unsynced() >= UNSYNCED)
}
