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
//!
//! # Modules
//!
//! The folders `admin`, `files`, `gate`, `keys`, `print`, `text` and `transparency` are private:
//! their public modules are exported here, at the root.
//!
//! | layer | module | content |
//! |---|---|---|
//! | steps | `lottery` | lotteries, from the rules to the report |
//! | | `code` | health codes: issuing, orders, check-ins, appeals |
//! | | `intake` | journals for places without a network |
//! | | `gate` | trust files and policies, with which gates verify passes; a running gate |
//! | | `evidence` | hashes of documents |
//! | | `kv` | lists of values under names, and listings of a register |
//! | | `entries` | entries of any kind, as drafts that several parties sign |
//! | | `approvals` | which approvals of a draft the rules accept |
//! | | `inbox` | drafts and tags that travel through the nodes |
//! | | `draft_state` | what a draft waits for |
//! | | `admin` | creating a ledger, changes of members, restarts, new rules |
//! | | `erasure` | the erasure of the bodies of a kind |
//! | checks | `audit` | replaying the ledger, and the acts of authorities |
//! | | `transparency` | the log for other tools, proofs of equivocation |
//! | input and output | `keys` | key files, USB tokens, cards |
//! | | `files` | people's lists, scanned text, files that only their owner reads |
//! | | `print` | sheets and QR codes |
//! | base | `text` | texts in Chinese and English |
//! | | `wait` | waiting |

#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

mod admin;
#[doc(hidden)]
pub mod approvals;
pub mod audit;
pub mod code;
#[doc(hidden)]
pub mod draft_state;
pub mod entries;
#[doc(hidden)]
pub mod erasure;
pub mod evidence;
mod files;
mod gate;
pub mod inbox;
pub mod intake;
mod keys;
#[doc(hidden)]
pub mod kv;
pub mod lottery;
mod print;
mod text;
mod transparency;
mod wait;

pub use admin::{genesis, members, rules};
#[doc(hidden)]
pub use files::csv_writer::CsvWriter;
pub use files::{entered, holders, private_file, problems, scanner, table, totals};
#[doc(hidden)]
pub use gate::{gate_needs, running_gate};
pub use gate::{gate_policy, trust};
pub use keys::{card, key_file, public_part, token};
#[doc(hidden)]
pub use print::mask::mask;
pub use print::{paper, qr};
pub use text::{beacon, missing, terms};
pub use transparency::{equivocations, tlog};
