//! Reads the forms of an authority.

use cairn_ledger::apps::health_codes::code::DAY_MS;
use cairn_ledger::hash::{self, Hash};
use cairn_office::code::order::overlap::Term;
use cairn_proto::v1;

use crate::error::DeskError;
use crate::store::documents;
use crate::store::folder::{Folder, Upload};
use crate::ui::form::Form;
use crate::workflows::codes::tasks::{NewStatus, Task};

/// A task with the region of a form, and this list.
pub fn new_task(folder: &Folder, form: &Form, list: Option<&Upload>) -> Result<Task, DeskError> {
    Task::new(folder, form.text("region"), form.answers(), list)
}

/// Reads a form, and keeps its document.
pub fn new_status(folder: &Folder, form: &Form) -> Result<NewStatus, DeskError> {
    let text = |name: &str| form.text(name).to_owned();
    let evidence = match form.files("document").first() {
        Some(file) => documents::save(folder, file)?.hash,
        None => hash::plain(&[]),
    };
    Ok(NewStatus {
        status: form.number("status").unwrap_or_default(),
        reason: text("reason"),
        legal_basis: text("basis"),
        lapses_days: form.number("lapses").filter(|days| *days > 0),
        evidence: evidence.to_string(),
        contact: text("contact"),
        operator: text("operator"),
        rule_version: text("version"),
        ..NewStatus::default()
    })
}

/// Reads a form that has no status and no duration. Without a new document, it has the evidence of `before`.
pub fn restored_status(
    folder: &Folder,
    form: &Form,
    term: Term,
    before: &v1::StatusOrder,
) -> Result<NewStatus, DeskError> {
    let mut new = new_status(folder, form)?;
    if form.files("document").is_empty() {
        new.evidence = Hash::from_slice(&before.evidence_commitment)
            .unwrap_or_default()
            .to_string();
    }
    Ok(NewStatus {
        status: term.status().into(),
        lapses_days: None,
        term: Some(term),
        ..new
    })
}

/// The time so many days after a form was filled in.
pub fn after_days(form: &Form, days: u64) -> u64 {
    form.at_ms.saturating_add(days.saturating_mul(DAY_MS))
}
