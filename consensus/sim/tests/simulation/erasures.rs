//! An erasure ends, and the sweep for an erased kind neither delays reads, nor is repeated without need.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use cairn_consensus::recovery::backup::StageError;
use cairn_consensus::{Core, DataError, ErasureStep, SnapshotRules, is_disk_full};
use cairn_ledger::encoding::canonical;
use cairn_proto::v1::{self, EntryKind};
use cairn_sim::fixture::GRANTERS;
use cairn_sim::storm::begin;
use cairn_sim::world::{Setup, World};
use cairn_storage::{Batch, DatabaseVersions as _, Disk as _, Durability, StateStore};
use tokio::time::sleep;

use crate::repair::{back_up, restored};
use crate::rollback::{pause, run_with};

const CERTIFIED_WITHIN: Duration = Duration::from_millis(500);

pub const SETUP: Setup = Setup {
    erasures: Some(7),
    snapshots: SnapshotRules {
        after_erasure: Duration::from_secs(1_800),
        ..Setup::THREE.snapshots
    },
    ..Setup::THREE
};

/// Records a restricted document and erases its kind. Returns the key and the value of its body.
pub async fn erase(world: &World) -> (Bytes, Bytes) {
    begin(world).await;
    let body = record_and_erase(world, &world.core(1).unwrap()).await;
    pause().await;
    let mut pairs = world.disks(1).1.disk().dump().into_iter();
    pairs.find(|(_, value)| *value == body).unwrap()
}

/// Returns the body.
async fn record_and_erase(world: &World, core: &Core) -> Bytes {
    let secret = world.ledger.evidence(0, 2);
    core.submit(vec![secret.clone()], v1::WaitFor::Certified)
        .await;
    sleep(CERTIFIED_WITHIN).await;
    let erasure = v1::BodyErasure {
        legal_basis: "a law".to_owned(),
        kind: EntryKind::Evidence.into(),
        through_height: core.status().applied_height,
        before_ms: u64::MAX,
        ..Default::default()
    };
    let erasure = world.ledger.signed_by_members(
        EntryKind::BodyErasure,
        canonical::encode(&erasure),
        &GRANTERS,
        1,
    );
    core.submit(vec![erasure], v1::WaitFor::Certified).await;
    sleep(CERTIFIED_WITHIN).await;
    assert_eq!(core.status().erasures.count, 1);
    secret.signed.body
}

/// A leader postpones the purge of entries that it is sending, and openraft forgets that when it stops leading.
#[test]
fn an_erasure_ends_on_a_leader_that_hands_over_while_its_purge_waits() {
    let setup = Setup {
        members: 4,
        ..SETUP
    };
    run_with(3, setup, |world| async move {
        begin(&world).await;
        let leader = world.leader().unwrap();
        let (core, slow) = (world.core(leader).unwrap(), leader % 4 + 1);
        // Its answers are lost, so the leader goes on sending it the same entries.
        world.network.cut_one_way(slow, leader);
        record_and_erase(&world, &core).await;
        core.purge_erased();
        let waits = || {
            core.status()
                .erasures
                .running
                .is_some_and(|(_, step)| step == ErasureStep::Log)
        };
        let mut checks = 0;
        while checks < 50 {
            sleep(Duration::from_millis(10)).await;
            assert_eq!(
                core.status().erasures.count,
                1,
                "the purge was not postponed"
            );
            checks = if waits() { checks + 1 } else { 0 };
        }
        core.transfer_leadership_to(None).await.unwrap();
        pause().await;
        assert_eq!(core.status().erasures.count, 0);
    });
}

#[test]
fn a_rebuilt_state_is_swept_only_for_a_backup() {
    run_with(1, SETUP, |world| async move {
        let (_, body) = erase(&world).await;
        world.kill(&[3]).await;
        pause().await;
        let waiting = vec![world.ledger.evidence(0, 3)];
        world
            .core(1)
            .unwrap()
            .submit(waiting, v1::WaitFor::Committed)
            .await;
        pause().await;
        world.kill(&[1]).await;
        world.start(1).await.unwrap();
        pause().await;
        assert!(world.core(1).unwrap().view().is_some());
        let [_, _, (_, rebuilt), ..] = world.disks(1).1.contents();
        assert!(rebuilt.contains(&body));
        assert!(!back_up(&world).await.1.contents().contains(&body));
    });
}

/// The limit that docs/reference/backups.md describes, and both ways around it.
#[test]
fn without_a_snapshot_a_backup_is_refused_until_the_newest_block_is_certified() {
    run_with(1, SETUP, |world| async move {
        erase(&world).await;
        world.core(1).unwrap().purge_erased();
        pause().await;
        let (certified, _) = back_up(&world).await;
        world.kill(&[3]).await;
        pause().await;
        let (other, waiting) = (world.core(2).unwrap(), world.ledger.evidence(0, 3));
        other.submit(vec![waiting], v1::WaitFor::Committed).await;
        pause().await;
        // A repair of the Raft log can leave a node without snapshots.
        world.kill(&[1]).await;
        let (_, versions) = world.disks(1);
        for (height, _) in versions.snapshots().unwrap() {
            versions.remove_snapshot(height).unwrap();
        }
        world.start(1).await.unwrap();
        pause().await;

        let refusal = world.core(1).unwrap().stage_backup().await.unwrap_err();
        assert!(
            matches!(refusal, StageError::Io(DataError::Unsuitable(_))),
            "{refusal:?}"
        );
        assert_eq!(other.stage_backup().await.unwrap().header, certified.header);

        world.start(3).await.unwrap();
        pause().await;
        let (later, state) = back_up(&world).await;
        assert_ne!(later.header, certified.header);
        restored(&world, &later, &state);
    });
}

#[test]
fn a_sweep_that_fills_the_disk_says_so() {
    run_with(2, SETUP, |world| async move {
        let (key, body) = erase(&world).await;
        let (certificate, state) = back_up(&world).await;
        let mut batch = Batch::new();
        batch.put(&key[..], &body[..]);
        state.write(&batch, Durability::Synced).unwrap();
        let disk = restored(&world, &certificate, &state).disk();
        disk.set_full(true);
        let store = StateStore::new_unchecked(Arc::new(disk));
        let mut sweep = store.unfinished_sweep().unwrap().unwrap();
        let failed = store.sweep_page::<DataError>(&mut sweep).unwrap_err();
        assert!(is_disk_full(&failed), "{failed}");
    });
}

#[test]
fn a_restored_state_is_swept_again_only_if_it_has_an_erased_body() {
    run_with(2, SETUP, |world| async move {
        let (key, body) = erase(&world).await;
        let (certificate, state) = back_up(&world).await;
        let needs_sweep = || {
            let copy = restored(&world, &certificate, &state);
            StateStore::new_unchecked(Arc::new(copy.disk()))
                .unfinished_sweep()
                .unwrap()
                .is_some()
        };
        assert!(!needs_sweep());
        let mut batch = Batch::new();
        batch.put(&key[..], &body[..]);
        state.write(&batch, Durability::Synced).unwrap();
        assert!(needs_sweep());
    });
}
