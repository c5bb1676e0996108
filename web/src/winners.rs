//! Verifies a page of a tier's ranking, or of the order of choice.
//!
//! A node's list proves nothing, and a proof of every rank would be long. The proofs of the first and
//! the last rank of a page show all ranks between them.

use cairn_ledger::apps::lottery::recompute::ranking_leaf;
use cairn_ledger::apps::lottery::rounds;
use cairn_ledger::data::log::{self, TreeHash};
use cairn_ledger::hash::Hash;
use cairn_ledger::verify;
use cairn_proto::v1;
use prost::Message as _;
use wasm_bindgen::prelude::*;

use crate::error::Rejected;
use crate::ledger::Ledger;
use crate::lottery::Lottery;

/// A page of a node's list of results, which is not verified yet.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct ResultsPage {
    /// Serials in order of rank.
    #[wasm_bindgen(readonly)]
    pub serials: Vec<f64>,
    /// For the next request; empty: this is the last page.
    #[wasm_bindgen(readonly)]
    pub more: String,
    first_rank: u64,
}

#[wasm_bindgen]
impl ResultsPage {
    /// Reads a node's answer.
    #[wasm_bindgen(constructor)]
    pub fn new(response: &[u8]) -> Result<ResultsPage, JsError> {
        let response = v1::ListResultsResponse::decode(response).map_err(Rejected::new)?;
        Ok(ResultsPage {
            serials: response
                .serials
                .iter()
                .map(|serial| *serial as f64)
                .collect(),
            more: response.next_page_token,
            first_rank: response.first_rank,
        })
    }
}

#[wasm_bindgen]
impl Ledger {
    /// Checks that the page has exactly the serials of its ranks, from the applicant's proofs of its
    /// first and its last one, which must be winners in this attempt. Returns the first rank, from 0.
    pub fn ranks(
        &self,
        lottery: &Lottery,
        tier: u32,
        page: &ResultsPage,
        first: &[u8],
        last: &[u8],
    ) -> Result<f64, JsError> {
        self.check_ranks(lottery, tier, page, [first, last])?;
        Ok(page.first_rank as f64)
    }
}

impl Ledger {
    fn check_ranks(
        &self,
        lottery: &Lottery,
        tier: u32,
        page: &ResultsPage,
        ends: [&[u8]; 2],
    ) -> Result<(), Rejected> {
        let [first, last] = ends.map(|response| self.ranked(lottery, tier, response));
        let (first, last) = (first?, last?);
        if first.root != last.root || first.rank != page.first_rank {
            return Err(Rejected::new("the proofs are of other ranks than the list"));
        }
        let leaves = page
            .serials
            .iter()
            .map(|serial| ranking_leaf(*serial as u64));
        let leaves: Vec<Hash> = leaves.collect();
        TreeHash::Blake3
            .verify_between(
                &leaves,
                first.rank,
                first.entrants,
                [&first.path, &last.path],
                &first.root,
            )
            .map_err(Rejected::new)
    }

    /// The verified rank of one applicant.
    fn ranked(&self, lottery: &Lottery, tier: u32, response: &[u8]) -> Result<Ranked, Rejected> {
        let response = v1::GetApplicantProofResponse::decode(response).map_err(Rejected::new)?;
        let mut proof = response.proof.unwrap_or_default();
        let checkpoint = proof.checkpoint.as_ref();
        self.pinned.complete(&mut proof.epoch_changes, checkpoint);
        let (checked, _) = verify::applicant(&self.chain, &proof, None).map_err(Rejected::new)?;
        if proof.lottery_id != lottery.id.as_bytes().as_slice() {
            return Err(Rejected::new("the node proved another lottery"));
        }
        // A node that is behind still proves the winners of an attempt that was voided.
        if checked.lottery.attempt != lottery.state.attempt {
            return Err(Rejected::new("the node proved another attempt"));
        }
        let result = usize::try_from(tier).ok();
        let result = result.and_then(|tier| checked.lottery.results.get(tier));
        let result = result.ok_or_else(|| Rejected::new("the lottery is not drawn yet"))?;
        let root = Hash::from_slice(&result.ranking_root);
        let order = checked.lottery.rules.as_ref().and_then(rounds::choice_tier);
        let (rank, inclusion) = if order == Some(tier) {
            (checked.choice_rank, proof.choice_inclusion)
        } else {
            // The proof has the rank in the last tier that the row entered.
            let is_last = checked.tiers.last() == Some(&tier);
            (is_last.then_some(proof.rank), proof.ranking_inclusion)
        };
        let path = inclusion.unwrap_or_default().path;
        Ok(Ranked {
            rank: rank.ok_or_else(|| Rejected::new("the node proved a row of another tier"))?,
            entrants: result.entrants,
            root: root.ok_or_else(|| Rejected::new("the ranking has no root"))?,
            path: log::read_path(&path).map_err(Rejected::new)?,
        })
    }
}

struct Ranked {
    rank: u64,
    entrants: u64,
    root: Hash,
    path: Vec<Hash>,
}
