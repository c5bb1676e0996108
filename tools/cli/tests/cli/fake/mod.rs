//! One ledger in memory, and one node that serves it.
//!
//! - `genesis`: the fixed keys, members, authors and mandates.
//! - `ledger`: [`Ledger`] applies blocks by the rules of `cairn-ledger`, and cosigns them at once.
//! - `node`: [`Node`] serves a copy of a ledger. [`Node::hook`] replaces the response to one kind of
//!   request with false data or an error, and [`Node::requests`] lists the requests that the node received.
//! - `reads`: the real node's responses to reads.
//! - `ledger_service`, `inbox_service`, `audit_service`, `pages`: the other honest responses.
//! - `grpc`: the table that connects them to the gRPC services.
//! - `dishonest`: a node that returns one kind of false data from one RPC.
//! - `traffic`: counts what nodes send.
//!
//! A new RPC needs a row in that table, and a method of [`node::Backend`] with the same name.

mod audit_service;
mod dishonest;
pub mod genesis;
mod grpc;
mod inbox_service;
mod ledger;
mod ledger_service;
pub mod node;
mod pages;
mod reads;
mod traffic;

pub use dishonest::{Dishonest, Lie};
pub use ledger::Ledger;
pub use node::{Node, dead_url, error, stream};
pub use traffic::Traffic;
