//! The WebAssembly part of the JavaScript package `cairn-ledger`: signs entries, and verifies what nodes
//! answer.
//!
//! Everything comes and goes as JSON text, as nodes send it over HTTP. The types that people use, and
//! all calls to nodes, are in `clients/javascript/src`.
//!
//! - `ledger`: signing and verifying for one ledger, from its genesis and members.
//! - `offline`: hashes, signed entries as files, and proofs.

mod ledger;
mod offline;

use cairn_ledger::hash::Hash;
use cairn_proto::schema::Described;
use ed25519_dalek::SigningKey;
use prost::Message;
use serde_json::Value;
use wasm_bindgen::JsError;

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

/// A message of a node, from its JSON.
fn message<M: Message + Default + Described>(text: &str) -> Result<M, JsError> {
    let Value::Object(fields) = serde_json::from_str(text)? else {
        return Err(JsError::new("the answer is no JSON object"));
    };
    let bytes = cairn_json::read::answer(M::schema(), fields);
    Ok(M::decode(&bytes.map_err(|why| JsError::new(&why))?[..])?)
}
