//! A scenario with links that break for a moment.

use std::sync::Arc;
use std::time::Duration;

use crate::invariants::Violation;
use crate::oracle::Oracle;
use crate::storm::{begin, check};
use crate::world::World;

use super::forged::term;

const NAME: &str = "a_leader_that_is_heard_is_not_replaced";

/// Long enough for a follower to give up its leader and to start an election.
const BROKEN: Duration = Duration::from_millis(700);
const CONNECTED: Duration = Duration::from_secs(1);

/// Each follower in turn loses its link to the leader, while the others keep theirs.
pub async fn flapping(world: Arc<World>) -> Result<(), Violation> {
    begin(&world).await;
    let (leader, before) = (world.leader().unwrap(), term(&world));
    world.notes.fault("lines that flap");
    for _ in 0..10 {
        for id in world.ids().into_iter().filter(|id| *id != leader) {
            world.network.cut_one_way(leader, id);
            world.network.cut_one_way(id, leader);
            tokio::time::sleep(BROKEN).await;
            world.network.heal();
            tokio::time::sleep(CONNECTED).await;
        }
    }
    if term(&world) != before {
        return Err(Violation::of(NAME, "a healthy leader was replaced"));
    }
    world.settle().await?;
    check(&world, &Oracle::default())
}
