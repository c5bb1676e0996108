//! The inbox: drafts that wait for this office, its other tasks, and the drafts that wait for others or are done.

use std::sync::Arc;

use axum::extract::{RawQuery, State};
use axum::response::Response;
use cairn_client::session::Session;
use cairn_ledger::hash::Hash;
use maud::{Markup, html};

use super::{card, description, uploads};
use crate::desk::{Desk, Reply, parse_id};
use crate::error::DeskError;
use crate::exchange::{self, DraftStatus, OpenDraft, credentials};
use crate::pages::{codes, lottery};
use crate::store::draft_store::{self, StoredDraft};
use crate::store::keys::{self, Author};
use crate::ui::messages::Messages;
use crate::ui::task::Task;
use crate::ui::widgets::{self, Tab, notice, passphrase, time, untrusted, untrusted_str};

/// The office's drafts, as the inbox groups them.
#[derive(Default)]
struct Groups {
    /// The oldest first, because later ones may depend on it.
    for_us: Vec<Markup>,
    for_others: Vec<Markup>,
    done: Vec<Markup>,
}

/// The inbox. The query names files that were just added, or a draft that was just signed.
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
        let is_empty = groups.for_us.is_empty() && tasks.as_ref().is_ok_and(Vec::is_empty);
        let is_known = locked.is_empty() && refreshed.as_ref().err().is_none_or(has_no_inbox);
        let query = query.unwrap_or_default();
        let confirmations = match query.strip_prefix("signed=") {
            Some(id) => signed(&desk, &session, &own, &parse_id(id)?).await?,
            None => uploads::confirmations(&desk, &session, &query).await?,
        };
        let body = html! {
            div.page {
                h1 { (msg.inbox()) }
                (confirmations)
                @match &refreshed {
                    Ok(()) => {}
                    Err(error) if has_no_inbox(error) => { p.hint { (msg.nodes_have_no_inbox()) } }
                    Err(error) => { (unknown(msg, &msg.inbox_is_unknown(), error)) }
                }
                @for author in locked { (unlock_form(msg, author)) }
                @if is_empty && is_known { p.hint { (msg.inbox_is_empty()) } }
                @for card in &groups.for_us { (card) }
                @match &tasks {
                    Ok(tasks) if tasks.is_empty() => {}
                    Ok(tasks) => { (task_list(msg, tasks)) }
                    Err(error) => { (unknown(msg, &msg.tasks_are_unknown(), error)) }
                }
                @if !groups.for_others.is_empty() {
                    section #for-others { h2 { (msg.inbox_others()) } ul.list { @for row in &groups.for_others { (row) } } }
                }
                (widgets::form("/", &html! {
                    (widgets::file(msg, "files", &msg.add_files(), &msg.files_hint(), widgets::Need::Required))
                    button.second { (msg.add()) }
                }))
                p { a href="/entries" { (msg.any_entry()) } }
                @if !groups.done.is_empty() {
                    details { summary { (msg.done_drafts()) } ul.list { @for row in &groups.done { (row) } } }
                }
            }
        };
        Ok(Reply::Page(msg.inbox(), body))
    };
    desk.respond(Tab::Inbox, reply).await
}

/// Says what has become of a draft that the office has just signed.
async fn signed(
    desk: &Desk,
    session: &Session,
    own: &[Author],
    id: &Hash,
) -> Result<Markup, DeskError> {
    let msg = desk.messages();
    let Ok(item) = StoredDraft::read(&desk.folder, id) else {
        return Ok(html! {});
    };
    let draft = OpenDraft::of(desk, session, own, item).await?;
    let (text, effect) = match draft.status {
        DraftStatus::Recorded(leaf) => (
            msg.recorded_as(leaf),
            codes::after_approval(msg, session, &draft.entry).await?,
        ),
        DraftStatus::AwaitsOthers(_) => (draft.status.label(msg), exchange::delivery(msg, &draft)),
        // Its card says the rest.
        _ => return Ok(html! {}),
    };
    Ok(notice(
        "yes",
        &html! {
            p { strong { (msg.you_have_signed()) " " (text) } " " a href={ "/draft/" (id) } { (msg.open_draft()) } }
            (effect)
        },
    ))
}

async fn groups(desk: &Desk, session: &Session, own: &[Author]) -> Result<Groups, DeskError> {
    let msg = desk.messages();
    let row = |id: &Hash, at_ms: u64, title: &str, label: &str| {
        html! {
            li { a href={ "/draft/" (id) } { span { strong { (title) } small { (label) " · " (time(at_ms)) } } } }
        }
    };
    let mut groups = Groups::default();
    for item in draft_store::all(&desk.folder) {
        let (id, at_ms) = (item.id, item.meta.at_ms);
        // No node is asked about these again.
        if let Some(title) = description::title(msg, &item.meta).filter(|_| item.meta.is_recorded) {
            groups.done.push(row(&id, at_ms, title, &msg.is_recorded()));
            continue;
        }
        let draft = OpenDraft::of(desk, session, own, item).await?;
        let is_for_others = match draft.status {
            DraftStatus::AwaitsOthers(_) => true,
            DraftStatus::Blocked(..) | DraftStatus::RefusedBy(_) => draft.own_key.is_none(),
            _ => false,
        };
        // One draft that cannot be explained does not hide the others: its own page says why.
        if draft.is_open()
            && !is_for_others
            && let Ok(card) = card(desk, session, &draft, "/").await
        {
            groups.for_us.insert(0, card);
            continue;
        }
        let title = match description::title(msg, &draft.meta) {
            Some(title) => title.to_owned(),
            None => match description::of(desk, session, &draft).await {
                Ok(explanation) => explanation.title,
                Err(error) => error.headline().told(msg.0).to_owned(),
            },
        };
        let mut label = draft.status.label(msg);
        if let DraftStatus::AwaitsOthers(_) = draft.status {
            for refusal in &draft.meta.refusals {
                label = format!("{label} · {}", msg.refused_by(untrusted_str(&refusal.name)));
            }
        }
        let row = row(&id, at_ms, &title, &label);
        match draft.is_open() {
            true => groups.for_others.push(row),
            false => groups.done.push(row),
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
        about: desk.messages().codes(),
        address: waiting.address,
    }));
    Ok(tasks)
}

fn task_list(msg: Messages, tasks: &[Task]) -> Markup {
    html! {
        section #tasks {
            h2 { (msg.inbox_tasks()) }
            ul.list {
                @for task in tasks {
                    li { a href=(task.address) { span { strong { (task.title) } small { (untrusted(&task.about)) } } } }
                }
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
        &html! { p { strong { (what) } " " (untrusted(why.told(msg.0))) } },
    )
}

fn has_no_inbox(error: &DeskError) -> bool {
    matches!(error, DeskError::Failed(failure, _) if failure.refused_for() == Some("METHOD_UNKNOWN"))
}
