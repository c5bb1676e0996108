//! Reading values: one, or many at once.
//!
//! The cache is only used for subtrees of the given root. Proofs are in `proof`; only updates and
//! proofs fill the cache.

use bytes::Bytes;
use prost::Message;

use super::cache::{MapCache, Page};
use super::map_key;
use super::page::Place;
use crate::crypto::hash::Hash;
use crate::data::keyspace;
use crate::data::state::{StateError, StateRead};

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
    read_into(&mut values, state, keys, &in_order(keys.iter()))?;
    Ok(values)
}

/// Reads the values of some of the `keys` into the same positions of the result.
fn read_into(
    values: &mut [Option<Bytes>],
    state: &dyn StateRead,
    keys: &[Hash],
    places: &[usize],
) -> Result<(), StateError> {
    let wanted: Vec<Vec<u8>> = places.iter().map(|at| value_key(&keys[*at])).collect();
    for (at, value) in places.iter().zip(state.multi_get(&wanted)?) {
        values[*at] = value;
    }
    Ok(())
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

pub(super) fn value_key(key: &Hash) -> Vec<u8> {
    keyspace::key(keyspace::MAP_VALUE, &[key.as_bytes()])
}

/// Initial capacity per value: the size of a health code's state.
const VALUE_CAPACITY: usize = 160;

impl MapCache {
    /// Like the function [`get_many`], for the map with this root, but uses the cache.
    pub fn get_many(
        &self,
        state: &dyn StateRead,
        root: &Hash,
        keys: &[Hash],
    ) -> Result<Vec<Option<Bytes>>, StateError> {
        let mut search = Search {
            cache: self,
            keys,
            found: Vec::with_capacity(keys.len()),
            bytes: Vec::with_capacity(VALUE_CAPACITY * keys.len()),
            cold: Vec::new(),
        };
        search.below(&Place::ROOT, root, &in_order(keys.iter()));
        let mut values = vec![None; keys.len()];
        let bytes = Bytes::from(search.bytes);
        let mut begin = 0;
        for (at, end) in search.found {
            values[at] = Some(bytes.slice(begin..end));
            begin = end;
        }
        read_into(&mut values, state, keys, &search.cold)?;
        Ok(values)
    }
}

/// A search for many keys in what is kept of a map.
struct Search<'a> {
    cache: &'a MapCache,
    keys: &'a [Hash],
    /// The position of each key found, and where its value ends in `bytes`. All values are in one
    /// allocation, because each allocation costs time.
    found: Vec<(usize, usize)>,
    bytes: Vec<u8>,
    /// The positions of the keys that are not in the cache.
    cold: Vec<usize>,
}

impl Search<'_> {
    /// Searches the keys at some positions, which are sorted, in the page at `place`, whose subtree
    /// has this hash.
    fn below(&mut self, place: &Place, hash: &Hash, keys: &[usize]) {
        if *hash == Hash::ZERO {
            return;
        }
        let slot = |at: &usize| place.slot(&self.keys[*at]);
        let found = self.cache.find(hash, |page| match page {
            Page::Bucket(bucket) => {
                for at in keys {
                    let Some(leaf) = bucket.find(&self.keys[*at], place.depth) else {
                        continue;
                    };
                    match bucket.leaf(leaf).value {
                        [] => self.cold.push(*at),
                        value => {
                            self.bytes.extend_from_slice(value);
                            self.found.push((*at, self.bytes.len()));
                        }
                    }
                }
                Vec::new()
            }
            Page::Branch(branch) => keys
                .chunk_by(|a, b| slot(a) == slot(b))
                .filter_map(|group| {
                    let slot = slot(group.first()?);
                    Some((place.child(slot), branch.slot(slot), group))
                })
                .collect(),
        });
        let Some(branches) = found else {
            self.cold.extend_from_slice(keys);
            return;
        };
        for (place, hash, keys) in branches {
            self.below(&place, &hash, keys);
        }
    }
}
