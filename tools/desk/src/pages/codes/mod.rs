//! Health codes: an authority issues codes and orders their status, others decide about appeals, and each sees
//! its own acts.

mod appeals;
mod tasks;

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_ledger::hash::Hash;
use cairn_office::audit::acts::{self, Asked};
use cairn_proto::v1::{ActKind, Role};
use maud::{Markup, html};

use crate::desk::{Desk, Reply};
use crate::error::DeskError;
use crate::store::keys::{self, Author};
use crate::ui::form::Sent;
use crate::ui::messages::Messages;
use crate::ui::widgets::{Tab, time, untrusted};
use tasks::Task;

/// Acts that the page shows; the newest ones.
const MAX_ACTS: usize = 200;

/// What the office can do with codes, and what it did.
pub async fn show(State(desk): State<Arc<Desk>>) -> Response {
    let reply = async {
        let msg = desk.messages();
        let session = desk.session().await?;
        let own = keys::authors(&session, &desk.keys()).await?;
        let authority = own.iter().find(|author| author.role == Role::Authority);
        let decides = own.iter().find(|author| author.role != Role::Authority);
        let appeals = match decides {
            Some(author) => Some(appeals::open(&desk, msg, &session, author).await?),
            None => None,
        };
        let body = html! {
            div.page {
                h1 { (msg.codes()) }
                @if own.is_empty() { p.hint { (msg.no_authority()) } }
                @if let Some(authority) = authority {
                    (tasks::list(&desk, msg, authority))
                    (tasks::forms(msg, &session, authority))
                    (own_acts(msg, &session, authority).await?)
                }
                @if let Some(appeals) = appeals { (appeals) }
            }
        };
        Ok(Reply::Page(msg.codes(), body))
    };
    desk.respond(Tab::Codes, reply).await
}

/// All acts of an authority, with the proof that none is missing.
async fn own_acts(
    msg: Messages,
    session: &Session,
    authority: &Author,
) -> Result<Markup, DeskError> {
    let query = Asked {
        authority: Hash::from_slice(&authority.id).unwrap_or_default(),
        from_ms: 0,
        to_ms: None,
    };
    let all = acts::all(session, &query).await?;
    Ok(html! {
        section {
            h2 { (msg.own_acts()) }
            p { (msg.own_acts_hint(count(all.height))) " " (time(all.as_of_ms)) }
            div.wide tabindex="0" {
                table {
                    thead { tr { th { (msg.when()) } th { (msg.act()) } th { (msg.region()) } th { (msg.order_reason()) } th { (msg.codes_changed()) } } }
                    tbody { @for act in all.acts.iter().rev().take(MAX_ACTS) { tr {
                        td { (time(act.timestamp_ms)) }
                        td { (kind(msg, act.kind())) }
                        td { (untrusted(&act.region)) }
                        td { (untrusted(&act.reason)) }
                        td { (count(act.codes.into())) }
                    } } }
                }
            }
        }
    })
}

fn kind(msg: Messages, kind: ActKind) -> String {
    match kind {
        ActKind::Unspecified => msg.act_unknown(),
        ActKind::Ordered => msg.act_ordered(),
        ActKind::TookEffect => msg.act_took_effect(),
        ActKind::CodesIssued => msg.act_issued(),
        ActKind::MandateGranted => msg.act_mandate(),
        ActKind::MandateRevoked => msg.act_mandate_revoked(),
    }
}

/// Takes a step, and leads back to the page.
pub async fn handle_step(
    State(desk): State<Arc<Desk>>,
    Path(step): Path<String>,
    sent: Sent,
) -> Response {
    let reply = async {
        let form = desk.form(sent).await?;
        match step.as_str() {
            "decide" => appeals::decide(&desk, &form).await?,
            "issue" => tasks::start(&desk, Task::issue(&desk.folder, &form)?, &form).await?,
            "order" => tasks::start(&desk, Task::order(&desk.folder, &form)?, &form).await?,
            "continue" => {
                let task = Task::read(&desk.folder, form.text("task"))?;
                tasks::start(&desk, task, &form).await?;
            }
            "remove" => Task::read(&desk.folder, form.text("task"))?.remove(&desk.folder)?,
            _ => return Err(DeskError::unknown_step()),
        }
        Ok(Reply::Redirect("/codes".to_owned()))
    };
    desk.respond(Tab::Codes, reply).await
}

/// The codes that a task has issued.
pub async fn file(State(desk): State<Arc<Desk>>, Path(id): Path<String>) -> Response {
    let reply = async {
        let task = Task::read(&desk.folder, &id)?;
        let content = task.export_csv(&desk.folder)?;
        let name = format!("codes-{}.csv", task.region);
        Ok(Reply::File(name, "text/csv; charset=utf-8", content))
    };
    desk.respond(Tab::Codes, reply).await
}
