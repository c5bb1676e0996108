//! Verifies the responses that the ledger's `Follower` asks for. `watch.ts` fetches them.

use cairn_json::write;
use cairn_ledger::verify::facts::watch::{Follower, MapKey, Step, WatchError};
use cairn_proto::schema::Described as _;
use cairn_proto::v1;
use prost::Message as _;
use serde_json::json;
use wasm_bindgen::prelude::*;

use crate::kv::read_bodies;
use crate::ledger::Known;
use crate::log::LogPage;
use crate::{Answer, error_of, id, indexes};

/// The state of a watch.
#[wasm_bindgen]
pub struct Watcher {
    follower: Follower,
    /// The requests of the last search.
    searches: [v1::ListLeavesRequest; 2],
    /// The keys of the last step that asked for some.
    keys: Vec<MapKey>,
}

#[wasm_bindgen]
impl Watcher {
    /// Follows the author with this id. `record` is the proof file of its record.
    #[wasm_bindgen(constructor)]
    pub fn new(
        known: &Known,
        author: &str,
        record: &str,
        prefix: &str,
        cursor: Option<String>,
        reads_own: bool,
    ) -> Result<Watcher, JsError> {
        let follower = Follower::new(
            &known.pinned.chain().id,
            id("the author's id", author)?,
            &known.author_record(record)?,
            prefix,
            cursor.as_deref(),
            reads_own,
        );
        Ok(Watcher {
            follower: follower.map_err(error)?,
            searches: Default::default(),
            keys: Vec::new(),
        })
    }

    /// What to do next, as a JSON object with at most one key. Without a key, a round has to begin.
    pub fn step(&mut self) -> Result<String, JsError> {
        let step = match self.follower.step().map_err(error)? {
            Step::Change(change) => json!({ "change": cairn_json::kv::Change::of(&change) }),
            Step::Checkpoint => json!({}),
            Step::Search(requests) => {
                self.searches = requests;
                let schema = v1::ListLeavesRequest::schema();
                let shown = |request: &v1::ListLeavesRequest| {
                    write::message(schema, &request.encode_to_vec())
                };
                json!({ "searches": self.searches.each_ref().map(shown) })
            }
            Step::Entries(leaves) => json!({ "leaves": leaves }),
            Step::Map(keys) => {
                self.keys = keys;
                let shown = |(namespace, key): &MapKey| (*namespace, hex::encode(key));
                json!({ "keys": Vec::from_iter(self.keys.iter().map(shown)) })
            }
            Step::OwnValues(locations) => json!({ "ownValues": locations }),
        };
        Ok(step.to_string())
    }

    /// Drops what was fetched and not read yet.
    pub fn interrupt(&mut self) {
        self.follower.interrupt();
    }

    /// The query for the consistency proof that a round under this checkpoint needs, if it needs one.
    #[wasm_bindgen(js_name = consistencyQuery)]
    pub fn consistency_query(
        &self,
        known: &Known,
        checkpoint: &str,
    ) -> Result<Option<String>, JsError> {
        let request = (self.follower).consistency_request(&known.certified(checkpoint)?);
        Ok(request.map(|sizes| format!("old_size={}&new_size={}", sizes.old_size, sizes.new_size)))
    }

    /// Begins a round with the responses of `GetCheckpoint` and `GetConsistencyProof`.
    #[wasm_bindgen(js_name = beginRound)]
    pub fn begin_round(
        &mut self,
        known: &Known,
        checkpoint: &str,
        consistency: &str,
    ) -> Result<(), JsError> {
        let proof = Answer::<v1::GetConsistencyProofResponse>::read(consistency)?;
        let path = proof.message.proof.unwrap_or_default().path;
        let checkpoint = known.certified(checkpoint)?;
        self.follower.begin_round(checkpoint, &path).map_err(error)
    }

    /// The number of institutions whose indexes have to respond.
    #[wasm_bindgen(js_name = requiredIndexes)]
    pub fn required_indexes(&self, known: &Known, trust_one_index: bool) -> Result<usize, JsError> {
        indexes::required(known, self.follower.checkpoint(), trust_one_index)
    }

    /// The institution that has signed this response to the first or the second search.
    pub fn institution(
        &self,
        known: &Known,
        search: usize,
        response: &str,
    ) -> Result<String, JsError> {
        let round = self.follower.checkpoint().zip(self.searches.get(search));
        let (checkpoint, request) = round.ok_or_else(|| JsError::new("there is no such search"))?;
        indexes::signer_of_leaves(known, checkpoint, request, response)
    }

    /// The leaf up to which this round needs the indexes or the whole log.
    #[wasm_bindgen(getter, js_name = unprovenEnd)]
    pub fn unproven_end(&self) -> f64 {
        self.follower.unproven_end() as f64
    }

    /// Takes JSON arrays with the leaves of each verified response, and with the institutions of each search.
    #[wasm_bindgen(js_name = addLeaves)]
    pub fn add_leaves(&mut self, responses: &str, institutions: &str) -> Result<(), JsError> {
        let responses: Vec<Vec<u64>> = serde_json::from_str(responses)?;
        let institutions = serde_json::from_str(institutions)?;
        self.follower.add_leaves(&responses, &institutions);
        Ok(())
    }

    /// Takes the entries at the first leaves of the step, or a page of the log.
    #[wasm_bindgen(js_name = addEntries)]
    pub fn add_entries(&mut self, page: LogPage) -> Result<(), JsError> {
        let added = self.follower.add_entries(page.verified, page.entries);
        added.map_err(error)
    }

    /// Takes the proof file of the step's key at this index.
    #[wasm_bindgen(js_name = addProof)]
    pub fn add_proof(&mut self, known: &Known, index: usize, file: &str) -> Result<(), JsError> {
        let value = known.map_value(file)?;
        let added = self.follower.add_proven(self.keys[index].clone(), value);
        added.map_err(error)
    }

    /// Verifies and takes the author's restricted values.
    #[wasm_bindgen(js_name = addOwnValues)]
    pub fn add_own_values(&mut self, bodies: &str) -> Result<(), JsError> {
        let added = self.follower.add_own_values(&read_bodies(bodies)?);
        added.map_err(error)
    }
}

fn error(error: WatchError) -> JsError {
    let (class, reason) = match error {
        WatchError::InvalidCursor => ("Usage", ""),
        WatchError::HistoryChanged | WatchError::Inconsistent => {
            ("InvalidProof", "HISTORY_CHANGED")
        }
        WatchError::Behind(_) => ("Unknown", "NODE_BEHIND"),
        WatchError::Withheld(_) => ("Unknown", "WRONG_ANSWER"),
        WatchError::Unproven { .. } => ("InvalidProof", ""),
    };
    error_of(class, reason, error)
}
