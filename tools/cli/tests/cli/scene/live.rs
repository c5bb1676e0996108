//! A node with a real ledger in memory: it applies each submitted entry in a block of its own, by
//! the ledger's rules, which all members cosign at once.

use std::net::SocketAddr;
use std::sync::{Arc, Mutex};
use std::time::{SystemTime, UNIX_EPOCH};

use cairn_ledger::apply::{self, Bodies, Place};
use cairn_ledger::chain::Chain;
use cairn_ledger::checkpoint::cosign;
use cairn_ledger::hash::{self, Hash};
use cairn_ledger::log::TileCache;
use cairn_ledger::state::MemoryState;
use cairn_ledger::{admission, canonical, code, map};
use cairn_proto::v1::code_status_service_server::{CodeStatusService, CodeStatusServiceServer};
use cairn_proto::v1::ledger_service_server::{LedgerService, LedgerServiceServer};
use cairn_proto::v1::{self, EntryState};
use ed25519_dalek::SigningKey;
use serde_json::Value;
use tokio::net::TcpListener;
use tokio::runtime::Runtime;
use tokio_stream::wrappers::TcpListenerStream;
use tonic::transport::Server;
use tonic::{Request, Response, Status, Streaming};

use crate::ledger::{json, key, plan, secret};
use crate::node::{Stream, scripted};

/// The region of the authority.
pub const REGION: &str = "lakeside";

/// A running node, with the keys of its ledger's institutions in a folder. Stops when dropped.
pub struct Live {
    /// The node's address.
    pub url: String,
    pub chain: Chain,
    folder: tempfile::TempDir,
    ledger: Arc<Mutex<Recorded>>,
    _runtime: Runtime,
}

impl Live {
    /// Four members, authors for each office of a lottery, and an issuing authority.
    pub fn start() -> Live {
        let folder = tempfile::tempdir().unwrap();
        let mut text = plan(folder.path(), "");
        let mut keys = Vec::new();
        for role in ["organiser", "registrar", "institute", "authority"] {
            let public_key = key(folder.path(), "author", role)["public_key"].clone();
            text += &format!(
                "[[author]]\npublic_key = {public_key}\nname = \"{role}\"\nrole = \"{role}\"\n"
            );
            keys.push(public_key);
        }
        text += &format!(
            "[[mandate]]\nauthority = {}\nregion = \"{REGION}\"\nreasons = [\"exposure\"]\n\
             statuses = [\"yellow\"]\nmax_duration_days = 14\n\
             [mandate_policy]\ngranters = [{}]\nrequired = 1\n",
            keys[3], keys[0]
        );
        let at = |name: &str| folder.path().join(name).to_str().unwrap().to_owned();
        std::fs::write(at("plan.toml"), text).unwrap();
        let (plan, genesis) = (at("plan.toml"), at("genesis.bin"));
        json(&["genesis", "new", "--plan", &plan, "--out", &genesis]);
        let chain = Chain::from_bytes(&std::fs::read(genesis).unwrap()).unwrap();

        let cosigners = (1..=4).map(|n| secret(&folder.path().join(format!("cosign-{n}.key"))));
        let ledger = Arc::new(Mutex::new(Recorded::new(&chain, cosigners.collect())));
        let runtime = Runtime::new().unwrap();
        let any = SocketAddr::from(([127, 0, 0, 1], 0));
        let listener = runtime.block_on(TcpListener::bind(any)).unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let codes = CodeStatusServiceServer::new(Service(ledger.clone()));
        let service = LedgerServiceServer::new(Service(ledger.clone()));
        let server = Server::builder().add_service(service).add_service(codes);
        runtime.spawn(server.serve_with_incoming(TcpListenerStream::new(listener)));
        Live {
            url,
            chain,
            folder,
            ledger,
            _runtime: runtime,
        }
    }

    /// A path in the ledger's folder.
    pub fn path(&self, name: &str) -> String {
        self.folder.path().join(name).to_str().unwrap().to_owned()
    }

    /// Writes a file into the ledger's folder, and returns its path.
    pub fn write(&self, name: &str, text: &str) -> String {
        std::fs::write(self.path(name), text).unwrap();
        self.path(name)
    }

    /// Runs a command with this node, and returns its output.
    pub fn run(&self, args: &[&str]) -> Value {
        let genesis = self.path("genesis.bin");
        json(&[args, &["--node", &self.url, "--genesis", &genesis]].concat())
    }

    /// The rules of a closed lottery, whose notary is the ledger's first author.
    pub fn lottery_rules(&self, title: &str) -> String {
        let tag_key = |office: &str| {
            let name = format!("{office}-tag");
            key(self.folder.path(), "tag", &name)["commitment"].clone()
        };
        let authors = &self.chain.genesis.authors;
        let author = |role: v1::Role| {
            let found = authors.iter().find(|author| author.role() == role);
            hex::encode(&found.unwrap().public_key)
        };
        let member = &self.chain.members.members[1];
        let rules = format!(
            "title = \"{title}\"\nclosed = true\nidentity_rule = \"text: membership number\"\n\
             rows_per_batch = 10\nmax_rows = 100\ncontribution_window_ms = 60000\n\
             objection_window_ms = 60000\nnotary = \"{}\"\nregistrar = \"{}\"\n\
             institute = \"{}\"\nregistrar_tag_key_commitment = {}\n\
             notary_tag_key_commitment = {}\n[[tier]]\nname = \"everybody\"\nquota = 1\n\
             [[contributor]]\ninstitution = \"{}\"\nseed_key = \"{}\"\n",
            author(v1::Role::Notary),
            author(v1::Role::Registrar),
            author(v1::Role::Institute),
            tag_key("registrar"),
            tag_key("notary"),
            member.institution,
            hex::encode(&member.seed_key),
        );
        self.write("rules.toml", &rules)
    }

    /// The kinds of all accepted entries, in order.
    pub fn kinds(&self) -> Vec<v1::EntryKind> {
        let ledger = self.ledger.lock().unwrap();
        let envelopes = ledger.entries.iter().map(|entry| &entry.envelope);
        let kinds = envelopes.map(|bytes| canonical::decode::<v1::Envelope>(bytes).unwrap().kind());
        kinds.collect()
    }
}

/// The ledger's state, and its entries by leaf.
struct Recorded {
    chain: Chain,
    cosigners: Vec<SigningKey>,
    state: MemoryState,
    checkpoint: v1::Checkpoint,
    entries: Vec<v1::SignedEntry>,
}

fn now_ms() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
    since.as_millis().try_into().unwrap()
}

impl Recorded {
    fn new(chain: &Chain, cosigners: Vec<SigningKey>) -> Recorded {
        let genesis = apply::genesis_block(chain).unwrap();
        let mut ledger = Recorded {
            chain: chain.clone(),
            cosigners,
            state: MemoryState::default(),
            checkpoint: v1::Checkpoint::default(),
            entries: Vec::new(),
        };
        ledger.put(genesis);
        ledger
    }

    fn put(&mut self, block: apply::Applied) {
        let at_ms = block.header.timestamp_ms;
        let sign = |key| cosign(key, &self.chain.id, &block.header_hash, at_ms);
        let mut cosignatures: Vec<_> = self.cosigners.iter().map(sign).collect();
        cosignatures.sort_by(|a, b| a.public_key.cmp(&b.public_key));
        self.state.commit(block.writes);
        self.checkpoint = v1::Checkpoint {
            header: block.header_bytes,
            cosignatures,
        };
    }

    fn header(&self) -> v1::Header {
        canonical::decode(&self.checkpoint.header).unwrap()
    }

    /// Records an entry, unless it has an outcome already.
    fn record(&mut self, bytes: &[u8]) -> Result<v1::EntryStatus, Status> {
        let entry: v1::SignedEntry = canonical::decode(bytes).unwrap();
        let id = hash::plain(&entry.envelope);
        if self.status(&id).state() != EntryState::Unknown {
            return Ok(self.status(&id));
        }
        let before = self.header();
        let proposal = v1::Proposal {
            timestamp_ms: now_ms().max(before.timestamp_ms),
            checkpoint: true,
            entries: vec![entry.clone()],
            ..Default::default()
        };
        let place = Place {
            term: 1,
            index: before.raft_index + 1,
        };
        let block = apply::replay(&self.chain, &self.state, &proposal, place).unwrap();
        if !block.dropped.is_empty() {
            return Err(Status::failed_precondition("a block would leave this out"));
        }
        let accepted = block.outcomes[0].rejected == 0;
        self.put(block);
        self.entries.extend(accepted.then_some(entry));
        Ok(self.status(&id))
    }

    fn status(&self, id: &Hash) -> v1::EntryStatus {
        let outcome = apply::entry_outcome(&self.state, id).unwrap();
        let state = match &outcome {
            None => EntryState::Unknown,
            Some(outcome) if outcome.rejected != 0 => EntryState::Rejected,
            Some(_) => EntryState::Certified,
        };
        v1::EntryStatus {
            entry_id: id.to_bytes(),
            state: state.into(),
            height: outcome.as_ref().map_or(0, |outcome| outcome.height),
            leaf_index: outcome.as_ref().map_or(0, |outcome| outcome.leaf_index),
            reason: outcome.map_or(0, |outcome| outcome.rejected),
            ..Default::default()
        }
    }

    fn proof(&self, namespace: &str, key: &[u8]) -> v1::MapProof {
        let root = Hash::from_slice(&self.header().map_root).unwrap();
        map::prove(&self.state, &root, &map::map_key(namespace, key)).unwrap()
    }

    fn receipt(&self, leaf: u64) -> v1::Receipt {
        let entry = &self.entries[usize::try_from(leaf).unwrap()];
        let size = self.header().tree_size;
        v1::Receipt {
            envelope: entry.envelope.clone(),
            signatures: entry.signatures.clone(),
            inclusion: Some(apply::prove_entry(&self.state, leaf, size).unwrap()),
            checkpoint: Some(self.checkpoint.clone()),
            epoch_changes: Vec::new(),
        }
    }
}

struct Service(Arc<Mutex<Recorded>>);

scripted! {
    Service {
        async fn get_genesis(
            &self,
            _: Request<v1::GetGenesisRequest>,
        ) -> Result<Response<v1::GetGenesisResponse>, Status> {
            let genesis = self.0.lock().unwrap().chain.bytes.clone();
            Ok(Response::new(v1::GetGenesisResponse {
                genesis,
                ..Default::default()
            }))
        }

        async fn get_checkpoint(
            &self,
            _: Request<v1::GetCheckpointRequest>,
        ) -> Result<Response<v1::GetCheckpointResponse>, Status> {
            let checkpoint = Some(self.0.lock().unwrap().checkpoint.clone());
            Ok(Response::new(v1::GetCheckpointResponse {
                checkpoint,
                consistency: None,
            }))
        }

        async fn get_map_proof(
            &self,
            request: Request<v1::GetMapProofRequest>,
        ) -> Result<Response<v1::GetMapProofResponse>, Status> {
            let v1::GetMapProofRequest { namespace, key } = request.into_inner();
            let ledger = self.0.lock().unwrap();
            let proof = ledger.proof(&namespace, &key);
            let receipt = Some(v1::MapReceipt {
                namespace,
                key,
                proof: Some(proof),
                checkpoint: Some(ledger.checkpoint.clone()),
                epoch_changes: Vec::new(),
            });
            Ok(Response::new(v1::GetMapProofResponse { receipt }))
        }

        async fn check_entry(
            &self,
            request: Request<v1::CheckEntryRequest>,
        ) -> Result<Response<v1::CheckEntryResponse>, Status> {
            let ledger = self.0.lock().unwrap();
            let entry = canonical::decode(&request.into_inner().entry).unwrap();
            let entry = admission::admit(&ledger.chain, entry).unwrap();
            let dry_run = apply::dry_run(&ledger.chain, &ledger.state, &entry, now_ms()).unwrap();
            Ok(Response::new(dry_run.into()))
        }

        async fn submit_entry(
            &self,
            request: Request<v1::SubmitEntryRequest>,
        ) -> Result<Response<v1::SubmitEntryResponse>, Status> {
            let status = self.0.lock().unwrap().record(&request.into_inner().entry)?;
            Ok(Response::new(v1::SubmitEntryResponse {
                status: Some(status),
            }))
        }

        async fn submit_entries(
            &self,
            request: Request<Streaming<v1::SubmitEntriesRequest>>,
        ) -> Result<Response<Self::SubmitEntriesStream>, Status> {
            let mut entries = request.into_inner();
            let mut answers = Vec::new();
            while let Some(request) = entries.message().await? {
                let status = self.0.lock().unwrap().record(&request.entry);
                answers.push(status.map(|status| v1::SubmitEntriesResponse {
                    status: Some(status),
                }));
            }
            Ok(Response::new(Box::pin(tokio_stream::iter(answers))))
        }

        async fn get_entry_status(
            &self,
            request: Request<v1::GetEntryStatusRequest>,
        ) -> Result<Response<v1::GetEntryStatusResponse>, Status> {
            let id = Hash::from_slice(&request.into_inner().entry_id).unwrap();
            let status = Some(self.0.lock().unwrap().status(&id));
            Ok(Response::new(v1::GetEntryStatusResponse { status }))
        }

        async fn get_receipt(
            &self,
            request: Request<v1::GetReceiptRequest>,
        ) -> Result<Response<v1::GetReceiptResponse>, Status> {
            use v1::get_receipt_request::Key;
            let ledger = self.0.lock().unwrap();
            let leaf = match request.into_inner().key.unwrap() {
                Key::LeafIndex(leaf) => leaf,
                Key::EntryId(id) => ledger.status(&Hash::from_slice(&id).unwrap()).leaf_index,
            };
            let receipt = Some(ledger.receipt(leaf));
            Ok(Response::new(v1::GetReceiptResponse { receipt }))
        }

        async fn get_entry(
            &self,
            request: Request<v1::GetEntryRequest>,
        ) -> Result<Response<v1::GetEntryResponse>, Status> {
            use v1::get_entry_request::Key;
            let ledger = self.0.lock().unwrap();
            let leaf = match request.into_inner().key.unwrap() {
                Key::LeafIndex(leaf) => leaf,
                Key::EntryId(id) => ledger.status(&Hash::from_slice(&id).unwrap()).leaf_index,
            };
            let entry = apply::read_entry(&ledger.state, leaf, Bodies::Public).unwrap();
            Ok(Response::new(v1::GetEntryResponse { entry }))
        }

        async fn stream_blocks(
            &self,
            request: Request<v1::StreamBlocksRequest>,
        ) -> Result<Response<Self::StreamBlocksStream>, Status> {
            let asked = request.into_inner();
            let ledger = self.0.lock().unwrap();
            let block = |height| v1::StreamBlocksResponse {
                block: apply::read_block(&ledger.state, height, Bodies::Public).unwrap(),
                ..Default::default()
            };
            let heights = asked.first_height..=asked.last_height;
            let blocks: Vec<Result<_, Status>> = heights.map(|height| Ok(block(height))).collect();
            Ok(Response::new(Box::pin(tokio_stream::iter(blocks))))
        }

        async fn batch_get_inclusion_proofs(
            &self,
            request: Request<v1::BatchGetInclusionProofsRequest>,
        ) -> Result<Response<v1::BatchGetInclusionProofsResponse>, Status> {
            let leaves = request.into_inner().leaf_indexes;
            let ledger = self.0.lock().unwrap();
            let (kept, size) = (TileCache::default(), ledger.header().tree_size);
            Ok(Response::new(v1::BatchGetInclusionProofsResponse {
                proofs: apply::prove_entries(&ledger.state, &kept, &leaves, size).unwrap(),
                checkpoint: Some(ledger.checkpoint.clone()),
            }))
        }
    }
    watch_checkpoints: v1::WatchCheckpointsRequest => Self::WatchCheckpointsStream,
    list_equivocations: v1::ListEquivocationsRequest => v1::ListEquivocationsResponse,
    get_block: v1::GetBlockRequest => v1::GetBlockResponse,
    get_epoch_changes: v1::GetEpochChangesRequest => v1::GetEpochChangesResponse,
    list_entries: v1::ListEntriesRequest => v1::ListEntriesResponse,
    get_inclusion_proof: v1::GetInclusionProofRequest => v1::GetInclusionProofResponse,
    get_consistency_proof: v1::GetConsistencyProofRequest => v1::GetConsistencyProofResponse,
}

#[tonic::async_trait]
impl CodeStatusService for Service {
    async fn get_status(
        &self,
        _: Request<v1::GetStatusRequest>,
    ) -> Result<Response<v1::GetStatusResponse>, Status> {
        Err(Status::unimplemented("get_status"))
    }

    async fn batch_get_status(
        &self,
        request: Request<v1::BatchGetStatusRequest>,
    ) -> Result<Response<v1::BatchGetStatusResponse>, Status> {
        let ledger = self.0.lock().unwrap();
        let codes = request.into_inner().codes;
        let proofs = codes.iter().map(|key| ledger.proof(code::NAMESPACE, key));
        Ok(Response::new(v1::BatchGetStatusResponse {
            proofs: proofs.collect(),
            checkpoint: Some(ledger.checkpoint.clone()),
        }))
    }

    async fn get_history(
        &self,
        _: Request<v1::GetHistoryRequest>,
    ) -> Result<Response<v1::GetHistoryResponse>, Status> {
        Err(Status::unimplemented("get_history"))
    }

    async fn list_orders(
        &self,
        _: Request<v1::ListOrdersRequest>,
    ) -> Result<Response<v1::ListOrdersResponse>, Status> {
        Err(Status::unimplemented("list_orders"))
    }
}
