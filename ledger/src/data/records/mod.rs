//! The records that blocks write into the state, and functions to read them: tip, blocks, entries and outcomes.
//! `prove` creates the inclusion proofs of entries, `scan` reads many entries, `values` has the records of
//! transactions, `erased` tracks which bodies and values are erased, and `served_values` reads the others.
//! `certificate` reads the certificate that a block carries.

pub(crate) mod certificate;
pub mod erased;
mod prove;
mod scan;
pub(crate) mod served_values;
pub(crate) mod values;

pub use prove::{prove_entries, prove_entry};
pub(crate) use scan::scan_accepted;

use std::collections::BTreeSet;
use std::ops::Range;

use bytes::Bytes;
use cairn_proto::v1;
use prost::{DecodeError, Message};

use crate::chain::Chain;
use crate::data::state::{Overlay, StateError, StateRead};
use crate::data::transaction::VALUES_FIELD;
use crate::data::{checkpoint, disclosure, keyspace};
use crate::encoding::canonical;
use crate::entry;
use crate::hash::{self, Hash};

/// The newest block, and the newest checkpoint before or at it.
#[derive(Debug, Clone, PartialEq)]
pub struct Tip {
    /// The newest block's header.
    pub header: v1::Header,
    /// The hash of its canonical bytes.
    pub header_hash: Hash,
    /// Height of the newest checkpoint, certified or not.
    pub last_checkpoint_height: u64,
    /// Its timestamp, milliseconds since 1970.
    pub last_checkpoint_ms: u64,
}

impl Tip {
    /// The root of the map.
    pub(crate) fn map_root(&self) -> Result<Hash, StateError> {
        Hash::from_slice(&self.header.map_root)
            .ok_or_else(|| corrupt("the tip", "the map root is not 32 bytes"))
    }

    /// The member set that certifies the next block.
    pub(crate) fn next_members_hash(&self) -> Result<Hash, StateError> {
        Hash::from_slice(&self.header.next_members_hash)
            .ok_or_else(|| corrupt("the tip", "the members hash is not 32 bytes"))
    }

    /// Whether a block at `height` with the time `timestamp_ms` must be a checkpoint even if its
    /// leader does not want one. So no leader can withhold checkpoints.
    pub(crate) fn checkpoint_is_due(&self, chain: &Chain, height: u64, timestamp_ms: u64) -> bool {
        let limits = chain.limits();
        height - self.last_checkpoint_height >= u64::from(limits.checkpoint_every_blocks)
            || timestamp_ms - self.last_checkpoint_ms >= limits.checkpoint_every_ms
    }
}

fn corrupt(place: &str, detail: impl ToString) -> StateError {
    StateError::Corrupt {
        place: place.to_owned(),
        detail: detail.to_string(),
    }
}

fn tip_key() -> Vec<u8> {
    vec![keyspace::TIP]
}

/// The newest block; none before the genesis block was written.
pub fn tip(state: &dyn StateRead) -> Result<Option<Tip>, StateError> {
    let Some(record) = state.get(&tip_key())? else {
        return Ok(None);
    };
    let parse = || {
        let (height, rest) = record.split_first_chunk::<8>()?;
        let (ms, header) = rest.split_first_chunk::<8>()?;
        Some((u64::from_be_bytes(*height), u64::from_be_bytes(*ms), header))
    };
    let (height, ms, bytes) = parse().ok_or_else(|| corrupt("the tip", "too short"))?;
    Ok(Some(Tip {
        header: v1::Header::decode(bytes).map_err(|e| corrupt("the tip", e))?,
        header_hash: checkpoint::header_hash(bytes),
        last_checkpoint_height: height,
        last_checkpoint_ms: ms,
    }))
}

pub(crate) fn put_tip(
    state: &mut Overlay<'_>,
    parent: Option<&Tip>,
    header: &v1::Header,
    header_bytes: &[u8],
) {
    let (height, ms) = match parent {
        Some(parent) if !header.checkpoint => {
            (parent.last_checkpoint_height, parent.last_checkpoint_ms)
        }
        _ => (header.height, header.timestamp_ms),
    };
    let record = [&height.to_be_bytes()[..], &ms.to_be_bytes(), header_bytes].concat();
    state.put(tip_key(), record);
}

/// The key of an entry: height ‖ position among the recorded entries of the block.
pub(crate) fn place(height: u64, position: u32) -> [u8; 12] {
    let mut place = [0; 12];
    place[..8].copy_from_slice(&height.to_be_bytes());
    place[8..].copy_from_slice(&position.to_be_bytes());
    place
}

fn read_place(place: &[u8]) -> Result<(u64, u32), StateError> {
    let parse = || {
        let (height, position) = place.split_first_chunk::<8>()?;
        let position = u32::from_be_bytes(position.try_into().ok()?);
        Some((u64::from_be_bytes(*height), position))
    };
    parse().ok_or_else(|| corrupt(&entry_at(place), "wrong length"))
}

/// The block at `height` without its entries.
fn bare_block(state: &dyn StateRead, height: u64) -> Result<Option<v1::Block>, StateError> {
    let key = keyspace::key(keyspace::BLOCK, &[&height.to_be_bytes()]);
    let decoded = state.get(&key)?.map(v1::Block::decode).transpose();
    decoded.map_err(|error| corrupt(&format!("block {height}"), error))
}

/// The canonical bytes of the header at `height`.
pub fn header_at(state: &dyn StateRead, height: u64) -> Result<Option<Bytes>, StateError> {
    /// The number of `Block.header`. The fields after it may be long and are not read.
    const HEADER: u32 = 1;
    let key = keyspace::key(keyspace::BLOCK, &[&height.to_be_bytes()]);
    let Some(block) = state.get(&key)? else {
        return Ok(None);
    };
    let header = canonical::elements(&block, HEADER).next();
    let header = header.ok_or_else(|| corrupt(&format!("block {height}"), "no header"))?;
    Ok(Some(header))
}

/// Which bodies are read. The values of transactions are read like bodies.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Bodies {
    /// All bodies.
    All,
    /// Bodies that their authors did not restrict, and those of a lottery that the map repeats.
    Public,
    /// No bodies, only envelopes and signatures.
    None,
}

/// Stores `entry`, whose canonical bytes are `bytes`. Its body and values, the last fields, have records of their own.
/// So listings and proofs need not read megabytes, and the entry's record has nothing that is restricted.
pub(crate) fn put_entry(
    state: &mut Overlay<'_>,
    place: &[u8],
    bytes: &Bytes,
    entry: &v1::SignedEntry,
) {
    /// The number of `SignedEntry.body`.
    const BODY_FIELD: u32 = 3;
    let field_len =
        |content: &Bytes| 1 + prost::length_delimiter_len(content.len()) + content.len();
    let body = Some(&entry.body).filter(|body| !body.is_empty());
    let tail_len: usize = body.into_iter().chain(&entry.values).map(field_len).sum();
    let head_len = bytes.len() - tail_len;
    state.put(
        keyspace::key(keyspace::ENTRY, &[place]),
        bytes.slice(..head_len),
    );
    // Taken from `bytes`, so that no other buffer is kept in memory.
    let tail = bytes.slice(head_len..);
    if let Some(body) = canonical::elements(&tail, BODY_FIELD).next() {
        state.put(keyspace::key(keyspace::BODY, &[place]), body);
    }
    for (position, value) in (0..).zip(canonical::elements(&tail, VALUES_FIELD)) {
        state.put(values::key(place, position), value);
    }
}

/// Decodes the entries of some records and adds the requested `bodies` and values, unless they are erased.
/// `is_accepted` gets a record's position.
fn with_bodies(
    state: &dyn StateRead,
    records: Vec<(Bytes, Bytes)>,
    bodies: Bodies,
    is_accepted: impl Fn(usize) -> bool,
) -> Result<Vec<v1::SignedEntry>, StateError> {
    let mut entries = Vec::with_capacity(records.len());
    let (mut wanted, mut keys) = (Vec::new(), Vec::new());
    for (at, (place, record)) in records.into_iter().enumerate() {
        let unreadable = |e: DecodeError| corrupt(&entry_at(&place), e);
        let entry = v1::SignedEntry::decode(record).map_err(unreadable)?;
        let envelope = v1::Envelope::decode(entry.envelope.clone()).map_err(unreadable)?;
        let shown = match bodies {
            Bodies::All => true,
            Bodies::Public => disclosure::is_served(&envelope, is_accepted(at)),
            Bodies::None => false,
        };
        let is_erased = || {
            let recorded = erased::Entry {
                id: &hash::plain(&entry.envelope),
                envelope: &envelope,
                position: erased::Position::Height(read_place(&place)?.0),
                is_accepted: is_accepted(at),
            };
            erased::erased_by(recorded, &erased::map_of(state)).map(|by| by.is_some())
        };
        if shown && envelope.body_len > 0 && !is_erased()? {
            wanted.push((at, envelope.kind()));
            keys.push(keyspace::key(keyspace::BODY, &[&place]));
        }
        entries.push(entry);
    }
    let found = state.multi_get(&keys)?;
    for (((at, kind), key), body) in wanted.into_iter().zip(keys).zip(found) {
        let place = &key[1..];
        let entry = &mut entries[at];
        entry.body = body.ok_or_else(|| corrupt(&entry_at(place), "no body"))?;
        if kind == v1::EntryKind::Transaction {
            entry.values = served_values::read_all(state, place, entry, bodies)?;
        }
    }
    Ok(entries)
}

fn entry_at(place: &[u8]) -> String {
    format!("the entry at {}", hex::encode(place))
}

/// The block at `height` with its recorded entries. With all bodies, applying its proposal again
/// gives the same block.
pub fn read_block(
    state: &dyn StateRead,
    height: u64,
    bodies: Bodies,
) -> Result<Option<v1::Block>, StateError> {
    let Some(mut block) = bare_block(state, height)? else {
        return Ok(None);
    };
    let Some(proposal) = &mut block.proposal else {
        return Ok(Some(block));
    };
    let prefix = keyspace::key(keyspace::ENTRY, &[&height.to_be_bytes()]);
    let recorded = state.scan(&prefix, &prefix, block.outcomes.len())?;
    if recorded.len() != block.outcomes.len() {
        let (found, expected) = (recorded.len(), block.outcomes.len());
        let what = format!("{found} entries of {expected}");
        return Err(corrupt(&format!("block {height}"), what));
    }
    let recorded = recorded.into_iter();
    let recorded = recorded.map(|(key, record)| (key.slice(1..), record));
    let is_accepted = |at: usize| block.outcomes[at].rejected == 0;
    proposal.entries = with_bodies(state, recorded.collect(), bodies, is_accepted)?;
    Ok(Some(block))
}

/// The position of a leaf's entry.
struct LeafRecord {
    /// Height and position.
    place: Bytes,
    height: u64,
    /// The hash of the header before that block.
    parent_hash: Hash,
}

impl LeafRecord {
    fn read(leaf_index: u64, record: &Bytes) -> Result<LeafRecord, StateError> {
        let parse = || {
            let (height, _) = record.split_first_chunk::<8>()?;
            Some(LeafRecord {
                place: record.slice(..12),
                height: u64::from_be_bytes(*height),
                parent_hash: Hash::from_slice(record.get(12..)?)?,
            })
        };
        parse().ok_or_else(|| corrupt(&format!("leaf {leaf_index}"), "wrong length"))
    }
}

/// The positions of these leaves' entries, if they exist.
fn leaf_records(
    state: &dyn StateRead,
    leaf_indexes: &[u64],
) -> Result<Vec<Option<LeafRecord>>, StateError> {
    let key = |index: &u64| keyspace::key(keyspace::LEAF, &[&index.to_be_bytes()]);
    let keys: Vec<Vec<u8>> = leaf_indexes.iter().map(key).collect();
    let records = leaf_indexes.iter().zip(state.multi_get(&keys)?);
    records
        .map(|(index, record)| record.map(|r| LeafRecord::read(*index, &r)).transpose())
        .collect()
}

/// The data of these consecutive leaves, which must exist.
pub fn leaf_data(state: &dyn StateRead, leaves: Range<u64>) -> Result<Vec<Bytes>, StateError> {
    let data = |(entry, record): (v1::SignedEntry, LeafRecord)| {
        entry::leaf_data(&record.parent_hash, &entry.envelope, &entry.signatures)
    };
    Ok(entries_of(state, leaves)?.into_iter().map(data).collect())
}

/// The ids and kinds of the entries at these consecutive leaves, which must exist.
pub(crate) fn ids_and_kinds(
    state: &dyn StateRead,
    leaves: Range<u64>,
) -> Result<Vec<(Hash, v1::EntryKind)>, StateError> {
    let read = |(entry, record): (v1::SignedEntry, LeafRecord)| {
        let id = hash::plain(&entry.envelope);
        let envelope = v1::Envelope::decode(entry.envelope)
            .map_err(|error| corrupt(&entry_at(&record.place), error))?;
        Ok((id, envelope.kind()))
    };
    entries_of(state, leaves)?.into_iter().map(read).collect()
}

/// The entries at these consecutive leaves without their bodies, and their positions.
fn entries_of(
    state: &dyn StateRead,
    leaves: Range<u64>,
) -> Result<Vec<(v1::SignedEntry, LeafRecord)>, StateError> {
    let indexes: Vec<u64> = leaves.collect();
    let lost = |index: &u64| corrupt(&format!("leaf {index}"), "missing");
    let records: Vec<LeafRecord> = indexes
        .iter()
        .zip(leaf_records(state, &indexes)?)
        .map(|(index, record)| record.ok_or_else(|| lost(index)))
        .collect::<Result<_, _>>()?;
    let keys: Vec<Vec<u8>> = records
        .iter()
        .map(|record| keyspace::key(keyspace::ENTRY, &[&record.place]))
        .collect();
    let entries = state.multi_get(&keys)?;
    let leaves = indexes.iter().zip(records).zip(entries);
    leaves
        .map(|((index, record), entry)| {
            let entry = entry.ok_or_else(|| lost(index))?;
            let entry = v1::SignedEntry::decode(entry)
                .map_err(|error| corrupt(&entry_at(&record.place), error))?;
            Ok((entry, record))
        })
        .collect()
}

/// The entry at a leaf, and its position.
fn entry_with_record(
    state: &dyn StateRead,
    leaf_index: u64,
    bodies: Bodies,
) -> Result<Option<(v1::SignedEntry, LeafRecord)>, StateError> {
    let Some(record) = leaf_records(state, &[leaf_index])?.pop().flatten() else {
        return Ok(None);
    };
    let entry = state.get(&keyspace::key(keyspace::ENTRY, &[&record.place]))?;
    let entry = entry.ok_or_else(|| corrupt(&format!("leaf {leaf_index}"), "no entry"))?;
    let records = vec![(record.place.clone(), entry)];
    let mut entries = with_bodies(state, records, bodies, |_| true)?;
    Ok(entries.pop().map(|entry| (entry, record)))
}

/// The entry at a leaf, recorded by an earlier block or by the one that is being applied.
pub(crate) fn signed_entry(
    state: &dyn StateRead,
    leaf_index: u64,
    bodies: Bodies,
) -> Result<Option<v1::SignedEntry>, StateError> {
    Ok(entry_with_record(state, leaf_index, bodies)?.map(|(entry, _)| entry))
}

/// The entry at a leaf of the log without its body, and the height of its block.
pub fn read_signed(
    state: &dyn StateRead,
    leaf_index: u64,
) -> Result<Option<(v1::SignedEntry, u64)>, StateError> {
    let found = entry_with_record(state, leaf_index, Bodies::None)?;
    Ok(found.map(|(entry, record)| (entry, record.height)))
}

/// The entry at a leaf, with its position on the chain. The fields that repeat the map are not set.
pub fn read_entry(
    state: &dyn StateRead,
    leaf_index: u64,
    bodies: Bodies,
) -> Result<Option<v1::Entry>, StateError> {
    let Some((entry, record)) = entry_with_record(state, leaf_index, bodies)? else {
        return Ok(None);
    };
    let height = record.height;
    let lost = |what: &str| corrupt(&format!("block {height}"), what);
    let header = header_at(state, height)?.ok_or_else(|| lost("missing"))?;
    let header = v1::Header::decode(header).map_err(|e| lost(&e.to_string()))?;
    Ok(Some(v1::Entry {
        entry: Some(entry),
        leaf_index,
        height,
        timestamp_ms: header.timestamp_ms,
        parent_hash: record.parent_hash.to_bytes(),
        ..v1::Entry::default()
    }))
}

/// An entry of an earlier block.
pub(crate) struct Recorded {
    /// Its height and position.
    pub place: [u8; 12],
    /// Its envelope.
    pub envelope: v1::Envelope,
    /// Whether it was accepted and so has a leaf in the log.
    pub accepted: bool,
    /// The height of its block.
    pub height: u64,
}

impl Recorded {
    /// The key of its body.
    pub(crate) fn body_key(&self) -> Vec<u8> {
        keyspace::key(keyspace::BODY, &[&self.place])
    }

    /// Whether its body is erased. `id` is the entry's.
    pub(crate) fn is_erased(
        &self,
        id: &Hash,
        read: erased::ReadMap<'_>,
    ) -> Result<bool, StateError> {
        let entry = erased::Entry {
            id,
            envelope: &self.envelope,
            position: erased::Position::Height(self.height),
            is_accepted: self.accepted,
        };
        Ok(erased::erased_by(entry, read)?.is_some())
    }
}

/// The entry `id`, accepted or rejected, if a block below `height` recorded it.
pub(crate) fn recorded(
    state: &dyn StateRead,
    id: &Hash,
    height: u64,
) -> Result<Option<Recorded>, StateError> {
    let outcome = entry_outcome(state, id)?.filter(|outcome| outcome.height < height);
    let Some(outcome) = outcome else {
        return Ok(None);
    };
    let lost = |what: &str| corrupt(&format!("entry {id}"), what);
    let block = bare_block(state, outcome.height)?.ok_or_else(|| lost("no block"))?;
    let mut outcomes = (0u32..).zip(&block.outcomes);
    let position = outcomes.find(|(_, outcome)| outcome.entry_id == id.0[..]);
    let (position, _) = position.ok_or_else(|| lost("not in its block"))?;
    let place = place(outcome.height, position);
    let signed = state.get(&keyspace::key(keyspace::ENTRY, &[&place]))?;
    let signed = signed.ok_or_else(|| lost("no record"))?;
    let signed = v1::SignedEntry::decode(signed).map_err(|e| lost(&e.to_string()))?;
    let envelope = v1::Envelope::decode(signed.envelope).map_err(|e| lost(&e.to_string()))?;
    Ok(Some(Recorded {
        place,
        envelope,
        accepted: outcome.rejected == 0,
        height: outcome.height,
    }))
}

/// The outcome of an entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct EntryOutcome {
    /// The block.
    pub height: u64,
    /// A `RejectReason`; 0: accepted.
    pub rejected: i32,
    /// The leaf of the log, where accepted.
    pub leaf_index: u64,
}

/// The outcome of the entry `id`; none where it was never recorded.
pub fn entry_outcome(state: &dyn StateRead, id: &Hash) -> Result<Option<EntryOutcome>, StateError> {
    let Some(record) = state.get(&keyspace::key(keyspace::OUTCOME, &[id.as_bytes()]))? else {
        return Ok(None);
    };
    let parse = || {
        let (height, rest) = record.split_first_chunk::<8>()?;
        let (rejected, rest) = rest.split_first_chunk::<4>()?;
        Some(EntryOutcome {
            height: u64::from_be_bytes(*height),
            rejected: i32::from_be_bytes(*rejected),
            leaf_index: u64::from_be_bytes(rest.try_into().ok()?),
        })
    };
    let outcome = parse().ok_or_else(|| corrupt(&format!("outcome of entry {id}"), "wrong length"));
    outcome.map(Some)
}

/// Those of the entries that have an outcome. One sorted read of all is cheaper than one read for each.
pub(crate) fn recorded_among(
    state: &dyn StateRead,
    ids: impl Iterator<Item = Hash>,
) -> Result<BTreeSet<Hash>, StateError> {
    /// A store does not cache the filters that a read of thousands of keys loads.
    const AT_ONCE: usize = 512;
    let key = |id: &Hash| keyspace::key(keyspace::OUTCOME, &[id.as_bytes()]);
    let (mut ids, mut recorded) = (Vec::from_iter(ids), BTreeSet::new());
    ids.sort_unstable();
    for ids in ids.chunks(AT_ONCE) {
        let outcomes = state.multi_get(&ids.iter().map(key).collect::<Vec<_>>())?;
        let pairs = ids.iter().zip(outcomes);
        recorded.extend(pairs.filter_map(|(id, outcome)| outcome.map(|_| *id)));
    }
    Ok(recorded)
}

pub(crate) fn put_outcome(state: &mut Overlay<'_>, id: &Hash, height: u64, outcome: &v1::Outcome) {
    let record = [
        &height.to_be_bytes()[..],
        &outcome.rejected.to_be_bytes(),
        &outcome.leaf_index.to_be_bytes(),
    ]
    .concat();
    state.put(keyspace::key(keyspace::OUTCOME, &[id.as_bytes()]), record);
}
