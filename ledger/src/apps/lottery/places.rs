//! Prizes after the draw: how long one is held, when it is free, and who is next on the waiting
//! list.
//!
//! A prize is free only if a ruling struck its row, its winner gave it up in writing, or the period for
//! redeeming it has ended. Free prizes go to the waiting list in order. Nodes, institutions and auditors
//! all use these functions. Who may sign which entry is in `rules`.

use cairn_proto::v1::{self, LotteryStage, PlaceStatus};

use super::periods;
use crate::edition;

/// The number of ranks that have received a prize, by the draw or by a promotion.
pub fn reached(result: &v1::TierResult) -> u64 {
    result.winners.max(result.promoted_through)
}

/// The end of the waiting list: the first rank after it.
pub fn list_end(tier: &v1::Tier, result: &v1::TierResult) -> u64 {
    let listed = result.winners.saturating_add(tier.waiting_list.into());
    result.entrants.min(listed)
}

/// Until when a prize can be redeemed, or `None` if the lottery has no redemption or it has not
/// begun.
pub fn redeemable_until(lottery: &v1::LotteryState, place: &v1::PlaceState) -> Option<u64> {
    let window = lottery.rules.as_ref()?.redemption_window_ms;
    let redeemable = window > 0 && lottery.stage() == LotteryStage::Certified;
    redeemable.then(|| periods::end(lottery, held_since(lottery, place), window))
}

/// The time of the block with which the period for redeeming a prize began.
pub(super) fn held_since(lottery: &v1::LotteryState, place: &v1::PlaceState) -> u64 {
    match place.status() {
        PlaceStatus::Promoted => place.since_ms.max(lottery.certified_at_ms),
        _ => lottery.certified_at_ms,
    }
}

/// Whether a prize may go to the next row on the waiting list.
pub fn is_free(lottery: &v1::LotteryState, place: &v1::PlaceState, now_ms: u64) -> bool {
    match place.status() {
        PlaceStatus::Struck | PlaceStatus::Renounced => true,
        PlaceStatus::Unspecified | PlaceStatus::Promoted => {
            redeemable_until(lottery, place).is_some_and(|until| now_ms > until)
        }
        PlaceStatus::Vacated | PlaceStatus::Redeemed => false,
    }
}

/// Whether the row still has this prize and can lose it: it was not redeemed, given up or passed on.
pub fn is_contestable(status: PlaceStatus) -> bool {
    matches!(status, PlaceStatus::Unspecified | PlaceStatus::Promoted)
}

/// Until when those concerned can respond to an objection recorded at `since_ms`. The period is set
/// in the rules, and begins no earlier than the results are published. No ruling can strike a prize
/// before its end.
pub fn response_deadline(lottery: &v1::LotteryState, since_ms: u64) -> u64 {
    let rules = lottery.rules.as_ref();
    let window_ms = rules.map_or(0, |rules| rules.objection_window_ms);
    periods::end(lottery, since_ms.max(lottery.completed_at_ms), window_ms)
}

/// Until when objections against published results are heard, before the notary can certify them.
/// `None` if nothing is published yet, or the rules have no such period.
pub fn objections_until(lottery: &v1::LotteryState) -> Option<u64> {
    let has_objection_window =
        lottery.rules.as_ref()?.objection_window_ms > 0 && lottery.completed_at_ms > 0;
    has_objection_window.then(|| response_deadline(lottery, lottery.completed_at_ms))
}

/// Whether an objection can be upheld at `now_ms`: those concerned must have had the time to respond
/// that the rules grant. It begins when the results are published, so no row is struck before.
pub fn response_period_is_over(
    lottery: &v1::LotteryState,
    objection: &v1::ObjectionState,
    now_ms: u64,
) -> bool {
    let rules = lottery.rules.as_ref();
    let no_objection_window = rules.is_none_or(|rules| rules.objection_window_ms == 0);
    let known = no_objection_window || objection.serials.is_empty() || lottery.completed_at_ms > 0;
    known && now_ms >= response_deadline(lottery, objection.since_ms)
}

/// How far the states of a lottery's prizes can differ from the draw.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum PrizeChanges {
    /// Not at all: the map has no state of a prize.
    Nothing,
    /// A prize can be contested or redeemed, but nothing else.
    Notes,
    /// A row can also have lost or received a prize, chosen a unit, or missed its turn.
    Anything,
}

/// What can have happened to the prizes of the current attempt, by the lottery's whole state. Readers
/// ask this first, because the state of each prize takes a proof.
pub fn possible_changes(lottery: &v1::LotteryState) -> PrizeChanges {
    let Some(rules) = &lottery.rules else {
        return PrizeChanges::Anything;
    };
    let is_certified = lottery.stage() == LotteryStage::Certified;
    // A redemption does not change the lottery's state.
    let redeemable = is_certified && rules.redemption_window_ms > 0;
    // Rows that were struck in an earlier attempt can still be struck.
    let struck = lottery.objections > lottery.objections_open || lottery.attempt > 1;
    let chosen_or_promoted = if edition::COUNTED_ENTRIES.applies_to(lottery) {
        lottery.choice_entries > 0 || lottery.promotion_entries > 0
    } else {
        // Without a waiting list, a promotion takes an unredeemed prize and leaves no trace here.
        let mut tiers = rules.tiers.iter().zip(&lottery.results);
        let lacks_list = tiers.any(|(tier, result)| list_end(tier, result) <= result.winners);
        lottery.results.iter().any(|it| it.promoted_through > 0)
            || (redeemable && lacks_list)
            || (is_certified && edition::UNIT_CHOICES.applies_to(lottery))
    };
    if struck || chosen_or_promoted {
        PrizeChanges::Anything
    } else if lottery.objections_open > 0 || redeemable {
        PrizeChanges::Notes
    } else {
        PrizeChanges::Nothing
    }
}

/// Goes through the waiting list until as many rows are promoted as prizes are free.
#[derive(Debug)]
pub struct WaitingListWalk {
    /// The serials that are promoted, in order of rank.
    pub promoted: Vec<u64>,
    /// Struck rows on the waiting list, which are skipped permanently.
    pub passed_over: Vec<u64>,
    /// The next rank to look at.
    pub through: u64,
    wanted: usize,
}

impl WaitingListWalk {
    /// Starts at the first rank without a prize.
    pub fn new(reached: u64, wanted: usize) -> WaitingListWalk {
        WaitingListWalk {
            promoted: Vec::new(),
            passed_over: Vec::new(),
            through: reached,
            wanted,
        }
    }

    /// Whether enough rows were found.
    pub fn is_full(&self) -> bool {
        self.promoted.len() >= self.wanted
    }

    /// Decides about the row at the next rank.
    pub fn ask(&mut self, serial: u64, status: PlaceStatus) {
        match status {
            PlaceStatus::Unspecified => self.promoted.push(serial),
            _ => self.passed_over.push(serial),
        }
        self.through += 1;
    }
}
