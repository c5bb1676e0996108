//! Verifies the answers from which an author's present values are listed.

use cairn_json::newer;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::engine::{index, own_values};
use cairn_ledger::verify;
use cairn_ledger::verify::facts::{Listing, RestsOn};
use cairn_proto::v1::{self, EntryKind};
use wasm_bindgen::prelude::*;

use crate::kv::read_bodies;
use crate::ledger::Known;
use crate::{Answer, id};

/// A listing that is being made.
#[wasm_bindgen]
pub struct NextListing {
    listing: Listing,
    /// The search ends with its log.
    checkpoint: CertifiedCheckpoint,
}

#[wasm_bindgen]
impl NextListing {
    /// Begins with the answer of `GetCheckpoint`, and the proven record of the author with this id.
    #[wasm_bindgen(constructor)]
    pub fn new(
        known: &Known,
        checkpoint: &str,
        author: &str,
        record: &str,
        prefix: &str,
    ) -> Result<NextListing, JsError> {
        let author = id("the author's id", author)?.to_bytes();
        let mut listing = Listing::new(author, Answer::read(record)?.message, prefix);
        let checkpoint = known.certified(checkpoint)?;
        listing.latest_as_of_ms = checkpoint.latest_as_of_ms();
        listing.rests_on = RestsOn::TwoIndexes;
        Ok(NextListing {
            listing,
            checkpoint,
        })
    }

    /// The institution that has signed this answer of `ListLeaves` from the leaf `start` on.
    pub fn institution(&self, known: &Known, start: f64, answer: &str) -> Result<String, JsError> {
        let (header, answer) = (self.checkpoint.header(), Answer::read(answer)?);
        let request = v1::ListLeavesRequest {
            kinds: vec![EntryKind::NamedValue.into()],
            signers: vec![self.listing.author.clone()],
            start_leaf: start as u64,
            tree_size: header.tree_size,
            ..Default::default()
        };
        let (chain_id, root) = (&known.pinned.chain().id, self.checkpoint.log_root());
        let members = known.pinned.epochs().set(header.epoch);
        let member = members
            .and_then(|members| index::verify(members, chain_id, root, &request, &answer.message));
        let unsigned = || answer.unproven("no member has signed the answer of the index", false);
        Ok(member.ok_or_else(unsigned)?.institution.clone())
    }

    /// Notes the different institutions whose answers were united for one page of leaves.
    #[wasm_bindgen(js_name = restsOn)]
    pub fn rests_on(&mut self, institutions: Vec<String>) {
        let listing = &mut self.listing;
        if institutions.len() < 2 {
            listing.rests_on = RestsOn::OneIndex;
        }
        listing.indexes.extend(institutions);
        listing.indexes.sort_unstable();
        listing.indexes.dedup();
    }

    /// Verifies an answer of `BatchGetValues` with these further `bodies`, and adds its values. Returns for how many
    /// names it is, or 0 if the node is behind.
    pub fn add(
        &mut self,
        known: &Known,
        name_hashes: Vec<String>,
        answer: &str,
        bodies: &str,
    ) -> Result<usize, JsError> {
        let names = name_hashes.iter().map(|name| id("a name's hash", name));
        let names = names.collect::<Result<Vec<_>, _>>()?;
        let mut answer = Answer::<v1::BatchGetValuesResponse>::read(answer)?;
        let page = answer.message.page.get_or_insert_default();
        let bodies = read_bodies(bodies)?;
        own_values::add(page, &bodies);
        let checkpoint = known
            .pinned
            .certify(&page.checkpoint.clone().unwrap_or_default());
        let checkpoint =
            checkpoint.map_err(|why| answer.unproven(&why, newer::of_certificate(&why)))?;
        if checkpoint.header().tree_size < self.checkpoint.header().tree_size {
            return Ok(0);
        }
        let versions =
            verify::latest_values(known.pinned.chain(), &checkpoint, &names, &answer.message);
        let versions = versions.map_err(|why| answer.unproven(&why, newer::of_proof(&why)))?;
        // An own value that is still withheld was erased after its proof was made.
        let mut found = versions.iter().flatten();
        if !bodies.is_empty() && found.any(|it| it.content == verify::Content::Withheld) {
            return Ok(0);
        }
        let (listing, count) = (&mut self.listing, versions.len());
        listing.latest_as_of_ms = listing.latest_as_of_ms.min(checkpoint.latest_as_of_ms());
        versions
            .into_iter()
            .flatten()
            .for_each(|version| listing.add(version));
        Ok(count)
    }

    /// The listing, as JSON.
    pub fn facts(&self) -> String {
        cairn_json::kv::listing(&self.listing).to_string()
    }
}
