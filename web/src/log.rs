//! Verified entries of the log, for auditors.

use bytes::Bytes;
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
    /// Such as "roster chunk".
    #[wasm_bindgen(readonly)]
    pub kind: String,
    /// What it is about: a lottery, an order, a document; may be empty.
    #[wasm_bindgen(readonly)]
    pub subject: String,
    /// The author, by name where the genesis has it.
    #[wasm_bindgen(readonly)]
    pub author: String,
    /// Who approved it.
    #[wasm_bindgen(readonly)]
    pub approvals: Vec<String>,
    /// The length of its body.
    #[wasm_bindgen(readonly)]
    pub bytes: f64,
    /// Whether anybody may read the body.
    #[wasm_bindgen(readonly)]
    pub public: bool,
    /// The certificate under which the entry is proven.
    #[wasm_bindgen(readonly)]
    pub certificate: Certificate,
}

#[wasm_bindgen]
impl Ledger {
    /// The entry at `leaf`, by its receipt.
    pub fn entry(&self, leaf: f64, response: &[u8]) -> Result<Entry, JsError> {
        let entry = verify::receipt(&self.chain, &self.receipt(response)?, None)?;
        if entry.leaf_index != leaf as u64 {
            return Err(Rejected::new("the node proved another entry").into());
        }
        Ok(self.to_entry(&entry))
    }

    /// The file that proves an entry to anybody offline, of its receipt and of the entry as a node gives it: with its
    /// body, where that is public.
    #[wasm_bindgen(js_name = proofFile)]
    pub fn proof_file(&self, receipt: &[u8], entry: &[u8]) -> Result<Vec<u8>, JsError> {
        let receipt = self.receipt(receipt)?;
        let response = v1::GetEntryResponse::decode(entry).map_err(Rejected::new)?;
        let entry = response.entry.unwrap_or_default().entry.unwrap_or_default();
        let body = (!entry.body.is_empty()).then_some(&entry.body[..]);
        verify::receipt(&self.chain, &receipt, body)?;
        let file = verify::entry_file(&self.chain, receipt, entry.body);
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

    fn to_entry(&self, entry: &VerifiedEntry) -> Entry {
        let envelope = &entry.envelope;
        let kind = envelope.kind().as_str_name();
        let kind = kind.strip_prefix("ENTRY_KIND_").unwrap_or(kind);
        let approvals = entry.signers.iter();
        let approvals = approvals.filter(|(_, purpose)| *purpose == SignaturePurpose::Approval);
        Entry {
            leaf: entry.leaf_index as f64,
            id: entry.id.to_string(),
            kind: kind.to_ascii_lowercase().replace('_', " "),
            subject: hex::encode(&envelope.subject),
            author: self.name(&envelope.author),
            approvals: approvals.map(|(key, _)| self.name(key)).collect(),
            bytes: envelope.body_len as f64,
            public: envelope.visibility() == v1::Visibility::Public,
            certificate: Certificate::of(&entry.checkpoint),
        }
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

/// The height of the block in which an entry is, as a node says: where to begin to read.
#[wasm_bindgen(js_name = heightOf)]
pub fn height_of(response: &[u8]) -> Result<f64, JsError> {
    let response = v1::GetEntryResponse::decode(response).map_err(Rejected::new)?;
    Ok(response.entry.unwrap_or_default().height as f64)
}
