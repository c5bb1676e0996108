//! Protects against lost, damaged and outdated disks.
//!
//! - `rollback`: at every start, detects disks that are older than what this node voted for or
//!   signed.
//! - `backup`: makes a backup of a running node, and restores one.
//! - `stopped`: reads the newest certified state of a stopped node.
//! - `fsck`: checks all data of a stopped node.
//! - `replay`: computes blocks again, for `backup` and `stopped`.

pub mod backup;
pub mod fsck;
pub(crate) mod replay;
pub(crate) mod rollback;
pub mod stopped;
