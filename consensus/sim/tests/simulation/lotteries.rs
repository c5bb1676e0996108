//! Tests of the blocks that a leader proposes for a lottery while nobody submits an entry.

use std::sync::Arc;
use std::time::Duration;

use cairn_ledger::apps::lottery::{CONTRIBUTING_NAMESPACE, prove};
use cairn_ledger::data::admission::Admitted;
use cairn_ledger::data::map;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_sim::logs;
use cairn_sim::lottery::{MARGIN_MS, WINDOW_MS};
use cairn_sim::run::simulate;
use cairn_sim::storm::begin;
use cairn_sim::world::{Setup, World};

async fn pass(ms: u64) {
    tokio::time::sleep(Duration::from_millis(ms)).await;
}

/// The certified height on a running node, and the lottery's state there.
fn certified(world: &World, id: &Hash) -> (u64, v1::LotteryState) {
    let view = world.running()[0].1.view().unwrap();
    (view.height(), prove::lottery(&*view, id).unwrap().unwrap())
}

async fn record(world: &World, entry: Admitted) {
    let core = world.core(world.leader().unwrap()).unwrap();
    let answers = core.submit(vec![entry], v1::WaitFor::Committed).await;
    assert_eq!(answers, [Ok(())]);
    pass(1_000).await;
}

/// Runs `scenario` on a ledger whose lottery has just begun to take contributions.
fn contributing<F: Future<Output = ()>>(edition: u32, scenario: impl Fn(Arc<World>, Hash) -> F) {
    logs();
    let setup = Setup {
        lotteries: Some(edition),
        ..Setup::FOUR
    };
    simulate(edition.into(), setup, |world| async move {
        begin(&world).await;
        let opening = world.ledger.opening();
        let id = opening.id;
        record(&world, opening).await;
        record(&world, world.ledger.roster(&id)).await;
        let freeze = world.ledger.freeze(&id, &certified(&world, &id).1);
        record(&world, freeze).await;
        scenario(world, id).await;
    });
}

#[test]
fn before_edition_5_the_leader_makes_no_blocks_of_its_own() {
    contributing(4, |world, id| async move {
        let (height, _) = certified(&world, &id);
        pass(WINDOW_MS + MARGIN_MS).await;
        assert_eq!(certified(&world, &id).0, height);
    });
}

#[test]
fn the_leader_certifies_a_close_with_two_blocks_of_its_own() {
    contributing(5, |world, id| async move {
        let (height, lottery) = certified(&world, &id);
        pass(lottery.contributions_close_ms - world.now_ms() - 100).await;
        assert_eq!(certified(&world, &id).0, height, "a block before the close");
        pass(600).await;
        let (after, closed) = certified(&world, &id);
        assert!(closed.close_certified && closed.postponements.is_empty());
        assert_eq!(after, height + 2);
        pass(2 * MARGIN_MS).await;
        assert_eq!(certified(&world, &id).0, after, "a block after the close");
    });
}

#[test]
fn the_next_leader_certifies_a_close_if_the_first_one_fails_just_before() {
    contributing(5, |world, id| async move {
        let close_ms = certified(&world, &id).1.contributions_close_ms;
        pass(close_ms - world.now_ms() - 10).await;
        world.crash(&[world.leader().unwrap()], false).await;
        pass(MARGIN_MS).await;
        assert!(certified(&world, &id).1.close_certified);
    });
}

#[test]
fn a_close_that_all_nodes_slept_through_is_shown_as_missed_and_blocks_end() {
    contributing(5, |world, id| async move {
        world.crash(&world.ids(), false).await;
        pass(WINDOW_MS + MARGIN_MS / 2).await;
        world.start_all().await;
        pass(2 * MARGIN_MS).await;
        let (height, lottery) = certified(&world, &id);
        assert!(!lottery.close_certified);
        let view = world.running()[0].1.view().unwrap();
        let list = map::message::<v1::ContributingLotteries>(&*view, CONTRIBUTING_NAMESPACE, &[]);
        assert!(list.unwrap().unwrap().lottery_ids.is_empty());
        pass(MARGIN_MS).await;
        assert_eq!(certified(&world, &id).0, height);
    });
}
