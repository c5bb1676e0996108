//! Tests with members that need log entries that the others have purged. They install a snapshot,
//! completely or not at all, and reject altered ones.

use cairn_sim::logs;
use cairn_sim::run::simulate;
use cairn_sim::scenarios::catch_up::{
    altered, behind_the_purge, checks_for_ever, copy_gone, interrupted, unwanted,
};
use cairn_sim::scenarios::liars::conflicting_copy;
use cairn_sim::world::Setup;

#[test]
fn a_member_behind_the_purge_catches_up_from_a_copy_while_writes_go_on() {
    logs();
    simulate(11, Setup::FOUR, behind_the_purge).0.unwrap();
}

#[test]
fn a_member_whose_copy_is_gone_after_an_install_makes_another_from_its_state() {
    logs();
    simulate(12, Setup::FOUR, copy_gone).0.unwrap();
}

#[test]
fn no_copy_is_taken_that_does_not_fit_stalls_or_comes_from_who_does_not_lead() {
    logs();
    simulate(15, Setup::FOUR, unwanted).0.unwrap();
}

#[test]
fn a_receiver_that_never_ends_its_check_is_given_up() {
    logs();
    let offers = simulate(16, Setup::FOUR, checks_for_ever).0;
    assert!(offers > 1, "{offers} copies were offered");
}

#[test]
fn a_copy_that_was_altered_on_its_way_is_never_believed() {
    logs();
    simulate(13, Setup::FOUR, altered).0.unwrap();
}

#[test]
fn a_copy_that_contradicts_what_a_member_signed_stops_it() {
    logs();
    let acknowledged = simulate(14, Setup::FOUR, conflicting_copy).0.unwrap();
    assert!(acknowledged > 0);
}

mod slow {
    use super::*;

    /// Bugs 9 and 10: after an interruption at any time, either the old or the new state is in use.
    #[test]
    fn an_install_that_is_interrupted_leaves_the_old_state_or_the_new_one() {
        logs();
        let (mut before, mut after) = (0, 0);
        for moment in 0..32 {
            let scenario = |world| interrupted(world, moment);
            match simulate(100 + moment, Setup::FOUR, scenario).0.unwrap() {
                true => after += 1,
                false => before += 1,
            }
        }
        println!("interrupted before the new state was there: {before}, after: {after}");
        assert!(
            before > 0 && after > 0,
            "both sides of the instant were hit"
        );
    }
}
