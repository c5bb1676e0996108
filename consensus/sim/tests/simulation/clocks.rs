//! Tests that writes continue after wrong clocks were corrected.

use cairn_sim::logs;
use cairn_sim::run::simulate;
use cairn_sim::scenarios::clocks::{Case, corrected};
use cairn_sim::world::Setup;

const HOUR_MS: i64 = 3_600_000;

const TWO_OF_FOUR: Case = Case {
    skewed: 2,
    by_ms: 8 * HOUR_MS,
    one_down: false,
    restarted: false,
};

fn run(cases: &[Case]) {
    logs();
    for case in cases {
        let took = simulate(41, Setup::FOUR, |world| corrected(world, *case)).0;
        println!("{case:?}: certified again after {:?}", took.unwrap());
    }
}

#[test]
fn writes_go_on_when_the_clocks_of_half_of_the_members_are_corrected() {
    let by = |by_ms| Case {
        by_ms,
        ..TWO_OF_FOUR
    };
    run(&[8 * HOUR_MS, -HOUR_MS].map(by));
}

#[test]
fn a_leaders_clock_alone_holds_up_nothing_while_a_member_is_down() {
    run(&[Case {
        skewed: 1,
        one_down: true,
        ..TWO_OF_FOUR
    }]);
}

#[test]
fn nor_does_a_restart_while_clocks_are_wrong() {
    run(&[Case {
        restarted: true,
        ..TWO_OF_FOUR
    }]);
}

/// Nobody can notice this case. Ledger time goes ahead with the clocks, and then waits for real
/// time.
#[test]
fn writes_go_on_when_all_clocks_were_ahead() {
    run(&[Case {
        skewed: 4,
        ..TWO_OF_FOUR
    }]);
}
