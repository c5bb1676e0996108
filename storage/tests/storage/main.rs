//! Tests of the storage layers, on RocksDB and on the simulated disk.

#![allow(clippy::unwrap_used)]

mod database_versions;
mod disk;
mod log_store;
mod lost_flush;
mod state_store;
mod torn_log;
