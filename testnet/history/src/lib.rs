//! Checks the histories that clients of a register see, for strict serializability and for the three outcomes.
//!
//! Clients record each call with its start, its end and its response. [`check`] compares these calls with the final
//! log of the ledger:
//!
//! - A write that **succeeded** took effect exactly once, between the start and the end of the call.
//! - A write that **failed** never took effect.
//! - A write with an **unknown** outcome took effect at most once, at any time after the start of the call.
//! - A read, a conflict and a write that recorded nothing all reflect one state that was current during the call.
//! - All conditions of a write held in the state just before its entry.
//!
//! A general linearizability checker searches for an order of the writes. That search is exponential in the number of
//! unknown outcomes, and cannot tell whose write a reader has seen if two clients write equal values. Here the log gives
//! the order, and entry ids identify the writers. One pass is therefore enough, and a violation involves only two or
//! three calls. The checker trusts the log. Other tests check that all nodes have the same log.
//!
//! The simulator and `testnet/chaos --histories` both use this crate.
//!
//! # Modules
//!
//! - `call`: calls, their outcomes, and the recorder.
//! - `log`: the states that the log passes through.
//! - `violation`: what the checker reports.
//! - `outcomes`: finds the request that wrote each entry.
//! - `order`: checks that the calls fit the log in real time.
//! - `workload`: what the clients do.

mod call;
mod log;
mod order;
mod outcomes;
#[cfg(test)]
mod tests;
mod violation;
mod workload;

pub use self::call::{Action, Call, Change, Outcome, Recorder, Seen, Write};
pub use self::log::LogEntry;
pub use self::outcomes::Summary;
pub use self::violation::{Rule, Violation};
pub use self::workload::Task;

/// Checks `calls` against `log`, which has all accepted writes to the register in order, and was read after the last
/// call had ended.
pub fn check(calls: &[Call], log: &[LogEntry]) -> Result<Summary, Violation> {
    let log = log::Log::new(log);
    let positions = outcomes::attribute(calls, &log)?;
    order::check(calls, &log, &positions)?;
    Ok(Summary::new(calls, &positions))
}
