//! An entry without an outcome, as the tracker, the queue and the lists of overdue entries share it.

use std::time::Duration;

use cairn_ledger::data::admission::Admitted;
use prost::Message as _;

/// A pending entry is forgotten after this time. No call waits longer.
pub(crate) const FORGET_AFTER: Duration = Duration::from_secs(60);

/// An entry that was submitted and has no outcome yet.
#[derive(Debug)]
pub(crate) struct PendingEntry {
    /// Apply takes the entry from here, and so does not check it again.
    pub(crate) admitted: Admitted,
    pub(crate) bytes: usize,
    /// Whether a client waits until it is certified.
    pub(crate) awaited: bool,
    /// Whether its client waits at another node.
    pub(crate) forwarded: bool,
}

impl PendingEntry {
    /// An entry whose client waits at this node.
    pub(crate) fn new(admitted: Admitted, awaited: bool) -> PendingEntry {
        PendingEntry {
            bytes: admitted.signed.encoded_len(),
            admitted,
            awaited,
            forwarded: false,
        }
    }

    /// An unsigned entry of this size.
    #[cfg(test)]
    pub(crate) fn for_test(
        id: cairn_ledger::hash::Hash,
        author: u8,
        bytes: usize,
    ) -> std::sync::Arc<PendingEntry> {
        let envelope = cairn_proto::v1::Envelope {
            author: vec![author].into(),
            ..Default::default()
        };
        let admitted = Admitted {
            id,
            equation: cairn_ledger::crypto::ed25519::Equation::Strict,
            envelope,
            signed: Default::default(),
            write_tree: Default::default(),
        };
        std::sync::Arc::new(PendingEntry {
            bytes,
            ..PendingEntry::new(admitted, false)
        })
    }
}
