//! The status that a health code has at a given time, and why.
//!
//! The stored status is not the answer: an order lapses and a code expires without any entry.

use bytes::Bytes;
use cairn_proto::v1::{self, CodeStatus};

use crate::apps::health_codes::code::{Cause, effective_status};
use crate::encoding::canonical::{self, CanonicalError};
use crate::verify::VerifiedValue;

/// What a code shows.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum EffectiveStatus {
    /// The code is valid, and has this status.
    Valid(CodeStatus),
    /// The state was set later than the time in question.
    NotValidYet,
    /// The code's validity has ended.
    Expired,
}

impl EffectiveStatus {
    /// The name for programs.
    pub fn key(self) -> &'static str {
        match self {
            EffectiveStatus::Valid(CodeStatus::Green) => "green",
            EffectiveStatus::Valid(CodeStatus::Yellow) => "yellow",
            EffectiveStatus::Valid(CodeStatus::Red) => "red",
            EffectiveStatus::Valid(CodeStatus::Unspecified) => "unknown",
            EffectiveStatus::NotValidYet => "not-valid-yet",
            EffectiveStatus::Expired => "expired",
        }
    }
}

/// What gave a code its status. For an expired code, what gave it its last one.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum SetBy {
    /// The entry that issued the code.
    Issue,
    /// The order with this id.
    Order(Bytes),
    /// The end of an order's period.
    Lapse {
        /// The order that lapsed.
        order_id: Bytes,
        /// When it lapsed.
        at_ms: u64,
    },
    /// The region's rule for check-ins.
    CheckIns {
        /// The order from which the code was released.
        order_id: Bytes,
        /// Leaf index of the last check-in.
        leaf_index: u64,
    },
}

impl SetBy {
    /// The name for programs.
    pub fn key(&self) -> &'static str {
        match self {
            SetBy::Issue => "issue",
            SetBy::Order(_) => "order",
            SetBy::Lapse { .. } => "lapse",
            SetBy::CheckIns { .. } => "check-ins",
        }
    }
}

/// A code at one time.
#[derive(Debug, Clone, PartialEq)]
pub struct CodeFacts {
    /// The time for which the facts hold, in milliseconds since 1970.
    pub at_ms: u64,
    /// What the code shows then.
    pub status: EffectiveStatus,
    /// The status in the map, which may have lapsed or expired.
    pub recorded: CodeStatus,
    /// What gave the code its status.
    pub set_by: SetBy,
    /// When the status changes without another entry. `None` if the code has expired.
    pub until_ms: Option<u64>,
    /// The state in the map.
    pub state: v1::CodeState,
}

impl CodeFacts {
    /// The facts of a verified value in the namespace of codes; `None` if the code was never issued.
    ///
    /// They hold for `now_ms`, or for the time as of which the proof is the latest if that is later:
    /// a clock that is behind must not bring back a status that has ended.
    pub fn of(value: &VerifiedValue, now_ms: u64) -> Result<Option<CodeFacts>, CanonicalError> {
        let state = value.value.as_deref().map(canonical::decode).transpose()?;
        let at_ms = now_ms.max(value.checkpoint.latest_as_of_ms());
        Ok(state.map(|state| CodeFacts::at(&state, at_ms)))
    }

    /// The facts of a state at exactly this time.
    pub fn at(state: &v1::CodeState, at_ms: u64) -> CodeFacts {
        let (from_ms, end_ms) = (state.valid_from_ms, state.valid_until_ms);
        // An order that would lapse after the code has expired never does.
        let lapses_at_ms = Some(state.lapses_at_ms).filter(|ms| (1..end_ms).contains(ms));
        let (status, until_ms) = match effective_status(state, at_ms) {
            Some(status) => {
                let lapse = lapses_at_ms.filter(|ms| *ms > at_ms);
                (EffectiveStatus::Valid(status), lapse.or(Some(end_ms)))
            }
            None if at_ms >= end_ms => (EffectiveStatus::Expired, None),
            None => (EffectiveStatus::NotValidYet, Some(from_ms.min(end_ms))),
        };
        let order_id = state.order_id.clone();
        let set_by = match (Cause::of(state), lapses_at_ms.filter(|ms| *ms <= at_ms)) {
            (Cause::Issue, _) => SetBy::Issue,
            (Cause::Order(_), None) => SetBy::Order(order_id),
            (_, Some(at_ms)) => SetBy::Lapse { order_id, at_ms },
            (Cause::CheckIn { leaf_index, .. }, None) => SetBy::CheckIns {
                order_id,
                leaf_index,
            },
        };
        CodeFacts {
            at_ms,
            status,
            recorded: state.status(),
            set_by,
            until_ms,
            state: state.clone(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Yellow from 10 on, green from `lapses_at_ms` on, and expired from 30 on.
    fn ordered(lapses_at_ms: u64) -> v1::CodeState {
        v1::CodeState {
            status: CodeStatus::Yellow.into(),
            on_lapse: CodeStatus::Green.into(),
            valid_from_ms: 10,
            lapses_at_ms,
            valid_until_ms: 30,
            order_id: vec![7; 32].into(),
            ..Default::default()
        }
    }

    #[test]
    fn the_status_and_its_cause_follow_the_time() {
        for (lapses_at_ms, at_ms, expected) in [
            (20, 9, ("not-valid-yet", "order", Some(10))),
            (20, 10, ("yellow", "order", Some(20))),
            (20, 19, ("yellow", "order", Some(20))),
            (20, 20, ("green", "lapse", Some(30))),
            (20, 30, ("expired", "lapse", None)),
            (0, 29, ("yellow", "order", Some(30))),
            (40, 29, ("yellow", "order", Some(30))),
            (40, 50, ("expired", "order", None)),
        ] {
            let facts = CodeFacts::at(&ordered(lapses_at_ms), at_ms);
            let found = (facts.status.key(), facts.set_by.key(), facts.until_ms);
            assert_eq!(found, expected, "lapses at {lapses_at_ms}, at {at_ms}");
            assert_eq!(facts.recorded, CodeStatus::Yellow);
        }
    }

    #[test]
    fn a_release_is_not_attributed_to_the_order() {
        let released = v1::CodeState {
            status: CodeStatus::Green.into(),
            released_at_leaf: 5,
            ..ordered(0)
        };
        let expected = SetBy::CheckIns {
            order_id: released.order_id.clone(),
            leaf_index: 5,
        };
        assert_eq!(CodeFacts::at(&released, 15).set_by, expected);
        let keeps_lapse = v1::CodeState {
            released_at_leaf: 5,
            ..ordered(20)
        };
        let set_by = [19, 20].map(|at_ms| CodeFacts::at(&keeps_lapse, at_ms).set_by.key());
        assert_eq!(set_by, ["check-ins", "lapse"]);
    }
}
