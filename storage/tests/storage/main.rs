//! Tests of the storage layers, on RocksDB and on the simulated disk.

#![allow(clippy::unwrap_used)]

mod damaged_files;
mod damaged_log;
mod database_versions;
mod disk;
mod erased;
mod held_pages;
mod large_batch;
mod lost_flush;
mod put_back;
mod raft_log;
mod sizes;
mod state_store;
mod torn_log;
