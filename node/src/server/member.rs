//! The thread on which Raft and the connections to the other members run.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::thread::JoinHandle;

use anyhow::{Context as _, anyhow, ensure};
use cairn_consensus::{Core, CoreConfig, Io, SnapshotRules, SystemClock, Timing};
use cairn_files::folder_format;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::edition::TRANSACTIONS;
use cairn_ledger::governance::epochs::{Epochs, MembershipStatus};
use cairn_ledger::governance::members;
use cairn_storage::{
    DatabaseVersions, Memory, Purpose, RocksDatabaseVersions, RocksDisk, StateStore,
};
use ed25519_dalek::SigningKey;
use tokio::runtime::{Builder, Runtime};
use tokio::sync::{oneshot, watch};

use super::{panics, upkeep};
use crate::config::Config;
use crate::config::setup::Setup;
use crate::disk::data_folder::{self, DataFolder, NO_NUMBER};
use crate::disk::{damage, integrity, origin};
use crate::monitoring::watchdog;
use crate::peers::{Peers, PeersConfig};
use crate::self_repair;

/// A runtime that runs on the calling thread only.
pub fn runtime() -> io::Result<Runtime> {
    Builder::new_current_thread().enable_all().build()
}

/// The two databases.
#[derive(Clone)]
struct Disks {
    raft: Arc<RocksDisk>,
    ledger: Arc<dyn DatabaseVersions>,
}

impl Disks {
    /// Opens both, with `bytes` for their caches and memtables.
    fn open(folder: &DataFolder, bytes: usize) -> anyhow::Result<Disks> {
        let memory = Memory::within(bytes);
        let raft = open_raft_log(folder.path(), &memory)?;
        let path = folder.path().join("ledger");
        let ledger = RocksDatabaseVersions::open(&path, &memory)
            .inspect_err(|error| damage::record_table(folder.path(), error))
            .with_context(|| format!("cannot open {}", path.display()))?;
        Ok(Disks {
            raft,
            ledger: Arc::new(ledger),
        })
    }
}

pub(super) fn open_raft_log(data: &Path, memory: &Memory) -> anyhow::Result<Arc<RocksDisk>> {
    let path = data.join("raft");
    let raft = RocksDisk::open(&path, Purpose::RaftLog, memory)
        .with_context(|| format!("cannot open {}", path.display()))?;
    Ok(Arc::new(raft))
}

/// What a member starts from.
struct Member {
    peers: PeersConfig,
    raft_id: u64,
    /// The certified members that were known before the start.
    epochs: Epochs,
    chain: Arc<Chain>,
    cosign_key: SigningKey,
    disks: Disks,
    map_cache_bytes: usize,
    snapshots: SnapshotRules,
    timing: Timing,
    data: PathBuf,
}

/// The start has failed for a reason that the next one will not meet.
#[derive(Debug, thiserror::Error)]
#[error("a compaction found damage in the state: restarting without compactions")]
pub(super) struct CompactionFailed;

/// The thread of Raft and peers.
pub(super) struct RaftThread {
    pub(super) core: Core,
    pub(super) peers: Arc<Peers>,
    pub(super) stop: oneshot::Sender<()>,
    pub(super) ended: oneshot::Receiver<()>,
    pub(super) thread: JoinHandle<()>,
}

impl RaftThread {
    /// Opens the databases, and starts the member on them.
    pub(super) fn start(
        folder: &DataFolder,
        setup: Setup,
        config: &Config,
    ) -> anyhow::Result<RaftThread> {
        ensure!(
            setup.settings.raft_id != NO_NUMBER,
            "this node has not found its member number: start it again"
        );
        setup.record(folder)?;
        self_repair::put_back_tables(config)?;
        damage::take_over_from_fsck(folder.path());
        let disks = Disks::open(folder, config.memory.databases())?;
        let started = Member::new(disks.clone(), setup, config).and_then(Self::spawn);
        // This also records a damaged table, which a backup may have.
        started.map_err(|error| match disks.ledger.contain_damage(&[]) {
            Ok(true) => error.context(CompactionFailed),
            _ => error,
        })
    }

    fn spawn(member: Member) -> anyhow::Result<RaftThread> {
        let (runtime, raft_disk) = (runtime()?, member.disks.raft.clone());
        let data = member.data.clone();
        let (started, starting) = std::sync::mpsc::sync_channel(1);
        let (stop, stopped) = oneshot::channel();
        let (ends, ended) = oneshot::channel();
        let thread = std::thread::Builder::new().name("raft".to_owned());
        let thread = thread.spawn(move || {
            // Dropped when the thread ends, whatever the reason.
            let _ends: oneshot::Sender<()> = ends;
            runtime.block_on(async {
                match member.start().await {
                    Ok((peers, core)) => {
                        let _ = started.send(Ok((core.clone(), peers.clone())));
                        let _ = stopped.await;
                        // First, because messages from peers would otherwise reach a stopped Raft
                        // and cause errors.
                        peers.shutdown().await;
                        core.shutdown().await;
                        // If this fails, the write-ahead log still has everything.
                        let _ = raft_disk.flush();
                        // A copy that was made while the node ran must not fit any more.
                        if !origin::is_copy(&data) {
                            upkeep::mark_original(&data);
                        }
                    }
                    Err(error) => {
                        let _ = started.send(Err(error));
                    }
                }
            });
        })?;
        let (core, peers) = starting
            .recv()
            .map_err(|_| anyhow!("the Raft thread panicked while starting"))??;
        Ok(RaftThread {
            core,
            peers,
            stop,
            ended,
            thread,
        })
    }
}

impl Member {
    /// Checks the databases and the keys.
    fn new(disks: Disks, setup: Setup, config: &Config) -> anyhow::Result<Member> {
        let state = StateStore::open(disks.ledger.current()?, &setup.chain.id)?;
        integrity::check(&state)?;
        // The members of a change that waits for its certificate have keys, too.
        if let Some(newest) = members::newest(&state)? {
            setup.check_owner(&newest)?;
        }
        drop(state);
        Ok(Member {
            peers: setup.peers(),
            raft_id: setup.settings.raft_id,
            epochs: setup.epochs,
            chain: setup.chain,
            cosign_key: setup.cosign_key,
            disks,
            map_cache_bytes: config.memory.map_cache(),
            snapshots: setup.settings.snapshots,
            timing: setup.settings.timing,
            data: config.data.clone(),
        })
    }

    async fn start(self) -> anyhow::Result<(Arc<Peers>, Core)> {
        let peer_id = self.peers.keypair.public().to_peer_id().to_bytes();
        let peers = Peers::start(self.peers).await?;
        let is_copy = origin::is_copy(&self.data);
        if !is_copy {
            upkeep::mark_original(&self.data);
        }
        let config = CoreConfig {
            raft_id: self.raft_id,
            chain: self.chain,
            cosign_key: self.cosign_key,
            peer_id: peer_id.into(),
            map_cache_bytes: self.map_cache_bytes,
            raft_disk: self.disks.raft,
            is_copy,
            ledger: self.disks.ledger,
            snapshots: self.snapshots,
            network: peers.clone(),
            clock: Arc::new(SystemClock),
            timing: self.timing,
            io: Io::Threads,
            seed: None,
        };
        // `Setup` has judged the keys, and may know later members than the state.
        let core = Core::join(config).await?;
        core.learn_members(self.epochs.changes_after(0));
        panics::stop(core.stop_signal().clone());
        watchdog::start(core.clone())?;
        if is_copy {
            tokio::spawn(upkeep::adopt_copy(core.clone(), self.data.clone()));
        }
        tokio::spawn(upkeep::delete_set_aside(core.clone(), self.data.clone()));
        tokio::spawn(record_format(core.certified(), self.data.clone()));
        tokio::spawn(follow_members(core.clone(), peers.clone(), self.data));
        tokio::spawn(log_membership_status(core.clone()));
        let notified = core.clone();
        peers.receive_notices(move |member, changes| notified.accept_notice_from(member, changes));
        peers.serve(Arc::new(core.clone()));
        Ok((peers, core))
    }
}

/// Records the next stored format once the ledger has transactions. Until then, the node can be downgraded. An earlier
/// release that starts before the file is written stops at the first block of that edition.
async fn record_format(
    mut certified: watch::Receiver<Option<Arc<CertifiedCheckpoint>>>,
    data: PathBuf,
) {
    let has_transactions = |newest: &Option<Arc<CertifiedCheckpoint>>| {
        newest
            .as_ref()
            .is_some_and(|newest| TRANSACTIONS.is_in(newest.header().rules_version))
    };
    if certified.wait_for(has_transactions).await.is_err() {
        return;
    }
    let recorded =
        tokio::task::spawn_blocking(move || folder_format::record_transactions(&data)).await;
    if let Ok(Err(error)) = recorded {
        tracing::warn!(%error, "cannot record the format of the data directory");
    }
}

/// Keeps the allowed peers in sync with the certified members.
async fn follow_members(core: Core, peers: Arc<Peers>, data: PathBuf) {
    let (mut reachable, epochs) = (core.reachable(), core.epochs());
    // The handle must not keep the databases open.
    drop(core);
    loop {
        let members = reachable.borrow_and_update().clone();
        if !members.members.is_empty() {
            let epochs = epochs.borrow().clone();
            match peers.update(&members).await {
                Ok(()) => peers.notify_former(&epochs).await,
                Err(error) => {
                    tracing::error!(%error, "the members' peer ids are unusable; keeping the previous ones");
                }
            }
            // On another thread, because Raft's heartbeats must not wait for the disk.
            let data = data.clone();
            let recorded = tokio::task::spawn_blocking(move || {
                data_folder::record_epochs(&data, &epochs)?;
                data_folder::record_members(&data, &members)
            })
            .await;
            if let Ok(Err(error)) = recorded {
                tracing::warn!(%error, "cannot record the members in the data directory");
            }
        }
        if reachable.changed().await.is_err() {
            return;
        }
    }
}

/// Logs when this node joins the members or leaves them.
async fn log_membership_status(core: Core) {
    let mut epochs = core.epochs();
    let mut logged = MembershipStatus::Member;
    loop {
        let standing = core.membership_status();
        if std::mem::replace(&mut logged, standing) != standing {
            match standing {
                MembershipStatus::Member => tracing::info!("this node has joined the members"),
                MembershipStatus::NotListed => {
                    tracing::info!("joining: the members do not include this node yet")
                }
                MembershipStatus::Removed { height } => {
                    tracing::warn!(height, "the members removed this node")
                }
                MembershipStatus::KeysReplaced { height } => tracing::warn!(
                    height,
                    "the members replaced this node's keys; it switches to the new ones if they are installed"
                ),
            }
        }
        if epochs.changed().await.is_err() {
            return;
        }
    }
}
