//! One year of a city with a moved clock, and one gate that runs throughout.
//!
//! The ledger has the real rules and certificates, and the gate its real files. What each person should
//! show is kept apart from both.

use std::path::Path;

use cairn_ledger::apps::health_codes::code::{NAMESPACE, is_erased};
use cairn_ledger::crypto::bls;
use cairn_ledger::data::{keyspace, map};
use cairn_ledger::hash::{self, Hash};
use cairn_ledger::verify::facts::CodeFacts;
use cairn_ledger::verify::health_codes::pass::change;
use cairn_ledger::verify::health_codes::pass::gate::{GatePolicy, Verdict};
use cairn_office::gate::running_gate::{Concern, RunningGate};
use cairn_office::gate::trust;
use cairn_proto::v1::{self, CodeStatus, EntryKind, Role};

use crate::fake::Ledger;
use crate::fake::genesis::{AUTHORITY, CREATED_MS, HEALTH, OFFICES, REGION, public, seed_key};
use crate::scene::Scene;
use crate::scene::city::{pass, trust_file};
use crate::scene::codes::{DAY, GRANTERS, HOUR, Order, code, codes, issue};

const NETWORK_EVERY_DAYS: u64 = 25;
/// So many check-ins release a code.
const CHECK_INS: u32 = 3;
const EDITION_DAY: u64 = 20;
/// The code of a holder who is yellow for good from day 28 on, and so expires on day 55. Edition 8 comes on day 58.
const LATE: u8 = 250;

/// What should hold for one person.
#[derive(Default)]
struct Person {
    red_until_ms: u64,
    check_ins: u32,
    /// The last green pass before the code turned red.
    kept: Option<String>,
}

struct City {
    ledger: Ledger,
    people: Vec<Person>,
    orders: usize,
    /// Ids and times of the check-ins.
    check_ins: Vec<(Hash, u64)>,
    /// The ledger as whoever has the keys before their rotation continues it.
    stolen: Option<Ledger>,
}

impl City {
    fn new() -> City {
        let mut ledger = Ledger::in_edition(6);
        ledger.restricted = Some(EntryKind::CheckIn);
        let rule = v1::RegionRule {
            region: REGION.to_owned(),
            check_ins: CHECK_INS,
            release_from: vec![CodeStatus::Yellow.into(), CodeStatus::Red.into()],
            release_to: CodeStatus::Green.into(),
            stations: vec![public(HEALTH)],
            check_in_delay_ms: DAY,
            paper_validity_ms: DAY,
            ..Default::default()
        };
        ledger.submit(EntryKind::RegionRule, &GRANTERS, &[], &rule);
        issue(&mut ledger, REGION, LATE..=LATE, CREATED_MS + 30 * DAY);
        City {
            ledger,
            people: Vec::new(),
            orders: 0,
            check_ins: Vec::new(),
            stolen: None,
        }
    }

    fn numbers(&self, with: impl Fn(u8, &Person) -> bool) -> Vec<u8> {
        let all = (0..).zip(&self.people);
        all.filter(|(n, it)| with(*n, it)).map(|it| it.0).collect()
    }

    fn red(&self) -> Vec<u8> {
        self.numbers(|_, person| person.red_until_ms > self.ledger.now)
    }

    /// One of the green people, by lot.
    fn green(&self, lot: u64) -> u8 {
        let green = self.numbers(|_, person| person.red_until_ms <= self.ledger.now);
        green[usize::from(hash::plain(&lot.to_be_bytes()).0[0]) % green.len()]
    }

    fn map_keys(&self) -> usize {
        let keys = self.ledger.state.pairs().keys();
        keys.filter(|key| key[0] == keyspace::MAP_VALUE).count()
    }

    fn arrive(&mut self, count: u8) {
        let first = u8::try_from(self.people.len()).unwrap();
        let valid_until_ms = self.ledger.now + 30 * DAY;
        let numbers = first..=first + count - 1;
        issue(&mut self.ledger, REGION, numbers.clone(), valid_until_ms);
        self.people.extend(numbers.map(|_| Person::default()));
    }

    /// Turns a code red for a week, or for good.
    fn order(&mut self, n: u8, is_for_good: bool) {
        self.ledger.block(Vec::new());
        let kept = pass(&self.ledger, n).to_text();
        let state = map::message::<v1::CodeState>(&self.ledger.state, NAMESPACE, &code(n).0);
        let mut order = Order::of(CodeStatus::Red, &[(n, state.unwrap().unwrap().sequence)]);
        let mut red_until_ms = u64::MAX;
        if !is_for_good {
            red_until_ms = self.ledger.now + 7 * DAY - HOUR;
            order.body.lapses_at_ms = red_until_ms;
            order.body.on_lapse = CodeStatus::Green.into();
        }
        order.give(&mut self.ledger);
        let person = &mut self.people[usize::from(n)];
        (person.red_until_ms, person.check_ins) = (red_until_ms, 0);
        person.kept = Some(kept);
        self.orders += 1;
    }

    /// Every second person checks in, unless the code is red for good.
    fn check_in(&mut self) {
        let seen = self.numbers(|n, person| n % 2 == 0 && person.red_until_ms != u64::MAX);
        let body = v1::CheckIn {
            region: REGION.to_owned(),
            codes: codes(seen.clone()),
            observed_at_ms: self.ledger.now,
        };
        let (_, entry) = self
            .ledger
            .submit(EntryKind::CheckIn, &[HEALTH], &[], &body);
        let id = hash::plain(&entry.envelope);
        self.check_ins.push((id, self.ledger.now));
        for n in seen {
            let person = &mut self.people[usize::from(n)];
            person.check_ins += 1;
            if person.check_ins == CHECK_INS {
                person.red_until_ms = 0;
            }
        }
    }

    fn renew(&mut self) {
        let valid_until_ms = self.ledger.now + 30 * DAY;
        let body = v1::CodeIssue {
            region: REGION.to_owned(),
            codes: codes(self.numbers(|_, _| true).into_iter().chain([LATE])),
            valid_until_ms,
            renew: true,
            ..Default::default()
        };
        self.ledger
            .submit(EntryKind::CodeIssue, &[AUTHORITY], &[], &body);
    }

    /// What happens to the holder of [`LATE`] on this day. Returns what the code shows afterwards.
    fn late_holder(&mut self, day: u64) -> &'static str {
        let check_in = v1::CheckIn {
            region: REGION.to_owned(),
            codes: codes([LATE]),
            observed_at_ms: self.ledger.now,
        };
        match day {
            28 => drop(Order::of(CodeStatus::Yellow, &[(LATE, 1)]).give(&mut self.ledger)),
            56..=60 => drop(
                self.ledger
                    .submit(EntryKind::CheckIn, &[HEALTH], &[], &check_in),
            ),
            _ => {}
        }
        let state = map::message(&self.ledger.state, NAMESPACE, &code(LATE).0);
        CodeFacts::at(&state.unwrap().unwrap(), self.ledger.now)
            .status
            .key()
    }

    /// Erases the check-ins that are older than two weeks.
    fn erase(&mut self) {
        let before_ms = self.ledger.now - 14 * DAY;
        let is_old = |it: &v1::Checkpoint| it.cosignatures[0].cosigned_at_ms < before_ms;
        let body = v1::BodyErasure {
            legal_basis: "Order 3/2023".to_owned(),
            kind: EntryKind::CheckIn.into(),
            through_height: self.ledger.checkpoints.partition_point(is_old) as u64 - 1,
            before_ms,
            ..Default::default()
        };
        self.ledger
            .submit(EntryKind::BodyErasure, &GRANTERS, &[], &body);
        for (id, at_ms) in &self.check_ins {
            let is_erased = is_erased(&self.ledger.state, id).unwrap();
            assert_eq!(is_erased, *at_ms < before_ms);
        }
    }

    /// What the members decide on this day. Two changes fall between two visits of the network.
    fn govern(&mut self, day: u64) {
        let ledger = &mut self.ledger;
        match day {
            EDITION_DAY | 58 => {
                let body = v1::RulesChange {
                    rules_version: ledger.header().rules_version + 1,
                    from_height: ledger.header().height + 2,
                };
                ledger.submit(EntryKind::RulesChange, &OFFICES, &[], &body);
            }
            60 | 210 => {
                ledger.change_members(|next| next.members[1].address = format!("10.0.0.9:{day}"));
            }
            130 => {
                self.stolen = Some(ledger.clone());
                ledger.change_members(|next| {
                    for (member, key) in next.members.iter_mut().zip(61..) {
                        member.cosign_key = public(key);
                    }
                });
            }
            215 => ledger.change_members(|next| {
                next.members.push(v1::Member {
                    raft_id: 0,
                    institution: "Institution 5".to_owned(),
                    role: Role::Institute.into(),
                    cosign_key: public(5),
                    peer_id: vec![5; 38].into(),
                    seed_key: seed_key(5).public_key().to_vec().into(),
                    seed_key_proof: bls::prove_possession(&seed_key(5)).to_vec().into(),
                    office_key: public(15),
                    address: "10.0.0.5:7601".to_owned(),
                });
                next.policy.as_mut().unwrap().threshold = 4;
            }),
            _ => {}
        }
    }
}

fn admits(gate: &mut RunningGate, pass: &str, now_ms: u64) -> bool {
    matches!(gate.judge(pass, now_ms, None), Verdict::Accepted(_))
}

/// Shows a fresh pass, and the changes of members once if the gate asks. Returns whether it has asked.
fn enter(gate: &mut RunningGate, ledger: &Ledger, n: u8, now_ms: u64) -> bool {
    let pass = pass(ledger, n).to_text();
    let Verdict::Rejected { why, .. } = gate.judge(&pass, now_ms, None) else {
        return false;
    };
    let needed = why.changes_needed();
    let needed = needed.unwrap_or_else(|| panic!("the green code {n} at {now_ms}: {why}"));
    let shown = change::shown(&ledger.chain.id, &ledger.epoch_changes()).into_iter();
    let asked = shown.filter(|change| needed.contains(&change.epoch));
    for part in asked.flat_map(|change| change.parts) {
        gate.scan(&part).unwrap();
    }
    assert!(admits(gate, &pass, now_ms), "{n} after the changes");
    true
}

mod slow {
    use super::*;

    #[test]
    fn one_gate_runs_through_a_year() {
        let mut city = City::new();
        city.arrive(20);
        let scene = Scene::of(city.ledger.clone());
        let path = scene.trust();
        let mut gate = RunningGate::open(Path::new(&path), None).unwrap();
        let policy = GatePolicy::default();
        let (keys_at_first, mut asked_on) = (city.map_keys(), Vec::new());

        for day in 1..=365 {
            city.ledger.advance_to(CREATED_MS + day * DAY);
            city.govern(day);
            if day % 30 == 15 {
                city.arrive(3);
            }
            let keys = city.map_keys();
            city.check_in();
            if day > EDITION_DAY && day % 10 == 5 {
                city.renew();
            }
            if day % 30 == 0 {
                city.erase();
            }
            // After the first of each, daily work costs no key.
            assert!(day <= 30 || city.map_keys() == keys, "day {day}");
            let expected = match day {
                28..=54 => "yellow",
                55..=64 => "expired",
                _ => "green",
            };
            assert_eq!(city.late_holder(day), expected, "day {day}");
            if day % 3 == 0 {
                city.order(city.green(day), day % 90 == 0);
            }

            // The passes from before today's order have just become too old.
            let now_ms = city.ledger.now + policy.max_age_ms + policy.clock_tolerance_ms;
            city.ledger.advance_to(now_ms);
            if day % NETWORK_EVERY_DAYS == 0 {
                let warnings = gate.warnings(now_ms);
                assert_eq!(warnings[0].reason, Concern::TrustEnds, "day {day}");
                let newer = scene.write("newer.trust", trust_file(&city.ledger));
                trust::update(Path::new(&path), Path::new(&newer), None).unwrap();
            }
            gate.refresh();
            if enter(&mut gate, &city.ledger, city.green(1_000 + day), now_ms) {
                asked_on.push(day);
            }
            for n in city.red() {
                let kept = city.people[usize::from(n)].kept.as_ref().unwrap();
                let fresh = pass(&city.ledger, n).to_text();
                assert!(!admits(&mut gate, kept, now_ms), "day {day}, code {n}");
                assert!(!admits(&mut gate, &fresh, now_ms), "day {day}, code {n}");
            }
            if let Some(stolen) = &mut city.stolen {
                stolen.advance_to(now_ms);
                let verdict = gate.judge(&pass(stolen, 1).to_text(), now_ms, None);
                let Verdict::Rejected { why, .. } = verdict else {
                    panic!("former keys let somebody in on day {day}");
                };
                assert_eq!(why.reason(), "REMOVED_MEMBERS", "day {day}");
            }
            if day % NETWORK_EVERY_DAYS < 22 {
                assert_eq!(gate.warnings(now_ms), [], "day {day}");
            }
        }

        assert_eq!(asked_on, [60, 130, 210, 215]);
        let header = city.ledger.header();
        assert_eq!((header.epoch, header.rules_version), (4, 8));
        enter(&mut gate, &city.ledger, LATE, city.ledger.now);
        for n in city.numbers(|_, person| person.red_until_ms <= city.ledger.now) {
            enter(&mut gate, &city.ledger, n, city.ledger.now);
        }
        // An order has its state, and a counter for its day. The rest is what the members have decided.
        let (people, grown) = (city.people.len() - 20, city.map_keys() - keys_at_first);
        assert!(grown <= people + 2 * (city.orders + 1) + 20, "{grown} keys");
    }
}
