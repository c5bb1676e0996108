//! An entry whose values are examined, from a search or from a leaf.

use bytes::Bytes;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::submit::entry_id;
use cairn_ledger::apps::kv::recorded::RecordedWrite;
use cairn_ledger::data::records::erased::{Position, ValueId};
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

use crate::filter::Found;
use crate::missing::Missing;

/// A recorded entry of any kind, whose body and values are verified or empty.
#[derive(Debug, Clone)]
pub struct Recorded<'a> {
    id: Hash,
    pub(super) envelope: &'a v1::Envelope,
    pub(super) body: Bytes,
    pub(super) values: &'a [Bytes],
    position: Position,
}

impl<'a> Recorded<'a> {
    /// The accepted entry at a leaf.
    pub fn at_leaf(envelope: &'a v1::Envelope, entry: &'a v1::SignedEntry, leaf: u64) -> Self {
        Recorded {
            id: entry_id(entry),
            envelope,
            body: entry.body.clone(),
            values: &entry.values,
            position: Position::Leaf(leaf),
        }
    }

    /// An entry that a search has found.
    pub fn found(found: &'a Found) -> Self {
        Recorded {
            id: found.id,
            envelope: &found.envelope,
            body: found.body.clone().unwrap_or_default(),
            values: &found.values,
            position: found
                .outcome
                .map_or(Position::Height(found.height), Position::Leaf),
        }
    }

    /// `None`: the rules rejected the entry.
    pub(super) fn leaf(&self) -> Option<u64> {
        match self.position {
            Position::Leaf(leaf) => Some(leaf),
            Position::Height(_) => None,
        }
    }

    /// Whether the node has omitted the value of this write.
    pub(super) fn lacks(&self, write: &RecordedWrite) -> bool {
        match write.position {
            Some(position) => self
                .values
                .get(usize::from(position))
                .is_none_or(Bytes::is_empty),
            None => self.body.is_empty() && self.envelope.body_len > 0,
        }
    }

    /// Why the value at this position is missing. `None` stands for the body of a `NAMED_VALUE`.
    pub(super) async fn why_missing(
        &self,
        session: &Session,
        position: Option<u16>,
    ) -> Result<Missing, Failure> {
        let Some(position) = position else {
            let place = Some((self.position, self.leaf().is_some()));
            return Missing::find(session, &self.id, self.envelope, place).await;
        };
        let id = ValueId {
            entry_id: self.id,
            position,
        };
        Missing::of_value(session, id, self.position).await
    }
}
