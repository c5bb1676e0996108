//! Searches, replays and reports for auditors. Nodes are not trusted: every result is verified here, and a complete
//! list is proven to be complete. Nothing in this crate signs or submits an entry.
//!
//! The CLI, the monitor and the desk present the results.
//!
//! # Modules
//!
//! | topic | module | content |
//! |---|---|---|
//! | entries | `search` | finds entries, with a `filter`, a `scan` of the blocks and the names of their `signers` |
//! | | `author_logs` | finds the leaves of some authors, with a proof that none is missing |
//! | | `dates` | finds the earliest dates of entries that the nodes prove |
//! | | `missing` | explains why a node omitted a body or a value |
//! | authors | `authors`, `namesakes` | lists who may sign; finds an author by name |
//! | | `short_ids` | distinguishes authors with the same name in a list |
//! | applications | `code`, `lottery` | proven facts about health codes and lotteries |
//! | | `values` | proves whether the values in an entry still hold |
//! | rules | `replay` | recomputes every block, with erased `bodies` from a directory |
//! | transparency | `tlog` | a copy of the log for other tools |
//! | | `equivocations` | proofs that a member cosigned two headers of one height |
//! | files | `report` | printable reports |

#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

mod author_logs;
pub mod authors;
pub mod bodies;
pub mod code;
pub mod dates;
pub mod equivocations;
pub mod filter;
pub mod lottery;
pub mod missing;
pub mod namesakes;
pub mod replay;
pub mod report;
pub mod scan;
pub mod search;
pub mod short_ids;
mod signers;
pub mod tlog;
pub mod values;

pub use bodies::Bodies;
