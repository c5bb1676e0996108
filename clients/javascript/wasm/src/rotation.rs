//! Idempotency keys after a change of the author's signing key. `rotation.ts` performs the searches.

use cairn_json::write;
use cairn_proto::schema::Described as _;
use cairn_proto::v1;
use cairn_writes::rotation::{self, Found, Search};
use prost::Message as _;
use serde_json::{Value, json};
use wasm_bindgen::prelude::*;

use crate::id;
use crate::ledger::Wanted;
use crate::log::LogPage;

/// The verified entries that a search has found so far.
#[wasm_bindgen]
#[derive(Default)]
pub struct FoundEntries(pub(crate) Vec<Found>);

#[wasm_bindgen]
impl FoundEntries {
    /// No entries.
    #[wasm_bindgen(constructor)]
    pub fn new() -> FoundEntries {
        FoundEntries::default()
    }

    /// Adds the entries of a page.
    pub fn add(&mut self, page: LogPage) {
        let found = page.verified.into_iter().zip(page.entries);
        self.0.extend(found.map(|(entry, given)| Found {
            entry,
            body: given.entry.unwrap_or_default().body,
        }));
    }
}

/// The search for the rotations of the author with this id, as JSON.
#[wasm_bindgen(js_name = searchForRotations)]
pub fn search_for_rotations(author: &str) -> Result<String, JsError> {
    let search = Search::for_rotations(&id("the author's id", author)?);
    Ok(search_json(&search).to_string())
}

/// The search for entries of earlier keys that may have the wanted content, as JSON, if one is needed.
#[wasm_bindgen(js_name = searchForEqualEntries)]
pub fn search_for_equal_entries(wanted: &Wanted, rotations: &FoundEntries) -> Option<String> {
    let search = Search::for_equal_entries(&wanted.draft, &rotations.0)?;
    Some(search_json(&search).to_string())
}

/// If an earlier key has recorded the wanted content with an idempotency key, the id of that entry and the message for
/// the caller. Otherwise nothing.
#[wasm_bindgen(js_name = findEqualEntry)]
pub fn find_equal_entry(
    wanted: &Wanted,
    author: &str,
    rotations: &FoundEntries,
    found: &FoundEntries,
) -> Result<Vec<String>, JsError> {
    let keys = rotation::keys(&id("the author's id", author)?, &rotations.0);
    let own_key = wanted.author.verifying_key();
    let checked = rotation::check_not_recorded(&wanted.draft, own_key.as_bytes(), &keys, &found.0);
    Ok(match checked {
        Ok(()) => Vec::new(),
        Err((entry_id, message)) => vec![entry_id.to_string(), message],
    })
}

pub(crate) fn search_json(search: &Search) -> Value {
    let request = v1::ListLeavesRequest {
        kinds: vec![search.kind.into()],
        subject: search.subject.clone(),
        ..Default::default()
    };
    let request = write::message(v1::ListLeavesRequest::schema(), &request.encode_to_vec());
    json!({ "request": request, "endLeaf": search.end_leaf as f64 })
}
