//! The honest answers about the log, the chain and the map.

use cairn_client::system::now_ms;
use cairn_ledger::data::log::{self, TileCache, TreeId};
use cairn_ledger::data::map;
use cairn_ledger::data::records::{self, Bodies};
use cairn_ledger::encoding::canonical;
use cairn_ledger::governance::members;
use cairn_ledger::hash::{self, Hash};
use cairn_ledger::runtime::signers::KEY_NAMESPACE;
use cairn_proto::v1;
use futures::StreamExt as _;
use futures::stream::pending;
use tonic::{Code, Status};

use super::node::{Answer, Backend, Stream, error, hash_of, stream};

impl Backend {
    /// Records an entry, unless it has an outcome already.
    fn record(&mut self, entry: &[u8]) -> Answer<v1::EntryStatus> {
        let entry: v1::SignedEntry = canonical::decode(entry).unwrap();
        let id = hash::plain(&entry.envelope);
        let is_new = self.ledger.status(&id).state() == v1::EntryState::Unknown;
        self.refuse_outdated(&entry)?;
        if is_new
            && self
                .ledger
                .block_at(now_ms(), vec![entry.clone()])
                .is_empty()
        {
            let message = "a block would leave this out";
            return Err(
                match self.ledger.dry_run(entry, now_ms()).awaited.is_empty() {
                    true => Status::failed_precondition(message),
                    false => error(Code::FailedPrecondition, "APPROVAL_MISSING", message),
                },
            );
        }
        Ok(self.ledger.status(&id))
    }

    /// An entry, with what the map says about it.
    pub(super) fn entry(&self, leaf: u64, bodies: Bodies) -> Option<v1::Entry> {
        let state = &self.ledger.state;
        let mut entry = records::read_entry(state, leaf, bodies).unwrap()?;
        let signed = entry.entry.as_ref().unwrap();
        let envelope: v1::Envelope = canonical::decode(&signed.envelope).unwrap();
        let owner: Option<v1::AuthorKey> =
            map::message(state, KEY_NAMESPACE, &envelope.author).unwrap();
        let erased = records::erased::parts(state, signed).unwrap();
        entry.author_id = owner.unwrap_or_default().author;
        entry.body_erased = erased.body;
        entry.erased_values = erased.values.into_iter().map(u32::from).collect();
        Some(entry)
    }

    /// The leaf, if the log has it.
    fn covered(&self, leaf: u64) -> Answer<u64> {
        let message = format!("leaf {leaf} is not covered by the newest certified checkpoint");
        match leaf < self.ledger.header().tree_size {
            true => Ok(leaf),
            false => Err(error(Code::NotFound, "ENTRY_NOT_FOUND", message)),
        }
    }

    fn leaf_of(&self, id: &[u8]) -> Answer<u64> {
        let id = hash_of(id)?;
        let outcome = records::entry_outcome(&self.ledger.state, &id).unwrap();
        let accepted = outcome.filter(|outcome| outcome.rejected == 0);
        let message = format!("entry {id} is not covered by the newest certified checkpoint");
        let unknown = || error(Code::NotFound, "ENTRY_NOT_FOUND", message);
        accepted
            .map(|outcome| outcome.leaf_index)
            .ok_or_else(unknown)
    }

    fn inclusions(&self, leaves: &[u64], size: u64) -> Vec<v1::InclusionProof> {
        records::prove_entries(&self.ledger.state, &TileCache::default(), leaves, size).unwrap()
    }

    fn consistency(&self, old: u64, new: u64) -> v1::ConsistencyProof {
        let path = log::consistency_proof(&self.ledger.state, &TreeId::LEDGER, old, new).unwrap();
        v1::ConsistencyProof {
            path: path.into_iter().map(Hash::to_bytes).collect(),
        }
    }

    fn block(&self, height: u64) -> Answer<v1::StreamBlocksResponse> {
        let block = records::read_block(&self.ledger.state, height, self.bodies).unwrap();
        let message = format!("block {height} is not covered by the newest certified checkpoint");
        let missing = || error(Code::NotFound, "BLOCK_NOT_FOUND", message);
        let block = block.ok_or_else(missing)?;
        let at = usize::try_from(height).unwrap();
        Ok(v1::StreamBlocksResponse {
            block: Some(block),
            checkpoint: self.ledger.checkpoints.get(at).cloned(),
            more: false,
        })
    }

    pub fn submit_entry(
        &mut self,
        request: v1::SubmitEntryRequest,
    ) -> Answer<v1::SubmitEntryResponse> {
        let status = self.record(&request.entry)?;
        if status.state() == v1::EntryState::Rejected {
            let error = tonic::Status::failed_precondition("the rules rejected the entry");
            return Err(cairn_proto::submission::attach_status(&error, &status));
        }
        Ok(v1::SubmitEntryResponse {
            status: Some(status),
        })
    }

    pub fn submit_entries(
        &mut self,
        request: v1::SubmitEntriesRequest,
    ) -> Answer<v1::SubmitEntriesResponse> {
        let status = Some(self.record(&request.entry)?);
        Ok(v1::SubmitEntriesResponse { status })
    }

    pub fn check_entry(&self, request: v1::CheckEntryRequest) -> Answer<v1::CheckEntryResponse> {
        let entry = canonical::decode(&request.entry).unwrap();
        self.refuse_outdated(&entry)?;
        Ok(self.ledger.dry_run(entry, now_ms()))
    }

    pub fn get_entry_status(
        &self,
        request: v1::GetEntryStatusRequest,
    ) -> Answer<v1::GetEntryStatusResponse> {
        let status = Some(self.ledger.status(&hash_of(&request.entry_id)?));
        Ok(v1::GetEntryStatusResponse {
            status,
            awaited_cosigners: Vec::new(),
        })
    }

    pub fn get_genesis(&self, _: v1::GetGenesisRequest) -> Answer<v1::GetGenesisResponse> {
        let chain = &self.ledger.chain;
        Ok(v1::GetGenesisResponse {
            genesis: chain.bytes.clone(),
            chain_id: chain.id.to_bytes(),
        })
    }

    pub fn get_checkpoint(
        &self,
        request: v1::GetCheckpointRequest,
    ) -> Answer<v1::GetCheckpointResponse> {
        let (old, new) = (request.old_size, self.ledger.header().tree_size);
        Ok(v1::GetCheckpointResponse {
            checkpoint: Some(self.ledger.checkpoint()),
            consistency: (old > 0).then(|| self.consistency(old, new)),
        })
    }

    pub fn get_epoch_changes(
        &self,
        request: v1::GetEpochChangesRequest,
    ) -> Answer<v1::GetEpochChangesResponse> {
        let known = request.known_epoch;
        Ok(v1::GetEpochChangesResponse {
            epoch_changes: members::changes_after(&self.ledger.state, known, 100).unwrap(),
            waiting_epoch: 0,
        })
    }

    pub fn get_leader_status(
        &self,
        _: v1::GetLeaderStatusRequest,
    ) -> Answer<v1::GetLeaderStatusResponse> {
        Ok(v1::GetLeaderStatusResponse {
            has_leader: Some(true),
            uncompared_members: Vec::new(),
        })
    }

    pub fn list_equivocations(
        &self,
        _: v1::ListEquivocationsRequest,
    ) -> Answer<v1::ListEquivocationsResponse> {
        Ok(v1::ListEquivocationsResponse {
            equivocations: self.ledger.equivocations.clone(),
            next_page_token: String::new(),
        })
    }

    /// The last three, and then nothing for as long as somebody listens.
    pub fn watch_checkpoints(
        &self,
        _: v1::WatchCheckpointsRequest,
    ) -> Answer<Stream<v1::WatchCheckpointsResponse>> {
        let all = &self.ledger.checkpoints;
        let last = all[all.len().saturating_sub(3)..].iter();
        let last = last.map(|checkpoint| v1::WatchCheckpointsResponse {
            checkpoint: Some(checkpoint.clone()),
        });
        Ok(stream(last.collect()).chain(pending()).boxed())
    }

    pub fn get_entry(&self, request: v1::GetEntryRequest) -> Answer<v1::GetEntryResponse> {
        use v1::get_entry_request::Key;
        let leaf = match request.key.unwrap() {
            Key::EntryId(id) => self.leaf_of(&id)?,
            Key::LeafIndex(leaf) => self.covered(leaf)?,
        };
        let entry = self.entry(leaf, self.bodies);
        Ok(v1::GetEntryResponse { entry })
    }

    pub fn list_entries(&self, request: v1::ListEntriesRequest) -> Answer<v1::ListEntriesResponse> {
        let bodies = match request.without_bodies {
            true => Bodies::None,
            false => self.bodies,
        };
        let size = self.ledger.header().tree_size;
        let first = request.page_token.parse().unwrap_or(request.start_leaf);
        if first > size {
            return Err(error(Code::Unavailable, "SIZE_NOT_REACHED", "not so large"));
        }
        let next = size.min(first + u64::from(request.page_size));
        let read = |leaf| self.entry(leaf, bodies);
        Ok(v1::ListEntriesResponse {
            entries: (first..next).filter_map(read).collect(),
            next_page_token: match next < size {
                true => next.to_string(),
                false => String::new(),
            },
            next_leaf: next,
        })
    }

    pub fn get_inclusion_proof(
        &self,
        request: v1::GetInclusionProofRequest,
    ) -> Answer<v1::GetInclusionProofResponse> {
        use v1::get_inclusion_proof_request::Key;
        let leaf = match request.key.unwrap() {
            Key::EntryId(id) => self.leaf_of(&id)?,
            Key::LeafIndex(leaf) => self.covered(leaf)?,
        };
        let size = match request.tree_size {
            0 => self.ledger.header().tree_size,
            size => size,
        };
        Ok(v1::GetInclusionProofResponse {
            proof: Some(self.inclusions(&[leaf], size).remove(0)),
            checkpoint: Some(self.ledger.checkpoint()),
        })
    }

    pub fn batch_get_inclusion_proofs(
        &self,
        request: v1::BatchGetInclusionProofsRequest,
    ) -> Answer<v1::BatchGetInclusionProofsResponse> {
        let leaves = request.leaf_indexes;
        self.covered(leaves.iter().copied().max().unwrap_or(0))?;
        Ok(v1::BatchGetInclusionProofsResponse {
            proofs: self.inclusions(&leaves, self.ledger.header().tree_size),
            checkpoint: Some(self.ledger.checkpoint()),
        })
    }

    pub fn get_consistency_proof(
        &self,
        request: v1::GetConsistencyProofRequest,
    ) -> Answer<v1::GetConsistencyProofResponse> {
        let new = match request.new_size {
            0 => self.ledger.header().tree_size,
            new => new,
        };
        if new > self.ledger.header().tree_size {
            return Err(error(Code::Unavailable, "SIZE_NOT_REACHED", "not so large"));
        }
        Ok(v1::GetConsistencyProofResponse {
            proof: Some(self.consistency(request.old_size, new)),
        })
    }

    /// The CLI builds this receipt from other calls.
    pub fn get_consistency_receipt(
        &self,
        _: v1::GetConsistencyReceiptRequest,
    ) -> Answer<v1::GetConsistencyReceiptResponse> {
        Err(tonic::Status::unimplemented("GetConsistencyReceipt"))
    }

    pub fn get_receipt(&self, request: v1::GetReceiptRequest) -> Answer<v1::GetReceiptResponse> {
        use v1::get_receipt_request::Key;
        let leaf = match request.key.unwrap() {
            Key::EntryId(id) => self.leaf_of(&id)?,
            Key::LeafIndex(leaf) => self.covered(leaf)?,
        };
        let receipt = Some(self.ledger.receipt(leaf));
        Ok(v1::GetReceiptResponse { receipt })
    }

    pub fn get_block(&self, request: v1::GetBlockRequest) -> Answer<v1::GetBlockResponse> {
        let found = self.block(request.height)?;
        Ok(v1::GetBlockResponse {
            block: found.block,
            checkpoint: found.checkpoint,
            more: false,
        })
    }

    pub fn stream_blocks(
        &self,
        request: v1::StreamBlocksRequest,
    ) -> Answer<Stream<v1::StreamBlocksResponse>> {
        let last = match request.last_height {
            0 => self.ledger.header().height,
            last => last,
        };
        let blocks = (request.first_height..=last).map(|height| self.block(height));
        Ok(stream(blocks.collect::<Answer<_>>()?))
    }

    pub fn get_map_proof(
        &self,
        request: v1::GetMapProofRequest,
    ) -> Answer<v1::GetMapProofResponse> {
        self.reached(request.min_tree_size)?;
        let v1::GetMapProofRequest { namespace, key, .. } = request;
        Ok(v1::GetMapProofResponse {
            receipt: Some(self.ledger.map_receipt(&namespace, &key)),
        })
    }
}
