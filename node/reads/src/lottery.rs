//! Lotteries, rankings and applicants' results.

use cairn_ledger::apps::lottery::{NAMESPACE, index, prove};
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use prost::Message as _;
use tonic::{Code, Status};

use crate::errors::{Failure, ReadError, not_found, reason};
use crate::request::{ByteBudget, MAX_LIST_BYTES, Page, hash, page_size};
use crate::view::{CertifiedView, proven};

/// Lotteries in one page. It ends earlier if their states are too large.
const MAX_LOTTERIES: u32 = 100;
/// Serials in one page of a ranking.
pub const MAX_SERIALS: u32 = 10_000;

/// The state of a lottery, or the proof that there is none.
pub fn get_lottery(
    view: &dyn CertifiedView,
    request: &v1::GetLotteryRequest,
) -> Result<v1::GetLotteryResponse, ReadError> {
    hash("lottery_id", &request.lottery_id)?;
    let receipt = view.map_receipt(NAMESPACE, &request.lottery_id)?;
    Ok(v1::GetLotteryResponse {
        lottery: proven(&receipt)?,
        receipt: Some(receipt),
    })
}

/// A page of lotteries, oldest first.
pub fn list_lotteries(
    view: &dyn CertifiedView,
    request: &v1::ListLotteriesRequest,
) -> Result<v1::ListLotteriesResponse, ReadError> {
    let size = page_size(request.page_size, 20, MAX_LOTTERIES)?;
    let page = Page::from_token(&request.page_token, view.header().tree_size)?;
    let state = view.state();
    // Reads one extra lottery to learn where the next page begins.
    let mut found = prove::lotteries(state, page.next, size + 1)?;
    found.retain(|(leaf, _)| *leaf < page.tree_size);
    let mut budget = ByteBudget::new(MAX_LIST_BYTES);
    let mut lotteries = Vec::new();
    for (_, id) in found.iter().take(size) {
        let summary = v1::LotterySummary {
            lottery_id: id.to_bytes(),
            lottery: prove::lottery(state, id)?,
        };
        if !budget.try_take(summary.encoded_len()) {
            break;
        }
        lotteries.push(summary);
    }
    let next = found.get(lotteries.len()).map(|(leaf, _)| *leaf);
    Ok(v1::ListLotteriesResponse {
        lotteries,
        next_page_token: next
            .map(|next| Page::token(page.tree_size, next))
            .unwrap_or_default(),
    })
}

/// The proof of one row's result.
pub fn get_applicant_proof(
    view: &dyn CertifiedView,
    request: &v1::GetApplicantProofRequest,
) -> Result<v1::GetApplicantProofResponse, ReadError> {
    let id = hash("lottery_id", &request.lottery_id)?;
    let in_map = |key: &Hash| view.prove_key(key);
    let proof = prove::prove_applicant_with(view.state(), &in_map, &id, request.serial);
    let Some(mut proof) = proof.map_err(ReadError::unreadable)? else {
        prove::lottery(view.state(), &id)?.ok_or_else(|| unknown(&id))?;
        let message = format!("lottery {id} has no serial {}", request.serial);
        return Err(not_found(reason::SERIAL_NOT_FOUND, message).into());
    };
    proof.checkpoint = Some(view.checkpoint());
    proof.epoch_changes = view.epoch_changes(view.header().epoch)?;
    Ok(v1::GetApplicantProofResponse { proof: Some(proof) })
}

/// A page of a tier's ranking.
pub fn list_results(
    view: &dyn CertifiedView,
    request: &v1::ListResultsRequest,
) -> Result<v1::ListResultsResponse, ReadError> {
    let id = hash("lottery_id", &request.lottery_id)?;
    let size = page_size(request.page_size, 1_000, MAX_SERIALS)?;
    let page = Page::from_token(&request.page_token, view.header().tree_size)?;
    let state = view.state();
    let lottery = prove::lottery(state, &id)?.ok_or_else(|| unknown(&id))?;
    let lottery = match request.attempt {
        0 => lottery,
        attempt if attempt == lottery.attempt => lottery,
        attempt => prove::voided_attempt(state, &id, attempt)?.ok_or_else(|| {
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
    let serials = index::ranking_slice(state, &id, attempt, request.tier, page.next, size)?;
    let next = page.next.saturating_add(serials.len() as u64);
    let more = !serials.is_empty() && next < entrants;
    Ok(v1::ListResultsResponse {
        serials,
        first_rank: page.next,
        next_page_token: page.token_if(more, next),
    })
}

pub(crate) fn unknown(id: &Hash) -> Status {
    let message = format!("no lottery {id} in this node's certified view");
    not_found(reason::LOTTERY_NOT_FOUND, message)
}
