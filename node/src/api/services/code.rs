//! `CodeStatusService`: the status of health codes with proofs, also that a code was never issued.
//!
//! The history of a code is shown only to callers that may read restricted bodies (`access`), and
//! each read is logged.

use cairn_ledger::apps::health_codes::code::{ACTS_OF_NAMESPACE, NAMESPACE, acts, history};
use cairn_ledger::data::map::map_key;
use cairn_proto::v1;
use cairn_proto::v1::code_status_service_server::CodeStatusService;
use tonic::{Request, Response, Status};

use super::disk_reads::answer;
use super::reader::{Reader, hash, page_size, proven};
use crate::api::audit_log::RestrictedAccess;
use crate::api::errors::{invalid, unreadable};
use crate::backend::Backend;

/// Codes in one batch: a thousand proofs are about 1.3 MB.
pub(super) const MAX_CODES: usize = 1_000;
/// States in one page of a history.
pub(super) const MAX_STATES: u32 = 1_000;
/// Acts in one answer: some hundred bytes each.
pub(super) const MAX_ACTS: u64 = 4_096;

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
        let code = request.get_ref().code.clone();
        hash("code", &code)?;
        let reader = Reader::current(&self.backend, &request).await?;
        answer(move || {
            let receipt = reader.map_receipt(NAMESPACE, code.clone())?;
            Ok(v1::GetStatusResponse {
                state: proven(receipt.proof.as_ref())?,
                receipt: Some(receipt),
            })
        })
        .await
    }

    async fn batch_get_status(
        &self,
        request: Request<v1::BatchGetStatusRequest>,
    ) -> Result<Response<v1::BatchGetStatusResponse>, Status> {
        let codes = &request.get_ref().codes;
        if codes.len() > MAX_CODES {
            return Err(invalid(
                "codes",
                format!("must have at most {MAX_CODES} items"),
            ));
        }
        let reader = Reader::current(&self.backend, &request).await?;
        let key = |code: &bytes::Bytes| hash("codes", code).map(|_| map_key(NAMESPACE, code));
        let keys: Vec<_> = codes.iter().map(key).collect::<Result<_, _>>()?;
        answer(move || {
            Ok(v1::BatchGetStatusResponse {
                proofs: reader.map_proofs(&keys)?,
                checkpoint: Some(reader.checkpoint()),
            })
        })
        .await
    }

    async fn get_history(
        &self,
        request: Request<v1::GetHistoryRequest>,
    ) -> Result<Response<v1::GetHistoryResponse>, Status> {
        let id = hash("code", &request.get_ref().code)?;
        let size = page_size(request.get_ref().page_size, 100, MAX_STATES)?;
        let reader = Reader::current(&self.backend, &request).await?;
        self.restricted
            .read(&request, format_args!("the history of code {id}"))?;
        let request = request.into_inner();
        let receipt = reader.map_receipt(NAMESPACE, request.code.clone())?;
        let current: Option<v1::CodeState> = proven(receipt.proof.as_ref())?;
        let sequence = current.map_or(0, |current| current.sequence);
        let below = match request.from_sequence {
            0 => sequence,
            from if from < sequence => from + 1,
            _ => {
                let detail = format!("must be at most {}", sequence.saturating_sub(1));
                return Err(invalid("from_sequence", detail));
            }
        };
        let earlier = history::read(&*reader.view, &request.code, below, size);
        let earlier = earlier.map_err(|error| unreadable(&error))?;
        Ok(Response::new(v1::GetHistoryResponse {
            receipt: Some(receipt),
            next_from_sequence: below.saturating_sub(earlier.len() as u64 + 1),
            earlier,
        }))
    }

    async fn list_orders(
        &self,
        request: Request<v1::ListOrdersRequest>,
    ) -> Result<Response<v1::ListOrdersResponse>, Status> {
        let v1::ListOrdersRequest {
            authority,
            from_ms,
            to_ms,
        } = request.get_ref().clone();
        hash("authority", &authority)?;
        let mut reader = Reader::newest(&self.backend)?;
        let has_ended = to_ms != 0 && to_ms <= reader.view.checkpoint().latest_as_of_ms();
        if !has_ended {
            reader = Reader::current(&self.backend, &request).await?;
        }
        let to_ms = match to_ms {
            // One past the block's time, to include the acts of the newest block.
            0 => reader.header().timestamp_ms.saturating_add(1),
            to_ms if to_ms < from_ms => return Err(invalid("to_ms", "is before from_ms")),
            to_ms => to_ms,
        };
        let window = acts::window(&*reader.view, &authority, from_ms, to_ms);
        let window = window.map_err(|error| unreadable(&error))?;
        let window = window.start..window.end.min(window.start + MAX_ACTS);
        let range = acts::prove(&*reader.view, &authority, window);
        Ok(Response::new(v1::ListOrdersResponse {
            range: Some(range.map_err(|error| unreadable(&error))?),
            log: Some(reader.map_receipt(ACTS_OF_NAMESPACE, authority)?),
        }))
    }
}
