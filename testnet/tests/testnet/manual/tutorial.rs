//! docs/tutorial.md, and the examples of the API reference, which use the tutorial's ledger.

use super::shell::{Checkout, assert_outputs, blocks};

/// Runs `examples` before the tutorial's last step.
fn run_tutorial(examples: &[String]) {
    let mut steps = blocks("docs/tutorial.md");
    let stop = steps.pop().unwrap();
    let script = [steps.concat(), examples.concat(), stop].concat();
    assert_outputs("tutorial", &Checkout::new().run(&script));
}

mod cluster {
    use super::*;

    #[test]
    fn the_tutorial_runs_as_printed() {
        run_tutorial(&[]);
    }
}

mod needs_grpcurl {
    use super::*;

    #[test]
    #[ignore = "needs grpcurl and curl: tools/test --all"]
    fn the_example_of_every_method_runs_as_printed() {
        let examples = blocks("docs/reference/api.md");
        assert!(examples.len() > 30);
        run_tutorial(&examples);
    }
}
