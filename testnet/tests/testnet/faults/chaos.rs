//! Kills, damage, cuts and full disks, a few: the long runs are `testnet/chaos`.

use cairn_testnet::TestFolder;

use crate::{printed, testnet};

pub fn chaos(options: &[&str]) {
    let data = TestFolder::new().unwrap();
    let output = testnet(data.path(), &[&["chaos"], options].concat());
    assert!(output.status.success(), "{}", printed(&output));
}

#[test]
fn what_was_acknowledged_survives_kills_also_of_all_nodes_at_once() {
    chaos(&["--kills", "8", "--failovers", "1", "--seed", "1"]);
}

#[test]
fn a_node_with_damaged_files_says_so_or_answers_the_truth() {
    chaos(&["--damage", "--flips", "15", "--seed", "1"]);
}

#[test]
fn a_node_starts_after_a_power_cut_that_tore_its_log() {
    chaos(&["--torn", "3", "--seed", "1"]);
}

#[test]
fn a_restart_of_each_node_in_turn_costs_no_write_more_than_one_retry() {
    chaos(&["--rolling", "1", "--seed", "1"]);
}

#[test]
fn two_of_three_with_detect_only_get_through_an_outage_and_a_restart() {
    // Every ledger begins with these procedures, however few steps are asked for.
    chaos(&["--admin", "1", "--within", "60", "--seed", "1"]);
}

#[test]
fn a_missing_program_is_reported_before_the_ledger_is_filled() {
    let data = TestFolder::new().unwrap();
    let options = ["chaos", "--grow", "100", "--late-program", "missing"];
    let output = testnet(data.path(), &options);
    let text = printed(&output);
    assert!(!output.status.success(), "{text}");
    assert!(text.contains("cannot find the binary missing"), "{text}");
    assert!(!text.contains("filled/s"), "{text}");
}

mod needs_namespaces {
    use super::*;

    #[test]
    #[ignore = "needs root and nftables: tools/test --all"]
    fn what_was_acknowledged_survives_cut_and_slow_lines() {
        chaos(&["--cuts", "4", "--seed", "1"]);
    }
}
