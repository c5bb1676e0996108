//! Plays lists, orders, appeals, check-ins, expiry and time against the desk. The clerk accepts every default.
//!
//! The model here shares no code with the desk's, and is told which order continues which.

use std::env;

use cairn_client::system::now_ms;
use cairn_ledger::apps::health_codes::code::changes_root;
use cairn_ledger::hash::{self, Hash};
use cairn_proto::v1::CodeStatus::{self, Green, Red, Yellow};
use cairn_proto::v1::{self, EntryKind, Role};
use proptest::prelude::*;
use proptest::sample::{select, subsequence};
use proptest::test_runner::{Config, TestRunner};

use super::clock::{self, advance, has_own_clock};
use crate::desk::html::{forms, text};
use crate::desk::orders::offered;
use crate::desk::people::{Clerk, PEOPLE};
use crate::fake::Ledger;
use crate::fake::genesis::{AUTHORITY, FREE_REGION, HEALTH, OFFICES, REGION, public};
use crate::scene::codes::{DAY, GRANTERS, HOUR, Order};
use crate::scene::live::Live;

#[derive(Debug, Clone)]
enum Step {
    /// An updated list of residents, with so many.
    Issue(usize),
    Order(CodeStatus, u64, Vec<usize>),
    /// A green order, with everybody ticked.
    Clear(usize),
    /// An order that was given at another desk.
    Elsewhere(CodeStatus, u64, usize),
    /// A granted appeal against the code's last order.
    Appeal(usize),
    CheckIn(usize),
    /// Drafts the correction that is due, lets the draft expire, and drafts it again.
    Dawdle,
    Renew,
    Days(u64),
}

/// An order that holds for a person, with the ids of all orders that have had its days.
#[derive(Debug)]
struct Hold {
    status: CodeStatus,
    until_ms: u64,
    orders: Vec<Hash>,
}

#[derive(Debug)]
struct Person {
    code: Hash,
    holds: Vec<Hold>,
    /// Whether the desk has listed the person since these orders began. It knows nothing about others.
    is_listed: bool,
    meant_until_ms: u64,
}

impl Person {
    fn strictest(&mut self) -> Option<&mut Hold> {
        self.holds.retain(|it| it.until_ms > now_ms());
        self.holds
            .iter_mut()
            .max_by_key(|it| (it.status, it.until_ms))
    }

    fn status(&mut self) -> CodeStatus {
        self.strictest().map_or(Green, |it| it.status)
    }

    fn hold(&mut self, status: CodeStatus, until_ms: u64, order: Option<Hash>) {
        let orders = Vec::from_iter(order);
        self.holds.extend((status != Green).then_some(Hold {
            status,
            until_ms,
            orders,
        }));
    }
}

struct Street<'a> {
    clerk: Clerk<'a>,
    people: Vec<Person>,
    /// The orders that have listed people who had no code yet.
    late: Vec<(usize, CodeStatus, u64, Option<Hash>)>,
    /// What a check-in releases from, and to.
    release: (CodeStatus, CodeStatus),
}

fn shown(state: &v1::CodeState) -> CodeStatus {
    match (1..=now_ms()).contains(&state.lapses_at_ms) {
        true => state.on_lapse(),
        false => state.status(),
    }
}

impl Street<'_> {
    fn state(&self, at: usize) -> v1::CodeState {
        self.clerk.state(&self.people[at].code)
    }

    /// The last order of each code.
    fn orders(&self) -> Vec<Option<Hash>> {
        Vec::from_iter((0..self.people.len()).map(|at| Hash::from_slice(&self.state(at).order_id)))
    }

    fn record(
        &self,
        kind: EntryKind,
        signers: &[u8],
        subject: &[u8],
        body: &impl prost::Message,
    ) -> Hash {
        self.clerk.live.node.change(|ledger| {
            ledger.now = ledger.now.max(now_ms());
            let mut draft = ledger.draft(kind, subject, body);
            draft.visibility = cairn_ledger::engine::kinds::default_visibility(kind);
            let entry = ledger.sign(draft, signers);
            ledger.record(entry.clone());
            hash::plain(&entry.envelope)
        })
    }

    fn take(&mut self, step: &Step) {
        let all = self.people.len();
        match *step {
            Step::Issue(residents) => self.issue(residents),
            Step::Order(status, days, ref listed) => {
                let (before, until_ms) = (self.orders(), now_ms() + days * DAY);
                self.clerk
                    .confirm(self.clerk.order(status, days, listed), &[]);
                let after = self.orders();
                let changed = (0..all).find(|at| after[*at] != before[*at]);
                let order = changed.and_then(|at| after[at]);
                let late = listed.iter().filter(|at| **at >= all);
                self.late
                    .extend(late.map(|at| (*at, status, until_ms, order)));
                for at in listed.iter().copied().filter(|at| *at < all) {
                    self.people[at].hold(
                        status,
                        until_ms,
                        after[at].filter(|_| after[at] != before[at]),
                    );
                    self.people[at].is_listed = true;
                }
            }
            Step::Clear(at) => {
                self.clerk
                    .confirm(self.clerk.order(Green, 0, &[at]), &["3"]);
                self.people[at].holds.clear();
            }
            Step::Elsewhere(status, days, at) => {
                self.order_elsewhere(status, now_ms() + days * DAY, at)
            }
            Step::Appeal(at) => self.grant_appeal(at),
            Step::CheckIn(at) => self.check_in(at),
            Step::Dawdle => {
                let desk = &self.clerk.desk;
                let check = self
                    .clerk
                    .send(&offered(&desk.get("/codes"), "correct").unwrap());
                let review = forms(&desk.get(&check.unwrap())).pop().unwrap();
                self.clerk.send(&review).unwrap();
                desk.settled("/codes");
                assert!(self.clerk.inbox("tasks").contains(PEOPLE[0].0));
                // No block tells the ledger that the day has passed.
                advance(DAY);
                let due = self.clerk.inbox("tasks");
                assert!(
                    due.contains(PEOPLE[0].0) && due.contains("draft it again"),
                    "{due}"
                );
                self.take(&Step::Days(0));
                let again = offered(&self.clerk.desk.get("/codes"), "redraft");
                self.clerk.send(&again.unwrap()).unwrap();
            }
            Step::Renew => {
                let listed = Vec::from_iter(0..all);
                self.clerk
                    .confirm(self.clerk.form("renew", &[("days", "8")], &listed), &[]);
                self.people
                    .iter_mut()
                    .for_each(|it| it.meant_until_ms = it.meant_until_ms.max(now_ms() + 8 * DAY));
            }
            // The hour keeps every step away from the ends of orders.
            Step::Days(days) => {
                advance(days * DAY + HOUR);
                self.clerk
                    .live
                    .node
                    .change(|ledger| ledger.block_at(now_ms(), Vec::new()));
            }
        }
    }

    fn issue(&mut self, residents: usize) {
        let (listed, until_ms) = (Vec::from_iter(0..residents), now_ms() + 4 * DAY - HOUR / 2);
        self.clerk
            .confirm(self.clerk.form("issue", &[("days", "4")], &listed), &[]);
        let codes = self.clerk.codes();
        for (at, (name, ..)) in PEOPLE.iter().enumerate().take(residents) {
            let [code] = codes[*name][..] else {
                panic!("{name} has two codes");
            };
            self.people
                .extend((at >= self.people.len()).then(|| Person {
                    code,
                    holds: Vec::new(),
                    is_listed: false,
                    meant_until_ms: 0,
                }));
            for (_, status, until_ms, order) in self.late.extract_if(.., |it| it.0 == at) {
                self.people[at].hold(status, until_ms, order);
                self.people[at].is_listed = true;
            }
            if self.state(at).valid_until_ms <= now_ms() {
                self.people[at].meant_until_ms = self.people[at].meant_until_ms.max(until_ms);
            }
        }
    }

    fn order_elsewhere(&mut self, status: CodeStatus, until_ms: u64, at: usize) {
        let (state, person) = (self.state(at), &mut self.people[at]);
        if person.status() == Green {
            person.is_listed = false;
        } else if !person.is_listed {
            return;
        }
        let (code, mut order) = (person.code, Order::of(status, &[]).body);
        self.clerk.region.clone_into(&mut order.region);
        (order.count, order.changes_root) =
            (1, changes_root([(code.0, state.sequence)]).to_bytes());
        if status != Green {
            (order.lapses_at_ms, order.on_lapse) = (until_ms, Green.into());
        }
        let signers = [AUTHORITY, HEALTH];
        let signers = &signers[..1 + usize::from(self.clerk.region == REGION)];
        let id = self.record(EntryKind::StatusOrder, signers, &[], &order);
        let chunk = v1::StatusChunk {
            order_id: id.to_bytes(),
            first_change: 0,
            codes: code.to_bytes(),
            expected_sequences: vec![state.sequence],
            blind: vec![17; 32].into(),
        };
        self.record(EntryKind::StatusChunk, &[AUTHORITY], &id.0, &chunk);
        if status == Green
            || status < shown(&state)
            || status == shown(&state) && until_ms < state.lapses_at_ms
        {
            self.people[at].holds.retain(|it| it.status < status);
        }
        self.people[at].hold(status, until_ms, Some(id));
    }

    fn grant_appeal(&mut self, at: usize) {
        let (order, person) = (self.orders()[at].unwrap_or_default(), &mut self.people[at]);
        if person.status() == Green
            || !person.is_listed
            || !person.holds.iter().any(|it| it.orders.contains(&order))
        {
            return;
        }
        person.holds.retain(|it| !it.orders.contains(&order));
        let appeal = v1::Appeal {
            order_id: order.to_bytes(),
            code: person.code.to_bytes(),
            statement_commitment: Hash([1; 32]).to_bytes(),
        };
        let id = self.record(EntryKind::Appeal, &[OFFICES[1]], &order.0, &appeal);
        let decision = v1::Decision {
            appeal_id: id.to_bytes(),
            granted: true,
            reasons_commitment: Hash([2; 32]).to_bytes(),
            ..Default::default()
        };
        self.record(EntryKind::Decision, &[OFFICES[0]], &id.0, &decision);
    }

    fn check_in(&mut self, at: usize) {
        let (before, (from, to)) = (self.state(at), self.release);
        let check_in = v1::CheckIn {
            region: self.clerk.region.to_owned(),
            codes: self.people[at].code.to_bytes(),
            observed_at_ms: now_ms().max(before.valid_from_ms),
        };
        self.record(EntryKind::CheckIn, &[HEALTH], &[], &check_in);
        if shown(&before) == from {
            let (order, holds) = (self.orders()[at].unwrap(), &mut self.people[at].holds);
            // What is left of the order on the code is milder. Stricter ones are over.
            for hold in holds.iter_mut().filter(|it| it.orders.contains(&order)) {
                (hold.status, hold.until_ms) = (to, before.lapses_at_ms);
            }
            holds.retain(|it| it.status <= to && it.status != Green);
        }
    }

    /// The names of those whose codes differ from the model.
    fn differing(&mut self) -> Vec<&'static str> {
        let people = self.people.len();
        let differs = |at: &usize| {
            let (state, person) = (self.state(*at), &mut self.people[*at]);
            let has_no_pass = state.valid_until_ms <= now_ms() && now_ms() < person.meant_until_ms;
            shown(&state) != person.status() || has_no_pass && person.status() == Green
        };
        Vec::from_iter((0..people).filter(differs).map(|at| PEOPLE[at].0))
    }

    /// Does all that is due.
    fn work(&mut self) {
        for _ in 0..12 {
            let page = self.clerk.desk.get("/codes");
            let is_task = |it: &_| {
                ["correct", "follow-up", "renew-later"].contains(&crate::desk::html::Form::step(it))
            };
            let Some(form) = forms(&page).into_iter().find(is_task) else {
                assert_eq!(
                    self.differing(),
                    [""; 0],
                    "{:?}\n{}",
                    self.people,
                    text(&page)
                );
                return assert_eq!(self.clerk.inbox("tasks"), "");
            };
            let before = self.orders();
            self.clerk.confirm(self.clerk.send(&form), &[]);
            for (at, order) in self
                .orders()
                .into_iter()
                .enumerate()
                .filter(|(at, it)| *it != before[*at])
            {
                let strictest = self.people[at].strictest();
                strictest.into_iter().for_each(|it| it.orders.extend(order));
            }
        }
        panic!("the tasks do not end: {}", self.clerk.inbox("tasks"));
    }
}

/// Each step comes with whether the clerk then does what is due.
fn play(region: &str, release: (CodeStatus, CodeStatus), steps: &[(Step, bool)]) {
    let live = Live::of(Ledger::current().set_up());
    let mut street = Street {
        clerk: clock::clerk(&live, region),
        people: Vec::new(),
        late: Vec::new(),
        release,
    };
    let rule = v1::RegionRule {
        region: region.to_owned(),
        appeals_role: Role::Notary.into(),
        check_ins: 1,
        release_from: vec![release.0.into()],
        release_to: release.1.into(),
        stations: vec![public(HEALTH)],
        check_in_delay_ms: HOUR,
        ..Default::default()
    };
    street.record(EntryKind::RegionRule, &GRANTERS, &[], &rule);
    street.issue(2);
    for (step, works) in steps {
        street.take(step);
        let due = street.clerk.inbox("tasks");
        for name in street.differing() {
            assert!(
                due.contains(name),
                "after {step:?}, no task names {name}: {due}\n{:?}",
                street.people
            );
        }
        if *works {
            street.work();
        }
    }
    street.work();
}

#[test]
fn quarantine_ends_with_a_pass_and_an_appeal_against_red_leaves_yellow() {
    if has_own_clock() {
        let contact = Step::Order(Yellow, 7, vec![0, 1, 2]);
        let (case, appeal) = (Step::Order(Red, 3, vec![0, 1]), Step::Appeal(0));
        let steps = [
            contact,
            Step::Renew,
            case,
            appeal,
            Step::Days(3),
            Step::Issue(3),
            Step::Days(4),
            Step::Issue(3),
        ];
        play(REGION, (Yellow, Green), &steps.map(|it| (it, true)));
    }
}

#[test]
fn an_order_that_changes_no_code_holds_for_who_gets_one_later() {
    if has_own_clock() {
        let (case, contacts) = (
            Step::Order(Red, 9, vec![0]),
            Step::Order(Yellow, 7, vec![0, 2]),
        );
        let steps = [case, contacts, Step::Issue(3)];
        play(REGION, (Yellow, Green), &steps.map(|it| (it, true)));
    }
}

#[test]
fn a_correction_whose_draft_has_expired_is_due_again() {
    if has_own_clock() {
        let steps = [Step::Order(Red, 9, vec![0]), Step::Appeal(0), Step::Dawdle];
        play(REGION, (Yellow, Green), &steps.map(|it| (it, false)));
    }
}

mod extended {
    use super::*;

    /// Guarded by `quarantine_ends_with_a_pass_and_an_appeal_against_red_leaves_yellow`.
    #[test]
    fn whenever_a_code_differs_from_the_model_a_due_task_names_the_person_and_restores_it() {
        if !has_own_clock() {
            return;
        }
        let (days, person) = (select(vec![2, 3, 5, 9]), 0..2_usize);
        // Somebody who has a code is on every list.
        let list =
            (person.clone(), subsequence(vec![0, 1, 2], 0..=3)).prop_map(|(first, mut others)| {
                others.retain(|it| *it != first);
                [vec![first], others].concat()
            });
        let step = prop_oneof![
            1 => (2..=4_usize).prop_map(Step::Issue),
            7 => (select(vec![Yellow, Red]), days.clone(), list).prop_map(|(status, days, list)| Step::Order(status, days, list)),
            1 => person.clone().prop_map(Step::Clear),
            3 => (select(vec![Green, Yellow, Red, Red]), days, person.clone()).prop_map(|(status, days, at)| Step::Elsewhere(status, days, at)),
            3 => person.clone().prop_map(Step::Appeal),
            2 => person.prop_map(Step::CheckIn),
            2 => Just(Step::Renew),
            5 => (1..=3_u64).prop_map(Step::Days),
        ];
        let steps = prop::collection::vec((step, prop::bool::weighted(0.7)), 10..=18);
        let cases = (
            select(vec![FREE_REGION, FREE_REGION, REGION]),
            select(vec![(Yellow, Green), (Red, Yellow)]),
            steps,
        );
        let config = Config {
            cases: env::var("PROPTEST_CASES").map_or(8, |it| it.parse().unwrap()),
            max_shrink_iters: 30,
            failure_persistence: None,
            ..Config::default()
        };
        let played = TestRunner::new(config).run(&cases, |(region, release, steps)| {
            play(region, release, &steps);
            Ok(())
        });
        played.unwrap();
    }
}
