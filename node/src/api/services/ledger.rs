//! `LedgerService`: submitting entries, and reading log, chain and map.
//!
//! The public listener does not show restricted bodies, but their envelopes, positions and proofs.
//! It also withholds values of the map that wait to be rewritten.

use std::sync::Arc;

use cairn_consensus::Core;
use cairn_ledger::apps::health_codes::code::rewrite;
use cairn_ledger::chain::Chain;
use cairn_proto::submission::awaited;
use cairn_proto::v1;
use cairn_proto::v1::ledger_service_server::LedgerService;
use cairn_reads::request::{ByteBudget, MAX_CHANGES_BYTES, hash};
use cairn_reads::{CertifiedView as _, log, map};
use futures::StreamExt as _;
use prost::Message as _;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::{Request, Response, Status, Streaming};

use super::answers::Answers;
use super::disk_reads::answer;
use super::draft_check::DraftCheck;
use super::map_reads::{self, MapRead};
use super::reader::{MemberHistory, Reader, respond};
use super::submit::Submission;
use super::{blocks, consistency, equivocations};
use crate::api::audit_log::RestrictedAccess;
use crate::api::errors::{self, invalid};
use crate::api::limits::address::ADDRESS_REPLAYS;
use crate::api::limits::connections::Connection;
use crate::backend::{Backend, Views as _};

/// Changes of members in one answer: a few kilobytes each.
pub(super) const MAX_CHANGES: usize = 100;
/// The most clients that follow checkpoints at once. Each needs a few kilobytes.
const MAX_WATCHERS: usize = 1_024;
/// The most streams of blocks at once. Each holds one block of up to several megabytes.
const MAX_REPLAYS: usize = 4 * ADDRESS_REPLAYS;
/// Answers of a stream that wait for the client.
const STREAM_BUFFER: usize = 64;
/// Implements `LedgerService`.
pub struct LedgerApi {
    backend: Backend,
    chain: Arc<Chain>,
    /// `None` on a replica.
    submission: Option<Submission>,
    watchers: Arc<Semaphore>,
    replays: Arc<Semaphore>,
    stop: CancellationToken,
    restricted: RestrictedAccess,
}

impl LedgerApi {
    /// Answers from `backend`; its streams end with `stop`. A replica has no `drafts`, and takes no entries.
    pub fn new(
        backend: Backend,
        chain: Arc<Chain>,
        stop: CancellationToken,
        restricted: RestrictedAccess,
        drafts: Option<DraftCheck>,
    ) -> Self {
        Self {
            submission: drafts.map(Submission::new),
            backend,
            chain,
            watchers: Arc::new(Semaphore::new(MAX_WATCHERS)),
            replays: Arc::new(Semaphore::new(MAX_REPLAYS)),
            stop,
            restricted,
        }
    }

    fn submission(&self) -> Result<&Submission, Status> {
        self.submission.as_ref().ok_or_else(errors::members_only)
    }

    fn core(&self) -> Result<&Core, Status> {
        Ok(&self.submission()?.core)
    }

    fn history(&self) -> Result<MemberHistory, Status> {
        self.core().cloned().map(MemberHistory)
    }
}

/// The other members that have not cosigned the block at `height` or a later one, as far as this node knows.
fn awaited_cosigners(core: &Core, height: u64) -> Vec<String> {
    let epochs = core.epochs().borrow().clone();
    let peers = core.status().peers.into_iter();
    let awaited = peers.filter(|peer| peer.cosigned_height < height);
    let members = awaited.filter_map(|peer| epochs.member(peer.raft_id));
    let name = |member: &v1::Member| format!("member {} ({})", member.raft_id, member.institution);
    members.map(name).collect()
}

/// A permit for one of the long-lived streams of one kind.
pub(super) fn stream_permit(kind: &Arc<Semaphore>) -> Result<OwnedSemaphorePermit, Status> {
    let full = |_| errors::overloaded("too many such streams are open; try again later");
    kind.clone().try_acquire_owned().map_err(full)
}

#[tonic::async_trait]
impl LedgerService for LedgerApi {
    type SubmitEntriesStream = Answers<v1::SubmitEntriesResponse>;
    type WatchCheckpointsStream = Answers<v1::WatchCheckpointsResponse>;
    type StreamBlocksStream = Answers<v1::StreamBlocksResponse>;

    async fn check_entry(
        &self,
        request: Request<v1::CheckEntryRequest>,
    ) -> Result<Response<v1::CheckEntryResponse>, Status> {
        let dry_run = self.submission()?.check(request.into_inner().entry).await?;
        Ok(Response::new(dry_run.into()))
    }

    async fn submit_entry(
        &self,
        request: Request<v1::SubmitEntryRequest>,
    ) -> Result<Response<v1::SubmitEntryResponse>, Status> {
        let connection = Connection::of(&request)?;
        let (metadata, _, request) = request.into_parts();
        let wait_for = awaited(request.wait_for());
        let status = self
            .submission()?
            .submit(request.entry, wait_for, &metadata, connection.reputation())
            .await?;
        Ok(Response::new(v1::SubmitEntryResponse {
            status: Some(status),
        }))
    }

    async fn submit_entries(
        &self,
        request: Request<Streaming<v1::SubmitEntriesRequest>>,
    ) -> Result<Response<Self::SubmitEntriesStream>, Status> {
        let connection = Connection::of(&request)?;
        let permit = connection.stream()?;
        let (out, receiver) = mpsc::channel(STREAM_BUFFER);
        let work = self
            .submission()?
            .clone()
            .submit_stream(request.into_inner(), out, connection);
        tokio::spawn(async move {
            work.await;
            drop(permit);
        });
        let answers = ReceiverStream::new(receiver);
        Ok(Response::new(Answers::until(&self.stop, answers)))
    }

    async fn get_entry_status(
        &self,
        request: Request<v1::GetEntryStatusRequest>,
    ) -> Result<Response<v1::GetEntryStatusResponse>, Status> {
        let id = hash("entry_id", &request.into_inner().entry_id)?;
        let core = self.core()?.clone();
        answer(move || {
            let status = core.entry_status(&id).map_err(errors::state)?;
            let awaited_cosigners = match status.state() {
                v1::EntryState::Committed => awaited_cosigners(&core, status.height),
                _ => Vec::new(),
            };
            Ok(v1::GetEntryStatusResponse {
                awaited_cosigners,
                status: Some(status),
            })
        })
        .await
    }

    async fn get_genesis(
        &self,
        _: Request<v1::GetGenesisRequest>,
    ) -> Result<Response<v1::GetGenesisResponse>, Status> {
        let chain = &self.chain;
        Ok(Response::new(v1::GetGenesisResponse {
            genesis: chain.bytes.clone(),
            chain_id: chain.id.to_bytes(),
        }))
    }

    async fn get_epoch_changes(
        &self,
        request: Request<v1::GetEpochChangesRequest>,
    ) -> Result<Response<v1::GetEpochChangesResponse>, Status> {
        let known = request.into_inner().known_epoch;
        let epochs = self.backend.known_epochs();
        let mut budget = ByteBudget::new(MAX_CHANGES_BYTES);
        let changes = epochs.changes_after(known).iter().take(MAX_CHANGES);
        let fit = changes.take_while(|change| budget.try_take(change.encoded_len()));
        Ok(Response::new(v1::GetEpochChangesResponse {
            epoch_changes: fit.cloned().collect(),
            waiting_epoch: self
                .backend
                .core()
                .and_then(Core::waiting_epoch)
                .unwrap_or(0),
        }))
    }

    async fn get_leader_status(
        &self,
        _: Request<v1::GetLeaderStatusRequest>,
    ) -> Result<Response<v1::GetLeaderStatusResponse>, Status> {
        // The public does not learn which member leads, because that member is the best target for a flood.
        let has_leader = self.backend.core().map(|core| core.leader().is_some());
        let uncompared = self.backend.core().map(Core::uncompared_members);
        Ok(Response::new(v1::GetLeaderStatusResponse {
            has_leader,
            uncompared_members: uncompared.unwrap_or_default(),
        }))
    }

    async fn list_equivocations(
        &self,
        request: Request<v1::ListEquivocationsRequest>,
    ) -> Result<Response<v1::ListEquivocationsResponse>, Status> {
        let page = equivocations::list(self.core()?, request.get_ref())?;
        Ok(Response::new(page))
    }

    async fn get_checkpoint(
        &self,
        request: Request<v1::GetCheckpointRequest>,
    ) -> Result<Response<v1::GetCheckpointResponse>, Status> {
        let reader = Reader::newest(&self.backend)?;
        let request = request.into_inner();
        reader
            .answer(move |view| log::get_checkpoint(view, &request))
            .await
    }

    async fn watch_checkpoints(
        &self,
        request: Request<v1::WatchCheckpointsRequest>,
    ) -> Result<Response<Self::WatchCheckpointsStream>, Status> {
        let connection = Connection::of(&request)?;
        let permit = (
            connection.stream()?,
            stream_permit(&connection.limits().watches)?,
            stream_permit(&self.watchers)?,
        );
        let checkpoints = blocks::checkpoints(self.backend.clone()).inspect(move |_| {
            let _ = &permit;
        });
        Ok(Response::new(Answers::until(&self.stop, checkpoints)))
    }

    async fn get_entry(
        &self,
        request: Request<v1::GetEntryRequest>,
    ) -> Result<Response<v1::GetEntryResponse>, Status> {
        let reader = Reader::newest(&self.backend)?;
        let history = self.history()?;
        let message = request.get_ref().clone();
        let bodies = self.restricted.bodies();
        let response = reader
            .answer(move |view| log::get_entry(view, &history, &message, bodies))
            .await?;
        if let Some(entry) = &response.get_ref().entry {
            self.restricted
                .read(&request, format_args!("entry {}", entry.leaf_index))?;
        }
        Ok(response)
    }

    async fn list_entries(
        &self,
        request: Request<v1::ListEntriesRequest>,
    ) -> Result<Response<v1::ListEntriesResponse>, Status> {
        let message = request.get_ref();
        let reader = Reader::newest(&self.backend)?;
        let (page, size) = log::page_of_entries(&reader, message)?;
        if !message.without_bodies {
            self.restricted.read(
                &request,
                format_args!("up to {size} entries from {} on", page.next),
            )?;
        }
        respond(log::list_entries(&reader, message, self.restricted.bodies()).await)
    }

    async fn list_author_entries(
        &self,
        request: Request<v1::ListAuthorEntriesRequest>,
    ) -> Result<Response<v1::ListAuthorEntriesResponse>, Status> {
        let message = request.get_ref();
        // Earlier pages never change.
        let reader = if message.before_page > 0 {
            Reader::newest(&self.backend)?
        } else {
            Reader::current(&self.backend, &request).await?
        };
        respond(log::list_author_entries(&reader, message))
    }

    async fn get_inclusion_proof(
        &self,
        request: Request<v1::GetInclusionProofRequest>,
    ) -> Result<Response<v1::GetInclusionProofResponse>, Status> {
        let reader = Reader::newest(&self.backend)?;
        let history = self.history()?;
        let request = request.into_inner();
        reader
            .answer(move |view| log::get_inclusion_proof(view, &history, &request))
            .await
    }

    async fn batch_get_inclusion_proofs(
        &self,
        request: Request<v1::BatchGetInclusionProofsRequest>,
    ) -> Result<Response<v1::BatchGetInclusionProofsResponse>, Status> {
        let reader = Reader::newest(&self.backend)?;
        let history = self.history()?;
        let request = request.into_inner();
        reader
            .answer(move |view| log::batch_get_inclusion_proofs(view, &history, &request))
            .await
    }

    async fn get_consistency_proof(
        &self,
        request: Request<v1::GetConsistencyProofRequest>,
    ) -> Result<Response<v1::GetConsistencyProofResponse>, Status> {
        let reader = Reader::newest(&self.backend)?;
        let request = request.into_inner();
        reader
            .answer(move |view| log::get_consistency_proof(view, &request))
            .await
    }

    async fn get_consistency_receipt(
        &self,
        request: Request<v1::GetConsistencyReceiptRequest>,
    ) -> Result<Response<v1::GetConsistencyReceiptResponse>, Status> {
        let held = request.into_inner().checkpoint;
        let held = held.ok_or_else(|| {
            invalid(
                "checkpoint",
                "is missing; send a saved response of GetCheckpoint",
            )
        })?;
        let reader = Reader::newest(&self.backend)?;
        let chain = self.chain.clone();
        reader
            .answer(move |reader| {
                Ok(v1::GetConsistencyReceiptResponse {
                    checkpoint: Some(reader.checkpoint()),
                    receipt: Some(consistency::receipt(reader, &chain, &held)?),
                    genesis: chain.bytes.clone(),
                })
            })
            .await
    }

    async fn get_receipt(
        &self,
        request: Request<v1::GetReceiptRequest>,
    ) -> Result<Response<v1::GetReceiptResponse>, Status> {
        let reader = Reader::newest(&self.backend)?;
        let history = self.history()?;
        let request = request.into_inner();
        reader
            .answer(move |view| log::get_receipt(view, &history, &request))
            .await
    }

    async fn get_block(
        &self,
        request: Request<v1::GetBlockRequest>,
    ) -> Result<Response<v1::GetBlockResponse>, Status> {
        let message = request.get_ref();
        self.restricted
            .read(&request, format_args!("block {}", message.height))?;
        let history = self.history()?;
        let reader = Reader::newest(&self.backend)?;
        respond(cairn_reads::blocks::get_block(
            &reader,
            &history,
            message,
            self.restricted.bodies(),
        ))
    }

    async fn stream_blocks(
        &self,
        request: Request<v1::StreamBlocksRequest>,
    ) -> Result<Response<Self::StreamBlocksStream>, Status> {
        let connection = Connection::of(&request)?;
        let permit = [
            connection.stream()?,
            stream_permit(&connection.limits().replays)?,
            stream_permit(&self.replays)?,
        ];
        let history = self.history()?;
        let heights = cairn_reads::blocks::heights(
            &Reader::newest(&self.backend)?,
            &history,
            request.get_ref(),
        )?;
        self.restricted.read(
            &request,
            format_args!("blocks {} to {}", heights.start(), heights.end()),
        )?;
        let blocks =
            blocks::stream(history, heights, self.restricted.bodies()).inspect(move |_| {
                let _ = &permit;
            });
        Ok(Response::new(Answers::until(&self.stop, blocks)))
    }

    async fn get_map_proof(
        &self,
        request: Request<v1::GetMapProofRequest>,
    ) -> Result<Response<v1::GetMapProofResponse>, Status> {
        let v1::GetMapProofRequest { namespace, key, .. } = request.get_ref();
        map::check_key(request.get_ref())?;
        let MapRead { receipt, edition } = map_reads::read(&self.backend, &request).await?;
        // A proof of absence has only hashes of its neighbour, so nothing else needs withholding.
        let is_pending =
            |proof: &v1::MapProof| rewrite::is_pending(edition, namespace, &proof.value);
        if receipt.proof.as_ref().is_some_and(is_pending) {
            if matches!(self.restricted, RestrictedAccess::Withheld) {
                return Err(errors::withheld());
            }
            let id = hex::encode(key);
            self.restricted
                .read(&request, format_args!("the state of {namespace} {id}"))?;
        }
        Ok(Response::new(v1::GetMapProofResponse {
            receipt: Some(receipt),
        }))
    }
}
