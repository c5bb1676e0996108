//! The register writes of a recorded entry, in one form for both kinds.
//!
//! Every reader of registers goes through [`writes`], so that none overlooks transactions and shows a replaced value.

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind, Visibility};

use crate::data::records::erased::ValueId;
use crate::data::transaction;
use crate::edition::TRANSACTIONS;
use crate::encoding::canonical;
use crate::hash::Hash;

/// One write of an entry.
#[derive(Debug, Clone, PartialEq)]
pub struct RecordedWrite {
    /// The hash of the author's id and the name.
    pub name_hash: Hash,
    /// The version. Of a `NAMED_VALUE`, only the body and the map show it.
    pub version: Option<u64>,
    /// The position in its transaction. `None`: the entry is a `NAMED_VALUE`.
    pub position: Option<u16>,
    /// Whether everybody may read the value.
    pub is_public: bool,
    /// Whether the write deletes the name. Its content then has no value, and may have a reason.
    pub is_deletion: bool,
    /// The name and the value. `None`: they are withheld, erased or were not requested. In a rejected entry, they can
    /// also be malformed, or belong to another name hash.
    pub content: Option<v1::NamedValue>,
}

impl RecordedWrite {
    /// The key under which the map records an erasure that names this write of the entry `entry_id`.
    pub fn erasure_key(&self, entry_id: Hash) -> Vec<u8> {
        match self.position {
            Some(position) => ValueId { entry_id, position }.to_bytes().to_vec(),
            None => entry_id.0.to_vec(),
        }
    }
}

/// Whether entries of this kind write to registers.
pub fn is_register_write(kind: EntryKind) -> bool {
    matches!(kind, EntryKind::NamedValue | EntryKind::Transaction)
}

/// The kinds that write to registers in a log of this edition. Nodes that know only earlier editions refuse a search
/// for transactions.
pub fn kinds_in(edition: u32) -> &'static [EntryKind] {
    if TRANSACTIONS.is_in(edition) {
        &[EntryKind::NamedValue, EntryKind::Transaction]
    } else {
        &[EntryKind::NamedValue]
    }
}

/// The writes of an entry whose `body` and `values` are verified, or empty. Other kinds have none. `None`: the entry is
/// a transaction without its body, so its writes are unknown.
pub fn writes(
    envelope: &v1::Envelope,
    body: &Bytes,
    values: &[Bytes],
) -> Option<Vec<RecordedWrite>> {
    match envelope.kind() {
        EntryKind::NamedValue => {
            let content = decode(body);
            Some(vec![RecordedWrite {
                name_hash: Hash::from_slice(&envelope.subject).unwrap_or_default(),
                version: content.as_ref().map(|content| content.version),
                position: None,
                is_public: envelope.visibility() == Visibility::Public,
                is_deletion: false,
                content,
            }])
        }
        EntryKind::Transaction => {
            let recorded = |(position, write): (u16, v1::Write)| RecordedWrite {
                name_hash: Hash::from_slice(&write.name_hash).unwrap_or_default(),
                version: Some(write.version),
                position: Some(position),
                is_public: !write.restricted,
                is_deletion: write.deleted,
                content: values.get(usize::from(position)).and_then(decode),
            };
            Some(
                (0..)
                    .zip(transaction::writes(body).ok()?)
                    .map(recorded)
                    .collect(),
            )
        }
        _ => Some(Vec::new()),
    }
}

fn decode(bytes: &Bytes) -> Option<v1::NamedValue> {
    canonical::decode(bytes).ok().filter(|_| !bytes.is_empty())
}
