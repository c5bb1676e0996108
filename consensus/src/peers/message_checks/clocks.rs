//! Detects wrong clocks: those of leaders, and this node's own.
//!
//! Each request contains the time that its sender uses. For an honest member, this is the members'
//! time ([`MembersClock`](crate::peers::members_clock::MembersClock)), whatever its own clock shows. A
//! node does not follow a leader, and does not vote for a candidate, whose time is too far ahead of
//! its own or behind it. So a majority has another leader after an election timeout.
//!
//! A timestamp that is too far ahead stays in the leader's log. The node therefore remembers it for
//! that leader, until real time has reached it or the leader's term has ended. It affects no other
//! member. Exceptions are timestamps that were right by the clocks of a majority, even if these
//! were corrected since, and those that ledger time has reached: otherwise nobody could lead with
//! that log until real time has caught up.
//!
//! If two clocks differ, either may be wrong. If this node's clock differs in the same direction
//! from most others, its own is wrong. Times of committed entries are not checked; apply uses them
//! as they are.

use std::collections::BTreeMap;
use std::mem;
use std::sync::Mutex;

use crate::locked;

/// How far ahead of a follower's time a leader's time and its timestamps may be.
pub(crate) const MAX_AHEAD_MS: u64 = 2_000;
/// How far a leader's time may be behind. An append may take 5 s
/// ([`PROGRESS_DEADLINE`](crate::raft::network::PROGRESS_DEADLINE)), and clocks without time
/// synchronization drift by seconds. The time by which an entry was recorded is wrong by at most
/// this.
pub(crate) const MAX_BEHIND_MS: u64 = 10_000;

/// Why a leader or candidate is rejected for its time.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ClockSkew {
    #[error(
        "its clock, or the time of a proposal, is {0} ms ahead of this node's clock: one of the two is wrong"
    )]
    Ahead(u64),
    #[error("its clock is {0} ms behind this node's clock: one of the two is wrong")]
    Behind(u64),
}

/// Accepts or rejects a leader or candidate whose time was `sent_ms`.
pub(crate) fn check(sent_ms: u64, now_ms: u64) -> Result<(), ClockSkew> {
    let ahead = sent_ms.saturating_sub(now_ms);
    let behind = now_ms.saturating_sub(sent_ms);
    match () {
        () if ahead > MAX_AHEAD_MS => Err(ClockSkew::Ahead(ahead)),
        () if behind > MAX_BEHIND_MS => Err(ClockSkew::Behind(behind)),
        () => Ok(()),
    }
}

/// Leaders that sent a timestamp too far ahead: term and timestamp, by member.
///
/// If followers accepted heartbeats of such a leader, it would keep its leadership but commit
/// nothing, because the timestamp is in its log. Without heartbeats it is replaced, and its log is
/// overwritten.
#[derive(Debug, Default)]
pub(crate) struct FastClockLeaders(Mutex<BTreeMap<u64, (u64, u64)>>);

impl FastClockLeaders {
    /// Accepts or rejects `leader`, whose time was `sent_ms` and whose newest entry here has the
    /// timestamp `timestamp`. Timestamps up to `known_ms` were right when they were made; this is
    /// computed only if needed.
    pub(crate) fn check(
        &self,
        (leader, term): (u64, u64),
        (sent_ms, timestamp): (u64, Option<u64>),
        now_ms: u64,
        known_ms: impl FnOnce() -> u64,
    ) -> Result<(), ClockSkew> {
        let leaders = &mut *locked(&self.0);
        let known = leaders.get(&leader).filter(|(of, _)| *of == term);
        let timestamp = timestamp
            .max(known.map(|(_, timestamp)| *timestamp))
            .unwrap_or(0);
        if timestamp > now_ms.saturating_add(MAX_AHEAD_MS) && timestamp > known_ms() {
            leaders.insert(leader, (term, timestamp));
            return Err(ClockSkew::Ahead(timestamp - now_ms));
        }
        leaders.remove(&leader);
        check(sent_ms, now_ms)
    }
}

/// A change in the state of this node's clock.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum ClockEvent {
    /// The clock is wrong: it is ahead of `agree` other clocks by at least `ahead_ms`, or behind if
    /// that is negative.
    Skewed { ahead_ms: i64, agree: usize },
    /// The clock is right again.
    Corrected,
}

/// Compares this node's clock with the newest times of the other members.
#[derive(Debug, Default)]
pub(crate) struct OwnClock(Mutex<Compared>);

#[derive(Debug, Default)]
struct Compared {
    /// How far this node's clock is ahead, in milliseconds, by member.
    ahead_ms: BTreeMap<u64, i64>,
    skewed: bool,
}

impl OwnClock {
    /// How far this node's clock is ahead of each other member's, in milliseconds, by member.
    pub(crate) fn ahead_ms(&self) -> BTreeMap<u64, i64> {
        locked(&self.0).ahead_ms.clone()
    }

    /// Notes that `member`, one of the `others`, answered with the time `theirs_ms`.
    pub(crate) fn compare(
        &self,
        others: &[u64],
        (member, theirs_ms): (u64, u64),
        now_ms: u64,
    ) -> Option<ClockEvent> {
        let compared = &mut *locked(&self.0);
        let signed = |ms: u64| i64::try_from(ms).unwrap_or(i64::MAX);
        let ahead_ms = signed(now_ms).saturating_sub(signed(theirs_ms));
        compared.ahead_ms.insert(member, ahead_ms);
        compared
            .ahead_ms
            .retain(|member, _| others.contains(member));
        // The clock is right again only at half of the bound, so that one near the bound is not
        // reported again and again.
        let bound = MAX_AHEAD_MS >> u32::from(compared.skewed);
        let alike = |ahead: bool| {
            let all = compared.ahead_ms.values().copied();
            let alike = all.filter(|by| by.unsigned_abs() > bound && (*by > 0) == ahead);
            alike.collect::<Vec<i64>>()
        };
        let mut sides = [alike(true), alike(false)].into_iter();
        let most = sides.find(|alike| 2 * alike.len() > others.len());
        let was_skewed = mem::replace(&mut compared.skewed, most.is_some());
        match most {
            Some(alike) if !was_skewed => Some(ClockEvent::Skewed {
                ahead_ms: alike.iter().copied().min_by_key(|by| by.unsigned_abs())?,
                agree: alike.len(),
            }),
            None if was_skewed => Some(ClockEvent::Corrected),
            _ => None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY_MS: u64 = 86_400_000;

    #[test]
    fn a_clock_that_differs_from_most_others_is_ones_own_and_named_once() {
        let others = [2, 3, 4];
        let clock = OwnClock::default();
        let now = DAY_MS;
        let compare = |member, theirs| clock.compare(&others, (member, theirs), now);
        for (member, theirs) in [(2, now + 5_000), (3, now), (4, now - 5_000)] {
            assert_eq!(
                compare(member, theirs),
                None,
                "each of them may be wrong itself"
            );
        }
        let (ahead_ms, agree) = (-4_000, 2);
        assert_eq!(
            compare(3, now + 4_000),
            Some(ClockEvent::Skewed { ahead_ms, agree })
        );
        for _ in 0..1_000 {
            assert_eq!(compare(4, now + 9_000), None, "while it lasts");
            assert_eq!(compare(2, u64::MAX), None, "whatever a liar says");
        }
        assert_eq!(compare(3, now + 1_500), None, "nearly");
        assert_eq!(compare(4, now), None);
        assert_eq!(compare(3, now), Some(ClockEvent::Corrected));
        assert_eq!(compare(3, now), None);
        // Now this clock is ahead: of two in three others, and then of the only other one.
        assert_eq!(compare(3, 0), None);
        let ahead_ms = 3_000;
        assert_eq!(
            compare(4, now - 3_000),
            Some(ClockEvent::Skewed { ahead_ms, agree })
        );
        let alone = OwnClock::default();
        let event = alone.compare(&[9], (9, now - 3_000), now);
        assert_eq!(event, Some(ClockEvent::Skewed { ahead_ms, agree: 1 }));
    }

    #[test]
    fn a_leader_from_the_future_is_not_heard_until_the_clock_or_the_term_moves() {
        let leaders = FastClockLeaders::default();
        // The leader's clock was corrected meanwhile, but the timestamp is still in its log.
        let check = |of, timestamp, now| leaders.check(of, (now, timestamp), now, || 0);
        assert_eq!(check((1, 3), Some(1_000), 0), Ok(()));
        assert_eq!(
            check((1, 3), Some(9_000), 1_000),
            Err(ClockSkew::Ahead(8_000))
        );
        let heartbeat = check((1, 3), None, 2_000);
        assert_eq!(heartbeat, Err(ClockSkew::Ahead(7_000)), "its heartbeats");
        assert_eq!(check((2, 4), None, 2_000), Ok(()), "the next leader");
        assert_eq!(check((1, 5), None, 2_000), Ok(()), "its next term");
        assert_eq!(check((1, 3), None, 7_000), Ok(()), "its time has come");
    }

    #[test]
    fn a_stamp_that_was_right_by_clocks_that_are_corrected_is_taken() {
        let leaders = FastClockLeaders::default();
        let check = |timestamp, known| leaders.check((1, 3), (0, Some(timestamp)), 0, || known);
        assert_eq!(check(DAY_MS, DAY_MS - 1), Err(ClockSkew::Ahead(DAY_MS)));
        assert_eq!(check(DAY_MS, DAY_MS), Ok(()));
        let heartbeat = leaders.check((1, 3), (0, None), 0, || 0);
        assert_eq!(heartbeat, Ok(()), "and nothing is remembered of it");
        let its_time = leaders.check((1, 3), (DAY_MS, Some(DAY_MS)), 0, || DAY_MS);
        assert_eq!(
            its_time,
            Err(ClockSkew::Ahead(DAY_MS)),
            "what it goes by now"
        );
    }

    #[test]
    fn a_leader_whose_clock_is_far_behind_is_not_heard_however_old_the_ledger() {
        let leaders = FastClockLeaders::default();
        let now = DAY_MS;
        let check = |sent| leaders.check((1, 3), (sent, None), now, || 0);
        assert_eq!(check(now - MAX_BEHIND_MS), Ok(()));
        let half_an_hour = check(now - 1_800_000);
        assert_eq!(half_an_hour, Err(ClockSkew::Behind(1_800_000)));
        assert_eq!(
            check(now + DAY_MS),
            Err(ClockSkew::Ahead(DAY_MS)),
            "nor ahead"
        );
        // A member that catches up receives entries with old timestamps.
        let long_ago = leaders.check((1, 3), (now, Some(1)), now, || 0);
        assert_eq!(long_ago, Ok(()));
        assert_eq!(check(now), Ok(()), "as soon as it is right");
    }

    #[test]
    fn what_one_member_stamps_makes_nobody_deaf_to_another() {
        let leaders = FastClockLeaders::default();
        let check = |of, timestamp, now| leaders.check(of, (now, timestamp), now, || 0);
        for (liar, now) in [(2, 0), (3, 1), (4, 2)] {
            let lie = check((liar, 3), Some(DAY_MS), now);
            assert_eq!(lie, Err(ClockSkew::Ahead(DAY_MS - now)));
            assert_eq!(check((1, 3), None, now), Ok(()), "who leads term 3");
        }
        // A known timestamp does not excuse a wrong time of the leader.
        assert_eq!(check((1, 3), Some(9_000), 0), Err(ClockSkew::Ahead(9_000)));
        assert_eq!(check((2, 3), Some(0), DAY_MS), Ok(()));
        assert_eq!(check((1, 3), None, 0), Err(ClockSkew::Ahead(9_000)));
    }
}
