//! `LotteryService`: lotteries, rankings and applicants' results, from the certified view.

use cairn_proto::v1;
use cairn_proto::v1::lottery_service_server::LotteryService;
use cairn_reads::lottery;
use tonic::{Request, Response, Status};

use super::reader::{Reader, respond};
use crate::backend::Backend;

/// Implements `LotteryService`.
pub struct LotteryApi {
    backend: Backend,
}

impl LotteryApi {
    /// Answers from `backend`'s view.
    pub fn new(backend: Backend) -> Self {
        Self { backend }
    }
}

#[tonic::async_trait]
impl LotteryService for LotteryApi {
    async fn get_lottery(
        &self,
        request: Request<v1::GetLotteryRequest>,
    ) -> Result<Response<v1::GetLotteryResponse>, Status> {
        let reader = Reader::current(&self.backend, &request).await?;
        let request = request.into_inner();
        reader
            .answer(move |view| lottery::get_lottery(view, &request))
            .await
    }

    async fn list_lotteries(
        &self,
        request: Request<v1::ListLotteriesRequest>,
    ) -> Result<Response<v1::ListLotteriesResponse>, Status> {
        let reader = Reader::current(&self.backend, &request).await?;
        respond(lottery::list_lotteries(&reader, request.get_ref()))
    }

    async fn get_applicant_proof(
        &self,
        request: Request<v1::GetApplicantProofRequest>,
    ) -> Result<Response<v1::GetApplicantProofResponse>, Status> {
        let reader = Reader::current(&self.backend, &request).await?;
        let request = request.into_inner();
        reader
            .answer(move |view| lottery::get_applicant_proof(view, &request))
            .await
    }

    async fn list_results(
        &self,
        request: Request<v1::ListResultsRequest>,
    ) -> Result<Response<v1::ListResultsResponse>, Status> {
        let reader = Reader::current(&self.backend, &request).await?;
        respond(lottery::list_results(&reader, request.get_ref()))
    }
}
