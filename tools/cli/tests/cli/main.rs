//! Tests of the `cairn` program as a process: output, exit codes and rejected input.
//!
//! Real nodes are tested in `node/tests` and by the demo.

#![allow(clippy::unwrap_used)]

mod again;
mod applicants;
mod codes;
mod corrections;
mod drafts;
mod equivocations;
mod fake;
mod foreign;
mod genesis;
mod housing;
mod keys;
mod ledger;
mod lotteries;
mod node;
mod office;
mod online;
mod outputs;
mod passes;
mod proofs;
mod scene;
mod trust;
mod usage;
