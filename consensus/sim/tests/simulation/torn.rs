//! Tests with Raft logs that have gaps after a power loss.

use cairn_sim::logs;
use cairn_sim::notes::Mark;
use cairn_sim::planted::Planted;
use cairn_sim::run::{simulate, simulate_noted};
use cairn_sim::scenarios::torn::torn_log;
use cairn_sim::world::Setup;

#[test]
fn a_log_that_a_power_loss_tore_opens_with_everything_that_was_synced() {
    logs();
    let ran = simulate_noted(5, Setup::FOUR, torn_log);
    let acknowledged = ran.answer.unwrap();
    let torn = ran.notes.marks().get(&Mark::LogTornByPowerLoss).copied();
    println!("{acknowledged} acknowledged, torn logs: {torn:?}");
    assert!(acknowledged > 0);
    assert!(torn >= Some(1), "no log was torn: try another seed");
}

#[test]
fn a_node_that_takes_a_torn_log_for_a_damaged_one_is_caught() {
    let setup = Setup {
        planted: Planted::GapsReadAsDamage,
        ..Setup::FOUR
    };
    let caught = simulate(5, setup, torn_log).0;
    println!("caught: {}", caught.expect_err("the checker must see it"));
}
