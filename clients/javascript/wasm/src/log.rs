//! Verified pages of the log.

use cairn_json::log::{self, LogReader};
use cairn_json::newer;
use cairn_ledger::verify::{self, VerifiedEntry};
use cairn_proto::v1;
use serde_json::json;
use wasm_bindgen::prelude::*;

use crate::Answer;
use crate::ledger::Known;

/// Entries with their bodies, which are proven to be in the log.
#[wasm_bindgen]
pub struct LogPage {
    pub(crate) entries: Vec<v1::Entry>,
    pub(crate) verified: Vec<VerifiedEntry>,
}

#[wasm_bindgen]
impl LogPage {
    /// Verifies the entries of a listing that must have these `leaves`, with their inclusion proofs.
    #[wasm_bindgen(constructor)]
    pub fn new(
        known: &Known,
        leaves: &[f64],
        listing: &str,
        proofs: &str,
    ) -> Result<LogPage, JsError> {
        let answer = Answer::<v1::ListEntriesResponse>::read(listing)?;
        let proven = Answer::<v1::BatchGetInclusionProofsResponse>::read(proofs)?;
        let entries = &answer.message.entries;
        let sent = entries.iter().map(|entry| entry.leaf_index as f64);
        if !sent.eq(leaves.iter().copied()) {
            let first = leaves.first().unwrap_or(&0.0);
            return Err(JsError::new(&format!(
                "the node sent other entries than those from leaf {first} on"
            )));
        }
        let checkpoint = proven.message.checkpoint.clone().unwrap_or_default();
        let checkpoint = known.pinned.certify(&checkpoint);
        let checkpoint =
            checkpoint.map_err(|why| proven.unproven(&why, newer::of_certificate(&why)))?;
        let verified = verify::page(&checkpoint, entries, &proven.message.proofs);
        let verified = verified.map_err(|(leaf, why)| {
            answer.unproven(
                format_args!("leaf {leaf} is not proven: {why}"),
                newer::of_proof(&why),
            )
        })?;
        if let Some(leaf) = log::lacks_writes(entries, &verified) {
            let message = format!("the node omitted the public body at leaf {leaf}");
            return Err(JsError::new(&message));
        }
        Ok(LogPage {
            entries: answer.message.entries,
            verified,
        })
    }

    /// The number of entries.
    #[wasm_bindgen(getter)]
    pub fn count(&self) -> usize {
        self.entries.len()
    }

    /// The size of the certified log under which they are proven.
    #[wasm_bindgen(getter, js_name = treeSize)]
    pub fn tree_size(&self) -> f64 {
        let first = self.verified.first();
        first.map_or(0, |entry| entry.checkpoint.header().tree_size) as f64
    }
}

/// Shows the pages of one reader of the log, and remembers the author of each key.
#[wasm_bindgen]
#[derive(Default)]
pub struct PageReader(LogReader);

#[wasm_bindgen]
impl PageReader {
    /// A reader that knows no key.
    #[wasm_bindgen(constructor)]
    pub fn new() -> PageReader {
        PageReader::default()
    }

    /// A JSON object with the `entries`, or with the `keys` of the map that have to be proven first.
    pub fn show(&mut self, page: &LogPage) -> String {
        match self.0.show(&page.entries, &page.verified, true) {
            Ok(entries) => {
                self.0.next_page();
                format!("{{\"entries\":{}}}", cairn_json::write::text(&entries))
            }
            Err(keys) => {
                let keys = keys
                    .iter()
                    .map(|(namespace, key)| (namespace, hex::encode(key)));
                json!({ "keys": Vec::from_iter(keys) }).to_string()
            }
        }
    }

    /// Takes the proof file of such a key.
    #[wasm_bindgen(js_name = addProof)]
    pub fn add_proof(&mut self, known: &Known, file: &str) -> Result<(), JsError> {
        self.0.add(known.map_value(file)?);
        Ok(())
    }
}
