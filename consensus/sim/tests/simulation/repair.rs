//! A repaired node has the state of a backup, a Raft log that continues it, and no snapshot.

use std::sync::Arc;

use cairn_consensus::recovery::backup;
use cairn_consensus::recovery::stopped::Stopped;
use cairn_proto::v1;
use cairn_sim::folders::state_from;
use cairn_sim::storm::begin;
use cairn_sim::world::{Setup, World};
use cairn_storage::{SimDatabaseVersions, SimDisk};

use crate::rollback::{pause, record, run_with};

/// A backup of node 1.
pub async fn back_up(world: &World) -> (v1::Checkpoint, SimDisk) {
    let (_, ledger) = world.disks(1);
    let _lock = ledger.lock_backup().unwrap();
    let certificate = world.core(1).unwrap().stage_backup().await.unwrap();
    (certificate, ledger.take_backup().unwrap())
}

pub fn restored(
    world: &World,
    certificate: &v1::Checkpoint,
    state: &SimDisk,
) -> SimDatabaseVersions {
    let copy = state_from(state);
    backup::restore_state(
        &world.ledger.chain,
        &copy,
        certificate,
        None,
        &Default::default(),
    )
    .unwrap();
    copy.crash(|unsynced| unsynced)
}

#[test]
fn it_is_backed_up_before_its_next_start() {
    run_with(1, Setup::THREE, |world| async move {
        begin(&world).await;
        record(&world, 3).await;
        world.core(1).unwrap().compact().await.unwrap();
        let (certificate, state) = back_up(&world).await;
        let height = record(&world, 3).await;
        pause().await;
        world.kill(&[1]).await;
        world.put_state(1, restored(&world, &certificate, &state));
        let ((raft, ledger), chain) = (world.disks(1), &world.ledger.chain);
        let certificate = Stopped::open(chain, Arc::new(raft), &ledger)
            .unwrap()
            .stage_backup()
            .unwrap()
            .unwrap();
        restored(&world, &certificate, &ledger.take_backup().unwrap());
        assert_eq!(
            cairn_ledger::data::header::read(&chain.id, &certificate.header)
                .unwrap()
                .height,
            height
        );
    });
}

#[test]
fn it_stops_leading_if_a_member_needs_the_snapshot_that_it_cannot_make() {
    run_with(2, Setup::FIVE, |world| async move {
        begin(&world).await;
        world.kill(&[4]).await;
        record(&world, 3).await;
        let core = world.core(1).unwrap();
        core.compact().await.unwrap();
        // Raft's configuration changes after the last block.
        let mut next = world.ledger.chain.members.clone();
        next.members.pop();
        (next.epoch, next.policy.as_mut().unwrap().threshold) = (1, 3);
        world.network.observer.members_change();
        core.submit(
            vec![world.ledger.change(&next, &[1, 2, 3, 4, 5])],
            v1::WaitFor::Certified,
        )
        .await;
        pause().await;
        world.retire(5).await;
        let (certificate, state) = back_up(&world).await;
        world.kill(&[1]).await;
        world.put_state(1, restored(&world, &certificate, &state));
        world.start(1).await.unwrap();
        pause().await;
        _ = world
            .core(world.leader().unwrap())
            .unwrap()
            .transfer_leadership_to(Some(1))
            .await;
        pause().await;
        assert_eq!(
            (world.leader(), world.core(1).unwrap().kept().0),
            (Some(1), None)
        );
        world.start(4).await.unwrap();
        pause().await;
        assert_eq!(world.store_height(4), world.store_height(1));
    });
}
