//! `IndexService`: finds entries, and reads those that were found.

use std::sync::Arc;

use bytes::Bytes;
use cairn_ledger::data::state::StateError;
use cairn_ledger::engine;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_proto::v1::index_service_server::IndexService;
use cairn_reads::index::{self, MemberIndex};
use ed25519_dalek::SigningKey;
use tonic::{Request, Response, Status};

use super::reader::{ReadOptions, Reader, respond};
use crate::api::audit_log::RestrictedAccess;
use crate::api::errors;
use crate::backend::Backend;
use crate::index::Index;

/// Implements `IndexService`.
pub struct IndexApi {
    pub backend: Backend,
    pub index: Arc<Index>,
    pub restricted: RestrictedAccess,
}

/// The index, together with the view that has the entries which it lacks.
pub(super) struct IndexOfView<'a>(pub &'a Index, pub &'a Reader);

impl MemberIndex for IndexOfView<'_> {
    fn search<T>(
        &self,
        size: u64,
        search: impl FnOnce(&engine::index::Index<'_>, &Hash, &SigningKey) -> Result<T, StateError>,
    ) -> Option<T> {
        self.0.search(&self.1.view, size, search)
    }

    fn index_public_names(&self, author: &Bytes) {
        self.0.index_public_names(author);
    }
}

#[tonic::async_trait]
impl IndexService for IndexApi {
    async fn list_leaves(
        &self,
        request: Request<v1::ListLeavesRequest>,
    ) -> Result<Response<v1::ListLeavesResponse>, Status> {
        let reader = Reader::newest(&self.backend)?;
        respond(index::list_leaves(
            &reader,
            &IndexOfView(&self.index, &reader),
            request.get_ref(),
        ))
    }

    async fn list_names(
        &self,
        request: Request<v1::ListNamesRequest>,
    ) -> Result<Response<v1::ListNamesResponse>, Status> {
        let message = request.get_ref();
        let options = ReadOptions {
            min_tree_size: message.tree_size,
            // The names up to a given size never change.
            local: message.tree_size > 0,
        };
        let reader = Reader::linearizable(&self.backend, &request, options).await?;
        respond(index::list_names(
            &reader,
            &IndexOfView(&self.index, &reader),
            message,
        ))
    }

    async fn list_public_names(
        &self,
        request: Request<v1::ListPublicNamesRequest>,
    ) -> Result<Response<v1::ListPublicNamesResponse>, Status> {
        let message = request.get_ref();
        let options = ReadOptions {
            min_tree_size: message.tree_size,
            // The caller has said which writes the response must cover.
            local: message.tree_size > 0,
        };
        let reader = Reader::linearizable(&self.backend, &request, options).await?;
        respond(index::list_public_names(
            &reader,
            &IndexOfView(&self.index, &reader),
            message,
        ))
    }

    async fn batch_get_entries(
        &self,
        request: Request<v1::BatchGetEntriesRequest>,
    ) -> Result<Response<v1::BatchGetEntriesResponse>, Status> {
        let message = request.get_ref();
        let reader = Reader::newest(&self.backend)?;
        let response = index::batch_get_entries(&reader, message, self.restricted.bodies())
            .await
            .map_err(errors::of_read)?;
        if !message.without_bodies {
            self.restricted.read(
                &request,
                format_args!("the entries {:?}", message.leaf_indexes),
            )?;
        }
        Ok(Response::new(response))
    }
}
