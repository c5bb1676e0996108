//! The simulator: runs real nodes on simulated disks, networks and clocks, and checks invariants.
//!
//! A seed determines everything, so a failure can be repeated. The nodes are the real `Core`.
//! Faults, lying members and planted bugs are implemented outside of it, in its disks, network and
//! clock, and no node links this crate. `CAIRN_SIM_TRACE=1` prints all events, and
//! `CAIRN_SIM_LOG=1` the nodes' logs. RocksDB, libp2p and threads are covered by tests with real
//! processes.

#![allow(
    clippy::unwrap_used,
    missing_docs,
    reason = "a test that is run as a command: what may not fail ends it, and no other crate builds on it"
)]

pub mod campaign;
pub mod clock;
pub mod database_versions;
pub mod disks;
pub mod failpoints;
mod faults;
pub mod fixture;
pub mod folders;
pub mod frames;
pub mod invariants;
pub mod lies;
pub mod network;
pub mod notes;
mod observer;
pub mod oracle;
pub mod planted;
pub mod port;
pub mod raft_frames;
pub mod rng;
pub mod run;
pub mod scenarios;
mod settle;
pub mod storm;
pub mod tampering;
pub mod trace;
pub mod world;

/// Prints the nodes' logs if `CAIRN_SIM_LOG` is set.
pub fn logs() {
    if std::env::var_os("CAIRN_SIM_LOG").is_some() {
        let _ = tracing_subscriber::fmt()
            .with_env_filter("info")
            .with_writer(std::io::stderr)
            .without_time()
            .try_init();
    }
}
