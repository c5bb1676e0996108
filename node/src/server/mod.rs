//! The running node (`cairn-node run`): what joins consensus, peers and the API in one process.
//!
//! - `process`: start, threads, signals and shutdown.
//! - `reload`: applies changed settings without a restart.
//! - `systemd`: notifies systemd that the node is ready.

pub mod process;
mod reload;
mod systemd;
