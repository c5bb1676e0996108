//! Tests of `cairn-node` as real processes on loopback. `cluster` is their fixture.
#![allow(clippy::print_stderr, clippy::print_stdout, clippy::unwrap_used)]

mod backup;
mod catch_up;
mod check_entry;
mod cluster;
mod controls;
mod damaged_log;
mod details;
mod diagnoses;
mod edge;
mod editions;
mod erasure;
mod http;
mod inbox;
mod index;
mod old_copies;
mod other_history;
mod power_loss;
mod process;
mod recovery;
mod rejections;
mod replicas;
mod restricted;
mod self_repair;
mod stolen_key;
mod streams;
mod tlog;
