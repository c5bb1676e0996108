//! Which restrictions an order may end early.
//!
//! An order replaces a code's whole future: its status, and what follows a lapse. If only the ordered
//! statuses were compared with the mandate, a yellow order that lapses in a second would turn a red code
//! green. The rule does not ask whose order set the status, because an authority could first replace that
//! order by an equal one of its own.

use cairn_proto::v1::{self, CodeStatus, RejectReason};

use crate::apps::health_codes::code::status_if_valid;
use crate::edition::{Edition, RENEWALS};
use crate::runtime::rejection::Rejection;

/// The status of `code` that `order` would end early if it took effect at `now_ms`, although `mandate` does
/// not allow that. A mandate allows it if it has green, or both that status and the milder one.
pub fn ends_early(
    order: &v1::StatusOrder,
    mandate: &v1::Mandate,
    code: &v1::CodeState,
    now_ms: u64,
    edition: Edition,
) -> Option<CodeStatus> {
    let has = |status: CodeStatus| mandate.statuses.contains(&status.into());
    if has(CodeStatus::Green) {
        return None;
    }
    // Otherwise an order could let a status lapse at the code's end, and a renewal make use of that.
    let counts = |it: &Easing| it.at_ms < code.valid_until_ms || RENEWALS.is_in(edition);
    let mut easings = easings(order, code, now_ms).filter(counts);
    let early = easings.find(|it| !(has(it.before) && has(it.after)));
    early.map(|it| it.before)
}

/// A time at which an order leaves a code with a milder status than it would have without the order.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Easing {
    /// The time.
    pub at_ms: u64,
    /// The status without the order.
    pub before: CodeStatus,
    /// The status with it.
    pub after: CodeStatus,
}

/// When `order` would first ease or shorten the restriction of `code`, if it took effect at `now_ms`.
pub fn eases(order: &v1::StatusOrder, code: &v1::CodeState, now_ms: u64) -> Option<Easing> {
    easings(order, code, now_ms).min_by_key(|it| it.at_ms)
}

fn easings(
    order: &v1::StatusOrder,
    code: &v1::CodeState,
    now_ms: u64,
) -> impl Iterator<Item = Easing> {
    // Statuses change only at these times.
    let times = [now_ms, code.lapses_at_ms, order.lapses_at_ms];
    times.into_iter().filter_map(move |time| {
        let at_ms = time.max(now_ms).max(code.valid_from_ms);
        let before = status_if_valid(code, at_ms);
        let after = match (1..=at_ms).contains(&order.lapses_at_ms) {
            true => order.on_lapse(),
            false => order.status(),
        };
        (after < before).then_some(Easing {
            at_ms,
            before,
            after,
        })
    })
}

/// It names no code and no status, because it can reach others than the order's authority.
pub(super) fn rejection() -> Rejection {
    Rejection::new(
        RejectReason::OutsideMandate,
        "the order ends a yellow or red status early, which needs a mandate that has green, or both statuses",
    )
}
