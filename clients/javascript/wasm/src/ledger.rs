//! A ledger as clients know it: its genesis, and the members that follow from it.

use std::sync::Arc;

use cairn_json::{proof, read, words};
use cairn_ledger::chain::Chain;
use cairn_ledger::entry::{self, Draft, again};
use cairn_ledger::kinds::chosen_visibility;
use cairn_ledger::pinned::Pinned;
use cairn_ledger::verify;
use cairn_proto::v1;
use serde_json::Value;
use wasm_bindgen::prelude::*;

use crate::offline::draft;
use crate::{id, key, message};

/// A ledger that is pinned.
#[wasm_bindgen]
pub struct Known(Pinned);

/// An entry that is to be signed.
#[wasm_bindgen]
pub struct Wanted {
    draft: Draft,
    lifetime_ms: u64,
    author: ed25519_dalek::SigningKey,
    approvers: Vec<ed25519_dalek::SigningKey>,
}

#[wasm_bindgen]
impl Known {
    /// From a node's answer with the genesis, which must be that of `chain_id`.
    #[wasm_bindgen(constructor)]
    pub fn new(answer: &str, chain_id: &str) -> Result<Known, JsError> {
        let pinned = id("the chain id", chain_id)?;
        let answer: v1::GetGenesisResponse = message(answer)?;
        let chain = Chain::from_bytes(&answer.genesis)?;
        if chain.id != pinned {
            let found = chain.id;
            let message = format!("the node serves the ledger {found}, but you pinned {pinned}");
            return Err(JsError::new(&message));
        }
        Ok(Known(Pinned::new(Arc::new(chain))))
    }

    /// The ledger's name.
    #[wasm_bindgen(getter)]
    pub fn name(&self) -> String {
        self.0.chain().genesis.name.clone()
    }

    /// The newest epoch of members that is known.
    #[wasm_bindgen(getter)]
    pub fn epoch(&self) -> f64 {
        self.0.epochs().newest().epoch as f64
    }

    /// Verifies and adds the membership changes in a node's answer. Returns whether any was new.
    pub fn learn(&mut self, answer: &str) -> Result<bool, JsError> {
        Ok(self.0.learn(&message(answer)?)?)
    }

    /// The number of entries under the certificate in a node's answer.
    pub fn size(&self, answer: &str) -> Result<f64, JsError> {
        let answer: v1::GetCheckpointResponse = message(answer)?;
        let checkpoint = self.0.certify(&answer.checkpoint.unwrap_or_default())?;
        Ok(checkpoint.header().tree_size as f64)
    }

    /// Verifies the entries of a listing that begins at `start`, with the inclusion proofs of the same leaves.
    /// Returns a list as JSON.
    pub fn entries(&self, start: f64, listing: &str, proofs: &str) -> Result<String, JsError> {
        let listing: v1::ListEntriesResponse = message(listing)?;
        let proofs: v1::BatchGetInclusionProofsResponse = message(proofs)?;
        for (leaf, entry) in (start as u64..).zip(&listing.entries) {
            if entry.leaf_index != leaf {
                return Err(JsError::new(&format!(
                    "the node sent another entry than leaf {leaf}"
                )));
            }
        }
        let checkpoint = self.0.certify(&proofs.checkpoint.unwrap_or_default())?;
        let verified = verify::page(&checkpoint, &listing.entries, &proofs.proofs);
        let verified = verified
            .map_err(|(leaf, why)| JsError::new(&format!("leaf {leaf} is not proven: {why}")))?;
        let shown = listing.entries.iter().zip(&verified);
        let shown = shown.map(|(entry, verified)| proof::listed(entry, verified));
        Ok(Value::Array(shown.collect()).to_string())
    }

    /// Prepares an entry of this kind, with its fields as JSON. `approvers` are the secrets of those who
    /// approve it, one after the other. Without `public`, the kind decides who may read the body.
    pub fn want(
        &self,
        kind: &str,
        fields: &str,
        public: Option<bool>,
        now_ms: f64,
        author: &[u8],
        approvers: &[u8],
    ) -> Result<Wanted, JsError> {
        let kind = words::parse_kind(kind).map_err(|why| JsError::new(&why))?;
        let Value::Object(fields) = serde_json::from_str(fields)? else {
            return Err(JsError::new("the fields must be an object"));
        };
        let body = read::body(kind, fields).map_err(|why| JsError::new(&why))?;
        let body = bytes::Bytes::from(body);
        let lifetime_ms = again::lifetime_ms(self.0.chain());
        let approvers = approvers.chunks(32).map(key);
        Ok(Wanted {
            draft: Draft {
                kind: kind.kind,
                visibility: chosen_visibility(kind.kind, public),
                subject: kind.subject(&body),
                nonce: [0; 16],
                not_after_ms: now_ms as u64 + lifetime_ms,
                body,
            },
            lifetime_ms,
            author: key(author)?,
            approvers: approvers.collect::<Result<_, _>>()?,
        })
    }

    /// Signs the entry with 16 random bytes. Others have time to approve it. Returns a draft file.
    pub fn sign(&self, wanted: &Wanted, random: &[u8]) -> Result<String, JsError> {
        let nonce = random.try_into();
        let nonce = nonce.map_err(|_| JsError::new("16 random bytes are needed"))?;
        let now_ms = wanted.draft.not_after_ms - wanted.lifetime_ms;
        let lifetime_ms = self.0.chain().limits().max_entry_lifetime_ms / 2;
        Ok(self.compose_entry(wanted, nonce, now_ms + lifetime_ms))
    }

    /// Signs the entry so that it is the same one when this is done again within minutes. `step` is 0 for the one of
    /// the minutes before, and 1 for a new one; `attempt` counts equal entries that were rejected. Returns a draft file.
    #[wasm_bindgen(js_name = signAgain)]
    pub fn sign_again(&self, wanted: &Wanted, step: usize, attempt: u32) -> String {
        let nonce = again::nonce(&wanted.draft, &wanted.author, attempt);
        let ends = again::ends(wanted.draft.not_after_ms, wanted.lifetime_ms);
        self.compose_entry(wanted, nonce, ends[step.min(1)])
    }
}

impl Known {
    fn compose_entry(&self, wanted: &Wanted, nonce: [u8; 16], not_after_ms: u64) -> String {
        let changed = Draft {
            nonce,
            not_after_ms,
            ..wanted.draft.clone()
        };
        let approvers: Vec<_> = wanted.approvers.iter().collect();
        let entry = entry::compose(&self.0.chain().id, changed, &wanted.author, &approvers);
        draft(&entry)
    }
}
