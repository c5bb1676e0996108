//! `LotteryService`: lotteries, rankings and applicants' results, from the certified view.

use cairn_ledger::apps::lottery::{NAMESPACE, index, prove};
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_proto::v1::lottery_service_server::LotteryService;
use prost::Message as _;
use tonic::{Code, Request, Response, Status};

use super::disk_reads::answer;
use super::reader::{ByteBudget, MAX_LIST_BYTES, Page, Reader, hash, page_size, proven};
use crate::api::errors::{self, Failure, not_found, reason};
use crate::backend::Backend;

/// Lotteries in one page. It ends earlier if their states are too large.
const MAX_LOTTERIES: u32 = 100;
/// Serials in one page of a ranking.
pub(super) const MAX_SERIALS: u32 = 10_000;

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

fn unknown(id: &Hash) -> Status {
    let message = format!("no lottery {id} in this node's certified view");
    not_found(reason::LOTTERY_NOT_FOUND, message)
}

#[tonic::async_trait]
impl LotteryService for LotteryApi {
    async fn get_lottery(
        &self,
        request: Request<v1::GetLotteryRequest>,
    ) -> Result<Response<v1::GetLotteryResponse>, Status> {
        let id = request.get_ref().lottery_id.clone();
        hash("lottery_id", &id)?;
        let reader = Reader::current(&self.backend, &request).await?;
        answer(move || {
            let receipt = reader.map_receipt(NAMESPACE, id.clone())?;
            // Unset if the lottery does not exist, which the receipt then proves.
            Ok(v1::GetLotteryResponse {
                lottery: proven(receipt.proof.as_ref())?,
                receipt: Some(receipt),
            })
        })
        .await
    }

    async fn list_lotteries(
        &self,
        request: Request<v1::ListLotteriesRequest>,
    ) -> Result<Response<v1::ListLotteriesResponse>, Status> {
        let size = page_size(request.get_ref().page_size, 20, MAX_LOTTERIES)?;
        let reader = Reader::current(&self.backend, &request).await?;
        let request = request.into_inner();
        let page = Page::from_token(&request.page_token, reader.header().tree_size)?;
        let state = &*reader.view;
        // Reads one extra lottery to learn where the next page begins.
        let mut found = prove::lotteries(state, page.next, size + 1).map_err(errors::state)?;
        found.retain(|(leaf, _)| *leaf < page.tree_size);
        let mut budget = ByteBudget::new(MAX_LIST_BYTES);
        let mut lotteries = Vec::new();
        for (_, id) in found.iter().take(size) {
            let summary = v1::LotterySummary {
                lottery_id: id.to_bytes(),
                lottery: prove::lottery(state, id).map_err(errors::state)?,
            };
            if !budget.try_take(summary.encoded_len()) {
                break;
            }
            lotteries.push(summary);
        }
        let next = found.get(lotteries.len()).map(|(leaf, _)| *leaf);
        Ok(Response::new(v1::ListLotteriesResponse {
            lotteries,
            next_page_token: next
                .map(|next| Page::token(page.tree_size, next))
                .unwrap_or_default(),
        }))
    }

    async fn get_applicant_proof(
        &self,
        request: Request<v1::GetApplicantProofRequest>,
    ) -> Result<Response<v1::GetApplicantProofResponse>, Status> {
        let id = hash("lottery_id", &request.get_ref().lottery_id)?;
        let reader = Reader::current(&self.backend, &request).await?;
        let request = request.into_inner();
        answer(move || {
            let in_map = |key: &Hash| reader.view.prove(key);
            let proof = prove::prove_applicant_with(&*reader.view, &in_map, &id, request.serial)
                .map_err(|e| errors::unreadable(&e))?;
            let Some(mut proof) = proof else {
                if prove::lottery(&*reader.view, &id)
                    .map_err(errors::state)?
                    .is_none()
                {
                    return Err(unknown(&id));
                }
                let message = format!("lottery {id} has no serial {}", request.serial);
                return Err(not_found(reason::SERIAL_NOT_FOUND, message));
            };
            proof.checkpoint = Some(reader.checkpoint());
            proof.epoch_changes = reader.epoch_changes()?;
            Ok(v1::GetApplicantProofResponse { proof: Some(proof) })
        })
        .await
    }

    async fn list_results(
        &self,
        request: Request<v1::ListResultsRequest>,
    ) -> Result<Response<v1::ListResultsResponse>, Status> {
        let id = hash("lottery_id", &request.get_ref().lottery_id)?;
        let size = page_size(request.get_ref().page_size, 1_000, MAX_SERIALS)?;
        let reader = Reader::current(&self.backend, &request).await?;
        let request = request.into_inner();
        let page = Page::from_token(&request.page_token, reader.header().tree_size)?;
        let state = &*reader.view;
        let lottery = prove::lottery(state, &id)
            .map_err(errors::state)?
            .ok_or_else(|| unknown(&id))?;
        let lottery = match request.attempt {
            0 => lottery,
            attempt if attempt == lottery.attempt => lottery,
            attempt => prove::voided_attempt(state, &id, attempt)
                .map_err(errors::state)?
                .ok_or_else(|| {
                    let message = format!("lottery {id} has no attempt {attempt}");
                    not_found(reason::ATTEMPT_NOT_FOUND, message)
                })?,
        };
        if lottery.seed.is_empty() {
            let message = format!("lottery {id} is not drawn yet");
            let failure = Failure::new(Code::FailedPrecondition, reason::NOT_DRAWN, message);
            return Err(failure.into());
        }
        let tier = usize::try_from(request.tier).ok();
        let result = tier.and_then(|tier| lottery.results.get(tier));
        let entrants = result.map(|result| result.entrants).ok_or_else(|| {
            let message = format!("lottery {id} has no tier {}", request.tier);
            not_found(reason::TIER_NOT_FOUND, message)
        })?;
        let attempt = lottery.attempt;
        let serials = index::ranking_slice(state, &id, attempt, request.tier, page.next, size)
            .map_err(errors::state)?;
        let next = page.next.saturating_add(serials.len() as u64);
        let more = !serials.is_empty() && next < entrants;
        Ok(Response::new(v1::ListResultsResponse {
            serials,
            first_rank: page.next,
            next_page_token: page.token_if(more, next),
        }))
    }
}
