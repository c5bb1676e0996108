//! Verified entries of the log, and the hashes of documents.

use bytes::Bytes;
use cairn_ledger::apps::kv::recorded::{self, RecordedWrite};
use cairn_ledger::data::transaction;
use cairn_ledger::encoding::canonical;
use cairn_ledger::verify::facts::{ValueStatus, not_shown};
use cairn_ledger::verify::{self, VerifiedEntry};
use cairn_proto::v1::{self, SignaturePurpose};
use prost::Message as _;
use wasm_bindgen::prelude::*;

use crate::certificate::Certificate;
use crate::error::Rejected;
use crate::ledger::Ledger;
use crate::text::escape;

/// An entry that is proven to be in the log.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Entry {
    /// Its place in the log.
    #[wasm_bindgen(readonly)]
    pub leaf: f64,
    /// BLAKE3 of what was signed.
    #[wasm_bindgen(readonly)]
    pub id: String,
    /// Such as "roster-chunk".
    #[wasm_bindgen(readonly)]
    pub kind: String,
    /// What it is about: a lottery, an order, a document; may be empty.
    #[wasm_bindgen(readonly)]
    pub subject: String,
    /// The keys that signed it: the author's, and then those of all who approved it.
    #[wasm_bindgen(readonly)]
    pub signers: Vec<String>,
    /// The length of its body.
    #[wasm_bindgen(readonly)]
    pub bytes: f64,
    /// Whether anybody may read the body. That of a transaction is public, even if its values are not.
    #[wasm_bindgen(readonly)]
    pub public: bool,
    /// The verified body, if it was presented.
    #[wasm_bindgen(readonly)]
    pub body: Option<Vec<u8>>,
    /// By when it existed, by the members' clocks. The time of its block is only the leader's claim.
    #[wasm_bindgen(readonly, js_name = recordedByMs)]
    pub recorded_by_ms: f64,
    /// If it puts a value under a name: the key of that value's standing by this proof alone.
    #[wasm_bindgen(readonly, js_name = valueStanding)]
    pub value_standing: Option<String>,
    /// What it writes to its author's register. None: it is a transaction without its body.
    #[wasm_bindgen(readonly)]
    pub writes: Option<Vec<Write>>,
    /// The keys of what the proof does not show.
    #[wasm_bindgen(readonly, js_name = notShown)]
    pub not_shown: Vec<String>,
    /// The certificate under which the entry is proven.
    #[wasm_bindgen(readonly)]
    pub certificate: Certificate,
}

/// One verified write to a register.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Write {
    /// The hash of the author's id and the name.
    #[wasm_bindgen(readonly, js_name = nameHash)]
    pub name_hash: String,
    /// The version, if it is known.
    #[wasm_bindgen(readonly)]
    pub version: Option<f64>,
    /// Whether anybody may read the name and the value.
    #[wasm_bindgen(readonly, js_name = isPublic)]
    pub is_public: bool,
    /// The exact name, which is not escaped, if it was presented.
    #[wasm_bindgen(readonly)]
    pub name: Option<String>,
    /// The value, if it was presented. A deletion has none.
    #[wasm_bindgen(readonly)]
    pub value: Option<Vec<u8>>,
    /// Whether the write deletes the name.
    #[wasm_bindgen(readonly, js_name = isDeletion)]
    pub is_deletion: bool,
    /// The reason for a deletion, which is not escaped and may be empty, if it was presented.
    #[wasm_bindgen(readonly)]
    pub reason: Option<String>,
}

impl From<RecordedWrite> for Write {
    fn from(write: RecordedWrite) -> Write {
        let (name, value, reason) = match write.content {
            Some(named) if write.is_deletion => (Some(named.name), None, Some(named.reason)),
            Some(named) => (Some(named.name), Some(named.value.to_vec()), None),
            None => (None, None, None),
        };
        Write {
            name_hash: write.name_hash.to_string(),
            version: write.version.map(|version| version as f64),
            is_public: write.is_public,
            name,
            value,
            is_deletion: write.is_deletion,
            reason,
        }
    }
}

#[wasm_bindgen]
impl Ledger {
    /// The entry in a node's receipt. `wanted` is the leaf or the id that was asked for.
    pub fn entry(&self, wanted: &str, receipt: &[u8]) -> Result<Entry, JsError> {
        let entry = self.verify_entry(&self.receipt(receipt)?, &[])?;
        if wanted != entry.id && wanted != (entry.leaf as u64).to_string() {
            return Err(Rejected::new("the node proved another entry").into());
        }
        Ok(entry)
    }

    /// The entry of a receipt, with the body and the values in the node's answer to `askEntry`.
    #[wasm_bindgen(js_name = withBody)]
    pub fn with_body(&self, receipt: &[u8], entry: &[u8]) -> Result<Entry, JsError> {
        let response = v1::GetEntryResponse::decode(entry).map_err(Rejected::new)?;
        let signed = response.entry.unwrap_or_default().entry.unwrap_or_default();
        let shown = (!signed.body.is_empty()).then_some(&signed.body[..]);
        let verified = verify::receipt(&self.chain, &self.receipt(receipt)?, shown);
        let verified = verified.map_err(Rejected::new)?;
        transaction::check_served(&verified.envelope, &signed.body, &signed.values)
            .map_err(Rejected::new)?;
        let entry = Entry::of(&verified, &signed.body, &signed.values);
        // Only restricted bodies can be erased.
        if entry.public && entry.body.is_none() {
            return Err(Rejected::new("the node left out a public body").into());
        }
        Ok(entry)
    }

    /// The entry of an order, with its body from the order's state in the map. That is public, also
    /// if the entry is restricted.
    #[wasm_bindgen(js_name = withOrder)]
    pub fn with_order(&self, receipt: &[u8], state: &[u8]) -> Result<Entry, JsError> {
        let state: v1::OrderState = canonical::decode(state)?;
        let body = canonical::encode(&state.order.unwrap_or_default());
        Ok(self.verify_entry(&self.receipt(receipt)?, &body)?)
    }

    /// The file that proves an entry to anybody offline, with its body unless that is empty.
    #[wasm_bindgen(js_name = proofFile)]
    pub fn proof_file(&self, receipt: &[u8], body: Vec<u8>) -> Result<Vec<u8>, JsError> {
        let file = verify::entry_file(&self.chain, self.receipt(receipt)?, body.into());
        Ok(verify::write_file(&file).to_vec())
    }
}

impl Ledger {
    fn receipt(&self, response: &[u8]) -> Result<v1::Receipt, Rejected> {
        let response = v1::GetReceiptResponse::decode(response).map_err(Rejected::new)?;
        let mut receipt = response.receipt.unwrap_or_default();
        let checkpoint = receipt.checkpoint.as_ref();
        self.pinned.complete(&mut receipt.epoch_changes, checkpoint);
        Ok(receipt)
    }

    /// `body` is empty if it is not known.
    pub(crate) fn verify_entry(
        &self,
        receipt: &v1::Receipt,
        body: &[u8],
    ) -> Result<Entry, Rejected> {
        let shown = (!body.is_empty()).then_some(body);
        let entry = verify::receipt(&self.chain, receipt, shown).map_err(Rejected::new)?;
        Ok(Entry::of(&entry, body, &[]))
    }

    /// As the genesis names the author, or the key's first digits.
    pub(crate) fn name(&self, key: &Bytes) -> String {
        let mut authors = self.chain.genesis.authors.iter();
        match authors.find(|author| author.public_key == *key) {
            Some(author) => escape(&author.name),
            None => hex::encode(key.get(..8).unwrap_or(key)),
        }
    }
}

impl Entry {
    fn of(entry: &VerifiedEntry, body: &[u8], values: &[Bytes]) -> Entry {
        let envelope = &entry.envelope;
        let approvals = entry.signers.iter();
        let approvals = approvals.filter(|(_, purpose)| *purpose == SignaturePurpose::Approval);
        let signers = std::iter::once(&envelope.author).chain(approvals.map(|(key, _)| key));
        let has_body = body.len() as u64 == envelope.body_len;
        let limits = not_shown::of_receipt(envelope.kind(), has_body).into_iter();
        let standing = ValueStatus::of(envelope.kind(), entry.leaf_index, None);
        let writes = recorded::writes(envelope, &Bytes::copy_from_slice(body), values);
        Entry {
            leaf: entry.leaf_index as f64,
            id: entry.id.to_string(),
            kind: kind_key(envelope.kind()),
            subject: hex::encode(&envelope.subject),
            signers: signers.map(hex::encode).collect(),
            bytes: envelope.body_len as f64,
            public: envelope.visibility() == v1::Visibility::Public
                || envelope.kind() == v1::EntryKind::Transaction,
            body: has_body.then(|| body.to_vec()),
            recorded_by_ms: entry.checkpoint.certified_by_ms() as f64,
            value_standing: standing.map(|standing| standing.key().to_owned()),
            writes: writes.map(|writes| writes.into_iter().map(Write::from).collect()),
            not_shown: limits.map(|limit| limit.key().to_owned()).collect(),
            certificate: Certificate::of(&entry.checkpoint),
        }
    }
}

/// The name of a kind on the page, such as "roster-chunk".
pub(crate) fn kind_key(kind: v1::EntryKind) -> String {
    kind.short_name().to_ascii_lowercase().replace('_', "-")
}

/// The time of the block in which an entry is, as a node says: where to look for its act.
#[wasm_bindgen(js_name = timeOf)]
pub fn time_of(response: &[u8]) -> Result<f64, JsError> {
    let response = v1::GetEntryResponse::decode(response).map_err(Rejected::new)?;
    Ok(response.entry.unwrap_or_default().timestamp_ms as f64)
}

/// The height of the block in which an entry is, as a node says: where to begin to read.
#[wasm_bindgen(js_name = heightOf)]
pub fn height_of(response: &[u8]) -> Result<f64, JsError> {
    let response = v1::GetEntryResponse::decode(response).map_err(Rejected::new)?;
    Ok(response.entry.unwrap_or_default().height as f64)
}

/// Hashes a document in pieces: a recording can be larger than a phone's memory.
#[wasm_bindgen]
#[derive(Debug, Default)]
pub struct DocumentHash(blake3::Hasher);

#[wasm_bindgen]
impl DocumentHash {
    /// Of no bytes so far.
    #[wasm_bindgen(constructor)]
    pub fn new() -> DocumentHash {
        DocumentHash::default()
    }

    /// Adds the next piece, and returns the hash of all pieces so far.
    pub fn add(&mut self, piece: &[u8]) -> String {
        hex::encode(self.0.update(piece).finalize().as_bytes())
    }
}
