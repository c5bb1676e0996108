//! The ledger's messages and proofs as JSON, for the HTTP interface, forms and client libraries.
//!
//! Objects have the fields of the messages in `proto`. Bytes are hex digits, peer ids have their own
//! spelling, and values of enums are words such as `roster-chunk`; reasons of rejections stay in
//! capitals. Bytes that are a message themselves, such as an envelope, are objects too, and hex
//! digits are read as well. [`write::message`] always has numbers, texts and lists, also empty ones.
//!
//! There is no network here, and no clock: the same functions run in nodes, in Python and in browsers.
//!
//! - Messages: [`read`] encodes them from JSON, [`write`](mod@write) shows them as JSON.
//! - Results: each is one type, from which the JSON of every front end comes. They are in [`certificate`], [`entry`],
//!   [`log`], [`map`], [`kv`], [`author_entries`], [`code`] and [`lottery`]. [`responses`] has those that HTTP adds
//!   to a response, and `schema` describes all of them for the generators.
//! - Proofs: [`proof`] verifies a proof file and shows what it proves. [`newer`] distinguishes a proof of a later release
//!   from an invalid proof. [`saved`] finds the proof in responses that grpcurl or curl has saved, and [`acts`]
//!   says which acts of an authority a file contains.
//! - Entries: [`mentions`] finds the authors that a body mentions.
//! - Settings that the CLI and the client libraries share: [`lottery_rules`], [`gate_policy`].
//! - Passes: [`pass`] creates them and shows a gate's verdict; [`scanned`] reads what scanners type.
//! - Single values: [`words`] for enums and kinds of entries, [`duration`] for times, [`peer_id`] for
//!   peer ids.

#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

pub mod acts;
pub mod author_entries;
pub mod certificate;
pub mod code;
pub mod duration;
pub mod entry;
pub mod gate_policy;
pub mod kv;
pub mod log;
pub mod lottery;
pub mod lottery_rules;
pub mod map;
pub mod mentions;
pub mod newer;
pub mod pass;
pub mod peer_id;
pub mod proof;
pub mod read;
pub mod responses;
pub mod saved;
pub mod scanned;
pub mod words;
pub mod write;

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod schema;
#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;

/// How the schema describes a message of the `.proto` files.
#[cfg(test)]
type AnyMessage = serde_json::Map<String, serde_json::Value>;

/// Fields with this name contain peer ids.
const PEER_ID: &str = "peer_id";
/// Wire types of protobuf.
const VARINT: u64 = 0;
const DELIMITED: u64 = 2;
