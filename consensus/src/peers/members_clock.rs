//! The members' time: this node's own clock, held near the time that the clocks of a majority have
//! reached.
//!
//! Members tell each other the time of their clocks at least once a second (`cosign::gossip`), and
//! extrapolate it with a monotonic clock. The latest time that a majority of all members have
//! reached bounds the time of this node, as the index that a majority has stored bounds what is
//! committed. So a clock that is set forward or back changes neither a leader's timestamps nor
//! which leaders a member accepts. Nothing needs to be undone after it is corrected, which would be
//! impossible: ledger time never decreases, and timestamps in the Raft log stay.
//!
//! Of four clocks, two may be ahead; if two are behind, ledger time waits for them. While fewer
//! than a majority of the clocks are known, for example right after a start, this node uses its own
//! clock.
//!
//! An alternative would be a rule of apply that bounds timestamps by the times of cosignatures. But
//! on an idle ledger the newest cosignatures are old, so blocks would be behind by as much, and
//! ledgers with earlier rules would gain nothing.
//!
//! Cosignatures contain the time of the member's own clock, because a certificate is evidence of
//! the time only if the clocks do not follow each other.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use tokio::time::Instant;

use crate::locked;
use crate::network::Clock;

/// How far this node's clock may differ from the majority's and still be used unchanged. So the
/// times of two members differ by at most twice as much, which is half of what a follower tolerates
/// ([`MAX_AHEAD_MS`](crate::peers::message_checks::clocks::MAX_AHEAD_MS)).
const TOLERANCE_MS: u64 = 500;
/// How long the last known time of a member that does not answer is used. Monotonic clocks drift by
/// less than [`TOLERANCE_MS`] in an hour.
const KNOWN_FOR: Duration = Duration::from_secs(3_600);

/// The members' time.
pub(crate) struct MembersClock {
    own: Arc<dyn Clock>,
    known: Mutex<Known>,
}

#[derive(Debug, Default)]
struct Known {
    /// The number of other members, or 0 until one has sent its time.
    others: usize,
    /// The time of each other member's clock, and when it was received.
    reported: BTreeMap<u64, (u64, Instant)>,
    /// The latest members' time that this node has used.
    latest_ms: u64,
}

impl Known {
    /// The latest time that the clocks of a majority have reached, including this node's. `None`:
    /// too few are known.
    fn reached_ms(&self, own_ms: u64) -> Option<u64> {
        if self.others == 0 {
            return None;
        }
        let extrapolated = |(reported_ms, at): &(u64, Instant)| {
            let since = at.elapsed();
            let since_ms = u64::try_from(since.as_millis()).unwrap_or(u64::MAX);
            (since < KNOWN_FOR).then(|| reported_ms.saturating_add(since_ms))
        };
        let mut times: Vec<u64> = self.reported.values().filter_map(extrapolated).collect();
        times.push(own_ms);
        times.sort_unstable();
        let majority = self.others.div_ceil(2) + 1;
        let latest = times.len().checked_sub(majority)?;
        times.get(latest).copied()
    }
}

impl MembersClock {
    pub(crate) fn new(own: Arc<dyn Clock>) -> Self {
        Self {
            own,
            known: Mutex::default(),
        }
    }

    /// The time of this node's own clock.
    pub(crate) fn own_ms(&self) -> u64 {
        self.own.now_ms()
    }

    /// The latest members' time that this node has used since its start. It is later than now if
    /// the clocks of a majority were ahead and have been corrected.
    pub(crate) fn latest_ms(&self) -> u64 {
        locked(&self.known).latest_ms
    }

    /// Notes that the clock of `member`, one of the `others`, showed `reported_ms` at the time `at`.
    pub(crate) fn heard(&self, others: &[u64], member: u64, reported_ms: u64, at: Instant) {
        let known = &mut *locked(&self.known);
        known.others = others.len();
        known.reported.insert(member, (reported_ms, at));
        known.reported.retain(|member, _| others.contains(member));
    }
}

impl Clock for MembersClock {
    fn now_ms(&self) -> u64 {
        let own_ms = self.own_ms();
        let known = &mut *locked(&self.known);
        let Some(reached_ms) = known.reached_ms(own_ms) else {
            return own_ms;
        };
        let earliest = reached_ms.saturating_sub(TOLERANCE_MS);
        let now_ms = own_ms.clamp(earliest, reached_ms.saturating_add(TOLERANCE_MS));
        known.latest_ms = known.latest_ms.max(now_ms);
        now_ms
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU64, Ordering};

    use super::*;

    const NOW: u64 = 1_700_000_000_000;
    const HOUR: u64 = 3_600_000;

    #[derive(Clone)]
    struct Set(Arc<AtomicU64>);

    impl Clock for Set {
        fn now_ms(&self) -> u64 {
            self.0.load(Ordering::Relaxed)
        }
    }

    /// The members' time of a node whose clock shows `own`, while those of the others show
    /// `others`.
    fn among(own: u64, others: &[u64]) -> (Set, MembersClock) {
        let set = Set(Arc::new(AtomicU64::new(own)));
        let clock = MembersClock::new(Arc::new(set.clone()));
        let ids: Vec<u64> = (2..).take(others.len()).collect();
        for (member, reported) in ids.iter().zip(others) {
            clock.heard(&ids, *member, *reported, Instant::now());
        }
        (set, clock)
    }

    #[tokio::test(start_paused = true)]
    async fn a_majority_bounds_the_time_whoever_is_ahead_or_behind() {
        let (ahead, behind) = (NOW + 8 * HOUR, NOW - 8 * HOUR);
        for (own, others, expected) in [
            (NOW, &[NOW, NOW, NOW][..], NOW),
            (NOW + 300, &[NOW, NOW, NOW], NOW + 300),
            (ahead, &[ahead, NOW, NOW], NOW + TOLERANCE_MS),
            (NOW, &[ahead, ahead, NOW], NOW),
            (NOW, &[behind, u64::MAX, NOW], NOW),
            (behind, &[NOW, NOW, NOW], NOW - TOLERANCE_MS),
            (ahead, &[NOW, NOW], NOW + TOLERANCE_MS),
            (ahead, &[NOW], NOW + TOLERANCE_MS),
            (ahead, &[], ahead),
            // If half of them are behind, ledger time waits.
            (NOW, &[behind, behind, NOW], behind + TOLERANCE_MS),
            (ahead, &[ahead, ahead, NOW], ahead),
        ] {
            let (_, clock) = among(own, others);
            assert_eq!(clock.now_ms(), expected, "{own} among {others:?}");
        }
    }

    #[tokio::test(start_paused = true)]
    async fn a_step_of_this_nodes_clock_moves_nothing_and_a_member_that_is_down_still_counts() {
        let (own, clock) = among(NOW, &[NOW, NOW, NOW]);
        for (reported, expected) in [
            (NOW + HOUR, NOW + TOLERANCE_MS),
            (0, NOW - TOLERANCE_MS),
            (NOW, NOW),
        ] {
            own.0.store(reported, Ordering::Relaxed);
            assert_eq!(clock.now_ms(), expected);
        }
        assert_eq!(clock.latest_ms(), NOW + TOLERANCE_MS);
        tokio::time::advance(KNOWN_FOR / 2).await;
        own.0.store(NOW + 9 * HOUR, Ordering::Relaxed);
        assert_eq!(clock.now_ms(), NOW + HOUR / 2 + TOLERANCE_MS);
        tokio::time::advance(KNOWN_FOR).await;
        assert_eq!(clock.now_ms(), NOW + 9 * HOUR, "nobody else is known");
    }

    #[tokio::test(start_paused = true)]
    async fn while_fewer_than_a_majority_are_known_the_own_clock_counts() {
        let (_, clock) = among(NOW + HOUR, &[]);
        let others = [2, 3, 4];
        clock.heard(&others, 2, NOW, Instant::now());
        assert_eq!(clock.now_ms(), NOW + HOUR);
        assert_eq!(clock.latest_ms(), 0, "and nothing is concluded from it");
        clock.heard(&others, 3, NOW, Instant::now());
        assert_eq!(clock.now_ms(), NOW + TOLERANCE_MS);
    }
}
