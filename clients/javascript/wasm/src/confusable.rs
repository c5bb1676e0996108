//! Verifies the responses with which a writer finds new names that look like existing ones.

use cairn_json::newer;
use cairn_ledger::apps::kv::confusable::Search;
use cairn_ledger::apps::kv::name_hash;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify;
use cairn_proto::v1;
use serde_json::{Value, json};
use wasm_bindgen::prelude::*;

use crate::ledger::Known;
use crate::{Answer, id};

/// A search for the confusable names of one call.
#[wasm_bindgen]
pub struct ConfusableSearch {
    search: Search,
    author: Hash,
    /// The hashes of the names that are being looked up.
    batch: Vec<Hash>,
}

#[wasm_bindgen]
impl ConfusableSearch {
    /// Begins a search. `new_indexes` says which of the names the call would create.
    #[wasm_bindgen(constructor)]
    pub fn new(
        author: &str,
        names: Vec<String>,
        new_indexes: &[u32],
    ) -> Result<ConfusableSearch, JsError> {
        let new = new_indexes.iter().map(|index| *index as usize).collect();
        Ok(ConfusableSearch {
            search: Search::new(names, &new),
            author: id("the author's id", author)?,
            batch: Vec::new(),
        })
    }

    /// The name hashes to look up next. The search is complete if there are none.
    #[wasm_bindgen(js_name = nextBatch)]
    pub fn next_batch(&mut self) -> Vec<String> {
        let names = self.search.next_batch();
        let hashes = names.iter().map(|name| name_hash(&self.author.0, name));
        self.batch = hashes.collect();
        self.batch.iter().map(Hash::to_string).collect()
    }

    /// Verifies a response of `BatchGetValues` for that batch, and takes its result. Returns false if the node's log
    /// has fewer than `min_tree_size` entries.
    pub fn advance(
        &mut self,
        known: &Known,
        response: &str,
        min_tree_size: f64,
    ) -> Result<bool, JsError> {
        let response = Answer::<v1::BatchGetValuesResponse>::read(response)?;
        let page = response.message.page.as_ref();
        let checkpoint = page.and_then(|page| page.checkpoint.clone());
        let checkpoint = known.pinned.certify(&checkpoint.unwrap_or_default());
        let checkpoint =
            checkpoint.map_err(|why| response.unproven(&why, newer::of_certificate(&why)))?;
        if checkpoint.header().tree_size < min_tree_size as u64 {
            return Ok(false);
        }
        let chain = known.pinned.chain();
        let versions = verify::latest_values(chain, &checkpoint, &self.batch, &response.message);
        let versions = versions.map_err(|why| response.unproven(&why, newer::of_proof(&why)))?;
        self.search.advance(versions.iter().map(Option::is_some));
        Ok(true)
    }

    /// A JSON array with the `index`, the `refusal` and the `remark` of each confusable name.
    pub fn refusals(&self) -> String {
        let refusals = self.search.refusals().map(|(index, decision)| {
            json!({ "index": index, "refusal": decision.outcome.refusal(), "remark": decision.remark })
        });
        Value::from_iter(refusals).to_string()
    }
}
