//! The steps that offices take: opening a lottery and registering its applicants, ordering health codes to change,
//! publishing a register.
//!
//! Each step is a function with typed arguments and a typed result. A step checks the proven state first. Before
//! submitting an entry, a step saves whatever must not get lost to the files that the caller specifies, so that an
//! interrupted run can be resumed. The caller may watch the step's [`Progress`](cairn_client::progress::Progress).
//!
//! This crate has no command line, no tables and no exit codes. `cairn_ledger` decides what is allowed.
//!
//! # Modules
//!
//! | topic | module | content |
//! |---|---|---|
//! | lotteries | `lottery` | lotteries, from the rules to the report |
//! | health codes | `code` | issuing, orders, check-ins, appeals |
//! | | `intake` | journals for places without a network |
//! | | `gate` | trust files and policies, with which gates verify passes; a running gate |
//! | registers | `kv` | imports a list into a register, and exports a register as a list |
//! | all three | `inbox` | drafts and tags that travel through the nodes |
//! | | `erasure` | the erasure of the bodies of a kind, or of single versions in a register |
//! | | `files` | files that the applications share |
//! | | `print` | sheets, QR codes, and the address of the web UI in links |

#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

pub mod code;
pub mod erasure;
mod files;
pub mod gate;
pub mod inbox;
pub mod intake;
pub mod kv;
pub mod lottery;
pub mod print;
