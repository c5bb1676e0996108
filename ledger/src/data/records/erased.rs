//! Says whether a body, or a value of a transaction, is erased.
//!
//! An erasure names entries, or a kind and a height. The first empties their records in its block. The second only
//! changes one value of the map, and the records are emptied later ([`Sweep`]). So the map alone decides: whoever
//! reads a body asks [`erased_by`], and gets the same answer before and after its record was emptied.
//!
//! The body of a transaction is never erased. Each of its restricted values is, by its [`ValueId`] or by an erasure of
//! the kind `NAMED_VALUE`, and readers ask [`value_erased_by`].
//!
//! Blocks that emptied all bodies of a kind would slow down writes, and stay in the history. The cost is two more
//! lookups for each restricted body, and that the map keeps only the newest erasure of a kind.

use std::sync::LazyLock;

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind, Visibility};
use prost::Message;

use super::{corrupt, entry_at, entry_outcome, values};
use crate::data::state::{StateError, StateRead};
use crate::data::{keyspace, map, transaction};
use crate::hash::{self, Hash};

/// The map's namespace of what an erasure has named; the key is an entry id, or a [`ValueId`].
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

/// One value of a transaction.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct ValueId {
    /// The transaction's id.
    pub entry_id: Hash,
    /// The position of the write, from 0.
    pub position: u16,
}

impl ValueId {
    /// The length of the encoding.
    pub const LEN: usize = 34;

    /// Entry id (32) ‖ position (2, big-endian), as in an erasure and in the map.
    pub fn to_bytes(self) -> [u8; Self::LEN] {
        let mut bytes = [0; Self::LEN];
        bytes[..32].copy_from_slice(&self.entry_id.0);
        bytes[32..].copy_from_slice(&self.position.to_be_bytes());
        bytes
    }

    /// The values that an erasure lists by position. It can also erase a transaction of one write by its id.
    pub fn listed_in(erasure: &v1::BodyErasure) -> impl Iterator<Item = ValueId> {
        erasure
            .values
            .as_chunks::<{ Self::LEN }>()
            .0
            .iter()
            .map(ValueId::from_bytes)
    }

    /// The inverse of [`ValueId::to_bytes`].
    pub fn from_bytes(bytes: &[u8; Self::LEN]) -> ValueId {
        let [entry_id @ .., high, low] = *bytes;
        ValueId {
            entry_id: Hash(entry_id),
            position: u16::from_be_bytes([high, low]),
        }
    }
}

/// The erasure of a body or a value.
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
    if let Some(erased) = named_by(entry.id.as_bytes(), read)? {
        return Ok(Some(erased));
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

/// Whether a value is erased, and by which erasure. Ask only about a write that is restricted.
pub fn value_erased_by(
    id: ValueId,
    position: Position,
    read: ReadMap<'_>,
) -> Result<Option<Erased>, StateError> {
    if let Some(erased) = named_by(&id.to_bytes(), read)? {
        return Ok(Some(erased));
    }
    let of_kind = kinds(read)?
        .into_iter()
        .find(|erased| covers_values(erased, position));
    Ok(of_kind.map(|erased| Erased {
        leaf_index: erased.leaf_index,
        is_named: false,
    }))
}

fn named_by(key: &[u8], read: ReadMap<'_>) -> Result<Option<Erased>, StateError> {
    let named: Option<v1::ErasedState> = message(read, ERASED_NAMESPACE, key)?;
    Ok(named.map(|named| Erased {
        leaf_index: named.leaf_index,
        is_named: true,
    }))
}

/// Whether an erasure of a kind covers the restricted values of a transaction at `position`.
pub fn covers_values(erased: &v1::ErasedKind, position: Position) -> bool {
    erased.kind() == EntryKind::NamedValue && reaches(erased, position)
}

fn reaches(erased: &v1::ErasedKind, position: Position) -> bool {
    match position {
        Position::Height(height) => height <= erased.through_height,
        Position::Leaf(leaf_index) => leaf_index < erased.tree_size,
    }
}

/// The part of [`erased_by`] for one erasure of a kind. `is_awaited` is asked only about a chunk: whether it was
/// accepted, and its order had not taken effect before the erasure. The order's last chunk reads it then.
pub fn covers<E>(
    erased: &v1::ErasedKind,
    envelope: &v1::Envelope,
    position: Position,
    is_awaited: impl FnOnce() -> Result<bool, E>,
) -> Result<bool, E> {
    Ok(reaches(erased, position)
        && envelope.kind == erased.kind
        && has_restricted_body(envelope)
        && !(can_be_awaited(erased.kind()) && is_awaited()?))
}

/// Whether an erasure of this kind can leave bodies out, which a later one then covers.
pub fn can_be_awaited(kind: EntryKind) -> bool {
    kind == EntryKind::StatusChunk
}

/// Entries with an empty body have no record of it, so there is nothing to erase. A transaction's body is public.
pub fn has_restricted_body(envelope: &v1::Envelope) -> bool {
    envelope.visibility() == Visibility::Restricted
        && envelope.body_len > 0
        && envelope.kind() != EntryKind::Transaction
}

/// Whether the entry is a transaction with at least one restricted value.
pub fn has_restricted_values(envelope: &v1::Envelope) -> bool {
    envelope.visibility() == Visibility::Restricted && envelope.kind() == EntryKind::Transaction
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

/// What is erased of one entry.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct ErasedParts {
    /// Whether the body is erased.
    pub body: bool,
    /// The positions of the erased values.
    pub values: Vec<u16>,
}

impl ErasedParts {
    /// Whether nothing is erased.
    pub fn is_empty(&self) -> bool {
        !self.body && self.values.is_empty()
    }
}

/// What is erased of an entry, if `state` has recorded it. The values of a transaction are found only if the entry
/// comes with its body.
pub fn parts(state: &dyn StateRead, entry: &v1::SignedEntry) -> Result<ErasedParts, StateError> {
    let mut parts = ErasedParts::default();
    let envelope = v1::Envelope::decode(entry.envelope.clone()).unwrap_or_default();
    if envelope.visibility() != Visibility::Restricted {
        return Ok(parts);
    }
    let entry_id = hash::plain(&entry.envelope);
    let Some(outcome) = entry_outcome(state, &entry_id)? else {
        return Ok(parts);
    };
    let recorded = Entry {
        id: &entry_id,
        envelope: &envelope,
        position: Position::Height(outcome.height),
        is_accepted: outcome.rejected == 0,
    };
    let read = map_of(state);
    parts.body = erased_by(recorded, &read)?.is_some();
    if has_restricted_values(&envelope) {
        for (position, write) in (0..).zip(transaction::writes(&entry.body).unwrap_or_default()) {
            let id = ValueId { entry_id, position };
            if write.restricted && value_erased_by(id, recorded.position, &read)?.is_some() {
                parts.values.push(position);
            }
        }
    }
    Ok(parts)
}

/// A record of `state`, as others may get it: an erased body or value is empty.
pub fn served(state: &dyn StateRead, key: &[u8], value: Bytes) -> Result<Bytes, StateError> {
    let [keyspace::BODY, rest @ ..] = key else {
        return Ok(value);
    };
    if value.is_empty() {
        return Ok(value);
    }
    let is_erased = match rest.split_first_chunk::<12>() {
        Some((place, &[high, low])) => is_unswept(state, place, u16::from_be_bytes([high, low]))?,
        _ => parts(state, &values::entry_without_body(state, rest)?)?.body,
    };
    Ok(if is_erased { Bytes::new() } else { value })
}

/// Whether an erasure of a kind covers a value. An erasure that names the value has emptied its record already.
fn is_unswept(state: &dyn StateRead, place: &[u8], position: u16) -> Result<bool, StateError> {
    let recorded_at = Position::Height(super::read_place(place)?.0);
    if !kinds(&map_of(state))?
        .iter()
        .any(|erased| covers_values(erased, recorded_at))
    {
        return Ok(false);
    }
    // The envelope is short, and the body can have 80 kB.
    let envelope = v1::Envelope::decode(values::entry_without_body(state, place)?.envelope);
    if !has_restricted_values(&envelope.map_err(|error| corrupt(&entry_at(place), error))?) {
        return Ok(false);
    }
    let write = transaction::write_at(&values::body_at(state, place)?, position);
    let write = write.ok_or_else(|| corrupt(&entry_at(place), "a value without a write"))?;
    Ok(write.restricted)
}

fn envelope_in(place: &[u8], record: Bytes) -> Result<Bytes, StateError> {
    let signed = v1::SignedEntry::decode(record).map_err(|it| corrupt(&entry_at(place), it))?;
    Ok(signed.envelope)
}

/// Whether this write of a block erases bodies or values.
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

    /// Reads some more entries, and returns the keys of their erased bodies and values, ascending.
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
            if has_restricted_values(&envelope)
                && covers_values(&self.erased, Position::Height(height))
            {
                let writes = (0..).zip(values::writes_at(state, place)?);
                let restricted = writes.filter(|(_, write)| write.restricted);
                keys.extend(restricted.map(|(position, _)| values::key(place, position)));
            }
            if keys.len() >= PAGE {
                break;
            }
        }
        Ok(keys)
    }
}
