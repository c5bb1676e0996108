//! Checks of a node's answers that any client can make, and conditions that tests wait for.

use bytes::Bytes;
use cairn_ledger::hash::Hash;
use cairn_ledger::{admission, canonical, checkpoint, log, verify};
use cairn_proto::v1;
use cairn_proto::v1::admin_service_client::AdminServiceClient;
use cairn_testnet::retry_overloaded;
use futures::StreamExt;
use tonic_health::pb::health_client::HealthClient;
use tonic_health::pb::{HealthCheckRequest, health_check_response::ServingStatus};

use super::{Cluster, eventually};

/// The services that a listener names, by one version of reflection. The versions' types differ by name only.
macro_rules! reflected {
    ($version:ident, $channel:expr) => {{
        use tonic_reflection::pb::$version::server_reflection_client::ServerReflectionClient;
        use tonic_reflection::pb::$version::server_reflection_request::MessageRequest;
        use tonic_reflection::pb::$version::server_reflection_response::MessageResponse;
        let ask = tonic_reflection::pb::$version::ServerReflectionRequest {
            host: String::new(),
            message_request: Some(MessageRequest::ListServices(String::new())),
        };
        let mut client = ServerReflectionClient::new($channel);
        let asked = futures::stream::iter([ask]);
        let answers = client.server_reflection_info(asked).await;
        let answer = answers.unwrap().into_inner().next().await.unwrap();
        let Some(MessageResponse::ListServicesResponse(list)) = answer.unwrap().message_response
        else {
            panic!("no list");
        };
        // Clients such as grpcurl need this type to print the reason of an error.
        let symbol = MessageRequest::FileContainingSymbol("google.rpc.ErrorInfo".to_owned());
        let ask = tonic_reflection::pb::$version::ServerReflectionRequest {
            host: String::new(),
            message_request: Some(symbol),
        };
        let answers = client
            .server_reflection_info(futures::stream::iter([ask]))
            .await;
        let answer = answers.unwrap().into_inner().next().await.unwrap().unwrap();
        let is_file = |it| matches!(it, MessageResponse::FileDescriptorResponse(_));
        assert!(answer.message_response.is_some_and(is_file));
        let mut names: Vec<String> = list.service.into_iter().map(|s| s.name).collect();
        names.sort();
        names
    }};
}

impl Cluster {
    pub async fn healthy(&self, id: u8) -> bool {
        let service = "cairn.v1.LedgerService".to_owned();
        let answer = HealthClient::new(self.channel(id).await)
            .check(HealthCheckRequest { service })
            .await
            .unwrap();
        answer.into_inner().status() == ServingStatus::Serving
    }

    /// A node is ready only after it has compared its blocks with the others'.
    pub async fn wait_until_healthy(&self, id: u8) {
        eventually(async || match self.healthy(id).await {
            true => Ok(()),
            false => Err(format!("node {id} is not healthy")),
        })
        .await;
    }

    /// The services that the public listener names, by both versions of reflection.
    pub async fn reflected(&self, id: u8) -> Vec<String> {
        let channel = self.channel(id).await;
        let names = reflected!(v1, channel.clone());
        assert_eq!(names, reflected!(v1alpha, channel));
        names
    }

    /// Whether the public listener keeps the operator's service from strangers.
    pub async fn admin_is_not_public(&self, id: u8) -> bool {
        let mut admin = AdminServiceClient::new(self.channel(id).await);
        let answer = admin.get_node_status(v1::GetNodeStatusRequest {}).await;
        answer.unwrap_err().code() == tonic::Code::PermissionDenied
    }

    /// The newest checkpoint's header, its certificate checked.
    pub async fn verified_checkpoint(&self, id: u8) -> v1::Header {
        let request = v1::GetCheckpointRequest::default();
        let answer = self.ledger(id).await.get_checkpoint(request).await.unwrap();
        self.verify(&answer.into_inner().checkpoint.unwrap())
    }

    fn verify(&self, found: &v1::Checkpoint) -> v1::Header {
        self.epochs
            .lock()
            .unwrap()
            .certify(found)
            .unwrap()
            .header()
            .clone()
    }

    /// Waits until the node's certified view has reached `height`.
    pub async fn caught_up(&self, id: u8, height: u64) {
        let mut ledger = self.ledger(id).await;
        eventually(async || {
            let answer = ledger.get_checkpoint(v1::GetCheckpointRequest::default());
            let answer = answer
                .await
                .map_err(|status| format!("node {id}: {status}"))?;
            match self.verify(&answer.into_inner().checkpoint.unwrap()).height {
                reached if reached >= height => Ok(()),
                reached => Err(format!("node {id} is at {reached} of {height}")),
            }
        })
        .await;
    }

    /// Follows checkpoints until one at `height` or above was certified.
    pub async fn watch(&self, id: u8, height: u64) -> tokio::task::JoinHandle<()> {
        let mut ledger = self.ledger(id).await;
        let request = v1::WatchCheckpointsRequest {};
        let mut seen = ledger
            .watch_checkpoints(request)
            .await
            .unwrap()
            .into_inner();
        let (chain_id, members) = (self.chain.id, self.chain.members.clone());
        tokio::spawn(async move {
            let mut last = None;
            loop {
                let found = seen.next().await.unwrap().unwrap().checkpoint.unwrap();
                let certified = checkpoint::certify(&chain_id, &members, &found).unwrap();
                let at = certified.header().height;
                assert!(last.is_none_or(|last| last < at), "{last:?} {at}");
                if at >= height {
                    return;
                }
                last = Some(at);
            }
        })
    }

    /// An entry's receipt, checked as a stranger would: the leaf computed from the entry, size and
    /// root from the certificate.
    pub async fn receipt_verifies(&self, id: u8, entry_id: &Bytes) {
        let mut ledger = self.ledger(id).await;
        let key = v1::get_entry_request::Key::EntryId(entry_id.clone());
        let request = v1::GetEntryRequest { key: Some(key) };
        let entry = ledger.get_entry(request).await.unwrap().into_inner().entry;
        let entry = entry.unwrap();
        let signed = entry.entry.unwrap();
        let admitted = admission::admit(&self.chain, signed.clone()).unwrap();
        assert_eq!(admitted.id.to_bytes(), entry_id);

        let key = v1::get_receipt_request::Key::EntryId(entry_id.clone());
        let request = v1::GetReceiptRequest { key: Some(key) };
        let answer = ledger.get_receipt(request).await.unwrap();
        let receipt = answer.into_inner().receipt.unwrap();
        assert_eq!(receipt.envelope, signed.envelope);
        assert_eq!(receipt.signatures, signed.signatures);
        // Verified from the genesis alone, across all membership changes.
        let verified = verify::receipt(&self.chain, &receipt, None).unwrap();
        assert_eq!(verified.id.to_bytes(), entry_id);
        let header = self.verify(&receipt.checkpoint.unwrap());
        // The first certificate that covers the entry gives the earliest time by which it existed.
        for height in entry.height..header.height {
            let request = v1::GetBlockRequest { height };
            let block = retry_overloaded(async || ledger.get_block(request).await);
            let block = block.await.unwrap();
            assert_eq!(block.checkpoint, None, "block {height}");
        }
    }

    /// Pages, blocks and proofs show the same log.
    pub async fn listing_and_blocks_agree(&self, id: u8) {
        let mut ledger = self.ledger(id).await;
        let mut listed = Vec::new();
        let mut page_token = String::new();
        loop {
            let request = v1::ListEntriesRequest {
                page_size: 7,
                page_token,
                ..Default::default()
            };
            let page = retry_overloaded(async || ledger.list_entries(request.clone()).await);
            let page = page.await.unwrap();
            listed.extend(page.entries);
            page_token = page.next_page_token;
            if page_token.is_empty() {
                break;
            }
        }
        let indexes: Vec<u64> = listed.iter().map(|entry| entry.leaf_index).collect();
        assert_eq!(indexes, (0..listed.len() as u64).collect::<Vec<_>>());

        let request = v1::StreamBlocksRequest::default();
        let stream = retry_overloaded(async || ledger.stream_blocks(request).await);
        let mut stream = stream.await.unwrap();
        let mut parent = Hash::ZERO;
        let mut entries = Vec::new();
        while let Some(block) = stream.next().await {
            let block = block.unwrap();
            if let Some(certificate) = &block.checkpoint {
                self.verify(certificate);
            }
            let block = block.block.unwrap();
            let header: v1::Header = canonical::decode(&block.header).unwrap();
            assert_eq!(
                header.parent_hash,
                parent.to_bytes(),
                "height {}",
                header.height
            );
            parent = checkpoint::header_hash(&block.header);
            entries.extend(block.proposal.unwrap_or_default().entries);
        }
        let listed: Vec<_> = listed
            .into_iter()
            .map(|entry| entry.entry.unwrap())
            .collect();
        assert!(
            entries.starts_with(&listed),
            "{} {}",
            entries.len(),
            listed.len()
        );

        let leaf_indexes = (0..listed.len() as u64).collect();
        let request = v1::BatchGetInclusionProofsRequest { leaf_indexes };
        let call = async || ledger.batch_get_inclusion_proofs(request.clone()).await;
        let answer = retry_overloaded(call).await.unwrap();
        let header = self.verify(&answer.checkpoint.unwrap());
        assert_eq!(answer.proofs.len(), listed.len());
        for proof in &answer.proofs {
            assert!(log::read_path(&proof.path).is_ok() && proof.leaf_index < header.tree_size);
        }
    }
}
