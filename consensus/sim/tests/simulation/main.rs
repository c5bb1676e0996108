//! The simulations of every test run: some seeds of each scenario, one seed twice, and planted bugs
//! that must be caught. The `sim` binary runs campaigns with many seeds.

#![allow(clippy::print_stdout, clippy::unwrap_used, missing_docs)]

mod cancelled;
mod catch_up;
mod clocks;
mod dates;
mod erasures;
mod forged;
mod lost_disk;
mod lotteries;
mod omission;
mod outage;
mod planted;
mod repair;
mod resume;
mod rollback;
mod self_repair;
mod slow;
mod status;
mod stops;
mod submissions;
mod unfit;

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use cairn_consensus::Lane;
use cairn_sim::campaign::{self, What};
use cairn_sim::network::Delivery;
use cairn_sim::run::simulate;
use cairn_sim::scenarios::Scenario;
use cairn_sim::scenarios::catch_up::behind_the_purge;
use cairn_sim::scenarios::flapping::flapping;
use cairn_sim::world::{Setup, World};
use cairn_sim::{lies, logs};

/// The seeds of every test run. A seed that has shown a fault of the product gets a test of its own.
const SEEDS: std::ops::Range<u64> = 0..8;

/// The seeds that the environment asks for, or else `default`.
fn seeds_or(default: std::ops::Range<u64>) -> Vec<u64> {
    let number = |name| std::env::var(name).ok()?.parse::<u64>().ok();
    if let Some(seed) = number("CAIRN_SIM_SEED") {
        return vec![seed];
    }
    match number("CAIRN_SIM_SEEDS") {
        Some(count) => (0..count).collect(),
        None => default.collect(),
    }
}

#[test]
fn a_simulation_frees_its_nodes_so_that_a_campaign_does_not_fill_the_memory() {
    let (shared, _) = simulate(1, Setup::THREE, |world| async move {
        world.start_all().await;
        let held = world.clone();
        world.network.tamper_messages(Arc::new(move |_, _, _, _| {
            let _ = &held;
            Delivery::Unchanged
        }));
        // The world and the disks of every node refer to this flag.
        Arc::downgrade(&world.tamper.unflagged)
    });
    assert_eq!(shared.strong_count(), 0, "the world or a node has leaked");
}

#[test]
fn a_line_that_flaps_unseats_no_leader_that_others_hear() {
    logs();
    for members in 3..=5 {
        let setup = Setup {
            members,
            ..Setup::FOUR
        };
        simulate(31, setup, flapping).0.unwrap();
    }
}

#[test]
fn whatever_happens_the_invariants_hold() {
    holds_for_all_seeds(Scenario::Storm);
}

/// The messages of a lying member must have the format of real ones.
#[test]
fn a_liar_speaks_as_members_do() {
    let lanes = Arc::new(Mutex::new(BTreeSet::new()));
    let seen = lanes.clone();
    let scenario = |world: Arc<World>| async move {
        world
            .network
            .tamper_messages(Arc::new(move |_, _, lane, request| {
                let understood = lies::is_understood(lane, request);
                assert_ne!(understood, Some(false), "{lane:?} {request:?}");
                if understood.is_some() {
                    seen.lock().unwrap().insert(lane);
                }
                Delivery::Unchanged
            }));
        behind_the_purge(world).await
    };
    simulate(1, Setup::FOUR, scenario).0.unwrap();
    let all = [Lane::Control, Lane::Append, Lane::Snapshot];
    assert_eq!(*lanes.lock().unwrap(), all.into());
}

#[test]
fn a_member_that_says_anything_gets_nothing_and_ends_nothing() {
    holds_for_all_seeds(Scenario::LyingMember);
}

fn holds_for_all_seeds(scenario: Scenario) {
    logs();
    let what = What {
        scenario: Some(scenario),
        ..What::default()
    };
    for seed in seeds_or(SEEDS) {
        if let Err(violation) = campaign::one(seed, what).outcome {
            panic!("{violation}\nreplay: {}", campaign::replay(seed, what));
        }
    }
}

#[test]
fn one_seed_run_twice_is_one_trace() {
    logs();
    let run = || campaign::one(1, What::default()).hash;
    assert_eq!(run(), run());
}
