//! Random histories in each edition, and the shortest ones that tell the editions apart.

use proptest::test_runner::{Config, RngAlgorithm, TestError, TestRng, TestRunner};

use super::*;

/// The shortest random history that breaks the promise in a way that is `wanted`.
fn search(edition: u32, is_admitted: bool, wanted: impl Fn(Broken) -> bool) -> Option<Vec<Op>> {
    let config = Config {
        cases: 100,
        max_shrink_iters: 40,
        failure_persistence: None,
        ..Config::default()
    };
    let mut runner =
        TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha));
    let found = std::cell::Cell::new(false);
    let result = runner.run(&proptest::collection::vec(op(), 30..70), |ops| {
        // The codes expire before many orders lapse.
        let world = World::of(edition, is_admitted, 30 * HOUR_MS).play(&ops);
        found.set(found.get() || world.broken.iter().copied().any(&wanted));
        prop_assert!(!world.broken.into_iter().any(&wanted));
        Ok(())
    });
    match result {
        Ok(()) => None,
        // Otherwise the test itself has panicked.
        Err(TestError::Fail(_, ops)) if found.get() => Some(ops),
        Err(error) => panic!("{error}"),
    }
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
    let found = search(7, false, |_| true);
    assert!(found.is_none(), "{found:?}");
}

#[test]
fn in_edition_6_check_ins_and_statements_break_it_also_with_an_honest_leader() {
    for broken in BEFORE_7 {
        assert!(search(6, true, |it| it == broken).is_some(), "{broken:?}");
    }
}

#[test]
fn in_edition_6_no_leader_can_break_it_otherwise() {
    let found = search(6, false, |it| !BEFORE_7.contains(&it));
    assert!(found.is_none(), "{found:?}");
}

#[test]
fn in_edition_5_a_leader_can_break_it_in_two_more_ways_and_in_no_other() {
    for broken in [Broken::Outlived, Broken::Eased] {
        assert!(search(5, false, |it| it == broken).is_some(), "{broken:?}");
    }
    let other = search(5, false, |it| matches!(it, Broken::Other(_)));
    assert!(other.is_none(), "{other:?}");
}

#[test]
fn in_edition_5_nodes_admit_no_order_of_one_chunk_that_breaks_it() {
    let found = search(5, true, |it| !BEFORE_7.contains(&it));
    assert!(found.is_none(), "{found:?}");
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
