//! Health codes: an authority issues codes and orders their status, others decide about appeals, and each sees
//! its own acts.

mod appeals;
mod tasks;

use std::sync::Arc;

use axum::extract::{Multipart, Path, State};
use axum::response::Response;
use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_ledger::hash::Hash;
use cairn_office::audit::acts::{self, Asked};
use cairn_proto::v1::{ActKind, Role};
use maud::{Markup, html};

use crate::desk::{Answer, Desk};
use crate::error::Wrong;
use crate::store::keys::{self, Author};
use crate::ui::form::Form;
use crate::ui::messages::Words;
use crate::ui::widgets::{Tab, time, told};
use tasks::Task;

/// Acts that the page shows; the newest ones.
const MAX_ACTS: usize = 200;

/// What the office can do with codes, and what it did.
pub async fn show(State(desk): State<Arc<Desk>>) -> Response {
    let shown = async {
        let w = desk.words();
        let session = desk.session().await?;
        let own = keys::authors(&session, &desk.keys()).await?;
        let authority = own.iter().find(|author| author.role == Role::Authority);
        let decides = own.iter().find(|author| author.role != Role::Authority);
        let appeals = match decides {
            Some(author) => Some(appeals::open(&desk, w, &session, author).await?),
            None => None,
        };
        let body = html! {
            div.page {
                h1 { (w.codes()) }
                @if own.is_empty() { p.hint { (w.no_authority()) } }
                @if let Some(authority) = authority {
                    (tasks::list(&desk, w, authority))
                    (tasks::forms(w, &session, authority))
                    (own_acts(w, &session, authority).await?)
                }
                @if let Some(appeals) = appeals { (appeals) }
            }
        };
        Ok(Answer::Page(w.codes(), body))
    };
    desk.answer(Tab::Codes, shown).await
}

/// All acts of an authority, with the proof that none is missing.
async fn own_acts(w: Words, session: &Session, authority: &Author) -> Result<Markup, Wrong> {
    let asked = Asked {
        authority: Hash::from_slice(&authority.id).unwrap_or_default(),
        from_ms: 0,
        to_ms: None,
    };
    let all = acts::all(session, &asked).await?;
    Ok(html! {
        section {
            h2 { (w.own_acts()) }
            p { (w.own_acts_hint(count(all.height))) " " (time(all.as_of_ms)) }
            div.wide tabindex="0" {
                table {
                    thead { tr { th { (w.when()) } th { (w.act()) } th { (w.region()) } th { (w.order_reason()) } th { (w.codes_changed()) } } }
                    tbody { @for act in all.acts.iter().rev().take(MAX_ACTS) { tr {
                        td { (time(act.timestamp_ms)) }
                        td { (kind(w, act.kind())) }
                        td { (told(&act.region)) }
                        td { (told(&act.reason)) }
                        td { (count(act.codes.into())) }
                    } } }
                }
            }
        }
    })
}

fn kind(w: Words, kind: ActKind) -> String {
    match kind {
        ActKind::Unspecified => w.act_unknown(),
        ActKind::Ordered => w.act_ordered(),
        ActKind::TookEffect => w.act_took_effect(),
        ActKind::CodesIssued => w.act_issued(),
        ActKind::MandateGranted => w.act_mandate(),
        ActKind::MandateRevoked => w.act_mandate_revoked(),
    }
}

/// Takes a step, and leads back to the page.
pub async fn take(
    State(desk): State<Arc<Desk>>,
    Path(step): Path<String>,
    parts: Multipart,
) -> Response {
    let taken = async {
        let form = Form::read(&desk.folder, parts).await?;
        match step.as_str() {
            "decide" => appeals::decide(&desk, &form).await?,
            "issue" => tasks::start(&desk, Task::issue(&desk.folder, &form)?, &form).await?,
            "order" => tasks::start(&desk, Task::order(&desk.folder, &form)?, &form).await?,
            "continue" => {
                let task = Task::read(&desk.folder, form.text("task"))?;
                tasks::start(&desk, task, &form).await?;
            }
            "remove" => Task::read(&desk.folder, form.text("task"))?.remove(&desk.folder)?,
            _ => return Err(Wrong::no_step()),
        }
        Ok(Answer::Go("/codes".to_owned()))
    };
    desk.answer(Tab::Codes, taken).await
}

/// The codes that a task has issued.
pub async fn file(State(desk): State<Arc<Desk>>, Path(id): Path<String>) -> Response {
    let found = async {
        let task = Task::read(&desk.folder, &id)?;
        let content = task.for_people(&desk.folder)?;
        let name = format!("codes-{}.csv", task.region);
        Ok(Answer::File(name, "text/csv; charset=utf-8", content))
    };
    desk.answer(Tab::Codes, found).await
}
