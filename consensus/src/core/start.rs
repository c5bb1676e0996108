//! Starts a member: opens its disks, starts Raft, and spawns its tasks.
//!
//! The order of the steps determines the simulator's trace of each seed.

use std::hash::{BuildHasher as _, RandomState};
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex};

use cairn_ledger::chain::Chain;
use cairn_ledger::governance::epochs::{Epochs, MembershipStatus};
use cairn_ledger::governance::members;
use cairn_storage::{Durability, LogError, LogStore, SignGuard, Slot, StateStore, StoreError};
use futures::future::BoxFuture;
use openraft::LogIdOptionExt as _;
use tokio::sync::watch;
use tokio::time::Instant;

use super::config::{CoreConfig, StartError};
use super::lag::Lag;
use super::shared::Shared;
use super::tasks;
use crate::apply::applier::{self, Applier};
use crate::apply::installer::Installer;
use crate::certificate_sync::{CertificateSync, Pages};
use crate::cosign::{Cosigner, GuardState, gossip, others, stored_certificate, stored_epochs};
use crate::leadership::leadership_transfer::LeadershipTransfer;
use crate::leadership::omission::OmissionMonitor;
use crate::ledger_state::LedgerState;
use crate::network::MAX_FRAME_BYTES;
use crate::ordering::group::Groups;
use crate::ordering::outbox::Outbox;
use crate::ordering::recent_reads::RecentReads;
use crate::ordering::submit::Submitter;
use crate::peers::key_proof;
use crate::peers::links::Links;
use crate::peers::log_throttle::LogThrottle;
use crate::peers::members_clock::MembersClock;
use crate::peers::message_checks::{FastClockLeaders, MessageChecks};
use crate::pending::queue::Queue;
use crate::pending::tracker::Tracker;
use crate::raft::commit_notice::CommitNotices;
use crate::raft::erasure_guard::ErasureGuard;
use crate::raft::follower::Follower;
use crate::raft::handle::{Leadership, RaftHandle};
use crate::raft::log::{Durable, RaftLog, SyncTimes};
use crate::raft::log_hashes::LogHashes;
use crate::raft::network::RaftNetworks;
use crate::raft::presence::Presence;
use crate::raft::snapshot_transfer::receive::Receiver;
use crate::raft::state_machine::StateMachine;
use crate::read_barrier::ReadBarrier;
use crate::recovery::certified_state::CertifiedState;
use crate::recovery::lost_disk::Recovery;
use crate::recovery::participation::RollbackCheck;
use crate::repair::send::Sender;
use crate::snapshot::Snapshots;
use crate::stop::{StopCause, StopSignal};
use crate::types::Runtime;

/// The largest block that fits into an append with its other fields.
const MAX_BLOCK_BYTES: usize = MAX_FRAME_BYTES - (1 << 20);

/// Whether the ledger must already list this node with its key.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum StartMode {
    Member,
    Joining,
}

/// Starts the member on its disks.
pub(super) async fn start(config: CoreConfig, mode: StartMode) -> Result<Shared, StartError> {
    let started = start_on_disks(&config, mode).await;
    started.map_err(|error| error.blame_state(&*config.ledger))
}

async fn start_on_disks(config: &CoreConfig, mode: StartMode) -> Result<Shared, StartError> {
    check_blocks(&config.chain)?;
    let stores = open_stores(config)?;
    let epochs = stored_epochs(&config.chain, &stores.state)?;
    let certificate = stored_certificate(&stores.log)?;
    let ledger = open_ledger(config, stores)?;
    check_member(config, mode, &epochs, &ledger)?;
    check_state_reaches_log(&ledger)?;
    let (raft, follow_leader) = start_raft(config, &ledger).await?;
    // Raft has now applied the committed blocks again. A crash may have cost the state their certificates.
    let of_snapshot = ledger.snapshots.newest().map(|it| it.certificate.clone());
    let mut certificates = certificate.iter().chain(&of_snapshot);
    if let Err(error) = certificates.try_for_each(|it| ledger.cosigner.certifier.adopt(it)) {
        gossip::stop(&raft.stopped, &error);
    }
    let (publisher, leadership) = watch::channel(Leadership::default());
    let mut shared = assemble(config, ledger, raft, &leadership);

    let mut tasks = vec![tokio::spawn(follow_leader)];
    tasks.extend(tasks::spawn(config, &shared, publisher));
    shared.tasks = Mutex::new(tasks);
    Ok(shared)
}

/// The contents of the two databases.
struct Stores {
    log: Arc<LogStore>,
    guard: SignGuard,
    state: Arc<StateStore>,
    snapshots: Arc<Snapshots>,
}

/// Opens both databases. An empty state gets the genesis block.
fn open_stores(config: &CoreConfig) -> Result<Stores, StartError> {
    let log = Arc::new(LogStore::open(config.raft_disk.clone())?);
    check_identity(&log, config.raft_id)?;
    let guard = SignGuard::open(log.clone())?;
    let disk = config.ledger.current().map_err(StoreError::from)?;
    let state = Arc::new(StateStore::open(disk, &config.chain.id)?);
    applier::ensure_genesis(&config.chain, &state)?;
    let purged = applier::purged_up_to(&state, &log)?;
    let versions = config.ledger.clone();
    let snapshots = Snapshots::open(versions, state.clone(), config.snapshots, purged)?;
    Ok(Stores {
        log,
        guard,
        state,
        snapshots: Arc::new(snapshots),
    })
}

/// The parts that apply and cosign blocks. They need no running Raft.
struct LedgerParts {
    log: Arc<LogStore>,
    state: Arc<LedgerState>,
    snapshots: Arc<Snapshots>,
    clock: Arc<MembersClock>,
    tracker: Arc<Tracker>,
    queue: Arc<Queue>,
    cosigner: Arc<Cosigner>,
    applier: Arc<Applier>,
}

/// Continues cosigning and applying after the newest block of the state.
fn open_ledger(config: &CoreConfig, stores: Stores) -> Result<LedgerParts, StartError> {
    let clock = Arc::new(MembersClock::new(config.clock.clone()));
    let tracker = Arc::new(Tracker::default());
    let queue = Arc::new(Queue::default());
    let state = Arc::new(LedgerState::of(stores.state, config.map_cache_bytes));
    let cosigner = Arc::new(Cosigner::open(
        config.raft_id,
        config.chain.clone(),
        config.cosign_key.clone(),
        clock.clone(),
        stores.guard,
        state.clone(),
    )?);
    let applier = Arc::new(Applier::open(
        config.chain.clone(),
        state.clone(),
        tracker.clone(),
        cosigner.clone(),
        queue.clone(),
        stores.snapshots.clone(),
    )?);
    Ok(LedgerParts {
        log: stores.log,
        state,
        snapshots: stores.snapshots,
        clock,
        tracker,
        queue,
        cosigner,
        applier,
    })
}

/// A running Raft, and what other parts share with its log and its network.
struct RaftParts {
    handle: RaftHandle,
    follower: Follower,
    installer: Arc<Installer>,
    guard: Arc<ErasureGuard>,
    stopped: StopSignal,
    checks: MessageChecks,
    hashes: Arc<LogHashes>,
    notices: CommitNotices,
    sync_times: SyncTimes,
    durable: watch::Receiver<Durable>,
}

/// Starts Raft with its log, state machine and network. It starts no election yet. Also returns the
/// task of the [`Follower`].
async fn start_raft(
    config: &CoreConfig,
    ledger: &LedgerParts,
) -> Result<(RaftParts, BoxFuture<'static, ()>), StartError> {
    let (me, io) = (config.raft_id, config.io);
    let installer = Arc::new(Installer {
        snapshots: ledger.snapshots.clone(),
        log: ledger.log.clone(),
        ledger: ledger.state.clone(),
        applier: ledger.applier.clone(),
        cosigner: ledger.cosigner.clone(),
        tracker: ledger.tracker.clone(),
    });
    let raft_config = Arc::new(config.timing.raft(&format!("cairn {}", config.chain.id))?);
    let mut log = RaftLog::new(ledger.log.clone(), io)?;
    log.end_leadership_of(me).await?;
    let (hashes, sync_times, durable) = (log.hashes(), log.sync_times(), log.durable());
    let (applier, stopped) = (ledger.applier.clone(), log.stopped.clone());
    let machine = StateMachine::new(
        applier,
        log.clone(),
        log.durable(),
        installer.clone(),
        stopped.clone(),
        io,
    )?;
    let checks = MessageChecks::new(me, config.chain.clone(), ledger.clock.clone());
    let notices = CommitNotices::default();
    let guard = Arc::new(ErasureGuard {
        snapshots: ledger.snapshots.clone(),
        store: ledger.state.store.clone(),
        certified: ledger.cosigner.certifier.certified(),
        clock: ledger.clock.clone(),
        started: Instant::now(),
        log_throttle: LogThrottle::default(),
    });
    let networks = RaftNetworks {
        checks: checks.clone(),
        network: config.network.clone(),
        guard: guard.clone(),
        notices: notices.clone(),
        heartbeat_deadline: config.timing.heartbeat_deadline(),
        io,
    };
    let seed = config
        .seed
        .unwrap_or_else(|| RandomState::new().hash_one(me));
    let raft = openraft::Raft::new(me, raft_config, networks, log, machine);
    let handle = Runtime::scope(seed, raft)
        .await
        .map_err(|error| StartError::Raft {
            cause: stopped.cause().unwrap_or(StopCause::Storage),
            reason: error.to_string(),
        })?;
    let (follower, task) = Follower::new(handle.clone(), checks.clone());
    let parts = RaftParts {
        handle,
        follower,
        installer,
        guard,
        stopped,
        checks,
        hashes,
        notices,
        sync_times,
        durable,
    };
    Ok((parts, task))
}

/// Connects the parts. No task of this crate runs yet.
fn assemble(
    config: &CoreConfig,
    ledger: LedgerParts,
    raft: RaftParts,
    leadership: &watch::Receiver<Leadership>,
) -> Shared {
    let (me, store) = (config.raft_id, ledger.state.store.clone());
    let rollback_check = Arc::new(rollback_check(config, &ledger, &raft));
    let certified_state = Arc::new(certified_state(config, &ledger));
    let read_barrier = Arc::new(ReadBarrier::new(&rollback_check, ledger.state.clone()));
    let stopped = raft.stopped;
    let quorum = watch::Sender::new(None);
    let links = Arc::new(Links::new(config.timing.limits()));
    let presence = Presence {
        arrivals: Arc::default(),
        me,
        chain: config.chain.clone(),
        own_keys: key_proof::sign(&config.chain.id, &config.node_keys(), &config.cosign_key),
        raft: raft.handle.clone(),
        network: config.network.clone(),
        links: links.clone(),
        deposed: raft.checks.deposed.clone(),
        queue: ledger.queue.clone(),
    };
    let transfer = Arc::new(LeadershipTransfer::new(presence.clone()));
    let certifier = ledger.cosigner.certifier.clone();
    let epochs = ledger.cosigner.epochs.clone();
    let omission = Arc::new(OmissionMonitor::new(
        presence.clone(),
        certifier.clone(),
        ledger.tracker.clone(),
    ));
    let submitter = Submitter {
        transfer: transfer.clone(),
        presence,
        chain: config.chain.clone(),
        store: store.clone(),
        reads: RecentReads::new(store.clone()),
        tracker: ledger.tracker.clone(),
        queue: ledger.queue.clone(),
        certifier: certifier.clone(),
        outbox: Arc::new(Outbox::new(config.network.clone(), config.timing.forward)),
        clock: ledger.clock.clone(),
        leadership: leadership.clone(),
        stopped: stopped.subscribe(),
        quorum: quorum.subscribe(),
        deadline: config.timing.forward,
        log_throttle: LogThrottle::default(),
        io: config.io,
    };
    let receiver = Receiver {
        chain: config.chain.clone(),
        store: store.clone(),
        snapshots: ledger.snapshots.clone(),
        applier: ledger.applier,
        epochs: epochs.clone(),
        raft: raft.handle.clone(),
        follower: raft.follower.clone(),
        checks: raft.checks.clone(),
        io: config.io,
        meter: Arc::new(crate::meter::Meter::new(|line| tracing::info!("{line}"))),
        transfers: Arc::default(),
    };
    let state_sender = Sender::new(ledger.state.clone(), epochs.clone(), raft.guard, config.io);
    let pages = Pages {
        me,
        chain: config.chain.clone(),
        store: store.clone(),
        certifier: certifier.clone(),
        snapshots: ledger.snapshots.clone(),
        stopped: stopped.clone(),
        log_throttle: LogThrottle::default(),
    };
    let certificate_sync = CertificateSync::new(pages, config.network.clone(), config.io);
    Shared {
        me,
        chain: config.chain.clone(),
        ledger: ledger.state,
        store,
        log: ledger.log,
        network: config.network.clone(),
        raft: raft.handle,
        follower: raft.follower,
        cosigner: ledger.cosigner,
        certifier,
        epochs,
        snapshots: ledger.snapshots,
        installer: raft.installer,
        receiver: Arc::new(receiver),
        state_sender: Arc::new(state_sender),
        certificate_sync: Arc::new(certificate_sync),
        submitter: Arc::new(submitter),
        tracker: ledger.tracker,
        queue: ledger.queue,
        stopped,
        ready: rollback_check.ready.clone(),
        rollback_check,
        certified_state,
        read_barrier,
        admissions: Groups::default(),
        is_starting: watch::Sender::new(true),
        reversions: Arc::default(),
        reachable: watch::Sender::new(Arc::default()),
        checks: raft.checks,
        clock: ledger.clock,
        hashes: raft.hashes,
        notices: raft.notices,
        sync_times: raft.sync_times,
        durable: raft.durable,
        fast_clock_leaders: FastClockLeaders::default(),
        transfer,
        omission,
        links,
        node_keys: config.node_keys(),
        released: AtomicBool::new(false),
        lag: watch::Sender::new(Lag::Unknown),
        quorum,
        transferred_term: AtomicU64::new(0),
        tasks: Mutex::default(),
    }
}

fn rollback_check(config: &CoreConfig, ledger: &LedgerParts, raft: &RaftParts) -> RollbackCheck {
    let is_recovering = ledger.cosigner.signer.guard_state() == GuardState::Recovering;
    let epochs = ledger.cosigner.epochs.get();
    let unanswered = others(&epochs, config.raft_id).filter(|_| !is_recovering);
    RollbackCheck {
        checks: raft.checks.clone(),
        node_keys: config.node_keys(),
        raft: raft.handle.clone(),
        cosigner: ledger.cosigner.clone(),
        network: config.network.clone(),
        deadline: config.timing.limits().deadline(),
        ready: watch::Sender::new(false),
        stopped: raft.stopped.clone(),
        started: Instant::now(),
        unanswered: watch::Sender::new(unanswered.collect()),
        is_copy: config.is_copy,
        vouched: watch::Sender::new(false),
        recovery: watch::Sender::new(is_recovering.then(|| Recovery::Asking(Vec::new()))),
    }
}

fn certified_state(config: &CoreConfig, ledger: &LedgerParts) -> CertifiedState {
    CertifiedState {
        chain: config.chain.clone(),
        log: ledger.log.clone(),
        ledger: ledger.state.clone(),
        snapshots: ledger.snapshots.clone(),
        certifier: ledger.cosigner.certifier.clone(),
        io: config.io,
        wanted: watch::Sender::new(None),
        result: Mutex::default(),
    }
}

/// Checks that the largest block that the genesis allows can be sent to other members.
fn check_blocks(chain: &Chain) -> Result<(), StartError> {
    let bytes = chain.limits().max_block_bytes;
    if bytes as usize > MAX_BLOCK_BYTES {
        let most = MAX_BLOCK_BYTES;
        return Err(StartError::BlocksTooLarge { bytes, most });
    }
    Ok(())
}

/// Checks that the ledger lists this node with its keys, or may still come to do so.
fn check_member(
    config: &CoreConfig,
    mode: StartMode,
    epochs: &Epochs,
    ledger: &LedgerParts,
) -> Result<(), StartError> {
    let (raft_id, node) = (config.raft_id, config.node_keys());
    // A change that is recorded may wait for its certificate.
    let recorded = members::newest(&*ledger.state.store)?.unwrap_or_default();
    let voters = ledger.applier.position().membership;
    match epochs.membership_status(&node) {
        MembershipStatus::Member => Ok(()),
        // The others may need its vote to take it out of Raft's configuration.
        MembershipStatus::Removed { .. } if voters.voter_ids().any(|id| id == raft_id) => Ok(()),
        MembershipStatus::Removed { height } => Err(StartError::Removed { raft_id, height }),
        // The others may need its old keys to get the certificate of the change (`key_switch`).
        MembershipStatus::KeysReplaced { .. } if mode == StartMode::Joining => Ok(()),
        MembershipStatus::KeysReplaced { height } => {
            Err(StartError::KeysReplaced { raft_id, height })
        }
        MembershipStatus::NotListed if mode == StartMode::Joining || node.is_in(&recorded) => {
            Ok(())
        }
        // It learns the present members from the others.
        MembershipStatus::NotListed
            if ledger.cosigner.signer.guard_state() == GuardState::Recovering =>
        {
            Ok(())
        }
        MembershipStatus::NotListed if epochs.has(raft_id) => Err(StartError::WrongKey { raft_id }),
        MembershipStatus::NotListed => Err(StartError::NotAMember { raft_id }),
    }
}

/// Checks that the log has every entry after the state, or after the snapshot that Raft will restore
/// it from. openraft checks this too, but its error gives the operator no advice.
fn check_state_reaches_log(ledger: &LedgerParts) -> Result<(), StartError> {
    let snapshot = ledger.snapshots.newest();
    let restored = snapshot.and_then(|snapshot| snapshot.meta.last_log_id);
    let applied = ledger.applier.position().last_applied;
    check_log_has(&ledger.log, applied.max(restored).next_index())
}

/// Checks that the log was not purged up to the index that the state needs next. An empty state needs 0.
pub fn check_log_has(log: &LogStore, needed: u64) -> Result<(), StartError> {
    match log.purged()? {
        Some((purged, _)) if needed <= purged => Err(StartError::StateBehindLog { needed, purged }),
        _ => Ok(()),
    }
}

/// Checks that the Raft folder belongs to this node. The first start writes the `raft_id` to it.
fn check_identity(store: &LogStore, raft_id: u64) -> Result<(), StartError> {
    match store.get_meta(Slot::Identity)? {
        None => {
            let identity = raft_id.to_be_bytes();
            Ok(store.put_meta(Slot::Identity, &identity, Durability::Synced)?)
        }
        Some(found) => match found[..].try_into().map(u64::from_be_bytes) {
            Ok(found) if found == raft_id => Ok(()),
            Ok(found) => Err(StartError::OtherNode { found, raft_id }),
            Err(_) => Err(StartError::Log(LogError::Damaged {
                place: "the node's identity".to_owned(),
                detail: "the record is not 8 bytes long",
            })),
        },
    }
}
