//! Finds the new names of a call that look like existing ones.

use std::collections::BTreeSet;

use cairn_ledger::apps::kv::confusable::Search;
use cairn_ledger::apps::kv::name_hash;
use cairn_ledger::hash::Hash;
use serde_json::{Value, json};
use wasm_bindgen::prelude::*;

use crate::latest::LatestValues;

/// A search for the confusable names of one call.
#[wasm_bindgen]
pub struct ConfusableSearch {
    search: Search,
    author: Hash,
}

impl ConfusableSearch {
    /// `new` has the indexes of the names that the call would create.
    pub(crate) fn new(author: Hash, names: Vec<String>, new: &BTreeSet<usize>) -> Self {
        let search = Search::new(names, new);
        ConfusableSearch { search, author }
    }
}

#[wasm_bindgen]
impl ConfusableSearch {
    /// The name hashes to look up next. The search is complete if there are none.
    #[wasm_bindgen(js_name = nextBatch)]
    pub fn next_batch(&mut self) -> Vec<String> {
        let names = self.search.next_batch();
        let hash = |name: &String| name_hash(&self.author.0, name).to_string();
        names.iter().map(hash).collect()
    }

    /// Takes the result of that lookup.
    pub fn advance(&mut self, latest: LatestValues) {
        self.search
            .advance(latest.versions.iter().map(Option::is_some));
    }

    /// A JSON array with the `index` and the `remark` of each confusable name.
    pub fn refusals(&self) -> String {
        let refusals = self.search.refusals();
        let refusals =
            refusals.map(|(index, decision)| json!({ "index": index, "remark": decision.remark }));
        Value::from_iter(refusals).to_string()
    }
}
