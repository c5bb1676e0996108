//! The administration of a ledger.
//!
//! - [`genesis`]: creating it.
//! - [`members`]: the status of its members, changes of members, and a restart after a lost quorum.
//! - `granters`: who they are, and whether a draft leaves enough of them.
//! - `erasure`: the erasure of the bodies of a kind.
//! - [`rules`]: the change to the next version of its rules.

pub mod erasure;
pub mod genesis;
pub mod granters;
pub mod members;
pub mod rules;
