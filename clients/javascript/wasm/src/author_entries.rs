//! Joins the responses of `ListAuthorEntries` into one proof file. `author-entries.ts` fetches them.

use cairn_ledger::verify;
use cairn_proto::v1;
use wasm_bindgen::prelude::*;

use crate::ledger::Known;
use crate::{Answer, id};

/// The proof file of the first response, with the pages of the `later` responses. Fails if the file is about another
/// author or period. The proof is not verified here.
#[wasm_bindgen(js_name = authorEntriesFile)]
pub fn author_entries_file(
    known: &Known,
    file: &str,
    later: Vec<String>,
    author: &str,
    from_ms: f64,
    to_ms: f64,
) -> Result<String, JsError> {
    let mut file = known.open(file)?;
    let proof = file.author_entries.get_or_insert_default();
    let is_requested = proof.author == id("the author's id", author)?.0[..]
        && proof.from_ms == from_ms as u64
        && proof.to_ms == to_ms as u64;
    if !is_requested {
        return Err(JsError::new("the node proved another author or period"));
    }
    for response in later {
        let response = Answer::<v1::ListAuthorEntriesResponse>::read(&response)?;
        proof.pages.extend(response.message.pages);
    }
    Ok(String::from_utf8_lossy(&verify::write_file(&file)).into_owned())
}
