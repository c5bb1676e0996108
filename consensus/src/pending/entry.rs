//! An entry without an outcome, as the tracker, the queue and the lists of overdue entries share it.

use std::time::Duration;

use bytes::Bytes;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

/// A pending entry is forgotten after this time. No call waits longer.
pub(crate) const FORGET_AFTER: Duration = Duration::from_secs(60);

/// An entry that was submitted and has no outcome yet.
#[derive(Debug)]
pub(crate) struct PendingEntry {
    pub(crate) id: Hash,
    pub(crate) kind: v1::EntryKind,
    /// The key that signed as its author.
    pub(crate) author: Bytes,
    pub(crate) signed_hash: Hash,
    pub(crate) signed: v1::SignedEntry,
    pub(crate) bytes: usize,
    /// Whether a client waits until it is certified.
    pub(crate) awaited: bool,
    /// Whether its client waits at another node.
    pub(crate) forwarded: bool,
}
