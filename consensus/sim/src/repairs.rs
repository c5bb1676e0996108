//! The parts of a node's process that its repairs need beside `Core`.

use std::sync::Arc;

use cairn_consensus::repair::{Obstacle, Repair, Repaired, Unstarted};
use cairn_consensus::{DataError, Io, LogRepair, Meter, SIMULATED_ENTRY_CACHE_BYTES};
use cairn_ledger::epochs::Epochs;
use cairn_storage::{DamagedLog, DatabaseVersions as _, DiskRead as _, Limit, SimDisk};

use crate::notes::Mark;
use crate::port::Port;
use crate::world::{World, locked};

impl World {
    /// Makes one attempt for a node that is down. Call [`Self::close_databases`] afterwards.
    pub async fn repair_before_start(
        &self,
        id: u64,
        repair: &Repair,
    ) -> Result<Repaired, Obstacle> {
        let ((raft, ledger), chain) = (self.disks(id), self.ledger.chain.clone());
        let node = Unstarted {
            raft_id: id,
            epochs: Epochs::of_genesis(&chain),
            chain,
            raft_disk: Arc::new(raft),
            ledger: Arc::new(ledger),
            network: Arc::new(Port::new(id, self.network.clone())),
            io: Io::Simulated {
                sync: locked(&self.nodes)[&id].sync,
                entry_cache_bytes: SIMULATED_ENTRY_CACHE_BYTES,
            },
        };
        repair.before_start(&node).await
    }

    /// Repairs the Raft log of a node that is down, as `cairn-node repair` does. Fails if that command would refuse.
    pub(crate) fn repair_log(&self, id: u64) -> Result<(), DataError> {
        let ((raft, ledger), new) = (self.disks(id), SimDisk::new());
        let open = |snapshot| match snapshot {
            Some(_) => ledger.temporary(snapshot),
            None => ledger.current(),
        };
        let (log, meter) = (DamagedLog::open(&raft)?, Meter::new(|_| {}));
        let plan = LogRepair::plan(&self.ledger.chain, &log, &ledger.snapshots()?, open, &meter)?;
        plan.copy_to(&new)?;
        self.trace.event(format_args!("{id} repairs its log"));
        self.notes.mark(Mark::LogRepaired);
        locked(&self.nodes).get_mut(&id).unwrap().raft = new;
        self.forget_damage(id);
        Ok(())
    }

    /// Ends a process that has used the databases of a node that is down. The next one opens the files again.
    pub fn close_databases(&self, id: u64) {
        let mut nodes = locked(&self.nodes);
        let node = nodes.get_mut(&id).unwrap();
        node.raft = node.raft.crash(|unsynced| unsynced);
        node.ledger = node.ledger.crash(|unsynced| unsynced);
    }

    /// Checks an attempt among honest members.
    pub(crate) fn note_repair(
        &self,
        id: u64,
        repair: &Repair,
        result: &Result<Repaired, Obstacle>,
    ) {
        self.trace
            .event(format_args!("{id} repairs its state: {result:?}"));
        let accused = repair.false_senders();
        if !accused.is_empty() || matches!(result, Err(Obstacle::Diverged { .. })) {
            let what = format!("the repair of {id} accuses {accused:?}: {result:?}");
            self.notes.violation("no_honest_member_is_accused", what);
        }
    }

    /// Whether every record of the node's state can be read.
    pub fn has_readable_state(&self, id: u64) -> bool {
        let all = self
            .disks(id)
            .1
            .disk()
            .scan(&[], &[], Limit::pairs(usize::MAX));
        all.is_ok()
    }

    /// From now on, damage is no excuse for a stop of this node.
    pub fn forget_damage(&self, id: u64) {
        locked(&self.nodes).get_mut(&id).unwrap().damaged = false;
    }
}
