//! Encodes the requests that the page sends.

use cairn_proto::v1;
use prost::Message as _;
use wasm_bindgen::prelude::*;

use crate::text::hash;

/// Requests the newest checkpoint, with a proof that the log still begins with the first `old_size`
/// entries.
#[wasm_bindgen(js_name = askCheckpoint)]
pub fn checkpoint(old_size: f64) -> Vec<u8> {
    let old_size = old_size as u64;
    v1::GetCheckpointRequest { old_size }.encode_to_vec()
}

#[wasm_bindgen(js_name = askLotteries)]
pub fn lotteries(page_token: String) -> Vec<u8> {
    let request = v1::ListLotteriesRequest {
        page_size: 100,
        page_token,
    };
    request.encode_to_vec()
}

#[wasm_bindgen(js_name = askLottery)]
pub fn lottery(id: &str) -> Result<Vec<u8>, JsError> {
    let request = v1::GetMapProofRequest {
        namespace: cairn_ledger::apps::lottery::NAMESPACE.to_owned(),
        key: hash("the lottery's id", id)?.to_bytes(),
        min_tree_size: 0,
        local: true,
    };
    Ok(request.encode_to_vec())
}

#[wasm_bindgen(js_name = askApplicant)]
pub fn applicant(lottery_id: &str, serial: f64) -> Result<Vec<u8>, JsError> {
    let request = v1::GetApplicantProofRequest {
        lottery_id: hash("the lottery's id", lottery_id)?.to_bytes(),
        serial: serial as u64,
    };
    Ok(request.encode_to_vec())
}

#[wasm_bindgen(js_name = askEntry)]
pub fn entry(leaf: f64) -> Vec<u8> {
    let key = v1::get_entry_request::Key::LeafIndex(leaf as u64);
    v1::GetEntryRequest { key: Some(key) }.encode_to_vec()
}

/// The blocks from this height up to the newest certified one.
#[wasm_bindgen(js_name = askBlocks)]
pub fn blocks(first: f64) -> Vec<u8> {
    let request = v1::StreamBlocksRequest {
        first_height: first as u64,
        last_height: 0,
    };
    request.encode_to_vec()
}

/// The receipt of the entry with this id, or at this leaf.
#[wasm_bindgen(js_name = askReceipt)]
pub fn receipt(wanted: &str) -> Result<Vec<u8>, JsError> {
    use v1::get_receipt_request::Key;
    let key = match hash("the entry's id", wanted) {
        Ok(id) => Key::EntryId(id.to_bytes()),
        Err(error) => Key::LeafIndex(wanted.parse().map_err(|_| error)?),
    };
    Ok(v1::GetReceiptRequest { key: Some(key) }.encode_to_vec())
}

/// The next ranks of a tier. `Ledger.winners` verifies them.
#[wasm_bindgen(js_name = askResults)]
pub fn results(
    lottery_id: &str,
    tier: u32,
    count: u32,
    page_token: String,
) -> Result<Vec<u8>, JsError> {
    let request = v1::ListResultsRequest {
        lottery_id: hash("the lottery's id", lottery_id)?.to_bytes(),
        tier,
        page_size: count,
        page_token,
        ..Default::default()
    };
    Ok(request.encode_to_vec())
}

/// What an authority did since `from_ms`, and before `before_ms` if that is given.
#[wasm_bindgen(js_name = askActs)]
pub fn acts(authority: &str, from_ms: f64, before_ms: Option<f64>) -> Result<Vec<u8>, JsError> {
    let request = v1::ListOrdersRequest {
        authority: hash("the authority's id", authority)?.to_bytes(),
        from_ms: from_ms as u64,
        to_ms: before_ms.unwrap_or(0.0) as u64,
    };
    Ok(request.encode_to_vec())
}
