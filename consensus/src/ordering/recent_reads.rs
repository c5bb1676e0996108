//! Reads of the state that entries share while they are admitted.
//!
//! Admitting an entry reads its signer, its quota, the schedule of editions and its outcome. Most of
//! these are the same for all waiting entries, and in a large database each read searches many
//! tables. Only a block changes them, so they are read once for each block.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};

use bytes::Bytes;
use cairn_ledger::data::state::{StateError, StateRead};
use cairn_ledger::data::{keyspace, records};
use cairn_storage::StateStore;

use crate::locked;

/// The most values that are kept, and the size of each. They bound the memory of an idle ledger.
const MAX_VALUES: usize = 2_048;
const MAX_VALUE_BYTES: usize = 1 << 10;

/// Hands out the state of the newest block.
pub(crate) struct RecentReads {
    newest: Mutex<Arc<BlockReads>>,
}

/// The state, with the values that were read since one block. No value is older than that block.
pub(crate) struct BlockReads {
    store: Arc<StateStore>,
    /// That of the store, before anything was read.
    version: Option<u64>,
    tip: Option<Bytes>,
    /// The edition of that block.
    pub(crate) edition: Option<u32>,
    values: Mutex<HashMap<Vec<u8>, Option<Bytes>>>,
}

impl RecentReads {
    pub(crate) fn new(store: Arc<StateStore>) -> Self {
        Self {
            newest: Mutex::new(BlockReads::new(store, None, None)),
        }
    }

    /// The state, with all blocks that were applied before this call.
    pub(crate) fn state(&self) -> Result<Arc<BlockReads>, StateError> {
        let known = locked(&self.newest).clone();
        let version = Some(known.store.version());
        if version == known.version {
            return Ok(known);
        }
        let tip = known.store.get(&[keyspace::TIP])?;
        let state = BlockReads::new(known.store.clone(), version, tip);
        *locked(&self.newest) = state.clone();
        Ok(state)
    }
}

impl BlockReads {
    fn new(store: Arc<StateStore>, version: Option<u64>, tip: Option<Bytes>) -> Arc<Self> {
        let mut reads = Self {
            store,
            version,
            tip,
            edition: None,
            values: Mutex::default(),
        };
        // Whoever needs more of a damaged tip gets the error.
        let tip = records::tip(&reads).ok().flatten();
        reads.edition = tip.map(|tip| tip.header.rules_version);
        Arc::new(reads)
    }

    /// Whether the state has no block yet, not even the genesis.
    pub(crate) fn is_empty(&self) -> bool {
        self.tip.is_none()
    }
}

impl StateRead for BlockReads {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StateError> {
        match key {
            [keyspace::TIP] => return Ok(self.tip.clone()),
            [keyspace::MAP_VALUE | keyspace::OUTCOME, ..] => {}
            // Bodies are erased without a block.
            _ => return self.store.get(key),
        }
        if let Some(value) = locked(&self.values).get(key) {
            return Ok(value.clone());
        }
        let value = self.store.get(key)?;
        let mut values = locked(&self.values);
        if values.len() < MAX_VALUES && value.as_ref().map_or(0, Bytes::len) <= MAX_VALUE_BYTES {
            values.insert(key.to_vec(), value.clone());
        }
        Ok(value)
    }

    fn multi_get(&self, keys: &[Vec<u8>]) -> Result<Vec<Option<Bytes>>, StateError> {
        match keys {
            // This is how rules read a value of the map.
            [key] => Ok(vec![self.get(key)?]),
            _ => self.store.multi_get(keys),
        }
    }

    fn scan(
        &self,
        prefix: &[u8],
        from: &[u8],
        limit: usize,
    ) -> Result<Vec<(Bytes, Bytes)>, StateError> {
        self.store.scan(prefix, from, limit)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_storage::{Batch, Durability, SimDisk};

    use super::*;

    const QUOTA: [u8; 2] = [keyspace::MAP_VALUE, 1];
    const BODY: [u8; 2] = [keyspace::BODY, 1];

    fn write(store: &StateStore, keys: &[&[u8]], value: &'static str) {
        let writes = keys.iter().map(|key| (key.to_vec(), value.into()));
        store.commit_block(&writes.collect(), b"").unwrap();
    }

    fn empty() -> (Arc<StateStore>, RecentReads) {
        let store = Arc::new(StateStore::new_unchecked(Arc::new(SimDisk::new())));
        (store.clone(), RecentReads::new(store))
    }

    #[test]
    fn a_value_is_read_once_for_each_block() {
        let (store, reads) = empty();
        let read = |key: &[u8]| reads.state().unwrap().get(key).unwrap();
        assert_eq!(read(&QUOTA), None);
        write(&store, &[&[keyspace::TIP], &QUOTA, &BODY], "1");
        assert_eq!(
            [read(&QUOTA), read(&BODY)],
            [Some("1".into()), Some("1".into())]
        );
        let mut batch = Batch::new();
        for key in [&QUOTA[..], &BODY] {
            batch.put(key, &b"no block"[..]);
        }
        store.disk().write(&batch, Durability::Buffered).unwrap();
        assert_eq!(
            [read(&QUOTA), read(&BODY)],
            [Some("1".into()), Some("no block".into())]
        );
        let together = reads.state().unwrap().multi_get(&[QUOTA.to_vec()]);
        assert_eq!(together, Ok(vec![Some("1".into())]));
        write(&store, &[&[keyspace::TIP], &QUOTA], "2");
        assert_eq!(read(&QUOTA), Some("2".into()));
        store.replace(Arc::new(SimDisk::new()));
        assert_eq!(read(&QUOTA), None);
    }

    #[test]
    fn reads_between_two_blocks_take_limited_memory() {
        let state = empty().1.state().unwrap();
        for id in 0..2 * MAX_VALUES {
            let key = keyspace::key(keyspace::OUTCOME, &[&id.to_be_bytes()]);
            assert_eq!(state.get(&key), Ok(None));
        }
        assert_eq!(locked(&state.values).len(), MAX_VALUES);
    }
}
