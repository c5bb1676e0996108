//! The honest answers about lotteries and health codes. Lists always fit into one page.

use cairn_ledger::apps::health_codes::code::{self, ACTS_OF_NAMESPACE, acts, history};
use cairn_ledger::apps::lottery::{self, index, prove};
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_proto::schema::Described;
use cairn_proto::v1;
use prost::Message;
use tonic::{Code, Status};

use super::node::{Answer, Backend, error, hash_of};

/// The value in a proof; none where absence is proven.
fn proven<M: Message + Default + Described>(receipt: &v1::MapReceipt) -> Option<M> {
    let value = receipt.proof.clone().unwrap_or_default().value;
    (!value.is_empty()).then(|| canonical::decode(&value).unwrap())
}

fn unknown_lottery(id: &Hash) -> Status {
    let message = format!("no lottery {id} in this node's certified view");
    error(Code::NotFound, "LOTTERY_NOT_FOUND", message)
}

impl Backend {
    pub fn get_lottery(&self, request: v1::GetLotteryRequest) -> Answer<v1::GetLotteryResponse> {
        let id = request.lottery_id;
        let receipt = self.ledger.map_receipt(lottery::NAMESPACE, &id);
        Ok(v1::GetLotteryResponse {
            lottery: proven(&receipt),
            receipt: Some(receipt),
        })
    }

    pub fn list_lotteries(&self, _: v1::ListLotteriesRequest) -> Answer<v1::ListLotteriesResponse> {
        let state = &self.ledger.state;
        let found = prove::lotteries(state, 0, 100).unwrap().into_iter();
        let summary = |(_, id): (u64, Hash)| v1::LotterySummary {
            lottery_id: id.to_bytes(),
            lottery: prove::lottery(state, &id).unwrap(),
        };
        Ok(v1::ListLotteriesResponse {
            lotteries: found.map(summary).collect(),
            next_page_token: String::new(),
        })
    }

    pub fn get_applicant_proof(
        &self,
        request: v1::GetApplicantProofRequest,
    ) -> Answer<v1::GetApplicantProofResponse> {
        let v1::GetApplicantProofRequest { lottery_id, serial } = request;
        let (ledger, id) = (&self.ledger, hash_of(&lottery_id)?);
        let root = hash_of(&ledger.header().map_root)?;
        let proof = prove::prove_applicant(&ledger.state, &root, &id, serial).unwrap();
        let Some(mut proof) = proof else {
            let message = format!("lottery {id} has no serial {serial}");
            let known = prove::lottery(&ledger.state, &id).unwrap().is_some();
            return Err(match known {
                true => error(Code::NotFound, "SERIAL_NOT_FOUND", message),
                false => unknown_lottery(&id),
            });
        };
        proof.checkpoint = Some(ledger.checkpoint());
        proof.epoch_changes = ledger.epoch_changes();
        Ok(v1::GetApplicantProofResponse { proof: Some(proof) })
    }

    pub fn list_results(&self, request: v1::ListResultsRequest) -> Answer<v1::ListResultsResponse> {
        let (state, id) = (&self.ledger.state, hash_of(&request.lottery_id)?);
        let current = prove::lottery(state, &id).unwrap();
        let current = current.ok_or_else(|| unknown_lottery(&id))?;
        let lottery = match request.attempt {
            0 => current,
            attempt if attempt == current.attempt => current,
            attempt => prove::voided_attempt(state, &id, attempt)
                .unwrap()
                .ok_or_else(|| {
                    let message = format!("lottery {id} has no attempt {attempt}");
                    error(Code::NotFound, "ATTEMPT_NOT_FOUND", message)
                })?,
        };
        if lottery.seed.is_empty() {
            let message = format!("lottery {id} is not drawn yet");
            return Err(error(Code::FailedPrecondition, "NOT_DRAWN", message));
        }
        let (attempt, tier) = (lottery.attempt, request.tier);
        Ok(v1::ListResultsResponse {
            serials: index::ranking_slice(state, &id, attempt, tier, 0, 1_000).unwrap(),
            first_rank: 0,
            next_page_token: String::new(),
        })
    }

    pub fn get_status(&self, request: v1::GetStatusRequest) -> Answer<v1::GetStatusResponse> {
        let receipt = self.ledger.map_receipt(code::NAMESPACE, &request.code);
        Ok(v1::GetStatusResponse {
            state: proven(&receipt),
            receipt: Some(receipt),
        })
    }

    pub fn batch_get_status(
        &self,
        request: v1::BatchGetStatusRequest,
    ) -> Answer<v1::BatchGetStatusResponse> {
        let codes = request.codes;
        let receipts = codes
            .iter()
            .map(|code| self.ledger.map_receipt(code::NAMESPACE, code));
        Ok(v1::BatchGetStatusResponse {
            proofs: receipts.filter_map(|receipt| receipt.proof).collect(),
            checkpoint: Some(self.ledger.checkpoint()),
        })
    }

    pub fn get_history(&self, request: v1::GetHistoryRequest) -> Answer<v1::GetHistoryResponse> {
        let receipt = self.ledger.map_receipt(code::NAMESPACE, &request.code);
        let current: Option<v1::CodeState> = proven(&receipt);
        let below = match request.from_sequence {
            0 => current.map_or(0, |current| current.sequence),
            from => from + 1,
        };
        Ok(v1::GetHistoryResponse {
            receipt: Some(receipt),
            next_from_sequence: 0,
            earlier: history::read(&self.ledger.state, &request.code, below, 1_000).unwrap(),
        })
    }

    pub fn list_orders(&self, request: v1::ListOrdersRequest) -> Answer<v1::ListOrdersResponse> {
        let (state, authority) = (&self.ledger.state, request.authority);
        let to_ms = match request.to_ms {
            0 => self.ledger.header().timestamp_ms + 1,
            to_ms => to_ms,
        };
        let window = acts::window(state, &authority, request.from_ms, to_ms).unwrap();
        Ok(v1::ListOrdersResponse {
            range: Some(acts::prove(state, &authority, window).unwrap()),
            log: Some(self.ledger.map_receipt(ACTS_OF_NAMESPACE, &authority)),
        })
    }
}
