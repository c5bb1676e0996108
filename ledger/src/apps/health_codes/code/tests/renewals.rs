//! A renewal changes only the end of codes, and never lengthens a restriction.
#![allow(clippy::unwrap_used)]

use cairn_proto::v1::ActKind;
use cairn_proto::v1::CodeStatus::{Green, Red, Yellow};

use super::*;
use crate::data::keyspace;
use crate::data::state::StateRead as _;

const END: u64 = START + VALID_FOR;
const LATER: u64 = END + 30 * DAY_MS;

type Change = fn(&mut v1::CodeIssue);

fn with_codes(edition: u32) -> Ledger {
    let mut ledger = in_edition(edition);
    issue(&mut ledger, FREE_REGION, &codes(10..20)).unwrap();
    ledger
}

fn renew(ledger: &mut Ledger, codes: &[[u8; 32]], until_ms: u64) -> Result<u64, RejectReason> {
    let body = renewal_body(codes, until_ms);
    submit(ledger, EntryKind::CodeIssue, OTHER_AUTHORITY, &body)
}

#[test]
fn only_codes_that_are_green_in_all_of_the_added_time_get_the_new_end() {
    let mut ledger = with_codes(7);
    let cases = [
        (Red, (END, Green), true),
        (Red, (END + 1, Green), false),
        (Yellow, (0, CodeStatus::Unspecified), false),
        (Red, (END - 1, Yellow), false),
        (Green, (LATER - 1, Red), false),
        (Green, (LATER, Red), true),
    ];
    for (n, (status, lapse, _)) in (10..).zip(cases) {
        restrict(&mut ledger, &[code(n)], status, lapse);
    }
    let before: Vec<v1::CodeState> = (10..17).map(|n| state(&ledger, n).unwrap()).collect();
    let leaf_index = renew(&mut ledger, &codes(10..17), LATER).unwrap();
    let renewed = cases.map(|case| case.2).into_iter().chain([true]);
    for ((n, mut expected), is_renewed) in (10..).zip(before).zip(renewed) {
        expected.valid_until_ms = if is_renewed { LATER } else { END };
        assert_eq!(state(&ledger, n), Some(expected.clone()), "code {n}");
        history::verify(&expected, &past(&ledger, n)).unwrap();
    }
    let act = acts_of(&ledger, OTHER_AUTHORITY).remove(0);
    assert_eq!(
        (act.kind(), act.leaf_index),
        (ActKind::CodesRenewed, leaf_index)
    );
    assert_eq!((act.codes, act.rejected, act.until_ms), (3, 4, LATER));
    // An earlier end changes nothing, and an expired code is renewed once its status has lapsed.
    ledger.now = END + DAY_MS;
    renew(&mut ledger, &codes(10..12), LATER - 1).unwrap();
    let ends = [10, 11].map(|n| state(&ledger, n).unwrap().valid_until_ms);
    assert_eq!(ends, [LATER, LATER - 1]);
}

#[test]
fn a_renewal_stores_nothing_for_a_code_and_leaves_an_order_under_way_valid() {
    let mut ledger = with_codes(7);
    let changes = each(&codes(10..12), 1);
    let order = order(&mut ledger, AUTHORITY, &changes);
    let records = |ledger: &Ledger| {
        let count = |kind: u8| {
            ledger
                .state
                .scan(&[kind], &[kind], usize::MAX)
                .unwrap()
                .len()
        };
        [keyspace::MAP_VALUE, keyspace::HISTORY].map(count)
    };
    renew(&mut ledger, &codes(10..11), LATER).unwrap();
    let before = records(&ledger);
    assert!(before[0] > 10);
    for month in 1..=12 {
        renew(&mut ledger, &codes(10..20), END + month * 30 * DAY_MS).unwrap();
    }
    assert_eq!(records(&ledger), before);
    chunk(&mut ledger, &order, 0, &changes).unwrap();
    assert_eq!(state(&ledger, 10).unwrap().status(), Yellow);
}

#[test]
fn a_renewal_needs_a_mandate_and_codes_of_its_region() {
    let mut ledger = with_codes(7);
    issue(&mut ledger, REGION, &codes(40..41)).unwrap();
    let good = renewal_body(&codes(10..12), LATER);
    let cases: [(Change, RejectReason); 5] = [
        (
            |it| it.region = REGION.to_owned(),
            RejectReason::OutsideMandate,
        ),
        (
            |it| it.codes = codes([10, 30]).concat().into(),
            RejectReason::CodeUnknown,
        ),
        (
            |it| it.codes = codes([10, 40]).concat().into(),
            RejectReason::CodeOtherRegion,
        ),
        (
            |it| it.holders = it.codes.clone(),
            RejectReason::FieldOutOfRange,
        ),
        (
            |it| it.valid_until_ms = START,
            RejectReason::FieldOutOfRange,
        ),
    ];
    for (change, reason) in cases {
        let mut body = good.clone();
        change(&mut body);
        let outcome = submit(&mut ledger, EntryKind::CodeIssue, OTHER_AUTHORITY, &body);
        assert_eq!(outcome, Err(reason));
    }
    let by_station = submit(&mut ledger, EntryKind::CodeIssue, HEALTH, &good);
    assert_eq!(by_station, Err(RejectReason::RoleNotAllowed));
    let too_early = renew(&mut with_codes(6), &codes(10..12), LATER);
    assert_eq!(too_early, Err(RejectReason::BodyMalformed));
}
