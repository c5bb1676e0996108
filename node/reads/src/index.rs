//! Finds entries, and reads those that were found.

use std::time::Duration;

use bytes::Bytes;
use cairn_ledger::apps::kv::MAX_NAME;
use cairn_ledger::data::records::Bodies;
use cairn_ledger::data::state::StateError;
use cairn_ledger::edition::TRANSACTIONS;
use cairn_ledger::engine::index::{Index, MAX_SIGNERS, PAGE};
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use ed25519_dalek::SigningKey;
use tonic::{Code, Status};

use crate::errors::{Failure, ReadError, index_not_ready, invalid, reason};
use crate::log::entries;
use crate::request::{check_length, hash};
use crate::view::CertifiedView;

/// A member's index of the entries in a view.
pub trait MemberIndex {
    /// Runs `search` with the index, the chain id, and the key that signs the response. `None`: the index cannot
    /// search a log of this size now.
    fn search<T>(
        &self,
        size: u64,
        search: impl FnOnce(&Index<'_>, &Hash, &SigningKey) -> Result<T, StateError>,
    ) -> Option<T>;

    /// Asks the node to index the public names of this author in the background.
    fn index_public_names(&self, author: &Bytes);
}

/// A page of the leaves that match a search.
pub fn list_leaves(
    view: &dyn CertifiedView,
    index: &impl MemberIndex,
    request: &v1::ListLeavesRequest,
) -> Result<v1::ListLeavesResponse, ReadError> {
    check(request)?;
    let size = searched_size(view, request.tree_size)?;
    let has_transactions = TRANSACTIONS.is_in(view.header().rules_version);
    let response = index.search(size, |index, chain_id, key| {
        if has_transactions && index.omits_transaction(request, size)? {
            return Ok(None);
        }
        index.answer(request, size, chain_id, key).map(Some)
    });
    response.ok_or_else(index_not_ready)?.ok_or_else(|| {
let problem = "has NAMED_VALUE, but later versions are in transactions: add TRANSACTION, and read its writes";
invalid("kinds", problem).into()
})
}

/// A page of the hashes of an author's names.
pub fn list_names(
    view: &dyn CertifiedView,
    index: &impl MemberIndex,
    request: &v1::ListNamesRequest,
) -> Result<v1::ListNamesResponse, ReadError> {
    hash("author", &request.author)?;
    let size = searched_size(view, request.tree_size)?;
    let response = index.search(size, |index, chain_id, key| {
        index.list_names(request, size, chain_id, key)
    });
    Ok(response.ok_or_else(index_not_ready)?)
}

/// A page of an author's public names that start with a prefix.
pub fn list_public_names(
    view: &dyn CertifiedView,
    index: &impl MemberIndex,
    request: &v1::ListPublicNamesRequest,
) -> Result<v1::ListPublicNamesResponse, ReadError> {
    hash("author", &request.author)?;
    for (field, text) in [("prefix", &request.prefix), ("after", &request.after)] {
        if text.len() > MAX_NAME {
            return Err(invalid(field, format!("must have at most {MAX_NAME} bytes")).into());
        }
    }
    let size = searched_size(view, request.tree_size)?;
    let found = index.search(size, |index, _, _| index.list_public_names(request, size));
    let found = found.ok_or_else(index_not_ready)?;
    if found.is_behind {
        index.index_public_names(&request.author);
    }
    let names = found.names.ok_or_else(|| {
        let message = "this node is indexing the author's names: try again shortly";
        Failure::new(Code::Unavailable, reason::INDEX_NOT_READY, message)
            .retry_in(Duration::from_secs(1))
    })?;
    Ok(v1::ListPublicNamesResponse { names })
}

/// The entries at the first of the leaves, as many as fit into a response.
pub async fn batch_get_entries(
    view: &dyn CertifiedView,
    request: &v1::BatchGetEntriesRequest,
    bodies: Bodies,
) -> Result<v1::BatchGetEntriesResponse, ReadError> {
    let leaves = &request.leaf_indexes;
    check_length("leaf_indexes", leaves, PAGE)?;
    view.check_size(leaves.iter().max().map_or(0, |last| last.saturating_add(1)))?;
    let bodies = if request.without_bodies {
        Bodies::None
    } else {
        bodies
    };
    Ok(v1::BatchGetEntriesResponse {
        entries: entries(view, leaves, bodies).await?,
    })
}

fn check(request: &v1::ListLeavesRequest) -> Result<(), Status> {
    if let Some(kind) = request
        .kinds
        .iter()
        .find(|kind| **kind == 0 || v1::EntryKind::try_from(**kind).is_err())
    {
        return Err(invalid(
            "kinds",
            format!("{kind} is not a kind that this node knows"),
        ));
    }
    if !request.subject.is_empty() {
        hash("subject", &request.subject)?;
        if !request.signers.is_empty() {
            return Err(invalid("signers", "must be empty if there is a subject"));
        }
    }
    check_length("signers", &request.signers, MAX_SIGNERS)?;
    request
        .signers
        .iter()
        .try_for_each(|id| hash("signers", id).map(drop))
}

/// The size of the log that a request searches.
fn searched_size(view: &dyn CertifiedView, requested: u64) -> Result<u64, Status> {
    view.check_size(requested)?;
    Ok(if requested == 0 {
        view.header().tree_size
    } else {
        requested
    })
}
