//! The verified versions under a name.

use cairn_ledger::facts::not_shown;
use cairn_ledger::verify::VerifiedName;
use wasm_bindgen::prelude::*;

use crate::certificate::Certificate;
use crate::text::escape;

/// The latest version under a name and some before it, or the proven absence of any.
#[wasm_bindgen]
#[derive(Debug)]
pub struct Named(pub(crate) VerifiedName);

#[wasm_bindgen]
impl Named {
    /// The name.
    pub fn name(&self) -> String {
        escape(&self.0.name)
    }

    /// The author's name, or none if no author has the id.
    pub fn author(&self) -> Option<String> {
        self.0.author_name.as_deref().map(escape)
    }

    /// For each version, oldest first: its number, its leaf and its time.
    pub fn numbers(&self) -> Vec<f64> {
        let states = self.0.versions.iter().map(|it| &it.state);
        let numbers = states.flat_map(|it| [it.version, it.leaf_index, it.timestamp_ms]);
        numbers.map(|number| number as f64).collect()
    }

    /// Whether the value at this place is "present", "withheld" or "erased".
    pub fn state(&self, at: usize) -> Option<String> {
        Some(self.0.versions.get(at)?.content.key().to_owned())
    }

    /// The value at this place, if it is present.
    pub fn value(&self, at: usize) -> Option<Vec<u8>> {
        Some(self.0.versions.get(at)?.content.value()?.to_vec())
    }

    /// The keys of what the proof does not show.
    #[wasm_bindgen(js_name = notShown)]
    pub fn not_shown(&self) -> Vec<String> {
        let limits = not_shown::of_name(&self.0).into_iter();
        limits.map(|limit| limit.key().to_owned()).collect()
    }

    /// As of when.
    pub fn certificate(&self) -> Certificate {
        Certificate::of(&self.0.checkpoint)
    }
}
