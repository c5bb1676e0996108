//! A load generator: many simulated clients, and an echo server for comparison.
//!
//! The caller limits connections, calls and time. Which node is tested, and which results are
//! expected, is defined in `cairn-node rehearse` and `testnet/bench`.
//!
//! # Modules
//!
//! - `generator`: the clients: connections, the times of calls, timeouts and retries.
//! - `http2`, `tls`: the protocols that they speak, at a small cost per call.
//! - `tally`: the statistics of their calls.
//! - `echo`: a server that does no work, for comparison.

mod echo;
mod generator;
mod http2;
mod tally;
mod tls;

pub use echo::Echo;
pub use generator::{LEAD, LoadGenerator, Message, Pace, connect, source};
pub use http2::{Attempt, Http2, Scheme};
pub use tally::{ONSET, Tally};
pub use tls::{resuming_tls, tls};

/// The method that the public uses most: the status of a health code.
pub const GET_STATUS: &str = "/cairn.v1.CodeStatusService/GetStatus";
