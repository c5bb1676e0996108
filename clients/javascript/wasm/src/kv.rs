//! Reads of registers: checks of their arguments, and the parts of a proof.

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_json::kv::PastFacts;
use cairn_json::proof::Facts;
use cairn_json::{newer, write};
use cairn_ledger::apps::kv;
use cairn_ledger::apps::kv::past::Question;
use cairn_ledger::engine::own_values::{self, Location};
use cairn_ledger::verify::{self, VerifyError, Version};
use cairn_proto::schema::Described as _;
use cairn_proto::v1;
use cairn_writes::Intent;
use prost::Message as _;
use serde_json::{Value, json};
use wasm_bindgen::prelude::*;

use crate::intents;
use crate::ledger::{Known, refused};
use crate::{Answer, id, key, unproven};

/// Checks that a text can be a name.
#[wasm_bindgen(js_name = checkName)]
pub fn check_name(name: &str) -> Result<(), JsError> {
    kv::check_name(name).map_err(|why| JsError::new(&why))
}

/// Checks that an author's values may be returned as the present ones.
#[wasm_bindgen(js_name = checkAuthor)]
pub fn check_author(is_revoked: bool, allow_revoked: bool) -> Result<(), JsError> {
    kv::check_author(is_revoked, allow_revoked).map_err(|(reason, message)| {
        refused((reason, message + &intents::advice(Intent::RevokedAuthor)))
    })
}

/// The proof file with the pages in these answers of `ListVersions`, and with `bodies`. Nothing is verified here.
#[wasm_bindgen(js_name = withPages)]
pub fn with_pages(
    file: &str,
    chain_id: &str,
    answers: Vec<String>,
    bodies: &str,
) -> Result<String, JsError> {
    let mut file = verify::open_file(&id("the chain id", chain_id)?, file.as_bytes())?;
    let proof = match &mut file.past {
        Some(past) => &mut past.versions,
        None => &mut file.kv,
    };
    let pages = &mut proof.get_or_insert_default().pages;
    for answer in answers {
        let answer = Answer::<v1::ListVersionsResponse>::read(&answer)?;
        pages.extend(answer.message.page);
    }
    let bodies = read_bodies(bodies)?;
    pages
        .iter_mut()
        .for_each(|page| own_values::add(page, &bodies));
    Ok(String::from_utf8_lossy(&verify::write_file(&file)).into_owned())
}

/// Verifies the proof file of a past value, and returns its answer for a time or else for a version, as JSON.
#[wasm_bindgen(js_name = pastFacts)]
pub fn past_facts(known: &Known, file: &str, at_ms: f64, version: f64) -> Result<String, JsError> {
    let chain = known.pinned.chain();
    let proof = known.open(file)?.past.unwrap_or_default();
    let past = verify::past(chain, &proof).map_err(invalid)?;
    let question = Question::of(&v1::GetPastValueRequest {
        at_ms: at_ms as u64,
        version: version as u64,
        ..Default::default()
    });
    let facts = Facts::Past(PastFacts::of(&past, question));
    Ok(facts.on_ledger(chain).to_string())
}

/// Where the versions in a proof file are whose values or reasons are withheld, as JSON.
#[wasm_bindgen(js_name = withheldVersions)]
pub fn withheld_versions(known: &Known, file: &str) -> Result<String, JsError> {
    let chain = known.pinned.chain();
    let file = known.open(file)?;
    let versions = match file.past {
        Some(proof) => verify::past(chain, &proof).map(|past| past.versions().to_vec()),
        None => verify::kv(chain, &file.kv.unwrap_or_default()).map(|name| name.versions),
    };
    let versions = versions.map_err(invalid)?.into_iter();
    let withheld = versions.filter(|version| version.content.is_withheld());
    let located = |Version { state, .. }: Version| json!({ "leaf_index": state.leaf_index, "position": state.position });
    Ok(Value::from_iter(withheld.map(located)).to_string())
}

fn invalid(error: VerifyError) -> JsError {
    unproven(&error, newer::of_proof(&error))
}

/// Reads a JSON array in which each element is a location and the body there, in hex.
pub(crate) fn read_bodies(json: &str) -> Result<BTreeMap<Location, Bytes>, JsError> {
    let bodies: Vec<(Location, String)> = serde_json::from_str(json)?;
    let decoded = |(location, body)| Ok((location, hex::decode::<String>(body)?.into()));
    bodies.into_iter().map(decoded).collect()
}

/// The request of `BatchGetOwnBodies`, as JSON. `locations` is a JSON array of leaves with positions.
#[wasm_bindgen(js_name = ownRequest)]
pub fn own_request(
    known: &Known,
    secret: &[u8],
    member: f64,
    now_ms: f64,
    locations: &str,
) -> Result<String, JsError> {
    let chain_id = &known.pinned.chain().id;
    let key = key(secret)?;
    let locations: Vec<Location> = serde_json::from_str(locations)?;
    let request = own_values::request(chain_id, &key, member as u64, now_ms as u64, &locations)?;
    let schema = v1::BatchGetOwnBodiesRequest::schema();
    let request = write::message(schema, &request.encode_to_vec());
    let mut request = request.unwrap_or_default();
    // Nodes from before transactions refuse the field, even if it is empty.
    if let Some(fields) = request.as_object_mut() {
        fields.retain(|_, field| !field.as_array().is_some_and(Vec::is_empty));
    }
    Ok(request.to_string())
}
