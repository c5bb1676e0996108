//! Passes and a gate's verdicts as JSON, for the command and the client packages.
//!
//! The format of passes and the rules of gates are in `cairn_ledger::verify::health_codes::pass`.

use std::collections::BTreeSet;

use cairn_ledger::apps::health_codes::code::DAY_MS;
use cairn_ledger::apps::spelling::entered;
use cairn_ledger::chain::Chain;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::facts::{CodeFacts, EffectiveStatus};
use cairn_ledger::verify::health_codes::pass::gate::{Gate, Proven, Verdict};
use cairn_ledger::verify::health_codes::pass::rejection::{Rejection, name};
use cairn_ledger::verify::health_codes::pass::{PackError, Pass, has_other_layout};
use cairn_ledger::verify::health_codes::trust::{MAX_LIFETIME_MS, Source, Trust};
use cairn_ledger::verify::{self, VerifiedValue};
use serde::Serialize;
use serde_json::{Map, Value};

use crate::gate_policy::PolicyFile;
use crate::read;
use crate::scanned::{pass_in, text_in};

/// Why a pass, a trust file or a gate was not made.
#[derive(Debug, thiserror::Error)]
pub enum PassError {
    /// The caller gave something else than what is needed.
    #[error("{0}")]
    Usage(String),
    /// A file does not prove what it states.
    #[error("{0}")]
    Invalid(String),
    /// The proof is that the code was never issued.
    #[error("the code was never issued, so it has no pass; the map proves it")]
    NeverIssued,
}

impl PassError {
    /// The class of the error in the client packages.
    pub fn class(&self) -> &'static str {
        match self {
            PassError::Usage(_) => "Usage",
            PassError::Invalid(_) => "InvalidProof",
            PassError::NeverIssued => "NotFound",
        }
    }
}

fn invalid(error: impl ToString) -> PassError {
    PassError::Invalid(error.to_string())
}

/// A pass, and what it shows.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "CreatedPass"))]
pub struct Shown {
    /// The text of the QR code.
    pub pass: String,
    /// The length of the pass before it is written as text.
    pub bytes: usize,
    /// The health code.
    pub code: String,
    /// The present status, or "not valid now".
    pub status: &'static str,
    /// The present status, in the words of a code's proof.
    pub effective_status: &'static str,
    /// The region that issued the code.
    pub region: String,
    /// The end of the code's validity.
    pub valid_until_ms: u64,
    /// The certified block.
    pub height: u64,
    /// Until when nothing newer was certified.
    pub latest_as_of_ms: u64,
}

impl Shown {
    /// What the pass that was made of `value` shows at `now_ms`.
    pub fn of(pass: &Pass, value: &VerifiedValue, now_ms: u64) -> Result<Shown, PassError> {
        let facts = CodeFacts::of(value, now_ms).map_err(invalid)?;
        let facts = facts.ok_or(PassError::NeverIssued)?;
        Ok(Shown {
            pass: pass.to_text(),
            bytes: pass.to_bytes().len(),
            code: pass.code.to_string(),
            status: match facts.status {
                EffectiveStatus::Valid(status) => name(status),
                _ => "not valid now",
            },
            effective_status: facts.status.key(),
            region: facts.state.region.clone(),
            valid_until_ms: facts.state.valid_until_ms,
            height: value.checkpoint.header().height,
            latest_as_of_ms: value.checkpoint.latest_as_of_ms(),
        })
    }
}

/// Makes a pass from the proof file of a code of the ledger `pinned`. With the holder's `salt`, a gate can match
/// an ID card.
pub fn make(
    pinned: &Hash,
    file: &[u8],
    salt: Option<Hash>,
    is_paper: bool,
    now_ms: u64,
) -> Result<Shown, PassError> {
    let no_code =
        || PassError::Usage("a pass is created from the proof of a health code".to_owned());
    let file = verify::open_file(pinned, file).map_err(invalid)?;
    let chain = Chain::from_bytes(&file.genesis).map_err(invalid)?;
    let receipt = file.map_receipt.ok_or_else(no_code)?;
    let mut pass = Pass::of_receipt(&chain, &receipt).map_err(|error| match error {
        PackError::NeverIssued => PassError::NeverIssued,
        PackError::NotACode(_) => no_code(),
        error => invalid(error),
    })?;
    (pass.salt, pass.paper) = (salt.map(|salt| salt.0), is_paper);
    let value = verify::map_receipt(&chain, &receipt).map_err(invalid)?;
    Shown::of(&pass, &value, now_ms)
}

/// An export of a file that lasts so many days.
pub fn export_for(days: u64) -> Result<Source, PassError> {
    let most = MAX_LIFETIME_MS / DAY_MS;
    if !(1..=most).contains(&days) {
        return Err(PassError::Usage(format!("days must be from 1 to {most}")));
    }
    let lifetime_ms = days * DAY_MS;
    Ok(Source::Export { lifetime_ms })
}

/// A gate with a trust file of the ledger `pinned`, and a policy with the keys of `gate.toml`.
pub fn gate(pinned: &Hash, trust: &[u8], policy: Map<String, Value>) -> Result<Gate, PassError> {
    let policy: PolicyFile<String> =
        read::settings(policy).map_err(|why| PassError::Usage(format!("the policy: {why}")))?;
    Ok(Gate::new(read_trust(pinned, trust)?, policy.into()))
}

/// Verifies a trust file of the ledger `pinned`.
pub fn read_trust(pinned: &Hash, trust: &[u8]) -> Result<Trust, PassError> {
    let trust = Trust::read(trust).map_err(|error| invalid(format!("the trust file: {error}")))?;
    let found = trust.own().chain().id;
    if found != *pinned {
        let message = format!("the trust file is of the ledger {found}, and you pinned {pinned}");
        return Err(PassError::Invalid(message));
    }
    Ok(trust)
}

/// The pass in a text from a scanner, which may be a link that contains it.
pub fn scanned(text: &str) -> String {
    pass_in(&text_in(text.as_bytes()))
}

/// Refuses a number that no ID card has, such as a masked one. A gate would take it for another person's.
pub fn check_id_card(number: Option<&str>) -> Result<(), PassError> {
    match number.and_then(entered::flaw) {
        Some(flaw) => Err(PassError::Usage(format!("the ID card's number: {flaw}"))),
        None => Ok(()),
    }
}

/// A gate's verdict.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "GateVerdict"))]
pub struct Judged<'a> {
    /// The gate's decision.
    #[cfg_attr(test, schemars(extend("enum" = ["accepted", "rejected"])))]
    pub verdict: &'static str,
    /// Why the pass was rejected, as a stable name.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "String"))]
    pub reason: Option<&'static str>,
    /// Why the pass was rejected, for people.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(with = "String"))]
    pub message: Option<String>,
    /// What the pass proves, if its proof is valid.
    #[serde(flatten, skip_serializing_if = "Option::is_none")]
    pub proven: Option<PassFacts<'a>>,
}

impl Judged<'_> {
    /// The verdict that a gate gave at `now_ms`.
    pub fn of(verdict: &Verdict, now_ms: u64) -> Judged<'_> {
        let (word, why, proven) = match verdict {
            Verdict::Accepted(proven) => ("accepted", None, Some(proven)),
            Verdict::Rejected { why, proven } => ("rejected", Some(why), proven.as_ref()),
        };
        Judged {
            verdict: word,
            reason: why.map(Rejection::reason),
            message: why.map(Rejection::to_string),
            proven: proven.map(|proven| PassFacts::of(proven, now_ms)),
        }
    }

    /// The same verdict about this scanned text, whose message names a fault of the scanner's settings.
    #[must_use]
    pub fn about(mut self, text: &str) -> Self {
        if self.reason.is_some() && self.proven.is_none() && has_other_layout(text) {
            let message = "the scanner and this machine use different keyboard layouts; set both to the same \
                           one, such as US English";
            self.message = Some(message.to_owned());
        }
        self
    }
}

/// What a pass proves, also if it was rejected.
#[derive(Debug, Serialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct PassFacts<'a> {
    /// The health code.
    pub code: String,
    /// The present status. Empty before and after the validity of the code.
    pub status: &'static str,
    /// The present status, in the words of a code's proof.
    pub effective_status: &'static str,
    /// The region that issued the code.
    pub region: &'a str,
    /// The time since the pass was the latest, by the gate's clock.
    pub age_ms: u64,
    /// Until when nothing newer was certified.
    pub latest_as_of_ms: u64,
    /// The end of the code's validity.
    pub valid_until_ms: u64,
    /// Whether the pass is marked as paper.
    pub paper: bool,
    /// The certified block.
    pub height: u64,
    /// The ledger of the code.
    pub chain_id: String,
    /// Whether the ledger's policy only detects conflicting histories, or an earlier one did.
    pub detect_only: bool,
    /// Regions that do not recognise the order which set the status.
    #[serde(skip_serializing_if = "BTreeSet::is_empty")]
    pub rejected_by: &'a BTreeSet<String>,
}

impl PassFacts<'_> {
    fn of(proven: &Proven, now_ms: u64) -> PassFacts<'_> {
        // Within the tolerance for clocks, the gate prefers a status that it accepts.
        let not_valid = || CodeFacts::at(&proven.state, now_ms).status.key();
        PassFacts {
            code: proven.code.to_string(),
            status: proven.effective.map_or("", name),
            effective_status: proven.effective.map_or_else(not_valid, name),
            region: &proven.state.region,
            age_ms: proven.age_ms,
            latest_as_of_ms: proven.certified.latest_as_of_ms,
            valid_until_ms: proven.state.valid_until_ms,
            paper: proven.paper,
            height: proven.certified.height(),
            chain_id: proven.chain_id.to_string(),
            detect_only: proven.certified.detect_only,
            rejected_by: &proven.rejected_by,
        }
    }
}
