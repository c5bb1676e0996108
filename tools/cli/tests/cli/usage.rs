//! Help texts, exit codes, and errors for incomplete command lines.

use serde_json::Value;

use crate::command::{cairn, fails, stdout_of};
use crate::fake::dead_url;

const NOUNS: [&str; 11] = [
    "key",
    "genesis",
    "entry",
    "lottery",
    "code",
    "pass",
    "trust",
    "evidence",
    "proof",
    "checkpoint",
    "audit",
];

#[test]
fn help_lists_the_exit_codes_and_every_noun_shows_an_example() {
    let output = cairn(&["--help"]).assert().success();
    let help = stdout_of(&output);
    for code in [
        "0  success",
        "1  failed",
        "2  ",
        "3  not found",
        "4  the gate rejected",
        "10  ",
        "11  ",
        "12  a fork",
    ] {
        assert!(help.contains(code), "{code}");
    }
    for noun in NOUNS {
        assert!(help.contains(noun), "{noun}");
        let output = cairn(&[noun, "--help"]).assert().success();
        let help = stdout_of(&output);
        assert!(help.contains("Example:\n  cairn "), "{noun}");
    }
}

#[test]
fn an_invalid_command_line_is_exit_2() {
    let id = "5c".repeat(32);
    for args in [
        &["lottery"][..],
        &["key", "new"],
        &["key", "new", "--purpose", "other", "--out", "x"],
        &["checkpoint", "show", "--chain-id", "5c"],
        &["checkpoint", "show", "--chain-id", &id, "--timeout", "0"],
        &["checkpoint", "show", "--chain-id", &id, "--node", "no url"],
        &["checkpoint", "compare", "--chain-id", &id],
        &["entry", "get", "neither", "--chain-id", &id],
        &["evidence", "show", "--chain-id", &id],
        &["proof", "verify", "x", "--salt", &id, "--chain-id", &id],
    ] {
        fails(args, 2);
    }
}

#[test]
fn commands_require_a_pinned_ledger_and_explain_how_to_pin_it() {
    for args in [
        &["checkpoint", "show"][..],
        &["entry", "list"],
        &["proof", "verify", "x"],
        &["audit", "replay"],
    ] {
        let stderr = fails(args, 2);
        assert!(stderr.contains("--chain-id HEX"), "{stderr}");
        assert!(stderr.contains("--genesis FILE"), "{stderr}");
    }
}

#[test]
fn a_node_that_does_not_answer_is_named_in_time() {
    let (id, node) = ("5c".repeat(32), dead_url());
    let args = [
        "checkpoint",
        "show",
        "--chain-id",
        &id,
        "--node",
        &node,
        "--timeout",
        "1",
    ];
    let stderr = fails(&args, 1);
    assert!(stderr.contains(&node), "{stderr}");
    assert!(stderr.contains("within 1 s"), "{stderr}");
}

#[test]
fn without_an_answer_the_state_of_the_ledger_is_unknown() {
    let (id, node) = ("5c".repeat(32), dead_url());
    let mut cairn = cairn(&["member", "status", "--chain-id", &id, "--node", &node]);
    let assert = cairn
        .args(["--timeout", "1", "-o", "json"])
        .assert()
        .code(1);
    let status: Value = serde_json::from_slice(&assert.get_output().stdout).unwrap();
    assert_eq!(status["healthy"], false);
    assert_eq!(status["ledger"], Value::Null);
    assert_eq!(status["nodes"][0]["state"], "no answer");
    assert!(status["nodes"][0]["error"].is_string());
}

#[test]
fn failures_are_json_where_results_would_be() {
    let stderr = fails(&["checkpoint", "show", "-o", "json"], 2);
    let failure: Value = serde_json::from_str(&stderr).unwrap();
    assert_eq!(failure["error"]["reason"], "USAGE");
    assert!(failure["error"]["message"].is_string());
}
