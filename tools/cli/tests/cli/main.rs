//! Tests of the `cairn` program as a process: output, exit codes and rejected input.
//!
//! `command` runs the program, `fake` is a ledger in memory with a node that serves it, and `scene`
//! fills such ledgers. All other modules are tests. Real nodes are tested in `node/tests` and by the demo.

#![allow(clippy::unwrap_used)]

mod again;
mod applicants;
mod codes;
mod command;
mod corrections;
mod drafts;
mod equivocations;
mod fake;
mod foreign;
mod genesis;
mod housing;
mod keys;
mod lotteries;
mod office;
mod online;
mod outputs;
mod passes;
mod proofs;
mod scene;
mod trust;
mod usage;
