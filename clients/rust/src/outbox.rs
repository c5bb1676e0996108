//! Lets a program store each entry before it is sent, so that it can find out later what became of it.

use std::fmt::Debug;
use std::panic::RefUnwindSafe;

use cairn_ledger::hash::Hash;
use cairn_proto::v1;

use crate::failure::Failure;

/// Is told of all entries that a session submits, alone or on a stream.
pub trait Outbox: Debug + Send + Sync + RefUnwindSafe {
    /// The entry is about to be sent, perhaps not for the first time. If this fails, it is not sent.
    fn keep(&self, entry: &v1::SignedEntry) -> Result<(), Failure>;

    /// An entry has reached the state for which its caller waits, or was rejected.
    fn decided(&self, status: &v1::EntryStatus);

    /// The nodes refuse the entry with this id, and have said why.
    fn refused(&self, id: &Hash);

    /// No node has taken the entry with this id. A later attempt may succeed.
    fn not_delivered(&self, _id: &Hash) {}
}
