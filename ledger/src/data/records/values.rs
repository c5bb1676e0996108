//! The records of a transaction beside its entry and body: one for each value, and the paths of its writes.
//!
//! The proof of one name must not read or hash a body of 75 kB. So an accepted transaction has a record for each
//! *segment* of 16 writes: the entry's place (12), the hashes of the segment's leaves, and the path from the segment
//! to the root. A transaction of one write has no such record, because its path is empty.

use bytes::Bytes;
use cairn_proto::v1;

use super::{corrupt, entry_at, leaf_records};
use crate::data::keyspace::{self, BODY, WRITE_PATHS};
use crate::data::state::{StateError, StateRead, Writes};
use crate::data::transaction::{self, SEGMENT, TREE, WriteTree};
use crate::hash::Hash;

/// The length of an entry's place.
const PLACE_LEN: usize = 12;

/// The key of the value at `position` of the transaction at `place`.
pub(crate) fn key(place: &[u8], position: u16) -> Vec<u8> {
    keyspace::key(BODY, &[place, &position.to_be_bytes()])
}

/// The body of the transaction at `place`.
pub(crate) fn body_at(state: &dyn StateRead, place: &[u8]) -> Result<Bytes, StateError> {
    let body = state.get(&keyspace::key(BODY, &[place]))?;
    body.ok_or_else(|| corrupt(&entry_at(place), "no body"))
}

/// The writes of the transaction at `place`.
pub(crate) fn writes_at(state: &dyn StateRead, place: &[u8]) -> Result<Vec<v1::Write>, StateError> {
    transaction::writes(&body_at(state, place)?).map_err(|error| corrupt(&entry_at(place), error))
}

/// The writes of the transaction at a leaf, which must exist.
pub(crate) fn writes_at_leaf(
    state: &dyn StateRead,
    leaf_index: u64,
) -> Result<Vec<v1::Write>, StateError> {
    writes_at(state, &place_of(state, leaf_index)?)
}

pub(super) fn place_of(state: &dyn StateRead, leaf_index: u64) -> Result<Bytes, StateError> {
    let record = leaf_records(state, &[leaf_index])?.pop().flatten();
    let record = record.ok_or_else(|| corrupt(&format!("leaf {leaf_index}"), "missing"))?;
    Ok(record.place)
}

fn segment_key(leaf_index: u64, segment: usize) -> Vec<u8> {
    keyspace::key(WRITE_PATHS, &[&leaf_index.to_be_bytes(), &[segment as u8]])
}

/// The records of the paths of a transaction that was accepted at `leaf_index`, in the order of their keys.
pub(crate) fn path_records(leaf_index: u64, place: &[u8], tree: &WriteTree) -> Writes {
    let WriteTree { leaves, segments } = tree;
    if leaves.len() == 1 {
        return Vec::new();
    }
    let paths = TREE.paths_of(segments);
    let record = |(segment, leaves): (usize, &[Hash])| {
        let hashes = leaves.iter().chain(&paths[segment]);
        let mut record = Vec::with_capacity(place.len() + Hash::LEN * hashes.clone().count());
        record.extend_from_slice(place);
        for hash in hashes {
            record.extend_from_slice(&hash.0);
        }
        (segment_key(leaf_index, segment), Bytes::from(record))
    };
    leaves.chunks(SEGMENT).enumerate().map(record).collect()
}

/// Where one write of an accepted transaction is stored, and its path.
pub(crate) struct Located {
    /// The place of the transaction.
    pub place: Bytes,
    /// The inclusion path of the write.
    pub path: Vec<Bytes>,
}

/// Finds the write that has made `version`, which must be one of a transaction.
pub(crate) fn locate(state: &dyn StateRead, version: &v1::KvState) -> Result<Located, StateError> {
    if version.count == 1 {
        let place = place_of(state, version.leaf_index)?;
        return Ok(Located {
            place,
            path: Vec::new(),
        });
    }
    let position = version.position as usize;
    let segment = position / SEGMENT;
    let leaf_count = SEGMENT.min((version.count as usize).saturating_sub(segment * SEGMENT));
    let record = state
        .get(&segment_key(version.leaf_index, segment))?
        .unwrap_or_default();
    let hashes = record
        .get(PLACE_LEN..)
        .unwrap_or_default()
        .as_chunks::<32>()
        .0;
    let Some((leaves, above)) = hashes
        .split_at_checked(leaf_count)
        .filter(|_| position % SEGMENT < leaf_count)
    else {
        return Err(corrupt(
            &format!("leaf {}", version.leaf_index),
            "the path of a write is missing",
        ));
    };
    let leaves = Vec::from_iter(leaves.iter().copied().map(Hash));
    let within = TREE
        .path_of(&leaves, position % SEGMENT)
        .map(|hash| hash.to_bytes());
    Ok(Located {
        path: within
            .chain(above.iter().map(|hash| record.slice_ref(hash)))
            .collect(),
        place: record.slice(..PLACE_LEN),
    })
}

/// The stored value at `position` of the transaction at `place`. The caller checks whether it may be served.
pub(crate) fn read(
    state: &dyn StateRead,
    place: &[u8],
    position: u16,
) -> Result<Bytes, StateError> {
    let value = state.get(&key(place, position))?;
    value.ok_or_else(|| corrupt(&entry_at(place), "a value is missing"))
}

/// The entry at `place`, without body and values.
pub(crate) fn entry_without_body(
    state: &dyn StateRead,
    place: &[u8],
) -> Result<v1::SignedEntry, StateError> {
    let record = state.get(&keyspace::key(keyspace::ENTRY, &[place]))?;
    let record = record.ok_or_else(|| corrupt(&entry_at(place), "missing"))?;
    prost::Message::decode(record).map_err(|error| corrupt(&entry_at(place), error))
}
