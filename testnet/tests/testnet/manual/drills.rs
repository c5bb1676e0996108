//! The operators' procedures, run as they are printed. `drill.sh` explains the scripts in `drills/`.

use std::path::Path;
use std::process::Stdio;

use cairn_testnet::{PortBlock, TestFolder, test_command};

use super::shell::{SCRIPTS, assert_outputs};
use crate::printed;

fn drill(name: &str) {
    let folder = TestFolder::new().unwrap();
    let ports = PortBlock::for_test(6).unwrap();
    let programs = Path::new(env!("CARGO_BIN_EXE_cairn-testnet")).parent();
    let output = test_command("bash")
        .arg(format!("{SCRIPTS}/drill.sh"))
        .arg(name)
        .arg(programs.unwrap())
        .arg((ports.nodes[0].grpc.port() - 1).to_string())
        .current_dir(folder.path())
        .stdin(Stdio::null())
        .output()
        .unwrap();
    assert!(output.status.success(), "{}", printed(&output));
    assert_outputs(name, &printed(&output));
}

#[test]
fn a_ledger_is_set_up_backed_up_and_rid_of_erased_bodies() {
    drill("setup");
}

#[test]
fn two_of_three_schedule_an_edition_and_resume() {
    drill("resume");
}

mod extended {
    use super::*;

    /// Guarded by `one_member_is_replaced_while_another_is_down_and_a_mistake_is_taken_back`.
    #[test]
    fn members_and_authors_are_changed() {
        drill("members");
    }

    /// Guarded by `a_rotation_ends_a_stolen_office_key_in_all_roles_and_no_card_brings_it_back`.
    #[test]
    fn stolen_keys_are_replaced() {
        drill("keys");
    }

    /// Guarded by `an_operator_brings_a_member_back_alone_after_a_lost_disk`.
    #[test]
    fn a_damaged_table_is_repaired_and_a_lost_member_is_replaced() {
        drill("disks");
    }
}
