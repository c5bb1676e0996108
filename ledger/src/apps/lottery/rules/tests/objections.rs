//! Objections and rulings: nothing is certified over an open question, and no office takes a place
//! from somebody alone, unheard, or on the strength of a document that nobody recorded.

use super::promotions::promotion;
use super::*;
use crate::apps::lottery::places::response_period_is_over;
use v1::PlaceStatus;
use v1::RulingDecision::{Dismissed, Unspecified, Upheld};

const HEARING: u64 = 50_000;

pub(super) fn objection_body(id: &Hash, serials: Vec<u64>) -> v1::Objection {
    v1::Objection {
        lottery_id: id.to_bytes(),
        attempt: 1,
        serials,
        document_hash: PAPER.to_vec().into(),
    }
}

pub(super) fn objection(id: &Hash, serials: Vec<u64>) -> Admitted {
    let body = objection_body(id, serials);
    entry(EntryKind::Objection, NOTARY, &[], &id.0, &body)
}

fn ruling_body(id: &Hash, about: &Admitted, decision: v1::RulingDecision) -> v1::Ruling {
    v1::Ruling {
        lottery_id: id.to_bytes(),
        attempt: 1,
        objection: about.id.to_bytes(),
        decision: decision as i32,
        document_hash: PAPER.to_vec().into(),
    }
}

pub(super) fn ruling(id: &Hash, about: &Admitted, decision: v1::RulingDecision) -> Admitted {
    let body = ruling_body(id, about, decision);
    entry(EntryKind::Ruling, NOTARY, &[REGISTRAR], &id.0, &body)
}

/// Takes the places of these rows, as the rules want it.
pub(super) fn strike(ledger: &mut Ledger, id: &Hash, serials: &[u64]) {
    let mut serials = serials.to_vec();
    serials.sort_unstable();
    let about = objection(id, serials);
    ledger.accept(&about);
    ledger.now += ledger.lottery(id).rules.unwrap().objection_window_ms;
    ledger.accept(&ruling(id, &about, Upheld));
}

fn place(ledger: &Ledger, id: &Hash, serial: u64) -> v1::PlaceState {
    map_message(ledger, PLACE_NAMESPACE, &place_key(id, 1, serial)).unwrap_or_default()
}

/// Complete, with a window for objections.
fn with_objection_window() -> (Ledger, Hash) {
    let mut with_window = rules();
    with_window.objection_window_ms = HEARING;
    completed(&with_window)
}

#[test]
fn nothing_is_certified_while_objections_may_come_or_wait() {
    use RejectReason as R;
    let (mut ledger, id) = with_objection_window();
    let until = ledger.lottery(&id).completed_at_ms + HEARING;
    ledger.reject(&certify(&id), R::ObjectionsOpen);
    ledger.now = until;
    ledger.reject(&certify(&id), R::ObjectionsOpen);
    let about = objection(&id, vec![3]);
    ledger.accept(&about);
    ledger.now = until + 1;
    ledger.reject(&objection(&id, vec![4]), R::ObjectionLate);
    ledger.reject(&certify(&id), R::ObjectionsOpen);
    ledger.accept(&ruling(&id, &about, Dismissed));
    ledger.accept(&certify(&id));
    ledger.reject(&ruling(&id, &about, Upheld), R::ObjectionRuled);
    let lottery = ledger.lottery(&id);
    assert_eq!((lottery.objections, lottery.objections_open), (1, 0));
}

#[test]
fn nobody_is_struck_before_places_can_be_seen() {
    let mut with_window = rules();
    with_window.objection_window_ms = HEARING;
    let (mut ledger, id) = opened(&with_window);
    ledger.accept(&chunk(&id, 0, &rows(0..ROWS)));
    let root = ledger.lottery(&id).roster_root;
    ledger.accept(&freeze(&id, &root, ROWS.into()));
    let about = objection(&id, vec![3]);
    ledger.accept(&about);
    // Else offices could object to everybody now, and uphold against winners once they are known.
    ledger.now += 2 * HEARING;
    ledger.reject(&ruling(&id, &about, Upheld), RejectReason::RulingEarly);
    ledger.accept(&ruling(&id, &about, Dismissed));

    let mut state = ledger.lottery(&id);
    let objection = v1::ObjectionState {
        serials: vec![3],
        since_ms: 1_000,
        ..Default::default()
    };
    assert!(!response_period_is_over(&state, &objection, u64::MAX));
    state.completed_at_ms = 5_000;
    assert!(!response_period_is_over(
        &state,
        &objection,
        5_000 + HEARING - 1
    ));
    assert!(response_period_is_over(&state, &objection, 5_000 + HEARING));
}

#[test]
fn an_objection_is_ruled_on_once_by_the_notary() {
    use RejectReason as R;
    let (mut ledger, id) = with_objection_window();
    let about = objection(&id, vec![3, 7]);
    ledger.reject(&ruling(&id, &about, Upheld), R::ObjectionUnknown);
    let by = |author| {
        let body = objection_body(&id, vec![3]);
        entry(EntryKind::Objection, author, &[], &id.0, &body)
    };
    ledger.reject(&by(REGISTRAR), R::LotteryWrongOffice);
    for rows in [
        vec![7, 3],
        vec![3, 3],
        vec![u64::from(ROWS)],
        (0..1_001).collect(),
    ] {
        ledger.reject(&objection(&id, rows), R::FieldOutOfRange);
    }
    ledger.accept(&about);
    ledger.now += HEARING;
    ledger.reject(&ruling(&id, &about, Unspecified), R::FieldOutOfRange);
    let mut other = v1::Ruling::decode(ruling(&id, &about, Upheld).signed.body).unwrap();
    let as_entry =
        |author, body: &v1::Ruling| entry(EntryKind::Ruling, author, &[REGISTRAR], &id.0, body);
    ledger.reject(&as_entry(ORGANISER, &other), R::LotteryWrongOffice);
    other.attempt = 2;
    ledger.reject(&as_entry(NOTARY, &other), R::LotteryWrongAttempt);
    ledger.accept(&ruling(&id, &about, Upheld));
    ledger.reject(&ruling(&id, &about, Dismissed), R::ObjectionRuled);
    for serial in [3, 7] {
        assert_eq!(place(&ledger, &id, serial).status(), PlaceStatus::Struck);
    }
    assert_eq!(place(&ledger, &id, 4), v1::PlaceState::default());
}

#[test]
fn no_office_takes_a_place_alone() {
    use RejectReason as R;
    let (mut ledger, id) = with_objection_window();
    ledger.now += HEARING + 1;
    ledger.accept(&certify(&id));
    let winner = ranking_slice(&ledger.state, &id, 1, 0, 0, 1).unwrap()[0];
    // The notary moves the waiting list, and that takes nothing.
    let taken = promotion(&id, &[winner], &[]);
    ledger.reject(&taken, R::PromotionNotFree);
    let about = objection(&id, vec![winner]);
    ledger.accept(&about);
    ledger.now += HEARING;
    let body = ruling_body(&id, &about, Upheld);
    let with = |approvals: &[u8]| entry(EntryKind::Ruling, NOTARY, approvals, &id.0, &body);
    ledger.reject(&with(&[]), R::ApprovalMissing);
    for others in [&[ORGANISER][..], &[SHOP], &[REGISTRAR, INSTITUTE]] {
        ledger.reject(&with(others), R::ApprovalUnexpected);
    }
    // Two keys of one institution are one office.
    let named = |ledger: &mut Ledger, name: String| {
        let author = v1::Author {
            public_key: key(REGISTRAR),
            name,
            role: v1::Role::Registrar as i32,
            ..Default::default()
        };
        let put = |ctx: &mut Ctx<'_, '_>| {
            ctx.map_put("author", &key(REGISTRAR), canonical::encode(&author));
            Ok(())
        };
        ledger.block(put).unwrap();
    };
    named(&mut ledger, format!("author {NOTARY}"));
    ledger.reject(&with(&[REGISTRAR]), R::ApprovalUnexpected);
    named(&mut ledger, format!("author {REGISTRAR}"));
    assert_eq!(
        place(&ledger, &id, winner).status(),
        PlaceStatus::Unspecified
    );
    ledger.accept(&with(&[INSTITUTE]));
    assert_eq!(place(&ledger, &id, winner).status(), PlaceStatus::Struck);
    ledger.accept(&taken);
}

#[test]
fn nobody_loses_a_place_unheard_and_who_is_contested_sees_it() {
    use RejectReason as R;
    let (mut ledger, id) = with_objection_window();
    ledger.now += HEARING + 1;
    ledger.accept(&certify(&id));
    // What is certified stands as a whole.
    ledger.reject(&objection(&id, vec![]), R::ObjectionLate);
    let ranking = ranking_slice(&ledger.state, &id, 1, 0, 0, 2).unwrap();
    let contested = |ledger: &Ledger| {
        let place = place(ledger, &id, ranking[0]);
        (place.objections_open, place.contested_since_ms)
    };
    let since = ledger.now;
    let first = objection(&id, vec![ranking[0]]);
    ledger.accept(&first);
    ledger.now += HEARING - 1;
    let mut both = ranking.clone();
    both.sort_unstable();
    let second = objection(&id, both);
    ledger.accept(&second);
    ledger.reject(&ruling(&id, &first, Upheld), R::RulingEarly);
    assert_eq!(contested(&ledger), (2, since));
    let proof = prove::prove_applicant(&ledger.state, &ledger.map_root, &id, ranking[0]);
    let checked = check_applicant(&ledger.map_root, &proof.unwrap().unwrap(), None).unwrap();
    assert!(matches!(checked.verdict, Verdict::Won { .. }));
    assert_eq!(checked.contested_until(), Some(since + HEARING));
    // What takes nothing need not wait.
    ledger.accept(&ruling(&id, &first, Dismissed));
    assert_eq!(contested(&ledger), (1, since));
    ledger.accept(&ruling(&id, &second, Dismissed));
    assert_eq!(contested(&ledger), (0, 0));
}

#[test]
fn no_document_is_cited_that_is_not_recorded() {
    let reason = RejectReason::DocumentNotRecorded;
    let unknown = || Bytes::from(vec![99; 32]);
    let (mut ledger, id) = frozen();
    let mut throw = dice_body(&id, &[1]);
    throw.evidence_hash = unknown();
    ledger.reject(
        &entry(EntryKind::DiceRoll, NOTARY, &[], &id.0, &throw),
        reason,
    );
    let (mut ledger, id) = complete();
    let mut undocumented = objection_body(&id, vec![3]);
    undocumented.document_hash = unknown();
    ledger.reject(
        &entry(EntryKind::Objection, NOTARY, &[], &id.0, &undocumented),
        reason,
    );
    let about = objection(&id, vec![3]);
    ledger.accept(&about);
    let mut ruled = ruling_body(&id, &about, Upheld);
    ruled.document_hash = unknown();
    let ruled = entry(EntryKind::Ruling, NOTARY, &[REGISTRAR], &id.0, &ruled);
    ledger.reject(&ruled, reason);
    ledger.accept(&ruling(&id, &about, Dismissed));
    let deed = v1::LotteryCertify {
        lottery_id: id.to_bytes(),
        attempt: 1,
        document_hash: unknown(),
    };
    let deed = entry(EntryKind::LotteryCertify, NOTARY, &[], &id.0, &deed);
    ledger.reject(&deed, reason);
}

#[test]
fn an_attempt_that_an_objection_has_felled_is_never_certified() {
    use RejectReason as R;
    let (mut ledger, id) = with_objection_window();
    let about = objection(&id, vec![]);
    ledger.accept(&about);
    ledger.now += HEARING + 1;
    ledger.accept(&ruling(&id, &about, Upheld));
    ledger.reject(&certify(&id), R::AttemptTainted);
    let paper = document(&mut ledger, PAPER);
    ledger.accept(&void(&id, &void_body(&id, 1, &paper)));
    let lottery = ledger.lottery(&id);
    assert_eq!(
        (lottery.attempt, lottery.tainted, lottery.objections),
        (2, false, 0)
    );
    // Rulings belong to their attempt.
    let mut late = v1::Ruling::decode(ruling(&id, &about, Upheld).signed.body).unwrap();
    late.attempt = 2;
    let late = entry(EntryKind::Ruling, NOTARY, &[REGISTRAR], &id.0, &late);
    ledger.reject(&late, R::ObjectionUnknown);
}

#[test]
fn a_ruling_never_touches_the_draw() {
    let (mut plain, id) = frozen();
    let about = objection(&id, vec![0, 1, 2, 3, 4, 5]);
    plain.accept(&about);
    plain.accept(&ruling(&id, &about, Upheld));
    plain.now += 5_000;
    plain.accept(&dice(&id, &[1, 6, 3]));
    for n in [3, 1] {
        let body = contribution_body(&plain, &id, n);
        plain.accept(&contribution(&id, &body));
    }
    let lottery = plain.lottery(&id);
    plain.now = lottery.contributions_close_ms + 1;
    plain.certificate(plain.now, plain.now);
    plain.accept(&round(&id, lottery.beacon_round));
    let (undisturbed, same) = drawn();
    assert_eq!(id, same);
    let (with, without) = (plain.lottery(&id), undisturbed.lottery(&id));
    assert_eq!(
        (&with.seed, &with.results),
        (&without.seed, &without.results)
    );
}
