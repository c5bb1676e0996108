//! Finds the proof in responses of a node that grpcurl or curl has saved.
//!
//! A file has one or more responses, one after the other. Each field of a response becomes part of the proof, is
//! compared with the proof, or is reported as unproven. The proof itself is not verified here.
//!
//! - `objects` splits the text, and `protobuf_json` reads what grpcurl prints.
//! - `response` identifies the method, and `entry` joins an entry with its proof.
//! - `claims` compares the facts that HTTP adds, and `error` has the failures.

mod claims;
mod entry;
mod error;
mod objects;
mod protobuf_json;
mod response;

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use cairn_ledger::apps::kv::past::Question;
use cairn_ledger::engine::author_entries::next_before_page;
use cairn_proto::v1;
use prost::Message as _;
use serde_json::{Map, Value};

pub use error::SavedError;
use error::agree;
use response::{CALLS_WITH_PROOFS, Object, Response};

/// The proof in saved responses, and what they state beside it.
#[derive(Debug, Default)]
pub struct Saved {
    /// The proof. It may lack the genesis and changes of members: see [`Saved::check_complete`]. The response of
    /// `GetCheckpoint` is a consistency receipt without a held checkpoint.
    pub file: v1::ProofFile,
    /// The facts that HTTP adds beside the proof.
    claims: Map<String, Value>,
    unproven: BTreeSet<String>,
    /// How many pages of the proof of a name come from further responses.
    later_pages: usize,
}

/// The field of `GetCheckpoint` with a path. It is unproven unless the caller verifies it with a held checkpoint.
pub const PATH_FIELD: &str = "consistency";
/// The most changes of members that are added to a proof, in bytes. Each page of a name gets its own copy.
const MAX_ADDED_BYTES: usize = 16 << 20;

/// The text of a file that is UTF-8, and begins like a JSON object.
pub fn json_text(bytes: &[u8]) -> Option<&str> {
    let text = str::from_utf8(bytes).ok()?.trim_start_matches('\u{feff}');
    text.trim_start().starts_with('{').then_some(text)
}

/// Reads responses, of which exactly one has a proof.
pub fn read(text: &str) -> Result<Saved, SavedError> {
    let mut saved = Saved::default();
    let mut parts = Parts::default();
    let objects = objects::read(text)?;
    let count = objects.len();
    for (number, fields) in (1..).zip(objects) {
        let mut object = Object::new(fields);
        let response = object.decode().map_err(|error| match error {
            SavedError::Incomplete(message) if count > 1 => {
                SavedError::Incomplete(format!("response {number} of {count}: {message}"))
            }
            error => error,
        })?;
        saved
            .unproven
            .extend(object.unproven.into_iter().map(str::to_owned));
        if let Value::Object(facts) = object.fields {
            if matches!(response, Response::Proof(_)) {
                saved.claims = facts;
            } else {
                claims::compare("", &facts, &Value::Null, &mut saved.unproven)?;
            }
        }
        parts.add(response, &mut saved.unproven);
    }
    saved.file = parts.take_proof(&mut saved.unproven)?;
    for genesis in parts.geneses {
        if saved.file.genesis.is_empty() {
            saved.file.genesis = genesis.clone();
        }
        agree("genesis", genesis == saved.file.genesis)?;
    }
    saved.append_pages(parts.later_pages)?;
    saved.append_entries(parts.later_entries)?;
    saved.add_epoch_changes(&parts.changes)?;
    saved.compare_epoch_changes(&parts.changes)?;
    Ok(saved)
}

impl Saved {
    /// The proof, if it is only the response of `GetCheckpoint`.
    pub fn lone_checkpoint(&self) -> Option<&v1::ConsistencyReceipt> {
        let receipt = self.file.consistency.as_ref();
        receipt.filter(|receipt| receipt.held.is_none())
    }

    /// Appends those of `known` to the proof's changes of members that it lacks.
    pub fn add_epoch_changes(&mut self, known: &[v1::EpochChange]) -> Result<(), SavedError> {
        let mut added_bytes = 0;
        let by_epoch: BTreeMap<u64, &v1::EpochChange> = known
            .iter()
            .map(|change| (epoch_after(change), change))
            .collect();
        for (checkpoint, changes) in certificates_mut(&mut self.file) {
            let lacking = (changes.len() as u64 + 1)..=epoch_of(checkpoint.as_ref());
            for change in lacking.map_while(|epoch| by_epoch.get(&epoch).copied()) {
                added_bytes += change.encoded_len();
                if added_bytes > MAX_ADDED_BYTES {
                    let message = format!(
                        "the proof needs more than {} MiB of changes of members",
                        MAX_ADDED_BYTES >> 20
                    );
                    return Err(SavedError::Invalid(message));
                }
                changes.push(change.clone());
            }
        }
        Ok(())
    }

    /// Fails if the proof lacks the genesis or changes of members.
    pub fn check_complete(&self) -> Result<(), SavedError> {
        let missing = |what: &str, call: &str| {
            let message = format!(
                "this response can only be verified with {what}: append the response of {call} to the file"
            );
            Err(SavedError::Incomplete(message))
        };
        if self.file.genesis.is_empty() {
            return missing("the genesis", "GetGenesis");
        }
        for (checkpoint, changes) in certificates(&self.file) {
            let known = changes.len();
            if (known as u64) < epoch_of(checkpoint) {
                return missing(
                    "the changes of members",
                    &format!("GetEpochChanges for {{\"known_epoch\": {known}}}"),
                );
            }
        }
        Ok(())
    }

    /// Compares the facts beside the proof with `facts_at`, which has those of the verified proof at a given time.
    /// Returns the names of all fields that the proof does not cover.
    pub(crate) fn check_facts(
        &self,
        facts_at: impl Fn(u64) -> Value,
    ) -> Result<Vec<String>, SavedError> {
        let mut unproven = self.unproven.clone();
        if self
            .lone_checkpoint()
            .is_some_and(|lone| !lone.path.is_empty())
        {
            unproven.insert(PATH_FIELD.to_owned());
        }
        if self.claims.is_empty() {
            return Ok(unproven.into_iter().collect());
        }
        // The node's clock decides a code's status, and whether the proof is too old to show the state of a prize.
        let at_ms = self.claims.get("at_ms").and_then(Value::as_u64);
        unproven.extend(at_ms.map(|_| "at_ms".to_owned()));
        let version = self.stated_question().and_then(Question::version);
        unproven.extend(version.map(|_| "requested_version".to_owned()));
        let prize = self.claims.get("result").map(|result| &result["prize"]);
        let now_ms = if prize.is_some_and(|prize| prize == "unknown") {
            u64::MAX
        } else {
            at_ms.unwrap_or(0)
        };
        claims::compare("", &self.claims, &facts_at(now_ms), &mut unproven)?;
        Ok(unproven.into_iter().collect())
    }

    /// The question that the facts beside a past value answer.
    pub(crate) fn stated_question(&self) -> Option<Question> {
        let number = |key: &str| self.claims.get(key).and_then(Value::as_u64);
        let time = number("at_ms").map(Question::Time);
        time.or(number("requested_version").map(Question::Version))
    }

    /// Appends the later responses of `ListAuthorEntries`, and fails if the last ones are missing.
    fn append_entries(
        &mut self,
        responses: Vec<v1::ListAuthorEntriesResponse>,
    ) -> Result<(), SavedError> {
        let Some(proof) = &mut self.file.author_entries else {
            return agree("pages", responses.is_empty());
        };
        for response in responses {
            let next = next_before_page(&response.pages, proof.from_ms);
            agree("next_before_page", response.next_before_page == next)?;
            proof.pages.extend(response.pages);
        }
        match next_before_page(&proof.pages, proof.from_ms) {
            0 => Ok(()),
            page => Err(SavedError::Incomplete(format!(
                "the list lacks its oldest entries: repeat the call of ListAuthorEntries with \"before_page\": {page}, \
                 and append the response to the file"
            ))),
        }
    }

    fn append_pages(&mut self, later_pages: Vec<v1::KvPage>) -> Result<(), SavedError> {
        let Some(proof) = &mut self.file.kv else {
            return agree("page", later_pages.is_empty());
        };
        self.later_pages = later_pages.len();
        proof.pages.extend(later_pages);
        Ok(())
    }

    /// The proof without the pages that other responses have added. The facts beside a proof are only about this part.
    pub(crate) fn first_response(&self) -> v1::ProofFile {
        let mut file = self.file.clone();
        if let Some(proof) = &mut file.kv {
            proof
                .pages
                .truncate(proof.pages.len().saturating_sub(self.later_pages));
        }
        file
    }

    /// Compares the changes from `GetEpochChanges` with those of the proof.
    fn compare_epoch_changes(&mut self, stated: &[v1::EpochChange]) -> Result<(), SavedError> {
        let all = certificates(&self.file)
            .into_iter()
            .map(|(_, changes)| changes);
        let proven = all.max_by_key(|changes| changes.len()).unwrap_or_default();
        for change in stated {
            let index = usize::try_from(epoch_after(change).wrapping_sub(1)).ok();
            let proven = index.and_then(|index| proven.get(index));
            agree(
                "epoch_changes",
                proven.is_none_or(|proven| proven.next_members == change.next_members),
            )?;
            // Another node can have other cosignatures of the same change.
            if proven != Some(change) {
                self.unproven.insert("epoch_changes".to_owned());
            }
        }
        Ok(())
    }
}

/// The checkpoint of the proof in a file, with the changes of members that lead to it. The proof of a name has one for
/// each page. Nothing is verified.
pub fn certificates(file: &v1::ProofFile) -> Vec<(Option<&v1::Checkpoint>, &[v1::EpochChange])> {
    let mut all = Vec::new();
    all.extend(
        file.receipt
            .iter()
            .map(|proof| (proof.checkpoint.as_ref(), &proof.epoch_changes[..])),
    );
    all.extend(
        file.map_receipt
            .iter()
            .map(|proof| (proof.checkpoint.as_ref(), &proof.epoch_changes[..])),
    );
    all.extend(
        file.applicant
            .iter()
            .map(|proof| (proof.checkpoint.as_ref(), &proof.epoch_changes[..])),
    );
    all.extend(
        file.consistency
            .iter()
            .map(|proof| (proof.checkpoint.as_ref(), &proof.epoch_changes[..])),
    );
    all.extend(
        file.author_entries
            .iter()
            .map(|proof| (proof.checkpoint.as_ref(), &proof.epoch_changes[..])),
    );
    let past = file.past.iter().flat_map(|proof| &proof.versions);
    let pages = file.kv.iter().chain(past).flat_map(|proof| &proof.pages);
    all.extend(pages.map(|page| (page.checkpoint.as_ref(), &page.epoch_changes[..])));
    all
}

fn certificates_mut(
    file: &mut v1::ProofFile,
) -> Vec<(&Option<v1::Checkpoint>, &mut Vec<v1::EpochChange>)> {
    let mut all = Vec::new();
    all.extend(
        file.receipt
            .iter_mut()
            .map(|proof| (&proof.checkpoint, &mut proof.epoch_changes)),
    );
    all.extend(
        file.map_receipt
            .iter_mut()
            .map(|proof| (&proof.checkpoint, &mut proof.epoch_changes)),
    );
    all.extend(
        file.applicant
            .iter_mut()
            .map(|proof| (&proof.checkpoint, &mut proof.epoch_changes)),
    );
    all.extend(
        file.consistency
            .iter_mut()
            .map(|proof| (&proof.checkpoint, &mut proof.epoch_changes)),
    );
    all.extend(
        file.author_entries
            .iter_mut()
            .map(|proof| (&proof.checkpoint, &mut proof.epoch_changes)),
    );
    let past = file.past.iter_mut().flat_map(|proof| &mut proof.versions);
    let names = file.kv.iter_mut().chain(past);
    let pages = names.flat_map(|proof| &mut proof.pages);
    all.extend(pages.map(|page| (&page.checkpoint, &mut page.epoch_changes)));
    all
}

fn epoch_of(checkpoint: Option<&v1::Checkpoint>) -> u64 {
    let header = checkpoint.and_then(|checkpoint| v1::Header::decode(&checkpoint.header[..]).ok());
    header.map_or(0, |header| header.epoch)
}

fn epoch_after(change: &v1::EpochChange) -> u64 {
    change
        .next_members
        .as_ref()
        .map_or(0, |members| members.epoch)
}

/// The responses of a file, by their calls.
#[derive(Default)]
struct Parts {
    geneses: Vec<Bytes>,
    changes: Vec<v1::EpochChange>,
    entries: Vec<(v1::Entry, Map<String, Value>)>,
    inclusions: Vec<v1::GetInclusionProofResponse>,
    checkpoints: Vec<v1::GetCheckpointResponse>,
    later_pages: Vec<v1::KvPage>,
    later_entries: Vec<v1::ListAuthorEntriesResponse>,
    proofs: Vec<v1::ProofFile>,
}

impl Parts {
    fn add(&mut self, response: Response, unproven: &mut BTreeSet<String>) {
        match response {
            Response::Genesis(genesis) => self.geneses.push(genesis),
            Response::EpochChanges(response) => {
                unproven.extend((response.waiting_epoch > 0).then(|| "waiting_epoch".to_owned()));
                self.changes.extend(response.epoch_changes);
            }
            Response::Entry(entry, facts) => self.entries.push((*entry, facts)),
            Response::Inclusion(response) => self.inclusions.push(response),
            Response::Checkpoint(response) => self.checkpoints.push(response),
            Response::LaterPage(page) => self.later_pages.push(page),
            Response::LaterEntries(response) => self.later_entries.push(*response),
            Response::Proof(file) => self.proofs.push(*file),
        }
    }

    /// Joins the parts of the only proof.
    fn take_proof(&mut self, unproven: &mut BTreeSet<String>) -> Result<v1::ProofFile, SavedError> {
        let incomplete = |message: &str| SavedError::Incomplete(message.to_owned());
        let other = self.checkpoints.pop_if(|_| !self.inclusions.is_empty());
        if self.proofs.len() + self.inclusions.len() + self.checkpoints.len() > 1
            || self.entries.len() > 1
        {
            let message = "the file has a second proof or entry: save each in a file of its own";
            return Err(SavedError::Invalid(message.to_owned()));
        }
        let mut file = if let Some(response) = self.inclusions.pop() {
            let lacking = "a path alone proves nothing: call GetReceipt, or append the response of GetEntry for the same entry";
            let (entry, _) = self.entries.first().ok_or_else(|| incomplete(lacking))?;
            let other = other.unwrap_or_default();
            unproven.extend(other.consistency.map(|_| PATH_FIELD.to_owned()));
            v1::ProofFile {
                receipt: Some(entry::receipt(entry, response, other.checkpoint, unproven)?),
                ..v1::ProofFile::default()
            }
        } else if let Some(response) = self.checkpoints.pop() {
            v1::ProofFile {
                consistency: Some(v1::ConsistencyReceipt {
                    checkpoint: response.checkpoint,
                    path: response.consistency.unwrap_or_default().path,
                    ..v1::ConsistencyReceipt::default()
                }),
                ..v1::ProofFile::default()
            }
        } else if let Some(file) = self.proofs.pop() {
            file
        } else if !self.entries.is_empty() {
            return Err(incomplete(
                "an entry alone has no proof: append the response of GetReceipt",
            ));
        } else if !self.later_pages.is_empty() {
            return Err(incomplete(
                "a later page alone has no proof: append the response of ListVersions without from_version",
            ));
        } else if !self.later_entries.is_empty() {
            return Err(incomplete(
                "later pages alone have no proof: append the response of ListAuthorEntries without before_page",
            ));
        } else {
            return Err(incomplete(&format!(
                "the file has only the genesis or changes of members, and no complete proof: {CALLS_WITH_PROOFS}"
            )));
        };
        if let Some((entry, facts)) = self.entries.pop() {
            entry::add(&mut file, entry, &facts, unproven)?;
        }
        Ok(file)
    }
}
