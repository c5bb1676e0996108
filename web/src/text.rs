//! Converts text that crosses the border to JavaScript.

use cairn_ledger::encoding::visible;
use cairn_ledger::hash::Hash;
use wasm_bindgen::prelude::*;

use crate::error::Rejected;

/// Text from the ledger, for a person.
#[wasm_bindgen(js_name = visible)]
pub fn escape(text: &str) -> String {
    visible::escape(text).into_owned()
}

/// 64 hex digits.
pub(crate) fn hash(what: &str, text: &str) -> Result<Hash, Rejected> {
    let bytes = hex::decode(text.trim()).ok();
    let hash = bytes.and_then(|bytes| Hash::from_slice(&bytes));
    hash.ok_or_else(|| Rejected(format!("{what} must be 64 hex digits")))
}
