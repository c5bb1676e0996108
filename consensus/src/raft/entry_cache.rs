//! A cache of the newest entries of the Raft log.
//!
//! Each entry is sent to every follower and applied soon after it was appended. Without this cache,
//! each of them would read, verify and copy it from disk. The cache contains consecutive entries
//! exactly as they were appended, and is truncated with the log. Older entries are read from disk
//! (`log`).

use std::collections::VecDeque;
use std::ops::Range;

use openraft::EntryPayload;

use crate::types::Entry;

/// The memory that an entry needs beside its payload.
const ENTRY_OVERHEAD: usize = 128;

/// The newest entries, up to a number of bytes. The last one always stays, unless that number is 0.
#[derive(Debug)]
pub(crate) struct EntryCache {
    entries: VecDeque<Entry>,
    bytes: usize,
    capacity: usize,
}

impl EntryCache {
    /// An empty cache for `capacity` bytes.
    pub(crate) fn new(capacity: usize) -> EntryCache {
        EntryCache {
            entries: VecDeque::new(),
            bytes: 0,
            capacity,
        }
    }

    /// Adds an entry that was appended to the log.
    pub(crate) fn push(&mut self, entry: Entry) {
        let next = self.range().end;
        if entry.log_id.index != next {
            self.keep_below(0);
        }
        self.bytes += bytes_of(&entry);
        self.entries.push_back(entry);
        let least = usize::from(self.capacity > 0);
        while self.bytes > self.capacity && self.entries.len() > least {
            let oldest = self.entries.pop_front();
            self.bytes -= oldest.as_ref().map_or(0, bytes_of);
        }
    }

    /// The entries of `range` up to the newest one, or `None` if the first of them is missing.
    /// Payloads have at most `budget` bytes in total, except that at least one entry is returned.
    pub(crate) fn get(&self, range: &Range<u64>, budget: usize) -> Option<Vec<Entry>> {
        let here = self.range();
        if !here.contains(&range.start) {
            return None;
        }
        let skip = (range.start - here.start) as usize;
        let wanted = (range.end.min(here.end) - range.start) as usize;
        let mut left = budget;
        let fits = |(at, entry): &(usize, &Entry)| {
            let fits = payload_len(entry) <= left;
            left = left.saturating_sub(payload_len(entry));
            fits || *at == 0
        };
        let entries = self.entries.iter().skip(skip).take(wanted).enumerate();
        Some(
            entries
                .take_while(fits)
                .map(|(_, entry)| entry.clone())
                .collect(),
        )
    }

    /// Removes entries from `index` on, because the log was truncated.
    pub(crate) fn keep_below(&mut self, index: u64) {
        while self
            .entries
            .back()
            .is_some_and(|entry| entry.log_id.index >= index)
        {
            let newest = self.entries.pop_back();
            self.bytes -= newest.as_ref().map_or(0, bytes_of);
        }
    }

    /// Removes entries up to `index`, because the log was purged.
    pub(crate) fn keep_above(&mut self, index: u64) {
        while self
            .entries
            .front()
            .is_some_and(|entry| entry.log_id.index <= index)
        {
            let oldest = self.entries.pop_front();
            self.bytes -= oldest.as_ref().map_or(0, bytes_of);
        }
    }

    fn range(&self) -> Range<u64> {
        match (self.entries.front(), self.entries.back()) {
            (Some(first), Some(last)) => first.log_id.index..last.log_id.index + 1,
            _ => 0..0,
        }
    }
}

fn payload_len(entry: &Entry) -> usize {
    match &entry.payload {
        EntryPayload::Normal(payload) => payload.0.len(),
        EntryPayload::Blank | EntryPayload::Membership(_) => 0,
    }
}

fn bytes_of(entry: &Entry) -> usize {
    ENTRY_OVERHEAD + payload_len(entry)
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;
    use openraft::type_config::alias::CommittedLeaderIdOf;

    use super::*;
    use crate::types::{LogId, Payload, Types};

    fn entry(index: u64) -> Entry {
        Entry {
            log_id: LogId::new(CommittedLeaderIdOf::<Types>::new(1), index),
            payload: EntryPayload::Normal(Payload(Bytes::from(vec![index as u8; 10]))),
        }
    }

    fn filled(capacity: usize, indexes: impl IntoIterator<Item = u64>) -> EntryCache {
        let mut cache = EntryCache::new(capacity);
        indexes
            .into_iter()
            .for_each(|index| cache.push(entry(index)));
        cache
    }

    fn indexes(cache: &EntryCache, range: Range<u64>, budget: usize) -> Option<Vec<u64>> {
        let found = cache.get(&range, budget)?;
        Some(found.iter().map(|entry| entry.log_id.index).collect())
    }

    #[test]
    fn what_is_here_is_given_without_a_hole_and_within_the_budget() {
        let cache = filled(usize::MAX, 5..9);
        assert_eq!(indexes(&cache, 4..9, 99), None, "the first is not here");
        assert_eq!(indexes(&cache, 9..10, 99), None, "not appended yet");
        assert_eq!(indexes(&cache, 5..7, 99), Some(vec![5, 6]));
        assert_eq!(indexes(&cache, 7..20, 99), Some(vec![7, 8]));
        assert_eq!(indexes(&cache, 5..9, 20), Some(vec![5, 6]));
        assert_eq!(indexes(&cache, 5..9, 0), Some(vec![5]), "one at least");
        assert_eq!(indexes(&EntryCache::new(99), 0..1, 99), None);
    }

    #[test]
    fn what_is_cut_purged_or_too_much_is_gone() {
        let mut cache = filled(3 * (10 + ENTRY_OVERHEAD), 1..9);
        assert_eq!(cache.range(), 6..9);
        cache.keep_below(8);
        cache.push(entry(8));
        assert_eq!(cache.range(), 6..9);
        cache.keep_above(6);
        assert_eq!(cache.range(), 7..9);
        cache.push(entry(20));
        assert_eq!(cache.range(), 20..21, "a hole lies between");
        assert_eq!(cache.bytes, 10 + ENTRY_OVERHEAD);
        cache.keep_above(20);
        assert_eq!((cache.entries.len(), cache.bytes), (0, 0));
        assert_eq!(filled(1, 1..4).range(), 3..4, "the newest one stays");
        assert_eq!(filled(0, 1..4).range(), 0..0, "unless none is to");
    }
}
