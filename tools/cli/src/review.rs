//! Shows what a draft changes about the members and the granters, wherever people read or sign it.

use std::fmt::Display;

use cairn_admin::members::granter_review;
use cairn_admin::members::review::Review;
use cairn_client::language::Bilingual;
use cairn_office::gate::gate_needs::GateNeeds;
use serde::Serialize;

use crate::output::line;
use crate::remedies;

/// Says when a draft expires, because nobody can take a signature back before then.
pub fn expiry_line(not_after: &str) -> (String, String) {
    let text = format!("{not_after}; the signatures remain usable until then");
    line("submit until", text)
}

/// What the keys can still do that an entry replaces or drops, as it is printed.
#[derive(Debug, Clone, Default, Serialize)]
pub struct OldKeys {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    old_keys: Vec<String>,
}

impl OldKeys {
    pub fn of(notes: Vec<Bilingual>) -> OldKeys {
        let old_keys = notes.into_iter().map(|note| note.en).collect();
        OldKeys { old_keys }
    }

    pub fn table(&self) -> impl Iterator<Item = (String, String)> {
        self.old_keys.iter().map(|note| line("old key", note))
    }
}

/// What an entry means for the granters, as it is printed.
#[derive(Debug, Clone, Default, Serialize)]
pub struct Granters {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    granters: Vec<String>,
    #[serde(skip_serializing_if = "Option::is_none")]
    granters_warning: Option<String>,
}

impl Granters {
    pub fn of(review: granter_review::Review) -> Granters {
        Granters {
            granters: review.changes.into_iter().map(|it| it.en).collect(),
            granters_warning: review.warning.map(|it| it.en),
        }
    }

    /// For a draft that could not be compared with the present granters.
    pub fn unknown(next_step: &str) -> Granters {
        Granters {
            granters: Vec::new(),
            granters_warning: Some(format!(
                "it is unknown what this means for the granters: {next_step}"
            )),
        }
    }

    pub fn has_warning(&self) -> bool {
        self.granters_warning.is_some()
    }

    pub fn table(&self) -> impl Iterator<Item = (String, String)> {
        let changes = (!self.granters.is_empty()).then(|| self.granters.join("\n"));
        let changes = changes.map(|changes| line("granters", changes));
        let warning = self.granters_warning.as_ref();
        changes
            .into_iter()
            .chain(warning.map(|it| line("warning", it)))
    }
}

/// Whose loss stops the ledger, as it is printed.
#[derive(Debug, Serialize)]
pub struct Losses {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    losses: Vec<String>,
}

impl Losses {
    pub fn of(notes: Vec<Bilingual>) -> Losses {
        let losses = notes.into_iter().map(|note| note.en).collect();
        Losses { losses }
    }

    pub fn line(&self) -> Option<(String, String)> {
        (!self.losses.is_empty()).then(|| line("if a member is lost", self.losses.join("\n")))
    }
}

/// What gates will need after an entry, as it is printed.
#[derive(Debug, Default, Serialize)]
pub struct Gates {
    #[serde(skip_serializing_if = "Option::is_none")]
    gates: Option<String>,
}

impl Gates {
    pub fn of(needs: Option<GateNeeds>) -> Gates {
        let gates = needs.map(|needs| match &needs.remedy {
            Some(remedy) => format!("{}\n{}", needs.text.en, remedies::advice(remedy)),
            None => needs.text.en,
        });
        Gates { gates }
    }

    pub fn line(&self) -> Option<(String, String)> {
        self.gates.as_ref().map(|needs| line("gates", needs))
    }
}

/// A review, as it is printed.
#[derive(Debug, Clone, Serialize)]
pub struct ReviewView {
    /// Null if the members in force are unknown.
    changes: Option<Vec<String>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    warning: Option<String>,
    /// Unlike the warning, it does not make the leader refuse the change.
    #[serde(skip_serializing_if = "Option::is_none")]
    risk: Option<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    newcomers: Vec<String>,
}

impl ReviewView {
    pub fn of(review: &Review) -> ReviewView {
        let changes = review.changes.iter().map(|change| change.en.clone());
        ReviewView {
            changes: Some(changes.collect()),
            warning: review.warning.as_ref().map(|warning| warning.en.clone()),
            risk: review.risk.as_ref().map(|risk| risk.en.clone()),
            newcomers: review.calls.iter().map(|call| call.en.clone()).collect(),
        }
    }

    /// For a draft that could not be compared with the members in force.
    pub fn unknown(cause: impl Display) -> ReviewView {
        ReviewView {
            changes: None,
            warning: Some(format!(
                "it is unknown what this changes about the members: {cause}"
            )),
            risk: None,
            newcomers: Vec::new(),
        }
    }

    pub fn is_known(&self) -> bool {
        self.changes.is_some()
    }

    pub fn table(&self) -> Vec<(String, String)> {
        let changes = self
            .changes
            .iter()
            .map(|changes| line("changes", changes.join("\n")));
        let newcomers = self.newcomers.iter().map(|call| line("newcomer", call));
        let warnings = self.warning.iter().chain(&self.risk);
        let warnings = warnings.map(|warning| line("warning", warning));
        changes.chain(newcomers).chain(warnings).collect()
    }
}
