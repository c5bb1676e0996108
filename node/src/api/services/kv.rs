//! `KvService`: the values under names, with proofs. Restricted ones are shown as the bodies of entries are.

use cairn_ledger::hash::Hash;
use cairn_ledger::kv::prove::{PAGE_VERSIONS, Source, next_version};
use cairn_ledger::kv::{check_name, latest_key, name_hash};
use cairn_ledger::state::StateError;
use cairn_proto::v1;
use cairn_proto::v1::kv_service_server::KvService;
use tonic::{Code, Request, Response, Status};

use super::disk_reads::answer;
use super::reader::{Reader, hash};
use crate::api::audit_log::RestrictedAccess;
use crate::api::errors::{self, Failure, invalid, reason};
use crate::backend::Backend;

/// Names in one batch: a thousand proofs are about 1 MB.
pub(super) const MAX_NAMES: usize = 1_000;

/// Implements `KvService`.
pub struct KvApi {
    pub backend: Backend,
    pub restricted: RestrictedAccess,
}

impl KvApi {
    /// Checks the name, logs the read, and then `read`s from the newest view.
    async fn read<R: Sync, T: Send + 'static>(
        &self,
        request: &Request<R>,
        (author, name): (&[u8], &str),
        read: impl Fn(Source<'_>, &Hash) -> Result<T, StateError> + Send + 'static,
    ) -> Result<Response<T>, Status> {
        hash("author", author)?;
        check_name(name)
            .map_err(|why| Failure::new(Code::InvalidArgument, reason::FIELD_INVALID, why))?;
        let key = name_hash(author, name);
        self.restricted
            .read(request, format_args!("the values under {key}"))?;
        let (reader, bodies) = (Reader::newest(&self.backend)?, self.restricted.bodies());
        answer(move || {
            let source = Source {
                state: &*reader.view,
                prove: &|key| reader.view.prove(key),
                checkpoint: reader.checkpoint(),
                epoch_changes: reader.epoch_changes()?,
                bodies,
            };
            read(source, &key).map_err(errors::state)
        })
        .await
    }
}

#[tonic::async_trait]
impl KvService for KvApi {
    async fn get_value(
        &self,
        request: Request<v1::GetValueRequest>,
    ) -> Result<Response<v1::GetValueResponse>, Status> {
        let asked = request.get_ref();
        let v1::GetValueRequest { author, name } = asked.clone();
        self.read(&request, (&asked.author, &asked.name), move |source, _| {
            let proof = source.proof(author.clone(), name.clone(), 1)?;
            Ok(v1::GetValueResponse { proof: Some(proof) })
        })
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
        } = asked.clone();
        let read = self.read(
            &request,
            (&asked.author, &asked.name),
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
        let names = request.into_inner().name_hashes;
        if names.len() > MAX_NAMES {
            let detail = format!("must have at most {MAX_NAMES} items");
            return Err(invalid("name_hashes", detail));
        }
        let keys = names
            .iter()
            .map(|it| Ok(latest_key(&hash("name_hashes", it)?)));
        let keys = keys.collect::<Result<Vec<Hash>, Status>>()?;
        let reader = Reader::newest(&self.backend)?;
        answer(move || {
            Ok(v1::BatchGetVersionsResponse {
                proofs: reader.map_proofs(&keys)?,
                checkpoint: Some(reader.checkpoint()),
            })
        })
        .await
    }
}
