//! A client of the ledger: asks nodes, verifies their answers, signs entries and submits them.
//!
//! A [`Session`](session::Session) belongs to one ledger, whose chain id the caller pins. What it
//! returns was proven under a certified checkpoint, unless its description says otherwise. Entries
//! are signed and submitted in [`submit`], those that stand alone in [`single`], and jobs of many
//! entries in [`in_order`].
//!
//! This crate knows no files with lists or keys, no kinds of institutions, and no command line.

pub mod age;
mod attempts;
pub mod author_search;
pub mod authors;
pub mod cause;
pub mod clock;
pub mod drafts;
pub mod entries;
pub mod failure;
mod faults;
pub mod file;
pub mod form;
pub mod history;
pub mod ids;
pub mod in_order;
pub mod nodes;
pub mod progress;
pub mod proofs;
pub mod session;
pub mod settings;
pub mod single;
pub mod submit;
pub mod system;
pub mod text;

pub use cairn_json as json;
pub use cairn_json::{duration, peer_id};
pub use cairn_ledger as ledger;
