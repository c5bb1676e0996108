//! Finds the authors that have a name. `authors.ts` fetches the registrations and the proofs.
//!
//! The map cannot list its keys. Authors come from the genesis, from the governance keys of later members, and from
//! registrations.

use std::collections::BTreeSet;

use bytes::Bytes;
use cairn_json::words::role_word;
use cairn_json::write;
use cairn_ledger::apps::spelling::name as spelling;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::encoding::{canonical, visible};
use cairn_ledger::governance::members;
use cairn_proto::v1::{self, EntryKind};
use serde_json::json;
use wasm_bindgen::prelude::*;

use crate::ledger::Known;
use crate::log::LogPage;
use crate::{error_of, indexes};

/// A search for the authors with one name, up to a checkpoint.
#[wasm_bindgen]
pub struct AuthorSearch {
    name: String,
    checkpoint: CertifiedCheckpoint,
    /// The ids of the authors that may have the name.
    candidates: BTreeSet<Bytes>,
    /// The ids and the proven records of the authors that have the name.
    found: Vec<(Bytes, v1::Author)>,
}

#[wasm_bindgen]
impl AuthorSearch {
    /// Begins with a node's response with its newest checkpoint.
    #[wasm_bindgen(constructor)]
    pub fn new(known: &Known, checkpoint: &str, name: String) -> Result<AuthorSearch, JsError> {
        let checkpoint = known.certified(checkpoint)?;
        let epoch = checkpoint.header().epoch;
        let mut search = AuthorSearch {
            name,
            checkpoint,
            candidates: BTreeSet::new(),
            found: Vec::new(),
        };
        for author in &known.pinned.chain().genesis.authors {
            if search.is_called(author) {
                search.candidates.insert(author.public_key.clone());
            }
        }
        for set in (1..=epoch).filter_map(|epoch| known.pinned.epochs().set(epoch)) {
            search.add_governance_keys(set);
        }
        Ok(search)
    }

    /// The namespace and the key of the next members as JSON, if the newest block has changed the members. That change
    /// has registered its authors already.
    #[wasm_bindgen(js_name = keysOfNextMembers)]
    pub fn keys_of_next_members(&self) -> String {
        let header = self.checkpoint.header();
        let key = (
            members::NAMESPACE,
            hex::encode((header.epoch + 1).to_be_bytes()),
        );
        let has_change = header.next_members_hash != header.members_hash;
        json!(Vec::from_iter(has_change.then_some(key))).to_string()
    }

    /// Takes the proof file of that key.
    #[wasm_bindgen(js_name = addMembers)]
    pub fn add_members(&mut self, known: &Known, file: &str) -> Result<(), JsError> {
        let set = known.map_value(file)?.value.ok_or_else(behind)?;
        self.add_governance_keys(&canonical::decode(&set)?);
        Ok(())
    }

    /// The number of institutions whose indexes have to respond.
    #[wasm_bindgen(js_name = requiredIndexes)]
    pub fn required_indexes(&self, known: &Known, trust_one_index: bool) -> Result<usize, JsError> {
        indexes::required(known, Some(&self.checkpoint), trust_one_index)
    }

    /// The request for the leaves of the registrations from `start` on, as JSON.
    pub fn request(&self, start: f64) -> String {
        write::typed(&self.leaves_request(start)).to_string()
    }

    /// The institution that has signed the response to that request.
    pub fn institution(
        &self,
        known: &Known,
        start: f64,
        response: &str,
    ) -> Result<String, JsError> {
        let request = self.leaves_request(start);
        indexes::signer_of_leaves(known, &self.checkpoint, &request, response)
    }

    /// Takes the registrations among these entries.
    #[wasm_bindgen(js_name = addEntries)]
    pub fn add_entries(&mut self, page: LogPage) {
        for (verified, served) in page.verified.into_iter().zip(page.entries) {
            if verified.envelope.kind() != EntryKind::AuthorRegister {
                continue;
            }
            // Names never change. If the node has omitted the body, the map has to show the name.
            let body = served.entry.unwrap_or_default().body;
            let author = canonical::decode::<v1::Author>(&body).ok();
            if body.is_empty() || author.is_none_or(|author| self.is_called(&author)) {
                self.candidates.insert(verified.envelope.subject);
            }
        }
    }

    /// The ids of the authors whose records have to be proven.
    pub fn candidates(&self) -> Vec<String> {
        self.candidates.iter().map(hex::encode).collect()
    }

    /// Takes the proof file of such a record.
    #[wasm_bindgen(js_name = addRecord)]
    pub fn add_record(&mut self, known: &Known, file: &str) -> Result<(), JsError> {
        let proven = known.map_value(file)?;
        let author: v1::Author = canonical::decode(&proven.value.ok_or_else(behind)?)?;
        if self.is_called(&author) {
            self.found.push((proven.key, author));
        }
        Ok(())
    }

    /// The id of the only author with the name.
    pub fn finish(&self) -> Result<String, JsError> {
        let name = visible::escape(&self.name);
        match &self.found[..] {
            [] => Err(error_of(
                "NotFound",
                "",
                format!("no author is called \"{name}\""),
            )),
            [(id, _)] => Ok(hex::encode(id)),
            several => {
                let listed = Vec::from_iter(several.iter().map(describe)).join("\n  ");
                let message = format!(
                    "several authors are called \"{name}\"; specify one of them by id:\n  {listed}"
                );
                Err(error_of("CairnError", "AUTHOR_AMBIGUOUS", message))
            }
        }
    }
}

impl AuthorSearch {
    /// Case, blanks and marks make no difference.
    fn is_called(&self, author: &v1::Author) -> bool {
        author.name == self.name || spelling::name(&author.name) == spelling::name(&self.name)
    }

    fn add_governance_keys(&mut self, set: &v1::MemberSet) {
        let keys = set.members.iter().map(|member| member.office_key.clone());
        self.candidates.extend(keys.filter(|key| !key.is_empty()));
    }

    fn leaves_request(&self, start: f64) -> v1::ListLeavesRequest {
        v1::ListLeavesRequest {
            kinds: vec![EntryKind::AuthorRegister.into()],
            start_leaf: start as u64,
            tree_size: self.checkpoint.header().tree_size,
            ..Default::default()
        }
    }
}

fn describe((id, author): &(Bytes, v1::Author)) -> String {
    let role = role_word(author.role());
    let revoked = if author.public_key.is_empty() {
        ", and revoked"
    } else {
        ""
    };
    format!("{}, registered as {role}{revoked}", hex::encode(id))
}

fn behind() -> JsError {
    let message = "the node does not have all authors yet; call again";
    error_of("Unknown", "NODE_BEHIND", message)
}
