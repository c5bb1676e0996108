//! Merges small tables.
//!
//! Each compaction cuts one for every kind of record that is only appended. It overlaps no other table, so
//! RocksDB moves it down and never rewrites it.

use rocksdb::properties::NUM_RUNNING_COMPACTIONS;
use rocksdb::{BottommostLevelCompaction, CompactOptions, DB, LiveFile};

const SMALL_BYTES: usize = 4 << 20;
/// So many small tables in a row are merged.
const MIN_TABLES: usize = 3;
/// The most that one merge rewrites, also of other levels.
const MAX_BYTES: usize = 64 << 20;
/// The merges of one call, for which a node that stops has to wait.
const MAX_MERGES: usize = 8;

/// Merges neighbours of one level and kind. A failure stops the next write.
pub(super) fn merge(db: &DB) {
    let mut tables = db.live_files().unwrap_or_default();
    tables.retain(|table| table.level > 0);
    tables.sort_unstable_by(|a, b| (a.level, &a.start_key).cmp(&(b.level, &b.start_key)));
    let kind = |table: &LiveFile| {
        (
            table.level,
            table
                .start_key
                .as_ref()
                .and_then(|key| key.first().copied()),
        )
    };
    let runs = tables.chunk_by(|a, b| kind(a) == kind(b) && a.size.max(b.size) < SMALL_BYTES);
    let runs = runs
        .flat_map(|run| run.chunks(MAX_BYTES / SMALL_BYTES))
        .filter(|run| run.len() >= MIN_TABLES);
    let ranges = runs.filter_map(|run| {
        run.first()?
            .start_key
            .as_ref()
            .zip(run.last()?.end_key.as_ref())
    });
    let cheap = ranges.filter(|(first, last)| {
        db.get_approximate_sizes(&[rocksdb::Range::new(first, last)])
            .iter()
            .sum::<u64>()
            <= MAX_BYTES as u64
    });
    let mut options = CompactOptions::default();
    options.set_exclusive_manual_compaction(false);
    options.set_bottommost_level_compaction(BottommostLevelCompaction::Force);
    // A merge would wait for the end of another compaction.
    let is_idle = || db.property_int_value(NUM_RUNNING_COMPACTIONS) == Ok(Some(0));
    for (first, last) in cheap.take(MAX_MERGES).take_while(|_| is_idle()) {
        db.compact_range_opt(Some(first), Some(last), &options);
    }
}
