//! The rows that a call handles together, and the entries that it has signed for them.

use std::collections::BTreeMap;

use cairn_ledger::apps::kv::decide::Decision;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

/// Rows that are compared and submitted together, with one request at a time.
#[derive(Default)]
pub(super) struct Batch {
    /// The indexes of the rows, in ascending order.
    pub indexes: Vec<usize>,
    /// With an idempotency key: the group that the rows belong to.
    pub group: usize,
    /// Entries with one value each that were sent, and have no verdict. They are sent again unchanged.
    pub waiting: BTreeMap<usize, Packed>,
    /// Whether the rows were compared after the call had lost its first race.
    pub is_compared_after_race: bool,
    /// The rejected entries, by id.
    pub rejections: BTreeMap<Hash, Rejection>,
}

impl Batch {
    /// Moves the rows from `at` on into a new batch.
    pub fn split_off(&mut self, at: usize) -> Batch {
        Batch {
            indexes: self.indexes.split_off(at),
            is_compared_after_race: self.is_compared_after_race,
            ..Batch::default()
        }
    }
}

/// An entry that has lost a race.
pub(super) struct Rejection {
    pub packed: Packed,
    pub is_proven: bool,
    /// The number of entries that were known for the group when the entry was signed.
    pub known_entries: u32,
    /// The entry's leaf, if the register shows that the rejection was a false report.
    pub accepted_at: Option<u64>,
}

/// A signed entry of a call.
pub(super) struct Packed {
    pub entry: v1::SignedEntry,
    pub id: Hash,
    /// The index and the decision of each row, in the order of the entry's writes.
    pub values: Vec<(usize, Decision)>,
    /// The index of each row that is a condition, and the version that the entry requires.
    pub conditions: Vec<(usize, u64)>,
    /// Whether an earlier request has sent the entry.
    pub was_sent: bool,
}
