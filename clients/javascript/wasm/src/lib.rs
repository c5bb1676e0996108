//! The WebAssembly part of the JavaScript client library `cairn-ledger`. It signs entries, and verifies the nodes'
//! responses.
//!
//! Inputs and outputs are JSON text, in the format that nodes send over HTTP. Only large reads of values use Protocol
//! Buffers. The public types, and all calls to nodes, are in `clients/javascript/src`.
//!
//! - `ledger`: signing and verifying for one ledger, from its genesis and members.
//! - `kv`: reads of one name. `values`: reads of several names. `listing`: all values of one author.
//! - `latest`: the latest versions of many names, for these reads and for puts.
//! - `put`: one call that puts values. `rotation`: idempotency keys after a change of the signing key.
//! - `log`: pages of entries. `watch`: the changes of one author's register.
//! - `authors`: finds an author by name. `author_entries`: the complete list of an author's entries.
//! - `inbox`: messages about drafts.
//! - `intents`: the options that override a refusal.
//! - `indexes`: how many indexes a listing or a watch needs.
//! - `offline`: hashes, signed entries as files, and proofs.
//! - `passes`: creates passes, and verifies them as a gate does.
//! - `trust`: the next trust file of a gate.

#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

mod author_entries;
mod authors;
mod inbox;
mod indexes;
mod intents;
mod kv;
mod latest;
mod ledger;
mod listing;
mod log;
mod offline;
mod passes;
mod put;
mod rotation;
mod trust;
mod values;
mod watch;

use std::fmt::Display;

use bytes::Bytes;
use cairn_json::read;
use cairn_ledger::hash::Hash;
use cairn_proto::schema::Described;
use ed25519_dalek::SigningKey;
use prost::Message;
use serde_json::{Map, Value};
use wasm_bindgen::JsError;
use wasm_bindgen::prelude::wasm_bindgen;

/// Whether an error of a node leaves the outcome unknown.
#[wasm_bindgen(js_name = isTemporary)]
pub fn is_temporary(code: &str, reason: &str, has_retry_delay: bool) -> bool {
    cairn_proto::status::is_temporary(code, reason, has_retry_delay)
}

/// Whether a node may have queued an entry before it responded with a temporary error that has this reason.
#[wasm_bindgen(js_name = mayBeRecorded)]
pub fn may_be_recorded(reason: &str) -> bool {
    let mut attempts = cairn_writes::Attempts::default();
    attempts.note_error("UNAVAILABLE", reason, false);
    attempts.may_be_recorded()
}

/// An id of 64 hex digits; `what` names it.
fn id(what: &str, text: &str) -> Result<Hash, JsError> {
    let bytes = hex::decode(text.trim()).ok();
    let hash = bytes.and_then(|bytes| Hash::from_slice(&bytes));
    hash.ok_or_else(|| JsError::new(&format!("{what} must be 64 hex digits")))
}

/// The key with these 32 secret bytes.
fn key(secret: &[u8]) -> Result<SigningKey, JsError> {
    let secret = secret.try_into();
    let secret = secret.map_err(|_| JsError::new("a key must have 32 bytes"))?;
    Ok(SigningKey::from_bytes(secret))
}

/// An error that `checked` in `errors.ts` throws with this class and reason.
fn error_of(class: &str, reason: &str, message: impl Display) -> JsError {
    JsError::new(&format!("[{class} {reason}] {message}"))
}

/// The error for something that is not proven, and may be of a later version.
fn unproven(why: impl Display, is_newer: bool) -> JsError {
    match is_newer {
        true => error_of("InvalidProof", "NEWER_VERSION", why),
        false => JsError::new(&why.to_string()),
    }
}

/// A JSON object; `what` names it.
fn object(what: &str, text: &str) -> Result<Map<String, Value>, JsError> {
    match serde_json::from_str(text) {
        Ok(Value::Object(fields)) => Ok(fields),
        _ => Err(JsError::new(&format!("{what} must be an object"))),
    }
}

/// A message of a node.
struct Answer<M> {
    message: M,
    /// The first field or word in it that this version does not know.
    unknown: Option<String>,
}

impl<M: Message + Default + Described> Answer<M> {
    fn read(json: &str) -> Result<Answer<M>, JsError> {
        let fields = object("the answer", json)?;
        let mut answer = Answer {
            message: M::default(),
            unknown: read::newer(M::schema(), &fields),
        };
        let bytes = read::answer(M::schema(), fields);
        answer.message = M::decode(&bytes.map_err(|why| answer.unproven(why, false))?[..])?;
        Ok(answer)
    }

    /// Reads a response in Protocol Buffers. The fields of bytes share its memory.
    fn decode(bytes: Bytes) -> Result<Answer<M>, JsError> {
        Ok(Answer {
            message: M::decode(bytes)?,
            unknown: None,
        })
    }

    /// The error if the answer does not verify. Without what is unknown, its hashes are other ones.
    fn unproven(&self, why: impl Display, is_newer: bool) -> JsError {
        match &self.unknown {
            Some(unknown) => unproven(format_args!("{unknown} is unknown"), true),
            None => unproven(why, is_newer),
        }
    }
}
