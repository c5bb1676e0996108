//! Which objections count in a lottery's current attempt, for the rule of rulings and for front ends.

use cairn_proto::v1::{self, RulingDecision};

use crate::edition::OBJECTIONS_OUTLIVE_VOID;

/// What an objection is to the current attempt of its lottery.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Relevance {
    /// The lottery's `objections` count it: it was recorded in this attempt, or was open when this
    /// attempt began.
    Counts,
    /// It was decided in an earlier attempt, and the ruling still holds.
    DecidedEarlier,
    /// It ended with its attempt, with or without a ruling.
    Dropped,
}

/// Whether an objection counts in the current attempt of its lottery, and if not, why.
pub fn relevance(lottery: &v1::LotteryState, objection: &v1::ObjectionState) -> Relevance {
    if objection.attempt == lottery.attempt {
        return Relevance::Counts;
    }
    if !OBJECTIONS_OUTLIVE_VOID.applies_to(lottery) {
        return Relevance::Dropped;
    }
    // In a lottery that ended without a result, the last void is that of the current attempt.
    let mut voids = lottery.voids.iter();
    let before = voids.rfind(|void| void.attempt < lottery.attempt);
    let began = before.map_or(0, |void| void.leaf_index);
    if objection.decision() == RulingDecision::Unspecified || objection.ruling_leaf_index > began {
        Relevance::Counts
    } else {
        Relevance::DecidedEarlier
    }
}
