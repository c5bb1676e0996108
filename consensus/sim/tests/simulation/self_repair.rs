//! A node replaces its damaged state by another member's, and trusts that member with nothing.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use cairn_consensus::recovery::backup::StageError;
use cairn_consensus::repair::{Obstacle, Repair, Repaired};
use cairn_consensus::{
    CompactError, ErasureStep, Inbound as _, Lane, SnapshotRules, StartError, StopCause,
};
use cairn_ledger::data::keyspace::{self, BODY, LOTTERY_INDEX, TIP};
use cairn_proto::v1;
use cairn_sim::mechanisms::Mechanism;
use cairn_sim::storm::begin;
use cairn_sim::world::{Setup, World};
use cairn_storage::{
    Batch, DatabaseVersions as _, Disk as _, Durability, EquivocationKey, StateStore,
};
use tokio::time::{Instant, sleep};

use crate::erasures::{SETUP, erase};
use crate::rollback::{pause, record, run_with};

/// What blocks have written.
fn records(world: &World, id: u64) -> BTreeMap<Bytes, Bytes> {
    let mut all = world.disks(id).1.disk().dump();
    all.retain(|key, _| key[0] != 0);
    all
}

/// The key of an old body, which no later block reads.
fn old_body(world: &World, id: u64) -> Bytes {
    let mut keys = records(world, id).into_keys();
    keys.find(|key| key[0] == BODY).unwrap()
}

async fn grown(world: &World) {
    begin(world).await;
    record(world, 30).await;
    pause().await;
}

async fn repair(world: &World, id: u64, repair: &Repair) -> Result<Repaired, Obstacle> {
    world.core(id).unwrap().repair_state(repair).await
}

fn with(setup: Setup, mechanism: Mechanism) -> Setup {
    let mechanisms = [mechanism].into_iter().collect();
    Setup {
        mechanisms,
        ..setup
    }
}

/// Restarts the node if it asks for that, until `is_done`.
async fn until(world: &World, id: u64, is_done: impl Fn() -> bool) {
    let began = Instant::now();
    while !is_done() {
        assert!(began.elapsed() < Duration::from_secs(30));
        sleep(Duration::from_millis(100)).await;
        if world.wants_restart(id) {
            world.kill(&[id]).await;
            world.start(id).await.unwrap();
        }
    }
}

#[test]
fn a_node_that_may_not_repair_itself_keeps_signing_but_neither_compacts_nor_leads() {
    run_with(9, with(SETUP, Mechanism::Damage), |world| async move {
        erase(&world).await;
        let id = world.leader().unwrap();
        let (disk, core) = (|| world.disks(id).1.disk(), || world.core(id).unwrap());
        disk().damage(&old_body(&world, id));
        world.allow_stop(id, StopCause::Apply);
        assert!(disk().compact_in_background());
        let restarted = until(&world, id, || {
            disk().has_known_damage()
                && !disk().compact_in_background()
                && world.stop_cause(id).is_none()
        });
        tokio::join!(restarted, record(&world, 1));
        pause().await;

        let leader = world.core(world.leader().unwrap()).unwrap();
        let _ = leader.transfer_leadership_to(Some(id)).await;
        core().purge_erased();
        record(&world, 30).await;
        pause().await;
        assert_ne!(world.leader(), Some(id));
        let (_, step) = core().status().erasures.running.unwrap();
        assert_eq!(step, ErasureStep::Damage);
        assert!(matches!(core().compact().await, Err(CompactError::Damaged)));
        assert!(matches!(
            core().stage_backup().await,
            Err(StageError::Suspended)
        ));
    });
}

#[test]
fn two_of_three_repair_themselves_at_once_and_a_second_repair_waits_for_the_operator() {
    run_with(
        10,
        with(Setup::THREE, Mechanism::SelfRepair),
        |world| async move {
            grown(&world).await;
            let damage = |id| {
                world.disks(id).1.disk().damage(&old_body(&world, id));
                world.find_damage(id);
            };
            [1, 2].into_iter().for_each(damage);
            record(&world, 20).await;
            pause().await;
            assert!(world.has_intact_state(1) && world.has_intact_state(2));

            damage(1);
            record(&world, 20).await;
            pause().await;
            assert!(!world.has_readable_state(1));
            world.permit_repair(1);
            until(&world, 1, || world.has_intact_state(1)).await;
        },
    );
}

#[test]
fn damaged_snapshots_are_replaced_but_stay_while_no_new_one_can_be_made() {
    let setup = Setup {
        snapshots: SnapshotRules {
            every_blocks: 10,
            ..Setup::THREE.snapshots
        },
        ..Setup::THREE
    };
    run_with(11, with(setup, Mechanism::SelfRepair), |world| async move {
        grown(&world).await;
        let snapshots = |id| {
            let all = world.disks(id).1.snapshots().unwrap();
            Vec::from_iter(all.into_iter().map(|(height, _)| height))
        };
        let before = snapshots(1);
        assert_eq!(before.len(), 2);
        world.kill(&[3]).await;
        pause().await;
        let entry = vec![world.ledger.evidence(0, 3)];
        let core = world.core(1).unwrap();
        core.submit(entry, v1::WaitFor::Certified).await;
        pause().await;
        world.find_damage_in_snapshot(1);
        pause().await;
        assert_eq!(snapshots(1), before);

        world.start(3).await.unwrap();
        record(&world, 1).await;
        pause().await;
        let after = snapshots(1);
        assert!(!after.is_empty() && after.iter().all(|it| !before.contains(it)));

        // On an idle ledger, the newest one is made again at its height.
        let height = record(&world, 1).await;
        for _ in 0..2 {
            world.find_damage_in_snapshot(1);
            pause().await;
            assert_eq!(snapshots(1), [height]);
        }
    });
}

#[test]
fn a_follower_and_a_leader_repair_themselves_under_writes_and_keep_their_evidence() {
    run_with(
        1,
        with(Setup::THREE, Mechanism::SelfRepair),
        |world| async move {
            grown(&world).await;
            let leader = world.leader().unwrap();
            for id in [leader % 3 + 1, leader] {
                let core = world.core(id).unwrap();
                let store = StateStore::new_unchecked(Arc::new(world.disks(id).1.disk()));
                let key = EquivocationKey {
                    raft_id: 2,
                    height: 7,
                };
                store
                    .put_equivocation(key, &v1::Equivocation::default())
                    .unwrap();
                drop(store);
                world.disks(id).1.disk().damage(&old_body(&world, id));
                world.find_damage(id);
                record(&world, 20).await;
                pause().await;
                assert_ne!(world.leader(), Some(id));
                let height = record(&world, 1).await;
                pause().await;
                assert!(world.has_readable_state(id));
                assert_eq!(records(&world, id), records(&world, id % 3 + 1));
                assert_eq!(core.status().certified_height, Some(height));
                assert_eq!(core.equivocations().unwrap().len(), 1);
                assert!(core.kept().0.is_some(), "it has a snapshot again");
                let [_, _, (_, other_versions), ..] = world.disks(id).1.contents();
                assert_eq!(other_versions, Vec::<Bytes>::new());
            }
        },
    );
}

#[test]
fn a_copy_continues_after_a_break_of_the_link() {
    run_with(7, Setup::THREE, |world| async move {
        grown(&world).await;
        let (id, attempt) = (world.leader().unwrap() % 3 + 1, Repair::default());
        let interrupt = async {
            while attempt.progress().is_none() {
                sleep(Duration::from_millis(1)).await;
            }
            assert!(attempt.progress().unwrap().contains("copying the state"));
            world.network.partition(&[id].into(), &world.ids());
            sleep(Duration::from_secs(25)).await;
            assert!(attempt.progress().is_some());
            world.network.heal();
        };
        let (repaired, ()) = tokio::join!(repair(&world, id, &attempt), interrupt);
        assert_eq!(repaired.unwrap().sender, id % 3 + 1);
    });
}

#[test]
fn a_repair_keeps_no_certificate_that_is_wrong_under_a_valid_checksum() {
    run_with(8, Setup::THREE, |world| async move {
        grown(&world).await;
        let store = |id| StateStore::new_unchecked(Arc::new(world.disks(id).1.disk()));
        let first = store(1).checkpoints_from(1, 2).unwrap();
        let [(forged_at, mut forged), (moved_to, _)] = first.try_into().unwrap();
        store(1).put_checkpoint(moved_to, &forged).unwrap();
        forged.cosignatures[0].signature = vec![7; 64].into();
        store(1).put_checkpoint(forged_at, &forged).unwrap();

        let sender = repair(&world, 1, &Repair::default()).await.unwrap().sender;
        for height in [forged_at, moved_to] {
            let [own, sent] = [1, sender].map(|id| store(id).checkpoint_at(height).unwrap());
            assert_eq!(own, sent);
        }
    });
}

#[test]
fn a_false_sender_is_named_and_one_with_a_damaged_disk_is_not() {
    run_with(2, Setup::FIVE, |world| async move {
        grown(&world).await;
        let body = old_body(&world, 1);
        world.disks(2).1.disk().flip_bit(&body, 3);
        world.disks(3).1.disk().damage(&body);
        // No certificate covers an index, so this member is believed, but its index is not.
        let mut batch = Batch::new();
        batch.put(keyspace::key(LOTTERY_INDEX, &[&[0; 8]]), &[7; 32][..]);
        world
            .disks(4)
            .1
            .disk()
            .write(&batch, Durability::Synced)
            .unwrap();
        record(&world, 1).await;
        pause().await;

        let attempt = Repair::default();
        assert_eq!(repair(&world, 1, &attempt).await.unwrap().sender, 4);
        assert_eq!(attempt.false_senders(), [2].into());
        assert_eq!(records(&world, 1), records(&world, 5));

        world.kill(&[4, 5]).await;
        let obstacle = repair(&world, 1, &attempt).await.unwrap_err().to_string();
        assert_eq!(
            obstacle,
            "no member can send its state; member 2: it has sent a false state; member 3: it cannot read its own \
             state; member 4: it is not connected; member 5: it is not connected"
        );
        assert!(!world.disks(1).1.begun().0);
    });
}

#[test]
fn a_node_that_damage_has_stopped_takes_a_state_beyond_its_log() {
    for repairs_before_start in [false, true] {
        run_with(3, Setup::FOUR, |world| async move {
            grown(&world).await;
            let id = world.leader().unwrap() % 4 + 1;
            world.disks(id).1.disk().damage(&[TIP]);
            world.allow_stop(id, StopCause::Apply);
            let core = world.core(world.leader().unwrap()).unwrap();
            for number in 0..5 {
                let entry = world.ledger.evidence(9, number);
                core.submit(vec![entry], v1::WaitFor::Certified).await;
                sleep(Duration::from_secs(1)).await;
            }
            assert_eq!(world.stop_cause(id), Some(StopCause::Apply));
            assert!(world.core(id).unwrap().state_damage().is_some());
            let signed = world.guarded(id);
            if repairs_before_start {
                world.kill(&[id]).await;
                let refused = world.start(id).await;
                assert!(matches!(refused, Err(StartError::DamagedState(_))));
                world.close_databases(id);
                world
                    .repair_before_start(id, &Repair::default())
                    .await
                    .unwrap();
                world.close_databases(id);
            } else {
                repair(&world, id, &Repair::default()).await.unwrap();
                world.kill(&[id]).await;
            }
            assert_eq!(world.guarded(id), signed);
            world.start(id).await.unwrap();
            pause().await;
            let height = record(&world, 1).await;
            pause().await;
            assert_eq!(world.guarded(id), Some(height));
        });
    }
}

#[test]
fn a_node_that_has_stopped_for_another_header_keeps_its_data() {
    run_with(4, Setup::FOUR, |world| async move {
        grown(&world).await;
        world.allow_stop(4, StopCause::Diverged);
        let core = world.core(4).unwrap();
        core.stop_signal()
            .stop(StopCause::Diverged, "another header");
        let refused = repair(&world, 4, &Repair::default()).await;
        assert!(matches!(refused, Err(Obstacle::Stopped)), "{refused:?}");
        assert!(!world.has_installed(4));
    });
}

#[test]
fn a_sender_removes_erased_bodies_first() {
    run_with(5, SETUP, |world| async move {
        let (_, body) = erase(&world).await;
        let refused = repair(&world, 1, &Repair::default()).await.unwrap_err();
        assert!(refused.to_string().contains("remove erased bodies first"));
        pause().await;
        repair(&world, 1, &Repair::default()).await.unwrap();
        world
            .core(1)
            .unwrap()
            .remove_replaced_state()
            .await
            .unwrap();
        let places = world.disks(1).1.contents();
        let has_body = |bytes: &Bytes| bytes.windows(body.len()).any(|part| part == body);
        assert!(!places.iter().flat_map(|(_, all)| all).any(has_body));
        // Its Raft log still has the body.
        assert_eq!(world.core(1).unwrap().status().erasures.count, 1);
    });
}

#[test]
fn only_members_get_a_state() {
    run_with(6, Setup::THREE, |world| async move {
        grown(&world).await;
        let (core, open) = (world.core(1).unwrap(), Bytes::from_static(&[12, 0, 0]));
        assert!(core.handle(2, Lane::Snapshot, open.clone()).await.is_ok());
        assert!(core.handle(9, Lane::Snapshot, open).await.is_err());
    });
}
