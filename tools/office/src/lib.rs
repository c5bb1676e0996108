//! The steps that institutions take, for programs: create a ledger, open a lottery and register its
//! applicants, order health codes to change, audit an authority.
//!
//! Each step is a function with typed arguments and a typed result. It checks the proven state
//! first, writes what must not get lost to the files that the caller names before an entry leaves,
//! and continues where an interrupted run stopped. Whoever calls it may watch its
//! [`Progress`](cairn_client::progress::Progress).
//!
//! This crate knows no command line, no tables and no exit codes. What is allowed is decided in
//! `cairn_ledger`.

pub mod audit;
pub mod beacon;
pub mod card;
pub mod code;
pub mod cores;
pub mod encoding;
pub mod entries;
pub mod equivocations;
pub mod evidence;
pub mod gate_policy;
pub mod genesis;
pub mod holders;
mod identity_problem;
pub mod intake;
pub mod key_file;
pub mod language;
pub mod lottery;
pub mod members;
pub mod missing;
pub mod paper;
pub mod private_file;
pub mod problems;
pub mod public_part;
pub mod qr;
pub mod rules;
pub mod scanner;
mod spreadsheet;
pub mod table;
pub mod tlog;
pub mod token;
mod toml_file;
pub mod totals;
pub mod trust;
mod wait;
mod workbook;
