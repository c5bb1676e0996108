//! A client of the ledger: asks nodes, verifies their answers, signs entries and submits them.
//!
//! A [`Session`](session::Session) belongs to one ledger, whose chain id the caller pins. What it
//! returns was proven under a certified checkpoint, unless its description says otherwise. Entries
//! are signed and submitted in [`submit`], those that stand alone in [`single`], and jobs of many
//! entries in [`in_order`].
//!
//! This crate knows no files with lists or keys, no kinds of institutions, and no command line.
//!
//! # Modules
//!
//! | layer | module | content |
//! |---|---|---|
//! | writing | `single` | one entry, which is not recorded twice if the program is run again |
//! | | `keyed` | one entry with an idempotency key, which is never recorded twice |
//! | | `kv` | values under names: putting them, and their proofs |
//! | | `in_order` | many entries that the ledger accepts only in one order |
//! | | `drafts`, `form` | entries that several parties sign; bodies as TOML |
//! | | `inbox` | drafts and other messages that travel through the nodes |
//! | | `submit` | signing, dry runs, and submitting |
//! | | `decide`, `bulk` | submitting one entry, or many, until the outcome is proven |
//! | | `outbox` | lets a program store entries before they are sent |
//! | | `outcome` | proofs of what nodes say about an entry |
//! | | `clock` | this machine's clock against the ledger's |
//! | reading | `proofs` | proofs as files |
//! | | `entries`, `authors`, `author_search` | recorded entries; authors by key, id or name |
//! | | `index`, `inclusion` | searches in the members' indexes; proofs of many entries |
//! | | `history` | whether checkpoints are of one history |
//! | | `trust` | the proofs for a gate's next trust file |
//! | | `streams` | blocks and checkpoints in order, across nodes |
//! | session | `session` | the pinned ledger, and the verification of answers |
//! | | `receipts` | proofs of values and entries |
//! | | `epochs` | changes of members, and restarts |
//! | | `opinions` | asks a second node where an answer has no proof |
//! | | `failed_nodes` | names the nodes whose answers were false |
//! | | `choice`, `age` | which node answers; whether an answer is old |
//! | | `nodes`, `endpoints`, `settings` | connections, retries and failover |
//! | | `hosts` | the nodes behind a name with several addresses |
//! | | `path_prefix`, `not_grpc` | nodes below a path of a proxy; answers that no node gave |
//! | | `members_only` | keeps bodies and requests of the inbox from replicas |
//! | | `attempts`, `faults` | what went wrong at each node; faults that no retry fixes |
//! | base | `failure`, `cause` | errors, and causes to which a program adds its own advice |
//! | | `cause_key` | the cause of an error for programs, and whether a retry can help |
//! | | `chinese` | the reason of an error in Chinese |
//! | | `annotations` | what is known about an error besides its message |
//! | | `file` | replacing files without damage |
//! | | `ids`, `text` | what people type and read |
//! | | `progress`, `system` | progress of long jobs; time and random numbers |

#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

pub mod age;
mod annotations;
mod attempts;
pub mod author_search;
pub mod authors;
mod bulk;
pub mod cause;
pub mod cause_key;
mod chinese;
mod choice;
pub mod clock;
mod decide;
pub mod drafts;
mod endpoints;
pub mod entries;
mod epochs;
mod failed_nodes;
pub mod failure;
mod faults;
pub mod file;
pub mod form;
pub mod history;
mod hosts;
pub mod ids;
#[doc(alias = "batch")]
pub mod in_order;
pub mod inbox;
mod inclusion;
#[doc(hidden)]
pub mod index;
#[doc(alias = "idempotency")]
pub mod keyed;
#[doc(alias = "register")]
pub mod kv;
mod members_only;
pub mod nodes;
mod not_grpc;
mod opinions;
#[doc(hidden)]
pub mod outbox;
mod outcome;
mod path_prefix;
pub mod progress;
pub mod proofs;
mod receipts;
pub mod session;
pub mod settings;
#[doc(alias = "idempotent")]
pub mod single;
pub mod streams;
pub mod submit;
pub mod system;
pub mod text;
#[doc(hidden)]
pub mod trust;

pub use cairn_json as json;
pub use cairn_json::{duration, peer_id};
pub use cairn_ledger as ledger;
