//! Says whether a body is erased.
//!
//! An erasure names entries, or a kind and a height. The first empties their records in its block. The second only
//! changes one value of the map, and the records are emptied later ([`Sweep`]). So the map alone decides: whoever
//! reads a body asks [`erased_by`], and gets the same answer before and after its record was emptied.
//!
//! Blocks that emptied all bodies of a kind would slow down writes, and stay in the history. The cost is two more
//! lookups for each restricted body, and that the map keeps only the newest erasure of a kind.

use std::sync::LazyLock;

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind, Visibility};
use prost::Message;

use super::{corrupt, entry_at, entry_outcome};
use crate::data::state::{StateError, StateRead};
use crate::data::{keyspace, map};
use crate::hash::{self, Hash};

/// The map's namespace of entries that an erasure has named; the key is the entry id.
pub const ERASED_NAMESPACE: &str = "erased";
/// The map's namespace of the erasures of kinds; the key is empty.
pub const ERASED_KINDS_NAMESPACE: &str = "erased kinds";
/// The map's namespace of status orders; the key is the order's entry id.
pub const ORDER_NAMESPACE: &str = "order";

/// How many entries a sweep reads at a time. Tests have small ledgers.
const PAGE: usize = if cfg!(test) { 3 } else { 1_024 };

/// Reads the map's value under a namespace and a key.
pub type ReadMap<'a> = &'a dyn Fn(&str, &[u8]) -> Result<Option<Bytes>, StateError>;

/// Where an entry is recorded.
#[derive(Debug, Clone, Copy)]
pub enum Position {
    /// In the block at this height.
    Height(u64),
    /// At this leaf, which is all that a receipt proves.
    Leaf(u64),
}

/// A recorded entry.
#[derive(Debug, Clone, Copy)]
pub struct Entry<'a> {
    /// Its id.
    pub id: &'a Hash,
    /// Its envelope.
    pub envelope: &'a v1::Envelope,
    /// Where it is.
    pub position: Position,
    /// Whether the rules accepted it.
    pub is_accepted: bool,
}

/// The erasure of a body.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Erased {
    /// The erasure that names the entry, or else the newest one of its kind.
    pub leaf_index: u64,
    /// Whether it names the entry. Then no state has the body.
    pub is_named: bool,
}

/// Whether the entry's body is erased, and by which erasure.
pub fn erased_by(entry: Entry<'_>, read: ReadMap<'_>) -> Result<Option<Erased>, StateError> {
    let envelope = entry.envelope;
    if !has_restricted_body(envelope) {
        return Ok(None);
    }
    let named: Option<v1::ErasedState> = message(read, ERASED_NAMESPACE, entry.id.as_bytes())?;
    if let Some(named) = named {
        return Ok(Some(Erased {
            leaf_index: named.leaf_index,
            is_named: true,
        }));
    }
    for erased in kinds(read)? {
        let is_awaited =
            || Ok::<_, StateError>(entry.is_accepted && order_was_open(&erased, envelope, read)?);
        if covers(&erased, envelope, entry.position, is_awaited)? {
            return Ok(Some(Erased {
                leaf_index: erased.leaf_index,
                is_named: false,
            }));
        }
    }
    Ok(None)
}

/// The part of [`erased_by`] for one erasure of a kind. `is_awaited` is asked only about a chunk: whether it was
/// accepted, and its order had not taken effect before the erasure. The order's last chunk reads it then.
pub fn covers<E>(
    erased: &v1::ErasedKind,
    envelope: &v1::Envelope,
    position: Position,
    is_awaited: impl FnOnce() -> Result<bool, E>,
) -> Result<bool, E> {
    let is_reached = match position {
        Position::Height(height) => height <= erased.through_height,
        Position::Leaf(leaf_index) => leaf_index < erased.tree_size,
    };
    Ok(is_reached
        && envelope.kind == erased.kind
        && has_restricted_body(envelope)
        && !(can_be_awaited(erased.kind()) && is_awaited()?))
}

/// Whether an erasure of this kind can leave bodies out, which a later one then covers.
pub fn can_be_awaited(kind: EntryKind) -> bool {
    kind == EntryKind::StatusChunk
}

/// Entries with an empty body have no record of it, so there is nothing to erase.
pub fn has_restricted_body(envelope: &v1::Envelope) -> bool {
    envelope.visibility() == Visibility::Restricted && envelope.body_len > 0
}

fn order_was_open(
    erased: &v1::ErasedKind,
    chunk: &v1::Envelope,
    read: ReadMap<'_>,
) -> Result<bool, StateError> {
    let order: Option<v1::OrderState> = message(read, ORDER_NAMESPACE, &chunk.subject)?;
    let applied = order.filter(|order| order.applied);
    let last_leaf = applied.and_then(|order| order.chunk_leaves.last().copied());
    Ok(last_leaf.is_none_or(|leaf| leaf > erased.leaf_index))
}

/// The newest erasure of each kind that has one.
pub fn kinds(read: ReadMap<'_>) -> Result<Vec<v1::ErasedKind>, StateError> {
    let all: Option<v1::ErasedKinds> = message(read, ERASED_KINDS_NAMESPACE, &[])?;
    Ok(all.unwrap_or_default().kinds)
}

fn message<M: Message + Default>(
    read: ReadMap<'_>,
    namespace: &str,
    raw: &[u8],
) -> Result<Option<M>, StateError> {
    let value = read(namespace, raw)?;
    value.map(|it| map::decode(it, namespace, raw)).transpose()
}

/// Reads the map of `state`.
pub fn map_of(state: &dyn StateRead) -> impl Fn(&str, &[u8]) -> Result<Option<Bytes>, StateError> {
    move |namespace: &str, raw: &[u8]| map::get(state, &map::map_key(namespace, raw))
}

/// Whether `state` has recorded the entry with these bytes of an envelope, and its body is erased.
pub fn is_erased(state: &dyn StateRead, envelope: &Bytes) -> Result<bool, StateError> {
    let decoded = v1::Envelope::decode(envelope.clone()).unwrap_or_default();
    if !has_restricted_body(&decoded) {
        return Ok(false);
    }
    let id = hash::plain(envelope);
    let Some(outcome) = entry_outcome(state, &id)? else {
        return Ok(false);
    };
    let entry = Entry {
        id: &id,
        envelope: &decoded,
        position: Position::Height(outcome.height),
        is_accepted: outcome.rejected == 0,
    };
    Ok(erased_by(entry, &map_of(state))?.is_some())
}

/// A record of `state`, as others may get it: an erased body is empty.
pub fn served(state: &dyn StateRead, key: &[u8], value: Bytes) -> Result<Bytes, StateError> {
    let [keyspace::BODY, place @ ..] = key else {
        return Ok(value);
    };
    if value.is_empty() {
        return Ok(value);
    }
    let record = state.get(&keyspace::key(keyspace::ENTRY, &[place]))?;
    let record = record.ok_or_else(|| corrupt(&entry_at(place), "only a body"))?;
    Ok(match is_erased(state, &envelope_in(place, record)?)? {
        true => Bytes::new(),
        false => value,
    })
}

fn envelope_in(place: &[u8], record: Bytes) -> Result<Bytes, StateError> {
    let signed = v1::SignedEntry::decode(record).map_err(|it| corrupt(&entry_at(place), it))?;
    Ok(signed.envelope)
}

/// Whether this write of a block erases bodies.
pub fn erases(key: &[u8], value: &[u8]) -> bool {
    static KINDS: LazyLock<Hash> = LazyLock::new(|| map::map_key(ERASED_KINDS_NAMESPACE, &[]));
    match key {
        [keyspace::BODY, ..] => value.is_empty(),
        [keyspace::MAP_VALUE, key @ ..] => *key == KINDS.0[..],
        _ => false,
    }
}

/// How far the bodies of one kind were swept.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Swept {
    /// The erasure for which that was done.
    pub leaf_index: u64,
    /// The blocks below this height are done.
    pub below: u64,
}

/// Finds the records of the bodies that an erasure of a kind covers, so that they can be emptied.
#[derive(Debug, Clone)]
pub struct Sweep {
    /// The erasure.
    pub erased: v1::ErasedKind,
    /// The block and the position of the next entry.
    next: (u64, u32),
}

impl Sweep {
    /// Continues after what was `swept` for this erasure or an earlier one of its kind.
    pub fn new(erased: v1::ErasedKind, swept: Swept) -> Sweep {
        let may_have_gaps = can_be_awaited(erased.kind()) && swept.leaf_index != erased.leaf_index;
        let next = (if may_have_gaps { 0 } else { swept.below }, 0);
        Sweep { erased, next }
    }

    /// How far it has come.
    pub fn swept(&self) -> Swept {
        Swept {
            leaf_index: self.erased.leaf_index,
            below: self.next.0,
        }
    }

    /// Whether all keys were returned.
    pub fn is_done(&self) -> bool {
        self.next.0 > self.erased.through_height
    }

    /// Reads some more entries, and returns the keys of their erased bodies, ascending.
    pub fn next_keys(&mut self, state: &dyn StateRead) -> Result<Vec<Vec<u8>>, StateError> {
        if self.is_done() {
            return Ok(Vec::new());
        }
        let from = keyspace::key(keyspace::ENTRY, &[&super::place(self.next.0, self.next.1)]);
        let page = state.scan(&[keyspace::ENTRY], &from, PAGE)?;
        if page.is_empty() {
            self.next = (self.erased.through_height + 1, 0);
        }
        let mut keys = Vec::new();
        for (key, record) in page {
            let place = &key[1..];
            let (height, position) = super::read_place(place)?;
            if height > self.erased.through_height {
                self.next = (self.erased.through_height + 1, 0);
                break;
            }
            self.next = (height, position + 1);
            let bytes = envelope_in(place, record)?;
            let envelope = v1::Envelope::decode(bytes.clone());
            let envelope = envelope.map_err(|error| corrupt(&entry_at(place), error))?;
            let is_awaited = || {
                let outcome = entry_outcome(state, &hash::plain(&bytes))?;
                let is_accepted = outcome.is_some_and(|outcome| outcome.rejected == 0);
                let is_open = order_was_open(&self.erased, &envelope, &map_of(state))?;
                Ok::<_, StateError>(is_accepted && is_open)
            };
            if covers(
                &self.erased,
                &envelope,
                Position::Height(height),
                is_awaited,
            )? {
                keys.push(keyspace::key(keyspace::BODY, &[place]));
            }
        }
        Ok(keys)
    }
}
