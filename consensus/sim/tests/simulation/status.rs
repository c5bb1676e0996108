//! Tests of what a node says about itself while members are away, or after it was away.

use std::sync::Arc;
use std::time::Duration;

use cairn_consensus::{Lag, SubmitRejected};
use cairn_proto::v1;
use cairn_sim::logs;
use cairn_sim::oracle::Oracle;
use cairn_sim::run::simulate;
use cairn_sim::scenarios::catch_up::away;
use cairn_sim::storm::begin;
use cairn_sim::world::{Setup, World};
use tokio::time::Instant;

/// How soon a node notices that members are away, or back.
const NOTICED: Duration = Duration::from_secs(10);

async fn until(what: &str, reached: impl Fn() -> bool) {
    let deadline = Instant::now() + NOTICED;
    while !reached() {
        assert!(Instant::now() < deadline, "not within {NOTICED:?}: {what}");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
}

/// Two of four members crash. `leader`: whether the leader is one of them.
async fn half_is_away(world: Arc<World>, leader: bool) {
    begin(&world).await;
    let leads = world.leader().unwrap();
    let mut ids = world.ids();
    ids.sort_by_key(|id| (*id == leads) != leader);
    let (gone, left) = ids.split_at(2);
    world.crash(gone, false).await;
    for id in left {
        let core = world.core(*id).unwrap();
        let lost = || core.status().quorum.is_some_and(|quorum| quorum.is_lost());
        until("the quorum is lost", lost).await;
        let status = core.status();
        assert_eq!(status.leader, None, "nobody leads");
        let quorum = status.quorum.unwrap();
        assert_eq!((quorum.answering, quorum.members, quorum.needed), (2, 4, 3));
        let began = Instant::now();
        let entry = world.ledger.evidence(*id, 1);
        let answers = core.submit(vec![entry], v1::WaitFor::Committed).await;
        assert_eq!(answers, [Err(SubmitRejected::NoQuorum(quorum))]);
        assert_eq!(began.elapsed(), Duration::ZERO, "answered at once");
    }
    world.start(gone[0]).await.unwrap();
    let core = world.core(left[0]).unwrap();
    let entry = world.ledger.evidence(left[0], 2);
    let recorded = async {
        while core
            .submit(vec![entry.clone()], v1::WaitFor::Committed)
            .await
            != [Ok(())]
        {
            tokio::time::sleep(Duration::from_millis(100)).await;
        }
    };
    let recorded = tokio::time::timeout(NOTICED, recorded).await;
    assert!(recorded.is_ok(), "enough members are back");
}

#[test]
fn entries_are_rejected_at_once_while_too_few_members_run() {
    logs();
    for seed in 0..4 {
        for leader in [true, false] {
            simulate(seed, Setup::FOUR, |world| half_is_away(world, leader));
        }
    }
}

#[test]
fn a_node_that_was_away_says_so_until_it_has_caught_up() {
    logs();
    for seed in 0..4 {
        simulate(seed, Setup::FOUR, |world| async move {
            let id = away(&world, &Oracle::default()).await;
            let leader = world.core(world.leader().unwrap()).unwrap();
            let recorded = leader.status().applied_height;
            world.start(id).await.unwrap();
            let core = world.core(id).unwrap();
            let before = core.status();
            assert_eq!(before.lag, Lag::Unknown);
            assert!(before.applied_height < recorded, "it lacks nothing");
            let mut lag = core.lag();
            let caught_up = tokio::time::timeout(NOTICED, lag.wait_for(|lag| *lag == Lag::None));
            assert!(caught_up.await.is_ok(), "it does not catch up");
            let applied = core.status().applied_height;
            assert!(applied >= recorded, "{applied} of {recorded} blocks");
        });
    }
}
