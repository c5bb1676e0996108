//! A gate in the browser, which verifies passes offline.
//!
//! The result is that of `cairn pass verify` with the default policy: green, at most an hour old,
//! of this ledger. The page handles the camera and the display.

use std::ops::RangeInclusive;

use cairn_ledger::verify::health_codes::pass::gate::{self, Conflict, GatePolicy, Proven, Scan};
use cairn_ledger::verify::health_codes::pass::rejection::{IdCardError, Rejection, name};
use cairn_ledger::verify::health_codes::trust::Trust;
use wasm_bindgen::prelude::*;

use crate::error::Rejected;
use crate::text::escape;

/// Verifies passes with a trust file.
#[wasm_bindgen]
#[derive(Debug)]
pub struct Gate {
    gate: gate::Gate,
    /// A scanned change that the trust file has shown to be false.
    refuted: Option<Conflict>,
}

/// What a scanned part of a change of members has brought.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct ScanResult {
    /// A name for programs.
    #[wasm_bindgen(readonly)]
    pub name: String,
    /// The same in English.
    #[wasm_bindgen(readonly)]
    pub message: String,
    /// The epoch whose members the gate knows after it.
    #[wasm_bindgen(readonly)]
    pub epoch: Option<f64>,
    /// How many parts the change still lacks.
    #[wasm_bindgen(readonly)]
    pub missing: usize,
}

/// A pass that was judged.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct GateResult {
    /// Whether the holder may enter.
    #[wasm_bindgen(readonly)]
    pub accepted: bool,
    /// The reason for a rejection, as a name for programs; empty if it is accepted.
    #[wasm_bindgen(readonly)]
    pub reason: String,
    /// The reason, in English.
    #[wasm_bindgen(readonly)]
    pub message: String,
    /// "green", "yellow" or "red"; empty where the pass proves nothing.
    #[wasm_bindgen(readonly)]
    pub status: String,
    /// How old the proof is.
    #[wasm_bindgen(readonly, js_name = ageMs)]
    pub age_ms: Option<f64>,
    /// The region that issued the code.
    #[wasm_bindgen(readonly)]
    pub region: String,
    /// Whether the number of the holder's ID card is asked for, or was another one.
    #[wasm_bindgen(readonly, js_name = asksForCard)]
    pub asks_for_card: bool,
    /// The first change of members for which the gate asks.
    #[wasm_bindgen(readonly, js_name = changesFrom)]
    pub changes_from: Option<f64>,
    /// The last one.
    #[wasm_bindgen(readonly, js_name = changesTo)]
    pub changes_to: Option<f64>,
}

#[wasm_bindgen]
impl Gate {
    /// Creates a gate with a trust file of the pinned ledger; if none is pinned, any ledger is
    /// accepted and the page shows which.
    #[wasm_bindgen(constructor)]
    pub fn new(trust: &[u8], pinned: &str) -> Result<Gate, JsError> {
        Ok(Gate {
            gate: gate::Gate::new(read(trust, pinned)?, GatePolicy::default()),
            refuted: None,
        })
    }

    /// Goes on with another trust file, which replaces the scanned changes.
    pub fn renew(&mut self, trust: &[u8], pinned: &str) -> Result<(), JsError> {
        self.refuted = self.gate.renew(read(trust, pinned)?).pop().or(self.refuted);
        Ok(())
    }

    /// The ledger's chain id: 64 hex digits.
    #[wasm_bindgen(getter, js_name = chainId)]
    pub fn chain_id(&self) -> String {
        self.gate.trust().own().chain().id.to_string()
    }

    /// Until when it works without a newer trust file.
    #[wasm_bindgen(getter, js_name = notAfterMs)]
    pub fn not_after_ms(&self) -> f64 {
        self.gate.trust().not_after_ms() as f64
    }

    /// Whether it is time to warn of that.
    #[wasm_bindgen(js_name = endsSoon)]
    pub fn ends_soon(&self, now_ms: f64) -> bool {
        self.gate.trust().ends_soon(now_ms as u64)
    }

    /// The conflict of a scanned change, in English; empty if there is none.
    #[wasm_bindgen(getter)]
    pub fn alarm(&self) -> String {
        let conflict = self.gate.conflicts().pop().or(self.refuted);
        conflict.map_or(String::new(), |conflict| conflict.to_string())
    }

    /// Takes a part of a change of members. None if `text` is something else.
    pub fn scan(&mut self, text: &str) -> Option<ScanResult> {
        let scan = self.gate.scan(text.trim())?;
        let mut result = ScanResult {
            name: scan.name().to_owned(),
            message: escape(&scan.to_string()),
            epoch: scan.epoch().map(|epoch| epoch as f64),
            missing: 0,
        };
        match scan {
            Scan::Part { missing, .. } => result.missing = missing.len(),
            Scan::Refuted(conflict) => self.refuted = Some(conflict),
            _ => {}
        }
        Some(result)
    }

    /// What was scanned, to be stored.
    pub fn scanned(&self) -> String {
        self.gate.scanned()
    }

    /// Takes what was stored, as far as it continues the trust file.
    pub fn restore(&mut self, scanned: &str) {
        self.gate.restore(scanned);
    }

    /// Whether the pass in `text` is accepted now. If the number of an ID card is given, it must be
    /// the holder's.
    pub fn judge(&mut self, text: &str, now_ms: f64, id_card: Option<String>) -> GateResult {
        match self
            .gate
            .judge(text.trim(), now_ms as u64, id_card.as_deref())
        {
            gate::Verdict::Accepted(proven) => GateResult::of(None, Some(&proven)),
            gate::Verdict::Rejected {
                why: reason,
                proven,
            } => GateResult::of(Some(&reason), proven.as_deref()),
        }
    }
}

/// Whether a scanner has typed this text with another keyboard layout than the device expects.
#[wasm_bindgen(js_name = hasOtherLayout)]
pub fn has_other_layout(text: &str) -> bool {
    cairn_ledger::verify::health_codes::pass::has_other_layout(text)
}

/// A trust file of the ledger `pinned`, unless that is empty.
fn read(trust: &[u8], pinned: &str) -> Result<Trust, JsError> {
    let trust = Trust::read(trust)?;
    let chain_id = trust.own().chain().id.to_string();
    if !pinned.is_empty() && chain_id != pinned {
        let reason = format!("the trust file is of the ledger {chain_id}, and not {pinned}");
        return Err(Rejected(reason).into());
    }
    Ok(trust)
}

impl GateResult {
    fn of(reason: Option<&Rejection>, proven: Option<&Proven>) -> GateResult {
        let card = [IdCardError::NotGiven, IdCardError::Other].map(Rejection::IdCard);
        let needed = reason.and_then(Rejection::changes_needed);
        let (from, to) = needed.map(RangeInclusive::into_inner).unzip();
        GateResult {
            changes_from: from.map(|epoch| epoch as f64),
            changes_to: to.map(|epoch| epoch as f64),
            accepted: reason.is_none(),
            reason: reason.map_or("", Rejection::reason).to_owned(),
            message: reason.map_or(String::new(), |reason| escape(&reason.to_string())),
            status: proven
                .and_then(|proven| proven.effective)
                .map_or("", name)
                .to_owned(),
            age_ms: proven.map(|proven| proven.age_ms as f64),
            region: proven.map_or(String::new(), |proven| escape(&proven.state.region)),
            asks_for_card: reason.is_some_and(|reason| card.contains(reason)),
        }
    }
}
