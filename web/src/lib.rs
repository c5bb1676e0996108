//! The WebAssembly part of the page for browsers. It verifies everything that nodes send.
//!
//! Requests are encoded and answers verified with the same functions as in nodes and in the command
//! `cairn`. Results are plain numbers and texts; hidden characters in text from others are made
//! visible. Rules are in `cairn_ledger`, and network, clock, camera and texts in `web/page`.

mod acts;
mod certificate;
mod draw;
mod error;
mod gate;
mod ledger;
mod log;
mod lottery;
mod preparation;
mod requests;
mod standing;
mod text;
mod winners;

pub use ledger::Ledger;
