//! The scenarios of lotteries and codes, from keys to the last check.

use cairn_testnet::{ShiftedClock, TestFolder};

use crate::{is_full, printed, testnet_command};

fn scenario(name: &str) {
    let data = TestFolder::new().unwrap();
    let mut command = testnet_command(data.path(), &["scenario", name]);
    if !is_full() {
        let clock = ShiftedClock::create(&data.path().join("clock")).unwrap();
        command.envs(clock.variables());
    }
    let output = command.output().unwrap();
    assert!(output.status.success(), "{}", printed(&output));
}

#[test]
fn a_city_recognises_another_as_far_as_its_policy_says() {
    scenario("cities");
}

mod cluster {
    use super::*;

    #[test]
    fn codes_turned_red_on_a_pretext_are_counted_rejected_next_door_and_corrected() {
        scenario("henan");
    }
}

/// These check that no data are lost, so they get no second attempt.
mod faults {
    use super::*;

    #[test]
    fn a_field_teams_journal_outlives_a_power_cut_and_counts_once() {
        scenario("field");
    }

    #[test]
    fn a_ledger_of_one_disk_goes_on_with_other_nodes() {
        scenario("lost");
    }
}

mod long {
    use super::*;

    #[test]
    fn nodes_are_replaced_by_newer_ones_and_rules_change_while_documents_are_recorded() {
        scenario("upgrade");
    }
}

mod extended {
    use super::*;

    /// Guarded by `who_voids_after_the_draw_leaves_the_ranking_for_all_to_see`.
    #[test]
    fn a_voided_attempt_stays_to_be_seen_and_the_next_one_counts() {
        scenario("voided");
    }

    /// Guarded by `who_withholds_the_last_contribution_is_absent_and_the_round_does_not_move`.
    #[test]
    fn who_does_not_come_is_listed_and_holds_up_a_closed_lottery_only() {
        scenario("absent");
    }

    /// Guarded by `the_leader_certifies_a_close_with_two_blocks_of_its_own`.
    #[test]
    fn a_draw_for_which_nobody_waited_is_made_later() {
        scenario("unattended");
    }

    /// Guarded by `seven_days_in_a_row_release_a_code_by_rule`.
    #[test]
    fn a_district_is_released_by_check_ins_on_two_days() {
        scenario("district");
    }

    /// Guarded by `a_pass_goes_from_a_node_through_a_gate_with_no_network`.
    #[test]
    fn a_gate_judges_passes_while_every_node_is_down() {
        scenario("gate");
    }

    /// Guarded by `replicas_answer_like_members_through_writes_kills_and_a_change_of_members`.
    #[test]
    fn phones_see_an_order_given_in_a_surge_in_which_a_replica_is_killed() {
        scenario("xian");
    }

    /// Guarded by `a_housing_draw_is_computed_again_with_its_corrections_and_choices`.
    #[test]
    fn every_flat_has_one_family_and_every_family_can_check_its_way() {
        scenario("housing");
    }

    /// Guarded by `the_same_seed_gives_the_same_draw_even_if_the_leader_is_killed`.
    #[test]
    fn a_hundred_thousand_applicants_are_drawn_and_each_can_check() {
        scenario("draw");
    }

    /// Guarded by `of_two_counters_with_one_key_only_that_whose_entry_was_certified_hands_over`.
    #[test]
    fn vouchers_are_drawn_in_two_tiers_and_redeemed_once() {
        scenario("vouchers");
    }
}
