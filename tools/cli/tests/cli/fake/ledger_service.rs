//! What is read of the log, the chain and the map.

use cairn_ledger::apply::{self, Bodies};
use cairn_ledger::hash::Hash;
use cairn_ledger::log::{self, TileCache, TreeId};
use cairn_ledger::{admission, canonical, members};
use cairn_proto::v1;
use cairn_proto::v1::ledger_service_server::LedgerService;
use futures::StreamExt as _;
use futures::stream;
use tonic::{Code, Request, Status, Streaming};

use super::{Answer, Reader, answer, failure, hash_of};
use crate::node::Stream;

impl Reader {
    /// The leaf, if the log has it.
    fn covered(&self, leaf: u64) -> Result<u64, Status> {
        let message = format!("leaf {leaf} is not under the newest certified checkpoint");
        match leaf < self.ledger.header().tree_size {
            true => Ok(leaf),
            false => Err(failure(Code::NotFound, "ENTRY_NOT_FOUND", message)),
        }
    }

    fn leaf_of(&self, id: &[u8]) -> Result<u64, Status> {
        let id = hash_of(id)?;
        let outcome = apply::entry_outcome(&self.ledger.state, &id).unwrap();
        let accepted = outcome.filter(|outcome| outcome.rejected == 0);
        let message = format!("entry {id} is not under the newest certified checkpoint");
        let unknown = || failure(Code::NotFound, "ENTRY_NOT_FOUND", message);
        accepted
            .map(|outcome| outcome.leaf_index)
            .ok_or_else(unknown)
    }

    fn inclusions(&self, leaves: &[u64], size: u64) -> Vec<v1::InclusionProof> {
        apply::prove_entries(&self.ledger.state, &TileCache::default(), leaves, size).unwrap()
    }

    fn consistency(&self, old: u64, new: u64) -> v1::ConsistencyProof {
        let path = log::consistency_proof(&self.ledger.state, &TreeId::LEDGER, old, new).unwrap();
        v1::ConsistencyProof {
            path: path.into_iter().map(Hash::to_bytes).collect(),
        }
    }

    fn block(&self, height: u64) -> Result<v1::StreamBlocksResponse, Status> {
        let block = apply::read_block(&self.ledger.state, height, self.bodies).unwrap();
        let message = format!("block {height} is not under the newest certified checkpoint");
        let missing = || failure(Code::NotFound, "BLOCK_NOT_FOUND", message);
        let block = block.ok_or_else(missing)?;
        let at = usize::try_from(height).unwrap();
        Ok(v1::StreamBlocksResponse {
            block: Some(block),
            checkpoint: self.ledger.checkpoints.get(at).cloned(),
            more: false,
        })
    }
}

#[tonic::async_trait]
impl LedgerService for Reader {
    type SubmitEntriesStream = Stream<v1::SubmitEntriesResponse>;
    type WatchCheckpointsStream = Stream<v1::WatchCheckpointsResponse>;
    type StreamBlocksStream = Stream<v1::StreamBlocksResponse>;

    async fn submit_entry(
        &self,
        _: Request<v1::SubmitEntryRequest>,
    ) -> Answer<v1::SubmitEntryResponse> {
        Err(Status::unimplemented("nothing is written here"))
    }

    async fn submit_entries(
        &self,
        _: Request<Streaming<v1::SubmitEntriesRequest>>,
    ) -> Answer<Self::SubmitEntriesStream> {
        Err(Status::unimplemented("nothing is written here"))
    }

    async fn check_entry(
        &self,
        request: Request<v1::CheckEntryRequest>,
    ) -> Answer<v1::CheckEntryResponse> {
        let ledger = &self.ledger;
        let entry: v1::SignedEntry = canonical::decode(&request.into_inner().entry).unwrap();
        let entry = admission::admit(&ledger.chain, entry).unwrap();
        // Commands that make entries go by a clock that is years ahead of the ledger's.
        let now = entry.envelope.not_after_ms - 1;
        let dry_run = apply::dry_run(&ledger.chain, &ledger.state, &entry, now).unwrap();
        answer(dry_run.into())
    }

    async fn get_entry_status(
        &self,
        request: Request<v1::GetEntryStatusRequest>,
    ) -> Answer<v1::GetEntryStatusResponse> {
        let id = hash_of(&request.into_inner().entry_id)?;
        let mut status = v1::EntryStatus {
            entry_id: id.to_bytes(),
            state: v1::EntryState::Unknown.into(),
            ..Default::default()
        };
        if let Some(outcome) = apply::entry_outcome(&self.ledger.state, &id).unwrap() {
            status.set_state(match outcome.rejected {
                0 => v1::EntryState::Certified,
                _ => v1::EntryState::Rejected,
            });
            status.height = outcome.height;
            status.reason = outcome.rejected;
            status.leaf_index = outcome.leaf_index;
        }
        answer(v1::GetEntryStatusResponse {
            status: Some(status),
        })
    }

    async fn get_genesis(
        &self,
        _: Request<v1::GetGenesisRequest>,
    ) -> Answer<v1::GetGenesisResponse> {
        let chain = &self.ledger.chain;
        answer(v1::GetGenesisResponse {
            genesis: chain.bytes.clone(),
            chain_id: chain.id.to_bytes(),
        })
    }

    async fn get_checkpoint(
        &self,
        request: Request<v1::GetCheckpointRequest>,
    ) -> Answer<v1::GetCheckpointResponse> {
        let (old, new) = (
            request.into_inner().old_size,
            self.ledger.header().tree_size,
        );
        answer(v1::GetCheckpointResponse {
            checkpoint: Some(self.ledger.checkpoint()),
            consistency: (old > 0).then(|| self.consistency(old, new)),
        })
    }

    async fn get_epoch_changes(
        &self,
        request: Request<v1::GetEpochChangesRequest>,
    ) -> Answer<v1::GetEpochChangesResponse> {
        let known = request.into_inner().known_epoch;
        answer(v1::GetEpochChangesResponse {
            epoch_changes: members::changes_after(&self.ledger.state, known, 100).unwrap(),
        })
    }

    async fn list_equivocations(
        &self,
        _: Request<v1::ListEquivocationsRequest>,
    ) -> Answer<v1::ListEquivocationsResponse> {
        answer(v1::ListEquivocationsResponse {
            equivocations: self.ledger.equivocations.clone(),
            next_page_token: String::new(),
        })
    }

    /// The last three, and then nothing for as long as somebody listens.
    async fn watch_checkpoints(
        &self,
        _: Request<v1::WatchCheckpointsRequest>,
    ) -> Answer<Self::WatchCheckpointsStream> {
        let all = &self.ledger.checkpoints;
        let last = all[all.len().saturating_sub(3)..].iter();
        let last = last.map(|checkpoint| {
            Ok(v1::WatchCheckpointsResponse {
                checkpoint: Some(checkpoint.clone()),
            })
        });
        let last: Vec<_> = last.collect();
        answer(Box::pin(stream::iter(last).chain(stream::pending())))
    }

    async fn get_entry(
        &self,
        request: Request<v1::GetEntryRequest>,
    ) -> Answer<v1::GetEntryResponse> {
        use v1::get_entry_request::Key;
        let leaf = match request.into_inner().key.unwrap() {
            Key::EntryId(id) => self.leaf_of(&id)?,
            Key::LeafIndex(leaf) => self.covered(leaf)?,
        };
        let entry = apply::read_entry(&self.ledger.state, leaf, self.bodies).unwrap();
        answer(v1::GetEntryResponse { entry })
    }

    async fn list_entries(
        &self,
        request: Request<v1::ListEntriesRequest>,
    ) -> Answer<v1::ListEntriesResponse> {
        let asked = request.into_inner();
        let bodies = match asked.without_bodies {
            true => Bodies::None,
            false => self.bodies,
        };
        let size = self.ledger.header().tree_size;
        let first = asked.page_token.parse().unwrap_or(asked.start_leaf);
        let next = size.min(first + u64::from(asked.page_size));
        let read = |leaf| apply::read_entry(&self.ledger.state, leaf, bodies).unwrap();
        answer(v1::ListEntriesResponse {
            entries: (first..next).filter_map(read).collect(),
            next_page_token: match next < size {
                true => next.to_string(),
                false => String::new(),
            },
            next_leaf: next,
        })
    }

    async fn get_inclusion_proof(
        &self,
        request: Request<v1::GetInclusionProofRequest>,
    ) -> Answer<v1::GetInclusionProofResponse> {
        use v1::get_inclusion_proof_request::Key;
        let asked = request.into_inner();
        let leaf = match asked.key.unwrap() {
            Key::EntryId(id) => self.leaf_of(&id)?,
            Key::LeafIndex(leaf) => self.covered(leaf)?,
        };
        let size = match asked.tree_size {
            0 => self.ledger.header().tree_size,
            size => size,
        };
        answer(v1::GetInclusionProofResponse {
            proof: Some(self.inclusions(&[leaf], size).remove(0)),
            checkpoint: Some(self.ledger.checkpoint()),
        })
    }

    async fn batch_get_inclusion_proofs(
        &self,
        request: Request<v1::BatchGetInclusionProofsRequest>,
    ) -> Answer<v1::BatchGetInclusionProofsResponse> {
        let leaves = request.into_inner().leaf_indexes;
        answer(v1::BatchGetInclusionProofsResponse {
            proofs: self.inclusions(&leaves, self.ledger.header().tree_size),
            checkpoint: Some(self.ledger.checkpoint()),
        })
    }

    async fn get_consistency_proof(
        &self,
        request: Request<v1::GetConsistencyProofRequest>,
    ) -> Answer<v1::GetConsistencyProofResponse> {
        let asked = request.into_inner();
        let new = match asked.new_size {
            0 => self.ledger.header().tree_size,
            new => new,
        };
        answer(v1::GetConsistencyProofResponse {
            proof: Some(self.consistency(asked.old_size, new)),
        })
    }

    /// Under the certificate closest to the entry.
    async fn get_receipt(
        &self,
        request: Request<v1::GetReceiptRequest>,
    ) -> Answer<v1::GetReceiptResponse> {
        use v1::get_receipt_request::Key;
        let leaf = match request.into_inner().key.unwrap() {
            Key::EntryId(id) => self.leaf_of(&id)?,
            Key::LeafIndex(leaf) => self.covered(leaf)?,
        };
        let state = &self.ledger.state;
        let (entry, height) = apply::read_signed(state, leaf).unwrap().unwrap();
        let checkpoint = self.ledger.checkpoints[usize::try_from(height).unwrap()].clone();
        let header: v1::Header = canonical::decode(&checkpoint.header).unwrap();
        answer(v1::GetReceiptResponse {
            receipt: Some(v1::Receipt {
                envelope: entry.envelope,
                signatures: entry.signatures,
                inclusion: Some(self.inclusions(&[leaf], header.tree_size).remove(0)),
                checkpoint: Some(checkpoint),
                epoch_changes: members::changes_up_to(state, header.epoch).unwrap(),
            }),
        })
    }

    async fn get_block(
        &self,
        request: Request<v1::GetBlockRequest>,
    ) -> Answer<v1::GetBlockResponse> {
        let found = self.block(request.into_inner().height)?;
        answer(v1::GetBlockResponse {
            block: found.block,
            checkpoint: found.checkpoint,
            more: false,
        })
    }

    async fn stream_blocks(
        &self,
        request: Request<v1::StreamBlocksRequest>,
    ) -> Answer<Self::StreamBlocksStream> {
        let asked = request.into_inner();
        let last = match asked.last_height {
            0 => self.ledger.header().height,
            last => last,
        };
        let blocks = (asked.first_height..=last).map(|height| self.block(height));
        let blocks: Vec<_> = blocks.collect();
        answer(Box::pin(stream::iter(blocks)))
    }

    async fn get_map_proof(
        &self,
        request: Request<v1::GetMapProofRequest>,
    ) -> Answer<v1::GetMapProofResponse> {
        let v1::GetMapProofRequest { namespace, key } = request.into_inner();
        answer(v1::GetMapProofResponse {
            receipt: Some(self.ledger.receipt(&namespace, &key)),
        })
    }
}
