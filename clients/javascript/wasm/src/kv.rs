//! Values under names: the decision and the entry for one version, and the parts of a proof.

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_json::write;
use cairn_ledger::apps::kv::decide::{Latest, Outcome, Seen, Write};
use cairn_ledger::apps::kv::{self, Put, Writer};
use cairn_ledger::engine::own_values;
use cairn_ledger::entry::{self, Draft, again};
use cairn_ledger::hash::Hash;
use cairn_ledger::verify;
use cairn_proto::schema::Described as _;
use cairn_proto::v1;
use prost::Message as _;
use serde_json::{Value, json};
use wasm_bindgen::prelude::*;

use crate::ledger::{Known, refused};
use crate::offline::draft;
use crate::{Answer, id, key, object};

/// A value that an author wants to put.
#[wasm_bindgen]
pub struct WantedValue {
    write: Write,
    key: ed25519_dalek::SigningKey,
}

#[wasm_bindgen]
impl WantedValue {
    /// Checks name and value.
    #[wasm_bindgen(constructor)]
    pub fn new(
        name: String,
        value: Vec<u8>,
        is_public: bool,
        if_version: Option<f64>,
        secret: &[u8],
    ) -> Result<WantedValue, JsError> {
        let put = Put {
            name,
            value: value.into(),
            is_public,
            if_version: if_version.map(|version| version as u64),
        };
        put.check().map_err(|why| JsError::new(&why))?;
        let (write, key) = (put.into(), key(secret)?);
        Ok(WantedValue { write, key })
    }

    /// The key in the map, in hex, of the earlier version that the decision needs after the `latest` one.
    #[wasm_bindgen(js_name = earlierKey)]
    pub fn earlier_key(&self, author: &str, latest: f64) -> Result<Option<String>, JsError> {
        let name = kv::name_hash(&id("the author's id", author)?.0, &self.write.put.name);
        let version = self.write.earlier_version(latest as u64);
        Ok(version.map(|version| hex::encode(kv::earlier_key(&name, version))))
    }

    /// Decides what becomes of the value, from the `facts` of the name's proof and the `earlier` commitment.
    pub fn decide(
        &self,
        known: &Known,
        facts: &str,
        earlier: &str,
        is_from_after_start: bool,
        has_lost: bool,
    ) -> Result<String, JsError> {
        let facts = Value::Object(object("the facts", facts)?);
        let bytes = |name: &str| {
            facts[name]
                .as_str()
                .and_then(|digits| hex::decode(digits).ok())
        };
        let [author, commitment, signed_by] =
            ["author", "commitment", "signed_by"].map(|name| bytes(name).unwrap_or_default());
        let (version, value) = (facts["version"].as_u64().unwrap_or(0), bytes("value"));
        let state = v1::KvState {
            version,
            commitment: commitment.into(),
            ..Default::default()
        };
        let earlier = v1::KvState {
            version: self.write.earlier_version(version).unwrap_or(0),
            commitment: hex::decode(earlier)?.into(),
            ..Default::default()
        };
        let seen = Seen {
            latest: (version > 0).then(|| Latest {
                state: &state,
                signed_by: &signed_by,
                is_public: facts["is_public"] == true,
                is_erased: facts["state"] == "erased",
                value: value.as_deref(),
            }),
            earlier: Some(&earlier).filter(|earlier| earlier.version > 0),
            is_from_after_start,
            has_lost,
        };
        let author = Hash::from_slice(&author).unwrap_or_default();
        let writer = Writer::new(known.pinned.chain().id, author, &self.key);
        let decision = self.write.decide(&writer, seen)?;
        let decision = json!({
            "outcome": decision.outcome.key(),
            "isWritten": decision.outcome.is_written(),
            "refusal": decision.outcome.refusal(),
            "version": decision.version,
            "isFinal": decision.is_final,
            "remark": decision.remark,
        });
        Ok(decision.to_string())
    }

    /// Signs it as the given version, with 16 random bytes. Returns a draft file.
    pub fn sign(
        &self,
        known: &Known,
        author: &str,
        version: f64,
        random: &[u8],
        now_ms: f64,
    ) -> Result<String, JsError> {
        Put::check_edition(known.edition()?).map_err(refused)?;
        let (chain, author) = (known.pinned.chain(), id("the author's id", author)?);
        let unsigned = Draft {
            nonce: random.try_into()?,
            not_after_ms: now_ms as u64 + again::lifetime_ms(chain),
            ..(self.write.put).draft(&chain.id, &author.0, &self.key, version as u64)?
        };
        Ok(draft(&entry::compose(&chain.id, unsigned, &self.key, &[])))
    }
}

/// The message of a call with `total` values, of which those with these remarks were refused for this reason.
#[wasm_bindgen(js_name = putFailure)]
pub fn put_failure(reason: &str, remarks: Vec<String>, total: usize) -> String {
    let mut refused = Outcome::REFUSED.into_iter();
    let outcome = refused.find(|outcome| outcome.refusal() == Some(reason));
    let outcome = outcome.unwrap_or(Outcome::Conflicting);
    outcome.failure(&remarks, total)
}

/// Checks that a text can be a name.
#[wasm_bindgen(js_name = checkName)]
pub fn check_name(name: &str) -> Result<(), JsError> {
    kv::check_name(name).map_err(|why| JsError::new(&why))
}

/// Checks that an author's values may be returned as the present ones.
#[wasm_bindgen(js_name = checkAuthor)]
pub fn check_author(is_revoked: bool, allow_revoked: bool) -> Result<(), JsError> {
    kv::check_author(is_revoked, allow_revoked).map_err(|(reason, message)| {
        refused((reason, format!("{message}: pass {{ allowRevoked: true }}")))
    })
}

/// Checks that the ledger can erase a restricted value.
#[wasm_bindgen(js_name = checkErasable)]
pub fn check_erasable(known: &Known) -> Result<(), JsError> {
    kv::check_erasable(&known.pinned.chain().genesis).map_err(|message| {
        let message = format!("{message}; if that is intended, pass {{ allowUnerasable: true }}");
        crate::error_of("Refused", kv::LEDGER_CANNOT_ERASE, message)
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
    let pages = &mut file.kv.get_or_insert_default().pages;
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

/// Reads an object with bodies in hex, by their leaves.
pub(crate) fn read_bodies(json: &str) -> Result<BTreeMap<own_values::Location, Bytes>, JsError> {
    let body = |(leaf, body): (String, Value)| {
        let body = hex::decode(body.as_str().unwrap_or_default())?;
        Ok(((leaf.parse()?, 0), body.into()))
    };
    object("the bodies", json)?.into_iter().map(body).collect()
}

/// The request of `BatchGetOwnBodies`, as JSON.
#[wasm_bindgen(js_name = ownRequest)]
pub fn own_request(
    known: &Known,
    secret: &[u8],
    member: f64,
    now_ms: f64,
    leaves: &[f64],
) -> Result<String, JsError> {
    let (chain_id, key) = (&known.pinned.chain().id, key(secret)?);
    let leaves = Vec::from_iter(leaves.iter().map(|leaf| (*leaf as u64, 0)));
    let request = own_values::request(chain_id, &key, member as u64, now_ms as u64, &leaves)?;
    let schema = v1::BatchGetOwnBodiesRequest::schema();
    let request = write::message(schema, &request.encode_to_vec());
    Ok(request.unwrap_or_default().to_string())
}
