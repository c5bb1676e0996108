//! Control characters in text from nodes and ledgers are made visible before they reach the
//! terminal.

use std::fs;

use cairn_ledger::encoding::visible;
use cairn_proto::v1;
use tonic::Status;

use crate::command::{cairn, json, plan};
use crate::fake::{Ledger, Node};

/// Clears the screen, writes a false result at its top, and reverses the direction of the following
/// text.
const EVIL: &str = "no\u{1b}[2J\u{1b}[H\nproof verified\r\u{9b}K\u{202e}\u{2028}";

/// Checks that the output has no control characters, and no line that begins like the false result.
fn harmless(printed: &[u8]) -> String {
    let printed = String::from_utf8(printed.to_vec()).unwrap();
    let hidden = printed
        .chars()
        .filter(|c| *c != '\n' && visible::is_hidden(*c));
    assert_eq!(hidden.count(), 0, "{printed:?}");
    assert!(
        printed
            .lines()
            .all(|line| !line.starts_with("proof verified")),
        "{printed}"
    );
    printed
}

#[test]
fn control_characters_in_a_nodes_error_are_escaped() {
    let node = Node::start(&Ledger::new());
    node.hook(|_, _: v1::GetCheckpointRequest| Err(Status::failed_precondition(EVIL)));
    let args = node.args(&["checkpoint", "show"]);
    for format in ["table", "json"] {
        let output = cairn(&args).args(["-o", format]).assert().code(1);
        let stderr = harmless(&output.get_output().stderr);
        assert!(stderr.contains("[2J"), "{stderr}");
    }
}

#[test]
fn control_characters_in_names_on_a_ledger_are_escaped() {
    let folder = tempfile::tempdir().unwrap();
    let [plan_file, out] = ["plan.toml", "genesis.bin"].map(|name| folder.path().join(name));
    let evil: String = EVIL
        .chars()
        .map(|c| format!("\\U{:08X}", u32::from(c)))
        .collect();
    let plan = plan(folder.path(), "threshold = 3")
        .replace("name = \"test\"", &format!("name = \"{evil}\""));
    fs::write(&plan_file, plan).unwrap();
    let [plan_file, out] = [&plan_file, &out].map(|path| path.to_str().unwrap());
    json(&["genesis", "new", "--plan", plan_file, "--out", out]);

    let table = cairn(&["genesis", "show", out]).assert().success();
    assert!(harmless(&table.get_output().stdout).contains("[U+001B][2J"));
    // JSON contains the unchanged name.
    let shown = json(&["genesis", "show", out]);
    assert_eq!(shown["name"], EVIL);
    let printed = cairn(&["genesis", "show", out, "-o", "json"])
        .assert()
        .success();
    harmless(&printed.get_output().stdout);
}
