//! Verifies proof files, and shows what they prove as JSON.
//!
//! The packages, the HTTP interface and the command all show these objects. `cairn_ledger::verify::facts` works
//! out what is in them.

use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;
use cairn_ledger::apps::lottery::check::{Checked, Opening};
use cairn_ledger::apps::lottery::facts::ApplicantFacts;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::consistency::Extension;
use cairn_ledger::verify::facts::{
    self, CodeFacts, NotShown, PrizeFacts, ReadingTime, ValueStatus, not_shown,
};
use cairn_ledger::verify::{
    self, ProofFileError, VerifiedEntry, VerifiedName, VerifiedValue, VerifyError,
};
use cairn_proto::schema::Described;
use cairn_proto::v1::{self, SignaturePurpose};
use serde_json::{Value, json};

use crate::map::schema_of;
use crate::saved::{self, Saved, SavedError};
use crate::{code, joined, kv, lottery, newer, words, write};

/// The key under which the facts of saved responses list the fields that their proof does not cover.
pub const UNPROVEN_KEY: &str = "unproven_fields";
/// How many chains are kept.
const MAX_CACHED_CHAINS: usize = 8;

/// Why a proof file proves nothing.
#[derive(Debug)]
pub enum Unproven {
    /// It is no proof file, or one of another ledger.
    File(ProofFileError),
    /// The proof is invalid.
    Proof(VerifyError),
    /// The saved responses have no complete proof, or contradict their proof.
    Saved(SavedError),
    /// Only an applicant's proof has a row that can be opened.
    NoRow,
}

impl Unproven {
    /// Whether the proof may be valid for a later version, which knows what this one does not.
    pub fn is_newer(&self) -> bool {
        match self {
            Unproven::File(error) => newer::of_file(error),
            Unproven::Proof(error) => newer::of_proof(error),
            Unproven::Saved(_) | Unproven::NoRow => false,
        }
    }
}

impl std::fmt::Display for Unproven {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        if self.is_newer() {
            f.write_str(
                "the proof is newer than this client library: upgrade the library. If there is no later version, the \
                 proof is damaged: ",
            )?;
        }
        match self {
            Unproven::File(error) => error.fmt(f),
            Unproven::Proof(error) => error.fmt(f),
            Unproven::Saved(error) => error.fmt(f),
            Unproven::NoRow => {
                f.write_str("only an applicant's proof has a row that can be opened")
            }
        }
    }
}

impl std::error::Error for Unproven {}

/// Verifies a proof file of the ledger `pinned`, offline. With an `opening`, also whose row an
/// applicant's proof is about. The facts are those of the time as of which the proof is the latest.
///
/// The file can also have [saved responses](saved) in UTF-8. The facts then list their `unproven_fields`.
pub fn verify(
    pinned: &Hash,
    file: &[u8],
    opening: Option<&Opening<'_>>,
) -> Result<Value, Unproven> {
    verify_at(pinned, file, opening, ReadingTime::Clock(0))
}

/// Like [`verify()`], for a reader at `time`. A requested time gives the status that a health code has then, unless an
/// entry has changed the status since the proof was created.
pub fn verify_at(
    pinned: &Hash,
    file: &[u8],
    opening: Option<&Opening<'_>>,
    time: ReadingTime,
) -> Result<Value, Unproven> {
    let Some(text) = saved::json_text(file) else {
        let file = verify::open_file(pinned, file).map_err(Unproven::File)?;
        return facts_of(&*chain_of(&file.genesis)?, &file, opening, time);
    };
    let saved = saved::read(text).map_err(Unproven::Saved)?;
    saved.check_complete().map_err(Unproven::Saved)?;
    verify::check_genesis(pinned, &saved.file.genesis).map_err(Unproven::File)?;
    let chain = chain_of(&saved.file.genesis)?;
    let mut facts = match saved.lone_checkpoint() {
        Some(_) if opening.is_some() => return Err(Unproven::NoRow),
        Some(lone) => {
            let certified =
                verify::certified(&chain, &lone.epoch_changes, lone.checkpoint.as_ref());
            on_ledger(&chain, checkpoint(&certified.map_err(Unproven::Proof)?))
        }
        None => facts_of(&chain, &saved.file, opening, time)?,
    };
    if let Some(acts) = crate::acts::Acts::of(&saved.file, saved.acts.as_ref()) {
        facts[crate::acts::KEY] = serde_json::json!(acts);
    }
    facts[UNPROVEN_KEY] = unproven_fields(&chain, &saved)
        .map_err(Unproven::Saved)?
        .into();
    Ok(facts)
}

/// Compares the fields of saved responses with their proof, which the caller has verified. Returns the names of the
/// fields that the proof does not cover.
pub fn unproven_fields(chain: &Chain, saved: &Saved) -> Result<Vec<String>, SavedError> {
    let facts_at = |now_ms| {
        facts_of(
            chain,
            &saved.first_response(),
            None,
            ReadingTime::Requested(now_ms),
        )
    };
    saved.check_facts(|now_ms| facts_at(now_ms).unwrap_or_default())
}

/// Verifies the proof in a file of `chain`.
fn facts_of(
    chain: &Chain,
    file: &v1::ProofFile,
    opening: Option<&Opening<'_>>,
    time: ReadingTime,
) -> Result<Value, Unproven> {
    let proven = if let Some(proof) = &file.applicant {
        let (checked, checkpoint) =
            verify::applicant(chain, proof, opening).map_err(Unproven::Proof)?;
        applicant_at(
            chain,
            proof,
            &checked,
            &checkpoint,
            opening.is_some(),
            time.now_ms(),
        )
    } else if opening.is_some() {
        return Err(Unproven::NoRow);
    } else if let Some(receipt) = &file.map_receipt {
        let value = verify::map_receipt(chain, receipt).map_err(Unproven::Proof)?;
        let at_ms = time.status_ms(value.checkpoint.latest_as_of_ms());
        match &file.earlier_states[..] {
            [] => map_value_at(chain, &value, at_ms),
            earlier => {
                let states = verify::code_history(&value, earlier).map_err(Unproven::Proof)?;
                code_history_at(chain, &value, &states, at_ms)
            }
        }
    } else if let Some(proof) = &file.kv {
        name(&verify::kv(chain, proof).map_err(Unproven::Proof)?)
    } else if let Some(receipt) = &file.consistency {
        consistency(&verify::consistency_receipt(chain, receipt).map_err(Unproven::Proof)?)
    } else {
        let receipt = file.receipt.clone().unwrap_or_default();
        let shown = (!file.body.is_empty()).then_some(&file.body[..]);
        let verified = verify::receipt(chain, &receipt, shown).map_err(Unproven::Proof)?;
        entry(&verified, &file.body)
    };
    Ok(on_ledger(chain, proven))
}

/// A verified checkpoint.
pub fn checkpoint(checkpoint: &CertifiedCheckpoint) -> Value {
    let shown = json!({ "kind": "checkpoint", "certificate": certificate(checkpoint) });
    joined(shown, limits(&not_shown::of_checkpoint()))
}

/// A checkpoint that is proven to extend the held one.
pub fn consistency(extension: &Extension) -> Value {
    let shown =
        json!({ "kind": "consistency", "extends": true, "held": certificate(&extension.held) });
    joined(checkpoint(&extension.checkpoint), shown)
}

/// Adds the ledger to what was proven.
pub fn on_ledger(chain: &Chain, mut proven: Value) -> Value {
    proven["chain_id"] = chain.id.to_string().into();
    proven["ledger"] = chain.genesis.name.clone().into();
    proven
}

/// The chain of a genesis. Those of the last files are kept, because checking a genesis takes longer than
/// verifying a proof.
fn chain_of(genesis: &Bytes) -> Result<Arc<Chain>, Unproven> {
    static CACHE: Mutex<Vec<Arc<Chain>>> = Mutex::new(Vec::new());
    let known = || CACHE.lock().unwrap_or_else(PoisonError::into_inner);
    if let Some(chain) = known().iter().find(|chain| chain.bytes == *genesis) {
        return Ok(chain.clone());
    }
    let chain = Chain::from_bytes(genesis).map_err(|error| Unproven::File(error.into()))?;
    let chain = Arc::new(chain);
    let mut known = known();
    known.insert(0, chain.clone());
    known.truncate(MAX_CACHED_CHAINS);
    Ok(chain)
}

/// A verified entry. `body` is empty if it is not known.
pub fn entry(entry: &VerifiedEntry, body: &Bytes) -> Value {
    let has_body = body.len() as u64 == entry.envelope.body_len;
    let not_shown = not_shown::of_receipt(entry.envelope.kind(), has_body);
    joined(content(entry, body, &[]), limits(&not_shown))
}

/// What an entry says, and who signed it.
fn content(entry: &VerifiedEntry, body: &Bytes, values: &[Bytes]) -> Value {
    let signer = |(key, purpose): &(Bytes, SignaturePurpose)| {
        let purpose = match purpose {
            SignaturePurpose::Approval => "approval",
            _ => "author",
        };
        json!({ "public_key": hex::encode(key), "purpose": purpose })
    };
    let signers: Vec<Value> = entry.signers.iter().map(signer).collect();
    let kind = cairn_ledger::engine::kinds::of(entry.envelope.kind());
    let kind = kind.filter(|_| body.len() as u64 == entry.envelope.body_len);
    let shown = json!({
        "kind": "entry",
        "entry_id": entry.id.to_string(),
        "leaf_index": entry.leaf_index,
        "entry_kind": words::kind_word(entry.envelope.kind()),
        "envelope": to_json(&entry.envelope),
        "signers": signers,
        "body": kind.and_then(|kind| write::message((kind.body)(), body)),
        "certificate": certificate(&entry.checkpoint),
    });
    match ValueStatus::of(entry.envelope.kind(), entry.leaf_index, None) {
        Some(status) => joined(
            shown,
            kv::of_entry(Some(status), &entry.envelope, body, values),
        ),
        None => shown,
    }
}

/// A verified entry of a listing, with what the node says about its block.
pub fn listed(listed: &v1::Entry, verified: &VerifiedEntry) -> Value {
    let signed = listed.entry.as_ref();
    let body = signed.map(|signed| signed.body.clone()).unwrap_or_default();
    let values = signed.map_or(&[][..], |signed| &signed.values);
    let mut shown = content(verified, &body, values);
    shown["height"] = listed.height.into();
    shown["timestamp_ms"] = listed.timestamp_ms.into();
    shown
}

/// A verified value of the map, or its absence, and what it means at `now_ms`.
pub fn map_value_at(chain: &Chain, value: &VerifiedValue, now_ms: u64) -> Value {
    joined(stored(value), map_facts(chain, value, now_ms))
}

/// Like [`map_value_at`] for a health code, with all its verified `states`.
pub fn code_history_at(
    chain: &Chain,
    value: &VerifiedValue,
    states: &[v1::CodeState],
    now_ms: u64,
) -> Value {
    let mut shown = map_value_at(chain, value, now_ms);
    shown["states"] = states.iter().map(to_json).collect();
    joined(shown, limits(&not_shown::of_code_history()))
}

/// The verified versions under a name, or their absence.
pub fn name(name: &VerifiedName) -> Value {
    let mut shown = kv::facts(name);
    shown["certificate"] = certificate(&name.checkpoint);
    joined(shown, limits(&not_shown::of_name(name)))
}

/// What a verified value of the map means at `now_ms`, without the value itself.
pub fn map_facts(chain: &Chain, value: &VerifiedValue, now_ms: u64) -> Value {
    let mut shown = json!({ "certificate": certificate(&value.checkpoint) });
    if let Some(facts) = facts::lottery(chain, value) {
        let limits = limits(&not_shown::of_lottery(&facts));
        return joined(joined(shown, lottery::facts(&facts)), limits);
    }
    if value.namespace == cairn_ledger::apps::health_codes::code::NAMESPACE {
        let status = match CodeFacts::of(value, now_ms) {
            Ok(facts) => code::status(&value.key, facts.as_ref()),
            Err(_) => code::unknown(&value.key),
        };
        shown = joined(shown, status);
    }
    joined(shown, limits(&not_shown::of_value(value)))
}

/// A verified value of the map as it is stored, or its absence.
fn stored(value: &VerifiedValue) -> Value {
    let found = value.value.as_ref();
    json!({
        "kind": "map",
        "namespace": value.namespace,
        "key": hex::encode(&value.key),
        "value": found.map(|found| map_message(&value.namespace, &value.key, found)),
        "certificate": certificate(&value.checkpoint),
    })
}

/// A value of the map as its message, or as hex digits if it is none.
pub(crate) fn map_message(namespace: &str, key: &[u8], value: &[u8]) -> Value {
    let schema = schema_of(namespace, key);
    let shown = schema.and_then(|schema| write::message(schema, value));
    shown.unwrap_or_else(|| hex::encode(value).into())
}

/// An applicant's verified result for a reader at `now_ms`. `is_opened`: it was also verified whose row
/// it is.
pub fn applicant_at(
    chain: &Chain,
    proof: &v1::ApplicantProof,
    checked: &Checked,
    checkpoint: &CertifiedCheckpoint,
    is_opened: bool,
    now_ms: u64,
) -> Value {
    let facts = ApplicantFacts::of(chain, proof, checked);
    let prize = PrizeFacts::of(checked, checkpoint, now_ms);
    let mut shown = row(proof, checked, checkpoint);
    shown["result"] = lottery::result(checked, &facts, prize);
    let limits = limits(&not_shown::of_applicant(&facts, is_opened));
    joined(joined(shown, lottery::facts(&facts.lottery)), limits)
}

fn row(proof: &v1::ApplicantProof, checked: &Checked, checkpoint: &CertifiedCheckpoint) -> Value {
    json!({
        "kind": "applicant",
        "lottery_id": hex::encode(&proof.lottery_id),
        "serial": proof.serial,
        "result": lottery::verdict(checked),
        "tiers": checked.tiers,
        "place": to_json(&checked.place),
        "lottery": to_json(&checked.lottery),
        "certificate": certificate(checkpoint),
    })
}

/// What a proof does not show, each with its key and its text.
pub fn not_shown(all: &[NotShown]) -> Value {
    let one = |one: &NotShown| json!({ "key": one.key(), "text": one.to_string() });
    all.iter().map(one).collect()
}

fn limits(all: &[NotShown]) -> Value {
    json!({ "not_shown": not_shown(all) })
}

/// The certificate of a result.
pub fn certificate(checkpoint: &CertifiedCheckpoint) -> Value {
    let header = checkpoint.header();
    let times = checkpoint.to_proto().cosignatures;
    let cosigners = checkpoint
        .signers()
        .zip(times)
        .map(|(member, cosignature)| {
            json!({
                "institution": member.institution,
                "role": words::word(member.role().short_name()),
                "cosigned_at_ms": cosignature.cosigned_at_ms,
            })
        });
    json!({
        "height": header.height,
        "tree_size": header.tree_size,
        "epoch": header.epoch,
        "header_hash": checkpoint.header_hash().to_string(),
        "certified_by_ms": checkpoint.certified_by_ms(),
        "latest_as_of_ms": checkpoint.latest_as_of_ms(),
        "detect_only": checkpoint.detect_only() || checkpoint.members_detect_only(),
        "cosigners": cosigners.collect::<Vec<Value>>(),
    })
}

fn to_json<M: prost::Message + Described>(message: &M) -> Value {
    write::message(M::schema(), &message.encode_to_vec()).unwrap_or_default()
}
