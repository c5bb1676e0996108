//! The running node (`cairn-node run`): what joins consensus, peers and the API in one process.
//!
//! - `process`: start, threads, signals and shutdown.
//! - `restart`: waits for a resource that is missing at startup, and restarts the node.
//! - `unstarted`: repairs a state on which the node cannot start.
//! - `key_switch`: when the node starts again with its next keys.
//! - `preflight`: the startup checks.
//! - `member`: the thread of Raft and the peers. `replica`: instead, the thread that follows a source.
//! - `listeners`: the sockets for clients, and the threads that serve them.
//! - `cache_filler`: loads the map into memory after a start.
//! - `upkeep`: adopts a copied data directory, and deletes data that was set aside.
//! - `panics`: logs a panic, and stops a member whose consensus it hit.
//! - `reload`: applies changed settings without a restart.
//! - `systemd`: notifies systemd that the node is ready; `reporter` keeps its status there current.

mod cache_filler;
mod key_switch;
mod listeners;
mod member;
mod panics;
pub mod preflight;
pub mod process;
mod reload;
mod replica;
mod reporter;
mod restart;
mod systemd;
mod unstarted;
mod upkeep;
