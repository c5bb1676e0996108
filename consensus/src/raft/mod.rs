//! The adapter to openraft: the storage, state machine and network that it needs, and the tasks
//! that drive it.
//!
//! - `handle`: the running Raft, and the current leader.
//! - `timing`: timeouts, and openraft's configuration.
//! - `log`, with `entry_cache` and `log_hashes`: the Raft log, its syncs, and detection of forks.
//! - `follower`: compares the leader's appends and snapshots with the log before Raft gets them.
//! - `state_machine`: passes committed entries to `apply`, on other threads.
//! - `network`: sends votes and appends. `commit_notice`: when the commit index may wait for an append.
//! - `snapshot_transfer`: sends and receives snapshots.
//! - `reversions`: reports voters that have lost acknowledged entries.
//! - `purge`: keeps the log short.
//! - `eraser`: removes erased bodies from the log and all other files. Until then, `erasure_guard`
//!   keeps them from other nodes.
//! - `membership`: makes Raft's voters follow the certified members, in the steps of
//!   `configuration`. `presence` says which nodes run and have caught up.

pub(crate) mod commit_notice;
pub(crate) mod configuration;
mod entry_cache;
pub(crate) mod eraser;
pub(crate) mod erasure_guard;
pub(crate) mod follower;
pub(crate) mod handle;
pub(crate) mod log;
pub(crate) mod log_hashes;
pub(crate) mod membership;
pub(crate) mod network;
pub(crate) mod presence;
pub(crate) mod purge;
pub(crate) mod reversions;
pub(crate) mod snapshot_transfer;
pub(crate) mod state_machine;
#[cfg(test)]
mod tests;
pub(crate) mod timing;
