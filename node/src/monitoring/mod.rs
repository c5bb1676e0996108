//! What the node reports about its own health. The commands that print it are in `crate::commands`.
//!
//! - `metrics`: counters and gauges for Prometheus.
//! - `faults`: the problems that a node's status shows, each with advice, in English and Chinese.
//! - `standing`: what to do if the node is no member.
//! - `machine`: adds the problems of disk, backup and certificate.
//! - `memory`: whether the map has outgrown the memory budget.
//! - `replica_faults`: the problems of a replica.
//! - `watchdog`: whether consensus hangs.

pub mod faults;
pub mod machine;
pub mod memory;
pub mod metrics;
pub mod replica_faults;
pub mod standing;
pub mod watchdog;
