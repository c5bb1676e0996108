//! `LotteryService`: lotteries, their records, rankings and applicants' results, from the certified view.

use std::sync::Arc;

use cairn_ledger::chain::Chain;
use cairn_proto::v1;
use cairn_proto::v1::lottery_service_server::LotteryService;
use cairn_reads::{lottery, lottery_record};
use tonic::{Request, Response, Status};

use super::index::IndexOfView;
use super::reader::{Reader, respond};
use crate::api::errors;
use crate::backend::Backend;
use crate::index::Index;

/// Implements `LotteryService`.
pub struct LotteryApi {
    pub backend: Backend,
    pub chain: Arc<Chain>,
    /// `None` on a replica.
    pub index: Option<Arc<Index>>,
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

    async fn get_lottery_record(
        &self,
        request: Request<v1::GetLotteryRecordRequest>,
    ) -> Result<Response<v1::GetLotteryRecordResponse>, Status> {
        let index = self.index.as_ref().ok_or_else(errors::members_only)?;
        let reader = Reader::current(&self.backend, &request).await?;
        respond(lottery_record::get_lottery_record(
            &reader,
            &IndexOfView(index, &reader),
            &self.chain,
            request.get_ref(),
            lottery_record::PART_BYTES,
        ))
    }

    async fn list_results(
        &self,
        request: Request<v1::ListResultsRequest>,
    ) -> Result<Response<v1::ListResultsResponse>, Status> {
        let reader = Reader::current(&self.backend, &request).await?;
        respond(lottery::list_results(&reader, request.get_ref()))
    }
}
