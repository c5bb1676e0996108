//! Reads the error of a call. The messages of `google.rpc` are declared here, because their crate needs tonic.

use bytes::Bytes;
use cairn_proto::status::{code_name, is_temporary};
use prost::Message;
use wasm_bindgen::prelude::*;

/// Whether an error leaves the outcome unknown. `details` are the bytes of `grpc-status-details-bin`.
#[wasm_bindgen(js_name = isTemporary)]
pub fn is_temporary_error(code: usize, details: &[u8]) -> bool {
    let has_retry_delay = detail(details, "/google.rpc.RetryInfo").is_some();
    is_temporary(code_name(code), &error_reason(details), has_retry_delay)
}

/// The node's reason in the details of an error. It is empty if there is none.
#[wasm_bindgen(js_name = errorReason)]
pub fn error_reason(details: &[u8]) -> String {
    let info = detail(details, "/google.rpc.ErrorInfo").unwrap_or_default();
    ErrorInfo::decode(&info[..]).unwrap_or_default().reason
}

fn detail(details: &[u8], name: &str) -> Option<Bytes> {
    let mut all = Status::decode(details).ok()?.details.into_iter();
    Some(all.find(|any| any.type_url.ends_with(name))?.value)
}

#[derive(Message)]
struct Status {
    #[prost(message, repeated, tag = "3")]
    details: Vec<Any>,
}

#[derive(Message)]
struct Any {
    #[prost(string, tag = "1")]
    type_url: String,
    #[prost(bytes = "bytes", tag = "2")]
    value: Bytes,
}

#[derive(Message)]
struct ErrorInfo {
    #[prost(string, tag = "1")]
    reason: String,
}
