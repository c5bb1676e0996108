//! Tells from its fields which call a response belongs to, and decodes it.

use bytes::Bytes;
use cairn_ledger::apps::health_codes::code::{self, acts};
use cairn_ledger::apps::{kv, lottery};
use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::author_entries;
use cairn_ledger::verify;
use cairn_proto::schema::{Described, Schema};
use cairn_proto::v1;
use prost::Message;
use serde_json::{Map, Value};

use super::error::{SavedError, agree, quoted};
use super::protobuf_json;
use crate::read;

/// What to do about a file without a proof.
pub(super) const CALLS_WITH_PROOFS: &str = "call GetReceipt for an entry, GetValue or ListVersions for a name, \
    GetPastValue for a name's past, ListAuthorEntries for an author's entries, GetStatus for a health code, GetLottery \
    or GetApplicantProof for a lottery, GetMapProof for another value, or GetConsistencyReceipt for an earlier checkpoint";
/// The fields that hold a proof. Over HTTP, they hold the text of a proof file.
const PROOF_FIELDS: [&str; 3] = ["receipt", "proof", "log"];
/// For responses without a complete proof: a field that tells them apart, and the call that proves their content.
const MISSING_CALLS: [(&str, &str); 19] = [
    ("/status", "GetReceipt for the entry"),
    ("/entries", "GetReceipt for each entry"),
    ("/leaf_indexes", "GetReceipt for each entry"),
    ("/block", "GetReceipt for each entry"),
    ("/proofs/0/parent_hash", "GetReceipt for each entry"),
    ("/name_hashes", "GetValue for each name"),
    ("/names", "GetValue for each name"),
    ("/bodies", "GetValue for each name"),
    ("/page", "GetValue for each name"),
    ("/codes", "GetStatus for each health code"),
    (
        "/proofs",
        "GetStatus for each health code, or GetValue for each name",
    ),
    ("/lotteries", "GetLottery for each lottery"),
    (
        "/record",
        "GetLotteryRecord for each part, and repeat the draw from those responses with the Python verifier",
    ),
    ("/serials", "GetApplicantProof for each row"),
    (
        "/proof",
        "GetConsistencyReceipt with the earlier checkpoint",
    ),
    (
        "/equivocations",
        "an audit of evidence, which writes equivocations to a file that can be verified",
    ),
    ("/records", "GetMapProof for each value"),
    ("/pairs", "GetMapProof for each value"),
    ("/leaf_hashes", "GetReceipt for each entry"),
];

/// A decoded response.
pub(super) enum Response {
    Genesis(Bytes),
    EpochChanges(v1::GetEpochChangesResponse),
    /// With the facts beside the entry's fields.
    Entry(Box<v1::Entry>, Map<String, Value>),
    Inclusion(v1::GetInclusionProofResponse),
    Checkpoint(v1::GetCheckpointResponse),
    /// A page of `ListVersions` after the first.
    LaterPage(v1::KvPage),
    /// A response of `ListAuthorEntries` after the first.
    LaterEntries(Box<v1::ListAuthorEntriesResponse>),
    /// A proof, which may lack the genesis and changes of members.
    Proof(Box<v1::ProofFile>),
}

/// One JSON object of a file.
pub(super) struct Object {
    /// After [`Object::decode`], only the fields that no message has.
    pub(super) fields: Value,
    /// The names of decoded fields that the proof does not cover.
    pub(super) unproven: Vec<&'static str>,
    /// Whether it has the JSON of the HTTP interface, and not that of grpcurl.
    is_http: bool,
}

impl Object {
    pub(super) fn new(fields: Map<String, Value>) -> Object {
        let fields = Value::from(fields);
        // Where grpcurl prints Base64, HTTP has the fields of the message.
        let decoded = [
            "/genesis",
            "/checkpoint/header",
            "/entry/entry/envelope",
            "/epoch_changes/0/checkpoint/header",
            "/page/checkpoint/header",
            "/pages/0/entries/0/envelope",
        ];
        let is_decoded = |pointer: &&str| fields.pointer(pointer).is_some_and(Value::is_object);
        let is_http = decoded.iter().any(is_decoded)
            || PROOF_FIELDS.iter().any(|name| fields[name].is_string());
        Object {
            fields,
            unproven: Vec::new(),
            is_http,
        }
    }

    /// Decodes the response, and checks the fields that repeat a part of its proof.
    pub(super) fn decode(&mut self) -> Result<Response, SavedError> {
        if let Some(file) = self.proof()? {
            return Ok(Response::Proof(file.into()));
        }
        if self.has_only(&["epoch_changes", "waiting_epoch"]) {
            return Ok(Response::EpochChanges(self.message()?));
        }
        if self.has("/genesis") {
            let response: v1::GetGenesisResponse = self.message()?;
            let chain_id = cairn_ledger::chain::id_of(&response.genesis).to_bytes();
            agree(
                "chain_id",
                response.chain_id.is_empty() || response.chain_id == chain_id,
            )?;
            return Ok(Response::Genesis(response.genesis));
        }
        if self.has("/entry/entry") {
            let facts = self.take_facts("/entry", v1::Entry::schema());
            let entry = self.message::<v1::GetEntryResponse>()?.entry;
            return Ok(Response::Entry(entry.unwrap_or_default().into(), facts));
        }
        if self.has("/proof/parent_hash") {
            return Ok(Response::Inclusion(self.message()?));
        }
        if self.has("/page") && !self.has("/proofs") {
            let response: v1::ListVersionsResponse = self.message()?;
            let page = response.page.unwrap_or_default();
            agree(
                "next_from_version",
                response.next_from_version == kv::prove::next_version(&page),
            )?;
            return Ok(Response::LaterPage(page));
        }
        if self.has("/pages/0/page") {
            let response: v1::ListAuthorEntriesResponse = self.message()?;
            agree("proof", response.proof.is_none())?;
            return Ok(Response::LaterEntries(response.into()));
        }
        if self.has("/checkpoint") && self.has_only(&["checkpoint", "consistency"]) {
            return Ok(Response::Checkpoint(self.message()?));
        }
        let missing_call = MISSING_CALLS.iter().find(|(field, _)| self.has(field));
        let advice = missing_call.map_or(CALLS_WITH_PROOFS.to_owned(), |(_, call)| {
            format!("call {call}")
        });
        Err(SavedError::Incomplete(
            match (self.fields["reason"].as_str(), self.has("/code")) {
                (Some(reason), true) => format!(
                    "the node responded with the error {}, and no proof",
                    quoted(reason)
                ),
                _ => format!("this response has no complete proof: {advice}"),
            },
        ))
    }

    /// The proof, if this is the response of a call that returns one.
    fn proof(&mut self) -> Result<Option<v1::ProofFile>, SavedError> {
        let mut file = self.take_proof_file()?;
        if file.consistency.is_some() || self.has("/receipt/held") {
            let response: v1::GetConsistencyReceiptResponse = self.message()?;
            file.consistency = file.consistency.or(response.receipt);
            let proven = file
                .consistency
                .as_ref()
                .and_then(|receipt| receipt.checkpoint.as_ref());
            agree(
                "checkpoint",
                response.checkpoint.is_none() || response.checkpoint.as_ref() == proven,
            )?;
            if file.genesis.is_empty() {
                file.genesis = response.genesis;
            } else {
                agree(
                    "genesis",
                    response.genesis.is_empty() || response.genesis == file.genesis,
                )?;
            }
        } else if file.map_receipt.is_some() || self.has("/receipt/proof") || self.has("/log/proof")
        {
            self.map_proof(&mut file)?;
        } else if file.receipt.is_some() || self.has("/receipt/envelope") {
            file.receipt = file
                .receipt
                .or(self.message::<v1::GetReceiptResponse>()?.receipt);
        } else if file.applicant.is_some() || self.has("/proof/lottery_id") {
            file.applicant = file
                .applicant
                .or(self.message::<v1::GetApplicantProofResponse>()?.proof);
        } else if file.past.is_some() || self.has("/proof/versions") {
            file.past = file
                .past
                .or(self.message::<v1::GetPastValueResponse>()?.proof);
        } else if file.author_entries.is_some() || self.has("/proof/newest") {
            let response: v1::ListAuthorEntriesResponse = self.message()?;
            let proof = file.author_entries.or(response.proof).unwrap_or_default();
            agree("pages", response.pages.is_empty())?;
            let next = author_entries::next_before_page(&proof.pages, proof.from_ms);
            agree("next_before_page", response.next_before_page == next)?;
            file.author_entries = Some(proof);
        } else if file.kv.is_some() || self.has("/proof/pages") {
            // The response of GetValue has only the first field of this one.
            let has_next_version = self.has("/next_from_version");
            let response: v1::ListVersionsResponse = self.message()?;
            file.kv = file.kv.or(response.proof);
            agree("page", response.page.is_none())?;
            let page = file.kv.as_ref().and_then(|proof| proof.pages.last());
            let is_next = page.map(kv::prove::next_version) == Some(response.next_from_version);
            agree("next_from_version", is_next || !has_next_version)?;
        } else {
            return Ok(None);
        }
        Ok(Some(file))
    }

    /// Decodes a response with a map receipt. Most of them repeat the proven value, or add to it.
    fn map_proof(&mut self, file: &mut v1::ProofFile) -> Result<(), SavedError> {
        let given = file.map_receipt.take();
        let receipt;
        if self.fields.get("state").is_some() {
            let response: v1::GetStatusResponse = self.message()?;
            receipt = given.or(response.receipt).unwrap_or_default();
            agree("state", is_value(&receipt, code::NAMESPACE, response.state))?;
        } else if self.fields.get("lottery").is_some() {
            let response: v1::GetLotteryResponse = self.message()?;
            receipt = given.or(response.receipt).unwrap_or_default();
            agree(
                "lottery",
                is_value(&receipt, lottery::NAMESPACE, response.lottery),
            )?;
        } else if self.has("/range") || self.has("/log") {
            let response: v1::ListOrdersResponse = self.message()?;
            receipt = given.or(response.log).unwrap_or_default();
            let log = canonical::decode(&value_of(&receipt)).ok();
            let has_acts = !value_of(&receipt).is_empty();
            let log = log.filter(|_| has_acts).unwrap_or_else(acts::nothing);
            // An absent range is an empty one, which is valid only in an empty log.
            let range = response.range.unwrap_or_default();
            let is_in_log = acts::verify_range(&log, &range).is_ok();
            file.acts = Some(range);
            agree(
                "range",
                receipt.namespace == code::ACTS_OF_NAMESPACE && is_in_log,
            )?;
            agree(
                "is_authority",
                !has_acts || self.fields["is_authority"] != false,
            )?;
        } else {
            // The response of GetMapProof has the first field of this one.
            let response: v1::GetHistoryResponse = self.message()?;
            receipt = given.or(response.receipt.clone()).unwrap_or_default();
            if is_whole_history(&receipt, &response) {
                file.earlier_states = response.earlier;
            } else {
                self.unproven
                    .extend((!response.earlier.is_empty()).then_some("earlier"));
            }
            self.unproven
                .extend((response.next_from_sequence > 0).then_some("next_from_sequence"));
        }
        file.map_receipt = Some(receipt);
        Ok(())
    }

    /// Removes and decodes the text of a proof file. The result is empty if the response has none.
    fn take_proof_file(&mut self) -> Result<v1::ProofFile, SavedError> {
        let names = PROOF_FIELDS
            .iter()
            .filter(|name| !self.fields[name].is_null());
        let names: Vec<&str> = names.copied().collect();
        if names.len() > 1 {
            let message = format!("the response has a second proof, in the field {}", names[1]);
            return Err(SavedError::Invalid(message));
        }
        let name = names.first().filter(|name| self.fields[name].is_string());
        let text = name
            .zip(self.fields.as_object_mut())
            .and_then(|(name, fields)| fields.remove(*name));
        let (Some(name), Some(Value::String(text))) = (name, text) else {
            return Ok(v1::ProofFile::default());
        };
        verify::decode_file(text.as_bytes())
            .map_err(|error| SavedError::Invalid(format!("the field {name}: {error}")))
    }

    fn has(&self, pointer: &str) -> bool {
        self.fields
            .pointer(pointer)
            .is_some_and(|value| !value.is_null())
    }

    fn has_only(&self, known: &[&str]) -> bool {
        let mut names = self.fields.as_object().into_iter().flat_map(Map::keys);
        names.all(|name| known.contains(&name.as_str()))
    }

    /// Removes the fields that HTTP adds to the message at `pointer`.
    fn take_facts(&mut self, pointer: &str, schema: &Schema) -> Map<String, Value> {
        let fields = self
            .fields
            .pointer_mut(pointer)
            .and_then(Value::as_object_mut);
        let Some(fields) = fields.filter(|_| self.is_http) else {
            return Map::new();
        };
        let is_field =
            |(name, _): &(String, Value)| schema.fields.iter().any(|field| field.name == name);
        let (of_message, facts) = std::mem::take(fields).into_iter().partition(is_field);
        *fields = of_message;
        facts
    }

    /// Removes and decodes the fields of the message `M`.
    fn message<M: Message + Default + Described>(&mut self) -> Result<M, SavedError> {
        let facts = self.take_facts("", M::schema());
        let Value::Object(fields) = std::mem::replace(&mut self.fields, facts.into()) else {
            return Ok(M::default());
        };
        let bytes = if self.is_http {
            read::message(M::schema(), fields)
        } else {
            protobuf_json::encode(M::schema(), &fields, "")
        };
        let bytes = Bytes::from(bytes.map_err(SavedError::Invalid)?);
        M::decode(bytes).map_err(|error| SavedError::Invalid(error.to_string()))
    }
}

fn value_of(receipt: &v1::MapReceipt) -> Bytes {
    let proof = receipt.proof.as_ref();
    proof.map(|proof| proof.value.clone()).unwrap_or_default()
}

/// Whether `message` is the receipt's value, or both are absent.
fn is_value(receipt: &v1::MapReceipt, namespace: &str, message: Option<impl Message>) -> bool {
    let stated = message.map(|message| canonical::encode(&message));
    receipt.namespace == namespace
        && stated == Some(value_of(receipt)).filter(|value| !value.is_empty())
}

/// Whether the earlier states of a code begin right before the proven one, and are the last page. A proof has all
/// states or none.
fn is_whole_history(receipt: &v1::MapReceipt, response: &v1::GetHistoryResponse) -> bool {
    let sequence = |state: Bytes| v1::CodeState::decode(state).unwrap_or_default().sequence;
    let first = response
        .earlier
        .first()
        .map(|earlier| sequence(earlier.state.clone()));
    response.next_from_sequence == 0 && first == sequence(value_of(receipt)).checked_sub(1)
}
