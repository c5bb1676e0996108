//! The promise of `docs/codes.md`: every change of what a code shows, now or later, is allowed by the mandate
//! with which its order was recorded and approved, or by the region's rule.
//!
//! The model knows no rule of the ledger. It looks at what codes show before and after each entry.

use std::collections::BTreeMap;

use proptest::prelude::*;
use proptest::test_runner::{Config, RngAlgorithm, TestError, TestRng, TestRunner};

use super::*;
use crate::data::chain::Chain;
use crate::engine::apply::drop_reason;

const HOUR_MS: u64 = 3_600_000;
const CODES: [u8; 2] = [10, 11];
const AUTHORITIES: [u8; 2] = [AUTHORITY, OTHER_AUTHORITY];
const STATUSES: [CodeStatus; 3] = [CodeStatus::Green, CodeStatus::Yellow, CodeStatus::Red];
const GREEN: CodeStatus = CodeStatus::Green;

#[derive(Debug, Clone, PartialEq)]
struct Terms {
    statuses: Vec<CodeStatus>,
    max_hours: u64,
    needs_approval: bool,
}

#[derive(Debug, Clone)]
struct Given {
    by: u8,
    codes: Vec<u8>,
    status: CodeStatus,
    lapse: Option<(u64, CodeStatus)>,
    is_approved: bool,
    by_code: bool,
}

#[derive(Debug, Clone)]
enum Op {
    Grant(u8, Terms),
    Revoke(u8),
    /// Without its chunk.
    Record(Given),
    /// The chunk of one of the recorded orders.
    Complete(usize),
    Order(Given),
    CheckIn(u8),
    Wait(u64),
}

fn op() -> impl Strategy<Value = Op> {
    use proptest::option::of;
    use proptest::sample::{select, subsequence};
    let (by, status) = (|| select(&AUTHORITIES[..]), || select(&STATUSES[..]));
    let terms = (
        subsequence(STATUSES.to_vec(), 1..=2),
        select(&[0, 0, 24][..]),
        any::<bool>(),
    );
    let terms = terms.prop_map(|(statuses, max_hours, needs_approval)| Terms {
        statuses,
        max_hours,
        needs_approval,
    });
    let given = || {
        let codes = subsequence(CODES.to_vec(), 1..=2);
        let all = (
            by(),
            codes,
            status(),
            of((1..40u64, status())),
            any::<[bool; 2]>(),
        );
        all.prop_map(|(by, codes, status, lapse, [is_approved, by_code])| Given {
            by,
            codes,
            status,
            lapse,
            is_approved,
            by_code,
        })
    };
    prop_oneof![
        3 => (by(), terms).prop_map(|(by, terms)| Op::Grant(by, terms)),
        1 => by().prop_map(Op::Revoke),
        4 => given().prop_map(Op::Record),
        3 => any::<usize>().prop_map(Op::Complete),
        10 => given().prop_map(Op::Order),
        2 => select(&CODES[..]).prop_map(Op::CheckIn),
        1 => (1..30u64).prop_map(Op::Wait),
    ]
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Broken {
    /// An order took effect after the mandate with which it was recorded had ended.
    Outlived,
    /// A code became milder, although the mandate does not allow that.
    Eased,
    Other(&'static str),
}

struct Recorded {
    id: Hash,
    given: Given,
    changes: Changes,
    /// The number of its author's mandate.
    mandate: Option<usize>,
}

struct World {
    ledger: Ledger,
    /// Whether entries pass a node's admission first, as they do with an honest leader.
    is_admitted: bool,
    /// All mandates that were granted.
    granted: Vec<Terms>,
    in_force: BTreeMap<u8, usize>,
    orders: Vec<Recorded>,
    broken: Vec<Broken>,
    /// The accepted entries of which a block says that a later edition rejects them.
    tolerated: usize,
}

impl World {
    fn new(rules_version: u32, is_admitted: bool) -> World {
        let genesis = v1::Genesis {
            rules_version,
            ..genesis()
        };
        let mut ledger = Ledger::of(Chain::from_bytes(&canonical::encode(&genesis)).unwrap());
        let mut body = issue_body(&ledger, FREE_REGION, &codes(CODES));
        body.valid_until_ms += 1_000 * DAY_MS;
        submit(&mut ledger, EntryKind::CodeIssue, AUTHORITY, &body).unwrap();
        let rule = v1::RegionRule {
            region: FREE_REGION.to_owned(),
            check_ins: 1,
            release_from: vec![CodeStatus::Yellow.into()],
            release_to: GREEN.into(),
            stations: vec![public(HEALTH)],
            check_in_delay_ms: DAY_MS,
            ..Default::default()
        };
        signed(&mut ledger, EntryKind::RegionRule, &[], &rule, &GRANTERS).unwrap();
        World {
            ledger,
            is_admitted,
            granted: vec![terms(&STATUSES, false)],
            in_force: AUTHORITIES.map(|by| (by, 0)).into(),
            orders: Vec::new(),
            broken: Vec::new(),
            tolerated: 0,
        }
    }

    /// Returns the entry's id if it is accepted.
    fn submit(&mut self, draft: Draft, signers: &[u8]) -> Option<Hash> {
        let ledger = &mut self.ledger;
        let entry = ledger.compose(draft, signers[0], &signers[1..]);
        let admitted = admission::admit(&ledger.chain, entry.clone()).unwrap();
        let refused = drop_reason(&ledger.chain, &ledger.state, &admitted, ledger.now).unwrap();
        if self.is_admitted && refused.is_some() {
            return None;
        }
        let applied = ledger.block(vec![entry]);
        applied
            .outcomes
            .first()
            .filter(|outcome| outcome.rejected == 0)?;
        self.tolerated += usize::from(!applied.details[0].is_empty());
        Some(admitted.id)
    }

    fn submit_body(
        &mut self,
        kind: EntryKind,
        subject: &[u8],
        body: &impl Message,
        signers: &[u8],
    ) -> Option<Hash> {
        self.submit(self.ledger.draft(kind, subject, body), signers)
    }

    fn play(mut self, ops: &[Op]) -> World {
        for op in ops {
            let before = CODES.map(|n| state(&self.ledger, n).unwrap());
            let cause = self.step(op);
            for (n, before) in CODES.into_iter().zip(before) {
                let broken = self.judge(op, cause, n, &before);
                self.broken.extend(broken.err());
            }
        }
        self
    }

    /// Returns the order whose chunk was accepted.
    fn step(&mut self, op: &Op) -> Option<usize> {
        let region = FREE_REGION.to_owned();
        match op {
            Op::Grant(by, terms) => {
                let mandate = v1::Mandate {
                    authority: public(*by),
                    region,
                    reasons: vec!["contact".to_owned()],
                    statuses: terms.statuses.iter().map(|it| *it as i32).collect(),
                    max_duration_ms: terms.max_hours * HOUR_MS,
                    approver_role: v1::Role::Health as i32 * i32::from(terms.needs_approval),
                };
                self.submit_body(EntryKind::MandateGrant, &public(*by), &mandate, &GRANTERS)
                    .unwrap();
                self.in_force.insert(*by, self.granted.len());
                self.granted.push(terms.clone());
            }
            Op::Revoke(by) => {
                let body = v1::MandateRevoke {
                    authority: public(*by),
                    region,
                };
                self.submit_body(EntryKind::MandateRevoke, &public(*by), &body, &GRANTERS);
                self.in_force.remove(by);
            }
            Op::Record(given) => drop(self.record(given)),
            Op::Complete(at) => return self.complete(at.checked_rem(self.orders.len())?),
            Op::Order(given) => return self.record(given).and_then(|at| self.complete(at)),
            Op::CheckIn(n) => {
                let (codes, observed_at_ms) = (code(*n).to_vec().into(), self.ledger.now);
                let body = v1::CheckIn {
                    region,
                    codes,
                    observed_at_ms,
                };
                self.submit_body(EntryKind::CheckIn, &[], &body, &[HEALTH]);
            }
            Op::Wait(hours) => self.ledger.now += hours * HOUR_MS,
        }
        None
    }

    fn record(&mut self, given: &Given) -> Option<usize> {
        let change = |n: &u8| (code(*n), state(&self.ledger, *n).unwrap().sequence);
        let changes: Changes = given.codes.iter().map(change).collect();
        let mut body = order_body(FREE_REGION, &changes);
        body.set_status(given.status);
        body.mode += i32::from(given.by_code);
        if let Some((hours, then)) = given.lapse {
            body.lapses_at_ms = self.ledger.now + hours * HOUR_MS;
            body.set_on_lapse(then);
        }
        let signers = &[given.by, HEALTH][..=usize::from(given.is_approved)];
        let id = self.submit_body(EntryKind::StatusOrder, &[], &body, signers)?;
        let (given, mandate) = (given.clone(), self.in_force.get(&given.by).copied());
        self.orders.push(Recorded {
            id,
            given,
            changes,
            mandate,
        });
        Some(self.orders.len() - 1)
    }

    fn complete(&mut self, at: usize) -> Option<usize> {
        let order = &self.orders[at];
        let (draft, by) = (
            chunk_draft(&self.ledger, &order.id, 0, &order.changes),
            order.given.by,
        );
        self.submit(draft, &[by]).map(|_| at)
    }

    /// Compares what a code would have shown with what it shows from now on, in steps of half an hour.
    fn judge(
        &self,
        op: &Op,
        cause: Option<usize>,
        n: u8,
        before: &v1::CodeState,
    ) -> Result<(), Broken> {
        let after = state(&self.ledger, n).unwrap();
        let holds = |holds: bool, broken: Broken| if holds { Ok(()) } else { Err(broken) };
        let shown = |state, time| effective_status(state, time).unwrap();
        let now = self.ledger.now;
        for time in (0..100).map(|step| now + step * HOUR_MS / 2) {
            let (old, new) = (shown(before, time), shown(&after, time));
            if old == new {
                continue;
            }
            let Some(order) = cause.map(|at| &self.orders[at]) else {
                let is_release = matches!(op, Op::CheckIn(seen) if *seen == n)
                    && (shown(before, now), new) == (CodeStatus::Yellow, GREEN);
                holds(is_release, Broken::Other("a change without an order"))?;
                continue;
            };
            let (given, number) = (&order.given, self.in_force.get(&order.given.by));
            holds(
                number.is_some() && number == order.mandate.as_ref(),
                Broken::Outlived,
            )?;
            let terms = &self.granted[*number.unwrap()];
            holds(given.codes.contains(&n), Broken::Other("another code"))?;
            holds(
                given.is_approved || !terms.needs_approval,
                Broken::Other("no approval"),
            )?;
            let has = |status| terms.statuses.contains(&status);
            if new < old {
                holds(has(GREEN) || has(old) && has(new), Broken::Eased)?;
            }
            let is_in_time = terms.max_hours == 0 || time < now + terms.max_hours * HOUR_MS;
            holds(
                new == GREEN || has(new) && is_in_time,
                Broken::Other("not in the mandate"),
            )?;
        }
        Ok(())
    }
}

fn terms(statuses: &[CodeStatus], needs_approval: bool) -> Terms {
    Terms {
        statuses: statuses.to_vec(),
        max_hours: 0,
        needs_approval,
    }
}

/// The shortest random history that breaks the promise in a way that is `wanted`.
fn search(edition: u32, is_admitted: bool, wanted: impl Fn(Broken) -> bool) -> Option<Vec<Op>> {
    let config = Config {
        cases: 150,
        max_shrink_iters: 100,
        failure_persistence: None,
        ..Config::default()
    };
    let mut runner =
        TestRunner::new_with_rng(config, TestRng::deterministic_rng(RngAlgorithm::ChaCha));
    let found = std::cell::Cell::new(false);
    let result = runner.run(&proptest::collection::vec(op(), 20..60), |ops| {
        let world = World::new(edition, is_admitted).play(&ops);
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

#[test]
fn in_edition_6_no_leader_can_break_the_promise() {
    let found = search(6, false, |_| true);
    assert!(found.is_none(), "{found:?}");
}

#[test]
fn in_edition_5_a_leader_can_break_it_in_two_ways_and_in_no_other() {
    for broken in [Broken::Outlived, Broken::Eased] {
        assert!(search(5, false, |it| it == broken).is_some(), "{broken:?}");
    }
    let other = search(5, false, |it| matches!(it, Broken::Other(_)));
    assert!(other.is_none(), "{other:?}");
}

#[test]
fn in_edition_5_nodes_admit_no_order_of_one_chunk_that_breaks_it() {
    let found = search(5, true, |_| true);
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
        let world = World::new(5, false).play(ops);
        assert_eq!((world.broken, world.tolerated), (vec![broken], 1));
        let world = World::new(6, false).play(ops);
        assert_eq!((world.broken, world.tolerated), (vec![], 0));
    }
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
            let world = World::new(6, false).play(&[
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
    let world = World::new(6, false).play(&[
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
