//! The state machine: runs the rules of `governance` and `apps` to compute blocks.
//!
//! - `genesis`: checks the configuration that precedes the first block.
//! - `kinds`: the table of all kinds of entries, with the rule of each.
//! - `apply`: computes the next block, and the disaster recovery after a lost quorum.
//! - `author_entries`: proves that a list has all entries of an author.
//! - `inbox_access`: who may send and read messages about drafts. The rules determine who has to
//!   sign.
//! - `index`: finds entries by kind, subject and signer.
//! - `outdated`: whether a draft was withdrawn, superseded or overtaken by a recorded change.

pub mod apply;
pub mod author_entries;
pub mod genesis;
pub mod inbox_access;
pub mod index;
pub mod kinds;
pub mod outdated;
pub mod own_values;
