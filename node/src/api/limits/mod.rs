//! Limits that keep one client from exhausting the node. Limits of a single method are defined with
//! it, in `services`.
//!
//! - `address`: what the calls of one client address share. `forwarded`: the clients behind proxies.
//! - `connections`: connections of a listener.
//! - `request_budget`: memory and time of requests that have not arrived completely.
//! - `response_budget`: memory and time of responses that were not read yet.
//! - `deadline`: how long a call may take.
//! - `pools`: the threads on which calls run, and load shedding.

pub mod address;
pub mod connections;
pub mod deadline;
mod forwarded;
pub mod pools;
pub mod request_budget;
pub mod response_budget;

/// The space in a request besides an entry of the largest size, and the limit of requests without
/// an entry. Most have a few hundred bytes, a batch of leaf indexes ten thousand.
pub const MAX_REQUEST: usize = 64 << 10;

/// The most calls at once on one connection of a public client. Further calls wait at the client,
/// where they can be cancelled at no cost. With 4, a thousand busy connections wait less than a
/// second on a node that answers 5,000 calls per second; with 16 they waited three, and clients had
/// given up.
pub const PUBLIC_CALLS: u32 = 4;

/// The most calls at once on one connection of institutions, gates and the operator.
pub const KNOWN_CALLS: u32 = 256;
