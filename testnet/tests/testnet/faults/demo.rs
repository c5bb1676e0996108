//! The demo, small: the programs as they are, from keys to the last check.

use std::path::Path;

use cairn_testnet::{TestFolder, test_command};

use crate::{printed, testnet};

/// Runs the demo, checks what a new user reads, and returns `demo.json`.
fn demo(data: &Path, options: &[&str]) -> serde_json::Value {
    let small = [
        "demo",
        "--applicants",
        "400",
        "--winners",
        "60",
        "--busy-machine",
    ];
    let output = testnet(data, &[&small, options].concat());
    let text = printed(&output);
    assert!(output.status.success(), "{text}");
    let report = std::fs::read(data.join("demo/demo.json")).unwrap();
    let report: serde_json::Value = serde_json::from_slice(&report).unwrap();

    assert!(
        output.stderr.is_empty(),
        "progress without a terminal: {text}"
    );
    assert_eq!(
        text.contains("goal"),
        options.contains(&"--benchmark"),
        "{text}"
    );
    let (steps, lines) = (
        report["steps"].as_array().unwrap(),
        text.split("\n\n").nth(1).unwrap(),
    );
    assert_eq!(lines.lines().count(), steps.len(), "{text}");

    let (_, next) = text.split_once("Try next:\n").unwrap();
    let commands: Vec<&str> = next
        .lines()
        .filter(|line| !line.starts_with("  #"))
        .collect();
    assert_eq!(commands.len(), 3, "{text}");
    // The last one is the demo itself.
    for command in &commands[..2] {
        let output = test_command("sh").args(["-c", command]).output().unwrap();
        assert!(output.status.success(), "{command}: {}", printed(&output));
    }
    report
}

#[test]
fn the_same_seed_gives_the_same_draw_even_if_the_leader_is_killed() {
    let folder = TestFolder::new().unwrap();
    let [first, second] = ["with space", "second"].map(|name| folder.path().join(name));
    let a = demo(&first, &["--seed", "seven"]);
    let b = demo(
        &second,
        &["--seed", "seven", "--kill-leader", "--benchmark"],
    );
    for key in ["chain_id", "lottery_id", "lottery_seed", "ranking_root"] {
        assert_eq!(a[key], b[key], "{key}");
        assert_eq!(a[key].as_str().unwrap().len(), 64, "{key}");
    }
    assert_eq!(b["crash"]["all_found"], true);
    assert!(b["crash"]["acknowledged_entries"].as_u64().unwrap() > 10);
}
