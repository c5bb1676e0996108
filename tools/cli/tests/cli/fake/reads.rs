//! The responses of a real node, from `cairn_reads`. Some pages are shorter, so that small ledgers have several.

use std::pin::pin;
use std::task::{Context, Poll, Waker};

use bytes::Bytes;
use cairn_client::system::now_ms;
use cairn_ledger::apps::kv::prove::next_version;
use cairn_ledger::data::log::{LogError, TileCache};
use cairn_ledger::data::state::{MemoryState, StateError, StateRead};
use cairn_ledger::data::{map, records};
use cairn_ledger::engine::inbox_access::Denied;
use cairn_ledger::engine::index::Index;
use cairn_ledger::engine::own_values;
use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_reads::index::MemberIndex;
use cairn_reads::{
    CertifiedView, History, ReadError, blocks, code, index, kv, log, lottery, lottery_record,
};
use ed25519_dalek::SigningKey;
use tonic::Code;

use super::Ledger;
use super::genesis::key;
use super::node::{Answer, Backend, Stream, error, stream};

/// The newest state of a ledger. Its certificate may be invalid.
struct View<'a> {
    ledger: &'a Ledger,
    epoch_changes: Vec<v1::EpochChange>,
}

impl CertifiedView for View<'_> {
    fn state(&self) -> &dyn StateRead {
        &self.ledger.state
    }

    fn header(&self) -> &v1::Header {
        self.ledger.header()
    }

    fn checkpoint(&self) -> v1::Checkpoint {
        self.ledger.checkpoint()
    }

    fn all_epoch_changes(&self) -> &[v1::EpochChange] {
        &self.epoch_changes
    }

    fn prove_key(&self, key: &Hash) -> Result<v1::MapProof, StateError> {
        let root = Hash::from_slice(&self.header().map_root).unwrap();
        map::prove(self.state(), &root, key)
    }

    fn prove_keys(&self, keys: &[Hash]) -> Result<Vec<v1::MapProof>, StateError> {
        keys.iter().map(|key| self.prove_key(key)).collect()
    }

    fn prove_entries(
        &self,
        leaves: &[u64],
        size: u64,
    ) -> Result<Vec<v1::InclusionProof>, LogError> {
        records::prove_entries(self.state(), &TileCache::default(), leaves, size)
    }

    fn prove_consistency(&self, old: u64, new: u64) -> Result<Vec<Hash>, LogError> {
        TileCache::default().consistency_proof(self.state(), old, new)
    }
}

impl History for Backend {
    fn entry_status(&self, id: &Hash) -> Result<v1::EntryStatus, StateError> {
        Ok(self.ledger.status(id))
    }

    fn checkpoint_at(&self, height: u64) -> Result<Option<v1::Checkpoint>, StateError> {
        Ok(self.ledger.checkpoints.get(height as usize).cloned())
    }

    fn first_checkpoint_of(&self, height: u64) -> Result<Option<v1::Checkpoint>, StateError> {
        self.checkpoint_at(height)
    }

    fn other_nodes_hint(&self) -> String {
        String::new()
    }
}

impl MemberIndex for Backend {
    fn search<T>(
        &self,
        _: u64,
        search: impl FnOnce(&Index<'_>, &Hash, &SigningKey) -> Result<T, StateError>,
    ) -> Option<T> {
        let index = Index {
            records: &MemoryState::default(),
            indexed: 0,
            state: &self.ledger.state,
        };
        Some(search(&index, &self.ledger.chain.id, &key(self.member)).unwrap())
    }

    /// This node stores no index, so it lists only registers that one request can read.
    fn index_public_names(&self, _: &Bytes) {}
}

/// The result of a read that only yields, and waits for nothing.
fn finished<T>(read: impl Future<Output = T>) -> T {
    let mut read = pin!(read);
    loop {
        if let Poll::Ready(result) = read.as_mut().poll(&mut Context::from_waker(Waker::noop())) {
            return result;
        }
    }
}

impl Backend {
    /// Reads from the newest view, which must have at least `min_tree_size` leaves.
    fn read<T>(
        &self,
        min_tree_size: u64,
        read: impl FnOnce(&View<'_>) -> Result<T, ReadError>,
    ) -> Answer<T> {
        let view = View {
            ledger: &self.ledger,
            epoch_changes: self.ledger.epoch_changes(),
        };
        view.check_size(min_tree_size)?;
        read(&view).map_err(|error| match error {
            ReadError::Refused(status) => status,
            ReadError::Unreadable(cause) => panic!("{cause}"),
        })
    }

    pub fn get_checkpoint(
        &self,
        request: v1::GetCheckpointRequest,
    ) -> Answer<v1::GetCheckpointResponse> {
        self.read(0, |view| log::get_checkpoint(view, &request))
    }

    pub fn get_consistency_proof(
        &self,
        request: v1::GetConsistencyProofRequest,
    ) -> Answer<v1::GetConsistencyProofResponse> {
        self.read(0, |view| log::get_consistency_proof(view, &request))
    }

    pub fn get_entry(&self, request: v1::GetEntryRequest) -> Answer<v1::GetEntryResponse> {
        self.read(0, |view| log::get_entry(view, self, &request, self.bodies))
    }

    pub fn list_entries(&self, request: v1::ListEntriesRequest) -> Answer<v1::ListEntriesResponse> {
        self.read(0, |view| {
            finished(log::list_entries(view, &request, self.bodies))
        })
    }

    pub fn list_author_entries(
        &self,
        request: v1::ListAuthorEntriesRequest,
    ) -> Answer<v1::ListAuthorEntriesResponse> {
        self.read(0, |view| log::list_author_entries(view, &request))
    }

    pub fn get_inclusion_proof(
        &self,
        request: v1::GetInclusionProofRequest,
    ) -> Answer<v1::GetInclusionProofResponse> {
        self.read(0, |view| log::get_inclusion_proof(view, self, &request))
    }

    pub fn batch_get_inclusion_proofs(
        &self,
        request: v1::BatchGetInclusionProofsRequest,
    ) -> Answer<v1::BatchGetInclusionProofsResponse> {
        self.read(0, |view| {
            log::batch_get_inclusion_proofs(view, self, &request)
        })
    }

    pub fn get_receipt(&self, request: v1::GetReceiptRequest) -> Answer<v1::GetReceiptResponse> {
        self.read(0, |view| log::get_receipt(view, self, &request))
    }

    pub fn get_block(&self, request: v1::GetBlockRequest) -> Answer<v1::GetBlockResponse> {
        self.read(0, |view| {
            blocks::get_block(view, self, &request, self.bodies)
        })
    }

    pub fn get_map_proof(
        &self,
        request: v1::GetMapProofRequest,
    ) -> Answer<v1::GetMapProofResponse> {
        self.read(request.min_tree_size, |view| {
            cairn_reads::map::get_map_proof(view, &request)
        })
    }

    pub fn get_lottery(&self, request: v1::GetLotteryRequest) -> Answer<v1::GetLotteryResponse> {
        self.read(0, |view| lottery::get_lottery(view, &request))
    }

    pub fn list_lotteries(
        &self,
        request: v1::ListLotteriesRequest,
    ) -> Answer<v1::ListLotteriesResponse> {
        self.read(0, |view| lottery::list_lotteries(view, &request))
    }

    pub fn get_applicant_proof(
        &self,
        request: v1::GetApplicantProofRequest,
    ) -> Answer<v1::GetApplicantProofResponse> {
        self.read(0, |view| lottery::get_applicant_proof(view, &request))
    }

    /// A part has only a few entries.
    pub fn get_lottery_record(
        &self,
        request: v1::GetLotteryRecordRequest,
    ) -> Answer<v1::GetLotteryRecordResponse> {
        self.read(0, |view| {
            lottery_record::get_lottery_record(view, self, &self.ledger.chain, &request, 4_000)
        })
    }

    pub fn list_results(&self, request: v1::ListResultsRequest) -> Answer<v1::ListResultsResponse> {
        self.read(0, |view| lottery::list_results(view, &request))
    }

    pub fn get_status(&self, request: v1::GetStatusRequest) -> Answer<v1::GetStatusResponse> {
        self.read(0, |view| code::get_status(view, &request))
    }

    pub fn batch_get_status(
        &self,
        request: v1::BatchGetStatusRequest,
    ) -> Answer<v1::BatchGetStatusResponse> {
        self.read(0, |view| code::batch_get_status(view, &request))
    }

    pub fn get_history(&self, request: v1::GetHistoryRequest) -> Answer<v1::GetHistoryResponse> {
        self.read(0, |view| code::get_history(view, &request))
    }

    pub fn list_orders(&self, request: v1::ListOrdersRequest) -> Answer<v1::ListOrdersResponse> {
        self.read(0, |view| code::list_orders(view, &request))
    }

    pub fn list_leaves(&self, request: v1::ListLeavesRequest) -> Answer<v1::ListLeavesResponse> {
        self.read(0, |view| index::list_leaves(view, self, &request))
    }

    pub fn list_names(&self, request: v1::ListNamesRequest) -> Answer<v1::ListNamesResponse> {
        self.read(0, |view| index::list_names(view, self, &request))
    }

    pub fn list_public_names(
        &self,
        request: v1::ListPublicNamesRequest,
    ) -> Answer<v1::ListPublicNamesResponse> {
        self.read(0, |view| index::list_public_names(view, self, &request))
    }

    pub fn get_past_value(
        &self,
        request: v1::GetPastValueRequest,
    ) -> Answer<v1::GetPastValueResponse> {
        self.read(request.min_tree_size, |view| {
            let epochs = Epochs::follow(&self.ledger.chain, &view.epoch_changes).unwrap();
            kv::get_past_value(view, &epochs, self, &request, self.bodies)
        })
    }

    pub fn get_value(&self, request: v1::GetValueRequest) -> Answer<v1::GetValueResponse> {
        self.read(request.min_tree_size, |view| {
            kv::get_value(view, &request, self.bodies)
        })
    }

    pub fn batch_get_versions(
        &self,
        request: v1::BatchGetVersionsRequest,
    ) -> Answer<v1::BatchGetVersionsResponse> {
        self.read(request.min_tree_size, |view| {
            kv::batch_get_versions(view, &request)
        })
    }

    pub fn stream_blocks(
        &self,
        request: v1::StreamBlocksRequest,
    ) -> Answer<Stream<v1::StreamBlocksResponse>> {
        self.read(0, |view| {
            let mut parts = Vec::new();
            for height in blocks::heights(view, self, &request)? {
                parts.extend(blocks::parts(view, self, height, self.bodies)?);
            }
            Ok(stream(parts))
        })
    }

    /// Like a node whose entries are long.
    pub fn batch_get_entries(
        &self,
        request: v1::BatchGetEntriesRequest,
    ) -> Answer<v1::BatchGetEntriesResponse> {
        let size = request.leaf_indexes.iter().max().map_or(0, |last| last + 1);
        let first = v1::BatchGetEntriesRequest {
            leaf_indexes: request.leaf_indexes.into_iter().take(8).collect(),
            ..request
        };
        self.read(size, |view| {
            finished(index::batch_get_entries(view, &first, self.bodies))
        })
    }

    /// Like a node whose values are long.
    pub fn batch_get_values(
        &self,
        mut request: v1::BatchGetValuesRequest,
    ) -> Answer<v1::BatchGetValuesResponse> {
        request.name_hashes.truncate(300);
        let size = request.min_tree_size.max(request.at_tree_size);
        self.read(size, |view| {
            kv::batch_get_values(view, &request, self.bodies)
        })
    }

    /// The first page has two versions.
    pub fn list_versions(
        &self,
        request: v1::ListVersionsRequest,
    ) -> Answer<v1::ListVersionsResponse> {
        let mut response = self.read(request.min_tree_size, |view| {
            kv::list_versions(view, &request, self.bodies)
        })?;
        if let Some(proof) = &mut response.proof {
            let page = &mut proof.pages[0];
            page.versions.truncate(2);
            if page.versions.iter().all(|version| version.erased.is_none()) {
                page.erased_kinds = None;
            }
            response.next_from_version = next_version(page);
        }
        Ok(response)
    }

    pub fn batch_get_own_bodies(
        &self,
        request: v1::BatchGetOwnBodiesRequest,
    ) -> Answer<v1::BatchGetOwnBodiesResponse> {
        let (ledger, member) = (&self.ledger, self.member.into());
        let answer =
            own_values::answer(&ledger.chain.id, &ledger.state, &request, member, now_ms());
        let denied = |why: Denied| error(Code::PermissionDenied, why.reason(), why.to_string());
        Ok(answer.map_err(denied)?.1)
    }
}
