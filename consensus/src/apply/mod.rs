//! Changes the state of a running node. `raft::state_machine` calls it.
//!
//! - `applier`: turns a committed log entry into a block, and writes it.
//! - `installer`: replaces the state by a verified snapshot.
//! - `error`: why either failed.

pub(crate) mod applier;
pub(crate) mod error;
pub(crate) mod installer;
