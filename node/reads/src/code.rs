//! The status of health codes with proofs, their histories, and the acts of authorities.

use cairn_ledger::apps::health_codes::code::{ACTS_OF_NAMESPACE, NAMESPACE, acts, history};
use cairn_ledger::data::map::map_key;
use cairn_proto::v1;

use crate::errors::{ReadError, invalid};
use crate::request::{check_length, hash, page_size};
use crate::view::{CertifiedView, proven};

/// Codes in one batch: a thousand proofs are about 1.3 MB.
pub const MAX_CODES: usize = 1_000;
/// States in one page of a history.
pub const MAX_STATES: u32 = 1_000;
/// Acts in one answer: some hundred bytes each.
pub const MAX_ACTS: u64 = 4_096;

/// The state of a health code, or the proof that it was never issued.
pub fn get_status(
    view: &dyn CertifiedView,
    request: &v1::GetStatusRequest,
) -> Result<v1::GetStatusResponse, ReadError> {
    hash("code", &request.code)?;
    let receipt = view.map_receipt(NAMESPACE, &request.code)?;
    Ok(v1::GetStatusResponse {
        state: proven(&receipt)?,
        receipt: Some(receipt),
    })
}

/// The proofs of several health codes under one certificate.
pub fn batch_get_status(
    view: &dyn CertifiedView,
    request: &v1::BatchGetStatusRequest,
) -> Result<v1::BatchGetStatusResponse, ReadError> {
    check_length("codes", &request.codes, MAX_CODES)?;
    let key = |code: &bytes::Bytes| hash("codes", code).map(|_| map_key(NAMESPACE, code));
    let keys: Vec<_> = request.codes.iter().map(key).collect::<Result<_, _>>()?;
    Ok(v1::BatchGetStatusResponse {
        proofs: view.prove_keys(&keys)?,
        checkpoint: Some(view.checkpoint()),
    })
}

/// A page of a health code's earlier states, which are restricted.
pub fn get_history(
    view: &dyn CertifiedView,
    request: &v1::GetHistoryRequest,
) -> Result<v1::GetHistoryResponse, ReadError> {
    hash("code", &request.code)?;
    let size = page_size(request.page_size, 100, MAX_STATES)?;
    let receipt = view.map_receipt(NAMESPACE, &request.code)?;
    let current: Option<v1::CodeState> = proven(&receipt)?;
    let sequence = current.map_or(0, |current| current.sequence);
    let below = match request.from_sequence {
        0 => sequence,
        from if from < sequence => from + 1,
        _ => {
            let detail = format!("must be at most {}", sequence.saturating_sub(1));
            return Err(invalid("from_sequence", detail).into());
        }
    };
    let earlier =
        history::read(view.state(), &request.code, below, size).map_err(ReadError::unreadable)?;
    Ok(v1::GetHistoryResponse {
        receipt: Some(receipt),
        next_from_sequence: below.saturating_sub(earlier.len() as u64 + 1),
        earlier,
    })
}

/// The first acts of an authority in a period, with the proof of the authority's log.
pub fn list_orders(
    view: &dyn CertifiedView,
    request: &v1::ListOrdersRequest,
) -> Result<v1::ListOrdersResponse, ReadError> {
    let authority = &request.authority;
    hash("authority", authority)?;
    let to_ms = match request.to_ms {
        // One past the block's time, to include the acts of the newest block.
        0 => view.header().timestamp_ms.saturating_add(1),
        to_ms if to_ms < request.from_ms => {
            return Err(invalid("to_ms", "is before from_ms").into());
        }
        to_ms => to_ms,
    };
    let window = acts::window(view.state(), authority, request.from_ms, to_ms)
        .map_err(ReadError::unreadable)?;
    let window = window.start..window.end.min(window.start + MAX_ACTS);
    let range = acts::prove(view.state(), authority, window).map_err(ReadError::unreadable)?;
    Ok(v1::ListOrdersResponse {
        range: Some(range),
        log: Some(view.map_receipt(ACTS_OF_NAMESPACE, authority)?),
    })
}
