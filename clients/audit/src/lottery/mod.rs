//! Proven facts about lotteries.
//!
//! - `state`: a lottery's proven state, from which nearly every step and query starts.
//! - `record`: the public record, which has all entries of a lottery with their proofs.
//! - `history`: replays a record, and sorts its entries by attempt.
//! - `beacon`: describes the source of the seed's last input.

pub mod beacon;
pub mod history;
pub mod record;
pub mod state;
