//! The parts of a node's process that its repairs need beside `Core`: settings, scrubber and history.

use std::sync::{Arc, Mutex};

use cairn_consensus::repair::{History, Obstacle, Repair, Repaired, Unstarted};
use cairn_consensus::{
    Clock as _, Core, DataError, Io, LogRepair, Meter, RepairHost, SIMULATED_ENTRY_CACHE_BYTES,
    SelfRepair, StopSignal,
};
use cairn_ledger::governance::epochs::Epochs;
use cairn_storage::{DamagedLog, DatabaseVersions as _, DiskError, DiskRead as _, Limit, SimDisk};
use tokio::task::JoinHandle;

use crate::clock::SimClock;
use crate::mechanisms::Mechanism;
use crate::notes::{Mark, Notes};
use crate::port::Port;
use crate::world::{World, locked};

/// What a node's scrubber has found, and its stored history.
#[derive(Default)]
pub(crate) struct Findings {
    in_state: bool,
    in_snapshot: bool,
    history: History,
}

impl Findings {
    /// Only the history outlasts it.
    pub(crate) fn end_process(&mut self) {
        (self.in_state, self.in_snapshot) = (false, false);
    }
}

struct Host {
    id: u64,
    is_automatic: bool,
    clock: SimClock,
    notes: Notes,
    findings: Arc<Mutex<Findings>>,
    /// `None` if the node has not started.
    stopped: Option<StopSignal>,
}

fn finding() -> DiskError {
    DiskError::Corrupt {
        place: "a file".to_owned(),
        detail: "it does not match its checksum".to_owned(),
    }
}

impl RepairHost for Host {
    fn is_automatic(&self) -> bool {
        self.is_automatic
    }

    fn now_ms(&self) -> u64 {
        self.clock.now_ms()
    }

    fn history(&self) -> History {
        locked(&self.findings).history.clone()
    }

    fn set_history(&self, history: History) {
        if !history.false_senders.is_empty() {
            let what = format!(
                "the repair of {} accuses {:?}",
                self.id, history.false_senders
            );
            self.notes.violation("no_honest_member_is_accused", what);
        }
        if history.limited_since_ms == history.last_ms {
            self.notes
                .mark(match self.stopped.as_ref().map(StopSignal::cause) {
                    None => Mark::RepairedBeforeTheStart,
                    Some(None) => Mark::RepairedWhileTakingPart,
                    Some(Some(_)) => Mark::RepairedAfterAStop,
                });
        }
        locked(&self.findings).history = history;
    }

    /// It is reported once, because it has no path that would tell which state it is about.
    fn state_findings(&self) -> Vec<DiskError> {
        Vec::from_iter(std::mem::take(&mut locked(&self.findings).in_state).then(finding))
    }

    fn snapshot_finding(&self) -> Option<DiskError> {
        locked(&self.findings).in_snapshot.then(finding)
    }

    fn forget_snapshots(&self) {
        locked(&self.findings).in_snapshot = false;
    }
}

impl World {
    fn host(&self, id: u64, stopped: Option<StopSignal>) -> Arc<Host> {
        let node = &locked(&self.nodes)[&id];
        Arc::new(Host {
            id,
            is_automatic: self.setup.mechanisms.has(Mechanism::SelfRepair),
            clock: node.clock.clone(),
            notes: self.notes.clone(),
            findings: node.findings.clone(),
            stopped,
        })
    }

    /// Runs the loop of a node that has started. Scenarios that damage records by themselves also do the rest.
    pub(crate) fn follow_damage(&self, id: u64, core: &Core) -> Option<JoinHandle<()>> {
        let mechanisms = self.setup.mechanisms;
        (mechanisms.has(Mechanism::Damage) || mechanisms.has(Mechanism::SelfRepair))
            .then_some(())?;
        let repair = SelfRepair::new(self.host(id, Some(core.stop_signal().clone())));
        let core = core.clone();
        Some(tokio::spawn(async move { repair.follow(&core).await }))
    }

    /// Whether that loop has ended, so that the process would restart itself.
    pub fn wants_restart(&self, id: u64) -> bool {
        let nodes = locked(&self.nodes);
        nodes[&id]
            .repairs
            .as_ref()
            .is_some_and(JoinHandle::is_finished)
    }

    /// Whether the node knows of damage, and may repair it by itself.
    pub(crate) fn is_left_to_repair(&self, id: u64) -> bool {
        self.core(id)
            .is_some_and(|core| core.state_damage().is_some())
            && self.host(id, None).refusal().is_none()
            && locked(&self.nodes)[&id].disk_error.get().is_none()
    }

    /// Lets the node's scrubber find damage in its state.
    pub fn find_damage(&self, id: u64) {
        self.trace.event(format_args!("{id} finds damage"));
        locked(&locked(&self.nodes)[&id].findings).in_state = true;
    }

    /// The same for a part of a file that nothing else reads.
    pub(crate) fn damage_unread(&self, id: u64) {
        drop(self.disks(id).1.contain_damage(&[finding()]));
        self.trace.event(format_args!("{id} finds damage"));
    }

    /// The same for a file that only snapshots have.
    pub fn find_damage_in_snapshot(&self, id: u64) {
        locked(&locked(&self.nodes)[&id].findings).in_snapshot = true;
    }

    /// Lifts the daily limit, as `cairn-node repair` does.
    pub fn permit_repair(&self, id: u64) {
        let findings = locked(&self.nodes)[&id].findings.clone();
        let history = &mut locked(&findings).history;
        *history = std::mem::take(history).permitted();
    }

    /// Returns when a node that is down has repaired its state, or may not. Call [`Self::close_databases`] afterwards.
    pub(crate) async fn repair_unstarted(&self, id: u64) {
        let host = self.host(id, None);
        if host.refusal().is_none() {
            SelfRepair::new(host)
                .before_start(&self.unstarted(id))
                .await;
        }
    }

    /// Makes one attempt for a node that is down. Call [`Self::close_databases`] afterwards.
    pub async fn repair_before_start(
        &self,
        id: u64,
        repair: &Repair,
    ) -> Result<Repaired, Obstacle> {
        repair.before_start(&self.unstarted(id)).await
    }

    fn unstarted(&self, id: u64) -> Unstarted {
        let ((raft, ledger), chain) = (self.disks(id), self.ledger.chain.clone());
        Unstarted {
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
        }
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

    /// Whether every record of the node's state can be read.
    pub fn has_readable_state(&self, id: u64) -> bool {
        let all = self
            .disks(id)
            .1
            .disk()
            .scan(&[], &[], Limit::pairs(usize::MAX));
        all.is_ok()
    }

    /// The same, and the node knows of no damage, nor is it about to.
    pub fn has_intact_state(&self, id: u64) -> bool {
        self.has_readable_state(id)
            && !self.disks(id).1.disk().has_known_damage()
            && self
                .core(id)
                .is_none_or(|core| core.state_damage().is_none())
            && !locked(&locked(&self.nodes)[&id].findings).in_state
    }

    /// From now on, damage is no excuse for a stop of this node.
    pub fn forget_damage(&self, id: u64) {
        locked(&self.nodes).get_mut(&id).unwrap().damaged = false;
    }
}
