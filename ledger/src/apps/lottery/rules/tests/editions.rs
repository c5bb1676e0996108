//! Lotteries under each edition of the rules: earlier ones keep what they had, and from edition 3 on a
//! void neither wastes work nor answers an objection.

use super::objections::{objection, objection_body, ruling};
use super::promotions::promotion;
use super::*;
use crate::apps::lottery::check::Checked;
use crate::apps::lottery::objections::{Relevance, relevance};
use crate::apps::lottery::{OBJECTION_NAMESPACE, STANDING_NAMESPACE};
use v1::PlaceStatus;
use v1::RulingDecision::{Dismissed, Upheld};

const HEARING: u64 = 50_000;

/// A lottery under this edition, with a frozen roster and dice to come.
fn frozen_in(edition: u32) -> (Ledger, Hash) {
    let mut genesis = genesis();
    genesis.rules_version = edition;
    let mut ledger = Ledger::of(&genesis);
    let opening = open(&v1::LotteryOpen {
        objection_window_ms: HEARING,
        ..rules()
    });
    ledger.accept(&opening);
    let id = opening.id;
    ledger.accept(&chunk(&id, 0, &rows(0..ROWS)));
    let root = ledger.lottery(&id).roster_root;
    ledger.accept(&freeze(&id, &root, ROWS.into()));
    (ledger, id)
}

/// Goes on with an attempt that can only be voided, voids it, and begins the next one.
fn earlier_rules_in(edition: u32) -> Hash {
    let (mut ledger, id) = frozen_in(edition);
    let whole = objection(&id, vec![]);
    ledger.accept(&whole);
    ledger.accept(&objection(&id, vec![3, 4]));
    ledger.now += HEARING;
    ledger.accept(&ruling(&id, &whole, Upheld));
    ledger.accept(&dice(&id, &[1, 6, 3]));
    let given = contribution_body(&ledger, &id, 2);
    ledger.accept(&contribution(&id, &given));
    let lottery = ledger.lottery(&id);
    ledger.now = lottery.contributions_close_ms + 1;
    ledger.certificate(ledger.now, ledger.now);
    ledger.accept(&round(&id, lottery.beacon_round));
    ledger.accept(&batch(&id, 0, 0, winners(&ledger, &id, 0, 0)));
    ledger.accept(&void(&id, &void_body(&id, 1, &PAPER.to_vec().into())));
    let lottery = ledger.lottery(&id);
    assert_eq!((lottery.attempt, lottery.objections), (2, 0));
    ledger.map_root
}

/// The roots are those that the program computed before edition 3.
#[test]
fn lotteries_of_earlier_editions_keep_their_states() {
    for (edition, root) in [
        (
            1,
            "43875c41f6df0b3e5e884066064e53414ad618b43055de84bdf1a4d2e8ab4c69",
        ),
        (
            2,
            "4719346c321c3e4fe1474aa3724f6db12bc575de82be4030f614630847346886",
        ),
    ] {
        assert_eq!(earlier_rules_in(edition).to_string(), root);
    }
}

/// The dice of the current attempt.
fn throw(ledger: &Ledger, id: &Hash) -> Admitted {
    let body = v1::DiceRoll {
        attempt: ledger.lottery(id).attempt,
        ..dice_body(id, &[1, 6, 3])
    };
    entry(EntryKind::DiceRoll, NOTARY, &[], &id.0, &body)
}

fn pinned(ledger: &Ledger, id: &Hash) -> Admitted {
    let lottery = ledger.lottery(id);
    let body = v1::BeaconRound {
        attempt: lottery.attempt,
        ..round_body(id, lottery.beacon_round)
    };
    entry(EntryKind::BeaconRound, AUTHORITY, &[], &id.0, &body)
}

/// From the dice to the last batch of the current attempt.
fn draw(ledger: &mut Ledger, id: &Hash) {
    ledger.accept(&throw(ledger, id));
    ledger.now = ledger.lottery(id).contributions_close_ms + 1;
    ledger.certificate(ledger.now, ledger.now);
    ledger.accept(&pinned(ledger, id));
    let lottery = ledger.lottery(id);
    for (tier, result) in (0u32..).zip(&lottery.results) {
        let winners = result.winners as usize;
        let ranked = ranking_slice(&ledger.state, id, lottery.attempt, tier, 0, winners).unwrap();
        for (n, serials) in (0u32..).zip(ranked.chunks(3)) {
            ledger.accept(&batch_of(id, lottery.attempt, tier, n, serials.to_vec()));
        }
    }
    assert_eq!(ledger.lottery(id).stage(), LotteryStage::Complete);
}

pub(super) fn end_attempt(ledger: &mut Ledger, id: &Hash) {
    let attempt = ledger.lottery(id).attempt;
    let body = void_body(id, attempt, &PAPER.to_vec().into());
    ledger.accept(&void(id, &body));
}

pub(super) fn place(ledger: &Ledger, id: &Hash, attempt: u32, serial: u64) -> v1::PlaceState {
    let key = place_key(id, attempt, serial);
    map_message(ledger, PLACE_NAMESPACE, &key).unwrap_or_default()
}

fn checked(ledger: &Ledger, id: &Hash, serial: u64) -> Checked {
    let proof = prove::prove_applicant(&ledger.state, &ledger.map_root, id, serial);
    let proof = proof.unwrap().unwrap();
    check_applicant(&ledger.map_root, &proof, None).unwrap()
}

fn verdict(ledger: &Ledger, id: &Hash, serial: u64) -> Verdict {
    checked(ledger, id, serial).verdict
}

fn ruling_in(attempt: u32, id: &Hash, about: &Admitted, decision: v1::RulingDecision) -> Admitted {
    let body = v1::Ruling {
        lottery_id: id.to_bytes(),
        attempt,
        objection: about.id.to_bytes(),
        decision: decision as i32,
        document_hash: PAPER.to_vec().into(),
    };
    entry(EntryKind::Ruling, NOTARY, &[REGISTRAR], &id.0, &body)
}

#[test]
fn an_attempt_that_can_only_be_voided_takes_the_round_and_nothing_else() {
    let tainted = RejectReason::AttemptTainted;
    let taint = |ledger: &mut Ledger, id: &Hash| {
        let whole = objection(id, vec![]);
        ledger.accept(&whole);
        ledger.now += HEARING;
        ledger.accept(&ruling(id, &whole, Upheld));
    };
    let (mut ledger, id) = frozen_in(3);
    taint(&mut ledger, &id);
    ledger.reject(&throw(&ledger, &id), tainted);
    end_attempt(&mut ledger, &id);

    let (mut ledger, id) = frozen_in(3);
    ledger.accept(&throw(&ledger, &id));
    taint(&mut ledger, &id);
    let given = contribution_body(&ledger, &id, 2);
    ledger.reject(&contribution(&id, &given), tainted);
    let end = void(&id, &void_body(&id, 1, &PAPER.to_vec().into()));
    ledger.now = ledger.lottery(&id).contributions_close_ms + 1;
    ledger.certificate(ledger.now, ledger.now);
    ledger.reject(&end, RejectReason::VoidRoundPending);
    ledger.accept(&pinned(&ledger, &id));
    ledger.reject(&batch(&id, 0, 0, winners(&ledger, &id, 0, 0)), tainted);
    ledger.accept(&end);

    let (mut ledger, id) = frozen_in(3);
    draw(&mut ledger, &id);
    taint(&mut ledger, &id);
    ledger.reject(&promotion(&id, &[0], &[]), tainted);
    ledger.reject(&certify(&id), tainted);
}

#[test]
fn applicants_read_that_a_draw_does_not_count_whatever_the_edition() {
    for edition in [1, 3] {
        let (mut ledger, id) = frozen_in(edition);
        draw(&mut ledger, &id);
        let winner = winners(&ledger, &id, 0, 0)[0];
        assert!(matches!(verdict(&ledger, &id, winner), Verdict::Won { .. }));
        for is_last in [false, true] {
            let whole = entry(
                EntryKind::Objection,
                NOTARY,
                &[],
                &id.0,
                &v1::Objection {
                    attempt: ledger.lottery(&id).attempt,
                    ..objection_body(&id, vec![])
                },
            );
            ledger.accept(&whole);
            ledger.now += HEARING;
            let attempt = ledger.lottery(&id).attempt;
            ledger.accept(&ruling_in(attempt, &id, &whole, Upheld));
            for serial in 0..u64::from(ROWS) {
                assert_eq!(verdict(&ledger, &id, serial), Verdict::Annulled { is_last });
            }
            end_attempt(&mut ledger, &id);
            if is_last {
                assert_eq!(verdict(&ledger, &id, winner), Verdict::Voided);
            } else {
                let stage = LotteryStage::Frozen;
                assert_eq!(
                    verdict(&ledger, &id, winner),
                    Verdict::NotDrawnYet { stage }
                );
                draw(&mut ledger, &id);
            }
        }
    }
}

#[test]
fn a_void_neither_answers_an_objection_nor_undoes_a_ruling() {
    use RejectReason as R;
    let (mut ledger, id) = frozen_in(3);
    draw(&mut ledger, &id);
    let (struck, contested, cleared) = (3, 4, 5);
    let upheld = objection(&id, vec![struck]);
    let open = objection(&id, vec![struck, contested]);
    let dismissed = objection(&id, vec![cleared]);
    let since = ledger.now;
    for about in [&upheld, &open, &dismissed] {
        ledger.accept(about);
    }
    ledger.now += HEARING;
    ledger.accept(&ruling(&id, &upheld, Upheld));
    ledger.accept(&ruling(&id, &dismissed, Dismissed));
    end_attempt(&mut ledger, &id);

    let lottery = ledger.lottery(&id);
    assert_eq!((lottery.attempt, lottery.rules_version), (2, 3));
    assert_eq!((lottery.objections, lottery.objections_open), (1, 1));
    assert_eq!(place(&ledger, &id, 2, struck).status(), PlaceStatus::Struck);
    let noted = place(&ledger, &id, 2, contested);
    assert_eq!(
        (noted.objections_open, noted.contested_since_ms),
        (1, since)
    );
    assert_eq!(place(&ledger, &id, 2, cleared), v1::PlaceState::default());
    // An objection is recorded once, and those concerned answer once the new results are published.
    ledger.reject(&open, R::LotteryWrongAttempt);
    ledger.reject(&ruling_in(1, &id, &open, Upheld), R::LotteryWrongAttempt);
    ledger.reject(&ruling_in(2, &id, &open, Upheld), R::RulingEarly);
    draw(&mut ledger, &id);
    assert!(matches!(
        verdict(&ledger, &id, struck),
        Verdict::Struck { .. }
    ));
    let published = ledger.now;
    let seen = checked(&ledger, &id, contested);
    assert_eq!(seen.contested_until(), Some(published + HEARING));
    let document_hash = DEED.to_vec().into();
    let deed = v1::LotteryCertify {
        lottery_id: id.to_bytes(),
        attempt: 2,
        document_hash,
    };
    let deed = entry(EntryKind::LotteryCertify, NOTARY, &[], &id.0, &deed);
    ledger.now = published + HEARING - 1;
    ledger.reject(&ruling_in(2, &id, &open, Upheld), R::RulingEarly);
    ledger.now = published + HEARING + 1;
    ledger.reject(&deed, R::ObjectionsOpen);
    ledger.accept(&ruling_in(2, &id, &open, Upheld));
    ledger.reject(&ruling_in(2, &id, &open, Dismissed), R::ObjectionRuled);
    ledger.reject(&ruling_in(2, &id, &upheld, Dismissed), R::ObjectionRuled);
    assert_eq!(
        place(&ledger, &id, 2, contested).status(),
        PlaceStatus::Struck
    );
    ledger.accept(&deed);
    let lottery = ledger.lottery(&id);
    assert_eq!((lottery.objections, lottery.objections_open), (1, 0));
}

#[test]
fn a_lottery_keeps_the_edition_with_which_it_was_opened() {
    let (mut ledger, id) = frozen_in(2);
    ledger.edition = 3;
    let whole = objection(&id, vec![]);
    ledger.accept(&whole);
    let open = objection(&id, vec![3]);
    ledger.accept(&open);
    ledger.now += HEARING;
    ledger.accept(&ruling(&id, &whole, Upheld));
    ledger.accept(&throw(&ledger, &id));
    end_attempt(&mut ledger, &id);
    let lottery = ledger.lottery(&id);
    assert_eq!((lottery.attempt, lottery.rules_version), (2, 0));
    assert_eq!(lottery.objections_open, 0);
    let unknown = RejectReason::ObjectionUnknown;
    ledger.reject(&ruling_in(2, &id, &open, Dismissed), unknown);
}

#[test]
fn the_objections_that_count_are_those_that_the_state_counts() {
    use Relevance::{Counts, DecidedEarlier, Dropped};
    for (edition, expected) in [
        (2, [Dropped, Dropped, Dropped, Counts]),
        (3, [DecidedEarlier, Counts, Counts, Counts]),
    ] {
        let (mut ledger, id) = frozen_in(edition);
        let [early, late, open] = [3, 4, 5].map(|serial| objection(&id, vec![serial]));
        for about in [&early, &late, &open] {
            ledger.accept(about);
        }
        ledger.accept(&ruling(&id, &early, Dismissed));
        end_attempt(&mut ledger, &id);
        let body = v1::Objection {
            attempt: 2,
            ..objection_body(&id, vec![6])
        };
        let new = entry(EntryKind::Objection, NOTARY, &[], &id.0, &body);
        ledger.accept(&new);
        let ruled = ledger.apply(&ruling_in(2, &id, &late, Dismissed));
        assert_eq!(ruled.is_ok(), expected[1] == Counts);

        let check = |ledger: &Ledger| {
            let lottery = ledger.lottery(&id);
            let found = [&early, &late, &open, &new].map(|about| {
                let state = map_message(ledger, OBJECTION_NAMESPACE, &about.id.0);
                relevance(&lottery, &state.unwrap())
            });
            assert_eq!(found, expected, "{edition} {:?}", lottery.stage());
            let counted = found.iter().filter(|it| **it == Counts).count();
            assert_eq!(counted, lottery.objections as usize);
        };
        check(&ledger);
        // The void of the last attempt begins no other, so the same objections count.
        end_attempt(&mut ledger, &id);
        assert_eq!(ledger.lottery(&id).stage(), LotteryStage::Voided);
        check(&ledger);
    }
}

#[test]
fn a_void_takes_over_only_so_many_objections() {
    let full = RejectReason::ObjectionsTooMany;
    let (mut ledger, id) = frozen_in(3);
    let mut fill = |objections: usize, rows: u64| {
        let list = v1::StandingObjections {
            revision: 1,
            objections: vec![vec![7; 32].into(); objections],
            rows,
        };
        let put = |ctx: &mut Ctx<'_, '_>| {
            ctx.map_put(STANDING_NAMESPACE, &id.0, canonical::encode(&list));
            Ok(())
        };
        ledger.block(put).unwrap();
        ledger.apply(&objection(&id, vec![3, 4]))
    };
    assert_eq!(fill(MAX_STANDING - 1, 0), Err(full));
    assert_eq!(fill(1, MAX_STANDING_ROWS - 1), Err(full));
    assert_eq!(fill(MAX_STANDING - 2, MAX_STANDING_ROWS - 2), Ok(()));
    // The last place is for an objection to the attempt as a whole.
    ledger.reject(&objection(&id, vec![5]), full);
    ledger.accept(&objection(&id, vec![]));
    ledger.reject(&objection(&id, vec![]), full);
    // Rulings make room.
    ledger.accept(&ruling(&id, &objection(&id, vec![]), Dismissed));
    ledger.accept(&ruling(&id, &objection(&id, vec![3, 4]), Dismissed));
    ledger.accept(&objection(&id, vec![5]));
}

#[test]
fn a_contact_is_known_from_edition_3_on() {
    let named = |contact: &str| {
        open(&v1::LotteryOpen {
            contact: contact.to_owned(),
            ..rules()
        })
    };
    let apply = |edition, entry: &Admitted| {
        let mut ledger = Ledger::new();
        ledger.edition = edition;
        ledger.apply(entry)
    };
    let good = named("公证处 010-1234 5678");
    assert_eq!(apply(2, &good), Err(RejectReason::BodyMalformed));
    assert_eq!(apply(3, &good), Ok(()));
    let long = "x".repeat(401);
    for wrong in ["a\u{202e}b", "two\nlines", &long[..]] {
        let rejected = Err(RejectReason::FieldOutOfRange);
        assert_eq!(apply(3, &named(wrong)), rejected, "{wrong:?}");
    }
}
