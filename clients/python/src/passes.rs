//! Makes passes, and verifies them as a gate does.

use std::sync::{Mutex, PoisonError};

use cairn_json::pass::{self, Judged};
use cairn_ledger::verify::health_codes::pass::gate;
use pyo3::prelude::*;
use serde_json::json;

use crate::offline::{dictionary, id};
use crate::runtime::pass_error;

/// The pass for the proof file of a health code, with what it shows at `now_ms`, as JSON.
#[pyfunction]
pub fn make_pass(
    py: Python<'_>,
    file: &[u8],
    chain_id: &str,
    salt: Option<&str>,
    is_paper: bool,
    now_ms: u64,
) -> PyResult<String> {
    let pinned = id(py, "the chain id", chain_id)?;
    let salt = salt.map(|salt| id(py, "the salt", salt)).transpose()?;
    let shown = py.detach(|| pass::make(&pinned, file, salt, is_paper, now_ms));
    let shown = shown.map_err(|error| pass_error(py, &error))?;
    Ok(json!(shown).to_string())
}

/// A gate with its trust file and its policy.
#[pyclass(frozen, module = "cairn._cairn")]
pub struct Gate(Mutex<gate::Gate>);

#[pymethods]
impl Gate {
    #[new]
    fn new(py: Python<'_>, trust: &[u8], chain_id: &str, policy: &str) -> PyResult<Gate> {
        let pinned = id(py, "the chain id", chain_id)?;
        let gate = pass::gate(&pinned, trust, dictionary(py, policy)?);
        let gate = gate.map_err(|error| pass_error(py, &error))?;
        Ok(Gate(Mutex::new(gate)))
    }

    /// The verdict about a pass, as JSON.
    fn judge(
        &self,
        py: Python<'_>,
        text: &str,
        now_ms: u64,
        id_card: Option<&str>,
    ) -> PyResult<String> {
        pass::check_id_card(id_card).map_err(|error| pass_error(py, &error))?;
        Ok(py.detach(|| {
            let mut gate = self.0.lock().unwrap_or_else(PoisonError::into_inner);
            let text = pass::scanned(text);
            let verdict = gate.judge(&text, now_ms, id_card);
            json!(Judged::of(&verdict, now_ms).about(&text)).to_string()
        }))
    }
}
