//! The honest answers of `KvService`. The first page has two versions, so that short histories have several.

use cairn_client::system::now_ms;
use cairn_ledger::apps::kv::prove::{Source, next_version};
use cairn_ledger::apps::kv::{NAMESPACE, name_hash};
use cairn_ledger::data::map;
use cairn_ledger::engine::inbox_access::Denied;
use cairn_ledger::engine::own_values;
use cairn_proto::v1;
use tonic::Code;

use super::node::{Answer, Backend, error, hash_of};

impl Backend {
    fn with_source<T>(&self, read: impl FnOnce(Source<'_>) -> T) -> T {
        let (state, root) = (
            &self.ledger.state,
            hash_of(&self.ledger.header().map_root).unwrap(),
        );
        read(Source {
            state,
            prove: &|key| map::prove(state, &root, key),
            checkpoint: self.ledger.checkpoint(),
            epoch_changes: self.ledger.epoch_changes(),
            bodies: self.bodies,
        })
    }

    pub fn get_value(&self, request: v1::GetValueRequest) -> Answer<v1::GetValueResponse> {
        self.reached(request.min_tree_size)?;
        let proof = self.with_source(|it| it.proof(request.author, request.name, 1));
        Ok(v1::GetValueResponse { proof: proof.ok() })
    }

    pub fn list_versions(
        &self,
        request: v1::ListVersionsRequest,
    ) -> Answer<v1::ListVersionsResponse> {
        self.reached(request.min_tree_size)?;
        let key = name_hash(&request.author, &request.name);
        let (proof, page) = self.with_source(|source| match request.from_version {
            0 => (source.proof(request.author, request.name, 2).ok(), None),
            from => (None, source.page(&key, from).ok()),
        });
        let last = proof.as_ref().map(|it| &it.pages[0]).or(page.as_ref());
        Ok(v1::ListVersionsResponse {
            next_from_version: last.map_or(0, next_version),
            proof,
            page,
        })
    }

    pub fn batch_get_versions(
        &self,
        request: v1::BatchGetVersionsRequest,
    ) -> Answer<v1::BatchGetVersionsResponse> {
        self.reached(request.min_tree_size)?;
        let prove = |name: &bytes::Bytes| self.ledger.map_receipt(NAMESPACE, name).proof.unwrap();
        Ok(v1::BatchGetVersionsResponse {
            proofs: request.name_hashes.iter().map(prove).collect(),
            checkpoint: Some(self.ledger.checkpoint()),
        })
    }

    pub fn batch_get_values(
        &self,
        request: v1::BatchGetValuesRequest,
    ) -> Answer<v1::BatchGetValuesResponse> {
        // Like a node whose values are long.
        let name_hashes = Vec::from_iter(request.name_hashes.into_iter().take(300));
        let names = Vec::from_iter(name_hashes.iter().map(|name| hash_of(name).unwrap()));
        let at_tree_size = Some(request.at_tree_size).filter(|size| *size > 0);
        let states = self.batch_get_versions(v1::BatchGetVersionsRequest {
            name_hashes,
            min_tree_size: request.min_tree_size,
            local: request.local,
        })?;
        Ok(self
            .with_source(|source| source.values(&names, states.proofs, at_tree_size))
            .unwrap())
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
