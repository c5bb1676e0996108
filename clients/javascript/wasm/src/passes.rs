//! Makes passes, and verifies them as a gate does.

use cairn_json::pass::{self, Judged, PassError};
use cairn_ledger::verify::health_codes::pass::gate;
use serde_json::json;
use wasm_bindgen::prelude::*;

use crate::{error_of, id, object};

pub(crate) fn pass_error(error: &PassError) -> JsError {
    error_of(error.class(), "", error)
}

/// The pass for the proof file of a health code, with what it shows at `now_ms`, as JSON.
#[wasm_bindgen(js_name = makePass)]
pub fn make_pass(
    file: &str,
    chain_id: &str,
    salt: Option<String>,
    is_paper: bool,
    now_ms: f64,
) -> Result<String, JsError> {
    let pinned = id("the chain id", chain_id)?;
    let salt = salt.map(|salt| id("the salt", &salt)).transpose()?;
    let shown = pass::make(&pinned, file.as_bytes(), salt, is_paper, now_ms as u64);
    Ok(json!(shown.map_err(|error| pass_error(&error))?).to_string())
}

/// A gate with its trust file and its policy.
#[wasm_bindgen]
pub struct Gate(gate::Gate);

#[wasm_bindgen]
impl Gate {
    /// `policy` is JSON with the keys of `gate.toml`.
    #[wasm_bindgen(constructor)]
    pub fn new(trust: &str, chain_id: &str, policy: &str) -> Result<Gate, JsError> {
        let pinned = id("the chain id", chain_id)?;
        let gate = pass::gate(&pinned, trust.as_bytes(), object("the policy", policy)?);
        gate.map(Gate).map_err(|error| pass_error(&error))
    }

    /// The verdict about a pass, as JSON.
    pub fn judge(
        &mut self,
        text: &str,
        now_ms: f64,
        id_card: Option<String>,
    ) -> Result<String, JsError> {
        pass::check_id_card(id_card.as_deref()).map_err(|error| pass_error(&error))?;
        let (text, now_ms) = (pass::scanned(text), now_ms as u64);
        let verdict = self.0.judge(&text, now_ms, id_card.as_deref());
        Ok(json!(Judged::of(&verdict, now_ms).about(&text)).to_string())
    }
}
