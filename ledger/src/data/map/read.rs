//! Reading values: one, or many at once.
//!
//! The cache is only used for subtrees of the given root. Proofs are in `proof`.

use bytes::Bytes;
use prost::Message;

use super::cache::MapCache;
use super::leaf::{Leaf, Value};
use super::page::Place;
use super::read_ahead::ReadAhead;
use super::shard::Page;
use super::{map_key, value_key};
use crate::data::state::{StateError, StateRead};
use crate::hash::Hash;

/// The value of `key`.
pub fn get(state: &dyn StateRead, key: &Hash) -> Result<Option<Bytes>, StateError> {
    state.get(&value_key(key))
}

/// The message under `namespace` and `raw`.
pub fn message<M: Message + Default>(
    state: &dyn StateRead,
    namespace: &str,
    raw: &[u8],
) -> Result<Option<M>, StateError> {
    let value = get(state, &map_key(namespace, raw))?;
    value.map(|value| decode(value, namespace, raw)).transpose()
}

/// Decodes a value of the map. Errors are logged, so they name the hashed key: a raw key can be a
/// health code.
pub(crate) fn decode<M: Message + Default>(
    value: Bytes,
    namespace: &str,
    raw: &[u8],
) -> Result<M, StateError> {
    M::decode(value).map_err(|error| StateError::Corrupt {
        place: format!("the map's {namespace} under {}", map_key(namespace, raw)),
        detail: error.to_string(),
    })
}

/// The values of `keys`, in their order. They are read in the order in which they are stored, so
/// that each block of the disk is read only once.
pub fn get_many(state: &dyn StateRead, keys: &[Hash]) -> Result<Vec<Option<Bytes>>, StateError> {
    let mut values = vec![None; keys.len()];
    let order = in_order(keys.iter());
    let wanted: Vec<Vec<u8>> = order.iter().map(|at| value_key(&keys[*at])).collect();
    for (at, value) in order.into_iter().zip(state.multi_get(&wanted)?) {
        values[at] = value;
    }
    Ok(values)
}

/// The number of keys, within a few per cent. They are hashes, so the first ones show how dense all are.
pub fn approximate_len(state: &dyn StateRead) -> Result<u64, StateError> {
    const SAMPLE: usize = 4_096;
    let pairs = Place::ROOT.pairs(state, SAMPLE)?;
    let last = pairs
        .get(SAMPLE - 1)
        .and_then(|(key, _)| key.0.first_chunk());
    let covered = last.map_or(u32::MAX, |last| u32::from_be_bytes(*last));
    Ok(((pairs.len() as u64) << 32) / (u64::from(covered) + 1))
}

/// The positions of `keys` in sorted order. Only the first half of each key is compared.
pub(crate) fn in_order<'a>(keys: impl Iterator<Item = &'a Hash>) -> Vec<usize> {
    let half = |key: &Hash| {
        key.0
            .first_chunk()
            .map_or(0, |half| u128::from_be_bytes(*half))
    };
    let mut halves: Vec<(u128, usize)> = keys.map(half).zip(0..).collect();
    halves.sort_unstable();
    halves.into_iter().map(|(_, at)| at).collect()
}

impl MapCache {
    /// Like the function [`get_many`], for the map with this root, but uses and fills the cache: most
    /// keys that a rule reads are changed next.
    pub(crate) fn get_many(
        &self,
        state: &dyn StateRead,
        root: &Hash,
        keys: &[Hash],
    ) -> Result<Vec<Option<Bytes>>, StateError> {
        if !self.keeps_buckets() && *root != Hash::ZERO {
            return get_many(state, keys);
        }
        let mut search = Search {
            state,
            cache: self,
            keys,
            values: vec![None; keys.len()],
            unread: Vec::new(),
        };
        let positions = in_order(keys.iter());
        search.below(&Place::ROOT, root, &positions, &mut ReadAhead::default())?;
        search.finish()
    }

    /// Reads values into the cache ahead of their use, unless it has all or keeps none.
    pub fn prefetch(
        &self,
        state: &dyn StateRead,
        root: &Hash,
        keys: &[Hash],
    ) -> Result<(), StateError> {
        /// A store does not cache the filters that a read of thousands of keys loads.
        const AT_ONCE: usize = 512;
        if self.keeps_buckets() && !self.progress.is_complete() {
            for positions in in_order(keys.iter()).chunks(AT_ONCE) {
                let keys = Vec::from_iter(positions.iter().map(|at| keys[*at]));
                self.get_many(state, root, &keys)?;
            }
        }
        Ok(())
    }
}

/// A search for many keys in the pages of a map.
struct Search<'a> {
    state: &'a dyn StateRead,
    cache: &'a MapCache,
    keys: &'a [Hash],
    values: Vec<Option<Bytes>>,
    /// The position of each key whose value is not cached, with its bucket and the leaf that it matches.
    unread: Vec<(usize, Place, Leaf<'static>)>,
}

impl Search<'_> {
    /// Searches the keys at some positions, which are sorted, in the page at `place`, whose subtree
    /// has this hash.
    fn below(
        &mut self,
        place: &Place,
        hash: &Hash,
        positions: &[usize],
        siblings: &mut ReadAhead,
    ) -> Result<(), StateError> {
        if *hash == Hash::ZERO {
            return Ok(());
        }
        let keys = self.keys;
        match self.cache.page(self.state, place, hash, siblings)? {
            Page::Branch(branch) => {
                let slot = |at: &usize| place.slot(&keys[*at]);
                let mut children = ReadAhead::below(place, positions.len());
                for group in positions.chunk_by(|a, b| slot(a) == slot(b)) {
                    let slot = slot(&group[0]);
                    self.below(&place.child(slot), &branch.slot(slot), group, &mut children)?;
                }
            }
            Page::Bucket(bucket) => {
                for &at in positions {
                    let Some(leaf) = bucket.leaf_matching(&keys[at]) else {
                        continue;
                    };
                    match leaf.cached(&self.cache.patterns, &keys[at]) {
                        Some((_, value)) => self.values[at] = Some(value),
                        None => self.unread.push((at, *place, leaf.with(Value::Unread))),
                    }
                }
            }
        }
        Ok(())
    }

    /// Reads the values that are not cached, all at once.
    fn finish(mut self) -> Result<Vec<Option<Bytes>>, StateError> {
        if self.unread.is_empty() {
            return Ok(self.values);
        }
        let wanted = self
            .unread
            .iter()
            .map(|(at, ..)| value_key(&self.keys[*at]));
        let found = self.state.multi_get(&wanted.collect::<Vec<_>>())?;
        for ((at, place, leaf), value) in self.unread.into_iter().zip(found) {
            let (key, value) = leaf.verify(self.state, self.keys[at], value)?;
            self.cache.put_value(&place, &leaf, &value);
            self.values[at] = (key == self.keys[at]).then_some(value);
        }
        Ok(self.values)
    }
}
