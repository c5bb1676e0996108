//! The verified latest versions of many names, from which values are put and listed.

use bytes::Bytes;
use cairn_json::newer;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::engine::own_values;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::{self, Version};
use cairn_proto::v1;
use prost::Message as _;
use wasm_bindgen::prelude::*;

use crate::Answer;
use crate::kv::read_bodies;
use crate::ledger::Known;

/// The latest versions of the first names of a request, under one certificate.
#[wasm_bindgen]
pub struct LatestValues {
    pub(crate) versions: Vec<Option<Version>>,
    pub(crate) checkpoint: CertifiedCheckpoint,
}

#[wasm_bindgen]
impl LatestValues {
    /// Verifies a response of `BatchGetValues`, with the author's own restricted `bodies`. The response is either JSON
    /// in `response`, or Protocol Buffers in `message`. `name_hashes` is the concatenated hex digits.
    #[wasm_bindgen(constructor)]
    pub fn new(
        known: &Known,
        name_hashes: &str,
        at_tree_size: Option<f64>,
        response: &str,
        message: Option<Vec<u8>>,
        bodies: &str,
    ) -> Result<LatestValues, JsError> {
        let names = read_hashes(name_hashes)?;
        let mut response: Answer<v1::BatchGetValuesResponse> = match message {
            Some(message) => Answer::decode(Bytes::from(message))?,
            None => Answer::read(response)?,
        };
        let page = response.message.page.get_or_insert_default();
        own_values::add(page, &read_bodies(bodies)?);
        let checkpoint = page.checkpoint.clone().unwrap_or_default();
        let checkpoint = known.pinned.certify(&checkpoint);
        let checkpoint =
            checkpoint.map_err(|why| response.unproven(&why, newer::of_certificate(&why)))?;
        let chain = known.pinned.chain();
        let at_tree_size = at_tree_size.map(|size| size as u64);
        let versions =
            verify::latest_values(chain, &checkpoint, &names, at_tree_size, &response.message);
        let versions = versions.map_err(|why| response.unproven(&why, newer::of_proof(&why)))?;
        Ok(LatestValues {
            versions,
            checkpoint,
        })
    }

    /// The number of names that the response covers.
    #[wasm_bindgen(getter)]
    pub fn count(&self) -> usize {
        self.versions.len()
    }

    /// The size of the certified log.
    #[wasm_bindgen(getter, js_name = treeSize)]
    pub fn tree_size(&self) -> f64 {
        self.checkpoint.header().tree_size as f64
    }

    /// The edition of the certified block.
    #[wasm_bindgen(getter)]
    pub fn edition(&self) -> u32 {
        self.checkpoint.header().rules_version
    }

    /// Until when nothing newer was known.
    #[wasm_bindgen(getter, js_name = latestAsOfMs)]
    pub fn latest_as_of_ms(&self) -> f64 {
        self.checkpoint.latest_as_of_ms() as f64
    }

    /// Whether a restricted value is missing, and not erased.
    #[wasm_bindgen(getter, js_name = hasWithheld)]
    pub fn has_withheld(&self) -> bool {
        let mut versions = self.versions.iter().flatten();
        versions.any(|version| version.content.is_withheld())
    }
}

/// The request of `BatchGetValues` as Protocol Buffers. `name_hashes` is the concatenated hex digits.
#[wasm_bindgen(js_name = valuesRequest)]
pub fn values_request(
    name_hashes: &str,
    at_tree_size: f64,
    min_tree_size: f64,
    local: bool,
) -> Result<Vec<u8>, JsError> {
    let names = read_hashes(name_hashes)?.into_iter();
    let request = v1::BatchGetValuesRequest {
        name_hashes: names.map(Hash::to_bytes).collect(),
        min_tree_size: min_tree_size as u64,
        at_tree_size: at_tree_size as u64,
        local,
    };
    Ok(request.encode_to_vec())
}

/// Hashes are passed in one string, because each string is a call from WebAssembly to JavaScript.
fn read_hashes(digits: &str) -> Result<Vec<Hash>, JsError> {
    let bytes = hex::decode(digits)?;
    match bytes.as_chunks::<32>() {
        (hashes, []) => Ok(hashes.iter().copied().map(Hash).collect()),
        _ => Err(JsError::new("a name's hash must be 64 hex digits")),
    }
}
