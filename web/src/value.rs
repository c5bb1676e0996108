//! Verified values of the map, whatever their namespace.

use cairn_ledger::verify::VerifiedValue;
use cairn_ledger::verify::facts::not_shown;
use cairn_proto::v1;
use prost::Message as _;
use wasm_bindgen::prelude::*;

use crate::certificate::Certificate;
use crate::error::Rejected;
use crate::ledger::Ledger;
use crate::text::escape;

/// A key's value in the map, or its proven absence.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Value {
    /// Such as "evidence".
    #[wasm_bindgen(readonly)]
    pub namespace: String,
    /// The raw key, in hex digits.
    #[wasm_bindgen(readonly)]
    pub key: String,
    /// None where the map has no such key.
    #[wasm_bindgen(readonly)]
    pub bytes: Option<Vec<u8>>,
    /// The keys of what the proof does not show.
    #[wasm_bindgen(readonly, js_name = notShown)]
    pub not_shown: Vec<String>,
    /// As of when.
    #[wasm_bindgen(readonly)]
    pub certificate: Certificate,
}

impl Value {
    pub(crate) fn of(value: &VerifiedValue) -> Value {
        let limits = not_shown::of_value(value).into_iter();
        Value {
            namespace: escape(&value.namespace),
            key: hex::encode(&value.key),
            bytes: value.value.as_deref().map(<[u8]>::to_vec),
            not_shown: limits.map(|limit| limit.key().to_owned()).collect(),
            certificate: Certificate::of(&value.checkpoint),
        }
    }
}

/// The request for the value of a key, which is given in hex digits.
#[wasm_bindgen(js_name = askValue)]
pub fn request(namespace: String, key: &str) -> Result<Vec<u8>, JsError> {
    let key = hex::decode(key).map_err(Rejected::new)?.into();
    Ok(v1::GetMapProofRequest {
        namespace,
        key,
        min_tree_size: 0,
        local: true,
    }
    .encode_to_vec())
}

#[wasm_bindgen]
impl Ledger {
    /// The value in a node's answer to `askValue`.
    pub fn value(&self, namespace: &str, key: &str, response: &[u8]) -> Result<Value, JsError> {
        let key = hex::decode(key).map_err(Rejected::new)?;
        Ok(Value::of(&self.map_value(response, namespace, &key)?))
    }
}
