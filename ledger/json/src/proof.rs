//! Verifies proof files, and shows what they prove as JSON.

use std::sync::{Arc, Mutex, PoisonError};

use bytes::Bytes;
use cairn_ledger::chain::Chain;
use cairn_ledger::checkpoint::CertifiedCheckpoint;
use cairn_ledger::hash::Hash;
use cairn_ledger::lottery::check::{Checked, Opening, Verdict};
use cairn_ledger::verify::{self, ProofFileError, VerifiedEntry, VerifiedValue, VerifyError};
use cairn_ledger::{allowance, code, evidence, lottery, members, signers, upgrade};
use cairn_proto::schema::{Described, Schema};
use cairn_proto::v1::{self, SignaturePurpose};
use serde_json::{Map, Value, json};

use crate::{words, write};

/// How many chains are kept.
const MAX_CACHED_CHAINS: usize = 8;

/// Why a proof file proves nothing.
#[derive(Debug)]
pub enum Unproven {
    /// It is no proof file, or one of another ledger.
    File(ProofFileError),
    /// The proof is invalid.
    Proof(VerifyError),
    /// Only an applicant's proof has a row that can be opened.
    NoRow,
}

impl std::fmt::Display for Unproven {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Unproven::File(error) => error.fmt(f),
            Unproven::Proof(error) => error.fmt(f),
            Unproven::NoRow => {
                f.write_str("only an applicant's proof has a row that can be opened")
            }
        }
    }
}

impl std::error::Error for Unproven {}

/// Verifies a proof file of the ledger `pinned`, offline. With an `opening`, also whose row an
/// applicant's proof is about.
pub fn verify(
    pinned: &Hash,
    file: &[u8],
    opening: Option<&Opening<'_>>,
) -> Result<Value, Unproven> {
    let file = verify::open_file(pinned, file).map_err(Unproven::File)?;
    let chain = chain_of(&file.genesis)?;
    let proven = if let Some(proof) = &file.applicant {
        let (checked, checkpoint) =
            verify::applicant(&chain, proof, opening).map_err(Unproven::Proof)?;
        applicant(proof, &checked, &checkpoint)
    } else if opening.is_some() {
        return Err(Unproven::NoRow);
    } else if let Some(receipt) = &file.map_receipt {
        let value = verify::map_receipt(&chain, receipt).map_err(Unproven::Proof)?;
        map_value(&value)
    } else {
        let receipt = file.receipt.unwrap_or_default();
        let shown = (!file.body.is_empty()).then_some(&file.body[..]);
        let verified = verify::receipt(&chain, &receipt, shown).map_err(Unproven::Proof)?;
        entry(&verified, &file.body)
    };
    Ok(on_ledger(&chain, proven))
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
    let signer = |(key, purpose): &(Bytes, SignaturePurpose)| {
        let purpose = match purpose {
            SignaturePurpose::Approval => "approval",
            _ => "author",
        };
        json!({ "public_key": hex::encode(key), "purpose": purpose })
    };
    let signers: Vec<Value> = entry.signers.iter().map(signer).collect();
    let kind = cairn_ledger::kinds::of(entry.envelope.kind());
    let kind = kind.filter(|_| body.len() as u64 == entry.envelope.body_len);
    json!({
        "kind": "entry",
        "entry_id": entry.id.to_string(),
        "leaf_index": entry.leaf_index,
        "envelope": to_json(&entry.envelope),
        "signers": signers,
        "body": kind.and_then(|kind| write::message((kind.body)(), body)),
        "certificate": certificate(&entry.checkpoint),
    })
}

/// A verified entry of a listing, with what the node says about its block.
pub fn listed(listed: &v1::Entry, verified: &VerifiedEntry) -> Value {
    let signed = listed.entry.as_ref();
    let body = signed.map(|signed| signed.body.clone()).unwrap_or_default();
    let mut shown = entry(verified, &body);
    shown["height"] = listed.height.into();
    shown["timestamp_ms"] = listed.timestamp_ms.into();
    shown
}

/// A verified value of the map, or its absence.
pub fn map_value(value: &VerifiedValue) -> Value {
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
pub fn map_message(namespace: &str, key: &[u8], value: &[u8]) -> Value {
    let schema = schema_of(namespace, key);
    let shown = schema.and_then(|schema| write::message(schema, value));
    shown.unwrap_or_else(|| hex::encode(value).into())
}

/// An applicant's verified result. Ranks and batches are counted from 0, as in the messages.
pub fn applicant(
    proof: &v1::ApplicantProof,
    checked: &Checked,
    checkpoint: &CertifiedCheckpoint,
) -> Value {
    let mut result = Map::new();
    result.insert("verdict".to_owned(), verdict_name(&checked.verdict).into());
    if let Some(rank) = checked.verdict.rank() {
        result.insert("rank".to_owned(), rank.into());
    }
    let more = match checked.verdict {
        Verdict::NotDrawnYet { .. } => None,
        Verdict::Won {
            batch, published, ..
        } => {
            result.insert("batch".to_owned(), batch.into());
            Some(("published", published.into()))
        }
        Verdict::Waiting { place, .. } => Some(("place_on_waiting_list", place.into())),
        Verdict::Removed { at_ms } => Some(("removed_at_ms", at_ms.into())),
        Verdict::Annulled { is_last } => Some(("is_last_attempt", is_last.into())),
        _ => None,
    };
    result.extend(more.map(|(name, value)| (name.to_owned(), value)));
    if let Some(rank) = checked.choice_rank {
        result.insert("choice_rank".to_owned(), rank.into());
    }
    json!({
        "kind": "applicant",
        "lottery_id": hex::encode(&proof.lottery_id),
        "serial": proof.serial,
        "result": result,
        "tiers": checked.tiers,
        "place": to_json(&checked.place),
        "lottery": to_json(&checked.lottery),
        "certificate": certificate(checkpoint),
    })
}

fn verdict_name(verdict: &Verdict) -> &'static str {
    match verdict {
        Verdict::NotDrawnYet { .. } => "not-drawn-yet",
        Verdict::Won { .. } => "won",
        Verdict::Promoted { .. } => "promoted",
        Verdict::Waiting { .. } => "waiting",
        Verdict::NotWon { .. } => "not-won",
        Verdict::Struck { .. } => "struck",
        Verdict::Vacated { .. } => "vacated",
        Verdict::Renounced { .. } => "renounced",
        Verdict::Removed { .. } => "removed",
        Verdict::Annulled { .. } => "annulled",
        Verdict::Voided => "voided",
    }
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
                "role": words::word(member.role().as_str_name().trim_start_matches("ROLE_")),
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

/// The message that the map holds under a key, as the table in `docs/formats.md` says; `None` for
/// values that are none.
fn schema_of(namespace: &str, key: &[u8]) -> Option<&'static Schema> {
    Some(match namespace {
        signers::NAMESPACE => v1::Author::schema(),
        signers::KEY_NAMESPACE => v1::AuthorKey::schema(),
        members::NAMESPACE if key.is_empty() => v1::MembershipState::schema(),
        members::NAMESPACE => v1::MemberSet::schema(),
        upgrade::NAMESPACE => v1::RulesChange::schema(),
        allowance::NAMESPACE => v1::AuthorHour::schema(),
        evidence::NAMESPACE => v1::EvidenceState::schema(),
        code::ERASED_NAMESPACE => v1::ErasedState::schema(),
        lottery::NAMESPACE | lottery::BRIEF_NAMESPACE | lottery::ATTEMPT_NAMESPACE => {
            v1::LotteryState::schema()
        }
        lottery::CONTRIBUTING_NAMESPACE => v1::ContributingLotteries::schema(),
        lottery::OBJECTION_NAMESPACE => v1::ObjectionState::schema(),
        lottery::STANDING_NAMESPACE => v1::StandingObjections::schema(),
        lottery::PLACE_NAMESPACE => v1::PlaceState::schema(),
        lottery::REMOVED_NAMESPACE => v1::RemovedRow::schema(),
        lottery::UNIT_NAMESPACE => v1::UnitState::schema(),
        code::MANDATE_NAMESPACE => v1::MandateState::schema(),
        code::REGION_RULE_NAMESPACE => v1::RegionRuleState::schema(),
        code::NAMESPACE => v1::CodeState::schema(),
        code::ORDER_NAMESPACE => v1::OrderState::schema(),
        code::ACTS_OF_NAMESPACE => v1::AuthorityLog::schema(),
        code::COUNTER_NAMESPACE => v1::OrderCounter::schema(),
        code::APPEAL_NAMESPACE => v1::AppealState::schema(),
        code::RECOGNITION_NAMESPACE => v1::RecognitionState::schema(),
        code::ORDER_REJECTION_NAMESPACE => v1::OrderRejectionState::schema(),
        _ => return None,
    })
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// The table of `docs/formats.md`.
    #[test]
    fn every_namespace_has_the_message_that_the_formats_name() {
        let formats = include_str!("../../../docs/formats.md");
        let (_, table) = formats
            .split_once("| namespace | raw key | value |")
            .unwrap();
        let rows = table
            .lines()
            .skip(2)
            .take_while(|line| line.starts_with('|'));
        let mut seen = 0;
        for row in rows {
            let cells: Vec<&str> = row.split('|').map(str::trim).collect();
            let namespace = cells[1].trim_matches('`');
            let named = cells[3].split('`').skip(1).step_by(2).next();
            let named =
                named.filter(|name| !cells[3].contains("not a message") && !name.is_empty());
            let found = schema_of(namespace, b"").map(|schema| schema.name);
            assert_eq!(found, named, "{row}");
            seen += 1;
        }
        assert!(seen > 20);
    }
}
