//! Finds the erasures that a state has applied, so that a node can remove their bodies from its files. It also
//! exports what says whether a body is erased.

use cairn_proto::v1::{self, EntryKind};
use prost::Message as _;

use crate::data::keyspace;
use crate::data::records::{self, Bodies, values};
use crate::data::state::{StateError, StateRead};
use crate::hash::{self, Hash};

pub use crate::data::records::erased::*;

/// How many entries are read at a time.
const PAGE: usize = 1_024;

/// An accepted erasure.
#[derive(Debug, Clone, PartialEq)]
pub struct Erasure {
    /// The header of its block.
    pub header: v1::Header,
    /// The keys of the records whose bodies or values it erased by their ids. A [`Sweep`] finds those of a kind.
    pub body_keys: Vec<Vec<u8>>,
}

/// The body of an entry that erases all bodies of a kind whose bodies can still be in use: latest values, undecided
/// appeals, or the lists of orders in force.
pub fn of_kind_in_use(kind: EntryKind, body: &[u8]) -> Option<v1::BodyErasure> {
    let erasure = v1::BodyErasure::decode(body)
        .ok()
        .filter(|_| kind == EntryKind::BodyErasure)?;
    let kinds = [
        EntryKind::NamedValue,
        EntryKind::Appeal,
        EntryKind::StatusChunk,
    ];
    kinds.contains(&erasure.kind()).then_some(erasure)
}

/// The erasures in the blocks from `height` on, in order. This reads every envelope of these blocks.
pub fn since(state: &dyn StateRead, height: u64) -> Result<Vec<Erasure>, StateError> {
    let mut found = Vec::new();
    let mut from = keyspace::key(keyspace::ENTRY, &[&height.to_be_bytes()]);
    loop {
        let page = state.scan(&[keyspace::ENTRY], &from, PAGE)?;
        let Some((last, _)) = page.last() else {
            return Ok(found);
        };
        from = [last, &[0][..]].concat();
        for (_, record) in page {
            let envelope = v1::SignedEntry::decode(record).map_err(corrupt)?.envelope;
            let kind = v1::Envelope::decode(envelope.clone())
                .map_err(corrupt)?
                .kind();
            if kind == EntryKind::BodyErasure {
                found.extend(accepted(state, &hash::plain(&envelope))?);
            }
        }
    }
}

fn accepted(state: &dyn StateRead, id: &Hash) -> Result<Option<Erasure>, StateError> {
    let outcome = records::entry_outcome(state, id)?;
    let Some(outcome) = outcome.filter(|outcome| outcome.rejected == 0) else {
        return Ok(None);
    };
    let missing = || corrupt(format_args!("a record of {id} is missing"));
    let entry = records::signed_entry(state, outcome.leaf_index, Bodies::All)?;
    let erasure = v1::BodyErasure::decode(entry.ok_or_else(missing)?.body).map_err(corrupt)?;
    let header = records::header_at(state, outcome.height)?.ok_or_else(missing)?;
    let recorded = |id: &Hash| records::recorded(state, id, outcome.height)?.ok_or_else(missing);
    let mut body_keys = Vec::new();
    for id in erasure.entry_ids.as_chunks::<32>().0 {
        let entry = recorded(&Hash(*id))?;
        body_keys.push(match entry.envelope.kind() {
            EntryKind::Transaction => values::key(&entry.place, 0),
            _ => entry.body_key(),
        });
    }
    for id in ValueId::listed_in(&erasure) {
        body_keys.push(values::key(&recorded(&id.entry_id)?.place, id.position));
    }
    Ok(Some(Erasure {
        header: v1::Header::decode(header).map_err(corrupt)?,
        body_keys,
    }))
}

fn corrupt(detail: impl ToString) -> StateError {
    StateError::Corrupt {
        place: "the entries, while erasures were listed".to_owned(),
        detail: detail.to_string(),
    }
}
