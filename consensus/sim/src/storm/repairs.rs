//! What brings damage to light in a storm, and what the processes of damaged nodes do beside their own loop of repairs.

use std::time::Duration;

use super::Storm;
use super::losses::Loss;
use crate::mechanisms::Mechanism;
use crate::notes::Mark;

impl Storm {
    /// The scrubber finds damage: the one that the storm has made, or a bit in a file that nothing else reads.
    pub(super) fn find_damage(&mut self) -> Option<()> {
        let damaged = self.rng.pick(&self.damaged_states()).copied();
        let id = damaged.unwrap_or_else(|| self.any_node());
        self.world.core(id)?;
        if damaged.is_some() {
            self.world.find_damage(id);
        } else if self.loss.is_none() && self.is_member(id) && self.rng.per_mille(800) {
            self.loss = Some((id, Loss::DamagedState));
            self.world.damage_unread(id);
        } else {
            self.world.find_damage_in_snapshot(id);
        }
        Some(())
    }

    /// A compaction in the background reads all of a damaged state.
    pub(super) fn compact_damaged(&self) {
        for id in self.damaged_states() {
            if self.world.core(id).is_some()
                && self.world.disks(id).1.disk().compact_in_background()
            {
                self.world.notes.mark(Mark::CompactionReadDamage);
            }
        }
    }

    /// Repairs a node that does not start. It may be killed meanwhile.
    pub(super) async fn repair_before_start(&mut self, id: u64) {
        let killed_after = Duration::from_millis(self.rng.between(100, 5_000));
        let _ = tokio::time::timeout(killed_after, self.world.repair_unstarted(id)).await;
        self.world.close_databases(id);
        self.note_done(Mechanism::SelfRepair);
    }

    /// The nodes that are left to themselves, also if the damage has stopped them.
    pub(super) fn repairing(&self) -> Vec<u64> {
        let mut damaged = self.damaged_states();
        damaged.retain(|id| self.world.is_left_to_repair(*id));
        damaged
    }

    /// Lets nodes restart themselves, and notes which states are intact again.
    pub(super) async fn follow_repair(&mut self) {
        let world = self.world.clone();
        for id in world.ids() {
            if world.wants_restart(id) {
                world.kill(&[id]).await;
            }
        }
        for id in self.damaged_states() {
            if !world.has_intact_state(id) {
                continue;
            }
            // The leader's snapshot, or a block that overwrote the record, may have come just after the stop.
            if world.stop_cause(id).is_some() {
                world.kill(&[id]).await;
            }
            world.forget_damage(id);
            self.end_damage(id);
        }
    }
}
