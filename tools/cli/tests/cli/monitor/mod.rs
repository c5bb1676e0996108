//! `cairn audit follow`, against nodes that are honest, lie, or go away.
//!
//! - `copies`: tables, erasure, the public listener, and files that are refused.
//! - `events`: what entries cause, and its delivery, also across kills.
//! - `model`: random histories, compared with the ledger's state.
//! - `findings`: forks, lost history, altered blocks, broken rules and silence.
//! - `auditor`, `stories`: the command with its folder; ledgers for these tests.

pub mod auditor;
mod copies;
mod events;
mod findings;
mod model;
pub mod stories;
