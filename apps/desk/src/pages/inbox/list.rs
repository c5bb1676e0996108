//! The inbox: drafts that wait for this office, its other tasks, and the drafts that wait for others or are done.

use std::sync::Arc;

use axum::extract::{RawQuery, State};
use axum::response::Response;
use cairn_client::session::Session;
use cairn_client::{authors, drafts};
use maud::{Markup, html};

use super::{description, sent, uploads};
use crate::desk::{Desk, Reply};
use crate::error::DeskError;
use crate::exchange::{self, DraftStatus, OpenDraft, credentials};
use crate::pages::{codes, lottery};
use crate::store::draft_store;
use crate::store::keys::{self, Author};
use crate::ui::messages::Messages;
use crate::ui::task::Task;
use crate::ui::widgets::{self, Tab, notice, passphrase, time, untrusted, untrusted_str};

/// The office's drafts, as the inbox groups them.
#[derive(Default)]
struct Groups {
    /// The oldest first, because later ones may depend on it.
    to_sign: Vec<Markup>,
    /// Its own that are refused, expired or complete.
    for_us: Vec<Markup>,
    for_others: Vec<Markup>,
    done: Vec<Markup>,
}

/// The inbox. The query names files that were just added.
pub async fn show(State(desk): State<Arc<Desk>>, RawQuery(query): RawQuery) -> Response {
    let reply = async {
        let msg = desk.messages();
        let session = desk.session().await?;
        let own = keys::authors(&session, &desk.keys()).await?;
        let refreshed = exchange::try_refresh(&desk, &session).await;
        let groups = groups(&desk, &session, &own).await?;
        let tasks = tasks(&desk, &session, &own).await;
        let is_locked = |author: &&Author| {
            credentials::of(&desk.folder, &session.chain.id, &author.key).is_none()
        };
        let locked: Vec<&Author> = own.iter().filter(is_locked).collect();
        let sent = sent::section(&desk);
        let is_empty = groups.to_sign.is_empty()
            && sent.is_none()
            && groups.for_us.is_empty()
            && tasks.as_ref().is_ok_and(Vec::is_empty);
        let is_known = locked.is_empty() && refreshed.is_ok();
        let confirmations =
            uploads::confirmations(&desk, &session, &query.unwrap_or_default()).await?;
        let body = html! {
            div.page {
                h1 { (msg.inbox()) }
                (confirmations)
                @if let Err(error) = &refreshed { (unknown(msg, &msg.inbox_is_unknown(), error)) }
                @for author in locked { (unlock_form(msg, author)) }
                @if is_empty && is_known { p.hint { (msg.inbox_is_empty()) } }
                @if let Some(sent) = sent { (sent) }
                (lines("sign", &msg.waits_for_you(), &groups.to_sign))
                (lines("own", &msg.inbox_for_us(), &groups.for_us))
                @match &tasks {
                    Ok(tasks) => {
                        (lines("tasks", &msg.inbox_tasks(), &task_lines(tasks, false)))
                        (lines("coming", &msg.coming_tasks(), &task_lines(tasks, true)))
                    }
                    Err(error) => { (unknown(msg, &msg.tasks_are_unknown(), error)) }
                }
                (lines("for-others", &msg.inbox_others(), &groups.for_others))
                (widgets::form("/", &html! {
                    (widgets::file(msg, "files", &msg.add_files(), &msg.files_hint(), widgets::Need::Required))
                    button.second { (msg.add()) }
                }))
                p { a href="/entries" { (msg.any_entry()) } }
                @if !groups.done.is_empty() {
                    details { summary { (msg.done_drafts()) } ul.lines { @for row in &groups.done { (row) } } }
                }
            }
        };
        Ok(Reply::Page(msg.inbox(), body))
    };
    desk.show(Tab::Inbox, reply).await
}

async fn groups(desk: &Desk, session: &Session, own: &[Author]) -> Result<Groups, DeskError> {
    let msg = desk.messages();
    let mut groups = Groups::default();
    for item in draft_store::all(&desk.folder) {
        let (address, at_ms) = (format!("/draft/{}", item.id), item.meta.at_ms);
        // No node is asked about these again.
        if let Some(title) = description::title(msg, &item.meta).filter(|_| item.meta.is_recorded) {
            groups.done.push(line(
                &address,
                title,
                &html! { (msg.is_recorded()) " · " (time(at_ms)) },
            ));
            continue;
        }
        let draft = OpenDraft::of(desk, session, own, item).await?;
        // One draft that cannot be explained does not hide the others: its own page says why.
        let title = match description::title(msg, &draft.meta) {
            Some(title) => title.to_owned(),
            None => match description::of(desk, session, &draft).await {
                Ok(explanation) => explanation.title,
                Err(error) => error.headline().in_language(msg.0).to_owned(),
            },
        };
        let mut label = draft.status.label(msg);
        match draft.status {
            DraftStatus::AwaitsUs(..) => {
                let author =
                    authors::of_key(session, &drafts::envelope(&draft.entry)?.author).await?;
                let author = author.map_or_else(|| msg.unknown_signer(), |it| it.author.name);
                label = msg.drafted_by_office(untrusted_str(&author));
            }
            DraftStatus::AwaitsOthers(_) => {
                for refusal in &draft.meta.refusals {
                    label = format!("{label} · {}", msg.refused_by(untrusted_str(&refusal.name)));
                }
            }
            _ => {}
        }
        let row = line(&address, &title, &html! { (label) " · " (time(at_ms)) });
        let is_own = draft.own_key.is_some();
        match draft.status {
            _ if !draft.is_open() => groups.done.push(row),
            DraftStatus::AwaitsUs(..) => groups.to_sign.insert(0, row),
            DraftStatus::AwaitsOthers(_) => groups.for_others.push(row),
            DraftStatus::Blocked(..) | DraftStatus::RefusedBy(_) if !is_own => {
                groups.for_others.push(row)
            }
            _ => groups.for_us.push(row),
        }
    }
    Ok(groups)
}

/// The steps of lotteries and health codes that wait for this office.
async fn tasks(desk: &Desk, session: &Session, own: &[Author]) -> Result<Vec<Task>, DeskError> {
    let mut tasks = lottery::tasks(desk, session).await?;
    let waiting = codes::waiting(desk, session, own).await?;
    tasks.extend(waiting.into_iter().map(|waiting| Task {
        title: waiting.title,
        about: match waiting.people.is_empty() {
            true => desk.messages().codes(),
            false => waiting.people,
        },
        address: waiting.address,
        when: waiting.due_ms.map(widgets::appointment),
    }));
    Ok(tasks)
}

/// The lines of the tasks that `are_coming`, or of those that can be done now.
fn task_lines(tasks: &[Task], are_coming: bool) -> Vec<Markup> {
    let tasks = tasks
        .iter()
        .filter(|task| task.when.is_some() == are_coming);
    let lines = tasks.map(|task| {
        let about = html! { (untrusted(&task.about)) @if let Some(when) = &task.when { br; strong { (when) } } };
        line(&task.address, &task.title, &about)
    });
    lines.collect()
}

fn line(address: &str, title: &str, about: &Markup) -> Markup {
    html! { li { a href=(address) { (title) } small { (about) } } }
}

/// A group of lines with its heading and their number, unless it is empty.
fn lines(id: &str, heading: &str, lines: &[Markup]) -> Markup {
    html! {
        @if !lines.is_empty() {
            section id=(id) {
                h2 { (heading) " " span.count { (lines.len()) } }
                ul.lines { @for line in lines { (line) } }
            }
        }
    }
}

/// Asks for the passphrase or PIN of a key that has not delegated yet.
fn unlock_form(msg: Messages, author: &Author) -> Markup {
    html! {
        section.next {
            h2 { (msg.inbox_is_locked(untrusted_str(&author.name))) }
            p { (msg.inbox_is_locked_hint()) }
            (widgets::form("/inbox/unlock", &html! {
                input type="hidden" name="key" value=(hex::encode(&author.key.public));
                (passphrase(msg, &[&author.key]))
                button { (msg.unlock_inbox()) }
            }))
        }
    }
}

fn unknown(msg: Messages, what: &str, error: &DeskError) -> Markup {
    let why = error.headline();
    notice(
        "unknown",
        &html! { p { strong { (what) } " " (untrusted(why.in_language(msg.0))) } },
    )
}
