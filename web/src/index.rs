//! Searches in the members' indexes. No root covers an index, so each answer counts only as its signer's word.

use cairn_ledger::apps::kv::recorded;
use cairn_ledger::engine::index::{self, PAGE};
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind};
use prost::Message as _;
use wasm_bindgen::prelude::*;

use crate::error::Rejected;
use crate::ledger::Ledger;
use crate::log::kind_key;
use crate::text::{escape, hash};

/// A search of the log under one certificate.
#[wasm_bindgen]
#[derive(Debug)]
pub struct Search {
    request: v1::ListLeavesRequest,
    log_root: Hash,
}

/// The leaves that one member has named.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Leaves {
    /// The member.
    #[wasm_bindgen(readonly)]
    pub institution: String,
    /// In ascending order.
    #[wasm_bindgen(readonly)]
    pub leaves: Vec<f64>,
    /// The member says that there are no others before this leaf.
    #[wasm_bindgen(readonly)]
    pub until: f64,
}

#[wasm_bindgen]
impl Search {
    /// For the entries of a kind and of a signer, from the leaf `first` on. An empty text means any.
    #[wasm_bindgen(constructor)]
    pub fn new(ledger: &Ledger, kind: &str, signer: &str, first: f64) -> Result<Search, JsError> {
        let newest = ledger
            .newest()
            .ok_or_else(|| Rejected::new("no checkpoint is known"))?;
        // Their numbers have gaps. The table of kinds would bring all rules into the page.
        let kinds = (1..=i32::from(u8::MAX)).filter_map(|number| EntryKind::try_from(number).ok());
        let mut kinds = Vec::from_iter(kinds.filter(|known| kind_key(*known) == kind));
        // Transactions write values under names, too.
        if kinds == [EntryKind::NamedValue] {
            kinds = recorded::kinds_in(newest.header().rules_version).to_vec();
        }
        let signer = (!signer.is_empty())
            .then(|| hash("the office's id", signer))
            .transpose()?;
        Ok(Search {
            request: v1::ListLeavesRequest {
                kinds: kinds.into_iter().map(i32::from).collect(),
                signers: signer.iter().map(|id| id.to_bytes()).collect(),
                start_leaf: first as u64,
                tree_size: newest.header().tree_size,
                ..Default::default()
            },
            log_root: *newest.log_root(),
        })
    }

    /// The request.
    pub fn request(&self) -> Vec<u8> {
        self.request.encode_to_vec()
    }

    /// The answer, if a member has signed it for this search.
    pub fn answer(&self, ledger: &Ledger, response: &[u8]) -> Result<Leaves, JsError> {
        let answer = v1::ListLeavesResponse::decode(response).map_err(Rejected::new)?;
        let (members, leaves) = (ledger.pinned.epochs().newest(), &answer.leaf_indexes);
        let member = index::verify(
            members,
            &ledger.chain.id,
            &self.log_root,
            &self.request,
            &answer,
        );
        let member =
            member.ok_or_else(|| Rejected::new("no member has signed this answer of an index"))?;
        Ok(Leaves {
            institution: escape(&member.institution),
            leaves: leaves.iter().map(|leaf| *leaf as f64).collect(),
            until: leaves
                .get(PAGE - 1)
                .map_or(self.request.tree_size, |last| last + 1) as f64,
        })
    }
}
