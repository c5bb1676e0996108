//! What needs no node: hashes, signed entries as files, and proofs.

use cairn_json::{proof, write};
use cairn_ledger::apps::kv;
use cairn_ledger::apps::lottery::check::Opening;
use cairn_ledger::data::transaction;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::facts::ReadingTime;
use cairn_ledger::{entry, hash};
use cairn_proto::v1::{self, SignaturePurpose};
use wasm_bindgen::prelude::*;

use crate::{id, key, unproven};

/// What a proof file proves, as JSON. With a salt, also that the row of an applicant's proof is that of this
/// identity.
#[wasm_bindgen]
pub fn verify(
    file: &str,
    chain_id: &str,
    salt: &str,
    identity: &str,
    holder_key: &str,
    requested_ms: Option<f64>,
    clock_ms: f64,
) -> Result<String, JsError> {
    let pinned = id("the chain id", chain_id)?;
    let holder_key = hex::decode(holder_key);
    let holder_key = holder_key.map_err(|_| JsError::new("the holder key must be hex digits"))?;
    let salt = match (salt, identity) {
        ("", "") => None,
        _ => Some(id("the salt", salt)?),
    };
    let opening = salt.as_ref().map(|salt| Opening {
        salt: &salt.0,
        identity,
        holder_key: &holder_key,
    });
    let time = ReadingTime::new(requested_ms.map(|ms| ms as u64), clock_ms as u64);
    let proven = proof::verify_at(&pinned, file.as_bytes(), opening.as_ref(), time);
    Ok(proven
        .map_err(|why| unproven(&why, why.is_newer()))?
        .to_string())
}

/// BLAKE3 of a document, as its evidence has it.
#[wasm_bindgen(js_name = hashDocument)]
pub fn hash_document(document: &[u8]) -> String {
    hash::plain(document).to_string()
}

/// The hash of a name in the register of the author with this id.
#[wasm_bindgen(js_name = hashName)]
pub fn hash_name(author: &str, name: &str) -> Result<String, JsError> {
    Ok(kv::name_hash(&id("the author's id", author)?.0, name).to_string())
}

/// The public key of 32 secret bytes, in hex.
#[wasm_bindgen(js_name = publicKey)]
pub fn public_key(secret: &[u8]) -> Result<String, JsError> {
    Ok(hex::encode(key(secret)?.verifying_key().as_bytes()))
}

pub(crate) fn read(draft: &str) -> Result<v1::SignedEntry, JsError> {
    Ok(entry::read_draft(draft.as_bytes())?)
}

pub(crate) fn draft(entry: &v1::SignedEntry) -> String {
    String::from_utf8_lossy(&entry::write_draft(entry)).into_owned()
}

/// The id of the entry in a draft file.
#[wasm_bindgen(js_name = entryId)]
pub fn entry_id(draft: &str) -> Result<String, JsError> {
    Ok(hash::plain(&read(draft)?.envelope).to_string())
}

/// The entry in a draft file, as JSON.
#[wasm_bindgen(js_name = showEntry)]
pub fn show_entry(draft: &str) -> Result<String, JsError> {
    let entry = canonical::encode(&read(draft)?);
    Ok(write::draft(&entry).unwrap_or_default().to_string())
}

/// The draft file with one more approval.
#[wasm_bindgen]
pub fn approve(file: &str, chain_id: &str, secret: &[u8]) -> Result<String, JsError> {
    let mut entry = read(file)?;
    let pinned = id("the chain id", chain_id)?;
    check_draft(&pinned, &entry)?;
    let key = key(secret)?;
    let signature = entry::sign(&key, &pinned, SignaturePurpose::Approval, &entry.envelope);
    add_signature(&mut entry, signature);
    Ok(draft(&entry))
}

/// Checks that a draft is for this ledger, and has the body and the values that were signed.
pub(crate) fn check_draft(pinned: &Hash, entry: &v1::SignedEntry) -> Result<(), JsError> {
    let envelope: v1::Envelope = canonical::decode(&entry.envelope)?;
    if envelope.chain_id != pinned.to_bytes() {
        return Err(JsError::new(
            "this draft is for another ledger; nothing was signed",
        ));
    }
    if envelope.body_hash != hash::plain(&entry.body).to_bytes() {
        return Err(JsError::new(
            "the draft's body is not the one that was signed",
        ));
    }
    let has_values = transaction::check(&envelope, &entry.body, &entry.values);
    has_values.map_err(|why| JsError::new(&format!("the draft is damaged: {why}")))?;
    if envelope.kind() == v1::EntryKind::Transaction {
        kv::check_values(&entry.body, &entry.values).map_err(|rejection| {
            JsError::new(&format!("the draft is invalid: {}", rejection.detail))
        })?;
    }
    Ok(())
}

/// Adds a signature, unless its key has signed already.
pub(crate) fn add_signature(entry: &mut v1::SignedEntry, signature: v1::Signature) {
    let mut signed = entry.signatures.iter();
    if !signed.any(|known| known.public_key == signature.public_key) {
        entry.signatures.push(signature);
    }
    let order = |s: &v1::Signature| (s.public_key.clone(), s.purpose);
    entry.signatures.sort_by_key(order);
}
