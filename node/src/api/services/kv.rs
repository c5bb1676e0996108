//! `KvService`: the values under names, with proofs. Restricted ones are shown as the bodies of entries are, and to
//! their own author.

use std::fmt;
use std::sync::Arc;

use bytes::Bytes;
use cairn_ledger::apps::kv::prove::{PAGE_VERSIONS, Source, next_version};
use cairn_ledger::apps::kv::{check_name, latest_key, name_hash};
use cairn_ledger::data::records::Bodies;
use cairn_ledger::data::state::StateError;
use cairn_ledger::engine::own_values;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_proto::v1::kv_service_server::KvService;
use tonic::{Code, Request, Response, Status};

use super::disk_reads::answer;
use super::inbox;
use super::reader::{ReadOptions, Reader, hash};
use crate::api::audit_log::{AuditLog, RestrictedAccess};
use crate::api::errors::{self, Failure, invalid, reason};
use crate::api::limits::connections::Connection;
use crate::backend::Backend;
use crate::inbox::InboxFailure;

/// Names in one batch: a thousand proofs are about 1 MB.
pub(super) const MAX_NAMES: usize = 1_000;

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

fn check_length<T>(field: &str, items: &[T]) -> Result<(), Status> {
    let too_many = || invalid(field, format!("must have at most {MAX_NAMES} items"));
    (items.len() <= MAX_NAMES)
        .then_some(())
        .ok_or_else(too_many)
}

fn name_hashes(names: &[Bytes]) -> Result<Vec<Hash>, Status> {
    check_length("name_hashes", names)?;
    names.iter().map(|name| hash("name_hashes", name)).collect()
}

/// Where the map has the latest versions of these names.
fn latest_keys(name_hashes: &[Hash]) -> Vec<Hash> {
    name_hashes.iter().map(latest_key).collect()
}

fn with_source<T>(
    reader: &Reader,
    bodies: Bodies,
    read: impl FnOnce(Source<'_>) -> Result<T, StateError>,
) -> Result<T, Status> {
    let source = Source {
        state: &*reader.view,
        prove: &|key| reader.view.prove(key),
        checkpoint: reader.checkpoint(),
        epoch_changes: reader.epoch_changes()?,
        bodies,
    };
    read(source).map_err(errors::state)
}

impl KvApi {
    /// Checks the name, logs the read, and then `read`s from the newest view.
    async fn read<R: Sync, T: Send + 'static>(
        &self,
        request: &Request<R>,
        (author, name): (&[u8], &str),
        options: ReadOptions,
        read: impl Fn(Source<'_>, &Hash) -> Result<T, StateError> + Send + 'static,
    ) -> Result<Response<T>, Status> {
        hash("author", author)?;
        check_name(name)
            .map_err(|why| Failure::new(Code::InvalidArgument, reason::FIELD_INVALID, why))?;
        let key = name_hash(author, name);
        let reader = Reader::linearizable(&self.backend, request, options).await?;
        self.restricted
            .read(request, format_args!("the values under {key}"))?;
        let bodies = self.restricted.bodies();
        answer(move || with_source(&reader, bodies, |source| read(source, &key))).await
    }
}

#[tonic::async_trait]
impl KvService for KvApi {
    async fn get_value(
        &self,
        request: Request<v1::GetValueRequest>,
    ) -> Result<Response<v1::GetValueResponse>, Status> {
        let asked = request.get_ref();
        let v1::GetValueRequest {
            author,
            name,
            min_tree_size,
            local,
        } = asked.clone();
        self.read(
            &request,
            (&asked.author, &asked.name),
            ReadOptions {
                min_tree_size,
                local,
            },
            move |source, _| {
                let proof = source.proof(author.clone(), name.clone(), 1)?;
                Ok(v1::GetValueResponse { proof: Some(proof) })
            },
        )
        .await
    }

    async fn list_versions(
        &self,
        request: Request<v1::ListVersionsRequest>,
    ) -> Result<Response<v1::ListVersionsResponse>, Status> {
        let asked = request.get_ref();
        let v1::ListVersionsRequest {
            author,
            name,
            from_version,
            min_tree_size,
            local,
        } = asked.clone();
        let options = ReadOptions {
            min_tree_size,
            // Earlier versions never change.
            local: local || from_version > 0,
        };
        let read = self.read(
            &request,
            (&asked.author, &asked.name),
            options,
            move |source, key| {
                let mut answer = v1::ListVersionsResponse::default();
                match from_version {
                    0 => {
                        answer.proof =
                            Some(source.proof(author.clone(), name.clone(), PAGE_VERSIONS)?)
                    }
                    from => answer.page = Some(source.page(key, from)?),
                }
                Ok(answer)
            },
        );
        let mut answer = read.await?.into_inner();
        if answer
            .page
            .as_ref()
            .is_some_and(|it| it.versions.is_empty())
        {
            // Either the number is from a node that is ahead of this one, or it is invalid.
            let message =
                format!("in this node's certified view, no version follows version {from_version}");
            let failure = Failure::new(Code::Unavailable, reason::SIZE_NOT_REACHED, message);
            return Err(failure.retry_in(std::time::Duration::from_secs(1)).into());
        }
        let first = answer.proof.as_ref().and_then(|proof| proof.pages.first());
        answer.next_from_version = first.or(answer.page.as_ref()).map_or(0, next_version);
        Ok(Response::new(answer))
    }

    async fn batch_get_versions(
        &self,
        request: Request<v1::BatchGetVersionsRequest>,
    ) -> Result<Response<v1::BatchGetVersionsResponse>, Status> {
        let message = request.get_ref();
        let keys = latest_keys(&name_hashes(&message.name_hashes)?);
        let options = ReadOptions {
            min_tree_size: message.min_tree_size,
            local: message.local,
        };
        let reader = Reader::linearizable(&self.backend, &request, options).await?;
        answer(move || {
            Ok(v1::BatchGetVersionsResponse {
                proofs: reader.map_proofs(&keys)?,
                checkpoint: Some(reader.checkpoint()),
            })
        })
        .await
    }

    async fn batch_get_values(
        &self,
        request: Request<v1::BatchGetValuesRequest>,
    ) -> Result<Response<v1::BatchGetValuesResponse>, Status> {
        let message = request.get_ref();
        let names = name_hashes(&message.name_hashes)?;
        let named = fmt::from_fn(|f| names.iter().try_for_each(|name| write!(f, " {name}")));
        let at_tree_size = Some(message.at_tree_size).filter(|size| *size > 0);
        let options = ReadOptions {
            min_tree_size: message.min_tree_size.max(message.at_tree_size),
            // The state at a given size never changes.
            local: message.local || at_tree_size.is_some(),
        };
        let reader = Reader::linearizable(&self.backend, &request, options).await?;
        self.restricted
            .read(&request, format!("the latest values under{named}"))?;
        let bodies = self.restricted.bodies();
        answer(move || {
            let proofs = reader.map_proofs(&latest_keys(&names))?;
            with_source(&reader, bodies, |source| {
                source.values(&names, proofs, at_tree_size)
            })
        })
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
        check_length("leaf_indexes", leaves)?;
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
