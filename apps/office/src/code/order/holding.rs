//! Which orders hold for a person. A code shows only the last one, so the others follow from what has happened to it.
//!
//! Each order holds until its end, unless the person has won an appeal against it, was released, or was deliberately
//! eased or corrected by any authority. A person has the strictest status that holds.

use cairn_ledger::hash::Hash;
use cairn_proto::v1::CodeStatus;

use super::overlap::Term;

/// Something that has happened to one code.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Event {
    /// The ledger's time.
    pub at_ms: u64,
    /// The order that it is about.
    pub order: Hash,
    /// What has happened.
    pub what: What,
}

/// What can happen to a code. A `sequence` is that of the code's new state.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum What {
    /// The order has changed the code.
    Ordered {
        /// The new state's number.
        sequence: u64,
        /// What it has set.
        term: Term,
        /// The order that it corrects.
        corrects: Option<Hash>,
    },
    /// Check-ins have released the code from the order.
    Released {
        /// The new state's number.
        sequence: u64,
        /// What is left.
        term: Term,
    },
    /// The order is meant for the person, but has left the code as it was.
    LeftOut(Term),
    /// An office has decided not to order the remaining days.
    Dropped,
}

/// An order that holds for a person.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Restriction {
    /// The first order. Later ones may have continued it.
    pub order: Hash,
    /// Its status and end.
    pub term: Term,
    /// False if the code has had a state since then that nobody here has seen, and that may have been a release.
    pub is_certain: bool,
}

/// The orders that hold for a person.
#[derive(Debug, Clone, Default)]
pub struct Holding {
    restrictions: Vec<Restriction>,
    /// Orders that continue another one, each with that one.
    continued: Vec<(Hash, Hash)>,
    /// The last state that is known: its number, its order and its term.
    shown: Option<(u64, Hash, Term)>,
}

impl Holding {
    /// After these events, which may be in any order, and repeated.
    pub fn after(mut events: Vec<Event>) -> Holding {
        events.sort_by_key(|event| {
            let turn = match event.what {
                What::Ordered { sequence, .. } | What::Released { sequence, .. } => sequence,
                What::LeftOut(_) => u64::MAX - 1,
                What::Dropped => u64::MAX,
            };
            (event.at_ms, turn)
        });
        events.dedup();
        let mut holding = Holding::default();
        events.into_iter().for_each(|event| holding.apply(event));
        holding
    }

    /// Ends an order, with those that continue it or that it continues. A granted appeal does that.
    pub fn end(&mut self, order: Hash) {
        let first = self.first_of(order);
        self.restrictions.retain(|it| it.order != first);
    }

    /// Whether ending one of these orders ends the other.
    pub fn are_one(&self, one: Hash, other: Hash) -> bool {
        self.first_of(one) == self.first_of(other)
    }

    /// Whether ending this order changes anything.
    pub fn has(&self, order: Hash) -> bool {
        let first = self.first_of(order);
        self.restrictions.iter().any(|it| it.order == first)
    }

    /// What is left at this time of each order that is not over.
    pub fn at(&self, at_ms: u64) -> impl Iterator<Item = Restriction> {
        let left = self.restrictions.iter().map(move |it| Restriction {
            term: it.term.left_at(at_ms),
            ..*it
        });
        left.filter(move |it| !it.term.is_over(at_ms))
    }

    /// The order that decides the status at this time: the longest of the strictest. None: the person is green.
    pub fn strictest(&self, at_ms: u64) -> Option<Restriction> {
        let restricting = self.at(at_ms);
        restricting
            .filter(|it| it.term.status() > CodeStatus::Green)
            .max_by_key(|it| (it.term.status(), it.term.end_ms(), it.is_certain))
    }

    /// When a code with the term `shown` is first milder than it should be, from `now_ms` on, and what holds then.
    pub fn shortfall(&self, shown: Term, now_ms: u64) -> Option<(u64, Restriction)> {
        let times = self.at(now_ms).map(|it| it.term.exceeds(shown, now_ms));
        let due_ms = times.flatten().min()?;
        Some((due_ms, self.strictest(due_ms)?))
    }

    fn apply(&mut self, Event { at_ms, order, what }: Event) {
        self.restrictions = self.at(at_ms).collect();
        let term = match what {
            What::Dropped => return self.end(order),
            What::LeftOut(term) => term,
            What::Released { sequence, term } => {
                self.show(sequence, order, term);
                self.restrictions
                    .retain(|it| it.term.status() <= term.status());
                term
            }
            What::Ordered {
                sequence,
                term,
                corrects,
            } => {
                let (_, last, before) = self.shown.unwrap_or_default();
                let (before, has_missed) =
                    (before.left_at(at_ms), self.show(sequence, order, term));
                // A correction takes back one order, and says nothing about those that this one has displaced.
                let is_correction = corrects.is_some_and(|it| has_missed || self.are_one(it, last));
                corrects.into_iter().for_each(|it| self.end(it));
                if let Some(first) = self.continued_by(term).filter(|_| term != before) {
                    self.continued.push((order, first));
                }
                if term.eases_deliberately(before, at_ms) && !is_correction {
                    self.restrictions
                        .retain(|it| it.term.status() < term.status());
                }
                term
            }
        };
        self.restrictions.push(Restriction {
            order: self.first_of(order),
            term,
            is_certain: true,
        });
    }

    /// Notes the code's next known state. Returns whether there was another one before it.
    fn show(&mut self, sequence: u64, order: Hash, term: Term) -> bool {
        let before = self.shown.replace((sequence, order, term));
        let has_missed = before.is_some_and(|(known, ..)| sequence > known + 1);
        for restriction in &mut self.restrictions {
            restriction.is_certain &= !has_missed;
        }
        has_missed
    }

    /// The order whose days an order with this term has. Nothing on the ledger links them, and another authority may
    /// have given it. But ends are exact to the millisecond, so only such an order ends together with another one.
    fn continued_by(&self, term: Term) -> Option<Hash> {
        let all = || self.restrictions.iter();
        let has_same_end = |it: &Restriction| {
            it.term == term || term.lapses_at_ms > 0 && it.term.lapses_at_ms == term.lapses_at_ms
        };
        all().find(|it| has_same_end(it))?;
        let same_status = all().filter(|it| it.term.status() == term.status());
        let longest = same_status.max_by_key(|it| (it.term == term, it.term.end_ms()));
        longest.map(|it| it.order)
    }

    fn first_of(&self, order: Hash) -> Hash {
        let found = self.continued.iter().find(|(later, _)| *later == order);
        found.map_or(order, |(_, first)| *first)
    }
}

#[cfg(test)]
mod tests {
    use CodeStatus::{Green, Red, Yellow};
    use cairn_ledger::apps::health_codes::code::DAY_MS;

    use super::*;

    fn until(status: CodeStatus, day: u64) -> Term {
        Term::new(status, day * DAY_MS)
    }

    fn id(n: u8) -> Hash {
        Hash([n; 32])
    }

    /// The order `n` gives the code its state `n + 1` on this day.
    fn ordered(n: u8, day: u64, term: Term, corrects: Option<u8>) -> Event {
        let (sequence, corrects) = (u64::from(n) + 1, corrects.map(id));
        Event {
            at_ms: day * DAY_MS,
            order: id(n),
            what: What::Ordered {
                sequence,
                term,
                corrects,
            },
        }
    }

    /// Yellow until day 14, and from day 1 red until day 10.
    fn household(later: &[Event]) -> Holding {
        let first = [
            ordered(1, 0, until(Yellow, 14), None),
            ordered(2, 1, until(Red, 10), None),
        ];
        Holding::after([&first, later].concat())
    }

    fn on_day(holding: &Holding, day: u64) -> CodeStatus {
        let strictest = holding.strictest(day * DAY_MS);
        strictest.map_or(Green, |it| it.term.status())
    }

    #[test]
    fn each_kind_of_relief_ends_only_what_it_is_about() {
        let released = |term| Event {
            at_ms: 3 * DAY_MS,
            order: id(2),
            what: What::Released { sequence: 4, term },
        };
        for (event, expected) in [
            (ordered(3, 3, until(Green, 0), Some(2)), [Yellow, Yellow]),
            (ordered(3, 3, until(Green, 0), None), [Green, Green]),
            (ordered(3, 3, until(Red, 6), None), [Red, Yellow]),
            (ordered(3, 3, until(Yellow, 6), None), [Yellow, Green]),
            (ordered(3, 3, until(Red, 12), None), [Red, Red]),
            (released(until(Yellow, 10)), [Yellow, Yellow]),
            (released(until(Green, 0)), [Green, Green]),
        ] {
            let holding = household(&[event]);
            assert_eq!(
                [5, 11].map(|it| on_day(&holding, it)),
                expected,
                "{event:?}"
            );
        }
    }

    #[test]
    fn an_appeal_ends_an_order_with_its_continuations_and_no_other() {
        let restored = [ordered(3, 10, until(Yellow, 14), None)];
        let extended = [ordered(3, 9, until(Red, 14), None)];
        for (later, contested, expected) in [
            (&restored, 1, Green),
            (&restored, 3, Green),
            (&restored, 2, Yellow),
            (&extended, 2, Yellow),
            (&extended, 3, Yellow),
            (&extended, 1, Red),
        ] {
            let mut holding = household(later);
            holding.end(id(contested));
            assert_eq!(on_day(&holding, 11), expected, "{later:?}, {contested}");
        }
    }

    #[test]
    fn a_state_that_nobody_has_seen_makes_earlier_orders_uncertain() {
        let yellow = |holding: Holding| {
            let found = holding.shortfall(until(Red, 12), 5 * DAY_MS);
            found.map(|(due_ms, it)| (due_ms / DAY_MS, it.is_certain))
        };
        let after = |n| household(&[ordered(n, 4, until(Red, 12), None)]);
        assert_eq!(yellow(after(3)), Some((12, true)));
        assert_eq!(yellow(after(4)), Some((12, false)));
    }
}
