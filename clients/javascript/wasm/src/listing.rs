//! Verifies the responses from which an author's present values are listed.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use cairn_json::kv::{ListedValue, ListingSummary};
use cairn_ledger::apps::kv::{name_hash, recorded};
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::edition::AUTHOR_LOGS;
use cairn_ledger::engine::index::names;
use cairn_ledger::verify::Version;
use cairn_ledger::verify::facts::{Listing, RestsOn};
use cairn_proto::v1;
use serde_json::{Value, json};
use wasm_bindgen::prelude::*;

use crate::latest::LatestValues;
use crate::ledger::Known;
use crate::log::LogPage;
use crate::{Answer, error_of, id, indexes};

/// A listing that is being made.
#[wasm_bindgen]
pub struct NextListing {
    listing: Listing,
    /// The proven author of each key.
    owners: BTreeMap<Bytes, Bytes>,
    /// The search ends with its log.
    checkpoint: CertifiedCheckpoint,
    /// The last name that the index of public names has sent.
    last_public_name: String,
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
            last_public_name: String::new(),
        })
    }

    /// Whether the edition has the authors' logs, which count the names.
    #[wasm_bindgen(getter, js_name = hasAuthorLogs)]
    pub fn has_author_logs(&self) -> bool {
        AUTHOR_LOGS.is_in(self.checkpoint.header().rules_version)
    }

    /// Takes the proof files of the start of the authors' logs, and of the last page of this author's log. The search
    /// then ends with the log of that page's certificate.
    #[wasm_bindgen(js_name = countNames)]
    pub fn count_names(
        &mut self,
        known: &Known,
        start: &str,
        last_page: &str,
    ) -> Result<(), JsError> {
        let start = known.map_value(start)?;
        let last_page = known.map_value(last_page)?;
        let counted = self.listing.count_names(&start, &last_page);
        counted.map_err(|behind| error_of("Unknown", "NODE_BEHIND", behind))?;
        self.listing.latest_as_of_ms = last_page.checkpoint.latest_as_of_ms();
        self.checkpoint = last_page.checkpoint;
        Ok(())
    }

    /// The size of the log with which the search ends.
    #[wasm_bindgen(getter, js_name = treeSize)]
    pub fn tree_size(&self) -> f64 {
        self.checkpoint.header().tree_size as f64
    }

    /// The leaf from which on new names have numbers.
    #[wasm_bindgen(getter, js_name = unnumberedEnd)]
    pub fn unnumbered_end(&self) -> f64 {
        let size = self.checkpoint.header().tree_size;
        self.listing.proven_from_leaf.unwrap_or(size).min(size) as f64
    }

    /// The number of numbered names so far.
    #[wasm_bindgen(getter, js_name = addedNames)]
    pub fn added_names(&self) -> f64 {
        self.listing.added_names() as f64
    }

    /// The number of numbered names that are left.
    #[wasm_bindgen(getter, js_name = missingNames)]
    pub fn missing_names(&self) -> f64 {
        self.listing.missing_names() as f64
    }

    /// Takes the names from one node's index of public names.
    #[wasm_bindgen(js_name = usePublicIndex)]
    pub fn use_public_index(&mut self) {
        self.listing.use_public_index();
    }

    /// Whether the names come from that index.
    #[wasm_bindgen(getter, js_name = isPublicOnly)]
    pub fn is_public_only(&self) -> bool {
        self.listing.is_public_only
    }

    /// The next request of `ListPublicNames`, as JSON.
    #[wasm_bindgen(js_name = publicRequest)]
    pub fn public_request(&self) -> String {
        let request = v1::ListPublicNamesRequest {
            author: self.listing.author.clone(),
            prefix: self.listing.prefix.clone(),
            after: self.last_public_name.clone(),
            tree_size: self.checkpoint.header().tree_size,
        };
        cairn_json::write::typed(&request).to_string()
    }

    /// Takes the response to that request, and returns the hashes of its names.
    #[wasm_bindgen(js_name = takePublicNames)]
    pub fn take_public_names(&mut self, response: &str) -> Result<Vec<String>, JsError> {
        let response = Answer::<v1::ListPublicNamesResponse>::read(response)?;
        let names = response.message.names;
        // A name that came twice would be on two pages.
        let all = [&self.last_public_name].into_iter().chain(&names);
        if !all.is_sorted_by(|name, next| name < next) {
            return Err(JsError::new("the node sent names that are not in order"));
        }
        if let Some(last) = names.last() {
            self.last_public_name.clone_from(last);
        }
        let hash = |name: &String| name_hash(&self.listing.author, name).to_string();
        Ok(names.iter().map(hash).collect())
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
        for version in self.dated(latest).into_iter().flatten() {
            if self.listing.is_own(&version, &self.owners)? {
                self.listing.add(version);
            }
        }
        Ok(())
    }

    /// Adds the versions of the next numbered names. Fails at the first name that is not the next one.
    #[wasm_bindgen(js_name = addNext)]
    pub fn add_next(&mut self, latest: LatestValues) -> Result<(), JsError> {
        for version in self.dated(latest) {
            if self.listing.add_next(version, &self.owners).is_err() {
                let number = self.listing.added_names() + 1;
                return Err(JsError::new(&format!(
                    "the node omits, repeats or moves a name: its list does not have name number {number} of the \
                     register in its place"
                )));
            }
        }
        Ok(())
    }

    /// Adds the versions of names from the index of public names.
    #[wasm_bindgen(js_name = addPublic)]
    pub fn add_public(&mut self, latest: LatestValues) {
        for version in self.dated(latest).into_iter().flatten() {
            self.listing.add_public(version);
        }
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

impl NextListing {
    /// Notes the time of a response, and returns its versions.
    fn dated(&mut self, latest: LatestValues) -> Vec<Option<Version>> {
        let as_of_ms = latest.checkpoint.latest_as_of_ms();
        self.listing.latest_as_of_ms = self.listing.latest_as_of_ms.min(as_of_ms);
        latest.versions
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
