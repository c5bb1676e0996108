//! The verified and complete list of an authority's acts.

use cairn_ledger::apps::health_codes::code::{ACTS_OF_NAMESPACE, acts};
use cairn_ledger::encoding::canonical;
use cairn_proto::v1;
use prost::Message as _;
use wasm_bindgen::prelude::*;

use crate::certificate::Certificate;
use crate::error::Rejected;
use crate::ledger::Ledger;
use crate::text::{escape, hash};

/// One thing that an authority did.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Act {
    /// Such as "took effect".
    #[wasm_bindgen(readonly)]
    pub kind: String,
    /// The time of its block, milliseconds since 1970.
    #[wasm_bindgen(readonly, js_name = timeMs)]
    pub time_ms: f64,
    /// Its entry's place in the log.
    #[wasm_bindgen(readonly)]
    pub leaf: f64,
    /// The region of the codes.
    #[wasm_bindgen(readonly)]
    pub region: String,
    /// The order's id, 64 hex digits; empty where it was no order.
    #[wasm_bindgen(readonly)]
    pub order: String,
    /// The reason that the authority gave.
    #[wasm_bindgen(readonly)]
    pub reason: String,
    /// How many codes were ordered, changed or issued.
    #[wasm_bindgen(readonly)]
    pub codes: u32,
    /// Codes of the order that did not change.
    #[wasm_bindgen(readonly)]
    pub rejected: u32,
    /// The end of renewed codes, milliseconds since 1970. 0 for most other acts.
    #[wasm_bindgen(readonly, js_name = untilMs)]
    pub until_ms: f64,
}

/// All acts of an authority from some time on.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Acts {
    /// Oldest first.
    #[wasm_bindgen(readonly)]
    pub acts: Vec<Act>,
    /// None before this time is left out, milliseconds since 1970.
    #[wasm_bindgen(readonly, js_name = untilMs)]
    pub until_ms: f64,
    /// Whether there are later ones, which the answer had no room for.
    #[wasm_bindgen(readonly)]
    pub more: bool,
    /// The certificate under which the list is complete.
    #[wasm_bindgen(readonly)]
    pub certificate: Certificate,
}

#[wasm_bindgen]
impl Ledger {
    /// What `authority` did since `from_ms`, and before `before_ms` if that is given.
    pub fn acts(
        &self,
        authority: &str,
        from_ms: f64,
        before_ms: Option<f64>,
        response: &[u8],
    ) -> Result<Acts, JsError> {
        let authority = hash("the authority's id", authority)?;
        let response = v1::ListOrdersResponse::decode(response).map_err(Rejected::new)?;
        let receipt = response.log.unwrap_or_default();
        let value = self.value_of(receipt, ACTS_OF_NAMESPACE, &authority.0)?;
        let log = match &value.value {
            Some(bytes) => canonical::decode(bytes)?,
            None => acts::nothing(),
        };
        let range = response.range.unwrap_or_default();
        let as_of_ms = value.checkpoint.header().timestamp_ms;
        // Those of the checkpoint's own block too.
        let to_ms = as_of_ms
            .saturating_add(1)
            .min(before_ms.map_or(u64::MAX, |ms| ms as u64));
        let until_ms = acts::shown_until(&log, to_ms, &range);
        let verified = acts::verify_window(&log, as_of_ms, from_ms as u64, until_ms, &range)?;
        Ok(Acts {
            acts: verified.iter().map(to_act).collect(),
            until_ms: until_ms as f64,
            more: until_ms < to_ms,
            certificate: Certificate::of(&value.checkpoint),
        })
    }
}

fn to_act(act: &v1::AuthorityAct) -> Act {
    let kind = act.kind().short_name();
    Act {
        kind: kind.to_ascii_lowercase().replace('_', " "),
        time_ms: act.timestamp_ms as f64,
        leaf: act.leaf_index as f64,
        region: escape(&act.region),
        order: hex::encode(&act.order_id),
        reason: escape(&act.reason),
        codes: act.codes,
        rejected: act.rejected,
        until_ms: act.until_ms as f64,
    }
}
