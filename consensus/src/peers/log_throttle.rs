//! Limits what is logged about members that send invalid messages.
//!
//! For each member and kind of problem, there is at most one line per [`LOG_INTERVAL`], with the
//! number of times since the last one. Problems that an honest member may have for days are logged
//! when they begin and when they end. So a malicious member cannot fill the disk with log lines.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use tokio::time::Instant;

use crate::locked;

/// The minimum interval between two log lines for one problem. It allows at most a few thousand lines a day.
const LOG_INTERVAL: Duration = Duration::from_secs(10);

/// The kinds of problems, which are counted separately for each member.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum ProblemKind {
    /// A number or a configuration that no honest member sends.
    Claim,
    /// Its clock differs too much from this node's clock.
    Clock,
    /// An invalid cosignature, sent as its own or as this node's.
    Cosignature,
    /// A cosignature of another header than the one that this node computed.
    Equivocation,
    /// A forwarded entry that its admission should have rejected.
    Forwarded,
    /// An invalid membership change.
    Members,
    /// Entries stay out of the blocks while it leads.
    Overdue,
    /// It has to wait for the removal of erased bodies.
    Paused,
    /// Its log lacks entries that it has acknowledged.
    Reversion,
}

#[derive(Debug, Default)]
struct Counter {
    last: Option<Instant>,
    /// How often it happened since the last line.
    since: u64,
}

/// The newest lines, by member and kind of problem.
#[derive(Debug, Default)]
pub(crate) struct LogThrottle(Mutex<BTreeMap<(u64, ProblemKind), Counter>>);

impl LogThrottle {
    /// Counts a problem. If it should be logged now, returns how often it happened since the last
    /// line, this time included.
    pub(crate) fn record(&self, member: u64, kind: ProblemKind) -> Option<u64> {
        let counters = &mut *locked(&self.0);
        let counter = counters.entry((member, kind)).or_default();
        counter.since += 1;
        if counter
            .last
            .is_some_and(|last| last.elapsed() < LOG_INTERVAL)
        {
            return None;
        }
        counter.last = Some(Instant::now());
        Some(std::mem::take(&mut counter.since))
    }

    /// Whether the problem is new, and not a repetition.
    pub(crate) fn begins(&self, member: u64, kind: ProblemKind) -> bool {
        let now = Counter {
            last: Some(Instant::now()),
            since: 0,
        };
        locked(&self.0).insert((member, kind), now).is_none()
    }

    /// Whether the problem is over: it did not happen for [`LOG_INTERVAL`].
    pub(crate) fn is_over(&self, member: u64, kind: ProblemKind) -> bool {
        let counters = &mut *locked(&self.0);
        let last = counters
            .get(&(member, kind))
            .and_then(|counter| counter.last);
        let over = last.is_some_and(|last| last.elapsed() >= LOG_INTERVAL);
        over && counters.remove(&(member, kind)).is_some()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn who_lies_all_day_long_gets_a_line_now_and_then() {
        let log_throttle = LogThrottle::default();
        let of = |member| log_throttle.record(member, ProblemKind::Cosignature);
        assert_eq!(of(1), Some(1));
        for _ in 0..1_000 {
            assert_eq!(of(1), None);
        }
        assert_eq!(of(2), Some(1), "another member");
        assert_eq!(
            log_throttle.record(1, ProblemKind::Equivocation),
            Some(1),
            "and kind"
        );
        tokio::time::advance(LOG_INTERVAL).await;
        assert_eq!(of(1), Some(1_001));
    }

    #[tokio::test(start_paused = true)]
    async fn what_lasts_for_days_begins_once_and_is_over_once() {
        let log_throttle = LogThrottle::default();
        let mut lines = 0;
        for _ in 0..1_000 {
            lines += u32::from(log_throttle.begins(1, ProblemKind::Clock));
            tokio::time::advance(LOG_INTERVAL / 2).await;
            // The clock of a malicious member is right now and then.
            lines += u32::from(log_throttle.is_over(1, ProblemKind::Clock));
        }
        assert_eq!(lines, 1);
        tokio::time::advance(LOG_INTERVAL).await;
        assert!(log_throttle.is_over(1, ProblemKind::Clock));
        assert!(!log_throttle.is_over(1, ProblemKind::Clock));
        assert!(log_throttle.begins(1, ProblemKind::Clock), "again");
    }
}
