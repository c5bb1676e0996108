//! How long the sequencer collects entries for a proposal.
//!
//! A block has a fixed cost of about thirty entries, in messages, syncs and pages of the map. So
//! while many clients submit entries, the sequencer waits as long as further ones keep arriving.
//! After a short block it does not wait at all, so a single write is not delayed.

use std::time::Duration;

use tokio::time::Instant;

use crate::pending::queue::LONG_PROPOSAL;

/// With at least this many entries in a block, many clients submit entries at the same time.
const MANY_ENTRIES: usize = 8;
/// If no entry arrives for this long, all clients are assumed to be waiting for their responses.
const QUIET: Duration = Duration::from_millis(2);
/// The longest time from one proposal to the next one, if that has entries. A busy node needs more than 15 ms for a
/// block, so with less it would collect nothing when that helps most, and use a tenth more processor time.
const MAX_INTERVAL: Duration = Duration::from_millis(50);

/// What the sequencer knows about its last proposal and the queue.
#[derive(Debug, Default)]
pub(super) struct Collector {
    proposed_at: Option<Instant>,
    is_busy: bool,
    /// The number of queued entries, and since when it is known.
    seen: Option<(usize, Instant)>,
}

impl Collector {
    pub(super) fn proposed(&mut self, now: Instant) {
        self.proposed_at = Some(now);
        self.seen = None;
    }

    pub(super) fn committed(&mut self, entries: usize) {
        self.is_busy = entries >= MANY_ENTRIES;
    }

    /// How long to wait before asking again, if the queue has `entries` with `bytes`. `None`: propose now.
    pub(super) fn pause(&mut self, entries: usize, bytes: usize, now: Instant) -> Option<Duration> {
        if !self.is_busy || bytes >= LONG_PROPOSAL {
            return None;
        }
        let unchanged = self.seen.filter(|(seen, _)| *seen == entries);
        let (_, since) = *self.seen.insert(unchanged.unwrap_or((entries, now)));
        let until = (since + QUIET).min(self.proposed_at? + MAX_INTERVAL);
        (until > now).then(|| until - now)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The milliseconds until the next proposal after a block of `last` entries, while `queued` says how many entries
    /// of 500 bytes wait at each millisecond.
    fn interval(last: usize, queued: impl Fn(u128) -> usize) -> u128 {
        let (began, mut collector) = (Instant::now(), Collector::default());
        collector.proposed(began);
        collector.committed(last);
        let mut now = began;
        loop {
            let ms = (now - began).as_millis();
            match collector.pause(queued(ms), 500 * queued(ms), now) {
                Some(pause) => now += pause,
                None => return ms,
            }
        }
    }

    #[test]
    fn entries_are_collected_only_while_many_keep_arriving() {
        let each_ms = |entries: usize| move |ms: u128| entries * usize::try_from(ms).unwrap_or(0);
        assert_eq!(interval(1, |_| 1), 0, "a lone write");
        assert_eq!(interval(16, |_| 16), 2, "all clients wait");
        assert_eq!(interval(16, each_ms(2)), 50, "entries keep arriving");
        assert_eq!(interval(16, each_ms(40)), 4, "the proposal is long");
    }
}
