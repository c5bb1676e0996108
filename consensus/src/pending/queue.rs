//! The leader's queue of entries for the sequencer.
//!
//! The queue is limited in entries and bytes, accepts entries only during one leadership, and
//! contains each entry once, even if it was submitted several times. `ordering::sequencer` makes proposals
//! from it.

use std::collections::{BTreeMap, HashMap};
use std::mem;
use std::sync::{Arc, Mutex};
use std::time::Duration;

use cairn_ledger::hash::Hash;
use tokio::sync::Notify;
use tokio::time::Instant;

use crate::cosign::Progress;
use crate::locked;
use crate::pending::entry::PendingEntry;
use crate::pending::rejected::SubmitRejected;

/// The most entries in the queue: a few full blocks. An overloaded leader therefore rejects entries
/// within a second, instead of keeping clients waiting for a minute.
pub(crate) const MAX_QUEUED_ENTRIES: usize = 32_768;
/// The most bytes in the queue.
pub(crate) const MAX_QUEUED_BYTES: usize = 64 << 20;
/// The most blocks without certificate, before new entries are rejected.
pub(crate) const MAX_TAIL_BLOCKS: u64 = 10_000;
/// The most bytes of proposals without certificate, before new entries are rejected.
pub(crate) const MAX_TAIL_BYTES: u64 = 64 << 20;
/// A proposal with at least this many bytes is long: its fixed costs are small compared with the rest.
pub(crate) const LONG_PROPOSAL: usize = 64 << 10;
/// The bytes that a proposal needs for each entry beside the entry itself: tag and length.
pub(crate) const ENTRY_OVERHEAD: usize = 8;

#[derive(Debug, Default)]
struct Waiting {
    /// The term of the leadership that the queue accepts entries for.
    term: Option<u64>,
    /// When that leadership began.
    opened: Option<Instant>,
    /// Entries by their number in the queue. Those of a failed proposal return to their old place.
    entries: BTreeMap<u64, Arc<PendingEntry>>,
    next: u64,
    bytes: usize,
    /// All entries that are queued or in flight, by id.
    known: HashMap<Hash, Arc<PendingEntry>>,
    /// Whether the sequencer has to be told of entries.
    has_news: bool,
}

/// An entry and its number in the queue.
pub(crate) type Queued = (u64, Arc<PendingEntry>);

/// The queue for the sequencer. It is closed while this node does not lead.
#[derive(Debug, Default)]
pub(crate) struct Queue {
    waiting: Mutex<Waiting>,
    pub(crate) wake: Notify,
}

impl Queue {
    /// Adds `entry` for the leadership of `term`. [`Queue::announce`] has to follow.
    pub(crate) fn push(
        &self,
        entry: &Arc<PendingEntry>,
        term: u64,
        progress: &Progress,
    ) -> Result<(), SubmitRejected> {
        let waiting = &mut *locked(&self.waiting);
        if waiting.term != Some(term) {
            return Err(SubmitRejected::NoLeader);
        }
        if waiting.known.contains_key(&entry.admitted.id) {
            return Ok(());
        }
        if progress.tail_too_long() {
            return Err(SubmitRejected::TailTooLong);
        }
        if waiting.entries.len() >= MAX_QUEUED_ENTRIES
            || waiting.bytes + entry.bytes > MAX_QUEUED_BYTES
        {
            return Err(SubmitRejected::QueueFull);
        }
        waiting.known.insert(entry.admitted.id, entry.clone());
        let bytes_before = waiting.bytes;
        waiting.bytes += entry.bytes;
        waiting.entries.insert(waiting.next, entry.clone());
        waiting.next += 1;
        // The sequencer knows that the queue is not empty. It has to know when it contains a long proposal.
        let is_first = waiting.entries.len() == 1;
        waiting.has_news |=
            is_first || (bytes_before < LONG_PROPOSAL && waiting.bytes >= LONG_PROPOSAL);
        Ok(())
    }

    /// Tells the sequencer of a batch. Told of its first entry, it would make a block of that alone.
    pub(crate) fn announce(&self) {
        if mem::take(&mut locked(&self.waiting).has_news) {
            self.wake();
        }
    }

    /// Whether the entry is queued or in flight.
    pub(crate) fn contains(&self, id: &Hash) -> bool {
        locked(&self.waiting).known.contains_key(id)
    }

    /// The entry with this id, if it is queued or in flight.
    pub(crate) fn get(&self, id: &Hash) -> Option<Arc<PendingEntry>> {
        locked(&self.waiting).known.get(id).cloned()
    }

    /// Whether no entry is queued or in flight.
    pub(crate) fn is_idle(&self) -> bool {
        locked(&self.waiting).known.is_empty()
    }

    /// For how long this node has led. Zero if it does not.
    pub(crate) fn open_time(&self) -> Duration {
        let opened = locked(&self.waiting).opened;
        opened.map_or(Duration::ZERO, |opened| opened.elapsed())
    }

    pub(crate) fn len(&self) -> usize {
        locked(&self.waiting).entries.len()
    }

    /// The bytes of all entries in the queue.
    pub(crate) fn bytes(&self) -> usize {
        locked(&self.waiting).bytes
    }

    /// Wakes the sequencer after a change that it should consider.
    pub(crate) fn wake(&self) {
        self.wake.notify_one();
    }

    /// Opens the queue for the leadership of `term`, or closes it. This empties the queue; the
    /// nodes to which entries were submitted send them to the next leader.
    pub(crate) fn open_for(&self, term: Option<u64>) {
        let waiting = &mut *locked(&self.waiting);
        *waiting = Waiting {
            term,
            opened: term.map(|_| Instant::now()),
            next: waiting.next,
            ..Waiting::default()
        };
    }

    pub(crate) fn take(&self, max_entries: usize, max_bytes: usize) -> Vec<Queued> {
        let waiting = &mut *locked(&self.waiting);
        let mut taken = Vec::new();
        let mut bytes = 0;
        while let Some(next) = waiting.entries.first_entry() {
            bytes += next.get().bytes + ENTRY_OVERHEAD;
            if taken.len() >= max_entries || (!taken.is_empty() && bytes > max_bytes) {
                break;
            }
            waiting.bytes -= next.get().bytes;
            taken.push(next.remove_entry());
        }
        taken
    }

    pub(crate) fn done(&self, entries: &[Queued]) {
        let waiting = &mut *locked(&self.waiting);
        for (_, entry) in entries {
            waiting.known.remove(&entry.admitted.id);
        }
    }

    /// Returns the entries of a proposal to their places, because Raft rejected it or does not know
    /// whether it will be committed. If it is committed after all, apply ignores the second copies.
    pub(crate) fn put_back(&self, entries: Vec<Queued>) {
        let waiting = &mut *locked(&self.waiting);
        if waiting.term.is_none() {
            return;
        }
        for (place, entry) in entries {
            let bytes = entry.bytes;
            waiting.known.insert(entry.admitted.id, entry.clone());
            if waiting.entries.insert(place, entry).is_none() {
                waiting.bytes += bytes;
            }
        }
    }
}

impl Progress {
    pub(crate) fn tail_too_long(&self) -> bool {
        let certified = self.certified.unwrap_or(0);
        self.tip.saturating_sub(certified) >= MAX_TAIL_BLOCKS || self.tail_bytes >= MAX_TAIL_BYTES
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use futures::FutureExt as _;

    use super::*;

    fn entry(number: u8, bytes: usize) -> Arc<PendingEntry> {
        PendingEntry::for_test(Hash([number; 32]), 0, bytes)
    }

    const TERM: u64 = 3;
    const FRESH: Progress = Progress {
        tip: 0,
        newest_checkpoint: None,
        changing: None,
        certified: None,
        tail_bytes: 0,
    };

    #[test]
    fn the_same_entry_twice_is_queued_once_until_it_is_done() {
        let queue = Queue::default();
        assert_eq!(
            queue.push(&entry(1, 1), TERM, &FRESH),
            Err(SubmitRejected::NoLeader)
        );
        queue.open_for(Some(TERM));
        queue.push(&entry(1, 1), TERM, &FRESH).unwrap();
        queue.push(&entry(1, 1), TERM, &FRESH).unwrap();
        assert_eq!(queue.take(9, 99).len(), 1);
        queue.push(&entry(1, 1), TERM, &FRESH).unwrap();
        assert_eq!(queue.len(), 0, "it is in flight");
        queue.done(&[(0, entry(1, 1))]);
        queue.push(&entry(1, 1), TERM, &FRESH).unwrap();
        assert_eq!(queue.len(), 1);
    }

    #[test]
    fn a_proposal_is_bounded_in_entries_and_bytes_but_never_empty() {
        let queue = Queue::default();
        queue.open_for(Some(TERM));
        for number in 1..=5 {
            queue.push(&entry(number, 100), TERM, &FRESH).unwrap();
        }
        assert_eq!(queue.take(2, 1000).len(), 2);
        assert_eq!(queue.take(9, 250).len(), 2);
        assert_eq!(queue.take(9, 1).len(), 1);
    }

    #[test]
    fn what_was_not_committed_goes_back_to_its_place_once() {
        let queue = Queue::default();
        queue.open_for(Some(TERM));
        for number in 1..=7 {
            queue.push(&entry(number, 1), TERM, &FRESH).unwrap();
        }
        let in_flight: Vec<_> = (0..3).map(|_| queue.take(2, 99)).collect();
        for taken in in_flight.iter().chain([&in_flight[0]]) {
            queue.put_back(taken.clone());
        }
        let ids = |taken: Vec<Queued>| -> Vec<u8> {
            taken
                .iter()
                .map(|(_, entry)| entry.admitted.id.0[0])
                .collect()
        };
        assert_eq!(ids(queue.take(9, 99)), [1, 2, 3, 4, 5, 6, 7]);
        assert_eq!(locked(&queue.waiting).bytes, 0);
    }

    #[test]
    fn the_queue_is_open_for_one_leadership_only() {
        let queue = Queue::default();
        queue.open_for(Some(TERM));
        let late = queue.push(&entry(1, 1), TERM - 1, &FRESH);
        assert_eq!(late, Err(SubmitRejected::NoLeader));
        queue.push(&entry(1, 1), TERM, &FRESH).unwrap();
        queue.open_for(Some(TERM + 1));
        assert_eq!(queue.len(), 0, "handed in again by who handed it in");
        queue.open_for(None);
        let closed = queue.push(&entry(1, 1), TERM + 1, &FRESH);
        assert_eq!(closed, Err(SubmitRejected::NoLeader));
    }

    #[test]
    fn the_sequencer_is_woken_after_a_batch_that_begins_the_queue_or_makes_it_long() {
        let queue = Queue::default();
        queue.open_for(Some(TERM));
        let is_woken = || queue.wake.notified().now_or_never().is_some();
        for (number, bytes, wakes) in [(1, 1, true), (2, 1, false), (3, LONG_PROPOSAL, true)] {
            queue.push(&entry(number, bytes), TERM, &FRESH).unwrap();
            assert!(!is_woken());
            queue.announce();
            assert_eq!(is_woken(), wakes, "{number}");
        }
    }

    #[test]
    fn a_long_uncertified_tail_is_rejected_with_its_reason() {
        let queue = Queue::default();
        queue.open_for(Some(TERM));
        let long = Progress {
            tip: MAX_TAIL_BLOCKS,
            ..FRESH
        };
        let heavy = Progress {
            tail_bytes: MAX_TAIL_BYTES,
            ..FRESH
        };
        for progress in [long, heavy] {
            let rejected = queue.push(&entry(1, 1), TERM, &progress);
            assert_eq!(rejected, Err(SubmitRejected::TailTooLong));
        }
    }
}
