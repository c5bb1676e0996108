//! An operator's word in place of the third member's answer to the rollback check.

use cairn_consensus::{ResumeError, StopCause};
use cairn_sim::folders::Folders;
use cairn_sim::storm::begin;
use cairn_sim::world::{Setup, World};

use crate::rollback::{crash, pause, record, run_with, stopped, stopped_for};

async fn restart_and_resume(world: &World, id: u64) -> Result<Vec<u64>, ResumeError> {
    crash(world, id).await;
    world.start(id).await.unwrap();
    world.core(id).unwrap().resume().await
}

#[test]
fn two_of_three_go_on_for_one_start_and_the_third_confirms_it_later() {
    run_with(1, Setup::DETECT_ONLY, |world| async move {
        begin(&world).await;
        record(&world, 3).await;
        crash(&world, 3).await;
        // A clock that is corrected must not make new cosignatures look old.
        for skew_ms in [86_400_000, 0] {
            crash(&world, 2).await;
            world.set_skew(2, skew_ms);
            world.start(2).await.unwrap();
            pause().await;
            let core = world.core(2).unwrap();
            assert_eq!(
                (core.status().raft_state, core.status().can_resume),
                ("asking", true)
            );
            assert_eq!(core.resume().await, Ok(vec![3]));
            world.set_skew(2, 0);
            record(&world, 3).await;
        }
        world.start(3).await.unwrap();
        pause().await;
        assert_eq!(world.core(2).unwrap().resume().await, Ok(Vec::new()));
    });
}

#[test]
fn it_needs_detect_only_a_majority_and_a_folder_that_has_signed() {
    run_with(2, Setup::THREE, |world| async move {
        begin(&world).await;
        crash(&world, 3).await;
        assert_eq!(
            restart_and_resume(&world, 2).await,
            Err(ResumeError::Policy)
        );
    });
    run_with(2, Setup::DETECT_ONLY, |world| async move {
        begin(&world).await;
        world.crash(&[1, 2, 3], false).await;
        let (answering, members) = (1, 3);
        assert_eq!(
            restart_and_resume(&world, 2).await,
            Err(ResumeError::NoMajority { answering, members })
        );
        crash(&world, 2).await;
        // Neither can show the other one a cosignature.
        world.put_back(1, Folders::default());
        world.put_back(2, Folders::default());
        world.start(1).await.unwrap();
        assert_eq!(
            restart_and_resume(&world, 2).await,
            Err(ResumeError::EmptyFolder)
        );
    });
}

/// Leaves all nodes off, and member 2 with a copy that only member 3 knows to be old.
async fn restore_an_old_copy(world: &World) {
    begin(world).await;
    record(world, 3).await;
    pause().await;
    crash(world, 1).await;
    let copy = world.folders(2).copied();
    record(world, 3).await;
    world.crash(&[2, 3], false).await;
    world.put_back(2, copy);
}

#[test]
fn a_later_cosignature_is_not_overridden_after_its_witness_has_gone() {
    run_with(3, Setup::DETECT_ONLY, |world| async move {
        restore_an_old_copy(&world).await;
        for (runs, gone) in [(3, 1), (1, 3)] {
            crash(&world, gone).await;
            world.start(runs).await.unwrap();
            let resumed = restart_and_resume(&world, 2).await;
            assert!(
                matches!(resumed, Err(ResumeError::Stopped(_))),
                "{resumed:?}"
            );
            stopped(&world, 2).await;
        }
    });
}

#[test]
fn a_false_statement_is_found_out_when_the_third_returns() {
    cairn_sim::logs();
    // It forks the ledger, so the invariants do not hold.
    cairn_sim::run::simulate_noted(4, Setup::DETECT_ONLY, |world| async move {
        restore_an_old_copy(&world).await;
        world.start(2).await.unwrap();
        for id in [1, 2, 2] {
            assert_eq!(restart_and_resume(&world, id).await, Ok(vec![3]));
            if id == 2 {
                // Its sign guard passes the height that member 3 has seen.
                record(&world, 10).await;
            }
        }
        [1, 3].into_iter().for_each(|id| world.set_deceived(id));
        world.start(3).await.unwrap();
        let reason = stopped_for(&world, 2, StopCause::ResumedOnCopy).await;
        assert!(reason.contains("two histories"));
        let stopped_ms = world.now_ms();
        pause().await;
        let honest = world.core(1).unwrap();
        assert!(
            honest.view().unwrap().checkpoint().latest_as_of_ms() <= stopped_ms,
            "it still signs"
        );
        let status = [1, 3].map(|id| world.core(id).unwrap().status());
        assert!(status.iter().any(|it| it.conflicts > 0), "{status:?}");
    });
}
