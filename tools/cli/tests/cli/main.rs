//! Tests of the `cairn` CLI as a process: output, exit codes and rejected input.
//!
//! `command` runs the CLI, `fake` is a ledger in memory with a node that serves it, and `scene`
//! fills such ledgers. All other modules are tests. Real nodes are tested in `node/tests` and by the demo.

#![allow(clippy::unwrap_used)]

mod announce;
mod applicants;
mod audits;
mod cards;
mod codes;
mod command;
mod control_characters;
mod corrections;
mod dates;
mod decisions;
mod defaults;
mod desk;
mod drafts;
mod equivocations;
mod erasures;
mod facts;
mod fake;
mod gates;
mod genesis;
mod granters;
mod housing;
mod idempotence;
mod inbox;
mod keys;
mod kv;
mod lotteries;
mod members;
mod monitor;
mod office;
mod online;
mod overlapping;
mod passes;
mod past;
mod profiles;
mod proofs;
mod public_list;
mod rollback;
mod saved;
mod scene;
mod search;
mod slow;
mod softhsm;
mod status;
mod transaction_readers;
mod trust;
mod usage;
mod values;
