//! Tests that reads stay cheap with a small cache. They count bytes, not time.

use std::path::Path;

use rocksdb::perf::{PerfContext, PerfMetric, PerfStatsLevel, set_perf_stats};
use rocksdb::{BlockBasedOptions, DB, Options, WriteBatch};

use super::Memory;
use crate::disk::DiskRead as _;
use crate::rocks::{BLOCK_BYTES, BLOOM_BITS_PER_KEY, Purpose, RocksDisk, options};

/// The keys of one table. Their filter has 1.25 MB.
const KEYS: u64 = 1_000_000;
const READS: u64 = 2_000;
/// About what a node with a budget of 800 MiB has for its databases.
const SMALL_NODE: usize = 152 << 20;

/// Writes the even numbers as keys, into one table of the last level.
fn fill(path: &Path, options: &Options) {
    let db = DB::open(options, path).unwrap();
    let mut batch = WriteBatch::default();
    for key in 0..KEYS {
        batch.put((2 * key).to_be_bytes(), []);
    }
    db.write(batch).unwrap();
    db.compact_range(None::<&[u8]>, None::<&[u8]>);
}

/// The mean number of bytes that are read from files to find that a key is absent.
fn bytes_per_read(path: &Path, memory: &Memory) -> usize {
    let disk = RocksDisk::open(path, Purpose::Ledger, memory).unwrap();
    assert!(disk.get(&0_u64.to_be_bytes()).unwrap().is_some());
    set_perf_stats(PerfStatsLevel::EnableCount);
    let mut counters = PerfContext::default();
    counters.reset();
    for read in 0..READS {
        let absent = 2 * (read * 7_919 % KEYS) + 1;
        assert_eq!(disk.get(&absent.to_be_bytes()).unwrap(), None);
    }
    usize::try_from(counters.metric(PerfMetric::BlockReadByte) / READS).unwrap()
}

#[test]
fn the_filter_of_an_older_table_stays_in_the_cache_of_a_small_node() {
    let mut table = BlockBasedOptions::default();
    table.set_bloom_filter(BLOOM_BITS_PER_KEY, false);
    let mut unpartitioned = Options::default();
    unpartitioned.create_if_missing(true);
    unpartitioned.set_block_based_table_factory(&table);
    let folder = tempfile::tempdir().unwrap();
    fill(folder.path(), &unpartitioned);

    let own = Memory::within(SMALL_NODE);
    for memory in [own.separate(), own] {
        let bytes = bytes_per_read(folder.path(), &memory);
        assert!(bytes < BLOCK_BYTES, "{bytes} bytes for each read");
    }
}

#[test]
fn a_read_loads_few_blocks_if_the_filters_are_larger_than_the_cache() {
    let folder = tempfile::tempdir().unwrap();
    fill(
        folder.path(),
        &options(Purpose::Ledger, &Memory::new()).unwrap(),
    );

    let bytes = bytes_per_read(folder.path(), &Memory::within(1 << 20));
    assert!(
        (1..2 * BLOCK_BYTES).contains(&bytes),
        "{bytes} bytes for each read"
    );
}
