//! Names that [`crate::lottery`] and its module `places` had in the release `dda5ebe`.

use cairn_proto::v1;

use super::RosterTagCache;
use super::places::{WaitingListWalk, response_deadline, response_period_is_over};

/// The former name of [`RosterTagCache`].
#[deprecated(note = "use `RosterTagCache`")]
pub type OpenRosters = RosterTagCache;

/// The former name of [`WaitingListWalk`].
#[deprecated(note = "use `WaitingListWalk`")]
pub type Line = WaitingListWalk;

/// The former name of [`response_deadline`].
#[deprecated(note = "use `response_deadline`")]
pub fn heard_until(lottery: &v1::LotteryState, since_ms: u64) -> u64 {
    response_deadline(lottery, since_ms)
}

/// The former name of [`response_period_is_over`].
#[deprecated(note = "use `response_period_is_over`")]
pub fn is_heard(lottery: &v1::LotteryState, objection: &v1::ObjectionState, now_ms: u64) -> bool {
    response_period_is_over(lottery, objection, now_ms)
}
