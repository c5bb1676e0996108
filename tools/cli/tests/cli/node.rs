//! A fake node whose answers are set by the test: correct, incomplete or false.

use std::net::SocketAddr;
use std::pin::Pin;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use cairn_ledger::canonical;
use cairn_proto::v1;
use cairn_proto::v1::code_status_service_server::{CodeStatusService, CodeStatusServiceServer};
use cairn_proto::v1::ledger_service_server::{LedgerService, LedgerServiceServer};
use tokio::net::TcpListener;
use tokio::runtime::Runtime;
use tokio_stream::wrappers::ReceiverStream;
use tonic::transport::server::{Router, TcpIncoming};
use tonic::transport::{Identity, Server, ServerTlsConfig};
use tonic::{Code, Request, Response, Status, Streaming};
use tonic_types::{ErrorDetails, StatusExt as _};

/// Pause before a stream of checkpoints ends.
pub const SILENCE: Duration = Duration::from_millis(1_500);

/// The node's answers.
#[derive(Debug, Clone, Default)]
pub struct Answers {
    /// Result of checking an entry against the rules.
    pub rejects: v1::RejectReason,
    /// Approvals that the check reports as missing.
    pub awaited: Vec<String>,
    /// Canonical bytes of the genesis.
    pub genesis: Vec<u8>,
    /// The newest checkpoint, which is also returned as the certificate of every block.
    pub checkpoint: v1::Checkpoint,
    /// Blocks of a stream.
    pub blocks: Vec<v1::StreamBlocksResponse>,
    /// Records of equivocation.
    pub equivocations: Vec<v1::Equivocation>,
    /// Answer to requests for map proofs,
    pub map_receipt: v1::MapReceipt,
    /// except for the keys in these answers.
    pub map_receipts: Vec<v1::MapReceipt>,
    /// Statuses of a submitted entry, one per call; the last one is repeated.
    pub states: Vec<v1::EntryState>,
    /// Streams of entries break after this many answers.
    pub breaks_after: Option<usize>,
    /// Error to return instead of a checkpoint.
    pub rejection: Option<String>,
    /// Whether the node knows no leader, and says so instead of returning a checkpoint.
    pub leaderless: bool,
}

impl Answers {
    fn proven(&self, namespace: &str, key: &[u8]) -> &v1::MapReceipt {
        let mut receipts = self.map_receipts.iter();
        let found = receipts.find(|receipt| receipt.namespace == namespace && receipt.key == key);
        found.unwrap_or(&self.map_receipt)
    }
}

/// A running node, which stops when dropped.
pub struct Node {
    /// The node's address.
    pub url: String,
    /// Ids of the entries that were submitted on streams.
    pub streamed: Arc<Mutex<Vec<Vec<u8>>>>,
    /// Ids of the entries that were submitted in single calls.
    single: Arc<Mutex<Vec<[u8; 32]>>>,
    _runtime: Runtime,
}

impl Node {
    pub fn start(answers: Answers) -> Node {
        Node::serve(answers, None)
    }

    /// Starts a node that uses TLS, as `localhost`.
    pub fn over_tls(answers: Answers, identity: Identity) -> Node {
        Node::serve(answers, Some(identity))
    }

    fn serve(answers: Answers, identity: Option<Identity>) -> Node {
        let streamed = Arc::new(Mutex::new(Vec::new()));
        let codes = Codes(answers.clone());
        let single = Arc::new(Mutex::new(Vec::new()));
        let service = Scripted {
            answers,
            calls: AtomicUsize::new(0),
            streamed: streamed.clone(),
            single: single.clone(),
        };
        let mut server = Server::builder();
        let over_tls = identity.is_some();
        if let Some(identity) = identity {
            let tls = ServerTlsConfig::new().identity(identity);
            server = server.tls_config(tls).unwrap();
        }
        let server = server
            .add_service(LedgerServiceServer::new(service))
            .add_service(CodeStatusServiceServer::new(codes));
        let (at, runtime) = listen(server);
        Node {
            url: match over_tls {
                false => format!("http://{at}"),
                true => format!("https://localhost:{}", at.port()),
            },
            streamed,
            single,
            _runtime: runtime,
        }
    }

    /// Number of all submitted entries.
    pub fn submitted(&self) -> usize {
        self.streamed.lock().unwrap().len() + self.single.lock().unwrap().len()
    }
}

/// Serves on a port of its own for as long as the runtime lives.
pub fn listen(server: Router) -> (SocketAddr, Runtime) {
    let runtime = Runtime::new().unwrap();
    let any = SocketAddr::from(([127, 0, 0, 1], 0));
    let listener = runtime.block_on(TcpListener::bind(any)).unwrap();
    let at = listener.local_addr().unwrap();
    // Or each answer waits for the client's acknowledgement of the one before.
    let incoming = TcpIncoming::from(listener).with_nodelay(Some(true));
    runtime.spawn(server.serve_with_incoming(incoming));
    (at, runtime)
}

/// The id of the entry with these canonical bytes.
fn id_of(entry: &[u8]) -> [u8; 32] {
    let entry: v1::SignedEntry = canonical::decode(entry).unwrap();
    *blake3::hash(&entry.envelope).as_bytes()
}

struct Scripted {
    answers: Answers,
    calls: AtomicUsize,
    streamed: Arc<Mutex<Vec<Vec<u8>>>>,
    single: Arc<Mutex<Vec<[u8; 32]>>>,
}

impl Scripted {
    /// Stores an entry from a stream and returns it as certified, or breaks the stream.
    fn certify(
        &self,
        request: v1::SubmitEntriesRequest,
        index: usize,
    ) -> Result<v1::SubmitEntriesResponse, Status> {
        if self.answers.breaks_after == Some(index) {
            return Err(Status::unavailable("this node goes down"));
        }
        let id = id_of(&request.entry).to_vec();
        self.streamed.lock().unwrap().push(id.clone());
        let status = Some(v1::EntryStatus {
            entry_id: id.into(),
            state: v1::EntryState::Certified.into(),
            ..v1::EntryStatus::default()
        });
        Ok(v1::SubmitEntriesResponse { status })
    }

    fn status(&self, entry_id: &[u8]) -> v1::EntryStatus {
        let call = self.calls.fetch_add(1, Ordering::Relaxed);
        let states = &self.answers.states;
        let state = states.get(call).or(states.last()).copied();
        v1::EntryStatus {
            entry_id: entry_id.to_vec().into(),
            state: state.unwrap_or_default().into(),
            height: 1,
            reason: v1::RejectReason::EvidenceExists.into(),
            ..v1::EntryStatus::default()
        }
    }
}

/// A stream of answers.
pub type Stream<T> = Pin<Box<dyn tokio_stream::Stream<Item = Result<T, Status>> + Send>>;

/// Implements a service with the given methods; all others return an error.
macro_rules! scripted {
    ($service:ty { $($given:item)* } $($name:ident: $request:ty => $response:ty,)*) => {
        #[tonic::async_trait]
        impl LedgerService for $service {
            type SubmitEntriesStream = Stream<v1::SubmitEntriesResponse>;
            type WatchCheckpointsStream = Stream<v1::WatchCheckpointsResponse>;
            type StreamBlocksStream = Stream<v1::StreamBlocksResponse>;
            $($given)*
            $(async fn $name(&self, _: Request<$request>) -> Result<Response<$response>, Status> {
                Err(Status::unimplemented(stringify!($name)))
            })*
        }
    };
}

pub(crate) use scripted;

scripted! {
    Scripted {
        async fn get_genesis(
            &self,
            _: Request<v1::GetGenesisRequest>,
        ) -> Result<Response<v1::GetGenesisResponse>, Status> {
            let genesis = self.answers.genesis.clone().into();
            Ok(Response::new(v1::GetGenesisResponse {
                genesis,
                ..v1::GetGenesisResponse::default()
            }))
        }

        async fn get_checkpoint(
            &self,
            _: Request<v1::GetCheckpointRequest>,
        ) -> Result<Response<v1::GetCheckpointResponse>, Status> {
            if self.answers.leaderless {
                let reason = ErrorDetails::with_error_info("NO_LEADER", "cairn", []);
                let message = "no leader is known";
                return Err(Status::with_error_details(Code::Unavailable, message, reason));
            }
            if let Some(rejection) = &self.answers.rejection {
                return Err(Status::failed_precondition(rejection));
            }
            Ok(Response::new(v1::GetCheckpointResponse {
                checkpoint: Some(self.answers.checkpoint.clone()),
                consistency: None,
            }))
        }

        /// Sends the newest checkpoint, pauses, and ends. Does the same on each request.
        async fn watch_checkpoints(
            &self,
            _: Request<v1::WatchCheckpointsRequest>,
        ) -> Result<Response<Self::WatchCheckpointsStream>, Status> {
            if self.calls.fetch_add(1, Ordering::Relaxed) > 0 {
                return Err(Status::failed_precondition("asked again"));
            }
            let checkpoint = Some(self.answers.checkpoint.clone());
            let (messages, stream) = tokio::sync::mpsc::channel(1);
            tokio::spawn(async move {
                let newest = v1::WatchCheckpointsResponse { checkpoint };
                messages.send(Ok(newest)).await.unwrap();
                tokio::time::sleep(SILENCE).await;
            });
            Ok(Response::new(Box::pin(ReceiverStream::new(stream))))
        }

        async fn list_equivocations(
            &self,
            _: Request<v1::ListEquivocationsRequest>,
        ) -> Result<Response<v1::ListEquivocationsResponse>, Status> {
            Ok(Response::new(v1::ListEquivocationsResponse {
                equivocations: self.answers.equivocations.clone(),
                ..v1::ListEquivocationsResponse::default()
            }))
        }

        async fn get_block(
            &self,
            _: Request<v1::GetBlockRequest>,
        ) -> Result<Response<v1::GetBlockResponse>, Status> {
            let checkpoint = self.answers.checkpoint.clone();
            let block = v1::Block {
                header: checkpoint.header.clone(),
                ..v1::Block::default()
            };
            Ok(Response::new(v1::GetBlockResponse {
                block: Some(block),
                checkpoint: Some(checkpoint),
                more: false,
            }))
        }

        async fn stream_blocks(
            &self,
            _: Request<v1::StreamBlocksRequest>,
        ) -> Result<Response<Self::StreamBlocksStream>, Status> {
            let blocks = self.answers.blocks.clone().into_iter().map(Ok);
            Ok(Response::new(Box::pin(tokio_stream::iter(blocks))))
        }

        async fn get_map_proof(
            &self,
            request: Request<v1::GetMapProofRequest>,
        ) -> Result<Response<v1::GetMapProofResponse>, Status> {
            let asked = request.into_inner();
            let receipt = Some(self.answers.proven(&asked.namespace, &asked.key).clone());
            Ok(Response::new(v1::GetMapProofResponse { receipt }))
        }

        async fn check_entry(
            &self,
            _: Request<v1::CheckEntryRequest>,
        ) -> Result<Response<v1::CheckEntryResponse>, Status> {
            Ok(Response::new(v1::CheckEntryResponse {
                reason: self.answers.rejects.into(),
                awaited: self.answers.awaited.clone(),
                ..Default::default()
            }))
        }

        async fn submit_entry(
            &self,
            request: Request<v1::SubmitEntryRequest>,
        ) -> Result<Response<v1::SubmitEntryResponse>, Status> {
            let id = id_of(&request.into_inner().entry);
            self.single.lock().unwrap().push(id);
            let status = Some(self.status(&id));
            Ok(Response::new(v1::SubmitEntryResponse { status }))
        }

        async fn submit_entries(
            &self,
            request: Request<Streaming<v1::SubmitEntriesRequest>>,
        ) -> Result<Response<Self::SubmitEntriesStream>, Status> {
            let mut entries = request.into_inner();
            let mut answers = Vec::new();
            while let Some(request) = entries.message().await? {
                let answer = self.certify(request, answers.len());
                let broken = answer.is_err();
                answers.push(answer);
                if broken {
                    break;
                }
            }
            Ok(Response::new(Box::pin(tokio_stream::iter(answers))))
        }

        async fn get_entry_status(
            &self,
            request: Request<v1::GetEntryStatusRequest>,
        ) -> Result<Response<v1::GetEntryStatusResponse>, Status> {
            let id = request.into_inner().entry_id;
            // It knows what was submitted to it, and what the test put into the map.
            let submitted = self.single.lock().unwrap().iter().any(|single| id == single[..]);
            let mut proven = self.answers.map_receipts.iter();
            let status = match submitted || proven.any(|receipt| receipt.key == id) {
                true => self.status(&id),
                false => v1::EntryStatus {
                    entry_id: id,
                    state: v1::EntryState::Unknown.into(),
                    ..Default::default()
                },
            };
            Ok(Response::new(v1::GetEntryStatusResponse {
                status: Some(status),
            }))
        }
    }
    get_epoch_changes: v1::GetEpochChangesRequest => v1::GetEpochChangesResponse,
    get_entry: v1::GetEntryRequest => v1::GetEntryResponse,
    list_entries: v1::ListEntriesRequest => v1::ListEntriesResponse,
    get_inclusion_proof: v1::GetInclusionProofRequest => v1::GetInclusionProofResponse,
    batch_get_inclusion_proofs: v1::BatchGetInclusionProofsRequest => v1::BatchGetInclusionProofsResponse,
    get_consistency_proof: v1::GetConsistencyProofRequest => v1::GetConsistencyProofResponse,
    get_receipt: v1::GetReceiptRequest => v1::GetReceiptResponse,
}

/// The health-code service: returns many statuses at once, from the same receipts.
struct Codes(Answers);

#[tonic::async_trait]
impl CodeStatusService for Codes {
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
        let codes = request.into_inner().codes;
        let proofs = codes.iter().map(|code| {
            let receipt = self.0.proven(cairn_ledger::code::NAMESPACE, code);
            receipt.proof.clone().unwrap_or_default()
        });
        Ok(Response::new(v1::BatchGetStatusResponse {
            proofs: proofs.collect(),
            checkpoint: Some(self.0.checkpoint.clone()),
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
