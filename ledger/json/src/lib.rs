//! The ledger's messages and proofs as JSON, for the HTTP interface, forms and client packages.
//!
//! Objects have the fields of the messages in `proto`. Bytes are hex digits, peer ids have their own
//! spelling, and values of enums are words such as `roster-chunk`; reasons of rejections stay in
//! capitals. Bytes that are a message themselves, such as an envelope, are objects too, and hex
//! digits are read as well. [`write::message`] always has numbers, texts and lists, also empty ones.
//!
//! There is no network here, and no clock: the same functions run in nodes, in Python and in browsers.
//!
//! - Messages: [`read`] encodes them from JSON, [`write`](mod@write) shows them as JSON.
//! - Proofs: [`proof`] verifies a proof file and shows what it proves.
//! - Single values: [`words`] for enums and kinds of entries, [`duration`] for times, [`peer_id`] for
//!   peer ids.

pub mod duration;
pub mod peer_id;
pub mod proof;
pub mod read;
pub mod words;
pub mod write;

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;

/// Fields with this name contain peer ids.
const PEER_ID: &str = "peer_id";
/// Wire types of protobuf.
const VARINT: u64 = 0;
const DELIMITED: u64 = 2;
