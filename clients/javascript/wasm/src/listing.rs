//! Verifies the responses from which an author's present values are listed.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use cairn_json::kv::{ListedValue, ListingSummary};
use cairn_ledger::apps::kv::recorded;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::engine::index::names;
use cairn_ledger::verify::facts::{Listing, RestsOn};
use cairn_proto::v1;
use serde_json::{Value, json};
use wasm_bindgen::prelude::*;

use crate::latest::LatestValues;
use crate::ledger::Known;
use crate::log::LogPage;
use crate::{Answer, id, indexes};

/// A listing that is being made.
#[wasm_bindgen]
pub struct NextListing {
    listing: Listing,
    /// The proven author of each key.
    owners: BTreeMap<Bytes, Bytes>,
    /// The search ends with its log.
    checkpoint: CertifiedCheckpoint,
}

#[wasm_bindgen]
impl NextListing {
    /// Begins with the checkpoint of the `first` read, and the proof file of the record of the author with this id.
    #[wasm_bindgen(constructor)]
    pub fn new(
        known: &Known,
        first: &LatestValues,
        author: &str,
        record: &str,
        prefix: &str,
    ) -> Result<NextListing, JsError> {
        let author = id("the author's id", author)?.to_bytes();
        let record = known.author_record(record)?;
        let mut listing = Listing::new(author, record, prefix);
        let checkpoint = first.checkpoint.clone();
        listing.latest_as_of_ms = checkpoint.latest_as_of_ms();
        Ok(NextListing {
            listing,
            owners: BTreeMap::new(),
            checkpoint,
        })
    }

    /// The size of the log at which all values are read, if the edition has transactions.
    #[wasm_bindgen(getter, js_name = snapshotSize)]
    pub fn snapshot_size(&self) -> Option<f64> {
        Listing::snapshot_size(&self.checkpoint).map(|size| size as f64)
    }

    /// The number of institutions whose indexes have to respond.
    #[wasm_bindgen(js_name = requiredIndexes)]
    pub fn required_indexes(&self, known: &Known, trust_one_index: bool) -> Result<usize, JsError> {
        indexes::required(known, Some(&self.checkpoint), trust_one_index)
    }

    /// The institution that has signed this response of `ListNames` from the leaf `start` on.
    pub fn institution(
        &self,
        known: &Known,
        start: f64,
        response: &str,
    ) -> Result<String, JsError> {
        let header = self.checkpoint.header();
        let response = Answer::read(response)?;
        let request = v1::ListNamesRequest {
            author: self.listing.author.clone(),
            start_leaf: start as u64,
            tree_size: header.tree_size,
        };
        let chain_id = &known.pinned.chain().id;
        let root = self.checkpoint.log_root();
        let members = known.pinned.epochs().set(header.epoch);
        let member = members.and_then(|members| {
            names::verify(members, chain_id, root, &request, &response.message)
        });
        let unsigned =
            || response.unproven("no member has signed the response of the index", false);
        Ok(member.ok_or_else(unsigned)?.institution.clone())
    }

    /// Notes the different institutions whose responses were united for one page of names.
    #[wasm_bindgen(js_name = restsOn)]
    pub fn rests_on(&mut self, institutions: Vec<String>) {
        let listing = &mut self.listing;
        listing.rests_on = (listing.rests_on).max(RestsOn::from_indexes(institutions.len()));
        listing.indexes.extend(institutions);
        listing.indexes.sort_unstable();
        listing.indexes.dedup();
    }

    /// Takes the proven name of the author's approver.
    #[wasm_bindgen(js_name = nameApprover)]
    pub fn name_approver(&mut self, name: String) {
        if let Some(approver) = &mut self.listing.approver {
            approver.name = name;
        }
    }

    /// Takes the proven id of a key's author.
    #[wasm_bindgen(js_name = addOwner)]
    pub fn add_owner(&mut self, key: &str, author: &str) -> Result<(), JsError> {
        let author = id("the author's id", author)?.to_bytes();
        self.owners.insert(id("a key", key)?.to_bytes(), author);
        Ok(())
    }

    /// Adds those versions that are the author's. An index may list the names of any author.
    pub fn add(&mut self, latest: LatestValues) -> Result<(), JsError> {
        let listing = &mut self.listing;
        listing.latest_as_of_ms =
            (listing.latest_as_of_ms).min(latest.checkpoint.latest_as_of_ms());
        for version in latest.versions.into_iter().flatten() {
            if listing.is_own(&version, &self.owners)? {
                listing.add(version);
            }
        }
        Ok(())
    }

    /// The listing without its values, as JSON.
    pub fn summary(&self) -> String {
        cairn_json::write::text(&ListingSummary::of(&self.listing))
    }

    /// Removes the first `count` values, and returns them as JSON. All at once would need much more memory.
    #[wasm_bindgen(js_name = takeValues)]
    pub fn take_values(&mut self, count: usize) -> String {
        let values = std::iter::from_fn(|| self.listing.values.pop_first()).take(count);
        let values = values.map(|(name, latest)| ListedValue::of(name, &latest));
        cairn_json::write::text(&Vec::from_iter(values))
    }
}

#[wasm_bindgen]
impl LatestValues {
    /// The different keys that have signed or approved the versions.
    pub fn signers(&self) -> Vec<String> {
        let versions = self.versions.iter().flatten();
        let keys =
            versions.flat_map(|version| version.approved_by.iter().chain([&version.signed_by]));
        BTreeSet::from_iter(keys)
            .into_iter()
            .map(hex::encode)
            .collect()
    }
}

#[wasm_bindgen]
impl LogPage {
    /// A JSON array with the author's key and the name hashes of each entry that writes to a register.
    #[wasm_bindgen(js_name = writtenNames)]
    pub fn written_names(&self) -> String {
        let entries = self.entries.iter().zip(&self.verified);
        let written = entries.filter_map(|(listed, verified)| {
            let writes = recorded::writes(&verified.envelope, &listed.entry.as_ref()?.body, &[])?;
            let hashes = Vec::from_iter(writes.iter().map(|write| write.name_hash.to_string()));
            (!hashes.is_empty()).then(|| json!([hex::encode(&verified.envelope.author), hashes]))
        });
        Value::from_iter(written).to_string()
    }
}
