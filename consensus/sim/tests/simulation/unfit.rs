//! Tests with leaders that cannot lead although followers receive their heartbeats, and with slow
//! links.

use std::time::Duration;

use cairn_sim::logs;
use cairn_sim::run::simulate;
use cairn_sim::scenarios::unfit::{self, Lost};
use cairn_sim::world::Setup;

const SEEDS: std::ops::Range<u64> = 0..4;

const THREE: Setup = Setup {
    members: 3,
    ..Setup::FOUR
};

#[test]
fn a_leader_with_one_follower_of_three_is_replaced() {
    logs();
    for lost in [Lost::Both, Lost::FromLeader, Lost::ToLeader] {
        for seed in SEEDS {
            let ran = simulate(seed, Setup::FOUR, |world| unfit::one_follower(world, lost));
            println!("seed {seed}, {lost:?}: {:?}", ran.0.unwrap());
        }
    }
}

#[test]
fn a_cut_link_among_three_members_that_all_cosign_stops_no_certificate() {
    logs();
    for seed in SEEDS {
        let ran = simulate(seed, THREE, unfit::one_link);
        println!("seed {seed}: {:?}", ran.0.unwrap());
    }
}

#[test]
fn a_round_trip_of_half_a_second_keeps_the_leader_and_writes_go_on() {
    logs();
    for seed in SEEDS {
        let one_way = Duration::from_millis(250);
        let ran = simulate(seed, Setup::FOUR, |world| unfit::slow_links(world, one_way));
        println!("seed {seed}: {:?}", ran.0.unwrap());
    }
}

#[test]
fn a_leader_whose_disk_hangs_is_replaced() {
    logs();
    for seed in SEEDS {
        let ran = simulate(seed, Setup::FOUR, unfit::hung_disk);
        println!("seed {seed}: {:?}", ran.0.unwrap());
    }
}

#[test]
fn disks_that_are_all_slow_replace_leaders_seldom() {
    logs();
    for seed in SEEDS {
        let sync = Duration::from_millis(1_700);
        let ran = simulate(seed, Setup::FOUR, |world| unfit::slow_disks(world, sync));
        let terms = ran.0.unwrap();
        assert!(terms.len() <= 4, "seed {seed}: {terms:?}");
    }
}
