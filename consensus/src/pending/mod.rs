//! Entries that were submitted and are not applied yet. `ordering` adds them, and `apply` removes
//! them.
//!
//! - `tracker`: on every node, the entries that were submitted to it, and their waiting clients.
//! - `queue`: on the leader, the entries for the next proposals.
//! - `admitted`: entries whose signatures need not be verified again.
//! - `rejected`: why an entry is not queued.

pub(crate) mod admitted;
pub(crate) mod queue;
pub(crate) mod rejected;
pub(crate) mod tracker;
