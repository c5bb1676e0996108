//! Writes for chaos tests and benchmarks: a `client` signs and submits entries, the `oracle` remembers
//! which were acknowledged and checks that they are still there, and `rng` makes choices repeatable.

pub mod client;
pub mod oracle;
pub mod rng;
