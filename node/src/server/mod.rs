//! The running node (`cairn-node run`): what joins consensus, peers and the API in one process.
//!
//! - `process`: start, threads, signals and shutdown.
//! - `restart`: waits for what the start lacks, and starts again.
//! - `preflight`: the checks of the start.
//! - `member`: the thread of Raft and the peers. `replica`: instead, the thread that follows a source.
//! - `listeners`: the sockets for clients, and the threads that serve them.
//! - `panics`: logs a panic, and stops a member whose consensus it hit.
//! - `reload`: applies changed settings without a restart.
//! - `systemd`: notifies systemd that the node is ready.

mod listeners;
mod member;
mod panics;
pub mod preflight;
pub mod process;
mod reload;
mod replica;
mod restart;
mod systemd;
