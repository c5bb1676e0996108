//! Limits how often one member may raise this node's term.
//!
//! A message with a later term, request or answer, ends the current leadership or election. Raft
//! does this for any member that says so. An honest member does it when a leader is lost, again if
//! votes are split, and when it passes on a term that it received. So each member has two token
//! buckets (allowances): a small one for ending leaderships, and one for elections, which grows
//! faster than an honest member uses it. Messages beyond the allowance are rejected. A malicious
//! member may thus delay the others, but they keep having leaders.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::time::Duration;

use tokio::time::Instant;

use crate::locked;

/// A rate limit: a token bucket.
#[derive(Debug, Clone, Copy)]
struct Allowance {
    burst: u32,
    /// The time in which one token is refilled.
    refill_interval: Duration,
}

/// The allowance while there is a leader. The interval is some ten times what an election takes, so
/// leaders lead most of the time. Several are allowed at once for members that were disconnected
/// from each other in turn.
const OF_LEADERS: Allowance = Allowance {
    burst: 5,
    refill_interval: Duration::from_secs(20),
};
/// The allowance while there is no leader. A node that was asked for a vote accepts no other
/// candidate for some time, so a malicious member must not ask again at once. An honest one asks
/// only after a successful pre-vote.
const OF_ELECTIONS: Allowance = Allowance {
    burst: 5,
    refill_interval: Duration::from_secs(5),
};

/// The allowances that one member has used.
#[derive(Debug, Clone, Copy)]
struct Used {
    /// The last term that was counted. A member may repeat it without being counted again.
    term: u64,
    /// When each allowance is fully refilled: for leaderships, and for elections.
    until: [Instant; 2],
}

/// The allowances of all members, and what they depend on.
#[derive(Debug, Default)]
pub(crate) struct TermRateLimit {
    /// This node's term.
    term: AtomicU64,
    /// Whether that term has a leader.
    led: AtomicBool,
    /// Whether the connection to that leader is lost.
    lost: AtomicBool,
    used: Mutex<BTreeMap<u64, Used>>,
    /// When this node last ended a term that was disputed.
    disputed: Mutex<Option<Instant>>,
}

impl TermRateLimit {
    /// Notes this node's current term, and whether it has a leader.
    pub(crate) fn reached(&self, term: u64, led: bool) {
        self.term.fetch_max(term, Ordering::Relaxed);
        self.led.store(led, Ordering::Relaxed);
    }

    /// Notes whether the leader is lost. Ending its term then counts as an election.
    pub(crate) fn lost(&self, lost: bool) {
        self.lost.store(lost, Ordering::Relaxed);
    }

    /// Whether this node may end a disputed term now: at most as often as a member may end a
    /// leadership.
    pub(crate) fn may_end_dispute(&self, now: Instant) -> bool {
        let last = &mut *locked(&self.disputed);
        let due = last.is_none_or(|last| now >= last + OF_LEADERS.refill_interval);
        if due {
            *last = Some(now);
        }
        due
    }

    /// Whether `term` is later than this node's.
    pub(crate) fn is_later(&self, term: u64) -> bool {
        term > self.term.load(Ordering::Relaxed)
    }

    /// Whether to accept a message of `member` in `term`.
    pub(crate) fn allow(&self, member: u64, term: u64, now: Instant) -> bool {
        if !self.is_later(term) {
            return true;
        }
        let all = &mut *locked(&self.used);
        let used = all.entry(member).or_insert(Used {
            term: 0,
            until: [now; 2],
        });
        if term == used.term {
            return true;
        }
        let led = self.led.load(Ordering::Relaxed) && !self.lost.load(Ordering::Relaxed);
        let (of, allowance) = match led {
            true => (0, OF_LEADERS),
            false => (1, OF_ELECTIONS),
        };
        let until = used.until[of].max(now) + allowance.refill_interval;
        let allowed = until <= now + allowance.refill_interval * allowance.burst;
        if allowed {
            used.term = term;
            used.until[of] = until;
        }
        allowed
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn who_takes_the_place_of_lost_leaders_uses_up_no_allowance_for_living_ones() {
        let (limit, mut now) = (TermRateLimit::default(), Instant::now());
        for term in 1..=60 {
            limit.reached(term, true);
            limit.lost(true);
            now += OF_ELECTIONS.refill_interval;
            assert!(limit.allow(2, term + 1, now), "{term}");
        }
        limit.reached(61, true);
        limit.lost(false);
        let heard = (62..).take_while(|term| limit.allow(2, *term, now));
        assert_eq!(heard.count(), OF_LEADERS.burst as usize);
    }

    #[test]
    fn who_raises_the_term_on_and_on_is_heard_less_and_less_and_nobody_else() {
        let (limit, begun) = (TermRateLimit::default(), Instant::now());
        limit.reached(0, true);
        let hour = Duration::from_secs(3_600);
        let mut heard = 0;
        for tenth in 0..36_000 {
            let now = begun + hour * tenth / 36_000;
            heard += u32::from(limit.allow(2, u64::from(tenth) + 1, now));
        }
        assert_eq!(heard, OF_LEADERS.burst - 1 + 180, "one each 20 s");
        assert!(limit.allow(3, 40_000, begun + hour));
        limit.reached(40_000, true);
        assert!(limit.allow(2, 40_000, begun + hour), "that is no news");
    }

    #[test]
    fn who_names_a_far_term_first_pays_for_those_below_it_all_the_same() {
        let (limit, now) = (TermRateLimit::default(), Instant::now());
        limit.reached(0, true);
        assert!(limit.allow(2, 1 << 20, now) && limit.allow(2, 1 << 20, now));
        let heard = (1..=100).filter(|term| limit.allow(2, *term, now)).count();
        assert_eq!(heard, OF_LEADERS.burst as usize - 1);
    }

    #[test]
    fn members_that_look_for_a_leader_go_on_looking() {
        let (limit, begun) = (TermRateLimit::default(), Instant::now());
        limit.reached(0, true);
        while limit.allow(2, u64::from(u32::MAX), begun) && limit.allow(2, 1, begun) {}
        limit.reached(1, false);
        let round = OF_ELECTIONS.refill_interval;
        assert!((2..4_000).all(|at: u32| limit.allow(2, at.into(), begun + round * at)));
    }
}
