//! Code by code: what is rejected is counted, and named to whoever asks.
#![allow(clippy::unwrap_used)]

use super::*;

/// Codes 10 to 19 with one that was changed before, one of another region and one unknown.
fn mixed(ledger: &mut Ledger) -> Changes {
    let touched = each(&codes(12..13), 1);
    let earlier_order = order(ledger, OTHER_AUTHORITY, &touched);
    let draft = chunk_draft(ledger, &earlier_order, 0, &touched);
    let entry = ledger.compose(draft, OTHER_AUTHORITY, &[]);
    ledger.submit(entry).unwrap();
    issue(ledger, REGION, &codes(40..41)).unwrap();
    each(&[codes(10..20), codes(40..42)].concat(), 1)
}

fn expected_rejections() -> [Rejected; 3] {
    let rejected = |n, found, reason| Rejected {
        code: code(n),
        expected: 1,
        found,
        reason,
    };
    [
        rejected(12, Some(2), RejectReason::CodeStaleSequence),
        rejected(40, Some(1), RejectReason::CodeOtherRegion),
        rejected(41, None, RejectReason::CodeUnknown),
    ]
}

#[test]
fn code_by_code_the_rejected_ones_stay_and_are_counted_under_a_root() {
    let (mut ledger, _) = issued();
    let changes = mixed(&mut ledger);
    let before: Vec<_> = [12, 40].map(|n| state(&ledger, n)).into();
    let body = v1::StatusOrder {
        mode: OrderMode::CodeByCode as i32,
        ..order_body(FREE_REGION, &changes)
    };
    let order = ordered(&mut ledger, &body, &[AUTHORITY]);
    chunk(&mut ledger, &order, 0, &changes[..5]).unwrap();
    chunk(&mut ledger, &order, 5, &changes[5..]).unwrap();

    let root = rejected_root(&expected_rejections());
    let kept: v1::OrderState = ledger.map(ORDER_NAMESPACE, order.as_bytes()).unwrap();
    let effect = v1::OrderEffect {
        changed: 9,
        rejected: 3,
        rejected_root: root.to_bytes(),
        timestamp_ms: ledger.now,
    };
    assert_eq!((kept.applied, kept.effect), (true, Some(effect)));
    let after: Vec<_> = [12, 40].map(|n| state(&ledger, n)).into();
    assert_eq!((before, state(&ledger, 41)), (after, None));
    for n in (10..20).filter(|n| *n != 12) {
        assert_eq!(state(&ledger, n).unwrap().order_id, order.0[..]);
    }
    let acts = acts_of(&ledger, AUTHORITY);
    let last = acts.last().unwrap();
    assert_eq!(last.kind(), v1::ActKind::TookEffect);
    assert_eq!((last.codes, last.rejected), (9, 3));
    assert_eq!(last.rejected_root, root.0[..]);
    // Its own root stands for the rejected ones with their reasons, and for nothing else.
    let mut other = expected_rejections();
    other[2].reason = RejectReason::CodeOtherRegion;
    assert_ne!(rejected_root(&other), root);
    let day = ledger.now / DAY_MS;
    let counter: v1::OrderCounter = ledger
        .map(
            COUNTER_NAMESPACE,
            &counter_key(&public(AUTHORITY), day, "contact"),
        )
        .unwrap();
    assert_eq!(
        (counter.orders, counter.changed, counter.rejected),
        (1, 9, 3)
    );
}

#[test]
fn the_first_code_that_keeps_an_order_from_taking_effect_gives_the_reason() {
    let (mut ledger, _) = issued();
    let changes = mixed(&mut ledger);
    let order = order(&mut ledger, AUTHORITY, &changes);
    chunk(&mut ledger, &order, 0, &changes[..5]).unwrap();
    let rejected = chunk(&mut ledger, &order, 5, &changes[5..]);
    assert_eq!(rejected, Err(expected_rejections()[0].reason));
}

#[test]
fn a_rejected_chunk_is_explained_by_its_first_rejected_code() {
    let details = [
        "has sequence 2, the order expects 1",
        "is of another region",
        "was never issued",
    ];
    for (rejected, detail) in expected_rejections().into_iter().zip(details) {
        let (mut ledger, _) = issued();
        mixed(&mut ledger);
        let changes = each(&[code(10), rejected.code], 1);
        let order = order(&mut ledger, AUTHORITY, &changes);
        assert_eq!(
            chunk(&mut ledger, &order, 0, &changes),
            Err(rejected.reason)
        );
        let explain = kinds::explainer(EntryKind::StatusChunk, rejected.reason).unwrap();
        let body = chunk_draft(&ledger, &order, 0, &changes).body;
        let expected = format!("code {} {detail}", hex::encode(rejected.code));
        assert_eq!(explain(&ledger.state, &body).unwrap(), expected);
    }
}

#[test]
fn an_explanation_names_no_code_of_another_restricted_chunk() {
    let (mut ledger, _) = issued();
    let changes = vec![(code(10), 1), (code(11), 5), (code(12), 1)];
    let order = order(&mut ledger, AUTHORITY, &changes);
    let mut first = chunk_draft(&ledger, &order, 0, &changes[..2]);
    first.visibility = v1::Visibility::Restricted;
    let first = ledger.compose(first, AUTHORITY, &[]);
    ledger.submit(first).unwrap();
    let rejected = chunk(&mut ledger, &order, 2, &changes[2..]).unwrap_err();
    let explain = kinds::explainer(EntryKind::StatusChunk, rejected).unwrap();
    let public = chunk_draft(&ledger, &order, 2, &changes[2..]).body;
    assert_eq!(
        explain(&ledger.state, &public).unwrap(),
        "code number 2 of the order, in ascending order, has sequence 1, the order expects 5"
    );
}

#[test]
fn errors_about_damaged_data_name_no_code() {
    let (ledger, _) = issued();
    let lost = history::read(&ledger.state, &code(10), 2, 1).unwrap_err();
    let damaged = Bytes::from_static(&[0xff]);
    let unreadable = map::decode::<v1::CodeState>(damaged, NAMESPACE, &code(10)).unwrap_err();
    for error in [lost, unreadable].map(|error| error.to_string()) {
        assert!(!error.contains(&hex::encode(code(10))), "{error}");
    }
}

#[test]
fn an_order_that_changes_nothing_is_still_in_effect_and_seen() {
    let (mut ledger, _) = issued();
    let changes = each(&codes(90..93), 1);
    let body = v1::StatusOrder {
        mode: OrderMode::CodeByCode as i32,
        ..order_body(FREE_REGION, &changes)
    };
    let order = ordered(&mut ledger, &body, &[AUTHORITY]);
    chunk(&mut ledger, &order, 0, &changes).unwrap();
    let kept: v1::OrderState = ledger.map(ORDER_NAMESPACE, order.as_bytes()).unwrap();
    let effect = kept.effect.unwrap();
    assert_eq!((effect.changed, effect.rejected), (0, 3));
    assert_eq!(changed(&ledger), 0);
}
