//! The return of a member that has lost its disk.

use std::sync::Arc;

use cairn_consensus::StopCause;
use cairn_consensus::recovery::lost_disk::{self, Absence, Recovery};
use cairn_proto::v1;
use cairn_sim::network::Delivery;
use cairn_sim::raft_frames::Kind;
use cairn_sim::scenarios::{self, Scenario};
use cairn_sim::storm::begin;
use cairn_sim::world::{Setup, World};
use prost::Message as _;

use crate::rollback::{crash, pause, record, run_with, takes_part, watch};

fn recovery(world: &World, id: u64) -> Option<Recovery> {
    world.core(id).unwrap().status().recovery
}

#[test]
fn it_waits_for_every_member_and_the_leader_counts_its_reverted_log() {
    run_with(1, Setup::FIVE, |world| async move {
        begin(&world).await;
        record(&world, 3).await;
        assert_eq!(world.leader(), Some(1));
        crash(&world, 4).await;
        assert!(
            !lost_disk::begin(Arc::new(world.disks(4).0)).unwrap(),
            "it has votes"
        );
        world.lose_disk(5).await;
        let sent = watch(&world, |_, _, _| Delivery::Unchanged);
        // A start without the command continues the recovery.
        for _ in 0..2 {
            crash(&world, 5).await;
            world.start(5).await.unwrap();
            pause().await;
            assert_eq!(
                recovery(&world, 5),
                Some(Recovery::Asking(vec![(4, Absence::Silent)]))
            );
        }
        assert_eq!(
            [Kind::PreVote, Kind::Vote, Kind::Cosignature].map(|kind| sent.of(5, kind)),
            [0; 3]
        );
        let leader = world.core(1).unwrap();
        assert_eq!(leader.cosigners().unwrap().0.answering, 3);
        assert_eq!(leader.status().log_reversions, 0);
        world.start(4).await.unwrap();
        takes_part(&world, 5).await;
        assert_eq!(leader.status().log_reversions, 1);
    });
}

#[test]
fn it_returns_although_the_others_were_restarted_and_have_purged_their_logs() {
    run_with(2, Setup::THREE, |world| async move {
        begin(&world).await;
        record(&world, 60).await;
        world.lose_disk(3).await;
        let entry = world.ledger.evidence(2, 1);
        world
            .core(1)
            .unwrap()
            .submit(vec![entry.clone()], v1::WaitFor::Certified)
            .await;
        pause().await;
        world.crash(&[1, 2], true).await;
        world.start_all().await;
        takes_part(&world, 3).await;
        pause().await;
        assert!(world.has_installed(3));
        let status = world.core(3).unwrap().entry_status(&entry.id).unwrap();
        assert_eq!(status.state(), v1::EntryState::Certified);
    });
}

#[test]
fn two_members_do_not_recover_from_each_other() {
    run_with(3, Setup::THREE, |world| async move {
        begin(&world).await;
        record(&world, 3).await;
        crash(&world, 1).await;
        world.lose_disk(2).await;
        world.lose_disk(3).await;
        world.start_all().await;
        pause().await;
        assert_eq!(
            recovery(&world, 3),
            Some(Recovery::Asking(vec![(2, Absence::Recovering)]))
        );
        assert_eq!(world.leader(), None);
    });
}

#[test]
fn it_signs_nothing_if_the_leader_has_another_history_than_a_member_signed() {
    run_with(4, Setup::THREE, |world| async move {
        begin(&world).await;
        let signed_height = record(&world, 3).await;
        world.lose_disk(3).await;
        let progress = v1::MemberProgress {
            signed_height,
            signed_hash: vec![7; 32].into(),
            ..Default::default()
        };
        let answer = v1::RollbackCheckResponse {
            progress: Some(progress),
            ..Default::default()
        };
        watch(&world, move |from, to, kind| match (from, to, kind) {
            (3, 2, Kind::RollbackCheck) => Delivery::Answered(answer.encode_to_vec().into()),
            _ => Delivery::Unchanged,
        });
        world.start(3).await.unwrap();
        world.allow_stop(3, StopCause::RecoveryRefused);
        pause().await;
        assert_eq!(world.stop_cause(3), Some(StopCause::RecoveryRefused));
        assert_eq!(world.guarded(3), None);
    });
}

#[test]
fn a_change_that_waits_for_it_must_keep_the_promise_or_have_given_it_up() {
    for detect_only in [true, false] {
        run_with(5, Setup::THREE, |world| async move {
            begin(&world).await;
            record(&world, 3).await;
            world.network.observer.members_change();
            let mut next = world.ledger.chain.members.clone();
            next.epoch += 1;
            next.members.push(world.ledger.newcomer(4));
            next.policy.as_mut().unwrap().detect_only = detect_only;
            let change = world.ledger.change(&next, &[1, 2, 3]);
            let answers = world
                .core(1)
                .unwrap()
                .submit(vec![change], v1::WaitFor::Certified)
                .await;
            assert_eq!(answers, [Ok(())]);
            world.lose_disk(3).await;
            pause().await;
            world.start(3).await.unwrap();
            world.allow_stop(3, StopCause::RecoveryRefused);
            pause().await;
            assert_eq!(world.stop_cause(3).is_none(), detect_only);
            let epoch = world.core(1).unwrap().epochs().borrow().newest().epoch;
            assert_eq!(epoch, u64::from(detect_only));
        });
    }
}

mod slow {
    use super::*;

    #[test]
    fn a_member_returns_under_the_policies_that_allow_it() {
        for (seed, setup) in (0..).zip(Setup::LIKELY) {
            scenarios::run(seed, setup, Scenario::LostDisk)
                .outcome
                .unwrap();
        }
    }
}
