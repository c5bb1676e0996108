//! Converts the answer of a gRPC call into JSON, with its proofs as files.

use std::sync::Arc;

use bytes::Bytes;
use cairn_json::write::{self, Instead, Unshown};
use cairn_ledger::chain::Chain;
use cairn_ledger::verify;
use cairn_proto::schema::{Described as _, Schema};
use cairn_proto::v1;
use http_body_util::BodyExt as _;
use prost::Message as _;
use serde_json::{Map, Value};
use tonic::body::Body;
use tonic::codegen::http::{HeaderMap, Response, StatusCode};
use tonic::{Code, Status};

use super::facts::{Facts, public_body};
use super::request::{FRAME_HEAD, RoutedRequest};
use super::response::{error_response, response};
use crate::api::errors::{Failure, reason, unreadable};
use cairn_reads::request::Page;
use crate::backend::{Backend, Views as _};

const TEXT: &str = "text/plain";
/// The most values of an answer in JSON. Each takes some hundred bytes of memory.
const MAX_VALUES: usize = 300_000;

/// The context for converting responses to JSON.
#[derive(Clone)]
pub struct HttpApi {
    backend: Backend,
    chain: Arc<Chain>,
}

impl HttpApi {
    /// Completes proofs from `backend`.
    pub fn new(backend: Backend, chain: Arc<Chain>) -> Self {
        Self { backend, chain }
    }

    /// The most bytes of an entry on this ledger.
    pub fn largest_entry(&self) -> usize {
        self.chain.limits().max_entry_bytes as usize
    }

    /// The gRPC answer as JSON.
    pub async fn answer(&self, routed: &RoutedRequest, answer: Response<Body>) -> Response<Bytes> {
        match self.message(routed, answer).await {
            Ok((kind, text)) => response(StatusCode::OK, kind, text.into()),
            Err(status) => {
                let mut answer = error_response(&status);
                // 413 is about the content of a request, and a GET has none.
                if answer.status() == StatusCode::PAYLOAD_TOO_LARGE && routed.route.verb == "GET" {
                    *answer.status_mut() = StatusCode::BAD_REQUEST;
                }
                answer
            }
        }
    }

    async fn message(
        &self,
        routed: &RoutedRequest,
        answer: Response<Body>,
    ) -> Result<(&'static str, String), Status> {
        let ended = |headers: &HeaderMap| {
            let status = Status::from_header_map(headers);
            status.filter(|status| status.code() != Code::Ok)
        };
        if let Some(status) = ended(answer.headers()) {
            return Err(status);
        }
        let collected = answer.into_body().collect().await?;
        if let Some(status) = collected.trailers().and_then(ended) {
            return Err(status);
        }
        let message = collected.to_bytes();
        let message = message.get(FRAME_HEAD..).unwrap_or_default();
        let instead = |schema: &Schema, bytes: &[u8]| self.proof_file(schema, bytes);
        let value = within(MAX_VALUES, routed.route.answer, message, &instead);
        let mut value = value.map_err(|unshown| match unshown {
            Unshown::Invalid => unreadable(&"the response is invalid"),
            Unshown::TooManyValues => {
                let detail =
                    "this response has too many values for JSON; request less data, or use gRPC";
                Failure::new(Code::OutOfRange, reason::REQUEST_REJECTED, detail).into()
            }
        })?;
        if routed.wants_file {
            let texts = value.as_object().into_iter().flat_map(Map::values);
            let mut files = texts
                .filter_map(Value::as_str)
                .filter(|text| text.contains("-----BEGIN"));
            if let Some(file) = files.next() {
                return Ok((TEXT, file.to_owned()));
            }
        }
        let facts = Facts::new(&self.backend, &self.chain);
        facts.add(routed, message, &mut value)?;
        Ok(("application/json", value.to_string()))
    }

    /// The text of a proof file, if this message is a proof.
    fn proof_file(&self, schema: &Schema, bytes: &[u8]) -> Option<Value> {
        let is = |proof: &Schema| std::ptr::eq(schema, proof);
        let epochs = self.backend.known_epochs();
        let file = if is(v1::Receipt::schema()) {
            let mut receipt = v1::Receipt::decode(bytes).ok()?;
            epochs.complete(&mut receipt.epoch_changes, receipt.checkpoint.as_ref());
            let body = public_body(&self.backend, &receipt);
            verify::entry_file(&self.chain, receipt, body.unwrap_or_default())
        } else if is(v1::MapReceipt::schema()) {
            let mut receipt = v1::MapReceipt::decode(bytes).ok()?;
            epochs.complete(&mut receipt.epoch_changes, receipt.checkpoint.as_ref());
            verify::map_file(&self.chain, receipt)
        } else if is(v1::ConsistencyReceipt::schema()) {
            let mut receipt = v1::ConsistencyReceipt::decode(bytes).ok()?;
            epochs.complete(&mut receipt.epoch_changes, receipt.checkpoint.as_ref());
            verify::consistency_file(&self.chain, receipt)
        } else if is(v1::ApplicantProof::schema()) {
            let mut proof = v1::ApplicantProof::decode(bytes).ok()?;
            epochs.complete(&mut proof.epoch_changes, proof.checkpoint.as_ref());
            verify::applicant_file(&self.chain, proof)
        } else if is(v1::KvProof::schema()) {
            let mut proof = v1::KvProof::decode(bytes).ok()?;
            let page = proof.pages.first_mut()?;
            epochs.complete(&mut page.epoch_changes, page.checkpoint.as_ref());
            verify::kv_file(&self.chain, proof)
        } else {
            return None;
        };
        let text = verify::write_file(&file).to_vec();
        String::from_utf8(text).ok().map(Value::from)
    }
}

/// A message as JSON with a limited number of values. A page or a batch of entries that has more is shortened.
/// In other answers, and for a single entry, bodies become hex digits.
fn within(
    most: usize,
    schema: &Schema,
    message: &[u8],
    instead: Instead<'_>,
) -> Result<Value, Unshown> {
    match write::limited(schema, message, most, instead) {
        Err(Unshown::TooManyValues) => match first_half(schema, message) {
            Some(half) => within(most, schema, &half, instead),
            None => write::with_hex_bodies(schema, message, most, instead),
        },
        shown => shown,
    }
}

/// The first half of a batch of entries, or of a page, which then continues with the second half. `None` if the
/// message is neither, or has only one entry.
fn first_half(schema: &Schema, message: &[u8]) -> Option<Vec<u8>> {
    if std::ptr::eq(schema, v1::BatchGetEntriesResponse::schema()) {
        let mut batch = v1::BatchGetEntriesResponse::decode(message).ok()?;
        batch.entries.truncate(batch.entries.len() / 2);
        return (!batch.entries.is_empty()).then(|| batch.encode_to_vec());
    }
    let is_page = std::ptr::eq(schema, v1::ListEntriesResponse::schema());
    let mut page = v1::ListEntriesResponse::decode(is_page.then_some(message)?).ok()?;
    let kept = Some(page.entries.len() / 2).filter(|kept| *kept > 0)?;
    // The last page has no token, and ends where the listing does.
    let tree_size = match page.next_page_token.as_str() {
        "" => page.next_leaf,
        token => Page::from_token(token, u64::MAX).ok()?.tree_size,
    };
    page.next_leaf = page.entries[kept].leaf_index;
    page.next_page_token = Page::token(tree_size, page.next_leaf);
    page.entries.truncate(kept);
    Some(page.encode_to_vec())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::encoding::canonical;

    use super::*;

    /// The last page of a log, from leaf 10 on, in which each entry has 1,000 values.
    fn page(entries: u64) -> Vec<u8> {
        let envelope = v1::Envelope {
            kind: v1::EntryKind::RosterCorrection.into(),
            ..Default::default()
        };
        let body = v1::RosterCorrection {
            removed: (1..=1_000).collect(),
            ..Default::default()
        };
        let entry = |leaf_index| v1::Entry {
            leaf_index,
            entry: Some(v1::SignedEntry {
                envelope: canonical::encode(&envelope),
                body: canonical::encode(&body),
                signatures: Vec::new(),
                values: Vec::new(),
            }),
            ..Default::default()
        };
        let page = v1::ListEntriesResponse {
            entries: (10..10 + entries).map(entry).collect(),
            next_page_token: String::new(),
            next_leaf: 10 + entries,
        };
        page.encode_to_vec()
    }

    fn shown(most: usize, page: &[u8]) -> Value {
        within(most, v1::ListEntriesResponse::schema(), page, &|_, _| None).unwrap()
    }

    #[test]
    fn a_page_with_too_many_values_is_cut_short_and_says_where_it_continues() {
        let shown = shown(2_500, &page(8));
        assert_eq!(shown["entries"].as_array().unwrap().len(), 2);
        assert_eq!(shown["entries"][1]["entry"]["body"]["removed"][999], 1_000);
        assert_eq!(shown["next_leaf"], 12);
        assert_eq!(shown["next_page_token"], Page::token(18, 12));
    }

    #[test]
    fn one_entry_with_too_many_values_has_its_body_in_hex() {
        let shown = shown(500, &page(2));
        let entry = &shown["entries"][0]["entry"];
        assert!(entry["body"].is_string() && entry["envelope"].is_object());
        assert_eq!(shown["next_leaf"], 11);
    }
}
