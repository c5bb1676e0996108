//! What a lottery's state says can have happened to its prizes, compared with their states in the map.

use v1::PlaceStatus;

use super::editions::{end_attempt, place};
use super::objections::{objection, strike};
use super::promotions::promotion;
use super::*;
use crate::apps::lottery::UNCONFIRMED_NAMESPACE;
use crate::apps::lottery::places::PrizeChanges::{self, Anything, Notes, Nothing};
use crate::apps::lottery::places::possible_changes;
use crate::chain::NEWEST_RULES;

const TO_REDEEM: u64 = 3_600_000;

/// Does what a timely certificate does to the periods that have begun.
fn confirm(ledger: &mut Ledger) {
    let none = v1::UnconfirmedPeriods {
        revision: 1,
        periods: Vec::new(),
    };
    let put = |ctx: &mut Ctx<'_, '_>| {
        ctx.map_put(UNCONFIRMED_NAMESPACE, &[], canonical::encode(&none));
        Ok(())
    };
    ledger.block(put).unwrap();
}

/// A published lottery with this waiting list and period for redemption, and the ranking of its first tier.
fn published(edition: u32, waiting_list: u32, window_ms: u64) -> (Ledger, Hash, Vec<u64>) {
    let mut rules = rules();
    // In the second tier, everybody would win.
    rules.tiers[1].quota = 5;
    for tier in &mut rules.tiers {
        tier.waiting_list = waiting_list;
    }
    rules.redemption_window_ms = window_ms;
    let (mut ledger, id) = opened_in(edition, &rules);
    ledger.accept(&chunk(&id, 0, &rows(0..ROWS)));
    let root = ledger.lottery(&id).roster_root;
    ledger.accept(&freeze(&id, &root, ROWS.into()));
    ledger.accept(&dice(&id, &[1, 6, 3]));
    confirm(&mut ledger);
    let lottery = ledger.lottery(&id);
    ledger.now = lottery.contributions_close_ms + 1;
    ledger.certificate(ledger.now, ledger.now);
    ledger.accept(&round(&id, lottery.beacon_round));
    for (tier, n) in [(0, 0), (0, 1), (1, 0), (1, 1)] {
        ledger.accept(&batch(&id, tier, n, winners(&ledger, &id, tier, n.into())));
    }
    let ranking = ranking_slice(&ledger.state, &id, 1, 0, 0, 100).unwrap();
    (ledger, id, ranking)
}

/// Asserts what has happened to the prizes in the map, and what the lottery's state says.
#[track_caller]
fn assert_changes(ledger: &Ledger, id: &Hash, actual: PrizeChanges, possible: PrizeChanges) {
    let lottery = ledger.lottery(id);
    let change = |serial| {
        let place = place(ledger, id, lottery.attempt, serial);
        match place.status() {
            _ if place == v1::PlaceState::default() => Nothing,
            PlaceStatus::Unspecified | PlaceStatus::Redeemed => Notes,
            _ => Anything,
        }
    };
    let found = (0..lottery.rows).map(change).max().unwrap();
    let edition = ledger.edition;
    assert_eq!(found, actual, "in the map, edition {edition}");
    assert_eq!(possible_changes(&lottery), possible, "edition {edition}");
    assert!(actual <= possible);
}

/// In edition 4, a renunciation can follow the certificate without a trace in the lottery's state.
fn once_certified(edition: u32, otherwise: PrizeChanges) -> PrizeChanges {
    if edition == 4 { Anything } else { otherwise }
}

#[test]
fn a_lottery_without_objections_and_redemptions_stays_as_drawn() {
    for edition in 1..=NEWEST_RULES {
        let (mut ledger, id, _) = published(edition, 2, 0);
        assert_changes(&ledger, &id, Nothing, Nothing);
        ledger.accept(&certify(&id));
        assert_changes(&ledger, &id, Nothing, once_certified(edition, Nothing));
    }
}

#[test]
fn an_objection_is_a_note_until_its_ruling_which_can_outlast_a_void() {
    for edition in 1..=NEWEST_RULES {
        let (mut ledger, id, rank) = published(edition, 2, 0);
        ledger.accept(&objection(&id, vec![rank[0]]));
        assert_changes(&ledger, &id, Notes, Notes);

        let (mut ledger, id, rank) = published(edition, 2, 0);
        strike(&mut ledger, &id, &rank[..1]);
        assert_changes(&ledger, &id, Anything, Anything);
        end_attempt(&mut ledger, &id);
        let kept = if edition < 3 { Nothing } else { Anything };
        assert_changes(&ledger, &id, kept, Anything);
    }
}

#[test]
fn a_renunciation_is_a_change() {
    for edition in 4..=NEWEST_RULES {
        let (mut ledger, id, rank) = published(edition, 2, 0);
        ledger.accept(&certify(&id));
        let body = v1::UnitChoices {
            lottery_id: id.to_bytes(),
            attempt: 1,
            choices: vec![v1::UnitChoice {
                serial: rank[0],
                result: v1::ChoiceResult::Renounced.into(),
                ..Default::default()
            }],
            document_hash: PAPER.to_vec().into(),
        };
        let kind = EntryKind::UnitChoices;
        ledger.accept(&entry(kind, NOTARY, &[REGISTRAR], &id.0, &body));
        assert_changes(&ledger, &id, Anything, Anything);
    }
}

#[test]
fn a_redemption_is_a_note() {
    for edition in 1..=NEWEST_RULES {
        let (mut ledger, id, rank) = published(edition, 2, TO_REDEEM);
        assert_changes(&ledger, &id, Nothing, Nothing);
        ledger.accept(&certify(&id));
        let redemption = redemptions::body(&ledger, &id, rank[0]);
        ledger.accept(&redemptions::at(SHOP, &id, &redemption));
        assert_changes(&ledger, &id, Notes, once_certified(edition, Notes));
    }
}

#[test]
fn an_unredeemed_prize_is_lost_with_and_without_a_waiting_list() {
    for edition in 1..=NEWEST_RULES {
        for waiting_list in [0, 1] {
            let (mut ledger, id, rank) = published(edition, waiting_list, TO_REDEEM);
            ledger.accept(&certify(&id));
            confirm(&mut ledger);
            ledger.now += TO_REDEEM + 1;
            let next = &rank[5..5 + waiting_list as usize];
            ledger.accept(&promotion(&id, &rank[..1], next));
            assert_changes(&ledger, &id, Anything, Anything);
        }
    }
}
