//! From edition 9 on, the genesis alone does not say who the granters are. So only `Granters::of` reads them there.

use super::layers::without_tests;
use super::{crates, read, root, rust_files};

/// That function, and what makes, checks or shows a genesis.
const READERS: [&str; 4] = [
    "ledger/src/apps/health_codes/code/granters.rs",
    "ledger/src/engine/genesis",
    "clients/admin/src/genesis",
    "tools/cli/src/commands/genesis",
];

/// Whether a source does more with the field than to set it, or to ask if a ledger has granters at all.
fn reads_granters(source: &str) -> bool {
    let source: String = source.split_whitespace().collect();
    let is_harmless = |rest: &str| {
        [":Some(", "=Some(", "=None", ".is_some()", ".is_none()"]
            .iter()
            .any(|harmless| rest.starts_with(harmless))
    };
    !source.split("mandate_policy").skip(1).all(is_harmless)
}

#[test]
fn only_one_function_reads_the_granters_of_a_genesis() {
    assert!(reads_granters("genesis\n  .mandate_policy\n  .as_ref()"));
    assert!(reads_granters("let Genesis { mandate_policy, .. } = it;"));
    assert!(!reads_granters("genesis.mandate_policy.is_none()"));
    assert!(reads_granters(&read(READERS[0])));
    // The testnet has expectations of its own, and `proto` declares the field.
    let mut crates = crates();
    crates.retain(|krate| !krate.starts_with("testnet") && !krate.starts_with("proto"));
    for file in crates.iter().flat_map(|krate| rust_files(krate, "src")) {
        let path = file.strip_prefix(root()).unwrap();
        let is_test = path
            .iter()
            .any(|part| part == "tests" || part == "tests.rs");
        if !is_test && !READERS.iter().any(|reader| path.starts_with(reader)) {
            let reads = reads_granters(&without_tests(&read(path)));
            assert!(!reads, "{path:?}: ask Granters::of of cairn-ledger");
        }
    }
}
