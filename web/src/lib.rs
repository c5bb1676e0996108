//! The WebAssembly part of the page for browsers. It verifies everything that nodes send.
//!
//! Requests are encoded and answers verified with the same functions as in nodes and in the command
//! `cairn`. Results are plain numbers and texts; hidden characters in text from others are made
//! visible. Rules are in `cairn_ledger`, and network, clock, camera and texts in `web/page`.

mod acts;
mod draw;
mod gate;
mod ledger;
mod log;
mod lottery;
mod preparation;
mod requests;
mod standing;
mod winners;

use cairn_ledger::checkpoint::CertifiedCheckpoint;
use cairn_ledger::hash::Hash;
use cairn_ledger::visible;
use wasm_bindgen::prelude::*;

pub use ledger::Ledger;

/// The certificate of a result.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Certificate {
    /// Of the certified block.
    #[wasm_bindgen(readonly)]
    pub height: f64,
    /// When nothing newer was known to those who signed, milliseconds since 1970.
    #[wasm_bindgen(readonly, js_name = asOfMs)]
    pub as_of_ms: f64,
    /// Entries in the log.
    #[wasm_bindgen(readonly)]
    pub entries: f64,
    /// The institutions that signed.
    #[wasm_bindgen(readonly)]
    pub signers: Vec<String>,
    /// Of the header: two nodes that say the same have the same one at the same height.
    #[wasm_bindgen(readonly)]
    pub hash: String,
}

impl Certificate {
    fn of(checkpoint: &CertifiedCheckpoint) -> Certificate {
        let header = checkpoint.header();
        let signers = checkpoint.signers();
        Certificate {
            height: header.height as f64,
            as_of_ms: checkpoint.latest_as_of_ms() as f64,
            entries: header.tree_size as f64,
            signers: signers.map(|member| shown(&member.institution)).collect(),
            hash: checkpoint.header_hash().to_string(),
        }
    }
}

/// Why data were rejected or could not be read.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Rejected(String);

impl std::fmt::Display for Rejected {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for Rejected {}

impl Rejected {
    fn new(why: impl std::fmt::Display) -> Rejected {
        Rejected(why.to_string())
    }
}

/// Text from the ledger, for a person.
fn shown(text: &str) -> String {
    visible::escape(text).into_owned()
}

/// 64 hex digits.
fn hash(what: &str, text: &str) -> Result<Hash, Rejected> {
    let bytes = hex::decode(text.trim()).ok();
    let hash = bytes.and_then(|bytes| Hash::from_slice(&bytes));
    hash.ok_or_else(|| Rejected(format!("{what} must be 64 hex digits")))
}
