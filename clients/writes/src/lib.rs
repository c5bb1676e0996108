//! The logic of writes that all client libraries share. Nothing here uses a network, a clock or a source of random
//! numbers, so the Rust library, the JavaScript library and the simulator run the same code.
//!
//! A write has one of three outcomes. It *succeeded* if its purpose is reached and certified. It *failed* if the call
//! has not taken effect, and will not. Every other outcome is *unknown*.
//!
//! A [`PutCall`] is the state machine of a put, a list or a transaction. A *driver* performs the call's requests:
//!
//! ```text
//! loop:
//!     start each request that next_request returns
//!     if no request is in progress, return finish
//!     wait for a request to end, and pass the result to receive or fail
//! ```
//!
//! The driver chooses the nodes, retries, and verifies every response. `cairn_ledger::apps::kv::decide` decides what
//! becomes of a single value.
//!
//! | module | content |
//! |---|---|
//! | `call/` | the state machine |
//! | `options` | what the caller asks for |
//! | `request` | what the state machine asks of its driver |
//! | `report` | how a call ends |
//! | `intent` | the choices that override a refusal, in every library |
//! | `rotation` | idempotency keys after a change of the signing key |
//! | `attempts` | whether an entry that was sent may still be recorded |

#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

mod attempts;
mod call;
mod intent;
mod options;
mod report;
mod request;
pub mod rotation;

pub use attempts::Attempts;
pub use call::{Progress, PutCall, Ticket};
pub use intent::Intent;
pub use options::{Goal, Mode, Options};
pub use report::{PutError, Refusal, Report, Row, StopCause, Stopped, Written};
pub use request::{Freshness, Request, RequestFailure, Response, Verdict, VersionsRequest};
