//! A registrar and a notary choose, replace, discard, register, lock, withdraw, remove and compare in a random order.
//!
//! After each step, a locked roster equals the registrar's last list less the removals, or a task names the
//! difference. A comparison agrees exactly when the lists do. Nobody can sign a withdrawn lock.
//! The roster is read from the ledger's tags.

use std::collections::BTreeSet;

use super::model::Dice;
use crate::desk::facts;
use crate::desk::html::text;
use crate::desk::offices::{Offices, offers};

/// The walks that always run. `CAIRN_TEST_SEED` names others, with commas.
const SEEDS: [u64; 3] = [1, 2, 3];
const STEPS: usize = 20;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    Choose,
    /// The notary signs the lock before it learns of the new list.
    ChooseUnheard,
    Discard,
    /// The next step towards the registration of the pending list.
    Proceed,
    Register,
    DraftLock,
    Withdraw,
    Sign,
    Correct,
    Compare,
}

/// The last draft of the lock.
struct Lock {
    address: String,
    is_withdrawn: bool,
}

struct Walk {
    dice: Dice,
    offices: Offices,
    registered: Vec<u8>,
    pending: Option<Vec<u8>>,
    lock: Option<Lock>,
    /// The number of people who have applied so far.
    applicants: u8,
    /// The steps so far, and what the checks have seen.
    log: Vec<String>,
}

impl Walk {
    fn start(seed: u64) -> Walk {
        Walk {
            dice: Dice(seed),
            offices: Offices::start(),
            registered: Vec::new(),
            pending: None,
            lock: None,
            applicants: 4,
            log: vec![format!("seed {seed}")],
        }
    }

    /// Those who take part, and those who were removed.
    fn roster(&self) -> (Vec<u8>, Vec<u8>) {
        let rows = self.offices.rows();
        let serials = self.offices.state().removed.into_iter();
        let removed: Vec<u8> = serials
            .map(|serial| rows[usize::try_from(serial).unwrap()])
            .collect();
        (without(&rows, &removed), removed)
    }

    /// The roster or the registered list, perhaps with one person more or less.
    fn some_list(&mut self) -> Vec<u8> {
        let bases = [self.roster().0, self.roster().0, self.registered.clone()];
        let mut people = self.dice.pick(&bases);
        if people.is_empty() {
            people.extend(1..=4);
        }
        if self.dice.below(4) == 0 && people.len() > 1 {
            people.remove(self.dice.below(people.len()));
        }
        if self.dice.below(2) == 0 {
            self.applicants += 1;
            people.push(self.applicants);
        }
        people
    }

    /// The steps that the state allows, the usual ones more than once.
    fn possible_steps(&self, page: &str) -> Vec<Step> {
        let is_open = !self.offices.is_locked();
        let has_rows = !self.registered.is_empty();
        let is_pending = self.pending.is_some();
        let is_waiting = self.lock.as_ref().is_some_and(|lock| !lock.is_withdrawn);
        let can_proceed = is_open
            && ["recheck", "tags", "register"]
                .iter()
                .any(|step| offers(page, step));
        let weights = [
            (Step::Choose, true, 2),
            (Step::ChooseUnheard, is_waiting, 2),
            (Step::Discard, is_pending, 2),
            (Step::Proceed, can_proceed, 2),
            (Step::Register, is_open && offers(page, "tags"), 6),
            (
                Step::DraftLock,
                is_open && has_rows && !is_waiting,
                if is_pending { 1 } else { 6 },
            ),
            (Step::Withdraw, is_waiting, 1),
            (Step::Sign, self.lock.is_some(), 3),
            (Step::Correct, !is_open, 4),
            (
                Step::Compare,
                offers(&self.offices.notarys_page(), "compared"),
                3,
            ),
        ];
        let possible = weights
            .into_iter()
            .filter(|(_, is_possible, _)| *is_possible);
        possible
            .flat_map(|(step, _, weight)| vec![step; weight])
            .collect()
    }

    fn take(&mut self, step: Step, page: &str) {
        self.log.push(format!("{step:?}"));
        match step {
            Step::Choose => self.choose(),
            Step::ChooseUnheard => {
                let people = self.some_list();
                let lock = self.lock.take().unwrap();
                self.offices
                    .choose_while_notary_signs(&people, &lock.address);
                self.pending = Some(people);
            }
            Step::Discard => {
                self.offices.click(&self.offices.registrar, "discard");
                self.pending = None;
            }
            Step::Proceed => self.proceed(page),
            Step::Register => {
                self.offices.register();
                self.registered = self.pending.take().unwrap();
            }
            Step::DraftLock => {
                let drafted = self.offices.draft_lock();
                assert_eq!(drafted.is_ok(), self.pending.is_none(), "{:?}", self.log);
                if let Ok(address) = drafted {
                    self.lock = Some(Lock {
                        address,
                        is_withdrawn: false,
                    });
                }
            }
            Step::Withdraw => {
                let lock = self.lock.as_mut().unwrap();
                self.offices.registrar.click(&lock.address, "remove");
                lock.is_withdrawn = true;
            }
            Step::Sign => {
                let lock = self.lock.take().unwrap();
                let is_refused = self.offices.sign(&lock.address).is_err();
                assert_eq!(is_refused, lock.is_withdrawn, "{:?}", self.log);
                assert_eq!(self.offices.is_locked(), !is_refused, "{:?}", self.log);
            }
            Step::Correct => {
                let (people, _) = self.roster();
                let person = self.dice.pick(&people);
                let number = self.number_of(person);
                self.offices
                    .correct(if people.len() > 2 { &number } else { "" });
            }
            Step::Compare => self.compare(),
        }
    }

    fn number_of(&self, person: u8) -> String {
        let serial = self.offices.rows().iter().position(|row| *row == person);
        (serial.unwrap() + 1).to_string()
    }

    fn choose(&mut self) {
        let people = self.some_list();
        let is_taken = self.offices.choose(&people).is_ok();
        let is_too_late = self.offices.is_locked() && self.pending.is_none();
        assert_eq!(is_taken, !is_too_late, "{:?}", self.log);
        if is_taken {
            self.pending = Some(people);
            self.lock
                .iter_mut()
                .for_each(|lock| lock.is_withdrawn = true);
        }
    }

    fn proceed(&mut self, page: &str) {
        let Offices {
            registrar, notary, ..
        } = &self.offices;
        if offers(page, "recheck") {
            self.offices.click(registrar, "recheck");
        } else if offers(page, "tags") {
            self.offices.click(registrar, "tags");
            self.offices.step(notary, "blind", &[], &[]).unwrap();
        } else {
            self.offices.click(registrar, "register");
            self.registered = self.pending.take().unwrap();
        }
    }

    fn compare(&mut self) {
        let people = self.some_list();
        let page = text(&self.offices.compare(&people));
        let (roster, removed) = self.roster();
        let agrees = without(&people, &removed) == roster;
        let context = format!("{people:?} after {:?}: {page}", self.log);
        assert_eq!(page.contains("Every row agrees"), agrees, "{context}");
        assert_eq!(page.contains("Differences found"), !agrees, "{context}");
        let outcome = match (agrees, removed.is_empty()) {
            (false, _) => "differs",
            (true, true) => "agrees",
            (true, false) => "agrees after a removal",
        };
        self.log.push(outcome.to_owned());
    }

    fn check_withdrawal(&mut self) {
        if let Some(lock) = self.lock.as_ref().filter(|lock| lock.is_withdrawn) {
            let signed = self.offices.sign(&lock.address);
            assert!(
                signed.is_err(),
                "a withdrawn lock is signed: {:?}",
                self.log
            );
            self.log.push("refused".to_owned());
        }
    }

    fn check_lock(&mut self, page: &str) {
        let (roster, removed) = self.roster();
        let last = self.pending.as_ref().unwrap_or(&self.registered);
        if without(last, &removed) == roster {
            self.log.push("locked as confirmed".to_owned());
            return;
        }
        let context = format!("{last:?} after {:?}: {}", self.log, text(page));
        let inbox = self.offices.registrar.desk.get("/");
        assert!(inbox.contains("left out your latest list"), "{context}");
        let named = facts(page, "left_out");
        for (line, person) in (2_u8..)
            .zip(last)
            .filter(|(_, person)| !removed.contains(person))
        {
            let is_named = named.contains(&line.to_string().as_str());
            assert_eq!(is_named, !roster.contains(person), "{context}");
        }
        for person in without(&roster, last) {
            let number = self.number_of(person);
            assert!(
                facts(page, "contradicted").contains(&number.as_str()),
                "{context}"
            );
        }
        self.log.push("named by a task".to_owned());
    }
}

fn without(people: &[u8], others: &[u8]) -> Vec<u8> {
    let kept = people.iter().filter(|person| !others.contains(person));
    kept.copied().collect()
}

fn walk(seed: u64) -> Vec<String> {
    let mut walk = Walk::start(seed);
    let mut page = walk.offices.registrars_page();
    for _ in 0..STEPS {
        let steps = walk.possible_steps(&page);
        let step = walk.dice.pick(&steps);
        walk.take(step, &page);
        walk.check_withdrawal();
        page = walk.offices.registrars_page();
        assert!(
            !page.contains("data-failed"),
            "{:?}: {}",
            walk.log,
            text(&page)
        );
        if walk.offices.is_locked() {
            walk.check_lock(&page);
        }
    }
    walk.log
}

mod extended {
    use super::*;

    /// Guarded by `a_lock_that_is_recorded_anyway_gives_the_registrar_a_task_that_names_who_is_left_out`.
    #[test]
    fn a_locked_roster_is_the_last_list_or_a_task_names_the_difference() {
        if let Ok(seeds) = std::env::var("CAIRN_TEST_SEED") {
            for seed in seeds.split(',') {
                println!("{}", walk(seed.parse().unwrap()).join(", "));
            }
            return;
        }
        let walks = SEEDS.map(|seed| std::thread::spawn(move || walk(seed)));
        let logs = walks.map(std::thread::JoinHandle::join).map(Result::unwrap);
        let seen: BTreeSet<&str> = logs.iter().flatten().map(String::as_str).collect();
        for expected in [
            "Discard",
            "Proceed",
            "Withdraw",
            "refused",
            "differs",
            "agrees after a removal",
            "locked as confirmed",
            "named by a task",
        ] {
            assert!(seen.contains(expected), "no seed has {expected}: {logs:?}");
        }
    }
}
