//! The administration of a ledger.
//!
//! - [`genesis`]: creating it.
//! - [`members`]: the status of its members, changes of members, and a restart after a lost quorum.
//! - [`rules`]: the change to the next version of its rules.

pub mod genesis;
pub mod members;
pub mod rules;
