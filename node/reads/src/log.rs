//! Entries, receipts and proofs of the log. `bodies` says whether the caller may read restricted bodies.

use bytes::Bytes;
use cairn_ledger::data::map;
use cairn_ledger::data::records::{self, Bodies};
use cairn_ledger::data::state::{StateError, StateRead};
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_ledger::runtime::signers;
use cairn_proto::v1;
use prost::Message as _;
use tonic::Status;

pub use crate::author_entries::list_author_entries;
use crate::errors::{ReadError, invalid, not_found, reason};
use crate::request::{ByteBudget, MAX_LIST_BYTES, Page, check_length, hash, page_size};
use crate::view::{CertifiedView, History};

/// Leaf indexes in one batch of proofs: about 700 bytes each.
pub const MAX_PROOFS: usize = 1_000;

/// The certificate, with the path from an earlier size if the request has one.
pub fn get_checkpoint(
    view: &dyn CertifiedView,
    request: &v1::GetCheckpointRequest,
) -> Result<v1::GetCheckpointResponse, ReadError> {
    let old = request.old_size;
    view.check_size(old)?;
    let proof = (old > 0).then(|| consistency(view, old, view.header().tree_size));
    Ok(v1::GetCheckpointResponse {
        checkpoint: Some(view.checkpoint()),
        consistency: proof.transpose()?,
    })
}

/// The path between two sizes of the log.
pub fn get_consistency_proof(
    view: &dyn CertifiedView,
    request: &v1::GetConsistencyProofRequest,
) -> Result<v1::GetConsistencyProofResponse, ReadError> {
    let new = match request.new_size {
        0 => view.header().tree_size,
        new => new,
    };
    // An old size above a stated new one is invalid, however far this node is.
    if request.new_size == 0 || request.old_size <= new {
        view.check_size(new.max(request.old_size))?;
    }
    let proof = consistency(view, request.old_size, new)?;
    Ok(v1::GetConsistencyProofResponse { proof: Some(proof) })
}

/// One entry.
pub fn get_entry(
    view: &dyn CertifiedView,
    history: &dyn History,
    request: &v1::GetEntryRequest,
    bodies: Bodies,
) -> Result<v1::GetEntryResponse, ReadError> {
    let leaf = leaf(view, history, request.key.clone().map(Key::from))?;
    Ok(v1::GetEntryResponse {
        entry: Some(entry(view, leaf, bodies)?),
    })
}

/// The position of a listing of entries, and the most entries on its next page.
pub fn page_of_entries(
    view: &dyn CertifiedView,
    request: &v1::ListEntriesRequest,
) -> Result<(Page, usize), Status> {
    let size = page_size(request.page_size, 100, 1_000)?;
    let tree_size = view.header().tree_size;
    let page = match (request.page_token.is_empty(), request.start_leaf) {
        (true, next) => {
            view.check_size(next)?;
            Page { tree_size, next }
        }
        (false, 0) => Page::from_token(&request.page_token, tree_size)?,
        (false, _) => return Err(invalid("start_leaf", "is only for the first page")),
    };
    Ok((page, size))
}

/// A page of entries.
pub async fn list_entries(
    view: &dyn CertifiedView,
    request: &v1::ListEntriesRequest,
    bodies: Bodies,
) -> Result<v1::ListEntriesResponse, ReadError> {
    let (page, size) = page_of_entries(view, request)?;
    let bodies = if request.without_bodies {
        Bodies::None
    } else {
        bodies
    };
    let leaves = Vec::from_iter((page.next..page.tree_size).take(size));
    let entries = entries(view, &leaves, bodies).await?;
    let next = page.next + entries.len() as u64;
    Ok(v1::ListEntriesResponse {
        entries,
        next_page_token: page.token_if(next < page.tree_size, next),
        next_leaf: next,
    })
}

/// The path of one entry.
pub fn get_inclusion_proof(
    view: &dyn CertifiedView,
    history: &dyn History,
    request: &v1::GetInclusionProofRequest,
) -> Result<v1::GetInclusionProofResponse, ReadError> {
    let leaf = leaf(view, history, request.key.clone().map(Key::from))?;
    view.check_size(request.tree_size)?;
    let size = match request.tree_size {
        0 => view.header().tree_size,
        size if size <= leaf => {
            let what = format!("a tree of {size} leaves has no leaf {leaf}");
            return Err(invalid("tree_size", what).into());
        }
        size => size,
    };
    Ok(v1::GetInclusionProofResponse {
        proof: Some(inclusion(view, leaf, size)?),
        checkpoint: Some(view.checkpoint()),
    })
}

/// The paths of several entries.
pub fn batch_get_inclusion_proofs(
    view: &dyn CertifiedView,
    history: &dyn History,
    request: &v1::BatchGetInclusionProofsRequest,
) -> Result<v1::BatchGetInclusionProofsResponse, ReadError> {
    let leaves = &request.leaf_indexes;
    check_length("leaf_indexes", leaves, MAX_PROOFS)?;
    for index in leaves {
        leaf(view, history, Some(Key::Leaf(*index)))?;
    }
    let proofs = view.prove_entries(leaves, view.header().tree_size);
    Ok(v1::BatchGetInclusionProofsResponse {
        proofs: proofs.map_err(ReadError::unreadable)?,
        checkpoint: Some(view.checkpoint()),
    })
}

/// The receipt of one entry.
pub fn get_receipt(
    view: &dyn CertifiedView,
    history: &dyn History,
    request: &v1::GetReceiptRequest,
) -> Result<v1::GetReceiptResponse, ReadError> {
    let leaf = leaf(view, history, request.key.clone().map(Key::from))?;
    let (entry, height) =
        records::read_signed(view.state(), leaf)?.ok_or_else(|| missing_leaf(leaf))?;
    // The first certificate after the entry gives the earliest time by which it existed.
    let checkpoint = history
        .first_checkpoint_of(height)?
        .unwrap_or_else(|| view.checkpoint());
    let header: v1::Header =
        canonical::decode(&checkpoint.header).map_err(ReadError::unreadable)?;
    Ok(v1::GetReceiptResponse {
        receipt: Some(v1::Receipt {
            envelope: entry.envelope,
            signatures: entry.signatures,
            inclusion: Some(inclusion(view, leaf, header.tree_size)?),
            checkpoint: Some(checkpoint),
            epoch_changes: view.epoch_changes(header.epoch)?,
        }),
    })
}

/// The path between two sizes that the view covers.
pub fn consistency(
    view: &dyn CertifiedView,
    old: u64,
    new: u64,
) -> Result<v1::ConsistencyProof, ReadError> {
    if old > new {
        return Err(invalid("old_size", format!("{old} is above the new size {new}")).into());
    }
    let path = view
        .prove_consistency(old, new)
        .map_err(ReadError::unreadable)?;
    Ok(v1::ConsistencyProof {
        path: path.into_iter().map(Hash::to_bytes).collect(),
    })
}

/// The entries at the first of these leaves, as many as fit into a response.
pub(crate) async fn entries(
    view: &dyn CertifiedView,
    leaves: &[u64],
    bodies: Bodies,
) -> Result<Vec<v1::Entry>, ReadError> {
    let mut entries = Vec::new();
    let mut budget = ByteBudget::new(MAX_LIST_BYTES);
    for leaf in leaves {
        let entry = entry(view, *leaf, bodies)?;
        if !budget.try_take(entry.encoded_len()) {
            break;
        }
        entries.push(entry);
        // Reading is synchronous; without this, one page would delay all other calls.
        tokio::task::yield_now().await;
    }
    Ok(entries)
}

/// An entry that the view covers.
fn entry(view: &dyn CertifiedView, leaf: u64, bodies: Bodies) -> Result<v1::Entry, ReadError> {
    let mut entry =
        records::read_entry(view.state(), leaf, bodies)?.ok_or_else(|| missing_leaf(leaf))?;
    add_facts_of_map(view.state(), &mut entry)?;
    Ok(entry)
}

/// Adds the author's id and what is erased, without which a follower of a register would miss changes.
fn add_facts_of_map(state: &dyn StateRead, entry: &mut v1::Entry) -> Result<(), StateError> {
    let Some(signed) = &entry.entry else {
        return Ok(());
    };
    let key = v1::Envelope::decode(signed.envelope.clone())
        .unwrap_or_default()
        .author;
    let owner: Option<v1::AuthorKey> = map::message(state, signers::KEY_NAMESPACE, &key)?;
    let erased = records::erased::parts(state, signed)?;
    entry.author_id = owner.unwrap_or_default().author;
    entry.body_erased = erased.body;
    entry.erased_values = erased.values.into_iter().map(u32::from).collect();
    Ok(())
}

fn inclusion(
    view: &dyn CertifiedView,
    leaf: u64,
    size: u64,
) -> Result<v1::InclusionProof, ReadError> {
    let mut proofs = view
        .prove_entries(&[leaf], size)
        .map_err(ReadError::unreadable)?;
    Ok(proofs.swap_remove(0))
}

fn missing_leaf(leaf: u64) -> ReadError {
    ReadError::unreadable(format!(
        "leaf {leaf} is certified but missing from the state"
    ))
}

/// The leaf that a request specifies, if the view covers it.
fn leaf(
    view: &dyn CertifiedView,
    history: &dyn History,
    key: Option<Key>,
) -> Result<u64, ReadError> {
    let size = view.header().tree_size;
    let not_covered = |what: String| {
        let hint = history.other_nodes_hint();
        let message = format!("{what} is not covered by the newest certified checkpoint{hint}");
        Err(not_found(reason::ENTRY_NOT_FOUND, message).into())
    };
    match key.ok_or_else(|| invalid("key", "entry_id or leaf_index is missing"))? {
        Key::Leaf(leaf) if leaf < size => Ok(leaf),
        Key::Leaf(leaf) => not_covered(format!("leaf {leaf}")),
        Key::Id(id) => {
            let id = hash("entry_id", &id)?;
            let status = history.entry_status(&id)?;
            match status.state() {
                // The view can lag behind the certificate, for example while its state is rebuilt.
                v1::EntryState::Certified => {
                    view.check_size(status.leaf_index + 1)?;
                    Ok(status.leaf_index)
                }
                v1::EntryState::Committed if status.leaf_index < size => Ok(status.leaf_index),
                _ => not_covered(format!("entry {id}")),
            }
        }
    }
}

/// How a request names an entry.
enum Key {
    Id(Bytes),
    Leaf(u64),
}

impl From<v1::get_entry_request::Key> for Key {
    fn from(key: v1::get_entry_request::Key) -> Key {
        match key {
            v1::get_entry_request::Key::EntryId(id) => Key::Id(id),
            v1::get_entry_request::Key::LeafIndex(leaf) => Key::Leaf(leaf),
        }
    }
}

impl From<v1::get_inclusion_proof_request::Key> for Key {
    fn from(key: v1::get_inclusion_proof_request::Key) -> Key {
        match key {
            v1::get_inclusion_proof_request::Key::EntryId(id) => Key::Id(id),
            v1::get_inclusion_proof_request::Key::LeafIndex(leaf) => Key::Leaf(leaf),
        }
    }
}

impl From<v1::get_receipt_request::Key> for Key {
    fn from(key: v1::get_receipt_request::Key) -> Key {
        match key {
            v1::get_receipt_request::Key::EntryId(id) => Key::Id(id),
            v1::get_receipt_request::Key::LeafIndex(leaf) => Key::Leaf(leaf),
        }
    }
}
