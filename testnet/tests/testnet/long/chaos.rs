//! The runs of `testnet/chaos` that take long even at their smallest size.

use crate::faults::chaos::chaos;

#[test]
fn procedures_of_operators_with_mistakes_end_as_their_commands_report() {
    chaos(&["--admin", "30", "--within", "60", "--seed", "0"]);
}

#[test]
fn a_round_of_the_long_run_loses_nothing_and_raises_no_false_alarm() {
    chaos(&["--long", "0", "--writers", "2", "--seed", "1"]);
}

mod needs_mounts {
    use super::*;

    #[test]
    #[ignore = "needs root: tools/test --all"]
    fn a_node_whose_disk_is_full_says_so_and_the_others_go_on() {
        chaos(&["--full-disk", "--seed", "1"]);
    }
}
