//! Begins the task that gives codes a later end, and offers the list of those that it leaves out.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_client::text::count;
use cairn_ledger::canonical;
use cairn_office::code::codes_file::List;
use cairn_office::code::days::Days;
use cairn_office::code::renew;
use cairn_platform::own_file;
use cairn_proto::v1::{self, EntryKind};
use maud::html;

use super::people;
use super::tasks::{self, Task};
use crate::desk::{Desk, Reply};
use crate::error::DeskError;
use crate::pages::review::{Proposal, confirmed};
use crate::store::folder::file_error;
use crate::ui::form::{Form, ListField};
use crate::ui::widgets::Tab;

/// Renews the codes that a form describes.
pub async fn begin(desk: &Arc<Desk>, form: &Form) -> Result<(), DeskError> {
    let msg = desk.messages();
    let codes = form.list(ListField::Codes).ok_or_else(DeskError::no_file)?;
    let listed = List::of(&codes.as_decided())?.codes.len() as u64;
    let valid_days: Option<u64> = form.number("days");
    let Some(valid_days) = valid_days.filter(|days| *days > 0) else {
        return Err(DeskError::message(
            "请填写续期天数。",
            "Enter for how many days they are renewed.",
        ));
    };
    let session = desk.session().await?;
    renew::check_edition(&session).await?;
    let days = Days::of_region(&session, form.text("region")).await?;
    let body = v1::CodeIssue {
        region: form.text("region").to_owned(),
        valid_until_ms: renew::end_after(&days, valid_days, form.at_ms),
        renew: true,
        ..Default::default()
    };
    let authority = tasks::authority(desk, &session).await?;
    let mut proposal = Proposal {
        facts: vec![
            (msg.how_many(), html! { strong { (count(listed)) } }),
            people::named(msg, codes),
        ],
        ..Proposal::new(EntryKind::CodeIssue, canonical::encode(&body), &authority)
    };
    let confirmed_lines = people::confirmed(msg, &codes.as_decided(), List::headed);
    proposal.facts.extend(confirmed_lines);
    let passphrases = confirmed(desk, &session, form, proposal).await?;
    let mut task = Task::new(&desk.folder, form, Some(codes))?;
    task.renew_until_ms = Some(body.valid_until_ms);
    tasks::start(desk, task, passphrases).await
}

/// The list of the codes that a task has not renewed, to be saved.
pub async fn held_back(State(desk): State<Arc<Desk>>, Path(id): Path<String>) -> Response {
    let reply = async {
        let task = Task::read(&desk.folder, &id)?;
        let path = task.held_back_file(&desk.folder);
        let content = own_file::read(&path).map_err(|error| file_error(&path, &error))?;
        let name = format!("not-renewed-{}.csv", task.region);
        Ok(Reply::File(name, "text/csv; charset=utf-8", content))
    };
    desk.show(Tab::Codes, reply).await
}
