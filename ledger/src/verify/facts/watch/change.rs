//! What a watch delivers, and why it can fail.

use bytes::Bytes;

use crate::hash::Hash;
use crate::verify::Content;
use crate::verify::facts::RestsOn;

/// One change of a register. Apply it as a whole, and store its cursor with it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Change {
    /// The author's id.
    pub author: Hash,
    /// What happened.
    pub event: Event,
    /// The leaf and the id of the entry that made the change. `None` for [`Event::Current`].
    pub entry: Option<(u64, Hash)>,
    /// Resumes the watch after this change.
    pub cursor: String,
    /// The weakest evidence, since this watch was opened, that no change is missing.
    pub rests_on: RestsOn,
    /// The institutions whose indexes were used since then.
    pub indexes: Vec<String>,
    /// The leaf from which the author's log proves that no change is missing. `None` before edition 11.
    pub proven_from_leaf: Option<u64>,
}

impl Change {
    /// Says why no change is missing.
    pub fn completeness(&self) -> String {
        (self.rests_on).completeness("change", &self.indexes, self.proven_from_leaf)
    }
}

/// What happened to a register.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Event {
    /// One entry has written these versions atomically.
    Write {
        /// All of the entry's versions, except those whose names are shown and lack the prefix.
        versions: Vec<ChangedVersion>,
        /// The key with which the author signed the entry.
        signed_by: Bytes,
        /// The key with which the author's approver co-signed it.
        approved_by: Option<Bytes>,
    },
    /// These earlier versions are erased. They need not be the latest ones of their names.
    Erasure {
        /// The versions, with any prefix.
        versions: Vec<ChangedVersion>,
    },
    /// The members have replaced the author's key.
    KeyChange,
    /// The members have revoked the author's key.
    Revocation,
    /// Every change up to this time is delivered.
    Current {
        /// In milliseconds since 1970.
        latest_as_of_ms: u64,
    },
}

impl Event {
    /// The name for programs.
    pub fn key(&self) -> &'static str {
        match self {
            Event::Write { .. } => "write",
            Event::Erasure { .. } => "erasure",
            Event::KeyChange => "key-change",
            Event::Revocation => "revocation",
            Event::Current { .. } => "current",
        }
    }

    /// The versions that were written or erased.
    pub fn versions(&self) -> &[ChangedVersion] {
        match self {
            Event::Write { versions, .. } | Event::Erasure { versions } => versions,
            _ => &[],
        }
    }
}

/// A version that was written or erased. Its name hash and its leaf identify it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ChangedVersion {
    /// The hash of the author's id and the name.
    pub name_hash: Hash,
    /// The name, unless it is withheld or erased.
    pub name: Option<String>,
    /// The number of the version. A `NAMED_VALUE` shows it only with its value.
    pub version: Option<u64>,
    /// The leaf of the entry that wrote the version.
    pub leaf_index: u64,
    /// The id of that entry.
    pub entry_id: Hash,
    /// The position of the write in its transaction. `None`: the entry is a `NAMED_VALUE`.
    pub position: Option<u16>,
    /// Whether everybody may read the value.
    pub is_public: bool,
    /// The value, or why it is missing. If a withheld version is erased by now, an [`Event::Erasure`] follows.
    pub content: Content,
}

/// Why a watch cannot go on. Nothing is skipped.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum WatchError {
    /// The caller's mistake.
    #[error("the cursor is damaged, or is from a watch of another ledger, author or prefix")]
    InvalidCursor,
    /// The ledger does not continue the log of the cursor. No retry helps.
    #[error(
        "the ledger does not continue the history that this watch has seen, as after a disaster recovery; discard \
         what the watch has delivered, and watch again without a cursor"
    )]
    HistoryChanged,
    /// A certificate covers less than an earlier one. Retry, also with another node.
    #[error("the node's certificate covers fewer than the {0} entries that this watch has seen")]
    Behind(u64),
    /// A value was neither sent to its author nor proven to be erased. Retry, also with another node.
    #[error("the node neither sends an own value at leaf {0}, nor proves that it is erased")]
    Withheld(u64),
    /// The consistency proof is invalid. If no node has a valid one, that means [`WatchError::HistoryChanged`].
    #[error("the node does not prove that its log extends the one that this watch has seen")]
    Inconsistent,
    /// A response is false or incomplete. Ask another node.
    #[error("leaf {leaf} lacks {what}")]
    Unproven {
        /// The entry that was being read.
        leaf: u64,
        /// What the response lacks.
        what: &'static str,
    },
}
