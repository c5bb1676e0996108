//! The benchmark, short: it runs from the peak to the last row. What it measures fails no test.
#![allow(missing_docs, clippy::unwrap_used)]

use std::process::Command;

#[test]
fn a_node_is_asked_for_more_than_it_can_do_and_all_groups_are_counted() {
    let data = tempfile::tempdir().unwrap();
    let output = Command::new(env!("CARGO_BIN_EXE_cairn-testnet"))
        .arg("--data")
        .arg(data.path())
        .args(["bench", "--seconds", "1", "--times", "2"])
        .args(["--connections", "100"])
        .output()
        .unwrap();
    let said = [output.stdout, output.stderr].concat();
    let said = String::from_utf8_lossy(&said);
    assert!(output.status.success(), "{said}");
    for row in [
        "an echo,",
        "the node,",
        "2 × the peak: citizens",
        "gates",
        "the operator",
    ] {
        assert!(
            said.lines().any(|line| line.starts_with(row)),
            "{row}: {said}"
        );
    }
}
