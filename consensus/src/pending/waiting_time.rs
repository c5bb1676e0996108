//! Measures for how long leaders could have recorded a waiting entry.
//!
//! An honest leader proposes its queue in order, and fills each block as long as entries wait. So
//! the time before a full block shows overload, and is not counted. Only this node's own blocks are
//! evidence of that, never a leader's answer. `leadership::omission` decides which other time counts.

use std::collections::VecDeque;
use std::sync::Mutex;
use std::time::Duration;

use cairn_ledger::data::keyspace;
use cairn_ledger::engine::apply::Applied;
use cairn_proto::v1;
use tokio::time::Instant;

use crate::locked;
use crate::pending::queue::MAX_QUEUED_ENTRIES;

/// The unit of the measurement. Ticks are counted instead of time, because a process that was
/// suspended could not have seen a block.
pub(crate) const TICK: Duration = Duration::from_millis(500);
/// The most ticks that are kept: a minute, after which entries are forgotten.
const MAX_TICKS: usize = 120;
/// For how long a full block shows overload, if no other block follows it.
const OVERLOADED_FOR: Duration = Duration::from_secs(5);

/// The time that counts against leaders.
#[derive(Debug, Default)]
pub(crate) struct WaitingTime(Mutex<Inner>);

#[derive(Debug, Default)]
struct Inner {
    /// The end of each tick that counts, and its leader. The oldest comes first.
    ticks: VecDeque<(Instant, u64)>,
    /// When the newest block was applied, and whether it was full.
    newest_block: Option<(Instant, bool)>,
}

/// Whether a block has half of the entries or bytes that it may have. Half is enough, because a
/// proposal ends before an entry that does not fit. Only recorded entries count: they are charged to
/// their authors' quotas, while invalid and repeated ones would cost a leader nothing.
pub(crate) fn is_full(block: &Applied, limits: &v1::Limits) -> bool {
    let is_entry = |key: &[u8]| matches!(key.first(), Some(&(keyspace::ENTRY | keyspace::BODY)));
    let recorded = block.writes.iter().filter(|(key, _)| is_entry(key));
    let bytes: usize = recorded.map(|(_, value)| value.len()).sum();
    let max_entries = MAX_QUEUED_ENTRIES.min(limits.max_block_entries as usize);
    block.outcomes.len() * 2 >= max_entries || bytes * 2 >= limits.max_block_bytes as usize
}

impl WaitingTime {
    /// Counts the tick that ends now against `leader`.
    pub(crate) fn count(&self, leader: u64) {
        let ticks = &mut locked(&self.0).ticks;
        if ticks.len() == MAX_TICKS {
            ticks.pop_front();
        }
        ticks.push_back((Instant::now(), leader));
    }

    /// Forgets the time that counted against `leader`.
    pub(crate) fn reset(&self, leader: u64) {
        locked(&self.0).ticks.retain(|(_, of)| *of != leader);
    }

    /// Notes a block. If it is full, the time since the previous one no longer counts.
    pub(crate) fn block_applied(&self, is_full: bool) {
        let inner = &mut *locked(&self.0);
        let previous = inner.newest_block.replace((Instant::now(), is_full));
        if is_full {
            let previous = previous.map(|(at, _)| at);
            inner.ticks.retain(|(end, _)| Some(*end) <= previous);
        }
    }

    /// Whether the newest block is full and recent.
    pub(crate) fn is_overloaded(&self) -> bool {
        let newest = locked(&self.0).newest_block;
        newest.is_some_and(|(at, is_full)| is_full && at.elapsed() < OVERLOADED_FOR)
    }

    /// The latest moment since which the time `wait` has counted against `leader` or, without one,
    /// against any leader. A leader keeps its time across terms, so new terms do not help it.
    pub(crate) fn cutoff(&self, wait: Duration, leader: Option<u64>) -> Option<Instant> {
        let count = usize::try_from(wait.as_millis().div_ceil(TICK.as_millis())).ok()?;
        let inner = locked(&self.0);
        let newest_first = inner.ticks.iter().rev();
        let mut ticks = newest_first.filter(|(_, of)| leader.is_none_or(|leader| leader == *of));
        ticks.nth(count).map(|(end, _)| *end)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    async fn lead(time: &WaitingTime, leader: u64, ticks: u32) {
        for _ in 0..ticks {
            tokio::time::advance(TICK).await;
            time.count(leader);
        }
    }

    /// The ticks that have counted against `leader` since `began`.
    fn waited(time: &WaitingTime, began: Instant, leader: Option<u64>) -> usize {
        let has_waited = |ticks: &u32| time.cutoff(TICK * *ticks, leader) >= Some(began);
        (1..).take_while(has_waited).count()
    }

    #[tokio::test(start_paused = true)]
    async fn a_full_block_excuses_only_the_time_since_the_previous_block() {
        let time = WaitingTime::default();
        lead(&time, 1, 1).await;
        let began = Instant::now();
        lead(&time, 1, 3).await;
        time.block_applied(false);
        lead(&time, 1, 5).await;
        assert_eq!(waited(&time, began, Some(1)), 8);
        time.block_applied(true);
        assert_eq!(waited(&time, began, Some(1)), 3);
        assert!(time.is_overloaded());
        tokio::time::advance(OVERLOADED_FOR).await;
        assert!(!time.is_overloaded());
    }

    #[tokio::test(start_paused = true)]
    async fn a_leader_keeps_its_own_time_while_another_one_leads() {
        let time = WaitingTime::default();
        let began = Instant::now();
        for (leader, ticks) in [(1, 4), (2, 3), (1, 2)] {
            lead(&time, leader, ticks).await;
        }
        let all = || [Some(1), Some(2), None].map(|leader| waited(&time, began, leader));
        assert_eq!(all(), [5, 2, 8]);
        time.reset(1);
        assert_eq!(all(), [0, 2, 2]);
    }
}
