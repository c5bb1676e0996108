//! The responses to reads: each function takes a certified view and a request, and returns the response.
//!
//! The node decides which view a request may use, who may read restricted bodies, and on which thread the work runs.
//! This crate has no network and no database, so the tests of the CLI serve the same responses from a ledger in memory.
//!
//! - `log`, `blocks`: entries, receipts, checkpoints and blocks.
//! - `author_entries`: all entries of an author. `log` exports it.
//! - `map`, `kv`, `code`, `lottery`: the map, registers, health codes and lotteries.
//! - `lottery_record`: the public record of a lottery, in parts.
//! - `index`: searches of entries and of names.
//! - `view`: what all of them read from.
//! - `request`: fields of requests, pages, and the space in a response.
//! - `errors`: status codes and stable reasons.

#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

mod author_entries;
pub mod blocks;
pub mod code;
pub mod errors;
pub mod index;
pub mod kv;
pub mod log;
pub mod lottery;
pub mod lottery_record;
pub mod map;
pub mod request;
mod view;

pub use errors::ReadError;
pub use view::{CertifiedView, History};
