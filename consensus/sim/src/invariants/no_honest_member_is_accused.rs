//! While nobody lies, no node holds a proof that a member signed twice, or reports that headers or logs differ. This
//! includes members that have lost their disk, or were started on an old copy that stopped.

use super::Violation;
use crate::world::World;

pub fn check(world: &World) -> Result<(), Violation> {
    for (id, core) in world.running() {
        let (status, proofs) = (
            core.status(),
            core.equivocations().unwrap_or_default().len(),
        );
        if proofs > 0 || status.conflicts > 0 || status.log_fork.is_some() {
            let what = format!("{id} has {proofs} proofs: {status:?}");
            return Err(Violation::of("no_honest_member_is_accused", what));
        }
    }
    Ok(())
}
