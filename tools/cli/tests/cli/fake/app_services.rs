//! What is read of lotteries and codes.

use cairn_ledger::code::{self, ACTS_OF_NAMESPACE, acts, history};
use cairn_ledger::hash::Hash;
use cairn_ledger::lottery::{self, index, prove};
use cairn_proto::v1;
use cairn_proto::v1::code_status_service_server::CodeStatusService;
use cairn_proto::v1::lottery_service_server::LotteryService;
use tonic::{Code, Request, Status};

use super::{Answer, Reader, answer, failure, hash_of, proven};

fn unknown_lottery(id: &Hash) -> Status {
    let message = format!("no lottery {id} in this node's certified view");
    failure(Code::NotFound, "LOTTERY_NOT_FOUND", message)
}

#[tonic::async_trait]
impl LotteryService for Reader {
    async fn get_lottery(
        &self,
        request: Request<v1::GetLotteryRequest>,
    ) -> Answer<v1::GetLotteryResponse> {
        let id = request.into_inner().lottery_id;
        let receipt = self.ledger.receipt(lottery::NAMESPACE, &id);
        answer(v1::GetLotteryResponse {
            lottery: proven(&receipt),
            receipt: Some(receipt),
        })
    }

    async fn list_lotteries(
        &self,
        _: Request<v1::ListLotteriesRequest>,
    ) -> Answer<v1::ListLotteriesResponse> {
        let state = &self.ledger.state;
        let found = prove::lotteries(state, 0, 100).unwrap().into_iter();
        let summary = |(_, id): (u64, Hash)| v1::LotterySummary {
            lottery_id: id.to_bytes(),
            lottery: prove::lottery(state, &id).unwrap(),
        };
        answer(v1::ListLotteriesResponse {
            lotteries: found.map(summary).collect(),
            next_page_token: String::new(),
        })
    }

    async fn get_applicant_proof(
        &self,
        request: Request<v1::GetApplicantProofRequest>,
    ) -> Answer<v1::GetApplicantProofResponse> {
        let v1::GetApplicantProofRequest { lottery_id, serial } = request.into_inner();
        let (ledger, id) = (&self.ledger, hash_of(&lottery_id)?);
        let root = hash_of(&ledger.header().map_root)?;
        let proof = prove::prove_applicant(&ledger.state, &root, &id, serial).unwrap();
        let Some(mut proof) = proof else {
            let message = format!("lottery {id} has no serial {serial}");
            let known = prove::lottery(&ledger.state, &id).unwrap().is_some();
            return Err(match known {
                true => failure(Code::NotFound, "SERIAL_NOT_FOUND", message),
                false => unknown_lottery(&id),
            });
        };
        proof.checkpoint = Some(ledger.checkpoint());
        proof.epoch_changes = ledger.epoch_changes();
        answer(v1::GetApplicantProofResponse { proof: Some(proof) })
    }

    async fn list_results(
        &self,
        request: Request<v1::ListResultsRequest>,
    ) -> Answer<v1::ListResultsResponse> {
        let asked = request.into_inner();
        let (state, id) = (&self.ledger.state, hash_of(&asked.lottery_id)?);
        let current = prove::lottery(state, &id).unwrap();
        let current = current.ok_or_else(|| unknown_lottery(&id))?;
        let lottery = match asked.attempt {
            0 => current,
            attempt if attempt == current.attempt => current,
            attempt => prove::voided_attempt(state, &id, attempt)
                .unwrap()
                .ok_or_else(|| {
                    let message = format!("lottery {id} has no attempt {attempt}");
                    failure(Code::NotFound, "ATTEMPT_NOT_FOUND", message)
                })?,
        };
        if lottery.seed.is_empty() {
            let message = format!("lottery {id} is not drawn yet");
            return Err(failure(Code::FailedPrecondition, "NOT_DRAWN", message));
        }
        let (attempt, tier) = (lottery.attempt, asked.tier);
        answer(v1::ListResultsResponse {
            serials: index::ranking_slice(state, &id, attempt, tier, 0, 1_000).unwrap(),
            first_rank: 0,
            next_page_token: String::new(),
        })
    }
}

#[tonic::async_trait]
impl CodeStatusService for Reader {
    async fn get_status(
        &self,
        request: Request<v1::GetStatusRequest>,
    ) -> Answer<v1::GetStatusResponse> {
        let receipt = self
            .ledger
            .receipt(code::NAMESPACE, &request.into_inner().code);
        answer(v1::GetStatusResponse {
            state: proven(&receipt),
            receipt: Some(receipt),
        })
    }

    async fn batch_get_status(
        &self,
        request: Request<v1::BatchGetStatusRequest>,
    ) -> Answer<v1::BatchGetStatusResponse> {
        let codes = request.into_inner().codes;
        let receipts = codes
            .iter()
            .map(|code| self.ledger.receipt(code::NAMESPACE, code));
        answer(v1::BatchGetStatusResponse {
            proofs: receipts.filter_map(|receipt| receipt.proof).collect(),
            checkpoint: Some(self.ledger.checkpoint()),
        })
    }

    async fn get_history(
        &self,
        request: Request<v1::GetHistoryRequest>,
    ) -> Answer<v1::GetHistoryResponse> {
        let asked = request.into_inner();
        let receipt = self.ledger.receipt(code::NAMESPACE, &asked.code);
        let current: Option<v1::CodeState> = proven(&receipt);
        let below = match asked.from_sequence {
            0 => current.map_or(0, |current| current.sequence),
            from => from + 1,
        };
        answer(v1::GetHistoryResponse {
            receipt: Some(receipt),
            next_from_sequence: 0,
            earlier: history::read(&self.ledger.state, &asked.code, below, 1_000).unwrap(),
        })
    }

    async fn list_orders(
        &self,
        request: Request<v1::ListOrdersRequest>,
    ) -> Answer<v1::ListOrdersResponse> {
        let asked = request.into_inner();
        let (state, authority) = (&self.ledger.state, asked.authority);
        let to_ms = match asked.to_ms {
            0 => self.ledger.header().timestamp_ms + 1,
            to_ms => to_ms,
        };
        let window = acts::window(state, &authority, asked.from_ms, to_ms).unwrap();
        answer(v1::ListOrdersResponse {
            range: Some(acts::prove(state, &authority, window).unwrap()),
            log: Some(self.ledger.receipt(ACTS_OF_NAMESPACE, &authority)),
        })
    }
}
