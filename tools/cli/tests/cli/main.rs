//! Tests of the `cairn` program as a process: output, exit codes and rejected input.
//!
//! Real nodes are tested in `node/tests` and by the demo.

#![allow(clippy::unwrap_used)]

mod again;
mod applicants;
mod city;
mod codes;
mod corrections;
mod drafts;
mod equivocations;
mod foreign;
mod genesis;
mod housing;
mod keys;
mod ledger;
mod live;
mod lotteries;
mod lottery;
mod node;
mod office;
mod online;
mod outputs;
mod passes;
mod proofs;
mod reading;
mod recorded;
mod trust;
mod usage;
