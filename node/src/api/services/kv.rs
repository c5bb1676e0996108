//! `KvService`: the values under names, with proofs. Restricted ones are shown as the bodies of entries are, and to
//! their own author.

use std::fmt;
use std::sync::Arc;

use cairn_ledger::engine::own_values;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_proto::v1::kv_service_server::KvService;
use cairn_reads::request::check_length;
use cairn_reads::{CertifiedView as _, kv};
use tonic::{Code, Request, Response, Status};

use super::disk_reads::answer;
use super::inbox;
use super::reader::{MemberHistory, ReadOptions, Reader};
use crate::api::audit_log::{AuditLog, RestrictedAccess};
use crate::api::errors::{Failure, invalid, no_registers, reason};
use crate::api::limits::connections::Connection;
use crate::backend::Backend;
use crate::inbox::InboxFailure;

/// Implements `KvService`.
pub struct KvApi {
    pub backend: Backend,
    pub restricted: RestrictedAccess,
    /// For authors who read their own values, on any listener.
    pub audit_log: Arc<AuditLog>,
    pub chain_id: Hash,
    /// The number of this node's member.
    pub member: u64,
}

impl KvApi {
    /// The view for a read of the values under `key`. Logs the read.
    async fn reader<R>(
        &self,
        request: &Request<R>,
        key: Hash,
        options: ReadOptions,
    ) -> Result<Reader, Status> {
        let reader = Reader::linearizable(&self.backend, request, options).await?;
        self.restricted
            .read(request, format_args!("the values under {key}"))?;
        Ok(reader)
    }
}

#[tonic::async_trait]
impl KvService for KvApi {
    async fn get_value(
        &self,
        request: Request<v1::GetValueRequest>,
    ) -> Result<Response<v1::GetValueResponse>, Status> {
        let message = request.get_ref();
        let key = kv::checked_name(&message.author, &message.name)?;
        let options = ReadOptions {
            min_tree_size: message.min_tree_size,
            local: message.local,
        };
        let reader = self.reader(&request, key, options).await?;
        let bodies = self.restricted.bodies();
        let request = request.into_inner();
        reader
            .answer(move |view| kv::get_value(view, &request, bodies))
            .await
    }

    async fn list_versions(
        &self,
        request: Request<v1::ListVersionsRequest>,
    ) -> Result<Response<v1::ListVersionsResponse>, Status> {
        let message = request.get_ref();
        let key = kv::checked_name(&message.author, &message.name)?;
        let options = ReadOptions {
            min_tree_size: message.min_tree_size,
            // Earlier versions never change.
            local: message.local || message.from_version > 0,
        };
        let reader = self.reader(&request, key, options).await?;
        let bodies = self.restricted.bodies();
        let request = request.into_inner();
        reader
            .answer(move |view| kv::list_versions(view, &request, bodies))
            .await
    }

    async fn get_past_value(
        &self,
        request: Request<v1::GetPastValueRequest>,
    ) -> Result<Response<v1::GetPastValueResponse>, Status> {
        let message = request.get_ref();
        let key = kv::checked_name(&message.author, &message.name)?;
        let history = MemberHistory(self.backend.core().ok_or_else(no_registers)?.clone());
        let options = ReadOptions {
            min_tree_size: message.min_tree_size,
            local: message.local,
        };
        let reader = self.reader(&request, key, options).await?;
        let bodies = self.restricted.bodies();
        let request = request.into_inner();
        reader
            .answer(move |view| kv::get_past_value(view, view.epochs(), &history, &request, bodies))
            .await
    }

    async fn batch_get_versions(
        &self,
        request: Request<v1::BatchGetVersionsRequest>,
    ) -> Result<Response<v1::BatchGetVersionsResponse>, Status> {
        let message = request.get_ref();
        // An invalid request does not run the barrier.
        kv::checked_hashes(&message.name_hashes)?;
        let options = ReadOptions {
            min_tree_size: message.min_tree_size,
            local: message.local,
        };
        let reader = Reader::linearizable(&self.backend, &request, options).await?;
        let request = request.into_inner();
        reader
            .answer(move |view| kv::batch_get_versions(view, &request))
            .await
    }

    async fn batch_get_values(
        &self,
        request: Request<v1::BatchGetValuesRequest>,
    ) -> Result<Response<v1::BatchGetValuesResponse>, Status> {
        let message = request.get_ref();
        let names = kv::checked_hashes(&message.name_hashes)?;
        let named = fmt::from_fn(|f| names.iter().try_for_each(|name| write!(f, " {name}")));
        let options = ReadOptions {
            min_tree_size: message.min_tree_size.max(message.at_tree_size),
            // The state at a given size never changes.
            local: message.local || message.at_tree_size > 0,
        };
        let reader = Reader::linearizable(&self.backend, &request, options).await?;
        self.restricted
            .read(&request, format_args!("the latest values under{named}"))?;
        let bodies = self.restricted.bodies();
        let request = request.into_inner();
        reader
            .answer(move |view| kv::batch_get_values(view, &request, bodies))
            .await
    }

    async fn batch_get_own_bodies(
        &self,
        request: Request<v1::BatchGetOwnBodiesRequest>,
    ) -> Result<Response<v1::BatchGetOwnBodiesResponse>, Status> {
        if !Connection::of(&request)?.is_private() {
            let message = "restricted values are sent only over TLS, or on the node's own machine; use a node whose \
                           address begins with https://";
            return Err(Failure::new(Code::PermissionDenied, reason::TLS_REQUIRED, message).into());
        }
        let request = request.into_inner();
        let leaves = &request.leaf_indexes;
        check_length("leaf_indexes", leaves, kv::MAX_NAMES)?;
        if ![0, leaves.len()].contains(&request.positions.len()) {
            return Err(invalid(
                "positions",
                "must be empty, or have one item for each leaf",
            ));
        }
        let locations = Vec::from_iter(own_values::locations(&request));
        let reader = Reader::newest(&self.backend)?;
        let last = leaves.iter().max();
        reader.check_size(last.map_or(0, |last| last.saturating_add(1)))?;
        let (chain_id, member, now_ms) = (self.chain_id, self.member, self.backend.now_ms());
        let read = answer(move || {
            own_values::answer(&chain_id, &*reader.view, &request, member, now_ms)
                .map_err(|denied| inbox::status(InboxFailure::Denied(denied)))
        });
        let (author, answer) = read.await?.into_inner();
        if !answer.bodies.is_empty() {
            let who = format!("the author {}", hex::encode(author));
            let (leaves, positions): (Vec<u64>, Vec<u32>) =
                locations.into_iter().take(answer.bodies.len()).unzip();
            (self.audit_log).record(
                &who,
                format_args!("its own entries {leaves:?}, writes {positions:?}"),
            )?;
        }
        Ok(Response::new(answer))
    }
}
