//! Tests with forged messages of a member, or of a thief of its key: they may delay others, but
//! never stop them.

use std::time::Duration;

use cairn_sim::logs;
use cairn_sim::run::simulate;
use cairn_sim::scenarios::forged::{
    fallen_commit, last_terms, only_voter, restless, silenced_leader,
};
use cairn_sim::scenarios::liars::leader_behind;
use cairn_sim::world::Setup;

#[test]
fn a_term_near_the_last_one_is_believed_on_no_lane_and_in_no_answer() {
    logs();
    simulate(21, Setup::FOUR, last_terms).0.unwrap();
}

fn raise_terms(members: u64, in_turn: bool) {
    logs();
    // Longer than the two minutes after which a delay is a violation.
    let minutes = std::env::var_os("CAIRN_TEST_FULL").map_or(3, |_| 15);
    let scenario = |world| restless(world, in_turn, Duration::from_mins(minutes));
    let setup = Setup {
        members,
        ..Setup::FOUR
    };
    let recorded = simulate(25, setup, scenario).0.unwrap();
    println!("{recorded} entries in {minutes} minutes");
}

#[test]
fn what_is_committed_never_falls_back() {
    logs();
    simulate(26, Setup::FOUR, fallen_commit).0.unwrap();
}

#[test]
fn a_follower_that_speaks_in_its_leaders_term_silences_nobody() {
    logs();
    simulate(22, Setup::FOUR, silenced_leader).0.unwrap();
}

#[test]
fn a_leader_that_makes_itself_the_only_voter_and_leaves_is_replaced() {
    logs();
    simulate(23, Setup::FOUR, only_voter).0.unwrap();
}

#[test]
fn a_leader_whose_clock_is_far_behind_records_nothing_by_a_false_time() {
    logs();
    simulate(24, Setup::FOUR, leader_behind).0.unwrap();
}

mod slow {
    use super::*;

    #[test]
    fn a_member_that_keeps_raising_the_term_only_delays() {
        raise_terms(4, false);
    }

    #[test]
    fn a_member_that_keeps_raising_the_term_of_each_in_turn_only_delays() {
        raise_terms(4, true);
    }

    #[test]
    fn a_member_that_keeps_raising_the_term_of_six_others_only_delays() {
        raise_terms(7, true);
    }
}
