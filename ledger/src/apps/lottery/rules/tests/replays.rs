//! Replays: what the rules accepted is accepted again, and what they would have rejected is found,
//! whoever certified it.

use proptest::prelude::*;
use proptest::test_runner::RngSeed;

use super::closed::closed_rules;
use super::objections::{objection, objection_body, ruling, strike};
use super::promotions::promotion;
use super::schedule::{Walk, op};
use super::*;
use crate::apps::lottery::recorded::{Act, Recorded};
use crate::apps::lottery::replay::{self, ReplayError};
use crate::apps::lottery::tests::end_to_end;
use crate::data::{admission, records};
use crate::governance::epochs::Epochs;

type Falsify = fn(&mut Parts);

/// The parts of a record, which a test can falsify.
pub(super) struct Parts {
    chain: Chain,
    id: Hash,
    state: v1::LotteryState,
    voided: Vec<v1::LotteryState>,
    entries: Vec<Recorded>,
    until_ms: u64,
    rules_version: u32,
}

impl Parts {
    pub(super) fn of((ledger, id): &(Ledger, Hash)) -> Parts {
        let state = ledger.lottery(id);
        let attempt = |void: &v1::AttemptVoid| {
            let key = attempt_key(id, void.attempt);
            map_message(ledger, ATTEMPT_NAMESPACE, &key).unwrap()
        };
        let recorded = |(leaf_index, now_ms, entry): &(u64, u64, Admitted)| {
            let mut entry = entry.clone();
            entry.envelope.not_after_ms = *now_ms;
            Recorded::of(*leaf_index, &entry, Bytes::copy_from_slice).unwrap()
        };
        Parts {
            chain: ledger.chain.clone(),
            id: *id,
            voided: state.voids.iter().map(attempt).collect(),
            entries: ledger.accepted.iter().filter_map(recorded).collect(),
            until_ms: ledger.now,
            rules_version: ledger.edition,
            state,
        }
    }

    pub(super) fn replay(&self) -> Result<(), ReplayError> {
        let epochs = Epochs::of_genesis(&self.chain);
        let record = replay::Record {
            chain: &self.chain,
            id: &self.id,
            state: &self.state,
            voided: &self.voided,
            entries: &self.entries,
            authors: &self.chain.genesis.authors,
            epochs: &epochs,
            until_ms: self.until_ms,
            rules_version: self.rules_version,
        };
        record.replay_roster()?;
        record.replay_attempts()
    }

    /// The position of the last entry of this kind.
    fn last(&self, kind: EntryKind) -> usize {
        let of_kind = |entry: &Recorded| entry.envelope.kind() == kind;
        self.entries.iter().rposition(of_kind).unwrap()
    }

    fn again(&mut self, kind: EntryKind) {
        let at = self.last(kind);
        self.entries.insert(at, self.entries[at].clone());
    }

    /// Changes the body of the last entry of this kind.
    fn rewrite<M: Message + Default>(&mut self, kind: EntryKind, change: impl FnOnce(&mut M)) {
        let at = self.last(kind);
        let entry = &mut self.entries[at];
        let mut body = M::decode(entry.body.clone()).unwrap();
        change(&mut body);
        entry.body = canonical::encode(&body);
        entry.act = Act::of(kind, &entry.body).unwrap().unwrap();
    }
}

/// The first attempt is voided before its draw, the second one is drawn and published.
fn drawn_in_the_second_attempt() -> (Ledger, Hash) {
    let (mut ledger, id) = contributing();
    let given = contribution_body(&ledger, &id, 2);
    ledger.accept(&contribution(&id, &given));
    let paper = Bytes::copy_from_slice(&PAPER);
    ledger.accept(&void(&id, &void_body(&id, 1, &paper)));

    ledger.now += 5_000;
    let throw = v1::DiceRoll {
        attempt: 2,
        ..dice_body(&id, &[4, 4])
    };
    ledger.accept(&entry(EntryKind::DiceRoll, NOTARY, &[], &id.0, &throw));
    for n in [3, 1] {
        ledger.now += 1_000;
        let given = contribution_body(&ledger, &id, n);
        ledger.accept(&contribution(&id, &given));
    }
    let lottery = ledger.lottery(&id);
    ledger.now = lottery.contributions_close_ms + 1;
    ledger.certificate(ledger.now, ledger.now);
    let round = v1::BeaconRound {
        attempt: 2,
        ..round_body(&id, lottery.beacon_round)
    };
    let round = entry(EntryKind::BeaconRound, AUTHORITY, &[], &id.0, &round);
    ledger.accept(&round);
    for (tier, result) in (0u32..).zip(&ledger.lottery(&id).results) {
        let won = ranking_slice(&ledger.state, &id, 2, tier, 0, result.winners as usize);
        for (n, serials) in (0u32..).zip(won.unwrap().chunks(3)) {
            ledger.now += 10;
            ledger.accept(&batch_of(&id, 2, tier, n, serials.to_vec()));
        }
    }
    (ledger, id)
}

/// A winner is struck, another one does not redeem the prize in time, and two others get them. One
/// of these does not redeem it, either.
fn promoted() -> (Ledger, Hash) {
    let mut rules = rules();
    rules.tiers[0].waiting_list = 8;
    rules.objection_window_ms = 50_000;
    rules.redemption_window_ms = 600_000;
    let (mut ledger, id) = completed(&rules);
    let rank = ranking_slice(&ledger.state, &id, 1, 0, 0, 10).unwrap();
    strike(&mut ledger, &id, &rank[..1]);
    let dismissed = objection(&id, vec![]);
    ledger.accept(&dismissed);
    ledger.accept(&ruling(&id, &dismissed, v1::RulingDecision::Dismissed));
    ledger.accept(&promotion(&id, &rank[..1], &rank[5..6]));
    ledger.now += 1;
    ledger.accept(&certify(&id));
    for (from, to) in [(1, 6), (6, 7)] {
        ledger.now += 600_001;
        ledger.accept(&promotion(&id, &[rank[from]], &[rank[to]]));
    }
    (ledger, id)
}

/// All but one contributed to a closed lottery, which dropped that one after the first attempt.
fn without_an_absentee() -> (Ledger, Hash) {
    let (mut ledger, id) = opened(&closed_rules());
    ledger.accept(&chunk(&id, 0, &rows(0..ROWS)));
    let root = ledger.lottery(&id).roster_root;
    ledger.accept(&freeze(&id, &root, ROWS.into()));
    ledger.accept(&dice(&id, &[1, 6, 3]));
    ledger.now += WINDOW + 1;
    let absent = v1::LotteryVoid {
        absentees: vec![seed_key(2)],
        ..void_body(&id, 1, &Bytes::copy_from_slice(&PAPER))
    };
    ledger.accept(&void(&id, &absent));
    let throw = v1::DiceRoll {
        attempt: 2,
        ..dice_body(&id, &[4, 4])
    };
    ledger.accept(&entry(EntryKind::DiceRoll, NOTARY, &[], &id.0, &throw));
    for n in [3, 1] {
        ledger.now += WINDOW;
        let given = contribution_body(&ledger, &id, n);
        ledger.accept(&contribution(&id, &given));
    }
    assert_eq!(ledger.lottery(&id).stage(), LotteryStage::Drawing);
    (ledger, id)
}

/// The close was certified in time, but the round never came, and the members voided the attempt after
/// a week. The notary objected before the next dice.
fn without_a_round() -> (Ledger, Hash) {
    let (mut ledger, id) = closed();
    let pinned = ledger.lottery(&id).beacon_round;
    let round_ms = beacon::round_time_ms(&private_beacon(BEACON), pinned);
    ledger.now = round_ms + close::ROUND_PATIENCE_MS;
    let paper = Bytes::copy_from_slice(&PAPER);
    ledger.accept(&void(&id, &void_body(&id, 1, &paper)));
    let body = v1::Objection {
        attempt: 2,
        ..objection_body(&id, vec![3])
    };
    ledger.now += 10;
    ledger.accept(&entry(EntryKind::Objection, NOTARY, &[], &id.0, &body));
    ledger.now += 10;
    let throw = v1::DiceRoll {
        attempt: 2,
        ..dice_body(&id, &[4, 4])
    };
    ledger.accept(&entry(EntryKind::DiceRoll, NOTARY, &[], &id.0, &throw));
    (ledger, id)
}

/// The time of a void is not in any state. Entries can be signed for different and long periods, so
/// these do not show it, either.
#[test]
fn a_void_long_after_the_close_is_accepted_again_whatever_the_lifetimes() {
    let scene = without_a_round();
    for lifetime in [3_600_000, 2 * close::ROUND_PATIENCE_MS] {
        let mut parts = Parts::of(&scene);
        parts.chain.limits.max_entry_lifetime_ms = lifetime;
        let at = parts.last(EntryKind::LotteryVoid);
        parts.entries[at].envelope.not_after_ms += 3_600_000;
        assert!(parts.voided[0].close_certified);
        assert_eq!(parts.replay(), Ok(()), "{lifetime}");
    }
}

/// The first attempt is voided with two objections open, and one of them is upheld in the second.
fn with_standing_objections() -> (Ledger, Hash) {
    let mut rules = rules();
    rules.objection_window_ms = 50_000;
    let (mut ledger, id) = opened_in(3, &rules);
    ledger.accept(&chunk(&id, 0, &rows(0..ROWS)));
    let root = ledger.lottery(&id).roster_root;
    ledger.accept(&freeze(&id, &root, ROWS.into()));
    let whole = objection(&id, vec![]);
    let single = objection(&id, vec![3, 4]);
    ledger.accept(&whole);
    ledger.now += 20_000;
    ledger.accept(&single);
    let paper = Bytes::copy_from_slice(&PAPER);
    ledger.accept(&void(&id, &void_body(&id, 1, &paper)));
    ledger.now += 30_000;
    let body = v1::Ruling {
        lottery_id: id.to_bytes(),
        attempt: 2,
        objection: whole.id.to_bytes(),
        decision: v1::RulingDecision::Upheld as i32,
        document_hash: paper,
    };
    ledger.accept(&entry(
        EntryKind::Ruling,
        NOTARY,
        &[REGISTRAR],
        &id.0,
        &body,
    ));
    let lottery = ledger.lottery(&id);
    assert_eq!((lottery.tainted, lottery.objections_open), (true, 1));
    (ledger, id)
}

#[test]
fn objections_that_outlived_a_void_are_replayed_by_their_edition() {
    let mut parts = Parts::of(&with_standing_objections());
    assert_eq!(parts.replay(), Ok(()));
    parts.rules_version = 2;
    assert!(parts.replay().is_err());
}

#[test]
fn what_the_rules_accepted_is_accepted_again_in_every_stage() {
    let scenes = [
        opened(&rules()),
        filled(),
        frozen(),
        contributing(),
        closed(),
        drawn(),
        complete(),
        drawn_in_the_second_attempt(),
        promoted(),
        without_an_absentee(),
    ];
    for (at, scene) in scenes.iter().enumerate() {
        assert_eq!(Parts::of(scene).replay(), Ok(()), "scene {at}");
    }
}

proptest! {
    #![proptest_config(ProptestConfig {
        cases: 24,
        rng_seed: RngSeed::Fixed(25),
        ..ProptestConfig::default()
    })]

    /// The lifetimes of entries say little about when they were recorded.
    #[test]
    fn whatever_the_rules_accepted_is_accepted_again(
        edition in 1..=4_u32,
        closed in any::<bool>(),
        ops in prop::collection::vec(op(), 1..40),
        lifetime in prop_oneof![Just(3_600_000_u64), Just(2 * close::ROUND_PATIENCE_MS)],
    ) {
        let mut walk = Walk::in_edition(edition, closed);
        for op in &ops {
            walk.step(op);
        }
        let mut parts = Parts::of(&(walk.ledger, walk.id));
        parts.chain.limits.max_entry_lifetime_ms = lifetime;
        for (entry, thirds) in parts.entries.iter_mut().zip((0..4).cycle()) {
            entry.envelope.not_after_ms += lifetime / 3 * thirds;
        }
        prop_assert_eq!(parts.replay(), Ok(()));
    }
}

/// In the first ones, the first close is not certified in time, and a void needs no document.
#[test]
fn a_lottery_in_real_blocks_is_accepted_again() {
    let voided_once = [1, 2, 3].map(end_to_end::Lottery::whole_in);
    for lottery in voided_once.iter().chain([&end_to_end::Lottery::housing()]) {
        let (ledger, id) = (&lottery.ledger, lottery.id);
        let state = lottery.state();
        let voided = |void: &v1::AttemptVoid| {
            let key = attempt_key(&id, void.attempt);
            ledger.map(ATTEMPT_NAMESPACE, &key).unwrap()
        };
        let entry = |leaf: u64| {
            let found = records::read_entry(&ledger.state, leaf, records::Bodies::All).unwrap();
            let entry = admission::admit(&ledger.chain, found.unwrap().entry.unwrap()).unwrap();
            let about = entry.id == id || entry.envelope.subject == id.0[..];
            let recorded = Recorded::of(leaf, &entry, Bytes::copy_from_slice).unwrap();
            recorded.filter(|_| about)
        };
        let header = ledger.tip().header;
        let parts = Parts {
            chain: ledger.chain.clone(),
            id,
            voided: state.voids.iter().map(voided).collect(),
            state,
            entries: (0..header.tree_size).filter_map(entry).collect(),
            until_ms: header.timestamp_ms,
            rules_version: header.rules_version,
        };
        assert_eq!(parts.replay(), Ok(()));
    }
}

#[test]
fn an_entry_that_the_rules_reject_is_found_though_members_certified_it() {
    use EntryKind as K;
    use RejectReason as R;
    let drawn: [(R, Falsify); 9] = [
        (R::BatchMismatch, |parts| {
            parts.rewrite(K::BatchResult, |batch: &mut v1::BatchResult| {
                batch.serials.clear();
            });
        }),
        (R::BatchMismatch, |parts| {
            parts.rewrite(K::BatchResult, |batch: &mut v1::BatchResult| {
                batch.serials.pop();
            });
        }),
        (R::BatchMismatch, |parts| {
            parts.rewrite(K::BatchResult, |batch: &mut v1::BatchResult| {
                batch.serials[0] = 0;
            });
        }),
        (R::SubjectMismatch, |parts| {
            parts.rewrite(K::BatchResult, |batch: &mut v1::BatchResult| {
                batch.lottery_id = vec![1; 32].into();
            });
        }),
        (R::ContributionLate, |parts| {
            let close = parts.state.contributions_close_ms;
            parts.state.contributions[1].timestamp_ms = close + 1;
            let at = parts.last(K::SeedContribution);
            parts.entries[at].envelope.not_after_ms = close + 1;
        }),
        (R::LotteryWrongStage, |parts| parts.again(K::DiceRoll)),
        (R::LotteryWrongStage, |parts| parts.again(K::BeaconRound)),
        (R::BeaconWrongRound, |parts| {
            parts.rewrite(K::BeaconRound, |round: &mut v1::BeaconRound| {
                round.round += 1;
            });
        }),
        (R::RosterSerialGap, |parts| {
            parts.rewrite(K::RosterChunk, |chunk: &mut v1::RosterChunk| {
                chunk.first_serial += 1;
            });
        }),
    ];
    let scene = drawn_in_the_second_attempt();
    for (at, (expected, falsify)) in drawn.into_iter().enumerate() {
        rejects(&scene, expected, falsify, at);
    }
    let twice = |parts: &mut Parts| parts.again(K::Ruling);
    rejects(&promoted(), R::ObjectionRuled, twice, 0);

    let scene = without_an_absentee();
    let dropped = contribution(&scene.1, &contribution_body(&scene.0, &scene.1, 2));
    let counts = |parts: &mut Parts| {
        let at = parts.last(K::SeedContribution);
        let entry = &mut parts.entries[at];
        entry.body = dropped.signed.body.clone();
        entry.act = Act::of(K::SeedContribution, &entry.body).unwrap().unwrap();
    };
    rejects(&scene, R::ContributorUnknown, counts, 0);
}

fn rejects(
    scene: &(Ledger, Hash),
    expected: RejectReason,
    falsify: impl FnOnce(&mut Parts),
    at: usize,
) {
    let mut parts = Parts::of(scene);
    falsify(&mut parts);
    let why = |error| match error {
        ReplayError::Rejected { rejection, .. } => format!("{:?}", rejection.reason),
        other => other.to_string(),
    };
    let found = parts.replay().map_err(why);
    assert_eq!(found, Err(format!("{expected:?}")), "case {at}");
}

#[test]
fn a_state_that_its_entries_do_not_give_is_found() {
    let scene = drawn_in_the_second_attempt();
    let cases: [(u32, &str, Falsify); 6] = [
        // An attempt that was not drawn is compared, too.
        (1, "contributions", |parts| {
            parts.voided[0].contributions.clear();
        }),
        (1, "voids", |parts| parts.voided[0].voids[0].drawn = true),
        (2, "voids", |parts| parts.state.voids[0].drawn = true),
        (2, "seed", |parts| parts.state.seed = vec![1; 32].into()),
        (2, "stage", |parts| {
            let at = parts.last(EntryKind::BatchResult);
            parts.entries.remove(at);
            parts.state.completed_at_ms = 0;
        }),
        (1, "tickets", |parts| parts.state.tickets += 1),
    ];
    for (attempt, field, falsify) in cases {
        let mut parts = Parts::of(&scene);
        falsify(&mut parts);
        let expected = Err(ReplayError::Differs { attempt, field });
        assert_eq!(parts.replay(), expected, "{field}");
    }
    let mut parts = Parts::of(&scene);
    parts.entries.remove(0);
    assert!(parts.replay().is_err());
}
