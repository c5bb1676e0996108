//! The next trust file of a gate. `trust.ts` fetches the proofs.

use cairn_json::pass;
use cairn_ledger::verify;
use cairn_ledger::verify::health_codes::trust::{self, STATEMENT_KINDS};
use cairn_ledger::verify::pinned::Pinned;
use cairn_proto::v1;
use serde_json::json;
use wasm_bindgen::prelude::*;

use crate::ledger::Known;
use crate::passes::pass_error;
use crate::{Answer, error_of};

/// A trust file that is being made.
#[wasm_bindgen]
pub struct NextTrust {
    next: trust::NextTrust,
    pinned: Pinned,
    tree_size: u64,
    found: Vec<v1::Entry>,
}

#[wasm_bindgen]
impl NextTrust {
    /// Begins with a node's answer with its newest checkpoint, and the gate's `present` file.
    #[wasm_bindgen(constructor)]
    pub fn new(
        known: &Known,
        answer: &str,
        days: f64,
        present: Option<String>,
    ) -> Result<NextTrust, JsError> {
        let (chain, changes) = (known.pinned.chain(), known.pinned.epochs().changes_after(0));
        let source = pass::export_for(days as u64).map_err(|error| pass_error(&error))?;
        let present = present.map(|file| pass::read_trust(&chain.id, file.as_bytes()));
        let present = present.transpose().map_err(|error| pass_error(&error))?;
        let newest = known.certified(answer)?;
        Ok(NextTrust {
            next: trust::NextTrust::from_nodes(present, source, chain, changes, &newest)?,
            pinned: known.pinned.clone(),
            tree_size: newest.header().tree_size,
            found: Vec::new(),
        })
    }

    /// The request for the leaves of rejections and recognitions, as JSON.
    pub fn search(&self, start: f64) -> String {
        let kinds = STATEMENT_KINDS.map(|kind| kind.short_name().to_lowercase().replace('_', "-"));
        json!({"kinds": kinds, "start_leaf": start as u64, "tree_size": self.tree_size}).to_string()
    }

    /// Verifies and takes entries that a search has found.
    #[wasm_bindgen(js_name = addFound)]
    pub fn add_found(&mut self, entries: &str, proofs: &str) -> Result<(), JsError> {
        let entries = Answer::<v1::BatchGetEntriesResponse>::read(entries)?
            .message
            .entries;
        let proofs = Answer::<v1::BatchGetInclusionProofsResponse>::read(proofs)?.message;
        let checkpoint = self
            .pinned
            .certify(&proofs.checkpoint.unwrap_or_default())?;
        verify::page(&checkpoint, &entries, &proofs.proofs).map_err(|(_, why)| why)?;
        self.found.extend(entries);
        Ok(())
    }

    /// The namespaces and keys that have to be proven, as JSON. `is_searched`: a node has listed all that it has.
    pub fn keys(&mut self, is_searched: bool) -> String {
        if is_searched {
            self.next.add_found(&self.found);
        }
        let keys = self.next.keys().into_iter();
        let keys: Vec<_> = keys
            .map(|it| (it.namespace(), hex::encode(it.key())))
            .collect();
        json!(keys).to_string()
    }

    /// Takes the verified proof file of a key.
    #[wasm_bindgen(js_name = addProof)]
    pub fn add_proof(&mut self, file: &str) -> Result<(), JsError> {
        let file = verify::open_file(&self.pinned.chain().id, file.as_bytes())?;
        Ok(self.next.add_proof(file.map_receipt.unwrap_or_default())?)
    }

    /// The query for the consistency proof, if one is needed.
    #[wasm_bindgen(js_name = consistencyQuery)]
    pub fn consistency_query(&self) -> Option<String> {
        let v1::GetConsistencyProofRequest { old_size, new_size } =
            self.next.consistency_request()?;
        Some(format!("old_size={old_size}&new_size={new_size}"))
    }

    /// Verifies and takes the answer.
    #[wasm_bindgen(js_name = addConsistency)]
    pub fn add_consistency(&mut self, answer: &str) -> Result<(), JsError> {
        let answer = Answer::<v1::GetConsistencyProofResponse>::read(answer)?.message;
        Ok(self
            .next
            .add_consistency(&answer.proof.unwrap_or_default())?)
    }

    /// The file and the notices about it, as JSON.
    pub fn finish(&self) -> Result<String, JsError> {
        let next = self.next.finish_without_evidence();
        let next = next.map_err(|why| {
            error_of("InvalidProof", if why.is_fork() { "FORK" } else { "" }, why)
        })?;
        let notices: Vec<_> = next.notices.iter().map(ToString::to_string).collect();
        let file = next.trust.write();
        Ok(json!({"file": String::from_utf8_lossy(&file), "notices": notices}).to_string())
    }
}
