//! Compares this node's clock with the times in the other members' responses to cosignatures.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::time::Instant;

use super::{KnownEpochs, others};
use crate::peers::members_clock::MembersClock;
use crate::peers::message_checks::clocks::{ClockEvent, OwnClock};

/// How this node's clock differs from the others.
pub(crate) struct ClockComparison {
    me: u64,
    clock: Arc<MembersClock>,
    epochs: Arc<KnownEpochs>,
    own_clock: OwnClock,
}

impl ClockComparison {
    pub(super) fn new(me: u64, clock: Arc<MembersClock>, epochs: Arc<KnownEpochs>) -> Self {
        Self {
            me,
            clock,
            epochs,
            own_clock: OwnClock::default(),
        }
    }

    /// Notes that the clock of `member` showed `theirs_ms` at the time `at`. Logs once that this
    /// node's own clock is wrong, and once that it is right again.
    pub(super) fn compare(&self, member: u64, theirs_ms: u64, at: Instant) {
        let others: Vec<u64> = others(&self.epochs.get(), self.me).collect();
        self.clock.heard(&others, member, theirs_ms, at);
        let (theirs, now_ms) = ((member, theirs_ms), self.clock.own_ms());
        match self.own_clock.compare(&others, theirs, now_ms) {
            Some(ClockEvent::Skewed { ahead_ms, agree }) => {
                let all = others.len();
                let side = if ahead_ms > 0 { "ahead of" } else { "behind" };
                let by = Duration::from_millis(ahead_ms.unsigned_abs());
                tracing::warn!(
                    "this node's clock is wrong: {by:?} {side} the clocks of {agree} of {all} other members; \
                     set it, and keep it synchronised with NTP"
                );
            }
            Some(ClockEvent::Corrected) => tracing::info!("this node's clock is right again"),
            None => {}
        }
    }

    /// How far this node's clock is ahead of each other member's, in milliseconds, by member.
    pub(crate) fn ahead_ms(&self) -> BTreeMap<u64, i64> {
        self.own_clock.ahead_ms()
    }
}
