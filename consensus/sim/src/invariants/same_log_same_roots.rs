//! All nodes compute the same header at the same height, and so the same roots. This includes nodes
//! that lost their state in a crash and applied the log again. It also returns violations that were
//! noted during the simulation.

use super::Violation;
use crate::world::World;

pub fn check(world: &World) -> Result<(), Violation> {
    for id in world.ids() {
        world.compare(id);
    }
    world.notes.check()
}
