//! The state machine of a put, from `cairn-writes`. `put.ts` performs its requests.

use std::collections::BTreeMap;
use std::sync::Arc;

use cairn_ledger::apps::kv::Put;
use cairn_ledger::apps::kv::decide::{self, Write};
use cairn_ledger::chain::Chain;
use cairn_ledger::hash;
use cairn_ledger::verify::{self, VerifiedValue};
use cairn_proto::v1;
use cairn_writes::Intent;
use cairn_writes::{
    Freshness, Goal, Mode, Options, PutError, Report, Request, Response, StopCause, Stopped,
    Ticket, Verdict,
};
use ed25519_dalek::SigningKey;
use serde_json::{Value, json};
use wasm_bindgen::prelude::*;

use crate::intents;
use crate::latest::LatestValues;
use crate::ledger::Known;
use crate::offline::draft;
use crate::rotation::{FoundEntries, search_json};
use crate::{error_of, key, object};

/// The writes of a call in the caller's order, and the conditions.
#[wasm_bindgen]
#[derive(Default)]
pub struct PutValues {
    writes: Vec<Write>,
    conditions: Vec<(String, u64)>,
}

#[wasm_bindgen]
impl PutValues {
    /// No values.
    #[wasm_bindgen(constructor)]
    pub fn new() -> PutValues {
        PutValues::default()
    }

    /// Adds a value.
    pub fn add(&mut self, name: String, value: Vec<u8>, is_public: bool, if_version: Option<f64>) {
        self.writes.push(Write::from(Put {
            name,
            value: value.into(),
            is_public,
            if_version: if_version.map(|version| version as u64),
        }));
    }

    /// Adds the deletion of a name.
    #[wasm_bindgen(js_name = addDeletion)]
    pub fn add_deletion(&mut self, name: String, reason: String, if_version: Option<f64>) {
        let if_version = if_version.map(|version| version as u64);
        self.writes.push(Write::deletion(name, reason, if_version));
    }

    /// Requires the version of a name.
    #[wasm_bindgen(js_name = addCondition)]
    pub fn add_condition(&mut self, name: String, version: f64) {
        self.conditions.push((name, version as u64));
    }
}

/// A verified value of the map.
#[wasm_bindgen]
pub struct MapValue(VerifiedValue);

#[wasm_bindgen]
impl MapValue {
    /// Verifies a proof file, which must be that of this key. The key is in hex.
    #[wasm_bindgen(constructor)]
    pub fn new(known: &Known, file: &str, namespace: &str, key: &str) -> Result<MapValue, JsError> {
        let value = known.map_value(file)?;
        if value.namespace != namespace || hex::encode(&value.key) != key {
            return Err(JsError::new("the node proved something else"));
        }
        Ok(MapValue(value))
    }

    /// The size of the certified log.
    #[wasm_bindgen(getter, js_name = treeSize)]
    pub fn tree_size(&self) -> f64 {
        self.0.checkpoint.header().tree_size as f64
    }

    /// The edition of the certified block.
    #[wasm_bindgen(getter)]
    pub fn edition(&self) -> u32 {
        self.0.checkpoint.header().rules_version
    }

    /// Until when nothing newer was known.
    #[wasm_bindgen(getter, js_name = latestAsOfMs)]
    pub fn latest_as_of_ms(&self) -> f64 {
        self.0.checkpoint.latest_as_of_ms() as f64
    }
}

/// What the state machine borrows.
struct Inputs {
    chain: Arc<Chain>,
    writes: Vec<Write>,
    key: SigningKey,
}

type Machine<'a> = cairn_writes::PutCall<'a>;

self_cell::self_cell!(
    struct OwnedMachine {
        owner: Inputs,
        #[not_covariant]
        dependent: Machine,
    }
);

/// One call that puts values.
#[wasm_bindgen]
pub struct PutCall {
    machine: OwnedMachine,
    /// The reads that are in progress.
    reads: BTreeMap<Ticket, Request>,
    /// The draft files of the last submission. As JSON, they would be escaped and parsed again.
    files: Vec<String>,
}

#[wasm_bindgen]
impl PutCall {
    /// Checks the values. `options` is a JSON object, and `seed` has 32 random bytes.
    #[wasm_bindgen(constructor)]
    pub fn new(
        known: &Known,
        values: &mut PutValues,
        secret: &[u8],
        options: &str,
        now_ms: f64,
        seed: &[u8],
    ) -> Result<PutCall, JsError> {
        let options = read_options(options)?;
        let seed = seed.try_into()?;
        let mut writes = std::mem::take(&mut values.writes);
        decide::add_conditions(&mut writes, std::mem::take(&mut values.conditions))
            .map_err(|why| error_of("Usage", "", why))?;
        let inputs = Inputs {
            chain: known.pinned.chain().clone(),
            writes,
            key: key(secret)?,
        };
        let machine = OwnedMachine::try_new(inputs, |Inputs { chain, writes, key }| {
            Machine::new(chain, writes, key, options, now_ms as u64, seed)
        });
        let machine = machine.map_err(|error| {
            let (class, reason, message) = describe(error);
            error_of(class, reason, message)
        })?;
        Ok(PutCall {
            machine,
            reads: BTreeMap::new(),
            files: Vec::new(),
        })
    }

    /// The next request that can start now, as a JSON object with its `ticket`.
    #[wasm_bindgen(js_name = nextRequest)]
    pub fn next_request(&mut self, now_ms: f64) -> Option<String> {
        let (ticket, request) = self
            .machine
            .with_dependent_mut(|_, machine| machine.next_request(now_ms as u64))?;
        let mut shown = request_json(&request);
        shown["ticket"] = ticket.into();
        if let Request::Submit(entries) = &request {
            self.files = entries.iter().map(draft).collect();
        }
        if let Some(freshness) = freshness(&request) {
            shown["isCurrent"] = freshness.is_current.into();
            self.reads.insert(ticket, request);
        }
        Some(shown.to_string())
    }

    /// The draft files of the submission that `nextRequest` has just returned.
    #[wasm_bindgen(js_name = takeFiles)]
    pub fn take_files(&mut self) -> Vec<String> {
        std::mem::take(&mut self.files)
    }

    /// Whether a value of the map is recent enough for its request.
    #[wasm_bindgen(js_name = acceptsMapValue)]
    pub fn accepts_map_value(&self, ticket: Ticket, value: &MapValue) -> bool {
        self.freshness(ticket).accepts(&value.0.checkpoint)
    }

    /// Whether versions are recent enough for their request.
    #[wasm_bindgen(js_name = acceptsVersions)]
    pub fn accepts_versions(&self, ticket: Ticket, latest: &LatestValues) -> bool {
        self.freshness(ticket).accepts(&latest.checkpoint)
    }

    /// Whether the checkpoint in a node's response is recent enough for its request.
    #[wasm_bindgen(js_name = acceptsCheckpoint)]
    pub fn accepts_checkpoint(
        &self,
        ticket: Ticket,
        known: &Known,
        response: &str,
    ) -> Result<bool, JsError> {
        Ok(self.freshness(ticket).accepts(&known.certified(response)?))
    }

    /// Whether `latest` lacks a version that the caller has read.
    #[wasm_bindgen(js_name = lacksExpected)]
    pub fn lacks_expected(&self, ticket: Ticket, latest: &LatestValues) -> bool {
        matches!(self.reads.get(&ticket), Some(Request::Versions(request)) if request.lacks_expected(&latest.versions))
    }

    /// Takes a value of the map.
    #[wasm_bindgen(js_name = receiveMapValue)]
    pub fn receive_map_value(&mut self, ticket: Ticket, value: MapValue) {
        let VerifiedValue {
            value, checkpoint, ..
        } = value.0;
        self.receive(ticket, Response::Map { value, checkpoint });
    }

    /// Takes the versions of names.
    #[wasm_bindgen(js_name = receiveVersions)]
    pub fn receive_versions(&mut self, ticket: Ticket, latest: LatestValues) {
        let response = Response::Versions {
            versions: latest.versions,
            checkpoint: latest.checkpoint,
        };
        self.receive(ticket, response);
    }

    /// Notes that a node has the awaited certificate.
    #[wasm_bindgen(js_name = receiveCertificate)]
    pub fn receive_certificate(&mut self, ticket: Ticket) {
        self.receive(ticket, Response::Certificate);
    }

    /// Takes the result of a search.
    #[wasm_bindgen(js_name = receiveSearch)]
    pub fn receive_search(&mut self, ticket: Ticket, found: FoundEntries) {
        self.receive(ticket, Response::Search(found.0));
    }

    /// Takes the proof file of an entry.
    #[wasm_bindgen(js_name = receiveEntry)]
    pub fn receive_entry(&mut self, ticket: Ticket, file: &str) -> Result<(), JsError> {
        let chain = &self.machine.borrow_owner().chain;
        let receipt = verify::open_file(&chain.id, file.as_bytes())?.receipt;
        let entry = verify::receipt(chain, &receipt.unwrap_or_default(), None)?;
        let response = Response::Entry {
            leaf_index: entry.leaf_index,
            envelope: entry.envelope,
        };
        self.receive(ticket, response);
        Ok(())
    }

    /// Takes a JSON array that has, for each of the first entries, its `leafIndex` or the `height` of its rejection.
    #[wasm_bindgen(js_name = receiveVerdicts)]
    pub fn receive_verdicts(&mut self, ticket: Ticket, verdicts: &str) -> Result<(), JsError> {
        let verdicts: Vec<Value> = serde_json::from_str(verdicts)?;
        let verdict = |given: &Value| match given["leafIndex"].as_u64() {
            Some(leaf_index) => Verdict::Accepted { leaf_index },
            None => Verdict::Lost {
                height: given["height"].as_u64().unwrap_or(0),
                is_proven: false,
            },
        };
        let verdicts = verdicts.iter().map(verdict).collect();
        self.receive(ticket, Response::Submit(verdicts));
        Ok(())
    }

    /// Notes that a request has failed.
    pub fn fail(&mut self, ticket: Ticket, is_retryable: bool, may_be_recorded: bool) {
        let failure = cairn_writes::RequestFailure {
            is_retryable,
            may_be_recorded,
        };
        self.reads.remove(&ticket);
        self.machine
            .with_dependent_mut(|_, machine| machine.fail(ticket, failure));
    }

    /// The result of a call that has ended, as a JSON object.
    pub fn finish(&mut self) -> String {
        self.machine
            .with_dependent_mut(|inputs, machine| match machine.finish() {
                Ok(report) => report_json(&inputs.writes, &report),
                Err(stopped) => stopped_json(stopped).to_string(),
            })
    }
}

impl PutCall {
    fn freshness(&self, ticket: Ticket) -> Freshness {
        let request = self.reads.get(&ticket);
        request.and_then(freshness).unwrap_or_default()
    }

    fn receive(&mut self, ticket: Ticket, response: Response) {
        self.reads.remove(&ticket);
        self.machine
            .with_dependent_mut(|_, machine| machine.receive(ticket, response));
    }
}

/// Whether a rejection with this reason means that the entry has lost a race.
#[wasm_bindgen(js_name = isLostRace)]
pub fn is_lost_race(reason: &str) -> bool {
    Verdict::is_lost_race(reason)
}

fn read_options(json: &str) -> Result<Options, JsError> {
    let given = Value::Object(object("the options", json)?);
    let (mode, goal) = match given["mode"].as_str() {
        Some("single") => (Mode::Single, Goal::Record),
        Some("list") => (Mode::List, Goal::Record),
        Some("draft") => (Mode::Transaction, Goal::Draft),
        _ => (Mode::Transaction, Goal::Record),
    };
    Ok(Options {
        mode,
        goal,
        idempotency_key: given["idempotencyKey"].as_str().map(str::to_owned),
        allow_confusable: given["allowConfusable"] == true,
        allow_guessable: given["allowGuessable"] == true,
        allow_unerasable: given["allowUnerasable"] == true,
        may_skip_read: mode == Mode::Transaction,
    })
}

fn freshness(request: &Request) -> Option<Freshness> {
    match request {
        Request::Map { freshness, .. }
        | Request::Certificate(freshness)
        | Request::Search(_, freshness) => Some(*freshness),
        Request::Versions(request) => Some(request.freshness),
        Request::Entry(_) | Request::Submit(_) => None,
    }
}

fn request_json(request: &Request) -> Value {
    match request {
        Request::Map { namespace, key, .. } => {
            json!({ "kind": "map", "namespace": namespace, "key": hex::encode(key) })
        }
        Request::Versions(request) => json!({
            "kind": "versions",
            "nameHashes": Vec::from_iter(request.name_hashes.iter().map(ToString::to_string)),
            "atTreeSize": request.at_tree_size,
        }),
        Request::Certificate(_) => json!({ "kind": "certificate" }),
        Request::Search(search, _) => json!({ "kind": "search", "search": search_json(search) }),
        Request::Entry(id) => json!({ "kind": "entry", "entryId": id.to_string() }),
        Request::Submit(entries) => {
            let id = |entry: &v1::SignedEntry| hash::plain(&entry.envelope).to_string();
            json!({ "kind": "submit", "entryIds": Vec::from_iter(entries.iter().map(id)) })
        }
    }
}

fn report_json(writes: &[Write], report: &Report) -> String {
    if let Some(refusal) = report.refusal(writes) {
        let (class, reason, message) = describe(PutError::Refused {
            reason: refusal.reason,
            message: refusal.message,
        });
        let error =
            json!({ "class": class, "reason": reason, "message": message, "names": refusal.names });
        return json!({ "error": error }).to_string();
    }
    let drafts = Value::from_iter(report.drafts.iter().map(draft));
    // As text, because a `Value` of all would need ten times the memory.
    let written = report.rows.iter().filter_map(|row| row.written.as_ref());
    let written = cairn_json::write::text(&Vec::from_iter(written));
    format!(r#"{{"drafts":{drafts},"written":{written}}}"#)
}

/// Without an `error`, the cause is the first request that failed.
fn stopped_json(stopped: Stopped) -> Value {
    let mut shown = json!({ "context": stopped.context });
    if stopped.is_outcome_unknown {
        shown["entryIds"] = stopped.entry_ids.iter().map(ToString::to_string).collect();
    }
    if let StopCause::Error(error) = stopped.cause {
        let (class, reason, message) = describe(error);
        shown["error"] = json!({ "class": class, "reason": reason, "message": message });
    }
    shown
}

/// The class, the reason and the message of an error.
fn describe(error: PutError) -> (&'static str, &'static str, String) {
    match error {
        PutError::Invalid(message) => ("Usage", "", message),
        PutError::NotSigned(error) => ("Usage", "", error.message),
        PutError::Undecided(message) => ("Unknown", "", message),
        PutError::Refused { reason, message } => {
            let advice = match (Intent::of_put(reason), reason) {
                (Some(intent), _) => intents::advice(intent),
                (None, "APPROVAL_MISSING") => "; draftTransaction creates the draft".to_owned(),
                (None, "VALUE_RESTRICTED") => ": pass ifVersion".to_owned(),
                (None, _) => String::new(),
            };
            ("Refused", reason, format!("{message} ({reason}){advice}"))
        }
    }
}
