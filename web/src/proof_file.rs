//! Files with proofs. They bring their genesis, so no node is asked.

use cairn_ledger::apps::health_codes::code;
use cairn_ledger::apps::lottery;
use cairn_ledger::chain;
use cairn_ledger::encoding::file;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::facts::CodeFacts;
use cairn_ledger::verify::{self, ProofFileError, VerifiedValue, equivocation};
use cairn_proto::v1;
use wasm_bindgen::prelude::*;

use crate::error::Rejected;
use crate::kv::Named;
use crate::ledger::Ledger;
use crate::log::Entry;
use crate::lottery::Lottery;
use crate::standing::ApplicantResult;
use crate::text::{escape, hash};
use crate::value::Value;

/// A proof file. Each method verifies the proof, and returns nothing if it is about something else.
#[wasm_bindgen]
#[derive(Debug)]
pub struct ProofFile {
    ledger: Ledger,
    file: v1::ProofFile,
}

#[wasm_bindgen]
impl ProofFile {
    /// `pinned`: the chain id that the user knows; empty: the file's own is taken, and the page says so.
    #[wasm_bindgen(constructor)]
    pub fn new(bytes: &[u8], pinned: &str) -> Result<ProofFile, JsError> {
        Ok(ProofFile::read(bytes, pinned)?)
    }

    /// The ledger's chain id: 64 hex digits.
    #[wasm_bindgen(getter, js_name = chainId)]
    pub fn chain_id(&self) -> String {
        self.ledger.chain_id()
    }

    /// As `Ledger.firstAuthor`.
    #[wasm_bindgen(js_name = firstAuthor)]
    pub fn first_author(&self, key: &str) -> Option<String> {
        self.ledger.first_author(key)
    }

    /// Whether it compares two checkpoints. No method verifies such a proof.
    #[wasm_bindgen(getter, js_name = isConsistency)]
    pub fn is_consistency(&self) -> bool {
        self.file.consistency.is_some()
    }

    /// Whether it proves a past value, or a complete list of entries or acts. No method verifies all of such a proof.
    #[wasm_bindgen(getter, js_name = isAboutPeriod)]
    pub fn is_about_period(&self) -> bool {
        self.file.past.is_some() || self.file.author_entries.is_some() || self.file.acts.is_some()
    }

    /// The result of the applicant whom it is about.
    pub fn standing(&self, now_ms: f64) -> Result<Option<ApplicantResult>, JsError> {
        let proof = self.file.applicant.clone();
        let standing = proof.map(|proof| self.ledger.applicant(proof, None, now_ms));
        Ok(standing.transpose()?.flatten())
    }

    /// The entry.
    pub fn entry(&self) -> Result<Option<Entry>, JsError> {
        let receipt = self.file.receipt.as_ref();
        let entry = receipt.map(|receipt| self.ledger.verify_entry(receipt, &self.file.body));
        Ok(entry.transpose()?)
    }

    /// The value of the map.
    pub fn value(&self) -> Result<Option<Value>, JsError> {
        Ok(self.verified()?.as_ref().map(Value::of))
    }

    /// The versions under a name.
    pub fn named(&self) -> Result<Option<Named>, JsError> {
        let proof = self.file.kv.clone();
        let named = proof.map(|proof| self.ledger.verify_name(proof));
        Ok(named.transpose()?)
    }

    /// For each state of the health code, oldest first: its status, its time, its lapse, the status after that, and its
    /// end. Empty if the file has no earlier states.
    #[wasm_bindgen(js_name = codeStates)]
    pub fn code_states(&self) -> Result<Vec<f64>, JsError> {
        let earlier = &self.file.earlier_states;
        let value = self.verified()?.filter(|_| !earlier.is_empty());
        let states = value.map(|value| verify::code_history(&value, earlier));
        let states = states
            .transpose()
            .map_err(Rejected::new)?
            .unwrap_or_default();
        let numbers = |it: &v1::CodeState| {
            [
                it.status as u64,
                it.valid_from_ms,
                it.lapses_at_ms,
                it.on_lapse as u64,
                it.valid_until_ms,
            ]
        };
        Ok(states
            .iter()
            .flat_map(numbers)
            .map(|number| number as f64)
            .collect())
    }

    /// The lottery whose state the value is.
    pub fn lottery(&self) -> Result<Option<Lottery>, JsError> {
        let Some(value) = self.verified_in(lottery::NAMESPACE)? else {
            return Ok(None);
        };
        let found = Hash::from_slice(&value.key).zip(value.value.as_deref());
        let found = found.map(|(id, state)| self.ledger.to_lottery(id, state, &value.checkpoint));
        Ok(found.transpose()?)
    }

    /// The key of the status that the health code has at `now_ms`, unless an entry has changed it since.
    #[wasm_bindgen(js_name = codeStatus)]
    pub fn code_status(&self, now_ms: f64) -> Result<Option<String>, JsError> {
        let Some(value) = self.verified_in(code::NAMESPACE)? else {
            return Ok(None);
        };
        let facts = CodeFacts::of(&value, now_ms as u64).map_err(Rejected::new)?;
        let key = facts.map_or("never-issued", |facts| facts.status.key());
        Ok(Some(key.to_owned()))
    }
}

impl ProofFile {
    fn read(bytes: &[u8], pinned: &str) -> Result<ProofFile, Rejected> {
        let pinned = match pinned {
            "" => match verify::read_file(&Hash::ZERO, bytes) {
                Err(ProofFileError::OtherChain { found, .. }) => found,
                // No genesis has this hash.
                Err(error) => return Err(Rejected::new(error)),
                Ok(_) => Hash::ZERO,
            },
            pinned => hash("the chain id", pinned)?,
        };
        let file = verify::open_file(&pinned, bytes).map_err(Rejected::new)?;
        let ledger = Ledger::of(&file.genesis, &pinned.to_string())?;
        Ok(ProofFile { ledger, file })
    }

    fn verified(&self) -> Result<Option<VerifiedValue>, Rejected> {
        let receipt = self.file.map_receipt.as_ref();
        let value = receipt.map(|receipt| verify::map_receipt(&self.ledger.chain, receipt));
        value.transpose().map_err(Rejected::new)
    }

    fn verified_in(&self, namespace: &str) -> Result<Option<VerifiedValue>, Rejected> {
        let value = self.verified()?;
        Ok(value.filter(|value| value.namespace == namespace))
    }
}

/// A verified file of `cairn audit evidence`: members that cosigned two headers of one height.
#[wasm_bindgen(getter_with_clone)]
#[derive(Debug, Clone)]
pub struct Equivocations {
    /// The ledger's chain id: 64 hex digits.
    #[wasm_bindgen(readonly, js_name = chainId)]
    pub chain_id: String,
    /// The member of each equivocation.
    #[wasm_bindgen(readonly)]
    pub members: Vec<String>,
    /// The height of each.
    #[wasm_bindgen(readonly)]
    pub heights: Vec<f64>,
}

#[wasm_bindgen]
impl Equivocations {
    /// `pinned` is as for a `ProofFile`.
    #[wasm_bindgen(constructor)]
    pub fn new(bytes: &[u8], pinned: &str) -> Result<Equivocations, JsError> {
        let pinned = match pinned {
            "" => {
                let file = file::read::<v1::EquivocationFile>("CAIRN EQUIVOCATIONS", bytes);
                chain::id_of(&file.map_err(Rejected::new)?.genesis)
            }
            pinned => hash("the chain id", pinned)?,
        };
        let (_, all) = equivocation::verify_file(&pinned, bytes).map_err(Rejected::new)?;
        let members = all.iter().map(|one| escape(&one.member.institution));
        Ok(Equivocations {
            chain_id: pinned.to_string(),
            members: members.collect(),
            heights: all.iter().map(|one| one.height as f64).collect(),
        })
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    /// Of an entry, and so of nobody's standing.
    const RECEIPT: &[u8] = include_bytes!("../../ledger/vectors/receipt.proof");

    #[test]
    fn a_proofs_file_names_its_ledger_and_no_other_is_taken_for_it() {
        let file = ProofFile::read(RECEIPT, "").unwrap();
        let pinned = file.chain_id();
        assert!(ProofFile::read(RECEIPT, &pinned).is_ok());
        let other = ProofFile::read(RECEIPT, &"0".repeat(64)).unwrap_err();
        assert!(other.to_string().contains(&pinned), "{other}");
        assert!(ProofFile::read(b"a photo", "").is_err());
        assert!(file.standing(0.0).is_ok_and(|standing| standing.is_none()));
        assert!(file.value().is_ok_and(|value| value.is_none()));
        assert!(file.entry().is_ok_and(|entry| entry.is_some()));
    }

    #[test]
    fn a_file_with_acts_is_left_to_the_cli() {
        let mut file = ProofFile::read(RECEIPT, "").unwrap();
        assert!(!file.is_about_period());
        file.file.acts = Some(v1::ActRange::default());
        assert!(file.is_about_period());
    }
}
