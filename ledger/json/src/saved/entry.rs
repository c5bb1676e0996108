//! Joins the response of `GetEntry` with the proof of that entry.

use std::collections::BTreeSet;

use cairn_ledger::data::log::{TreeId, entry_leaf_hash, read_path};
use cairn_ledger::data::transaction;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::facts::ValueStatus;
use cairn_proto::v1;
use prost::Message as _;
use serde_json::{Map, Value, json};

use super::claims;
use super::error::{SavedError, agree};
use crate::kv::RegisterFacts;

/// The receipt that a path and its entry make. The response has the node's newest checkpoint. If the path was requested
/// for an earlier size, it leads to the `other` checkpoint.
pub(super) fn receipt(
    entry: &v1::Entry,
    response: v1::GetInclusionProofResponse,
    other: Option<v1::Checkpoint>,
    unproven: &mut BTreeSet<String>,
) -> Result<v1::Receipt, SavedError> {
    let signed = entry.entry.clone().unwrap_or_default();
    let inclusion = response.proof.unwrap_or_default();
    agree("entry.leaf_index", entry.leaf_index == inclusion.leaf_index)?;
    let leads_to = |checkpoint: &v1::Checkpoint| {
        let header = v1::Header::decode(&checkpoint.header[..]).ok()?;
        let parent = Hash::from_slice(&inclusion.parent_hash)?;
        let leaf = entry_leaf_hash(&parent, &signed.envelope, &signed.signatures);
        let path = read_path(&inclusion.path).ok()?;
        let root = Hash::from_slice(&header.log_root)?;
        let tree = TreeId::LEDGER.hash();
        tree.verify_inclusion(&leaf, inclusion.leaf_index, header.tree_size, &path, &root)
            .ok()
    };
    let checkpoints = Vec::from_iter(other.into_iter().chain(response.checkpoint));
    let found = checkpoints
        .iter()
        .find(|checkpoint| leads_to(checkpoint).is_some());
    // A wrong path looks the same as one for another size.
    let checkpoint = found.ok_or_else(|| {
        let message = "the path leads from the entry to no checkpoint in the file, so nothing is proven: call \
                       GetReceipt. For a path to an earlier tree_size, append the response of GetCheckpoint that has \
                       this size";
        SavedError::Incomplete(message.to_owned())
    })?;
    if checkpoints.iter().any(|unused| unused != checkpoint) {
        unproven.insert("checkpoint".to_owned());
    }
    Ok(v1::Receipt {
        checkpoint: Some(checkpoint.clone()),
        envelope: signed.envelope,
        signatures: signed.signatures,
        inclusion: Some(inclusion),
        epoch_changes: Vec::new(),
    })
}

/// Compares `entry` and the `facts` beside it with the receipt in `file`, and adds the entry's body to the file.
pub(super) fn add(
    file: &mut v1::ProofFile,
    entry: v1::Entry,
    facts: &Map<String, Value>,
    unproven: &mut BTreeSet<String>,
) -> Result<(), SavedError> {
    let Some(receipt) = &file.receipt else {
        let message =
            "the response of GetEntry belongs with that of GetReceipt or GetInclusionProof";
        return Err(SavedError::Invalid(message.to_owned()));
    };
    let signed = entry.entry.unwrap_or_default();
    let inclusion = receipt.inclusion.clone().unwrap_or_default();
    let header = receipt.checkpoint.clone().unwrap_or_default().header;
    let header = v1::Header::decode(header).unwrap_or_default();
    let envelope = v1::Envelope::decode(&receipt.envelope[..]).unwrap_or_default();
    agree("entry.entry.envelope", signed.envelope == receipt.envelope)?;
    agree(
        "entry.entry.signatures",
        signed.signatures == receipt.signatures,
    )?;
    agree("entry.leaf_index", entry.leaf_index == inclusion.leaf_index)?;
    agree(
        "entry.parent_hash",
        entry.parent_hash.is_empty() || entry.parent_hash == inclusion.parent_hash,
    )?;
    agree("entry.height", entry.height <= header.height)?;
    agree(
        "entry.timestamp_ms",
        entry.timestamp_ms <= header.timestamp_ms,
    )?;
    agree(
        "entry.entry.values",
        transaction::check_served(&envelope, &signed.body, &signed.values).is_ok(),
    )?;
    if file.body.is_empty() {
        file.body = signed.body.clone();
    }
    agree(
        "entry.entry.body",
        signed.body.is_empty() || signed.body == file.body,
    )?;
    let stated = [
        ("entry.height", entry.height > 0),
        ("entry.timestamp_ms", entry.timestamp_ms > 0),
        ("entry.author_id", !entry.author_id.is_empty()),
        ("entry.body_erased", entry.body_erased),
        ("entry.erased_values", !entry.erased_values.is_empty()),
    ];
    let stated = stated.into_iter().filter(|(_, is_stated)| *is_stated);
    unproven.extend(stated.map(|(name, _)| name.to_owned()));
    let status = Some(ValueStatus::MayBeReplaced);
    let proven = RegisterFacts::of(status, &envelope, &signed.body, &signed.values);
    claims::compare("entry.", facts, &json!(proven), unproven)
}
