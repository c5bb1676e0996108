//! Panics and unexpected stops fail a seed. A node stops, or refuses to start, where it has to.

use std::sync::Arc;
use std::time::Duration;

use cairn_consensus::{Inbound as _, Lane, StartError, StopCause};
use cairn_sim::campaign::{self, What};
use cairn_sim::folders::Folders;
use cairn_sim::invariants::{Violation, no_node_stops_unexpectedly, nothing_panics};
use cairn_sim::network::Delivery;
use cairn_sim::notes::Mark;
use cairn_sim::oracle::Oracle;
use cairn_sim::raft_frames::Payload;
use cairn_sim::run::{simulate, try_simulate};
use cairn_sim::scenarios::Scenario;
use cairn_sim::scenarios::catch_up::{follower, write_beyond};
use cairn_sim::storm::begin;
use cairn_sim::tampering;
use cairn_sim::world::{Setup, World};

/// Runs a cluster to which `act` happens. The scenario itself notices nothing.
fn outcome(act: impl AsyncFnOnce(&World)) -> Result<(), Violation> {
    let scenario = |world: Arc<World>| async move {
        begin(&world).await;
        act(&world).await;
        tokio::time::sleep(Duration::from_secs(1)).await;
    };
    try_simulate(1, Setup::FOUR, scenario).answer
}

#[test]
fn a_panic_in_a_task_of_a_node_fails_its_seed_and_no_other() {
    let healthy = std::thread::spawn(|| outcome(async |_| ()));
    let found = outcome(async |world| {
        let planted = |_, _, _, _: &_| -> Delivery { panic!("planted") };
        world.network.tamper_messages(Arc::new(planted));
    });
    let Violation { invariant, what } = found.unwrap_err();
    assert_eq!(invariant, nothing_panics::NAME);
    assert!(what.starts_with(concat!("planted, at ", file!())), "{what}");
    assert_eq!(healthy.join().unwrap(), Ok(()));
    assert_eq!(outcome(async |_| ()), Ok(()), "the next seed of the thread");
}

#[test]
fn a_panic_on_another_thread_of_a_seed_fails_it() {
    let found = outcome(async |_| drop(tokio::task::spawn_blocking(|| panic!("planted")).await));
    assert_eq!(found.unwrap_err().invariant, nothing_panics::NAME);
}

#[test]
fn a_stop_fails_the_seed_unless_its_cause_is_expected() {
    for (allowed, restarts) in [
        (None, false),
        (None, true),
        (Some(StopCause::Diverged), true),
        (Some(StopCause::Storage), true),
    ] {
        let found = outcome(async |world| {
            if let Some(cause) = allowed {
                world.allow_stop(2, cause);
            }
            let core = world.core(2).unwrap();
            core.stop_signal().stop(StopCause::Storage, "planted");
            if restarts {
                world.reap().await;
                world.start(2).await.unwrap();
            }
        });
        let expected = match allowed {
            Some(StopCause::Storage) => Ok(()),
            _ => Err(no_node_stops_unexpectedly::NAME),
        };
        let found = found.map_err(|violation| violation.invariant);
        assert_eq!(found, expected, "{allowed:?}");
    }
}

#[test]
fn a_node_whose_state_is_behind_its_purged_log_refuses_to_start() {
    let scenario = |world: Arc<World>| async move {
        begin(&world).await;
        write_beyond(&world, &Oracle::default(), 1).await;
        world.crash(&[2], false).await;
        let own = world.folders(2);
        world.put_back(2, own.with_ledger_of(&Folders::default()));
        let refused = world.start(2).await.unwrap_err();
        assert!(
            matches!(refused, StartError::StateBehindLog { needed: 0, .. }),
            "{refused}"
        );
        world.put_back(2, own);
        world.settle().await
    };
    simulate(1, Setup::FOUR, scenario).0.unwrap();
}

#[test]
fn a_restarted_leader_survives_another_claim_to_its_term() {
    let found = outcome(async |world| {
        let (leader, liar) = (world.leader().unwrap(), follower(world));
        let term = world.core(leader).unwrap().status().term;
        world.crash(&[leader], false).await;
        world.start(leader).await.unwrap();
        let core = world.core(leader).unwrap();
        while core.status().raft_state == "asking" {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
        assert_eq!(core.status().term, term);
        let lie = tampering::append(
            world.now_ms(),
            (term, liar),
            Some((term, 99)),
            Payload::Blank,
        );
        core.handle(liar, Lane::Append, lie).await.unwrap();
    });
    assert_eq!(found, Ok(()));
}

#[test]
fn a_member_that_believed_a_false_commit_stops_and_the_others_go_on() {
    let what = What {
        scenario: Some(Scenario::FalseCommit),
        ..What::default()
    };
    let run = campaign::one(0, what);
    run.outcome.unwrap();
    assert!(run.notes.marks().contains_key(&Mark::DeceivedMemberStopped));
}
