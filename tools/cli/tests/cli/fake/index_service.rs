//! The honest answers of `IndexService`.

use cairn_ledger::data::records::Bodies;
use cairn_ledger::data::state::MemoryState;
use cairn_ledger::engine::index::Index;
use cairn_proto::v1;
use tonic::Code;

use super::genesis::key;
use super::node::{Answer, Backend, error};

impl Backend {
    pub(super) fn reached(&self, size: u64) -> Answer<()> {
        let is_reached = size <= self.ledger.header().tree_size;
        is_reached
            .then_some(())
            .ok_or_else(|| error(Code::Unavailable, "SIZE_NOT_REACHED", "not yet"))
    }

    pub fn list_leaves(&self, request: v1::ListLeavesRequest) -> Answer<v1::ListLeavesResponse> {
        self.reached(request.tree_size)?;
        let index = Index {
            records: &MemoryState::default(),
            indexed: 0,
            state: &self.ledger.state,
        };
        Ok(index
            .answer(
                &request,
                request.tree_size,
                &self.ledger.chain.id,
                &key(self.member),
            )
            .unwrap())
    }

    pub fn list_names(&self, request: v1::ListNamesRequest) -> Answer<v1::ListNamesResponse> {
        self.reached(request.tree_size)?;
        let index = Index {
            records: &MemoryState::default(),
            indexed: 0,
            state: &self.ledger.state,
        };
        let (chain_id, key) = (&self.ledger.chain.id, key(self.member));
        Ok(index
            .list_names(&request, request.tree_size, chain_id, &key)
            .unwrap())
    }

    pub fn batch_get_entries(
        &self,
        request: v1::BatchGetEntriesRequest,
    ) -> Answer<v1::BatchGetEntriesResponse> {
        self.reached(request.leaf_indexes.last().unwrap() + 1)?;
        let bodies = if request.without_bodies {
            Bodies::None
        } else {
            self.bodies
        };
        let read = |leaf| self.entry(leaf, bodies).unwrap();
        // Like a node whose entries are long.
        Ok(v1::BatchGetEntriesResponse {
            entries: request.leaf_indexes.into_iter().take(8).map(read).collect(),
        })
    }
}
