//! What a node does by itself in a storm when it finds its state damaged.

use std::time::Duration;

use cairn_consensus::repair::Repair;
use tokio::time::{Instant, sleep};

use super::Storm;
use super::losses::Loss;
use crate::mechanisms::Mechanism;
use crate::notes::Mark;

impl Storm {
    /// The scrubber finds damage: the one that the storm has made, or a bit in a file that nothing else reads.
    pub(super) fn find_damage(&mut self) -> Option<()> {
        let id = match self.loss {
            Some((id, Loss::DamagedState)) => id,
            _ => Some(self.any_node()).filter(|id| self.is_intact(*id))?,
        };
        let (world, core) = (self.world.clone(), self.world.core(id)?);
        if self.is_intact(id) && self.rng.per_mille(200) {
            self.commands
                .spawn(async move { drop(core.replace_snapshots().await) });
            return Some(());
        }
        let attempt = self.commands.spawn(async move {
            let (repair, began) = (Repair::default(), Instant::now());
            let repaired = core.repair_state(&repair).await;
            world.note_repair(id, &repair, &repaired);
            if repaired.is_ok() {
                world.notes.mark(match core.stop_signal().cause() {
                    None => Mark::RepairedWhileTakingPart,
                    Some(_) => Mark::RepairedAfterAStop,
                });
                drop(core.remove_replaced_state().await);
            } else {
                // As in a real node, the pause gives the leader's snapshot its turn.
                drop(core);
                sleep(began.elapsed()).await;
            }
        });
        if !self.is_intact(id) {
            self.repair = Some(attempt);
        }
        Some(())
    }

    /// Repairs a node that does not start. It may be killed meanwhile.
    pub(super) async fn repair_before_start(&mut self, id: u64) {
        let killed_after = Duration::from_millis(self.rng.between(100, 5_000));
        let (world, repair) = (self.world.clone(), Repair::default());
        let repaired = tokio::time::timeout(killed_after, world.repair_before_start(id, &repair));
        if let Ok(repaired) = repaired.await {
            world.note_repair(id, &repair, &repaired);
            if repaired.is_ok() {
                world.notes.mark(Mark::RepairedBeforeTheStart);
            }
        }
        world.close_databases(id);
        self.note_done(Mechanism::SelfRepair);
    }

    /// The node that is repairing its damaged state, and is left to itself.
    pub(super) fn repairing(&self) -> Option<u64> {
        let (id, Loss::DamagedState) = self.loss? else {
            return None;
        };
        (!self.repair.as_ref()?.is_finished()).then_some(id)
    }

    /// A node that the damage has stopped begins its repair, unless it is killed first. Afterwards it restarts itself.
    pub(super) async fn follow_repair(&mut self) {
        let Some((id, Loss::DamagedState)) = self.loss else {
            return;
        };
        let has_stopped = self.world.stop_cause(id).is_some();
        if self.world.has_readable_state(id) {
            if has_stopped {
                self.world.kill(&[id]).await;
            }
            self.world.forget_damage(id);
            self.loss = None;
        } else if has_stopped
            && self.mechanisms.has(Mechanism::SelfRepair)
            && self.repairing().is_none()
            && self.rng.per_mille(700)
        {
            self.find_damage();
        }
    }
}
