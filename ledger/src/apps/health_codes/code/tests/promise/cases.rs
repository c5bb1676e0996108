//! Random histories in each edition, and the shortest ones that tell the editions apart.

use std::cell::{Cell, RefCell};

use proptest::test_runner::{Config, RngAlgorithm, TestRng, TestRunner};

use super::*;

/// Asserts that random histories break the promise in each of the `expected` ways, and in no other. It plays at
/// least so many of them, or all with `CAIRN_TEST_FULL`.
fn assert_breaks(edition: u32, is_admitted: bool, expected: &[Broken], least: u32) {
    let config = Config {
        cases: 500,
        max_shrink_iters: 100,
        failure_persistence: None,
        ..Config::default()
    };
    let least = std::env::var_os("CAIRN_TEST_FULL").map_or(least, |_| config.cases);
    let mut runner =
        TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha));
    let (missing, played) = (RefCell::new(expected.to_vec()), Cell::new(0));
    let result = runner.run(&proptest::collection::vec(op(), 30..70), |ops| {
        if played.get() >= least && missing.borrow().is_empty() {
            return Ok(());
        }
        // The codes expire before many orders lapse.
        let world = World::of(edition, is_admitted, 30 * HOUR_MS).play(&ops);
        let other = world.broken.iter().find(|it| !expected.contains(it));
        prop_assert!(other.is_none(), "{:?}", other);
        missing.borrow_mut().retain(|it| !world.broken.contains(it));
        played.set(played.get() + 1);
        Ok(())
    });
    result.unwrap();
    let missing = missing.into_inner();
    assert!(missing.is_empty(), "no history shows {missing:?}");
}

/// What only edition 7 prevents.
const BEFORE_7: [Broken; 4] = [
    Broken::Stricter,
    Broken::Unmandated,
    Broken::Unlogged,
    Broken::Endless,
];

#[test]
fn in_edition_7_no_leader_can_break_the_promise() {
    assert_breaks(7, false, &[], 60);
}

#[test]
fn in_edition_6_check_ins_and_statements_break_it_and_nothing_else() {
    assert_breaks(6, false, &BEFORE_7, 15);
}

#[test]
fn in_edition_5_a_leader_can_break_it_in_two_more_ways() {
    let more = [Broken::Outlived, Broken::Eased];
    assert_breaks(5, false, &[&BEFORE_7[..], &more].concat(), 15);
}

#[test]
fn in_edition_5_nodes_admit_no_order_of_one_chunk_that_breaks_it() {
    assert_breaks(5, true, &BEFORE_7, 15);
}

fn given(by: u8, status: CodeStatus, lapse: Option<(u64, CodeStatus)>) -> Given {
    let (codes, is_approved, by_code) = (vec![10], false, false);
    Given {
        by,
        codes,
        status,
        lapse,
        is_approved,
        by_code,
    }
}

#[test]
fn blocks_of_edition_5_accept_and_note_what_edition_6_rejects() {
    let (red, yellow) = (CodeStatus::Red, CodeStatus::Yellow);
    let outlived = [
        Op::Record(given(AUTHORITY, red, None)),
        Op::Revoke(AUTHORITY),
        Op::Grant(AUTHORITY, terms(&[red], true)),
        Op::Complete(0),
    ];
    let eased = [
        Op::Order(given(AUTHORITY, red, None)),
        Op::Grant(OTHER_AUTHORITY, terms(&[yellow], false)),
        Op::Order(given(OTHER_AUTHORITY, yellow, Some((1, GREEN)))),
    ];
    for (ops, broken) in [(&outlived[..], Broken::Outlived), (&eased, Broken::Eased)] {
        let world = World::new(5).play(ops);
        assert_eq!((world.broken, world.tolerated), (vec![broken], 1));
        let world = World::new(6).play(ops);
        assert_eq!((world.broken, world.tolerated), (vec![], 0));
    }
}

#[test]
fn blocks_of_edition_6_accept_and_note_what_edition_7_prevents() {
    let (red, yellow) = (CodeStatus::Red, CodeStatus::Yellow);
    let week_of_red = Op::Order(given(AUTHORITY, red, Some((7 * 24, GREEN))));
    let came = [
        Op::Rule(&[CodeStatus::Red], yellow),
        week_of_red.clone(),
        Op::CheckIn(10),
    ];
    let alone = [
        Op::NextDoor(Some(terms(&[yellow], true))),
        week_of_red,
        Op::State(Statement::Reject(10), false),
    ];
    for (ops, broken) in [
        (came, vec![Broken::Stricter]),
        (alone, vec![Broken::Unlogged, Broken::Unmandated]),
    ] {
        let world = World::of(6, true, 100 * DAY_MS).play(&ops);
        assert_eq!((world.broken, world.tolerated), (broken, 1));
        let world = World::new(7).play(&ops);
        assert_eq!((world.broken, world.tolerated), (vec![], 0));
    }
}

#[test]
fn an_order_cannot_prepare_a_renewal_that_ends_a_status_early() {
    let red = CodeStatus::Red;
    // The code expires after 5 of its 10 red hours. The other authority may not ease.
    let world = World::of(7, false, 5 * HOUR_MS).play(&[
        Op::Order(given(AUTHORITY, red, Some((10, GREEN)))),
        Op::Grant(OTHER_AUTHORITY, terms(&[red], false)),
        Op::Order(given(OTHER_AUTHORITY, red, Some((6, GREEN)))),
        Op::Wait(7),
        Op::Renew(OTHER_AUTHORITY, 10, 50),
    ]);
    let code = state(&world.ledger, 10).unwrap();
    assert_eq!(effective_status(&code, world.ledger.now), None);
    let world = world.play(&[Op::Wait(3), Op::Renew(OTHER_AUTHORITY, 10, 50)]);
    let code = state(&world.ledger, 10).unwrap();
    assert_eq!(effective_status(&code, world.ledger.now), Some(GREEN));
    assert_eq!(world.broken, []);
}

#[test]
fn edition_6_accepts_what_mandates_allow() {
    let (red, yellow) = (CodeStatus::Red, CodeStatus::Yellow);
    // The other authority's statuses, its order, and whether that replaces yellow for 10 hours, and red.
    for (statuses, status, lapse, replaces) in [
        (&[yellow][..], yellow, Some((11, GREEN)), [true, false]),
        (&[yellow], yellow, Some((9, GREEN)), [false, false]),
        (&[red], red, Some((11, GREEN)), [true, true]),
        (&[red], red, Some((9, GREEN)), [false, false]),
        (&[yellow, red], yellow, None, [true, true]),
        (&[yellow, red], red, Some((9, GREEN)), [false, false]),
        (&[GREEN], GREEN, None, [true, true]),
        (&[GREEN, yellow], yellow, Some((1, GREEN)), [true, true]),
    ] {
        let replaced = [yellow, red].map(|first| {
            let world = World::new(6).play(&[
                Op::Order(given(AUTHORITY, first, Some((10, GREEN)))),
                Op::Grant(OTHER_AUTHORITY, terms(statuses, false)),
                Op::Order(given(OTHER_AUTHORITY, status, lapse)),
            ]);
            state(&world.ledger, 10).unwrap().sequence == 3
        });
        assert_eq!(replaced, replaces, "{statuses:?} {status:?} {lapse:?}");
    }
}

#[test]
fn code_by_code_an_order_changes_the_codes_whose_status_it_may_end() {
    let both = Given {
        codes: CODES.to_vec(),
        by_code: true,
        ..given(OTHER_AUTHORITY, CodeStatus::Yellow, None)
    };
    let world = World::new(6).play(&[
        Op::Order(given(AUTHORITY, CodeStatus::Red, None)),
        Op::Grant(OTHER_AUTHORITY, terms(&[CodeStatus::Yellow], false)),
        Op::Order(both),
    ]);
    let statuses = CODES.map(|n| state(&world.ledger, n).unwrap().status());
    assert_eq!(statuses, [CodeStatus::Red, CodeStatus::Yellow]);
    let order: v1::OrderState = world
        .ledger
        .map(ORDER_NAMESPACE, &world.orders[1].id.0)
        .unwrap();
    let rejected = Rejected {
        code: code(10),
        expected: 2,
        found: Some(2),
        reason: RejectReason::OutsideMandate,
    };
    assert_eq!(
        order.effect.unwrap().rejected_root,
        rejected_root([&rejected]).0[..]
    );
    world
        .ledger
        .assert_pinned("1b61c08594c241241e0f9f382a90b69be10d62275120e241c9649245cecf654b");
}
