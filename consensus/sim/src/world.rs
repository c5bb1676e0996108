//! The members of one simulation in a single process: starts, crashes and disconnects them, and
//! compares their blocks.
//!
//! Everything runs on one thread with simulated time, and every random choice comes from one seed.
//! The nodes are the real `Core`. Only disks, network and clocks are simulated.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::Ordering;
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};
use std::time::Duration;

use cairn_consensus::{
    Clock as _, Core, CoreConfig, Io, SIMULATED_ENTRY_CACHE_BYTES, SnapshotRules, StartError,
    StopCause, Timing,
};
use cairn_ledger::data::admission::Admitted;
use cairn_ledger::data::{checkpoint, records};
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_storage::{DiskError, LogStore, SimDatabaseVersions, SimDisk, StateStore};
use tokio::task::JoinHandle;
use tokio::time::Instant;

use crate::clock::SimClock;
use crate::database_versions::{Adopted, FaultyDatabaseVersions, Power};
use crate::disks::{FaultyDisk, Tamper};
use crate::fixture::{CHECKPOINT_EVERY, Ledger};
use crate::invariants::{Violation, freshness_is_never_overstated};
use crate::mechanisms::Mechanisms;
use crate::network::SimNetwork;
use crate::notes::{Mark, Notes};
use crate::observer::{Disks, Observer};
use crate::planted::Planted;
use crate::port::Port;
use crate::repairs::Findings;
use crate::rng::Rng;
use crate::trace::Trace;

/// The duration of a sync on a simulated disk.
const SYNC: Duration = Duration::from_millis(2);

/// Snapshots are made often, so that a node that was down for some seconds needs one.
const SNAPSHOTS: SnapshotRules = SnapshotRules {
    every_blocks: 25,
    every_bytes: u64::MAX,
    log_bytes: 0,
    after_erasure: Duration::from_secs(20),
};

/// The settings of a simulation, beside its seed.
#[derive(Debug, Clone, Copy)]
pub struct Setup {
    pub members: u64,
    /// The number of cosignatures that certify. `None`: the safe default.
    pub threshold: Option<u32>,
    /// Whether member 1 is the only notary among departments, and a certificate needs both roles.
    pub lone_notary: bool,
    /// The planted bug.
    pub planted: Planted,
    /// The edition of the rules for a ledger that can hold lotteries. `None`: the plain one.
    pub lotteries: Option<u32>,
    /// The same for a ledger with restricted documents, which can be erased.
    pub erasures: Option<u32>,
    /// A checkpoint is forced after this many blocks.
    pub checkpoint_every: u32,
    pub snapshots: SnapshotRules,
    /// The memory for the upper pages of the map.
    pub page_bytes: usize,
    /// What a storm draws from.
    pub mechanisms: Mechanisms,
}

impl Setup {
    pub const FOUR: Setup = Setup {
        members: 4,
        threshold: None,
        planted: Planted::Nothing,
        lotteries: None,
        erasures: None,
        checkpoint_every: CHECKPOINT_EVERY.0,
        snapshots: SNAPSHOTS,
        page_bytes: 0,
        mechanisms: Mechanisms::TRANSIENT,
        lone_notary: false,
    };
    pub const THREE: Setup = Setup {
        members: 3,
        ..Setup::FOUR
    };
    /// Two of three, with `detect_only`.
    pub const DETECT_ONLY: Setup = Setup {
        threshold: Some(2),
        ..Setup::THREE
    };
    pub const LONE_NOTARY: Setup = Setup {
        lone_notary: true,
        ..Setup::FOUR
    };
    pub const FIVE: Setup = Setup {
        members: 5,
        ..Setup::FOUR
    };
    /// The ledgers that institutions are likely to run.
    pub const LIKELY: [Setup; 4] = [
        Setup::THREE,
        Setup::DETECT_ONLY,
        Setup::LONE_NOTARY,
        Setup::FIVE,
    ];
}

pub(crate) struct Node {
    /// The number of its cosigning key and its network key.
    pub(crate) keys: u64,
    /// By member, the newest cosignature that it had received when it was killed, since its last power loss.
    pub(crate) witnessed: BTreeMap<u64, u64>,
    /// Whether its next sync fails.
    pub(crate) will_fail: bool,
    pub(crate) raft: SimDisk,
    pub(crate) ledger: SimDatabaseVersions,
    pub(crate) adopted: Adopted,
    /// Whether a record was damaged. The node may then stop, and refuse to start.
    pub(crate) damaged: bool,
    pub(crate) led_when_full: bool,
    /// The first error of its Raft disk since its start.
    pub(crate) disk_error: Arc<OnceLock<DiskError>>,
    /// Whether its power failed at a failpoint since its start.
    pub(crate) lost_power: bool,
    /// A cause for which the scenario lets it stop.
    pub(crate) allowed_stop: Option<StopCause>,
    /// Whether it lies, or applied entries of a lying leader, so that its blocks may differ.
    pub(crate) deceived: bool,
    pub(crate) clock: SimClock,
    /// The duration of a sync of its Raft log.
    pub(crate) sync: Duration,
    pub(crate) running: Option<(Core, Port)>,
    /// The loop of its repairs, while it runs.
    pub(crate) repairs: Option<JoinHandle<()>>,
    pub(crate) findings: Arc<Mutex<Findings>>,
    /// The height up to which its blocks were compared with those of the others.
    pub(crate) compared: u64,
}

/// The observed certificates: by height and header, the nodes that have them.
pub type Certified = BTreeMap<u64, BTreeMap<Hash, BTreeSet<u64>>>;

#[derive(Default)]
struct Seen {
    certified: Certified,
    /// When each height was first certified on any node, by an exact clock.
    certified_at: BTreeMap<u64, u64>,
    blocks: BTreeMap<u64, (Hash, u64)>,
}

/// One simulation.
pub struct World {
    pub setup: Setup,
    pub ledger: Ledger,
    pub rng: Rng,
    pub trace: Trace,
    pub notes: Notes,
    pub start: Instant,
    pub network: SimNetwork,
    pub tamper: Tamper,
    pub(crate) nodes: Mutex<BTreeMap<u64, Node>>,
    /// The entry of each marked value of a register, by the value's number.
    pub(crate) marked_values: Mutex<BTreeMap<u64, Admitted>>,
    pub(crate) unexpected_stop: OnceLock<Violation>,
    seen: Arc<Mutex<Seen>>,
}

pub(crate) fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl Node {
    fn new(id: u64, start: Instant) -> Self {
        Self {
            keys: id,
            witnessed: BTreeMap::new(),
            will_fail: false,
            raft: SimDisk::new(),
            ledger: SimDatabaseVersions::new(),
            adopted: Adopted::default(),
            damaged: false,
            led_when_full: false,
            disk_error: Arc::default(),
            lost_power: false,
            allowed_stop: None,
            deceived: false,
            clock: SimClock::new(start, 0),
            sync: SYNC,
            running: None,
            repairs: None,
            findings: Arc::default(),
            compared: 0,
        }
    }
}

impl World {
    pub(crate) fn new(seed: u64, setup: Setup) -> Self {
        let rng = Rng::new(seed);
        let start = Instant::now();
        let trace = Trace::new(start);
        let notes = Notes::default();
        let observer = Observer::new(notes.clone(), setup.members);
        let network = SimNetwork::new(rng.fork(), trace.clone(), observer, setup.planted);
        let tamper = Tamper {
            planted: setup.planted,
            notes: notes.clone(),
            members: setup.members,
            unflagged: Arc::default(),
        };
        let every = match setup.planted {
            Planted::NoForcedCheckpoint => (u32::MAX, u64::MAX),
            _ => (setup.checkpoint_every, CHECKPOINT_EVERY.1),
        };
        let ledger = Ledger::with_checkpoints(setup.members, setup.threshold, every);
        let ledger = if setup.lone_notary {
            ledger.with_lone_notary()
        } else {
            ledger
        };
        let ledger = match setup.lotteries {
            Some(edition) => ledger.with_lotteries(edition),
            None => ledger,
        };
        let ledger = match setup.erasures {
            Some(edition) => ledger.with_erasures(edition),
            None => ledger,
        };
        let nodes = (1..=setup.members).map(|id| (id, Node::new(id, start)));
        Self {
            setup,
            ledger,
            nodes: Mutex::new(nodes.collect()),
            rng,
            trace,
            notes,
            start,
            network,
            tamper,
            marked_values: Mutex::default(),
            unexpected_stop: OnceLock::new(),
            seen: Arc::default(),
        }
    }

    pub fn ids(&self) -> Vec<u64> {
        locked(&self.nodes).keys().copied().collect()
    }

    pub fn running(&self) -> Vec<(u64, Core)> {
        let nodes = locked(&self.nodes);
        let running = nodes.iter().filter_map(|(id, node)| {
            let (core, _) = node.running.as_ref()?;
            Some((*id, core.clone()))
        });
        running.collect()
    }

    /// The running nodes that clients use: not those that lie or were deceived.
    pub fn asked(&self) -> Vec<(u64, Core)> {
        let deceived = |id: &u64| locked(&self.nodes).get(id).is_some_and(|n| n.deceived);
        let mut running = self.running();
        running.retain(|(id, _)| !deceived(id));
        running
    }

    /// Marks a lying member. Its messages and its state are no longer checked.
    pub fn lies(&self, id: u64) {
        self.set_deceived(id);
        self.network.observer.lies(id);
    }

    pub fn core(&self, id: u64) -> Option<Core> {
        let nodes = locked(&self.nodes);
        let (core, _) = nodes.get(&id)?.running.as_ref()?;
        Some(core.clone())
    }

    pub fn set_skew(&self, id: u64, skew_ms: i64) {
        self.trace
            .event(format_args!("{id} clock off by {skew_ms} ms"));
        locked(&self.nodes)[&id].clock.set_skew(skew_ms);
    }

    /// Sets the duration of a sync of the node's Raft log, from its next start on. `None`: the
    /// usual one.
    pub fn set_sync(&self, id: u64, sync: Option<Duration>) {
        self.trace.event(format_args!("{id} will sync in {sync:?}"));
        if let Some(node) = locked(&self.nodes).get_mut(&id) {
            node.sync = sync.unwrap_or(SYNC);
        }
    }

    /// Adds a node that is not in the genesis. It is down at first.
    pub fn add(&self, id: u64) {
        self.network.observer.members_change();
        locked(&self.nodes).insert(id, Node::new(id, self.start));
    }

    /// Gives the node the keys with this number, from its next start on. Returns whether they are other ones.
    pub fn set_keys(&self, id: u64, keys: u64) -> bool {
        std::mem::replace(&mut locked(&self.nodes).get_mut(&id).unwrap().keys, keys) != keys
    }

    /// The disks of a node: its Raft log and its state.
    pub fn disks(&self, id: u64) -> (SimDisk, SimDatabaseVersions) {
        let nodes = locked(&self.nodes);
        (nodes[&id].raft.clone(), nodes[&id].ledger.clone())
    }

    /// Replaces all nodes by others with these states, which continue after the block at `height`.
    /// What the old nodes sent and certified after that block no longer counts.
    pub(crate) fn restart_from(&self, height: u64, others: Vec<(u64, SimDatabaseVersions)>) {
        self.ids().into_iter().for_each(|id| self.check_stop(id));
        self.network.observer.reset();
        {
            let seen = &mut *locked(&self.seen);
            seen.blocks.retain(|at, _| *at <= height);
            seen.certified.retain(|at, _| *at <= height);
            seen.certified_at.retain(|at, _| *at <= height);
        }
        let node = |id, ledger| Node {
            ledger,
            ..Node::new(id, self.start)
        };
        let others = others
            .into_iter()
            .map(|(id, ledger)| (id, node(id, ledger)));
        *locked(&self.nodes) = others.collect();
    }

    /// Switches a node off for good.
    pub async fn retire(&self, id: u64) {
        self.crash(&[id], false).await;
        locked(&self.nodes).remove(&id);
    }

    /// Starts a node that is down.
    pub async fn start(&self, id: u64) -> Result<(), StartError> {
        let (config, port, config_disk) = {
            let mut nodes = locked(&self.nodes);
            let node = nodes.get_mut(&id).unwrap();
            if node.running.is_some() {
                return Ok(());
            }
            node.ledger.hold_pages(self.setup.page_bytes);
            let port = Port::new(id, self.network.clone());
            let config_disk = node.raft.clone();
            let tamper = self.tamper.clone();
            let raft_disk = FaultyDisk::new(node.raft.clone(), tamper.clone());
            (node.disk_error, node.lost_power) = (raft_disk.error.clone(), false);
            let ledger = FaultyDatabaseVersions {
                disks: node.ledger.clone(),
                tamper,
                start: self.start,
                adopted: node.adopted.clone(),
                power: Power {
                    node: id,
                    raft: node.raft.clone(),
                    failpoints: self.network.failpoints.clone(),
                    rng: self.rng.fork(),
                },
            };
            let disks = Disks {
                raft: node.raft.clone(),
                ledger: node.ledger.clone(),
                adopted: node.adopted.clone(),
            };
            self.network.observer.disks_of(id, disks);
            // A proposal that is changed on its way to the disk must be read from there, and not
            // from the cache.
            let entry_cache_bytes = match self.tamper.unflagged.load(Ordering::Relaxed) {
                true => 0,
                false => SIMULATED_ENTRY_CACHE_BYTES,
            };
            let config = CoreConfig {
                raft_id: id,
                chain: self.ledger.chain.clone(),
                cosign_key: self.ledger.cosign_key(node.keys),
                peer_id: Ledger::peer_id(node.keys),
                map_cache_bytes: 64 << 20,
                raft_disk: Arc::new(raft_disk),
                is_copy: false,
                ledger: Arc::new(ledger),
                snapshots: self.setup.snapshots,
                network: Arc::new(port.clone()),
                clock: Arc::new(node.clock.clone()),
                timing: Timing::default(),
                io: Io::Simulated {
                    sync: node.sync,
                    entry_cache_bytes,
                },
                seed: Some(self.rng.next()),
            };
            (config, port, config_disk)
        };
        self.trace.event(format_args!("{id} starts"));
        let purged = self
            .running()
            .into_iter()
            .filter_map(|(_, core)| core.kept().1);
        if purged.max()
            > LogStore::open(Arc::new(config_disk))
                .ok()
                .and_then(|log| log.last_index())
        {
            self.notes.mark(Mark::MemberBehindThePurge);
        }
        let core = if id > self.setup.members || config.peer_id != Ledger::peer_id(id) {
            Core::join(config).await?
        } else {
            Core::start(config).await?
        };
        self.watch(id, &core);
        self.network.plug_in(id, core.clone());
        let repairs = self.follow_damage(id, &core);
        if let Some(node) = locked(&self.nodes).get_mut(&id) {
            (node.running, node.repairs) = (Some((core, port)), repairs);
        }
        Ok(())
    }

    pub async fn start_all(&self) {
        for id in self.ids() {
            self.start(id).await.unwrap();
        }
    }

    /// Notes every certificate that the node makes.
    fn watch(&self, id: u64, core: &Core) {
        let mut certified = core.certified();
        let (seen, trace) = (self.seen.clone(), self.trace.clone());
        let (observer, clock) = (self.network.observer.clone(), SimClock::new(self.start, 0));
        tokio::spawn(async move {
            loop {
                let newest = certified.borrow_and_update().clone();
                if let Some(newest) = newest {
                    let (height, hash) = (newest.header().height, newest.header_hash());
                    freshness_is_never_overstated::seen(
                        observer.notes(),
                        id,
                        &newest,
                        clock.now_ms(),
                    );
                    let seen = &mut *locked(&seen);
                    seen.certified_at.entry(height).or_insert(clock.now_ms());
                    let new = seen
                        .certified
                        .entry(height)
                        .or_default()
                        .entry(hash)
                        .or_default()
                        .insert(id);
                    if new {
                        observer.certified(id, &newest);
                        trace.event(format_args!("{id} certified {height} {hash}"));
                    }
                }
                if certified.changed().await.is_err() {
                    return;
                }
            }
        });
    }

    /// The time of the node's clock.
    pub fn clock_of(&self, id: u64) -> u64 {
        locked(&self.nodes)[&id].clock.now_ms()
    }

    /// Notes that `id` answered a read with the state at `height`, and claimed that it was the
    /// latest at that time.
    pub fn answered_as_of(&self, id: u64, height: u64, as_of_ms: u64) {
        let at = &locked(&self.seen).certified_at;
        freshness_is_never_overstated::read(&self.notes, at, id, height, as_of_ms);
    }

    /// The time of an exact clock.
    pub fn now_ms(&self) -> u64 {
        SimClock::new(self.start, 0).now_ms()
    }

    /// The state on the node's disk, unless it is damaged.
    pub fn readable_store(&self, id: u64) -> Option<StateStore> {
        let disk = locked(&self.nodes).get(&id)?.ledger.disk();
        StateStore::open(Arc::new(disk), &self.ledger.chain.id).ok()
    }

    /// The height of the state on the node's disk.
    pub fn store_height(&self, id: u64) -> u64 {
        let store = self.readable_store(id);
        let tip = store.and_then(|store| records::tip(&store).ok().flatten());
        tip.map_or(0, |tip| tip.header.height)
    }

    /// Compares the node's new blocks with those of all others.
    pub fn compare(&self, id: u64) {
        let (from, deceived) = {
            let node = &locked(&self.nodes)[&id];
            (node.compared, node.deceived)
        };
        if deceived {
            return;
        }
        let Some(store) = self.readable_store(id) else {
            return;
        };
        let mut height = from;
        while let Some(header) = records::header_at(&store, height).unwrap_or(None) {
            let hash = checkpoint::header_hash(&header);
            let seen = &mut *locked(&self.seen);
            let (first, by) = *seen.blocks.entry(height).or_insert((hash, id));
            if first != hash {
                let what = format!("block {height} is {first} at {by} and {hash} at {id}");
                self.notes.violation("same_log_same_roots", what);
            }
            height += 1;
        }
        if let Some(node) = locked(&self.nodes).get_mut(&id) {
            node.compared = height;
        }
    }

    pub fn block(&self, height: u64) -> Option<Hash> {
        locked(&self.seen)
            .blocks
            .get(&height)
            .map(|(hash, _)| *hash)
    }

    pub fn certified(&self) -> Certified {
        locked(&self.seen).certified.clone()
    }

    /// Submits `entry` to the first running node, and returns whether it is committed after a
    /// moment.
    pub(crate) async fn record(&self, entry: &Admitted) -> bool {
        for (_, core) in self.asked() {
            core.submit(vec![entry.clone()], v1::WaitFor::Certified)
                .await;
            let deadline = Instant::now() + Duration::from_secs(1);
            let status = core.wait(&entry.id, v1::WaitFor::Committed, deadline).await;
            if status.is_ok_and(|status| status.height > 0) {
                return true;
            }
        }
        false
    }
}
