//! `IndexService`: finds entries, and reads those that were found.

use std::sync::Arc;

use cairn_ledger::data::records::Bodies;
use cairn_ledger::engine::index::{MAX_SIGNERS, PAGE};
use cairn_proto::v1;
use cairn_proto::v1::index_service_server::IndexService;
use tonic::{Code, Request, Response, Status};

use super::ledger::{check_size_reached, entries};
use super::reader::{Reader, hash};
use crate::api::audit_log::RestrictedAccess;
use crate::api::errors::{Failure, invalid, reason};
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
            format!("{kind} is no kind that this node knows"),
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

#[tonic::async_trait]
impl IndexService for IndexApi {
    async fn list_leaves(
        &self,
        request: Request<v1::ListLeavesRequest>,
    ) -> Result<Response<v1::ListLeavesResponse>, Status> {
        let request = request.into_inner();
        check(&request)?;
        let reader = Reader::newest(&self.backend)?;
        let size = match request.tree_size {
            0 => reader.header().tree_size,
            size => size,
        };
        check_size_reached(&reader, size)?;
        let answer = self.index.answer(&reader.view, &request, size);
        answer.map(Response::new).ok_or_else(|| {
            let message =
                "this node is still building its index: ask another one, or use ListEntries";
            Failure::new(Code::Unavailable, reason::INDEX_NOT_READY, message).into()
        })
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
        check_size_reached(
            &reader,
            leaves.iter().max().map_or(0, |last| last.saturating_add(1)),
        )?;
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
