//! Tests in which members change while nodes crash. At the end, all nodes must have the same Raft
//! configuration, and certificates of the new members.

use cairn_sim::logs;
use cairn_sim::run::simulate;
use cairn_sim::scenarios::lost::scenario as lost;
use cairn_sim::scenarios::members::{away, scenario};
use cairn_sim::scenarios::newcomer::by_copy;
use cairn_sim::scenarios::reconfigure;
use cairn_sim::world::Setup;

#[test]
fn a_change_of_members_ends_in_the_same_place_whatever_crashes() {
    logs();
    let mut failed = Vec::new();
    for seed in crate::seeds() {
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
