//! Which keys of the map the latest blocks have changed, for read replicas.
//!
//! Only keys are kept, and only in memory: a reader takes the values from its view, so no history
//! of values arises. Readers hold the lock just to copy pointers, so none delays `apply`.

use std::collections::VecDeque;
use std::ops::Range;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use cairn_ledger::data::keyspace::MAP_VALUE;
use cairn_ledger::data::state::Writes;
use cairn_ledger::hash::Hash;

use crate::locked;

/// What a record takes besides its keys, in the size of keys.
const RECORD_OVERHEAD: usize = 2;

/// The changed keys of consecutive blocks. It keeps nothing until [`MapChanges::keep`] is called.
#[derive(Debug, Default)]
pub struct MapChanges {
    max_keys: AtomicUsize,
    kept: Mutex<Kept>,
}

#[derive(Debug, Default)]
struct Kept {
    /// Each range leads from the state after block `start` to that after block `end`, and begins
    /// where the one before it ends.
    records: VecDeque<(Range<u64>, Arc<[Hash]>)>,
    keys: usize,
}

impl MapChanges {
    /// From now on, keeps about this many bytes of keys.
    pub fn keep(&self, bytes: usize) {
        let keys = bytes / size_of::<Hash>();
        self.max_keys.store(keys, Ordering::Relaxed);
    }

    /// Notes the `writes` that lead from the state after block `heights.start` to that after
    /// `heights.end`. After a gap, as a snapshot leaves one, all earlier changes are forgotten.
    pub fn record(&self, heights: Range<u64>, writes: &Writes) {
        let max_keys = self.max_keys.load(Ordering::Relaxed);
        if max_keys == 0 {
            return;
        }
        let keys = writes.iter().filter_map(|(key, _)| {
            let key = key.strip_prefix(&[MAP_VALUE])?;
            Hash::from_slice(key)
        });
        let keys: Arc<[Hash]> = keys.collect();
        let mut kept = locked(&self.kept);
        if kept.records.back().map(|(last, _)| last.end) != Some(heights.start) {
            *kept = Kept::default();
        }
        kept.keys += keys.len() + RECORD_OVERHEAD;
        kept.records.push_back((heights, keys));
        while kept.keys > max_keys
            && let Some((_, keys)) = kept.records.pop_front()
        {
            kept.keys -= keys.len() + RECORD_OVERHEAD;
        }
    }

    /// Forgets all changes, because the state was replaced by one of another history.
    pub fn clear(&self) {
        *locked(&self.kept) = Kept::default();
    }

    /// At least the keys that differ between the states after the blocks `heights.start` and
    /// `heights.end`, sorted. `None`: they are not known.
    pub fn between(&self, heights: Range<u64>) -> Option<Vec<Hash>> {
        if heights.is_empty() {
            return Some(Vec::new());
        }
        let lists: Vec<Arc<[Hash]>> = {
            let records = &locked(&self.kept).records;
            let known = records.front()?.0.start..records.back()?.0.end;
            if heights.start < known.start || known.end < heights.end {
                return None;
            }
            let first = records.partition_point(|(of, _)| of.end <= heights.start);
            let wanted = records.range(first..);
            let wanted = wanted.take_while(|(of, _)| of.start < heights.end);
            wanted.map(|(_, keys)| keys.clone()).collect()
        };
        let mut keys = lists.concat();
        keys.sort_unstable();
        keys.dedup();
        Some(keys)
    }
}

#[cfg(test)]
mod tests {
    use cairn_ledger::data::keyspace::{self, HISTORY};

    use super::*;

    fn writes(keys: &[u8]) -> Writes {
        let write = |record, key| (keyspace::key(record, &[&[key; 32]]), "value".into());
        let values = keys.iter().map(|key| write(MAP_VALUE, *key));
        values.chain([write(HISTORY, 99)]).collect()
    }

    fn between(changes: &MapChanges, heights: Range<u64>) -> Option<Vec<u8>> {
        let keys = changes.between(heights)?;
        Some(keys.iter().map(|key| key.0[0]).collect())
    }

    #[test]
    fn changes_are_known_completely_or_not_at_all() {
        let changes = MapChanges::default();
        changes.record(0..1, &writes(&[1]));
        assert_eq!(between(&changes, 0..1), None, "nothing is kept by default");
        changes.keep(12 * 32);
        changes.record(1..2, &writes(&[5, 2]));
        changes.record(2..5, &writes(&[2, 3]));
        changes.record(5..6, &writes(&[4]));
        assert_eq!(between(&changes, 1..6), Some(vec![2, 3, 4, 5]));
        assert_eq!(between(&changes, 2..5), Some(vec![2, 3]));
        assert_eq!(between(&changes, 3..4), Some(vec![2, 3]));
        assert_eq!(between(&changes, 9..9), Some(vec![]));
        assert_eq!(between(&changes, 0..2), None);
        assert_eq!(between(&changes, 5..7), None);

        changes.record(6..7, &writes(&[6]));
        assert_eq!(between(&changes, 1..7), None, "the oldest had to go");
        assert_eq!(between(&changes, 2..7), Some(vec![2, 3, 4, 6]));
        changes.record(8..9, &writes(&[7]));
        assert_eq!(between(&changes, 6..9), None, "block 8 is missing");
        assert_eq!(between(&changes, 8..9), Some(vec![7]));
    }
}
