//! The administration of a ledger: the genesis, the members and the edition, and entries that several parties sign.
//!
//! Each step is a function with typed arguments and a typed result. The CLI and the desk present the results, and
//! `cairn_ledger` decides what is allowed.
//!
//! # Modules
//!
//! | module | content |
//! |---|---|
//! | `genesis` | creating a ledger |
//! | `members` | the status of the members, changes of members, and disaster recovery |
//! | `rules` | the change to the next edition |
//! | `card` | files with an institution's name, address and public keys |
//! | `author_card` | files with an author's name, role and public key |
//! | `entries` | entries of any kind, as drafts that several parties sign |
//! | `approvals` | which approvals of a draft the rules accept |
//! | `approver` | the registration of an author whose register writes need an approver |
//! | `register_review` | what a draft writes to a register, and what that replaces |
//! | `register_conditions` | the versions that a draft requires of other names, and whether they hold |
//! | `draft_state` | what a draft waits for |
//! | `draft_changes` | what has happened since a draft was written |
//! | `inbox` | sends, lists and signs drafts through the nodes |
//! | `toml_file` | reads plans and cards |

#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

pub mod approvals;
pub mod approver;
pub mod author_card;
pub mod card;
pub mod draft_changes;
pub mod draft_state;
pub mod entries;
pub mod genesis;
pub mod inbox;
pub mod members;
pub mod register_conditions;
pub mod register_review;
pub mod rules;
mod toml_file;
