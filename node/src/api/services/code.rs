//! `CodeStatusService`: the status of health codes with proofs, also that a code was never issued.
//!
//! The history of a code is shown only to callers that may read restricted bodies (`access`), and
//! each read is logged.

use cairn_proto::v1;
use cairn_proto::v1::code_status_service_server::CodeStatusService;
use cairn_reads::code;
use cairn_reads::request::hash;
use tonic::{Request, Response, Status};

use super::reader::{Reader, respond};
use crate::api::audit_log::RestrictedAccess;
use crate::backend::Backend;

/// Implements `CodeStatusService`.
pub struct CodeApi {
    backend: Backend,
    restricted: RestrictedAccess,
}

impl CodeApi {
    /// Answers from `backend`'s view. `restricted` controls and logs reads of histories.
    pub fn new(backend: Backend, restricted: RestrictedAccess) -> Self {
        Self {
            backend,
            restricted,
        }
    }
}

#[tonic::async_trait]
impl CodeStatusService for CodeApi {
    async fn get_status(
        &self,
        request: Request<v1::GetStatusRequest>,
    ) -> Result<Response<v1::GetStatusResponse>, Status> {
        let reader = Reader::current(&self.backend, &request).await?;
        let request = request.into_inner();
        reader
            .answer(move |view| code::get_status(view, &request))
            .await
    }

    async fn batch_get_status(
        &self,
        request: Request<v1::BatchGetStatusRequest>,
    ) -> Result<Response<v1::BatchGetStatusResponse>, Status> {
        let reader = Reader::current(&self.backend, &request).await?;
        let request = request.into_inner();
        reader
            .answer(move |view| code::batch_get_status(view, &request))
            .await
    }

    async fn get_history(
        &self,
        request: Request<v1::GetHistoryRequest>,
    ) -> Result<Response<v1::GetHistoryResponse>, Status> {
        let id = hash("code", &request.get_ref().code)?;
        let reader = Reader::current(&self.backend, &request).await?;
        self.restricted
            .read(&request, format_args!("the history of code {id}"))?;
        respond(code::get_history(&reader, request.get_ref()))
    }

    async fn list_orders(
        &self,
        request: Request<v1::ListOrdersRequest>,
    ) -> Result<Response<v1::ListOrdersResponse>, Status> {
        let to_ms = request.get_ref().to_ms;
        let mut reader = Reader::newest(&self.backend)?;
        let has_ended = to_ms != 0 && to_ms <= reader.view.checkpoint().latest_as_of_ms();
        if !has_ended {
            reader = Reader::current(&self.backend, &request).await?;
        }
        respond(code::list_orders(&reader, request.get_ref()))
    }
}
