//! A node stops, or refuses to start, only for a cause that its faults explain or that the scenario
//! expects.
//!
//! Every node is checked when it is switched off, and at the end of the simulation.

use cairn_consensus::StopCause;
use cairn_storage::DiskError;

use super::Violation;
use crate::world::{Node, World, locked};

pub const NAME: &str = "no_node_stops_unexpectedly";

impl World {
    /// Lets the node stop for `cause`, until it is switched off the next time.
    pub fn allow_stop(&self, id: u64, cause: StopCause) {
        if let Some(node) = locked(&self.nodes).get_mut(&id) {
            node.allowed_stop = Some(cause);
        }
    }

    /// Why the node stopped. `None`: it takes part, or is switched off.
    pub fn stop_cause(&self, id: u64) -> Option<StopCause> {
        self.core(id)?.stop_signal().cause()
    }

    /// Whether the node may stop, or refuse to start, for `cause`.
    pub(crate) fn explains(&self, id: u64, node: &Node, cause: StopCause) -> bool {
        let broken = node.damaged || node.lost_power || self.network.failpoints.has_triggered(id);
        node.allowed_stop == Some(cause)
            || match cause {
                StopCause::Storage | StopCause::Apply => broken || node.disk_error.get().is_some(),
                StopCause::DiskFull => {
                    matches!(node.disk_error.get(), Some(DiskError::Full { .. }))
                }
                StopCause::Diverged => node.deceived,
                StopCause::RolledBack
                | StopCause::ResumedOnCopy
                | StopCause::WrongRaftId
                | StopCause::RecoveryRefused
                | StopCause::ShutDown
                | StopCause::Panic => false,
            }
    }

    /// Checks the node, if it runs.
    pub(crate) fn check_stop(&self, id: u64) {
        let Some(signal) = self.core(id).map(|core| core.stop_signal().clone()) else {
            return;
        };
        if let Some(cause) = signal.cause()
            && !self.explains(id, &locked(&self.nodes)[&id], cause)
        {
            let reason = signal.reason().unwrap_or_default();
            let what = format!("{id} has stopped ({cause:?}): {reason}");
            self.notes.violation(NAME, what.clone());
            self.unexpected_stop
                .get_or_init(|| Violation::of(NAME, what));
        }
    }
}

pub(crate) fn check(world: &World) -> Result<(), Violation> {
    world.ids().into_iter().for_each(|id| world.check_stop(id));
    world.unexpected_stop.get().cloned().map_or(Ok(()), Err)
}
