//! The table of RPCs: each row sends a method of a gRPC service through the dispatcher to the
//! backend's method of the same name.

use cairn_proto::v1;
use cairn_proto::v1::audit_service_server::{AuditService, AuditServiceServer};
use cairn_proto::v1::code_status_service_server::{CodeStatusService, CodeStatusServiceServer};
use cairn_proto::v1::inbox_service_server::{InboxService, InboxServiceServer};
use cairn_proto::v1::index_service_server::{IndexService, IndexServiceServer};
use cairn_proto::v1::kv_service_server::{KvService, KvServiceServer};
use cairn_proto::v1::ledger_service_server::{LedgerService, LedgerServiceServer};
use cairn_proto::v1::lottery_service_server::{LotteryService, LotteryServiceServer};
use futures::StreamExt as _;
use tonic::service::Routes;
use tonic::{Request, Response, Streaming};

use super::node::{Answer, Backend, Dispatcher, Rpc, Stream};
use super::pages::Pages;

impl Dispatcher {
    pub fn routes(&self) -> Routes {
        let services = Routes::new(LedgerServiceServer::new(self.clone()))
            .add_service(LotteryServiceServer::new(self.clone()))
            .add_service(AuditServiceServer::new(self.clone()))
            .add_service(IndexServiceServer::new(self.clone()))
            .add_service(KvServiceServer::new(self.clone()))
            .add_service(InboxServiceServer::new(self.clone()))
            .add_service(CodeStatusServiceServer::new(self.clone()));
        let pages = Pages(self.backend.clone());
        services.into_axum_router().fallback_service(pages).into()
    }
}

macro_rules! rpc {
    ($method:ident: $request:ident => $response:ty) => {
        impl Rpc for v1::$request {
            type Response = $response;

            fn answer(self, backend: &mut Backend) -> Answer<$response> {
                backend.$method(self)
            }
        }
    };
}

macro_rules! service {
    ($service:ident { $($item:item)* } $($method:ident: $request:ident => $response:ty,)*) => {
        $(rpc!($method: $request => $response);)*

        #[tonic::async_trait]
        impl $service for Dispatcher {
            $($item)*
            $(async fn $method(&self, request: Request<v1::$request>) -> Answer<Response<$response>> {
                self.respond(request.into_inner())
            })*
        }
    };
}

rpc!(submit_entries: SubmitEntriesRequest => v1::SubmitEntriesResponse);

service! {
    LedgerService {
        type SubmitEntriesStream = Stream<v1::SubmitEntriesResponse>;
        type WatchCheckpointsStream = Stream<v1::WatchCheckpointsResponse>;
        type StreamBlocksStream = Stream<v1::StreamBlocksResponse>;

        /// Each message of the stream is a request of its own.
        async fn submit_entries(
            &self,
            requests: Request<Streaming<v1::SubmitEntriesRequest>>,
        ) -> Answer<Response<Self::SubmitEntriesStream>> {
            let dispatcher = self.clone();
            let answers = requests.into_inner().map(move |request| dispatcher.dispatch(request?));
            Ok(Response::new(answers.boxed()))
        }
    }
    submit_entry: SubmitEntryRequest => v1::SubmitEntryResponse,
    check_entry: CheckEntryRequest => v1::CheckEntryResponse,
    get_entry_status: GetEntryStatusRequest => v1::GetEntryStatusResponse,
    get_genesis: GetGenesisRequest => v1::GetGenesisResponse,
    get_checkpoint: GetCheckpointRequest => v1::GetCheckpointResponse,
    get_epoch_changes: GetEpochChangesRequest => v1::GetEpochChangesResponse,
    get_leader_status: GetLeaderStatusRequest => v1::GetLeaderStatusResponse,
    list_equivocations: ListEquivocationsRequest => v1::ListEquivocationsResponse,
    watch_checkpoints: WatchCheckpointsRequest => Stream<v1::WatchCheckpointsResponse>,
    get_entry: GetEntryRequest => v1::GetEntryResponse,
    list_entries: ListEntriesRequest => v1::ListEntriesResponse,
    list_author_entries: ListAuthorEntriesRequest => v1::ListAuthorEntriesResponse,
    get_inclusion_proof: GetInclusionProofRequest => v1::GetInclusionProofResponse,
    batch_get_inclusion_proofs: BatchGetInclusionProofsRequest => v1::BatchGetInclusionProofsResponse,
    get_consistency_proof: GetConsistencyProofRequest => v1::GetConsistencyProofResponse,
    get_consistency_receipt: GetConsistencyReceiptRequest => v1::GetConsistencyReceiptResponse,
    get_receipt: GetReceiptRequest => v1::GetReceiptResponse,
    get_block: GetBlockRequest => v1::GetBlockResponse,
    stream_blocks: StreamBlocksRequest => Stream<v1::StreamBlocksResponse>,
    get_map_proof: GetMapProofRequest => v1::GetMapProofResponse,
}

service! {
    LotteryService {}
    get_lottery: GetLotteryRequest => v1::GetLotteryResponse,
    list_lotteries: ListLotteriesRequest => v1::ListLotteriesResponse,
    get_applicant_proof: GetApplicantProofRequest => v1::GetApplicantProofResponse,
    get_lottery_record: GetLotteryRecordRequest => v1::GetLotteryRecordResponse,
    list_results: ListResultsRequest => v1::ListResultsResponse,
}

service! {
    CodeStatusService {}
    get_status: GetStatusRequest => v1::GetStatusResponse,
    batch_get_status: BatchGetStatusRequest => v1::BatchGetStatusResponse,
    get_history: GetHistoryRequest => v1::GetHistoryResponse,
    list_orders: ListOrdersRequest => v1::ListOrdersResponse,
}

service! {
    InboxService {}
    send_message: SendMessageRequest => v1::SendMessageResponse,
    list_messages: ListMessagesRequest => v1::ListMessagesResponse,
    get_message: GetMessageRequest => v1::GetMessageResponse,
}

service! {
    AuditService {
        type StreamStateStream = Stream<v1::StreamStateResponse>;
    }
    stream_state: StreamStateRequest => Stream<v1::StreamStateResponse>,
}

service! {
    IndexService {}
    list_leaves: ListLeavesRequest => v1::ListLeavesResponse,
    list_names: ListNamesRequest => v1::ListNamesResponse,
    list_public_names: ListPublicNamesRequest => v1::ListPublicNamesResponse,
    batch_get_entries: BatchGetEntriesRequest => v1::BatchGetEntriesResponse,
}

service! {
    KvService {}
    get_value: GetValueRequest => v1::GetValueResponse,
    list_versions: ListVersionsRequest => v1::ListVersionsResponse,
    get_past_value: GetPastValueRequest => v1::GetPastValueResponse,
    batch_get_versions: BatchGetVersionsRequest => v1::BatchGetVersionsResponse,
    batch_get_values: BatchGetValuesRequest => v1::BatchGetValuesResponse,
    batch_get_own_bodies: BatchGetOwnBodiesRequest => v1::BatchGetOwnBodiesResponse,
}
