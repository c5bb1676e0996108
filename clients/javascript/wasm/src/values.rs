//! The latest versions of several names, under one certificate. `values.ts` fetches them.

use cairn_json::kv::ValuesFacts;
use cairn_ledger::apps::kv::check_name;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::verify::facts::{Listing, NamedVersions};
use cairn_ledger::verify::{Approver, Version};
use wasm_bindgen::prelude::*;

use crate::id;
use crate::latest::LatestValues;
use crate::ledger::Known;

/// The most names that a node proves at once.
const MAX_NAMES: usize = 1_000;

/// A read of several names that is in progress.
#[wasm_bindgen]
pub struct NextValues {
    names: Vec<String>,
    /// The versions of the first names.
    versions: Vec<Option<Version>>,
    /// The certificate of the first response. All versions are from its log.
    checkpoint: Option<CertifiedCheckpoint>,
}

#[wasm_bindgen]
impl NextValues {
    /// Checks the names.
    #[wasm_bindgen(constructor)]
    pub fn new(names: Vec<String>) -> Result<NextValues, JsError> {
        if !(1..=MAX_NAMES).contains(&names.len()) {
            return Err(JsError::new(
                "a read of several names takes 1 to 1,000 names",
            ));
        }
        for name in &names {
            check_name(name).map_err(|why| JsError::new(&why))?;
        }
        Ok(NextValues {
            names,
            versions: Vec::new(),
            checkpoint: None,
        })
    }

    /// Takes the versions of the next names.
    pub fn add(&mut self, latest: LatestValues) {
        self.versions.extend(latest.versions);
        self.checkpoint.get_or_insert(latest.checkpoint);
    }

    /// The facts as JSON. `record` is the proof file of the author's record.
    pub fn finish(
        &mut self,
        known: &Known,
        author: &str,
        record: &str,
        approver_name: String,
    ) -> Result<String, JsError> {
        let author = id("the author's id", author)?.to_bytes();
        let register = Listing::new(author, known.author_record(record)?, "");
        let checkpoint = self.checkpoint.take();
        let versions = NamedVersions {
            author: register.author,
            author_name: register.author_name,
            author_revoked: register.author_revoked,
            approver: register.approver.map(|approver| Approver {
                name: approver_name,
                ..approver
            }),
            values: self.names.drain(..).zip(self.versions.drain(..)).collect(),
            checkpoint: checkpoint.ok_or_else(|| JsError::new("no name was read"))?,
        };
        Ok(cairn_json::write::text(&ValuesFacts::of(&versions)))
    }
}
