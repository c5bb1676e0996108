//! What follows if an order meets a code that is restricted already.
//!
//! A code has one status, so one of the two restrictions displaces the other. The one that is stricter now has to
//! win, and the days that the other would have added must not be forgotten.

use cairn_client::terms;
use cairn_client::text::timestamp;
use cairn_ledger::apps::health_codes::code::rules::{eases, ends_early};
use cairn_ledger::edition::Edition;
use cairn_proto::v1::{self, CodeStatus};
use serde::{Deserialize, Serialize};

/// A status and what follows it, as an order sets them.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Term {
    status: i32,
    /// When the status ends. 0: never.
    pub lapses_at_ms: u64,
    on_lapse: i32,
}

impl Term {
    /// A status that becomes green at this time. 0: never.
    pub fn new(status: CodeStatus, lapses_at_ms: u64) -> Term {
        let on_lapse = match lapses_at_ms {
            0 => CodeStatus::Unspecified,
            _ => CodeStatus::Green,
        };
        Term {
            status: status.into(),
            lapses_at_ms,
            on_lapse: on_lapse.into(),
        }
    }

    /// What an order sets.
    pub fn of_order(order: &v1::StatusOrder) -> Term {
        Term {
            status: order.status,
            lapses_at_ms: order.lapses_at_ms,
            on_lapse: order.on_lapse,
        }
    }

    /// What a code has.
    pub fn of_code(state: &v1::CodeState) -> Term {
        Term {
            status: state.status,
            lapses_at_ms: state.lapses_at_ms,
            on_lapse: state.on_lapse,
        }
    }

    /// The status until it lapses.
    pub fn status(self) -> CodeStatus {
        CodeStatus::try_from(self.status).unwrap_or_default()
    }

    /// When the status ends, which may be never.
    pub(crate) fn end_ms(self) -> u64 {
        match self.lapses_at_ms {
            0 => u64::MAX,
            at_ms => at_ms,
        }
    }

    /// The status and its end, in English.
    pub(super) fn label(self) -> String {
        let status = terms::code_status(self.status()).en.to_lowercase();
        match self.lapses_at_ms {
            0 => format!("{status} without an end"),
            end_ms => format!("{status} until {}", timestamp(end_ms)),
        }
    }

    /// From when on it restricts nobody. None: never.
    pub fn free_from_ms(self) -> Option<u64> {
        let last = self.left_at(u64::MAX);
        (last.status() <= CodeStatus::Green).then_some(self.lapses_at_ms)
    }

    /// Whether it restricts nobody from this time on.
    pub fn is_over(self, at_ms: u64) -> bool {
        self.free_from_ms().is_some_and(|free_ms| free_ms <= at_ms)
    }

    /// Whether the only reason to order it for a code that has `present` is to ease that person.
    pub(super) fn eases_deliberately(self, present: Term, now_ms: u64) -> bool {
        self.status() == CodeStatus::Green
            || self.status() <= present.status() && present.exceeds(self, now_ms).is_some()
    }

    /// What is left of it at this time.
    #[must_use]
    pub fn left_at(self, at_ms: u64) -> Term {
        match (1..=at_ms).contains(&self.lapses_at_ms) {
            true => Term {
                status: self.on_lapse,
                ..Term::default()
            },
            false => self,
        }
    }

    /// The order with this term in place of its own.
    pub fn applied_to(self, order: v1::StatusOrder) -> v1::StatusOrder {
        v1::StatusOrder {
            status: self.status,
            lapses_at_ms: self.lapses_at_ms,
            on_lapse: self.on_lapse,
            ..order
        }
    }

    /// The first time from `now_ms` on at which it is stricter than `other`.
    pub(crate) fn exceeds(self, other: Term, now_ms: u64) -> Option<u64> {
        let code = v1::CodeState {
            status: self.status,
            lapses_at_ms: self.lapses_at_ms,
            on_lapse: self.on_lapse,
            ..Default::default()
        };
        let order = other.applied_to(v1::StatusOrder::default());
        eases(&order, &code, now_ms).map(|easing| easing.at_ms)
    }
}

/// How an order would ease or shorten a code's restriction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Easing {
    /// The code would be milder at once.
    Milder,
    /// It would keep its status, but not as long.
    Shorter,
    /// It would be stricter now, and milder later.
    StricterButShorter,
}

/// An order, and a code whose restriction it would ease or shorten.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Overlap {
    /// What the order would do.
    pub easing: Easing,
    /// Whether the mandate allows that.
    pub is_allowed: bool,
    /// What the code has now.
    pub present: Term,
    ordered: Term,
    now_ms: u64,
}

/// What has to be ordered for a code in addition.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Rest {
    /// Whose days these are.
    pub of: RestOf,
    /// What to order.
    pub term: Term,
    /// When the code will be milder than that.
    pub due_ms: u64,
}

/// Whose days a [`Rest`] has.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum RestOf {
    /// The new order's status, until the end of the earlier one, which the mandate may not shorten.
    Both,
    /// The earlier order, which the new one has replaced.
    Earlier,
    /// The new order, which has left the code out.
    New,
}

impl Overlap {
    /// None if the order eases nothing for this code. Without a mandate, the rules reject the whole order.
    pub fn of(
        order: &v1::StatusOrder,
        state: &v1::CodeState,
        mandate: Option<&v1::Mandate>,
        now_ms: u64,
        edition: Edition,
    ) -> Option<Overlap> {
        // A clock that is behind must not make a state seem not valid yet.
        let now_ms = now_ms.max(state.valid_from_ms);
        eases(order, state, now_ms)?;
        let present = Term::of_code(state).left_at(now_ms);
        let ordered = Term::of_order(order).left_at(now_ms);
        Some(Overlap {
            easing: match ordered.status.cmp(&present.status) {
                std::cmp::Ordering::Less => Easing::Milder,
                std::cmp::Ordering::Equal => Easing::Shorter,
                std::cmp::Ordering::Greater => Easing::StricterButShorter,
            },
            is_allowed: mandate
                .is_none_or(|it| ends_early(order, it, state, now_ms, edition).is_none()),
            present,
            ordered,
            now_ms,
        })
    }

    /// Whether the order includes the code. A code that becomes stricter now never waits for a decision. Any other
    /// code is included only if easing it is intended.
    pub fn is_included(&self, is_easing_intended: bool) -> bool {
        self.is_allowed && (is_easing_intended || self.easing == Easing::StricterButShorter)
    }

    /// What is left to order if nobody chooses anything.
    pub fn rest(&self) -> Option<Rest> {
        let longer = Term {
            status: self.ordered.status,
            ..self.present
        };
        let (of, term, kept) = match (self.easing, self.is_allowed) {
            (Easing::StricterButShorter, true) => (RestOf::Earlier, self.present, self.ordered),
            (Easing::StricterButShorter, false) => (RestOf::Both, longer, self.present),
            (Easing::Milder | Easing::Shorter, _) => (RestOf::New, self.ordered, self.present),
        };
        let due_ms = term.exceeds(kept, self.now_ms)?;
        Some(Rest { of, term, due_ms })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use CodeStatus::{Green, Red, Yellow};
    use cairn_ledger::apps::health_codes::code::DAY_MS;
    use cairn_ledger::chain::NEWEST_RULES;

    use super::*;

    /// Each status for 2, 7 and 14 days from the time 0, and for ever.
    fn terms() -> Vec<Term> {
        let term = |status: CodeStatus, days: u64| Term {
            status: status.into(),
            lapses_at_ms: days * DAY_MS,
            on_lapse: if days == 0 { 0 } else { Green.into() },
        };
        let restrictions = [Yellow, Red].map(|status| [2, 7, 14, 0].map(|days| term(status, days)));
        [&[term(Green, 0)], restrictions.as_flattened()].concat()
    }

    /// What a code shows on each of 20 days, if a clerk accepts every default and does each task when it is due.
    fn days(present: Term, ordered: Term, mandate: &v1::Mandate) -> Vec<CodeStatus> {
        let (mut code, mut tasks) = (present, vec![(0, ordered)]);
        let day = |day: u64| {
            let now_ms = day * DAY_MS;
            while let Some(at) = tasks.iter().position(|(due_ms, _)| *due_ms <= now_ms) {
                let term = tasks.remove(at).1.left_at(now_ms);
                let order = term.applied_to(v1::StatusOrder::default());
                let state = v1::CodeState {
                    status: code.status,
                    lapses_at_ms: code.lapses_at_ms,
                    on_lapse: code.on_lapse,
                    valid_until_ms: 30 * DAY_MS,
                    ..Default::default()
                };
                let edition = NEWEST_RULES.into();
                let overlap = Overlap::of(&order, &state, Some(mandate), now_ms, edition);
                if overlap.is_none_or(|overlap| overlap.is_included(false)) {
                    assert_eq!(ends_early(&order, mandate, &state, now_ms, edition), None);
                    code = term;
                }
                let rest = overlap.and_then(|it| it.rest());
                tasks.extend(rest.map(|rest| (rest.due_ms, rest.term)));
            }
            code.left_at(now_ms).status()
        };
        (0..20).map(day).collect()
    }

    #[test]
    fn with_the_defaults_each_day_has_the_stricter_of_both_statuses_and_no_order_breaks_its_mandate()
     {
        for statuses in [&[Green, Yellow, Red][..], &[Yellow, Red], &[Red]] {
            let mandate = v1::Mandate {
                statuses: statuses.iter().map(|it| i32::from(*it)).collect(),
                ..Default::default()
            };
            let pairs = terms()
                .into_iter()
                .flat_map(|a| terms().into_iter().map(move |b| (a, b)));
            for (present, ordered) in pairs.filter(|(_, it)| statuses.contains(&it.status())) {
                for (day, shown) in (0..).zip(days(present, ordered, &mandate)) {
                    let [one, other] =
                        [present, ordered].map(|it| it.left_at(day * DAY_MS).status());
                    // Without green, the stricter status may have to last as long as the milder one.
                    let is_extended =
                        !statuses.contains(&Green) && one > Green && shown == ordered.status();
                    assert!(
                        shown == one.max(other) || is_extended && shown > one,
                        "{present:?}, then {ordered:?} under {statuses:?}: {shown:?} on day {day}"
                    );
                }
            }
        }
    }
}
