//! Tests in which members change while nodes crash. At the end, all nodes must have the same Raft
//! configuration, and certificates of the new members.

use cairn_proto::v1;
use cairn_sim::logs;
use cairn_sim::network::Delivery;
use cairn_sim::raft_frames::Kind;
use cairn_sim::run::simulate;
use cairn_sim::scenarios::lost::scenario as lost;
use cairn_sim::scenarios::members::{away, scenario};
use cairn_sim::scenarios::newcomer::by_copy;
use cairn_sim::scenarios::reconfigure;
use cairn_sim::storm::begin;
use cairn_sim::world::Setup;

use crate::rollback::{pause, record, run_with, watch};

#[test]
fn a_change_of_members_ends_in_the_same_place_whatever_crashes() {
    logs();
    let mut failed = Vec::new();
    for seed in crate::seeds_or(crate::SEEDS) {
        let (outcome, hash) = simulate(seed, Setup::FOUR, scenario);
        match outcome {
            Ok(()) => println!("seed {seed}: trace {hash}"),
            Err(violation) => {
                println!("seed {seed}: {violation}");
                failed.push(seed);
            }
        }
    }
    assert!(failed.is_empty(), "violations with the seeds {failed:?}");
}

#[test]
fn a_node_that_was_away_follows_the_members() {
    logs();
    for seed in 0..2 {
        let (outcome, _) = simulate(seed, Setup::FOUR, away);
        outcome.unwrap_or_else(|violation| panic!("seed {seed}: {violation}"));
    }
}

#[test]
fn a_member_that_needs_a_copy_across_a_change_of_members_ends_where_all_are() {
    logs();
    for seed in 0..4 {
        let (outcome, _) = simulate(seed, Setup::FOUR, by_copy);
        outcome.unwrap_or_else(|violation| panic!("seed {seed}: {violation}"));
    }
}

#[test]
fn others_go_on_from_what_one_disk_has_while_their_power_fails() {
    logs();
    for seed in 0..3 {
        let (outcome, _) = simulate(seed, Setup::FOUR, lost);
        outcome.unwrap_or_else(|violation| panic!("seed {seed}: {violation}"));
    }
}

#[test]
fn no_change_of_members_that_the_leader_accepts_stops_the_ledger() {
    logs();
    for seed in 0..12 {
        let (outcome, _) = simulate(seed, Setup::FOUR, reconfigure::scenario);
        outcome.unwrap_or_else(|violation| panic!("seed {seed}: {violation}"));
    }
}

#[test]
fn a_change_that_replaces_the_leader_is_not_refused_by_the_next_one() {
    logs();
    for seed in 0..6 {
        let (outcome, _) = simulate(seed, Setup::FOUR, reconfigure::replace_leader);
        outcome.unwrap_or_else(|violation| panic!("seed {seed}: {violation}"));
    }
}

#[test]
fn a_change_that_prevents_a_recovery_needs_new_answers() {
    run_with(1, Setup::THREE, |world| async move {
        begin(&world).await;
        record(&world, 1).await;
        let mut next = world.ledger.chain.members.clone();
        next.epoch = 1;
        next.members.push(world.ledger.newcomer(4));
        let (core, change) = (
            world.core(1).unwrap(),
            world.ledger.change(&next, &[1, 2, 3]),
        );
        // Its connections stay open.
        watch(&world, |from, to, _| {
            if from == 3 || to == 3 {
                Delivery::Lost
            } else {
                Delivery::Unchanged
            }
        });
        assert!(
            core.submit(vec![change.clone()], v1::WaitFor::Committed)
                .await[0]
                .is_err()
        );
        world.network.honest();
        pause().await;
        assert_eq!(core.epochs().borrow().newest().epoch, 0);
        world.network.observer.members_change();
        assert_eq!(
            core.submit(vec![change], v1::WaitFor::Committed).await,
            [Ok(())]
        );
    });
}

#[test]
fn a_leader_that_missed_the_last_cosignature_of_a_replaced_key_goes_on() {
    run_with(1, Setup::THREE, |world| async move {
        begin(&world).await;
        record(&world, 1).await;
        let (mut next, new) = (world.ledger.chain.members.clone(), world.ledger.newcomer(9));
        (
            next.epoch,
            next.members[2].cosign_key,
            next.members[2].peer_id,
        ) = (1, new.cosign_key, new.peer_id);
        watch(&world, |from, to, kind| {
            if matches!((from, to, kind), (1, 3, Kind::Cosignature) | (3, 1, _)) {
                Delivery::Lost
            } else {
                Delivery::Unchanged
            }
        });
        let change = vec![world.ledger.change(&next, &[1, 2, 3])];
        world
            .core(1)
            .unwrap()
            .submit(change, v1::WaitFor::Committed)
            .await;
        world
            .core(2)
            .unwrap()
            .epochs()
            .wait_for(|it| it.newest().epoch == 1)
            .await
            .unwrap();
        world.kill(&[3]).await;
        // After a restart, member 2 has no single cosignatures to relay.
        world.kill(&[2]).await;
        world.start(2).await.unwrap();
        world.network.honest();
        world.set_keys(3, 9);
        world.start(3).await.unwrap();
        record(&world, 1).await;
    });
}
