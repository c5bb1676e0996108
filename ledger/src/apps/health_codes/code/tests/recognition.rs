//! What a region holds of others changes nothing of theirs.
#![allow(clippy::unwrap_used)]

use super::*;

fn recognition(ledger: &Ledger) -> v1::Recognition {
    v1::Recognition {
        region: FREE_REGION.to_owned(),
        genesis_hash: vec![7; 32].into(),
        regions: vec!["east".to_owned(), "west".to_owned()],
        statuses: vec![1, 2],
        not_after_ms: ledger.now + 1_000_000,
    }
}

fn recognise(ledger: &mut Ledger, by: u8, body: &v1::Recognition) -> Result<u64, RejectReason> {
    let subject = body.genesis_hash.clone();
    signed(ledger, EntryKind::Recognition, &subject, body, &[by])
}

fn kept(ledger: &Ledger) -> Option<v1::RecognitionState> {
    ledger.map(
        RECOGNITION_NAMESPACE,
        &recognition_key(&[7; 32], FREE_REGION),
    )
}

#[test]
fn another_ledger_is_recognised_for_a_time_replaced_and_revoked() {
    let mut ledger = Ledger::new();
    let first = recognition(&ledger);
    let leaf_index = recognise(&mut ledger, AUTHORITY, &first).unwrap();
    let expected = v1::RecognitionState {
        recognition: Some(first.clone()),
        authority: public(AUTHORITY),
        revoked: false,
        leaf_index,
    };
    assert_eq!(kept(&ledger), Some(expected));
    let narrower = v1::Recognition {
        statuses: vec![1],
        ..first.clone()
    };
    recognise(&mut ledger, OTHER_AUTHORITY, &narrower).unwrap();
    assert_eq!(kept(&ledger).unwrap().recognition, Some(narrower.clone()));
    let revoke = v1::RecognitionRevoke {
        region: FREE_REGION.to_owned(),
        genesis_hash: vec![7; 32].into(),
    };
    let revoked = |ledger: &mut Ledger, by| {
        signed(
            ledger,
            EntryKind::RecognitionRevoke,
            &[7; 32],
            &revoke,
            &[by],
        )
    };
    assert_eq!(
        revoked(&mut ledger, HEALTH),
        Err(RejectReason::RoleNotAllowed)
    );
    revoked(&mut ledger, AUTHORITY).unwrap();
    let state = kept(&ledger).unwrap();
    assert_eq!((state.revoked, state.recognition), (true, Some(narrower)));
    assert_eq!(
        revoked(&mut ledger, AUTHORITY),
        Err(RejectReason::RecognitionUnknown)
    );
    recognise(&mut ledger, AUTHORITY, &first).unwrap();
    assert!(!kept(&ledger).unwrap().revoked);
}

#[test]
fn only_an_authority_of_the_region_recognises_and_only_what_makes_sense() {
    let mut ledger = Ledger::new();
    let good = recognition(&ledger);
    let rejected = recognise(&mut ledger, NOTARY, &good);
    assert_eq!(rejected, Err(RejectReason::RoleNotAllowed));
    let elsewhere = v1::Recognition {
        region: REGION.to_owned(),
        ..good.clone()
    };
    let rejected = recognise(&mut ledger, OTHER_AUTHORITY, &elsewhere);
    assert_eq!(rejected, Err(RejectReason::OutsideMandate));
    let own = ledger.chain.id.to_bytes();
    let invalid: [&dyn Fn(&mut v1::Recognition); 8] = [
        &|r| r.genesis_hash = own.clone(),
        &|r| r.regions.clear(),
        &|r| r.regions.swap(0, 1),
        &|r| r.regions[0].clear(),
        &|r| r.statuses.clear(),
        &|r| r.statuses = vec![2, 1],
        &|r| r.statuses = vec![0],
        &|r| r.not_after_ms = START,
    ];
    for (case, change) in invalid.into_iter().enumerate() {
        let mut body = good.clone();
        change(&mut body);
        let rejected = recognise(&mut ledger, AUTHORITY, &body);
        assert_eq!(rejected, Err(RejectReason::FieldOutOfRange), "case {case}");
    }
    let about = signed(
        &mut ledger,
        EntryKind::Recognition,
        &[8; 32],
        &good,
        &[AUTHORITY],
    );
    assert_eq!(about, Err(RejectReason::SubjectMismatch));
    assert_eq!(kept(&ledger), None);
}

#[test]
fn a_region_rejects_an_order_of_another_and_the_order_stays_what_it_is() {
    let mut ledger = Ledger::new();
    issue(&mut ledger, FREE_REGION, &codes(10..12)).unwrap();
    let changes = each(&codes(10..12), 1);
    let order = order(&mut ledger, OTHER_AUTHORITY, &changes);
    let before: v1::OrderState = ledger.map(ORDER_NAMESPACE, order.as_bytes()).unwrap();
    let own = ledger.chain.id.to_bytes();
    let body = |region: &str, genesis_hash: &[u8], order: &Hash| v1::OrderRejection {
        region: region.to_owned(),
        genesis_hash: Bytes::copy_from_slice(genesis_hash),
        order_id: order.to_bytes(),
        reason: "the evidence is the hash of nothing".to_owned(),
        ..Default::default()
    };
    let reject = |ledger: &mut Ledger, by, body: &v1::OrderRejection| {
        let subject = body.order_id.clone();
        signed(ledger, EntryKind::OrderRejection, &subject, body, &[by])
    };
    let here = body(REGION, &own, &order);
    assert_eq!(
        reject(&mut ledger, OTHER_AUTHORITY, &here),
        Err(RejectReason::OutsideMandate)
    );
    let leaf_index = reject(&mut ledger, AUTHORITY, &here).unwrap();
    let kept = v1::OrderRejectionState {
        rejection: Some(here.clone()),
        authority: public(AUTHORITY),
        leaf_index,
    };
    let key = order_rejection_key(&own, order.as_bytes(), REGION);
    assert_eq!(ledger.map(ORDER_REJECTION_NAMESPACE, &key), Some(kept));
    assert_eq!(ledger.map(ORDER_NAMESPACE, order.as_bytes()), Some(before));
    assert_eq!(
        reject(&mut ledger, AUTHORITY, &here),
        Err(RejectReason::OrderRejectionExists)
    );
    // One of its own region is corrected, not rejected; one of another ledger need not be known.
    let at_home = body(FREE_REGION, &own, &order);
    assert_eq!(
        reject(&mut ledger, AUTHORITY, &at_home),
        Err(RejectReason::FieldOutOfRange)
    );
    let unknown = body(REGION, &own, &Hash([9; 32]));
    assert_eq!(
        reject(&mut ledger, AUTHORITY, &unknown),
        Err(RejectReason::OrderUnknown)
    );
    let foreign = body(REGION, &[7; 32], &Hash([9; 32]));
    reject(&mut ledger, AUTHORITY, &foreign).unwrap();
    let silent = v1::OrderRejection {
        reason: String::new(),
        ..foreign
    };
    assert_eq!(
        reject(&mut ledger, AUTHORITY, &silent),
        Err(RejectReason::FieldOutOfRange)
    );
}

#[test]
fn from_edition_7_on_a_recognition_stays_within_the_mandate() {
    let outside = Err(RejectReason::OutsideMandate);
    // The mandate has green and yellow.
    for (statuses, lasts_ms, expected) in [
        (vec![1], 1_000 * DAY_MS, Ok(())),
        (vec![1, 2], MAX_DURATION, Ok(())),
        (vec![1, 2], MAX_DURATION + 1, outside),
        (vec![1, 3], 1_000, outside),
    ] {
        let outcome = |edition: u32, signers: &[u8]| {
            let ledger = in_edition(edition);
            let body = v1::Recognition {
                region: REGION.to_owned(),
                statuses: statuses.clone(),
                not_after_ms: ledger.now + lasts_ms,
                ..recognition(&ledger)
            };
            rule_outcome(&ledger, EntryKind::Recognition, &[7; 32], &body, signers)
        };
        assert_eq!(outcome(7, &[AUTHORITY, HEALTH]), expected);
        assert_eq!(outcome(7, &[AUTHORITY]), Err(RejectReason::ApprovalMissing));
        assert_eq!(outcome(6, &[AUTHORITY]), Ok(()));
    }
}

#[test]
fn a_rejection_ends_once_and_can_be_made_again() {
    use v1::ActKind::{OrderRejected, RejectionRevoked};
    let mut ledger = in_edition(7);
    for (revoke, expected) in [
        (true, Err(RejectReason::OrderRejectionUnknown)),
        (false, Ok(())),
        (false, Err(RejectReason::OrderRejectionExists)),
        (true, Ok(())),
        (true, Err(RejectReason::OrderRejectionUnknown)),
        (false, Ok(())),
    ] {
        let body = v1::OrderRejection {
            revoke,
            ..rejection_body(&[7; 32], &[9; 32])
        };
        let (kind, signers) = (EntryKind::OrderRejection, [AUTHORITY, HEALTH]);
        let outcome = signed(&mut ledger, kind, &[9; 32], &body, &signers);
        assert_eq!(outcome.map(drop), expected);
    }
    let acts = acts_of(&ledger, AUTHORITY);
    let kinds: Vec<v1::ActKind> = acts.iter().map(v1::AuthorityAct::kind).collect();
    assert_eq!(kinds, [OrderRejected, RejectionRevoked, OrderRejected]);
    assert!(acts.iter().all(|act| act.rejected_order_id == [9; 32][..]));
}
