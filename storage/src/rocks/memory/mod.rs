//! The memory that the databases of one process share: a block cache, and the size of memtables.

use rocksdb::{Cache, LruCacheOptions};

/// The maximum number of memtables of the Raft log and of the state: one takes writes, the others are flushed.
pub(super) const LOG_MEMTABLES: u8 = 3;
pub(super) const STATE_MEMTABLES: u8 = 3;
/// All upper pages of the map take 83 MiB. Views and pending checkpoints keep earlier versions.
const MAX_PAGE_BYTES: usize = 256 << 20;
/// Larger memtables make a start slower: their write-ahead log is replayed, 64 MiB in about 0.3 s. Smaller
/// ones make compactions more frequent.
const MAX_MEMTABLE_BYTES: usize = 64 << 20;
/// A database that is read once, or in order, gets this fraction of the block cache.
const SMALL_CACHE_DIVISOR: usize = 8;
/// The least size of a shard of the block cache. A block that is larger than its shard is read from
/// disk at every use, and the filter of an older table is one block of a megabyte or more.
/// RocksDB's default is 512 KiB.
const MIN_SHARD_BYTES: usize = 32 << 20;
/// At most 64 shards, as by default.
const MAX_SHARD_BITS: u32 = 6;

/// The memory that the databases of one process share.
#[derive(Clone)]
pub struct Memory {
    /// Uncompressed blocks, with indexes and filters.
    pub(super) cache: Cache,
    /// The capacity of the cache of the state that is in use.
    cache_bytes: usize,
    /// A memtable of this size is written to a table, and its write-ahead log is removed.
    pub(super) memtable_bytes: usize,
    /// The limit for the pages of the map that are not stored yet.
    pub(super) page_bytes: usize,
}

impl Memory {
    /// Memory for programs that have no budget.
    pub fn new() -> Self {
        Self::within(256 << 20)
    }

    /// Divides `bytes` between the memtables of both databases, the held pages, and the block cache.
    pub fn within(bytes: usize) -> Self {
        // The shares overlap: not all memtables are full at once, and the newest pages share their memory
        // with the cache of the map.
        let memtable_bytes = (bytes / 8).min(MAX_MEMTABLE_BYTES);
        let page_bytes = (bytes / 4 * 3).min(MAX_PAGE_BYTES);
        let cache_bytes = bytes / 4;
        Self {
            cache: block_cache(cache_bytes, cache_bytes),
            cache_bytes,
            memtable_bytes,
            page_bytes,
        }
    }

    /// A separate, small cache for a database whose files come from another node. RocksDB identifies
    /// a cached block by an id in the table's own file, so a received file with the same id as one of
    /// ours would answer reads of ours.
    pub(crate) fn separate(&self) -> Self {
        Self {
            cache: block_cache(self.cache_bytes / SMALL_CACHE_DIVISOR, self.cache_bytes),
            ..*self
        }
    }

    /// Makes `ledger` the cache of the state, and leaves this one to the Raft log.
    pub(crate) fn shrink_for(&self, ledger: &Memory) {
        let small = self.cache_bytes / SMALL_CACHE_DIVISOR;
        self.cache.clone().set_capacity(small);
        // Resized last, because both may be the same cache.
        ledger.cache.clone().set_capacity(self.cache_bytes);
    }
}

/// A cache of `bytes` that may grow to `full_bytes`. Its number of shards cannot change.
fn block_cache(bytes: usize, full_bytes: usize) -> Cache {
    let shards = (full_bytes / MIN_SHARD_BYTES).max(1);
    let mut options = LruCacheOptions::default();
    options.set_capacity(bytes);
    options.set_num_shard_bits(shards.ilog2().min(MAX_SHARD_BITS).cast_signed());
    Cache::new_lru_cache_opts(&options)
}

impl Default for Memory {
    fn default() -> Self {
        Self::new()
    }
}

impl std::fmt::Debug for Memory {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "Memory({} bytes used)", self.cache.get_usage())
    }
}

#[cfg(test)]
mod tests;
