//! Fetches proofs as files, which anybody can verify offline with the ledger's chain id.
//!
//! Each proof is verified before it is returned. If a node reports that something is missing, the absence must be
//! proven. Otherwise, the result is unknown.

use bytes::Bytes;
use cairn_json::entry::EntryFacts;
use cairn_json::lottery::ApplicantFacts;
use cairn_json::map::MapFacts;
use cairn_json::proof::{self, Facts};
use cairn_ledger::apps::health_codes::code;
use cairn_ledger::apps::lottery;
use cairn_ledger::data::records::erased::has_restricted_body;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::{self, Hash};
use cairn_ledger::verify;
use cairn_ledger::verify::facts::ReadingTime;
use cairn_proto::v1;
use serde_json::Value;

use crate::failure::{Failure, FailureKind};
use crate::ids::EntryKey;
use crate::session::{Session, false_proof, lottery_client, rejected};
use crate::{entries, system};

/// A verified proof.
#[derive(Debug)]
pub struct Proof {
    /// The proof file, which anybody can verify offline.
    pub file: v1::ProofFile,
    /// What the proof establishes, in the format of `cairn_json::proof::verify_at`.
    pub facts: Value,
}

impl Proof {
    fn new(session: &Session, file: v1::ProofFile, proven: Facts) -> Proof {
        let facts = proven.on_ledger(&session.chain);
        Proof { file, facts }
    }
}

/// Verifies a proof file of the ledger `chain_id` offline, and returns the facts that the file proves.
///
/// A prize whose deadline has passed since the proof was created is reported as unknown, not as redeemable.
pub fn verify_file(chain_id: &Hash, file: &[u8]) -> Result<Value, proof::Unproven> {
    proof::verify_at(chain_id, file, None, ReadingTime::Clock(system::now_ms()))
}

/// Fails if the proof of a list has so many encoded `bytes` that verifiers would refuse its file.
pub fn check_size_of_list(bytes: usize) -> Result<(), Failure> {
    // The text of a file has Base64 and line breaks, which add less than three eighths.
    if bytes <= verify::MAX_FILE_BYTES / 11 * 8 {
        return Ok(());
    }
    Err(Failure::failed(format!(
        "the list does not fit into a proof file, which has at most {} MiB; specify a shorter period",
        verify::MAX_FILE_BYTES >> 20
    )))
}

/// Whether only its owner may read a saved copy of this proof.
pub fn is_private(file: &v1::ProofFile) -> bool {
    // Whoever knows a health code can follow its holder's status.
    let has_code = (file.map_receipt.iter()).any(|receipt| receipt.namespace == code::NAMESPACE);
    has_code || has_restricted_content(file)
}

/// Whether the file has a restricted body, or a restricted value of a transaction.
fn has_restricted_content(file: &v1::ProofFile) -> bool {
    let is_restricted = |envelope: &Bytes, body: &Bytes| {
        let envelope = canonical::decode::<v1::Envelope>(envelope);
        !body.is_empty() && envelope.is_ok_and(|envelope| has_restricted_body(&envelope))
    };
    let has_restricted_value = |version: &v1::KvVersion| {
        let is_restricted_write = version.state.as_ref().is_some_and(|state| state.restricted);
        (is_restricted_write && !version.value.is_empty())
            || (version.entry.iter()).any(|entry| is_restricted(&entry.envelope, &entry.body))
    };
    let past = file.past.iter().flat_map(|proof| &proof.versions);
    let pages = file.kv.iter().chain(past).flat_map(|proof| &proof.pages);
    pages
        .flat_map(|page| &page.versions)
        .any(has_restricted_value)
        || (file.receipt.iter()).any(|receipt| is_restricted(&receipt.envelope, &file.body))
}

/// Proves that an entry is in the log, with the earliest date that any node proves. The file contains the entry's
/// body if the node serves the body.
pub async fn entry(session: &Session, key: EntryKey) -> Result<Proof, Failure> {
    session.with_each_node(|| entry_once(session, key)).await
}

async fn entry_once(session: &Session, key: EntryKey) -> Result<Proof, Failure> {
    let (receipt, verified) = session.earliest_receipt(key).await?;
    let body = match verified.envelope.body_len {
        0 => Bytes::new(),
        _ => shown_body(session, verified.leaf_index).await?,
    };
    if !body.is_empty() && verified.envelope.body_hash != hash::plain(&body).to_bytes() {
        let node = session.node();
        let message = format!("{node} sent another body than that of {key}");
        return Err(Failure::invalid_proof(message));
    }
    let proven = Facts::Entry(EntryFacts::of(&verified, &body));
    let file = verify::entry_file(&session.chain, receipt, body);
    Ok(Proof::new(session, file, proven))
}

/// The body as the node shows it; empty if it is restricted or was erased.
async fn shown_body(session: &Session, leaf: u64) -> Result<Bytes, Failure> {
    let found = entries::fetch(session, leaf).await?;
    Ok(found.entry.unwrap_or_default().body)
}

/// Proves a value in the map, or that a key has no value.
pub async fn map(session: &Session, namespace: &str, key: &[u8]) -> Result<Proof, Failure> {
    let (receipt, value) = session.map_receipt(namespace, key).await?;
    let file = verify::map_file(&session.chain, receipt);
    let proven = Facts::Map(MapFacts::of(&session.chain, &value, system::now_ms()));
    Ok(Proof::new(session, file, proven))
}

/// Proves an applicant's result.
pub async fn applicant(
    session: &Session,
    lottery_id: &Hash,
    serial: u64,
) -> Result<Proof, Failure> {
    let found = match of_applicant(session, lottery_id, serial).await {
        // An absence with a cause, such as a stale response, is explained already.
        Err(failure) if failure.kind() == FailureKind::NotFound && failure.cause().is_none() => {
            return Err(absent(session, lottery_id, serial, failure).await?);
        }
        found => found?,
    };
    let verified = verify::applicant(&session.chain, &found, None);
    let (checked, checkpoint) = verified.map_err(rejected)?;
    let (chain, now_ms) = (&session.chain, system::now_ms());
    let proven = Facts::Applicant(ApplicantFacts::of(
        chain,
        &found,
        &checked,
        &checkpoint,
        false,
        now_ms,
    ));
    let file = verify::applicant_file(&session.chain, found);
    Ok(Proof::new(session, file, proven))
}

/// The proof of one row, from the first node that sends a valid one.
pub async fn of_applicant(
    session: &Session,
    lottery_id: &Hash,
    serial: u64,
) -> Result<v1::ApplicantProof, Failure> {
    let work = || of_applicant_once(session, lottery_id, serial);
    session.with_each_node(work).await
}

async fn of_applicant_once(
    session: &Session,
    lottery_id: &Hash,
    serial: u64,
) -> Result<v1::ApplicantProof, Failure> {
    let request = v1::GetApplicantProofRequest {
        lottery_id: lottery_id.to_bytes(),
        serial,
    };
    let min = session.min_tree_size().await?;
    let answer = session.retry("requesting the applicant's proof", async |channel| {
        let mut client = lottery_client(channel);
        let response = client.get_applicant_proof(request.clone()).await?;
        let proof = response.get_ref().proof.as_ref();
        min.check(proof.and_then(|proof| proof.checkpoint.as_ref()))?;
        Ok(response)
    });
    let mut proof = answer.await?.into_inner().proof.unwrap_or_default();
    session
        .complete(&mut proof.epoch_changes, proof.checkpoint.as_ref())
        .await?;
    is_of(&proof, lottery_id, serial).map_err(|failure| failure.during(session.node()))?;
    let verified = verify::applicant(&session.chain, &proof, None);
    let (_, checkpoint) = verified.map_err(|error| false_proof(session.node(), error))?;
    session.check_not_outdated(&checkpoint)?;
    Ok(proof)
}

/// Checks that a proof is of this row.
pub fn is_of(proof: &v1::ApplicantProof, lottery_id: &Hash, serial: u64) -> Result<(), Failure> {
    if proof.lottery_id == lottery_id.as_bytes().as_slice() && proof.serial == serial {
        return Ok(());
    }
    let message = format!("the proof is for another row than serial {serial} of {lottery_id}");
    Err(Failure::invalid_proof(message))
}

/// Whether the row that a node does not find is proven to be absent.
async fn absent(
    session: &Session,
    lottery_id: &Hash,
    serial: u64,
    not_found: Failure,
) -> Result<Failure, Failure> {
    let key = lottery_id.as_bytes();
    let found: Option<v1::LotteryState> = session.map_message(lottery::NAMESPACE, key).await?;
    let node = session.node();
    Ok(match found {
        None => Failure::not_found(format!("there is no lottery {lottery_id}")),
        Some(lottery) if lottery.rows <= serial => Failure::not_found(format!(
            "lottery {lottery_id} has no serial {serial}: it has {} rows, counted from 0",
            lottery.rows
        )),
        Some(_) => not_found.into_kind(FailureKind::Unknown).map(|said| {
            format!(
                "{node} has no proof for serial {serial} of lottery {lottery_id}, although the lottery \
                 has this row. The node reported: {said}"
            )
        }),
    })
}
