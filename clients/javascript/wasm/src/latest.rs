//! The verified latest versions of many names, from which values are put and listed.

use cairn_json::newer;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::engine::own_values;
use cairn_ledger::verify::{self, Content, Version};
use cairn_proto::v1;
use wasm_bindgen::prelude::*;

use crate::kv::read_bodies;
use crate::ledger::Known;
use crate::{Answer, id};

/// The latest versions of the first names of a request, under one certificate.
#[wasm_bindgen]
pub struct LatestValues {
    pub(crate) versions: Vec<Option<Version>>,
    pub(crate) checkpoint: CertifiedCheckpoint,
}

#[wasm_bindgen]
impl LatestValues {
    /// Verifies a response of `BatchGetValues`, with the author's own restricted `bodies`.
    #[wasm_bindgen(constructor)]
    pub fn new(
        known: &Known,
        name_hashes: Vec<String>,
        at_tree_size: Option<f64>,
        response: &str,
        bodies: &str,
    ) -> Result<LatestValues, JsError> {
        let names = name_hashes.iter().map(|name| id("a name's hash", name));
        let names = names.collect::<Result<Vec<_>, _>>()?;
        let mut response = Answer::<v1::BatchGetValuesResponse>::read(response)?;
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
        versions.any(|version| version.content == Content::Withheld)
    }
}
