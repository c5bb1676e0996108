//! A complete housing draw: a list that is public and corrected, digits called by applicants, rounds that
//! follow each other, and flats chosen in the drawn order.

use std::collections::BTreeSet;

use super::objections::strike;
use super::replays::Parts;
use super::*;
use crate::apps::lottery::check::Checked;
use crate::apps::lottery::places::reached;
use crate::apps::lottery::rounds;
use RejectReason as R;
use v1::ChoiceResult::{Absent, Chosen, Renounced};

const NOTICE: u64 = 3 * 86_400_000;
const HEARING: u64 = 50_000;
/// The rounds: who has no home yet, and then everybody.
const FIRST: u32 = 0;
const SECOND: u32 = 1;
const ORDER: u32 = 2;

fn housing_rules() -> v1::LotteryOpen {
    let mut rules = rules();
    rules.tiers[0].then = 2;
    rules.tiers[1].quota = 8;
    rules.tiers[1].waiting_list = 6;
    rules.order_of_choice = true;
    rules.objection_window_ms = HEARING;
    rules.representatives = 3;
    rules.notice_ms = NOTICE;
    rules
}

fn correction_body(ledger: &Ledger, id: &Hash, removed: &[u64]) -> v1::RosterCorrection {
    v1::RosterCorrection {
        lottery_id: id.to_bytes(),
        attempt: ledger.lottery(id).attempt,
        removed: removed.to_vec(),
        document_hash: PAPER.to_vec().into(),
    }
}

fn correction_by(approvals: &[u8], id: &Hash, body: &v1::RosterCorrection) -> Admitted {
    entry(EntryKind::RosterCorrection, NOTARY, approvals, &id.0, body)
}

fn correction(ledger: &Ledger, id: &Hash, removed: &[u64]) -> Admitted {
    correction_by(&[INSTITUTE], id, &correction_body(ledger, id, removed))
}

fn freeze_all(ledger: &mut Ledger, id: &Hash) {
    let lottery = ledger.lottery(id);
    ledger.accept(&freeze(id, &lottery.roster_root, lottery.rows));
}

fn digits(ledger: &Ledger, id: &Hash, digits: &[u8], callers: &[u64]) -> Admitted {
    let body = v1::DiceRoll {
        attempt: ledger.lottery(id).attempt,
        callers: callers.to_vec(),
        ..dice_body(id, digits)
    };
    entry(EntryKind::DiceRoll, NOTARY, &[], &id.0, &body)
}

/// A row for the same person as `row`, in another tier.
fn elsewhere(row: u32) -> Row {
    let row = rows(row..row + 1)[0];
    Row {
        tier: 1 - row.tier,
        commitment: [9; 32],
        weight: 2,
        ..row
    }
}

/// Frozen again after a correction: two people were removed, one of them entered in the other tier, and
/// two were forgotten.
fn corrected() -> (Ledger, Hash) {
    let (mut ledger, id) = opened_in(4, &housing_rules());
    ledger.accept(&chunk(&id, 0, &rows(0..28)));
    freeze_all(&mut ledger, &id);
    ledger.now += NOTICE / 2;
    ledger.accept(&correction(&ledger, &id, &[4, 9]));
    ledger.now += 60_000;
    let added = [vec![elsewhere(4)], rows(28..30)].concat();
    ledger.accept(&chunk(&id, 28, &added));
    freeze_all(&mut ledger, &id);
    (ledger, id)
}

/// From the digits to the seed.
fn seeded(ledger: &mut Ledger, id: &Hash) {
    seeded_by(ledger, id, &[3, 1]);
}

fn seeded_by(ledger: &mut Ledger, id: &Hash, contributors: &[u8]) {
    for n in contributors {
        let body = contribution_body(ledger, id, *n);
        ledger.accept(&contribution(id, &body));
    }
    let lottery = ledger.lottery(id);
    ledger.now = lottery.contributions_close_ms + 1;
    ledger.certificate(ledger.now, ledger.now);
    let body = v1::BeaconRound {
        attempt: lottery.attempt,
        ..round_body(id, lottery.beacon_round)
    };
    ledger.accept(&entry(EntryKind::BeaconRound, AUTHORITY, &[], &id.0, &body));
}

fn published(ledger: &mut Ledger, id: &Hash) {
    let attempt = ledger.lottery(id).attempt;
    for (tier, result) in (0u32..).zip(&ledger.lottery(id).results) {
        let won = ranking(ledger, id, tier);
        for (n, serials) in (0u32..).zip(won[..result.winners as usize].chunks(3)) {
            ledger.accept(&batch_of(id, attempt, tier, n, serials.to_vec()));
        }
    }
    assert_eq!(ledger.lottery(id).stage(), LotteryStage::Complete);
}

fn ranking(ledger: &Ledger, id: &Hash, tier: u32) -> Vec<u64> {
    let attempt = ledger.lottery(id).attempt;
    ranking_slice(&ledger.state, id, attempt, tier, 0, 100).unwrap()
}

fn certified() -> (Ledger, Hash) {
    let (mut ledger, id) = corrected();
    ledger.now += NOTICE;
    ledger.accept(&digits(&ledger, &id, &[0, 9, 4], &[2, 28, 0]));
    seeded(&mut ledger, &id);
    published(&mut ledger, &id);
    ledger.now += HEARING + 1;
    ledger.accept(&certify(&id));
    (ledger, id)
}

fn choices(id: &Hash, made: &[(u64, v1::ChoiceResult, &str)]) -> Admitted {
    let choice = |(serial, result, unit): &(u64, v1::ChoiceResult, &str)| v1::UnitChoice {
        serial: *serial,
        result: *result as i32,
        unit: (*unit).to_owned(),
    };
    let body = v1::UnitChoices {
        lottery_id: id.to_bytes(),
        attempt: 1,
        choices: made.iter().map(choice).collect(),
        document_hash: PAPER.to_vec().into(),
    };
    entry(EntryKind::UnitChoices, NOTARY, &[REGISTRAR], &id.0, &body)
}

fn checked(ledger: &Ledger, id: &Hash, serial: u64) -> Result<Checked, CheckError> {
    let proof = prove::prove_applicant(&ledger.state, &ledger.map_root, id, serial);
    check_applicant(&ledger.map_root, &proof.unwrap().unwrap(), None)
}

fn all_rows() -> Vec<Row> {
    [rows(0..28), vec![elsewhere(4)], rows(28..30)].concat()
}

#[test]
fn a_corrected_list_is_public_for_the_whole_period_again() {
    let (mut ledger, id) = opened_in(4, &housing_rules());
    ledger.accept(&chunk(&id, 0, &rows(0..28)));
    freeze_all(&mut ledger, &id);
    let lottery = ledger.lottery(&id);
    assert_eq!(
        (lottery.stage(), lottery.frozen_at_ms),
        (LotteryStage::Frozen, START)
    );
    let called = digits(&ledger, &id, &[1, 2, 3], &[0, 1, 2]);
    ledger.now = START + NOTICE - 1;
    ledger.reject(&called, R::NoticePeriod);
    let body = correction_body(&ledger, &id, &[4, 9]);
    // The registrar and the institute may be of one institution; the notary needs one of another.
    ledger.reject(&correction_by(&[], &id, &body), R::ApprovalMissing);
    ledger.reject(
        &correction_by(&[ORGANISER], &id, &body),
        R::ApprovalUnexpected,
    );
    ledger.reject(&correction(&ledger, &id, &[9, 4]), R::FieldOutOfRange);
    ledger.reject(&correction(&ledger, &id, &[28]), R::FieldOutOfRange);
    ledger.accept(&correction_by(&[REGISTRAR], &id, &body));
    ledger.reject(&correction(&ledger, &id, &[4]), R::FieldOutOfRange);
    ledger.reject(&correction(&ledger, &id, &[]), R::FieldOutOfRange);
    ledger.reject(&called, R::LotteryWrongStage);
    // Whoever was removed can be entered again, and nobody else twice, also on a node without a cache.
    ledger.reject(&chunk(&id, 28, &rows(2..5)), R::RosterDuplicateTag);
    ledger.accept(&chunk(&id, 28, &[elsewhere(4)]));
    ledger.reject(&chunk(&id, 29, &[elsewhere(4)]), R::RosterDuplicateTag);
    freeze_all(&mut ledger, &id);
    let frozen = ledger.now;
    ledger.now = frozen + NOTICE - 1;
    ledger.reject(&called, R::NoticePeriod);
    ledger.now += 1;
    ledger.accept(&called);
    ledger.reject(&correction(&ledger, &id, &[7]), R::RosterFinal);
    let lottery = ledger.lottery(&id);
    let [change] = &lottery.corrections[..] else {
        panic!("{:?}", lottery.corrections)
    };
    assert_eq!(
        (change.rows, change.removed, change.frozen_at_ms),
        (28, 2, START)
    );
}

#[test]
fn a_correction_changes_no_other_row_and_no_receipt() {
    let (ledger, id) = corrected();
    for (serial, row) in (0u64..).zip(all_rows()) {
        let checked = checked(&ledger, &id, serial).unwrap();
        assert_eq!(checked.row, row);
        match serial {
            4 | 9 => assert!(matches!(checked.verdict, Verdict::Removed { .. })),
            _ => assert!(matches!(checked.verdict, Verdict::NotDrawnYet { .. })),
        }
        // A proof that hides whether the row takes part is invalid.
        let proof = prove::prove_applicant(&ledger.state, &ledger.map_root, &id, serial);
        let silent = v1::ApplicantProof {
            removed: None,
            ..proof.unwrap().unwrap()
        };
        let rejected = check_applicant(&ledger.map_root, &silent, None);
        assert_eq!(rejected, Err(CheckError::Malformed("removed")));
    }
}

#[test]
fn the_seed_depends_on_who_was_removed() {
    let (mut ledger, id) = corrected();
    ledger.now += NOTICE;
    ledger.accept(&digits(&ledger, &id, &[0, 9, 4], &[2, 28, 0]));
    let lottery = ledger.lottery(&id);
    let otherwise = v1::LotteryState {
        removed: vec![4, 10],
        ..lottery.clone()
    };
    let [message, other] = [&lottery, &otherwise]
        .map(|lottery| contribution_message(&ledger.chain.id, &id, lottery).unwrap());
    assert_ne!(message, other);
}

#[test]
fn representatives_call_one_digit_each() {
    let (mut ledger, id) = corrected();
    ledger.now += NOTICE;
    let wrong: [(&[u8], &[u64]); 7] = [
        (&[1, 2], &[0, 1]),
        (&[1, 2, 10], &[0, 1, 2]),
        (&[1, 2, 3], &[]),
        (&[1, 2, 3], &[0, 1, 1]),
        (&[1, 2, 3], &[0, 1, 31]),
        (&[1, 2, 3], &[0, 1, 4]),
        (&[1, 2, 3, 4], &[0, 1, 2, 3]),
    ];
    for (called, callers) in wrong {
        ledger.reject(&digits(&ledger, &id, called, callers), R::FieldOutOfRange);
    }
    ledger.accept(&digits(&ledger, &id, &[0, 0, 9], &[30, 1, 2]));
    assert_eq!(ledger.lottery(&id).callers, [30, 1, 2]);
    let (mut dice, id) = frozen();
    dice.edition = 4;
    dice.reject(&digits(&dice, &id, &[1], &[0]), R::FieldOutOfRange);
}

#[test]
fn nobody_gets_two_flats_and_every_way_is_proven() {
    let (mut ledger, id) = certified();
    let lottery = ledger.lottery(&id);
    let [first, second, order] = [FIRST, SECOND, ORDER].map(|tier| ranking(&ledger, &id, tier));
    assert_eq!((first.len(), second.len(), order.len()), (18, 24, 13));
    let won: BTreeSet<u64> = first[..5].iter().chain(&second[..8]).copied().collect();
    assert_eq!(won, order.iter().copied().collect());
    recompute(&ledger.chain, &id, &lottery, all_rows()).unwrap();
    for serial in 0..31 {
        let checked = checked(&ledger, &id, serial).unwrap();
        let place = |ranking: &[u64]| ranking.iter().position(|s| *s == serial);
        let rank = place(&second).or(place(&first)).map(|rank| rank as u64);
        assert_eq!(checked.verdict.rank(), rank, "{serial}");
        let choice = place(&order).map(|rank| rank as u64);
        assert_eq!(checked.choice_rank, choice, "{serial}");
        let entered = [(FIRST, &first), (SECOND, &second)];
        let entered = entered
            .iter()
            .filter(|(_, ranking)| place(ranking).is_some());
        let entered: Vec<u32> = entered.map(|(tier, _)| *tier).collect();
        assert_eq!(checked.tiers, entered, "{serial}");
        assert_eq!(
            matches!(checked.verdict, Verdict::Won { .. }),
            won.contains(&serial)
        );
    }
    // Another rank in the order of choice, or none, is no proof.
    let proof = prove::prove_applicant(&ledger.state, &ledger.map_root, &id, order[0]);
    let proof = proof.unwrap().unwrap();
    for choice_inclusion in [None, proof.ranking_inclusion.clone()] {
        let other = v1::ApplicantProof {
            choice_inclusion,
            ..proof.clone()
        };
        assert!(check_applicant(&ledger.map_root, &other, None).is_err());
    }
    // A prize of the first round goes to the waiting list of the second one.
    strike(&mut ledger, &id, &first[..1]);
    let of = |tier, to: u64| {
        let body = v1::Promotion {
            lottery_id: id.to_bytes(),
            attempt: 1,
            tier,
            vacated: vec![first[0]],
            serials: vec![to],
        };
        entry(EntryKind::Promotion, NOTARY, &[], &id.0, &body)
    };
    ledger.reject(&of(FIRST, first[5]), R::FieldOutOfRange);
    ledger.accept(&of(SECOND, second[8]));
    let promoted = checked(&ledger, &id, second[8]).unwrap().verdict;
    assert_eq!(promoted, Verdict::Promoted { rank: 8 });
    assert_eq!(reached(&ledger.lottery(&id).results[1]), 9);
}

#[test]
fn flats_are_chosen_once_and_in_the_drawn_order() {
    let (mut ledger, id) = certified();
    let order = ranking(&ledger, &id, ORDER);
    let unit = |n: usize| format!("3-{n}");
    let chosen = choices(
        &id,
        &[(order[0], Chosen, "3-1201"), (order[1], Chosen, "3-1202")],
    );
    let body = v1::UnitChoices::decode(chosen.signed.body.clone()).unwrap();
    let alone = entry(EntryKind::UnitChoices, NOTARY, &[], &id.0, &body);
    ledger.reject(&alone, R::ApprovalMissing);
    ledger.reject(
        &choices(&id, &[(order[1], Chosen, "3-1")]),
        R::ChoiceOutOfTurn,
    );
    let same = [
        (order[0], Chosen, "3-1201"),
        (order[1], Chosen, "3\u{2013}1201"),
    ];
    ledger.reject(&choices(&id, &same), R::UnitTaken);
    ledger.accept(&chosen);
    ledger.reject(&choices(&id, &[(order[0], Chosen, "3 1202")]), R::UnitTaken);
    // A unit that was recorded wrongly is recorded again.
    ledger.accept(&choices(&id, &[(order[0], Chosen, "3-1203")]));
    ledger.accept(&choices(&id, &[(order[0], Chosen, "3-1201")]));
    for [first, second] in [["3-1202", "3-1201"], ["3-1201", "3-1202"]] {
        let exchanged = [(order[0], Chosen, first), (order[1], Chosen, second)];
        ledger.accept(&choices(&id, &exchanged));
    }
    ledger.reject(
        &choices(&id, &[(order[2], Chosen, " 3-9")]),
        R::FieldOutOfRange,
    );
    ledger.reject(
        &choices(&id, &[(order[2], Absent, "3-9")]),
        R::FieldOutOfRange,
    );
    let loser = ranking(&ledger, &id, SECOND)[8];
    ledger.reject(
        &choices(&id, &[(loser, Chosen, "3-9")]),
        R::ChoiceNotPossible,
    );
    ledger.reject(&choices(&id, &[(4, Chosen, "3-9")]), R::ChoiceNotPossible);

    // Who does not come is passed over and can choose later.
    ledger.accept(&choices(
        &id,
        &[(order[2], Absent, ""), (order[3], Chosen, "3-4")],
    ));
    ledger.reject(&choices(&id, &[(order[2], Absent, "")]), R::ChoiceOutOfTurn);
    ledger.accept(&choices(&id, &[(order[2], Chosen, "3-3")]));
    // A written renunciation frees flat and place at once, out of turn, too.
    ledger.accept(&choices(
        &id,
        &[(order[0], Renounced, ""), (order[4], Renounced, "")],
    ));
    ledger.accept(&choices(&id, &[(order[5], Chosen, "3-1201")]));
    let renounced = checked(&ledger, &id, order[0]).unwrap().verdict;
    assert!(matches!(renounced, Verdict::Renounced { .. }));

    let second = ranking(&ledger, &id, SECOND);
    let freed = [order[0], order[4]];
    let mut vacated = freed.to_vec();
    vacated.sort_unstable();
    let up = &second[8..10];
    let body = v1::Promotion {
        lottery_id: id.to_bytes(),
        attempt: 1,
        tier: SECOND,
        vacated,
        serials: up.to_vec(),
    };
    ledger.accept(&entry(EntryKind::Promotion, NOTARY, &[], &id.0, &body));
    // Those who moved up choose after the others, in their order.
    ledger.reject(&choices(&id, &[(up[0], Chosen, "5-1")]), R::ChoiceOutOfTurn);
    let names: Vec<String> = (6..order.len()).map(unit).collect();
    let others = order[6..].iter().zip(&names);
    let others: Vec<_> = others
        .map(|(serial, unit)| (*serial, Chosen, &unit[..]))
        .collect();
    ledger.accept(&choices(&id, &others));
    let last = ledger.lottery(&id).results[ORDER as usize].clone();
    assert_eq!(last.chosen_through, last.winners);
    ledger.reject(&choices(&id, &[(up[1], Chosen, "5-1")]), R::ChoiceOutOfTurn);
    ledger.accept(&choices(
        &id,
        &[(up[0], Chosen, "5-1"), (up[1], Chosen, "5-2")],
    ));
    let place = checked(&ledger, &id, up[1]).unwrap().place;
    assert_eq!(place.unit, "5-2");
    Parts::of(&(ledger, id)).replay().unwrap();
}

#[test]
fn after_a_draw_that_was_seen_people_can_only_be_added() {
    let (mut ledger, id) = corrected();
    ledger.now += NOTICE;
    ledger.accept(&digits(&ledger, &id, &[0, 9, 4], &[2, 28, 0]));
    seeded(&mut ledger, &id);
    let paper = Bytes::copy_from_slice(&PAPER);
    ledger.accept(&void(&id, &void_body(&id, 1, &paper)));
    let lottery = ledger.lottery(&id);
    assert_eq!(
        (lottery.attempt, lottery.stage()),
        (2, LotteryStage::Frozen)
    );
    ledger.reject(&correction(&ledger, &id, &[5]), R::RosterSeen);
    ledger.accept(&correction(&ledger, &id, &[]));
    ledger.accept(&chunk(&id, 31, &rows(30..33)));
    freeze_all(&mut ledger, &id);
    // Nobody has seen a draw with those who were added.
    ledger.reject(&correction(&ledger, &id, &[30]), R::RosterSeen);
    ledger.accept(&correction(&ledger, &id, &[33]));
    freeze_all(&mut ledger, &id);
    ledger.now += NOTICE;
    ledger.accept(&digits(&ledger, &id, &[7, 7, 7], &[31, 32, 0]));
    seeded(&mut ledger, &id);
    published(&mut ledger, &id);
    let rows = [all_rows(), rows(30..33)].concat();
    let lottery = ledger.lottery(&id);
    recompute(&ledger.chain, &id, &lottery, rows).unwrap();
    assert!(matches!(
        checked(&ledger, &id, 4).unwrap().verdict,
        Verdict::Removed { .. }
    ));
    Parts::of(&(ledger, id)).replay().unwrap();
}

#[test]
fn a_corrected_lottery_that_ends_without_a_result_is_accepted_again() {
    let (mut ledger, id) = corrected();
    let paper = Bytes::copy_from_slice(&PAPER);
    for attempt in 1..=2 {
        ledger.now += 60_000;
        ledger.accept(&void(&id, &void_body(&id, attempt, &paper)));
    }
    assert_eq!(ledger.lottery(&id).stage(), LotteryStage::Voided);
    Parts::of(&(ledger, id)).replay().unwrap();
}

#[test]
fn a_closed_lottery_was_seen_once_its_last_contributor_could_draw_it() {
    let mut rules = housing_rules();
    rules.seed_profile = v1::SeedProfile::Closed as i32;
    (rules.beacon, rules.beacon_margin_ms) = (Bytes::new(), 0);
    for contributors in 1..=3 {
        let (mut ledger, id) = opened_in(4, &rules);
        ledger.accept(&chunk(&id, 0, &rows(0..ROWS)));
        freeze_all(&mut ledger, &id);
        ledger.now += NOTICE;
        ledger.accept(&digits(&ledger, &id, &[0, 9, 4], &[2, 28, 0]));
        for n in 1..=contributors {
            let body = contribution_body(&ledger, &id, n);
            ledger.accept(&contribution(&id, &body));
        }
        let lottery = ledger.lottery(&id);
        assert_eq!(lottery.seed.is_empty(), contributors < 3);
        assert!(ledger.now < lottery.contributions_close_ms);
        let paper = Bytes::copy_from_slice(&PAPER);
        ledger.accept(&void(&id, &void_body(&id, 1, &paper)));
        let removal = correction(&ledger, &id, &[5]);
        match contributors {
            1 => ledger.accept(&removal),
            _ => ledger.reject(&removal, R::RosterSeen),
        }
        Parts::of(&(ledger, id)).replay().unwrap();
    }
}

#[test]
fn without_digits_the_seed_begins_with_the_end_of_the_notice_period() {
    let mut rules = housing_rules();
    (rules.with_dice, rules.representatives) = (false, 0);
    let (mut ledger, id) = opened_in(4, &rules);
    ledger.accept(&chunk(&id, 0, &rows(0..ROWS)));
    freeze_all(&mut ledger, &id);
    let body = contribution_body(&ledger, &id, 1);
    ledger.now += NOTICE - 1;
    ledger.reject(&contribution(&id, &body), R::NoticePeriod);
    ledger.accept(&correction(&ledger, &id, &[5]));
    assert_eq!(ledger.lottery(&id).contributions_close_ms, 0);
    freeze_all(&mut ledger, &id);
    let body = contribution_body(&ledger, &id, 1);
    ledger.reject(&contribution(&id, &body), R::NoticePeriod);
    ledger.now += NOTICE;
    let lottery = ledger.lottery(&id);
    assert_eq!(lottery.contributions_close_ms, ledger.now + WINDOW);
    ledger.reject(&correction(&ledger, &id, &[6]), R::RosterFinal);
    ledger.accept(&contribution(&id, &body));
    ledger.reject(&contribution(&id, &body), R::ContributionTwice);
    ledger.now += 5;
    seeded_by(&mut ledger, &id, &[3]);
    published(&mut ledger, &id);
    Parts::of(&(ledger, id)).replay().unwrap();
}

#[test]
fn a_test_draw_is_drawn_and_never_certified() {
    let mut rules = rules();
    rules.test_draw = true;
    let (mut ledger, id) = opened_in(4, &rules);
    ledger.accept(&chunk(&id, 0, &rows(0..ROWS)));
    freeze_all(&mut ledger, &id);
    ledger.accept(&dice(&id, &[1, 6, 3]));
    seeded(&mut ledger, &id);
    published(&mut ledger, &id);
    ledger.reject(&certify(&id), R::TestDraw);
    let checked = checked(&ledger, &id, 0).unwrap();
    assert!(checked.lottery.rules.unwrap().test_draw);
}

#[test]
fn rules_that_lead_back_or_cost_too_much_are_rejected() {
    type Change = fn(&mut v1::LotteryOpen);
    let wrong: Vec<(&str, Change)> = vec![
        ("then", |r| r.tiers[1].then = 1),
        ("then", |r| r.tiers[0].then = 1),
        ("then", |r| r.tiers[0].then = 3),
        ("waiting_list", |r| r.tiers[0].waiting_list = 1),
        ("max_rows", |r| r.max_rows = MAX_LOTTERY_ROWS / 3 + 1),
        ("quota", |r| r.tiers[0].quota = MAX_CHOOSERS),
        ("redemption_window_ms", |r| r.redemption_window_ms = 1),
        ("objection_window_ms", |r| r.objection_window_ms = 0),
        ("with_dice", |r| r.with_dice = false),
        ("representatives", |r| r.representatives = 33),
        ("notice_ms", |r| r.notice_ms = u64::MAX),
    ];
    assert_eq!(rounds::most_rankings(&housing_rules()), 3);
    check_rules(&housing_rules()).unwrap();
    for (field, change) in wrong {
        let mut rules = housing_rules();
        change(&mut rules);
        let error = check_rules(&rules).unwrap_err().to_string();
        assert!(error.starts_with(field), "{field}: {error}");
    }
    let mut ledger = Ledger::new();
    ledger.edition = 3;
    ledger.reject(&open(&housing_rules()), R::BodyMalformed);
    ledger.edition = 4;
    ledger.accept(&open(&housing_rules()));
}
