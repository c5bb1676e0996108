//! `LedgerService`: submitting entries, and reading log, chain and map.
//!
//! The public listener does not show restricted bodies, but their envelopes, positions and proofs.
//! It also withholds values of the map that wait to be rewritten.

use std::sync::Arc;

use bytes::Bytes;
use cairn_consensus::Core;
use cairn_ledger::apps::health_codes::code::rewrite;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::map;
use cairn_ledger::data::records::{self, Bodies};
use cairn_ledger::data::state::{StateError, StateRead};
use cairn_ledger::encoding::canonical;
use cairn_ledger::runtime::signers;
use cairn_ledger::verify::map_keys::{self, KeyError};
use cairn_proto::submission::awaited;
use cairn_proto::v1;
use cairn_proto::v1::ledger_service_server::LedgerService;
use futures::StreamExt as _;
use prost::Message as _;
use tokio::sync::{OwnedSemaphorePermit, Semaphore, mpsc};
use tokio_stream::wrappers::ReceiverStream;
use tokio_util::sync::CancellationToken;
use tonic::{Code, Request, Response, Status, Streaming};

use super::answers::Answers;
use super::blocks::{self, Blocks};
use super::disk_reads::answer;
use super::draft_check::DraftCheck;
use super::map_reads::{self, MapRead};
use super::reader::{ByteBudget, MAX_CHANGES_BYTES, MAX_LIST_BYTES, Page, Reader, hash, page_size};
use super::submit::Submission;
use super::{consistency, equivocations};
use crate::api::audit_log::RestrictedAccess;
use crate::api::errors::{self, Failure, invalid, not_found, reason};
use crate::api::limits::address::ADDRESS_REPLAYS;
use crate::api::limits::connections::Connection;
use crate::api::readiness::other_nodes_hint;
use crate::backend::{Backend, Views as _};

/// Leaf indexes in one batch of proofs: about 700 bytes each.
pub(super) const MAX_PROOFS: usize = 1_000;
/// Changes of members in one answer: a few kilobytes each.
pub(super) const MAX_CHANGES: usize = 100;
/// The most clients that follow checkpoints at once. Each needs a few kilobytes.
const MAX_WATCHERS: usize = 1_024;
/// The most streams of blocks at once. Each holds one block of up to several megabytes.
const MAX_REPLAYS: usize = 4 * ADDRESS_REPLAYS;
/// Answers of a stream that wait for the client.
const STREAM_BUFFER: usize = 64;
/// The longest raw key in the map is two hashes and a region.
pub(super) const MAX_KEY: usize = 1024;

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
}

/// The leaf that a request names, if the view covers it.
fn leaf(core: &Core, reader: &Reader, key: Option<Key>) -> Result<u64, Status> {
    let size = reader.header().tree_size;
    let covered = |leaf: u64, what: String| {
        if leaf < size {
            return Ok(leaf);
        }
        let other_nodes_hint = other_nodes_hint(core);
        let message =
            format!("{what} is not covered by the newest certified checkpoint{other_nodes_hint}");
        Err(not_found(reason::ENTRY_NOT_FOUND, message))
    };
    match key.ok_or_else(|| invalid("key", "entry_id or leaf_index is missing"))? {
        Key::Leaf(leaf) => covered(leaf, format!("leaf {leaf}")),
        Key::Id(id) => {
            let id = hash("entry_id", &id)?;
            let status = core.entry_status(&id).map_err(errors::state)?;
            match status.state() {
                // The view can lag behind the certificate, for example while its state is rebuilt.
                v1::EntryState::Certified => {
                    reader.check_size(status.leaf_index + 1)?;
                    Ok(status.leaf_index)
                }
                v1::EntryState::Committed => covered(status.leaf_index, format!("entry {id}")),
                _ => covered(u64::MAX, format!("entry {id}")),
            }
        }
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

/// An entry that the view covers.
fn entry(reader: &Reader, leaf: u64, bodies: Bodies) -> Result<v1::Entry, Status> {
    let entry = records::read_entry(&*reader.view, leaf, bodies).map_err(errors::state)?;
    let mut entry = entry.ok_or_else(|| missing_leaf(leaf))?;
    add_facts_of_map(&*reader.view, &mut entry).map_err(errors::state)?;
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

/// The entries at the first of these leaves, as many as fit into an answer.
pub(super) async fn entries(
    reader: &Reader,
    leaves: Vec<u64>,
    bodies: Bodies,
) -> Result<Vec<v1::Entry>, Status> {
    let (mut entries, mut budget) = (Vec::new(), ByteBudget::new(MAX_LIST_BYTES));
    for leaf in leaves {
        let entry = entry(reader, leaf, bodies)?;
        if !budget.try_take(entry.encoded_len()) {
            break;
        }
        entries.push(entry);
        // Reading is synchronous; without this, one page would delay all other calls.
        tokio::task::yield_now().await;
    }
    Ok(entries)
}

fn missing_leaf(leaf: u64) -> Status {
    errors::unreadable(&format!(
        "leaf {leaf} is certified but missing from the state"
    ))
}

/// How a request names an entry.
#[derive(Clone)]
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

fn inclusion(reader: &Reader, leaf: u64, size: u64) -> Result<v1::InclusionProof, Status> {
    let mut proofs = inclusions(reader, &[leaf], size)?;
    Ok(proofs.swap_remove(0))
}

fn inclusions(
    reader: &Reader,
    leaves: &[u64],
    size: u64,
) -> Result<Vec<v1::InclusionProof>, Status> {
    let proofs = reader.view.prove_entries(leaves, size);
    proofs.map_err(|e| errors::unreadable(&e))
}

fn height_not_reached(height: u64, have: u64) -> Status {
    let message = format!("height {height} is beyond this node's certified view of {have}");
    Failure::new(Code::Unavailable, reason::SIZE_NOT_REACHED, message)
        .with("height", have.to_string())
        .retry_in(std::time::Duration::from_secs(1))
        .into()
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
        let (metadata, _, request) = request.into_parts();
        let wait_for = awaited(request.wait_for());
        let status = self
            .submission()?
            .submit(request.entry, wait_for, &metadata)
            .await?;
        Ok(Response::new(v1::SubmitEntryResponse {
            status: Some(status),
        }))
    }

    async fn submit_entries(
        &self,
        request: Request<Streaming<v1::SubmitEntriesRequest>>,
    ) -> Result<Response<Self::SubmitEntriesStream>, Status> {
        let permit = Connection::of(&request)?.stream()?;
        let (out, receiver) = mpsc::channel(STREAM_BUFFER);
        let work = self
            .submission()?
            .clone()
            .submit_stream(request.into_inner(), out);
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
        let old = request.into_inner().old_size;
        let reader = Reader::newest(&self.backend)?;
        reader.check_size(old)?;
        answer(move || {
            let proof =
                (old > 0).then(|| consistency::proof(&reader, old, reader.header().tree_size));
            Ok(v1::GetCheckpointResponse {
                checkpoint: Some(reader.checkpoint()),
                consistency: proof.transpose()?,
            })
        })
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
        let (reader, core) = (Reader::newest(&self.backend)?, self.core()?.clone());
        let (key, bodies) = (request.get_ref().key.clone(), self.restricted.bodies());
        let found = answer(move || {
            let leaf = leaf(&core, &reader, key.clone().map(Key::from))?;
            entry(&reader, leaf, bodies)
        });
        let entry = found.await?.into_inner();
        self.restricted
            .read(&request, format_args!("entry {}", entry.leaf_index))?;
        Ok(Response::new(v1::GetEntryResponse { entry: Some(entry) }))
    }

    async fn list_entries(
        &self,
        request: Request<v1::ListEntriesRequest>,
    ) -> Result<Response<v1::ListEntriesResponse>, Status> {
        let query = request.get_ref();
        let size = page_size(query.page_size, 100, 1_000)?;
        let reader = Reader::newest(&self.backend)?;
        let tree_size = reader.header().tree_size;
        let page = match (query.page_token.is_empty(), query.start_leaf) {
            (true, next) => {
                reader.check_size(next)?;
                Page { tree_size, next }
            }
            (false, 0) => Page::from_token(&query.page_token, tree_size)?,
            (false, _) => return Err(invalid("start_leaf", "is only for the first page")),
        };
        let bodies = match query.without_bodies {
            true => Bodies::None,
            false => {
                let what = format_args!("up to {size} entries from {} on", page.next);
                self.restricted.read(&request, what)?;
                self.restricted.bodies()
            }
        };
        let entries = entries(
            &reader,
            (page.next..page.tree_size).take(size).collect(),
            bodies,
        )
        .await?;
        let next = page.next + entries.len() as u64;
        let more = next < page.tree_size;
        Ok(Response::new(v1::ListEntriesResponse {
            entries,
            next_page_token: page.token_if(more, next),
            next_leaf: next,
        }))
    }

    async fn get_inclusion_proof(
        &self,
        request: Request<v1::GetInclusionProofRequest>,
    ) -> Result<Response<v1::GetInclusionProofResponse>, Status> {
        let (reader, core) = (Reader::newest(&self.backend)?, self.core()?.clone());
        let request = request.into_inner();
        answer(move || {
            let leaf = leaf(&core, &reader, request.key.clone().map(Key::from))?;
            reader.check_size(request.tree_size)?;
            let size = match request.tree_size {
                0 => reader.header().tree_size,
                size if size <= leaf => {
                    let what = format!("a tree of {size} leaves has no leaf {leaf}");
                    return Err(invalid("tree_size", what));
                }
                size => size,
            };
            Ok(v1::GetInclusionProofResponse {
                proof: Some(inclusion(&reader, leaf, size)?),
                checkpoint: Some(reader.checkpoint()),
            })
        })
        .await
    }

    async fn batch_get_inclusion_proofs(
        &self,
        request: Request<v1::BatchGetInclusionProofsRequest>,
    ) -> Result<Response<v1::BatchGetInclusionProofsResponse>, Status> {
        let leaves = request.into_inner().leaf_indexes;
        if leaves.len() > MAX_PROOFS {
            return Err(invalid(
                "leaf_indexes",
                format!("must have at most {MAX_PROOFS} items"),
            ));
        }
        let reader = Reader::newest(&self.backend)?;
        let size = reader.header().tree_size;
        for index in &leaves {
            leaf(self.core()?, &reader, Some(Key::Leaf(*index)))?;
        }
        answer(move || {
            Ok(v1::BatchGetInclusionProofsResponse {
                proofs: inclusions(&reader, &leaves, size)?,
                checkpoint: Some(reader.checkpoint()),
            })
        })
        .await
    }

    async fn get_consistency_proof(
        &self,
        request: Request<v1::GetConsistencyProofRequest>,
    ) -> Result<Response<v1::GetConsistencyProofResponse>, Status> {
        let request = request.into_inner();
        let reader = Reader::newest(&self.backend)?;
        let new = match request.new_size {
            0 => reader.header().tree_size,
            new => new,
        };
        // An old size above a stated new one is invalid, however far this node is.
        if request.new_size == 0 || request.old_size <= new {
            reader.check_size(new.max(request.old_size))?;
        }
        answer(move || {
            let proof = consistency::proof(&reader, request.old_size, new)?;
            Ok(v1::GetConsistencyProofResponse { proof: Some(proof) })
        })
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
        answer(move || {
            Ok(v1::GetConsistencyReceiptResponse {
                checkpoint: Some(reader.checkpoint()),
                receipt: Some(consistency::receipt(&reader, &chain, &held)?),
                genesis: chain.bytes.clone(),
            })
        })
        .await
    }

    async fn get_receipt(
        &self,
        request: Request<v1::GetReceiptRequest>,
    ) -> Result<Response<v1::GetReceiptResponse>, Status> {
        let (reader, core) = (Reader::newest(&self.backend)?, self.core()?.clone());
        let key = request.into_inner().key.map(Key::from);
        answer(move || {
            let leaf = leaf(&core, &reader, key.clone())?;
            let found = records::read_signed(&*reader.view, leaf).map_err(errors::state)?;
            let (entry, height) = found.ok_or_else(|| missing_leaf(leaf))?;
            // The first certificate after the entry gives the earliest time by which it existed.
            let first = core.first_checkpoint_of(height);
            let checkpoint = first.map_err(errors::state)?;
            let checkpoint = checkpoint.unwrap_or_else(|| reader.checkpoint());
            let header = canonical::decode::<v1::Header>(&checkpoint.header);
            let header = header.map_err(|e| errors::unreadable(&e))?;
            Ok(v1::GetReceiptResponse {
                receipt: Some(v1::Receipt {
                    envelope: entry.envelope,
                    signatures: entry.signatures,
                    inclusion: Some(inclusion(&reader, leaf, header.tree_size)?),
                    checkpoint: Some(checkpoint),
                    epoch_changes: reader.epoch_changes_up_to(header.epoch)?,
                }),
            })
        })
        .await
    }

    async fn get_block(
        &self,
        request: Request<v1::GetBlockRequest>,
    ) -> Result<Response<v1::GetBlockResponse>, Status> {
        let height = request.get_ref().height;
        self.restricted
            .read(&request, format_args!("block {height}"))?;
        let blocks = Blocks::new(self.core()?.clone(), self.restricted.bodies());
        let first = blocks.at(height)?.swap_remove(0);
        Ok(Response::new(v1::GetBlockResponse {
            block: first.block,
            checkpoint: first.checkpoint,
            more: first.more,
        }))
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
        let newest = Reader::newest(&self.backend)?.header().height;
        let first = request.get_ref().first_height;
        let last = match request.get_ref().last_height {
            // A client that follows the chain may ask for the block after the newest one.
            0 if first > newest.saturating_add(1) => return Err(height_not_reached(first, newest)),
            0 => newest,
            last if last < first => {
                let what = format!("{first} is above the last height {last}");
                return Err(invalid("first_height", what));
            }
            last if last <= newest => last,
            last => return Err(blocks::missing(self.core()?, last)),
        };
        self.restricted
            .read(&request, format_args!("blocks {first} to {last}"))?;
        let blocks = Blocks::new(self.core()?.clone(), self.restricted.bodies())
            .stream(first, last)
            .inspect(move |_| {
                let _ = &permit;
            });
        Ok(Response::new(Answers::until(&self.stop, blocks)))
    }

    async fn get_map_proof(
        &self,
        request: Request<v1::GetMapProofRequest>,
    ) -> Result<Response<v1::GetMapProofResponse>, Status> {
        let v1::GetMapProofRequest { namespace, key, .. } = request.get_ref();
        map_keys::check(namespace, key).map_err(|error| match error {
            KeyError::Namespace(_) => invalid("namespace", error),
            KeyError::Length { .. } => hash("key", key)
                .err()
                .unwrap_or_else(|| invalid("key", error)),
        })?;
        if key.len() > MAX_KEY {
            return Err(invalid("key", format!("has more than {MAX_KEY} bytes")));
        }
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
