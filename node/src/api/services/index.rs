//! `IndexService`: finds entries, and reads those that were found.

use std::sync::Arc;

use cairn_ledger::data::records::Bodies;
use cairn_ledger::edition::TRANSACTIONS;
use cairn_ledger::engine::index::{MAX_SIGNERS, PAGE};
use cairn_proto::v1;
use cairn_proto::v1::index_service_server::IndexService;
use tonic::{Request, Response, Status};

use super::ledger::entries;
use super::reader::{ReadOptions, Reader, hash};
use crate::api::audit_log::RestrictedAccess;
use crate::api::errors::{self, invalid};
use crate::backend::Backend;
use crate::index::Index;

/// Implements `IndexService`.
pub struct IndexApi {
    pub backend: Backend,
    pub index: Arc<Index>,
    pub restricted: RestrictedAccess,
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
    if request.signers.len() > MAX_SIGNERS {
        return Err(invalid(
            "signers",
            format!("must have at most {MAX_SIGNERS} items"),
        ));
    }
    request
        .signers
        .iter()
        .try_for_each(|id| hash("signers", id).map(drop))
}

/// The size of the log that a request searches.
fn searched_size(reader: &Reader, requested: u64) -> Result<u64, Status> {
    reader.check_size(requested)?;
    Ok(if requested == 0 {
        reader.header().tree_size
    } else {
        requested
    })
}

#[tonic::async_trait]
impl IndexService for IndexApi {
    async fn list_leaves(
        &self,
        request: Request<v1::ListLeavesRequest>,
    ) -> Result<Response<v1::ListLeavesResponse>, Status> {
        let request = request.into_inner();
        check(&request)?;
        let reader = Reader::newest(&self.backend)?;
        let size = searched_size(&reader, request.tree_size)?;
        let has_transactions = TRANSACTIONS.is_in(reader.header().rules_version);
        let response = self
            .index
            .search(&reader.view, size, |index, chain_id, key| {
                if has_transactions && index.omits_transaction(&request, size)? {
                    return Ok(None);
                }
                index.answer(&request, size, chain_id, key).map(Some)
            });
        let response = response.ok_or_else(errors::index_not_ready)?.ok_or_else(|| {
            invalid(
                "kinds",
                "has NAMED_VALUE, but later versions are in transactions: add TRANSACTION, and read its writes",
            )
        })?;
        Ok(Response::new(response))
    }

    async fn list_names(
        &self,
        request: Request<v1::ListNamesRequest>,
    ) -> Result<Response<v1::ListNamesResponse>, Status> {
        hash("author", &request.get_ref().author)?;
        let options = ReadOptions {
            min_tree_size: request.get_ref().tree_size,
            // The names up to a given size never change.
            local: request.get_ref().tree_size > 0,
        };
        let reader = Reader::linearizable(&self.backend, &request, options).await?;
        let request = request.into_inner();
        let size = searched_size(&reader, request.tree_size)?;
        let response = self
            .index
            .search(&reader.view, size, |index, chain_id, key| {
                index.list_names(&request, size, chain_id, key)
            });
        response
            .map(Response::new)
            .ok_or_else(errors::index_not_ready)
    }

    async fn batch_get_entries(
        &self,
        request: Request<v1::BatchGetEntriesRequest>,
    ) -> Result<Response<v1::BatchGetEntriesResponse>, Status> {
        let leaves = &request.get_ref().leaf_indexes;
        if leaves.len() > PAGE {
            return Err(invalid(
                "leaf_indexes",
                format!("must have at most {PAGE} items"),
            ));
        }
        let reader = Reader::newest(&self.backend)?;
        reader.check_size(leaves.iter().max().map_or(0, |last| last.saturating_add(1)))?;
        let bodies = if request.get_ref().without_bodies {
            Bodies::None
        } else {
            self.restricted
                .read(&request, format_args!("the entries {leaves:?}"))?;
            self.restricted.bodies()
        };
        let entries = entries(&reader, leaves.clone(), bodies).await?;
        Ok(Response::new(v1::BatchGetEntriesResponse { entries }))
    }
}
