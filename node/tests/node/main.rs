//! Tests of `cairn-node` as real processes on loopback. `fixture` has their cluster.
#![allow(clippy::print_stderr, clippy::print_stdout, clippy::unwrap_used)]

mod backup;
mod backup_places;
mod check_entry;
mod cluster;
mod controls;
mod defaults;
mod details;
mod diagnoses;
mod edge;
mod editions;
mod erasure;
mod faults;
mod fixture;
mod http;
mod inbox;
mod index;
mod linearizable;
mod other_history;
mod plain_grpc;
mod process;
mod rejections;
mod replicas;
mod restricted;
mod secrets;
mod stolen_key;
mod streams;
mod submissions;
mod tlog;
mod transactions;
