//! Who certified a result, and as of when.

use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use wasm_bindgen::prelude::*;

use crate::text::escape;

/// The certificate of a result.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Certificate {
    /// The height of the certified block.
    #[wasm_bindgen(readonly)]
    pub height: f64,
    /// The ledger time in its header, milliseconds since 1970.
    #[wasm_bindgen(readonly, js_name = timeMs)]
    pub time_ms: f64,
    /// When nothing newer was known to those who signed, milliseconds since 1970.
    #[wasm_bindgen(readonly, js_name = asOfMs)]
    pub as_of_ms: f64,
    /// Entries in the log.
    #[wasm_bindgen(readonly)]
    pub entries: f64,
    /// The institutions that signed.
    #[wasm_bindgen(readonly)]
    pub signers: Vec<String>,
    /// Whether one institution alone could have had a conflicting header certified.
    #[wasm_bindgen(readonly, js_name = detectOnly)]
    pub detect_only: bool,
    /// The header's hash: two nodes that say the same have the same one at the same height.
    #[wasm_bindgen(readonly)]
    pub hash: String,
}

impl Certificate {
    pub(crate) fn of(checkpoint: &CertifiedCheckpoint) -> Certificate {
        let header = checkpoint.header();
        let signers = checkpoint.signers();
        Certificate {
            height: header.height as f64,
            time_ms: header.timestamp_ms as f64,
            as_of_ms: checkpoint.latest_as_of_ms() as f64,
            entries: header.tree_size as f64,
            signers: signers.map(|member| escape(&member.institution)).collect(),
            detect_only: checkpoint.detect_only() || checkpoint.members_detect_only(),
            hash: checkpoint.header_hash().to_string(),
        }
    }
}
