//! The running node (`cairn-node run`): what joins consensus, peers and the API in one process.
//!
//! - `process`: start, threads, signals and shutdown.
//! - `member`: the thread of Raft and the peers.
//! - `reload`: applies changed settings without a restart.
//! - `systemd`: notifies systemd that the node is ready.

mod member;
pub mod process;
mod reload;
mod systemd;
