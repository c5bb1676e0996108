//! docs/tutorial.md, and the examples of the API reference, which use the tutorial's ledger.

use super::shell::{Checkout, blocks};

/// grpcurl is not in Debian 12. `tools/test` says so where it is missing.
const WITHOUT_GRPCURL: &str =
    "command -v grpcurl || grpcurl() { echo 'SKIPPED: grpcurl is missing'; }\n";

#[test]
fn the_tutorial_and_the_example_of_every_method_run_as_printed() {
    let (mut steps, examples) = (blocks("docs/tutorial.md"), blocks("docs/reference/api.md"));
    assert!(examples.len() > 30);
    let stop = steps.pop().unwrap();
    let script = [&steps.concat(), WITHOUT_GRPCURL, &examples.concat(), &stop].concat();
    let output = Checkout::new().run(&script);
    let mut rest = output.as_str();
    for expected in [
        "signed it as author",
        "exit code 10",
        "exit code 3",
        "stopped",
        "Three bicycles",
        "is deleted",
    ] {
        let found = rest.split_once(expected);
        (_, rest) = found.unwrap_or_else(|| panic!("no \"{expected}\" at its place in:\n{output}"));
    }
}
