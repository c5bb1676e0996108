//! Entries that were submitted and are not applied yet. `ordering` adds them, and `apply` removes
//! them.
//!
//! - `tracker`: on every node, the entries that were submitted to it, and their waiting clients.
//! - `overdue`: on every node, the entries that no block has included in time.
//! - `waiting_time`: for how long leaders could have recorded them.
//! - `queue`: on the leader, the entries for the next proposals.
//! - `entry`: what these modules store about an entry.
//! - `rejected`: why an entry is not queued.

pub(crate) mod entry;
pub(crate) mod overdue;
pub(crate) mod queue;
pub(crate) mod rejected;
pub(crate) mod tracker;
pub(crate) mod waiting_time;
