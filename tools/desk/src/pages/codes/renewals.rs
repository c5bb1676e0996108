//! The task that gives codes a later end, and the list of those that it leaves out.

use std::collections::BTreeSet;
use std::path::PathBuf;
use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_ledger::canonical;
use cairn_ledger::entry::Signer;
use cairn_ledger::kinds::default_visibility;
use cairn_office::code::codes_file::List;
use cairn_office::code::days::Days;
use cairn_office::code::renew::{self, Renew};
use cairn_office::language::Both;
use cairn_platform::own_file;
use cairn_proto::v1::{self, EntryKind};
use maud::html;

use super::people;
use super::tasks::{self, Task};
use crate::desk::{Desk, Reply};
use crate::error::DeskError;
use crate::job_runner::Job;
use crate::pages::review::{Proposal, confirmed};
use crate::store::folder::{Folder, file_error};
use crate::ui::form::{Form, ListField};
use crate::ui::messages::Messages;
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
    let proposal = Proposal {
        facts: vec![
            (msg.how_many(), html! { strong { (count(listed)) } }),
            people::named(msg, codes),
        ],
        ..Proposal::new(EntryKind::CodeIssue, canonical::encode(&body), &authority)
    };
    let passphrases = confirmed(desk, &session, form, proposal).await?;
    let mut task = Task::new(&desk.folder, form, Some(codes))?;
    task.renew_until_ms = Some(body.valid_until_ms);
    tasks::start(desk, task, passphrases).await
}

/// Renews what is left of the task's codes, and says what became of all.
pub async fn run(
    folder: &Folder,
    session: &Session,
    signer: &dyn Signer,
    (task, valid_until_ms): (&Task, u64),
    job: &Job,
) -> Result<Both, DeskError> {
    let what = Renew {
        region: task.region.clone(),
        codes: List::of(&task.list(folder))?,
        valid_until_ms,
        visibility: default_visibility(EntryKind::CodeIssue),
    };
    let result = renew::renew(session, signer, what, job).await?;
    let held_back = result.held_back.len() as u64;
    if held_back > 0 {
        result.write_held_back(&held_back_file(folder, task))?;
    }
    let told = |msg: Messages| {
        let valid = result.already_valid;
        let mut parts = vec![msg.codes_renewed(count(result.renewed))];
        parts.extend((valid > 0).then(|| msg.codes_already_valid(count(valid))));
        parts.extend((held_back > 0).then(|| msg.codes_not_renewed(count(held_back))));
        parts
    };
    let (zh, en) = (told(Messages::CHINESE), told(Messages::ENGLISH));
    Ok(Both::of(zh.concat(), en.join(" ")))
}

/// The codes that these tasks have renewed beyond `at_ms`.
pub fn valid_at(folder: &Folder, tasks: &[Task], at_ms: u64) -> BTreeSet<[u8; 32]> {
    let codes = |list: Option<List>| -> BTreeSet<[u8; 32]> {
        let listed = list.into_iter().flat_map(|list| list.codes);
        listed.map(|listed| listed.code).collect()
    };
    let mut valid = BTreeSet::new();
    for task in tasks {
        if task.is_done() && task.renew_until_ms.is_some_and(|until_ms| at_ms < until_ms) {
            let listed = codes(List::of(&task.list(folder)).ok());
            let left_out = codes(List::read(&held_back_file(folder, task)).ok());
            valid.extend(listed.difference(&left_out));
        }
    }
    valid
}

/// The list of the codes that a task has not renewed. It exists only if there are some.
pub fn held_back_file(folder: &Folder, task: &Task) -> PathBuf {
    task.dir(folder).join("not-renewed.csv")
}

/// That list, to be saved.
pub async fn held_back(State(desk): State<Arc<Desk>>, Path(id): Path<String>) -> Response {
    let reply = async {
        let task = Task::read(&desk.folder, &id)?;
        let path = held_back_file(&desk.folder, &task);
        let content = own_file::read(&path).map_err(|error| file_error(&path, &error))?;
        let name = format!("not-renewed-{}.csv", task.region);
        Ok(Reply::File(name, "text/csv; charset=utf-8", content))
    };
    desk.show(Tab::Codes, reply).await
}
