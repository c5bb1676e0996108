//! Each reason for which a pass does not let through, and that it does where it should.
#![allow(clippy::unwrap_used)]

mod certificates;
mod rollback;
mod scanned;

use super::super::certify::UncertifiedError;
use super::super::testing::{City, DAY, HOUR, ID_CARD, NOW, SALT, code_of, file, green};
use super::super::{DecodeError, PREFIX};
use super::*;
use crate::testing::REGION;

const MINUTE: u64 = 60_000;

/// By clocks that show the same, so that each time is met to the millisecond.
fn exact() -> GatePolicy {
    GatePolicy {
        clock_tolerance_ms: 0,
        ..GatePolicy::default()
    }
}

fn gate(city: &mut City) -> Gate {
    let trust = city.trust(NOW - DAY);
    Gate::new(trust, exact())
}

fn with(policy: GatePolicy, gate: Gate) -> Gate {
    Gate::new(gate.trust, policy)
}

/// Why the pass does not let through.
fn rejection_of(gate: &mut Gate, pass: &Pass, now_ms: u64) -> Rejection {
    match gate.judge(&pass.to_text(), now_ms, None) {
        Verdict::Rejected { why, .. } => why,
        accepted => panic!("{accepted:?}"),
    }
}

fn passes(gate: &mut Gate, pass: &Pass, now_ms: u64) -> Proven {
    match gate.judge(&pass.to_text(), now_ms, None) {
        Verdict::Accepted(proven) => *proven,
        rejected => panic!("{rejected:?}"),
    }
}

/// A city, its gate, and a fresh pass of a code with this state.
fn shown(state: v1::CodeState) -> (City, Gate, Pass) {
    let mut city = City::new("a");
    let gate = gate(&mut city);
    let pass = city.pass_of(state, NOW);
    (city, gate, pass)
}

fn of_status(status: CodeStatus) -> v1::CodeState {
    v1::CodeState {
        status: status.into(),
        ..green()
    }
}

#[test]
fn a_green_pass_is_accepted_with_what_it_proves() {
    let (city, mut gate, pass) = shown(green());
    let proven = passes(&mut gate, &pass, NOW + MINUTE);
    assert_eq!((proven.chain_id, proven.code), (city.chain.id, code_of(0)));
    assert_eq!(proven.state, green());
    assert_eq!(proven.effective, Some(CodeStatus::Green));
    assert_eq!((proven.age_ms, proven.paper), (MINUTE, false));
    assert_eq!(proven.certified.height(), city.height);
}

#[test]
fn statuses_that_the_policy_does_not_accept_are_rejected() {
    for status in [CodeStatus::Yellow, CodeStatus::Red] {
        let (_, mut gate, pass) = shown(of_status(status));
        assert_eq!(
            rejection_of(&mut gate, &pass, NOW),
            Rejection::Status(status)
        );
        let mut open = exact();
        open.accept.push(status);
        passes(&mut with(open, gate), &pass, NOW);
    }
}

#[test]
fn a_status_that_lapsed_counts_as_what_it_lapsed_to() {
    let lapses_at_ms = NOW + MINUTE;
    let to = |from: CodeStatus, to: CodeStatus| v1::CodeState {
        lapses_at_ms,
        on_lapse: to.into(),
        ..of_status(from)
    };
    let (_, mut gate, pass) = shown(to(CodeStatus::Green, CodeStatus::Yellow));
    passes(&mut gate, &pass, lapses_at_ms - 1);
    let lapsed = Rejection::Lapsed {
        at_ms: lapses_at_ms,
        shows: CodeStatus::Yellow,
    };
    assert_eq!(rejection_of(&mut gate, &pass, lapses_at_ms), lapsed);
    let (_, mut gate, pass) = shown(to(CodeStatus::Yellow, CodeStatus::Green));
    let status = Rejection::Status(CodeStatus::Yellow);
    assert_eq!(rejection_of(&mut gate, &pass, lapses_at_ms - 1), status);
    passes(&mut gate, &pass, lapses_at_ms);
}

#[test]
fn a_code_counts_inside_its_validity_only() {
    let (from_ms, until_ms) = (NOW + MINUTE, NOW + 2 * MINUTE);
    let (_, mut gate, pass) = shown(v1::CodeState {
        valid_from_ms: from_ms,
        valid_until_ms: until_ms,
        ..green()
    });
    let early = Rejection::NotYetValid { from_ms };
    assert_eq!(rejection_of(&mut gate, &pass, from_ms - 1), early);
    passes(&mut gate, &pass, from_ms);
    passes(&mut gate, &pass, until_ms - 1);
    let late = Rejection::Expired { until_ms };
    assert_eq!(rejection_of(&mut gate, &pass, until_ms), late);
}

#[test]
fn a_clock_a_minute_off_rejects_nobody_at_any_time_that_it_compares() {
    let (from_ms, until_ms) = (NOW, NOW + 10 * MINUTE);
    let (_, gate, pass) = shown(v1::CodeState {
        valid_from_ms: from_ms,
        valid_until_ms: until_ms,
        lapses_at_ms: NOW + 5 * MINUTE,
        on_lapse: CodeStatus::Yellow.into(),
        ..green()
    });
    let mut gate = with(GatePolicy::default(), gate);
    // Issued a moment ago; about to lapse; and the oldest that the policy takes.
    passes(&mut gate, &pass, from_ms - MINUTE);
    passes(&mut gate, &pass, NOW + 6 * MINUTE);
    let (_, gate, pass) = shown(green());
    passes(
        &mut with(GatePolicy::default(), gate),
        &pass,
        NOW + HOUR + MINUTE,
    );
    // Where the trust file ends, and where a recognition does.
    let (mut b, gate) = two_cities(|b| recognises(b, REGION));
    let policy = GatePolicy {
        max_age_ms: 2 * DAY,
        ..gate.policy.clone()
    };
    let pass = b.pass_of(green(), NOW);
    for (tolerance_ms, is_accepted) in [(0, false), (2 * MINUTE, true)] {
        let policy = GatePolicy {
            clock_tolerance_ms: tolerance_ms,
            ..policy.clone()
        };
        let mut gate = with(policy, gate.clone());
        let verdict = gate.judge(&pass.to_text(), NOW + HOUR + MINUTE, None);
        assert_eq!(matches!(verdict, Verdict::Accepted(_)), is_accepted);
    }
    let (_, gate, pass) = shown(green());
    let lenient = GatePolicy {
        max_age_ms: 366 * DAY,
        ..GatePolicy::default()
    };
    let end_ms = gate.trust.not_after_ms();
    passes(&mut with(lenient, gate), &pass, end_ms + MINUTE);
}

#[test]
fn a_pass_older_than_the_policy_allows_is_rejected() {
    let (_, mut gate, pass) = shown(green());
    passes(&mut gate, &pass, NOW + HOUR);
    let old = Rejection::TooOld {
        age_ms: HOUR + 1,
        max_age_ms: HOUR,
    };
    assert_eq!(rejection_of(&mut gate, &pass, NOW + HOUR + 1), old);
}

#[test]
fn paper_has_its_own_time_where_the_policy_gives_it() {
    let (_, gate, pass) = shown(green());
    let paper = pass.clone().on_paper();
    let mut plain = with(exact(), gate.clone());
    assert!(matches!(
        rejection_of(&mut plain, &paper, NOW + DAY),
        Rejection::TooOld { .. }
    ));
    let policy = GatePolicy {
        paper: Some(PaperRule {
            max_age_ms: 7 * DAY,
            id_card: true,
        }),
        ..exact()
    };
    let mut gate = with(policy, gate);
    // Whoever prints gets more time, and so has to show an ID card.
    assert_eq!(
        rejection_of(&mut gate, &paper, NOW + DAY),
        Rejection::IdCard(IdCardError::NotGiven)
    );
    let text = paper.with_salt(SALT).to_text();
    let verdict = gate.judge(&text, NOW + 7 * DAY, Some(ID_CARD));
    assert!(
        matches!(&verdict, Verdict::Accepted(p) if p.paper),
        "{verdict:?}"
    );
    let verdict = gate.judge(&text, NOW + 7 * DAY + 1, Some(ID_CARD));
    assert!(matches!(verdict, Verdict::Rejected { .. }));
    assert!(matches!(
        rejection_of(&mut gate, &pass, NOW + DAY),
        Rejection::TooOld { .. }
    ));
}

#[test]
fn an_id_card_is_matched_with_the_holder() {
    let (_, gate, pass) = shown(green());
    let salted = pass.clone().with_salt(SALT);
    let wrong_salt = pass.clone().with_salt([1; 32]);
    let asks = GatePolicy {
        id_card: true,
        ..exact()
    };
    let mut gate = with(asks, gate);
    let mut judge = |pass: &Pass, card: Option<&str>| match gate.judge(&pass.to_text(), NOW, card) {
        Verdict::Accepted(_) => Ok(()),
        Verdict::Rejected {
            why: Rejection::IdCard(error),
            ..
        } => Err(error),
        other => panic!("{other:?}"),
    };
    assert_eq!(judge(&salted, Some(ID_CARD)), Ok(()));
    assert_eq!(judge(&salted, Some("110105 19491231 002x")), Ok(()));
    assert_eq!(judge(&salted, None), Err(IdCardError::NotGiven));
    assert_eq!(judge(&pass, Some(ID_CARD)), Err(IdCardError::NoSalt));
    assert_eq!(judge(&wrong_salt, Some(ID_CARD)), Err(IdCardError::Other));
    assert_eq!(judge(&salted, Some("another")), Err(IdCardError::Other));
    let (_, mut gate, pass) = shown(v1::CodeState {
        holder: Default::default(),
        ..green()
    });
    // A number that is given must match, whether the policy asks for it or not.
    let verdict = gate.judge(&pass.with_salt(SALT).to_text(), NOW, Some(ID_CARD));
    let Verdict::Rejected { why, .. } = verdict else {
        panic!("{verdict:?}");
    };
    assert_eq!(why, Rejection::IdCard(IdCardError::NoHolder));
}

#[test]
fn regions_count_as_the_policy_says() {
    let (_, gate, pass) = shown(green());
    let only = |region: &str| GatePolicy {
        regions: vec![region.to_owned()],
        ..exact()
    };
    passes(&mut with(only(REGION), gate.clone()), &pass, NOW);
    let other = rejection_of(&mut with(only("330100"), gate), &pass, NOW);
    assert_eq!(other, Rejection::Region(REGION.to_owned()));
}

/// Two cities; the gate of the first, whose trust file knows both, under a policy.
fn two_cities(policy: impl FnOnce(&City) -> GatePolicy) -> (City, Gate) {
    let (mut a, mut b) = (City::new("a"), City::new("b"));
    let policy = policy(&b);
    let checkpoints = [a.checkpoint(NOW - DAY), b.checkpoint(NOW - DAY)];
    let trusted = [a.trusted(&checkpoints[0]), b.trusted(&checkpoints[1])];
    let trust = Trust::of(file(trusted, NOW + DAY)).unwrap();
    (b, Gate::new(trust, policy))
}

fn recognises(city: &City, region: &str) -> GatePolicy {
    GatePolicy {
        recognised: vec![Recognised {
            chain_id: city.chain.id,
            regions: vec![region.to_owned()],
            until_ms: NOW + HOUR,
        }],
        ..exact()
    }
}

#[test]
fn another_ledgers_pass_counts_only_if_recognised_there_and_then() {
    let (mut b, mut gate) = two_cities(|_| exact());
    let pass = b.pass_of(green(), NOW);
    let other = Rejection::OtherLedger(pass.chain_tag);
    assert_eq!(rejection_of(&mut gate, &pass, NOW), other);
    // One that the trust file does not even know.
    let mut c = City::new("c");
    let foreign = c.pass_of(green(), NOW);
    let other = Rejection::OtherLedger(foreign.chain_tag);
    assert_eq!(rejection_of(&mut gate, &foreign, NOW), other);

    let (mut b, mut gate) = two_cities(|b| recognises(b, REGION));
    let pass = b.pass_of(green(), NOW);
    assert_eq!(passes(&mut gate, &pass, NOW).chain_id, b.chain.id);
    let fresh = b.pass_of(green(), NOW + HOUR);
    assert_eq!(
        rejection_of(&mut gate, &fresh, NOW + HOUR),
        Rejection::RecognitionEnded {
            chain_id: b.chain.id,
            until_ms: NOW + HOUR
        }
    );
    let (mut b, mut gate) = two_cities(|b| recognises(b, "330100"));
    let pass = b.pass_of(green(), NOW);
    assert_eq!(
        rejection_of(&mut gate, &pass, NOW),
        Rejection::Region(REGION.to_owned())
    );
}

#[test]
fn a_recognised_ledger_whose_members_are_not_in_the_trust_file_is_named() {
    let (mut a, mut b) = (City::new("a"), City::new("b"));
    let trust = a.trust(NOW - DAY);
    let mut gate = Gate::new(trust, recognises(&b, REGION));
    let pass = b.pass_of(green(), NOW);
    assert_eq!(
        rejection_of(&mut gate, &pass, NOW),
        Rejection::NoMembers(b.chain.id)
    );
}

#[test]
fn a_pass_that_claims_another_ledger_is_forged() {
    let (mut b, mut gate) = two_cities(|b| recognises(b, REGION));
    let mut pass = b.pass_of(green(), NOW);
    pass.chain_tag = gate.trust.own().tag();
    assert!(matches!(
        rejection_of(&mut gate, &pass, NOW),
        Rejection::Uncertified(UncertifiedError::Forged(_))
    ));
}

#[test]
fn an_expired_trust_file_lets_nobody_through() {
    let (_, mut gate, _) = shown(green());
    let mut city = City::new("a");
    let not_after_ms = gate.trust.not_after_ms();
    city.height += 10;
    let pass = city.pass_of(green(), not_after_ms - 1);
    passes(&mut gate, &pass, not_after_ms - 1);
    let expired = Rejection::TrustExpired { not_after_ms };
    assert_eq!(rejection_of(&mut gate, &pass, not_after_ms), expired);
}

#[test]
fn an_order_that_a_region_rejects_stops_nobody_where_the_policy_follows_that_region() {
    let mut city = City::new("a");
    let order = Hash::from_slice(&green().order_id).unwrap();
    let id = city.chain.id;
    let rejection = city.reject("440300", &id, &order, NOW - DAY);
    let checkpoint = city.checkpoint(NOW - DAY);
    let mut trusted = file([city.trusted(&checkpoint)], NOW + DAY);
    trusted.rejections = vec![rejection];
    let trust = Trust::of(trusted).unwrap();
    let mut gate = Gate::new(trust, exact());
    let red = city.pass_of(of_status(CodeStatus::Red), NOW);
    assert_eq!(
        rejection_of(&mut gate, &red, NOW),
        Rejection::OrderRejected(order)
    );
    let follows = |region: &str| GatePolicy {
        rejections_of: vec![region.to_owned()],
        ..exact()
    };
    let mut elsewhere = with(follows("330100"), gate.clone());
    assert_eq!(
        rejection_of(&mut elsewhere, &red, NOW),
        Rejection::OrderRejected(order)
    );
    let mut gate = with(follows("440300"), gate);
    let proven = passes(&mut gate, &red, NOW);
    assert_eq!(proven.rejected_by, ["440300".to_owned()].into());
    let others = city.pass_of(
        v1::CodeState {
            order_id: crate::hash::plain(b"another").to_bytes(),
            ..of_status(CodeStatus::Red)
        },
        NOW + 1,
    );
    let red = Rejection::Status(CodeStatus::Red);
    assert_eq!(rejection_of(&mut gate, &others, NOW + 1), red);
}

#[test]
fn what_is_no_pass_is_rejected_as_such() {
    let (_, mut gate, _) = shown(green());
    for (text, error) in [("", DecodeError::NotAPass), (PREFIX, DecodeError::Damaged)] {
        let verdict = gate.judge(text, NOW, None);
        let Verdict::Rejected { why, proven: None } = verdict else {
            panic!("{verdict:?}");
        };
        assert_eq!(why, Rejection::Unreadable(error));
    }
}
