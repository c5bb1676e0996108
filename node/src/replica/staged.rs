//! Stores a copy of the whole map so that RocksDB need not compact it.
//!
//! Its values arrive in order. Tables that have nothing else do not overlap, and are never rewritten.
//! So pages and tiles wait in memory.

use std::collections::BTreeMap;
use std::mem;

use bytes::Bytes;
use cairn_ledger::data::keyspace::MAP_VALUE;
use cairn_ledger::data::state::{StateError, StateRead, Writes};
use cairn_storage::{Batch, Durability, StateStore, StoreError};

/// The memory of a page, which is the largest record that waits.
const RECORD_BYTES: usize = 1_200;

/// A state, and records that are not in it yet. Only values can be scanned.
pub(super) struct Staged {
    pub store: StateStore,
    waiting: BTreeMap<Vec<u8>, Bytes>,
}

impl Staged {
    pub fn new(store: StateStore) -> Staged {
        let waiting = BTreeMap::new();
        Staged { store, waiting }
    }

    /// Stores the values, and the other records if they would take more than `max_bytes`.
    pub fn write(&mut self, writes: Writes, max_bytes: usize) -> Result<(), StoreError> {
        let mut values = Batch::with_capacity(writes.len());
        for (key, value) in &writes {
            if key.first() == Some(&MAP_VALUE) {
                values.put(&key[..], &value[..]);
            } else {
                self.waiting.insert(key.clone(), value.clone());
            }
        }
        self.store.disk().write(&values, Durability::Buffered)?;
        if self.waiting.len() * RECORD_BYTES > max_bytes {
            self.store_all()?;
        }
        Ok(())
    }

    pub fn store_all(&mut self) -> Result<(), StoreError> {
        let writes = mem::take(&mut self.waiting).into_iter().collect();
        self.store.commit_block(&writes, &[])
    }
}

impl StateRead for Staged {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StateError> {
        match self.waiting.get(key) {
            None => self.store.get(key),
            found => Ok(found.cloned()),
        }
    }

    fn scan(
        &self,
        prefix: &[u8],
        from: &[u8],
        limit: usize,
    ) -> Result<Vec<(Bytes, Bytes)>, StateError> {
        debug_assert_eq!(prefix.first(), Some(&MAP_VALUE));
        self.store.scan(prefix, from, limit)
    }
}
