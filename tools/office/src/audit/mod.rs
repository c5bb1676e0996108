//! What auditors find out. Nodes are not trusted: results are verified here, and complete lists are
//! proven to be complete.
//!
//! - Entries: [`search`] finds them, with a `filter`, a `scan` of the blocks and the names of their `signers`.
//!   [`export`] writes them as CSV. [`authors`] lists who may sign, and `namesakes` finds
//!   the author of a register among them. `values` proves whether the value in an entry still holds.
//! - Health codes: an authority's [`orders`] and [`spikes`]; a code's [`history`] and its `renewals`.
//! - The rules: [`replay`], with erased `bodies` from a folder.
//! - For others: [`report`] is printable; [`grpc_json`] reads what grpcurl prints.

pub mod authors;
mod bodies;
pub mod export;
mod filter;
pub mod grpc_json;
pub mod history;
#[doc(hidden)]
pub mod namesakes;
pub mod orders;
#[doc(hidden)]
pub mod renewals;
pub mod replay;
pub mod report;
pub(crate) mod scan;
pub mod search;
mod signers;
pub mod spikes;
#[doc(hidden)]
pub mod values;

pub use bodies::Bodies;
