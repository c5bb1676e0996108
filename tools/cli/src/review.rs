//! Shows what a draft changes about the members, wherever people read or sign it.

use std::fmt::Display;

use cairn_office::language::Both;
use cairn_office::members::review::Review;
use serde::Serialize;

use crate::output::line;

/// What the keys can still do that an entry replaces or drops, as it is printed.
#[derive(Debug, Clone, Default, Serialize)]
pub struct OldKeys {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    old_keys: Vec<String>,
}

impl OldKeys {
    pub fn of(notes: Vec<Both>) -> OldKeys {
        let old_keys = notes.into_iter().map(|note| note.en).collect();
        OldKeys { old_keys }
    }

    pub fn table(&self) -> impl Iterator<Item = (String, String)> {
        self.old_keys.iter().map(|note| line("old key", note))
    }
}

/// Whose loss stops the ledger, as it is printed.
#[derive(Debug, Serialize)]
pub struct Losses {
    #[serde(skip_serializing_if = "Vec::is_empty")]
    losses: Vec<String>,
}

impl Losses {
    pub fn of(notes: Vec<Both>) -> Losses {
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
    pub fn of(needs: Option<Both>) -> Gates {
        let gates = needs.map(|needs| needs.en);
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
}

impl ReviewView {
    pub fn of(review: &Review) -> ReviewView {
        let changes = review.changes.iter().map(|change| change.en.clone());
        ReviewView {
            changes: Some(changes.collect()),
            warning: review.warning.as_ref().map(|warning| warning.en.clone()),
        }
    }

    /// For a draft that could not be compared with the members in force.
    pub fn unknown(cause: impl Display) -> ReviewView {
        ReviewView {
            changes: None,
            warning: Some(format!(
                "it is unknown what this changes about the members: {cause}"
            )),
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
        let warning = self.warning.iter().map(|warning| line("warning", warning));
        changes.chain(warning).collect()
    }
}
