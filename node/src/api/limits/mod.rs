//! Limits that keep one client from exhausting the node. Limits of a single method are defined with
//! it, in `services`.
//!
//! - `address`: what the calls of one client address share. `forwarded`: the clients behind proxies.
//! - `connections`: connections of a listener.
//! - `calls`: calls in progress on public connections. `announcer`: tells clients how many they may make.
//! - `request_budget`: memory and time of requests that have not arrived completely.
//! - `response_budget`: memory and time of responses that were not read yet.
//! - `reputation`: whose signatures are verified in a batch with those of others.
//! - `deadline`: how long a call may take.
//! - `pools`: the threads on which calls run, and load shedding.

pub mod address;
pub mod announcer;
pub mod calls;
pub mod connections;
pub mod deadline;
mod forwarded;
pub mod pools;
pub mod reputation;
pub mod request_budget;
pub mod response_budget;

/// The space in a request besides an entry of the largest size, and the limit of requests without
/// an entry. Most have a few hundred bytes, a batch of leaf indexes ten thousand.
pub const MAX_REQUEST: usize = 64 << 10;

/// The most calls at once on one connection of institutions, gates and the operator.
pub const KNOWN_CALLS: u32 = 256;
