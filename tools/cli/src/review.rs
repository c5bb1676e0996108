//! Shows what a draft changes about the members, wherever people read or sign it.

use std::fmt::Display;

use cairn_office::members::review::Review;
use serde::Serialize;

use crate::output::line;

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

    pub fn table(&self) -> Vec<(String, String)> {
        let changes = self
            .changes
            .iter()
            .map(|changes| line("changes", changes.join("\n")));
        let warning = self.warning.iter().map(|warning| line("warning", warning));
        changes.chain(warning).collect()
    }
}
