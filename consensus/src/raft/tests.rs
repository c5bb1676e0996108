//! Runs openraft's test suite on the log and the state machine, on both kinds of disks.
//!
//! Tests that make snapshots of states without checkpoints are left out (`snapshot_meta*` and
//! `transfer_snapshot`), because a snapshot here belongs to a certified block (see `snapshot`). So is
//! `entries_stream`, which returns placeholders here.

use std::future::Future;
use std::io;
use std::sync::Arc;
use std::time::Duration;

use cairn_sim::fixture;
use cairn_storage::rocks::{Memory, Purpose};
use cairn_storage::{
    DatabaseVersions, Disk, LogStore, RocksDatabaseVersions, RocksDisk, SignGuard,
    SimDatabaseVersions, SimDisk, StateStore, wait_until_closed,
};
use openraft::StorageError;
use openraft::storage::{RaftLogReader as _, RaftLogStorage as _};
use openraft::testing::log::{StoreBuilder, Suite};
use tokio::sync::watch;

use crate::apply::applier::{self, Applier};
use crate::apply::installer::Installer;
use crate::cosign::Cosigner;
use crate::ledger_state::LedgerState;
use crate::network::SystemClock;
use crate::peers::members_clock::MembersClock;
use crate::raft::log::{Durable, RaftLog};
use crate::raft::state_machine::StateMachine;
use crate::snapshot::Snapshots;
use crate::snapshot::rules::SnapshotRules;
use crate::stop::StopSignal;
use crate::threads::{Io, SIMULATED_ENTRY_CACHE_BYTES};
use crate::types::{Runtime, Types};

/// The folder of one test, which is removed at its end.
#[allow(dead_code)]
struct Folder(Option<tempfile::TempDir>);

struct OnSimDisk;
struct OnRocks;

fn build(
    raft: Arc<dyn Disk>,
    versions: Arc<dyn DatabaseVersions>,
    io: Io,
) -> Result<(RaftLog, StateMachine), StorageError<Types>> {
    let ledger = fixture::Ledger::new(3, None);
    let log_store = Arc::new(LogStore::open(raft).unwrap());
    let guard = SignGuard::open(log_store.clone()).unwrap();
    let store = Arc::new(StateStore::open(versions.current().unwrap(), &ledger.chain.id).unwrap());
    applier::ensure_genesis(&ledger.chain, &store).unwrap();
    let (chain, key) = (ledger.chain.clone(), ledger.cosign_key(1));
    let state = Arc::new(LedgerState::of(store.clone(), 1 << 20));
    let cosigner = Cosigner::open(
        1,
        chain.clone(),
        key,
        Arc::new(MembersClock::new(Arc::new(SystemClock))),
        guard,
        state.clone(),
    );
    let (cosigner, tracker) = (Arc::new(cosigner.unwrap()), Arc::default());
    let snapshots =
        Snapshots::open(versions, store.clone(), SnapshotRules::default(), None).unwrap();
    let snapshots = Arc::new(snapshots);
    let applier = Applier::open(
        chain,
        state.clone(),
        Arc::clone(&tracker),
        cosigner.clone(),
        Arc::default(),
        snapshots.clone(),
    );
    let applier = Arc::new(applier.unwrap());
    let installer = Installer {
        snapshots,
        log: log_store.clone(),
        ledger: state,
        applier: applier.clone(),
        cosigner,
        tracker,
    };
    // The suite applies entries that it never appended.
    let (_, durable) = watch::channel(Durable::ALL);
    let log = RaftLog::new(log_store, io).unwrap();
    let machine = StateMachine::new(
        applier,
        log.clone(),
        durable,
        Arc::new(installer),
        StopSignal::default(),
        io,
    )
    .unwrap();
    Ok((log, machine))
}

impl StoreBuilder<Types, RaftLog, StateMachine, Folder> for OnSimDisk {
    async fn build(&self) -> Result<(Folder, RaftLog, StateMachine), StorageError<Types>> {
        let sync = Duration::from_millis(1);
        let (raft, ledger) = (
            Arc::new(SimDisk::new()),
            Arc::new(SimDatabaseVersions::new()),
        );
        let entry_cache_bytes = SIMULATED_ENTRY_CACHE_BYTES;
        let (log, machine) = build(
            raft,
            ledger,
            Io::Simulated {
                sync,
                entry_cache_bytes,
            },
        )?;
        Ok((Folder(None), log, machine))
    }
}

impl StoreBuilder<Types, RaftLog, StateMachine, Folder> for OnRocks {
    async fn build(&self) -> Result<(Folder, RaftLog, StateMachine), StorageError<Types>> {
        let folder = tempfile::tempdir().unwrap();
        let memory = Memory::new();
        let path = |name| folder.path().join(name);
        let raft = RocksDisk::open(&path("raft"), Purpose::RaftLog, &memory).unwrap();
        let ledger = RocksDatabaseVersions::open(&path("ledger"), &memory).unwrap();
        let (log, machine) = build(Arc::new(raft), Arc::new(ledger), Io::Threads)?;
        Ok((Folder(Some(folder)), log, machine))
    }
}

type Tests<B> = Suite<Types, RaftLog, StateMachine, B, Folder>;

async fn one<B, F>(builder: &B, test: impl FnOnce(RaftLog, StateMachine) -> F) -> Option<String>
where
    B: StoreBuilder<Types, RaftLog, StateMachine, Folder>,
    F: Future<Output = Result<(), io::Error>>,
{
    let (folder, log, machine) = builder.build().await.unwrap();
    let done = test(log, machine).await;
    drop(folder);
    done.err().map(|error| error.to_string())
}

macro_rules! each {
    ($builder:expr, $B:ty: $($test:ident)*) => {
        $(assert_eq!(one($builder, Tests::<$B>::$test).await, None, stringify!($test));)*
    };
}

async fn all<B>(builder: &B)
where
    B: StoreBuilder<Types, RaftLog, StateMachine, Folder>,
{
    each!(builder, B:
        last_membership_in_log_initial last_membership_in_log last_membership_in_log_multi_step
        get_membership_initial get_membership_from_log_and_empty_sm
        get_membership_from_empty_log_and_sm get_membership_from_log_le_sm_last_applied
        get_membership_from_log_gt_sm_last_applied_1 get_membership_from_log_gt_sm_last_applied_2
        get_initial_state_without_init

        get_initial_state_with_state
        get_initial_state_last_log_gt_sm
        get_initial_state_inverted_log_order get_initial_state_conflict_at_same_index

        save_vote get_log_entries limited_get_log_entries leader_bounded_stream
        try_get_log_entry log_reader_reads_new_entries initial_logs get_log_state get_log_id
        last_id_in_log last_applied_state
        purge_logs_upto_0 purge_logs_upto_5 purge_logs_upto_20
        delete_logs_after_11 delete_logs_after_5 delete_logs_after_0 delete_logs_after_none
        append_to_log apply_single apply_multiple
    );
}

#[tokio::test]
async fn openrafts_suite_passes_on_the_simulated_disk() {
    Runtime::scope(1, all(&OnSimDisk)).await;
}

#[test]
fn openrafts_suite_passes_on_rocksdb() {
    let runtime = tokio::runtime::Runtime::new().unwrap();
    runtime.block_on(Runtime::scope(1, all(&OnRocks)));
    drop(runtime);
    // If the process ended while RocksDB's threads still work, it would abort.
    assert_eq!(wait_until_closed(Duration::from_secs(60)), 0);
}

#[tokio::test]
async fn entries_that_wait_for_apply_are_read_only_when_it_is_their_turn() {
    use futures::TryStreamExt as _;

    let test = async |mut log: RaftLog, _| {
        Tests::<OnSimDisk>::feed_10_logs_vote_self(&mut log).await?;
        let stored = log.try_get_log_entries(3..9).await?;
        let waiting: Vec<_> = log.entries_stream(3..9).await.try_collect().await?;
        log.purge(stored[0].log_id).await?;
        let mut loaded = waiting.into_iter().map(|entry| log.load(entry));
        assert!(loaded.next().unwrap().is_err(), "it was not in memory");
        assert_eq!(loaded.collect::<io::Result<Vec<_>>>()?, stored[1..]);
        Ok(())
    };
    assert_eq!(Runtime::scope(1, one(&OnSimDisk, test)).await, None);
}
