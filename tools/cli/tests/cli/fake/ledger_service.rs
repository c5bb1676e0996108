//! Submissions, and the responses that a real node takes from consensus.

use cairn_client::system::now_ms;
use cairn_ledger::encoding::canonical;
use cairn_ledger::governance::members;
use cairn_ledger::hash;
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

    /// The CLI builds this receipt from other calls.
    pub fn get_consistency_receipt(
        &self,
        _: v1::GetConsistencyReceiptRequest,
    ) -> Answer<v1::GetConsistencyReceiptResponse> {
        Err(tonic::Status::unimplemented("GetConsistencyReceipt"))
    }
}
