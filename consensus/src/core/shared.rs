//! The data that all parts of a running member share.

use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex};

use cairn_ledger::chain::Chain;
use cairn_ledger::governance::epochs::NodeKeys;
use cairn_proto::v1;
use cairn_storage::{LogStore, StateStore};
use tokio::sync::watch;
use tokio::task::JoinHandle;

use crate::apply::installer::Installer;
use crate::certificate_sync::CertificateSync;
use crate::core::lag::Lag;
use crate::cosign::{Certifier, Cosigner, KnownEpochs};
use crate::leadership::leadership_transfer::LeadershipTransfer;
use crate::leadership::omission::OmissionMonitor;
use crate::ledger_state::LedgerState;
use crate::network::Network;
use crate::ordering::admission::AdmissionRequest;
use crate::ordering::group::Groups;
use crate::ordering::submit::Submitter;
use crate::peers::links::Links;
use crate::peers::members_clock::MembersClock;
use crate::peers::message_checks::{FastClockLeaders, MessageChecks};
use crate::peers::quorum::Quorum;
use crate::pending::queue::Queue;
use crate::pending::tracker::Tracker;
use crate::raft::commit_notice::CommitNotices;
use crate::raft::follower::Follower;
use crate::raft::handle::RaftHandle;
use crate::raft::log::{Durable, SyncTimes};
use crate::raft::log_hashes::LogHashes;
use crate::raft::snapshot_transfer::receive::Receiver;
use crate::read_barrier::ReadBarrier;
use crate::recovery::certified_state::CertifiedState;
use crate::recovery::participation::RollbackCheck;
use crate::repair::send::Sender;
use crate::snapshot::Snapshots;
use crate::stop::StopSignal;

/// The parts of a running member, which use each other.
pub(crate) struct Shared {
    pub(crate) me: u64,
    pub(crate) node_keys: NodeKeys,
    /// Whether another member has said that it no longer connects to this node.
    pub(crate) released: AtomicBool,
    pub(crate) chain: Arc<Chain>,
    pub(crate) ledger: Arc<LedgerState>,
    pub(crate) store: Arc<StateStore>,
    pub(crate) log: Arc<LogStore>,
    pub(crate) network: Arc<dyn Network>,
    pub(crate) raft: RaftHandle,
    pub(crate) follower: Follower,
    pub(crate) cosigner: Arc<Cosigner>,
    pub(crate) certifier: Arc<Certifier>,
    pub(crate) epochs: Arc<KnownEpochs>,
    pub(crate) snapshots: Arc<Snapshots>,
    pub(crate) installer: Arc<Installer>,
    pub(crate) receiver: Arc<Receiver>,
    pub(crate) state_sender: Arc<Sender>,
    pub(crate) certificate_sync: Arc<CertificateSync>,
    pub(crate) admissions: Groups<AdmissionRequest>,
    pub(crate) submitter: Arc<Submitter>,
    pub(crate) tracker: Arc<Tracker>,
    pub(crate) queue: Arc<Queue>,
    pub(crate) stopped: StopSignal,
    /// Whether the rollback check has passed. Until then, this node neither votes nor cosigns.
    pub(crate) ready: watch::Sender<bool>,
    pub(crate) rollback_check: Arc<RollbackCheck>,
    pub(crate) certified_state: Arc<CertifiedState>,
    pub(crate) read_barrier: Arc<ReadBarrier>,
    /// Whether the view may still lack blocks that the others signed before this node started.
    pub(crate) is_starting: watch::Sender<bool>,
    /// How often a voter has lost acknowledged entries while this node led.
    pub(crate) reversions: Arc<AtomicU64>,
    pub(crate) reachable: watch::Sender<Arc<v1::MemberSet>>,
    pub(crate) checks: MessageChecks,
    pub(crate) clock: Arc<MembersClock>,
    pub(crate) hashes: Arc<LogHashes>,
    pub(crate) notices: CommitNotices,
    pub(crate) sync_times: SyncTimes,
    pub(crate) durable: watch::Receiver<Durable>,
    pub(crate) fast_clock_leaders: FastClockLeaders,
    pub(crate) transfer: Arc<LeadershipTransfer>,
    pub(crate) omission: Arc<OmissionMonitor>,
    pub(crate) links: Arc<Links>,
    /// Whether this node lacks blocks that others have.
    pub(crate) lag: watch::Sender<Lag>,
    /// How many members answer. `None`: the cluster is not formed yet.
    pub(crate) quorum: watch::Sender<Option<Quorum>>,
    /// The term of the last leader that announced that it hands over leadership, or 0.
    pub(crate) transferred_term: AtomicU64,
    pub(crate) tasks: Mutex<Vec<JoinHandle<()>>>,
}
