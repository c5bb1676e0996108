//! The list of an authority's tasks, each with what can be done next.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_client::drafts;
use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_proto::v1::EntryKind;
use maud::{Markup, html};

use super::{lists, people};
use crate::desk::{Desk, Reply};
use crate::error::DeskError;
use crate::pages::review;
use crate::store::folder::file_error;
use crate::store::keys::Author;
use crate::ui::widgets::{self, Tab, fact, notice, passphrase, time, untrusted};
use crate::workflows::codes::list_file;
use crate::workflows::codes::tasks::{ApprovalStage, Task};

/// The tasks that are not done, the newest first.
pub async fn open(
    desk: &Desk,
    session: &Session,
    authority: &Author,
    tasks: &[Task],
) -> Result<Markup, DeskError> {
    Ok(html! {
        @for task in tasks.iter().filter(|it| !it.is_done()) {
            (part(desk, task, &unfinished(desk, authority, task, task.approval(&desk.folder, session).await?)))
        }
    })
}

/// The task that this desk has finished last, whose files the clerk may need now, and the others, folded away.
pub fn done(desk: &Desk, tasks: &[Task]) -> (Markup, Markup) {
    let mut done = Vec::from_iter(tasks.iter().filter(|it| it.is_done()));
    // An order may have waited for its approval while later tasks were done.
    done.sort_by_key(|it| {
        std::cmp::Reverse(it.effect.as_ref().map_or(0, |it| it.at_ms).max(it.at_ms))
    });
    let mut parts = done
        .iter()
        .map(|task| part(desk, task, &finished(desk, task)));
    let last = parts.next().unwrap_or_default();
    let earlier = html! {
        @if done.len() > 1 {
            details #finished { summary { (desk.messages().my_tasks()) } @for part in parts { (part) } }
        }
    };
    (last, earlier)
}

fn part(desk: &Desk, task: &Task, body: &Markup) -> Markup {
    html! {
        section.next id={ "order-" (task.id) } {
            h2 { (task.title(desk.messages())) }
            p { (untrusted(&task.region)) " · " (time(task.at_ms)) }
            @if task.is_correction() { p { (untrusted(&appellant(desk, task))) } }
            (body)
        }
    }
}

/// The name of the person whose code a task corrects. May be empty.
fn appellant(desk: &Desk, task: &Task) -> String {
    let codes = task
        .listed(&desk.folder)
        .map(|list| list.codes)
        .unwrap_or_default();
    let lines = Vec::from_iter(codes.iter().map(|listed| listed.line));
    people::first_names(&task.list(&desk.folder), &lines)
        .into_values()
        .collect()
}

fn finished(desk: &Desk, task: &Task) -> Markup {
    let msg = desk.messages();
    let has_page = !desk.settings().page.is_empty();
    let (left_out, (not_found, names)) = (task.left_out(), &task.not_found);
    let has_held_back = !task.is_issue() && task.held_back_file(&desk.folder).exists();
    let is_whole = left_out + not_found == 0 && !has_held_back;
    let were_left_out = match task.is_issue() {
        true => msg.get_no_second_code(count(left_out as u64)),
        false => msg.were_left_out(count(left_out as u64)),
    };
    html! {
        (notice(if is_whole { "yes" } else { "care" }, &html! { p { strong { (msg.pick(&task.done.0, &task.done.1)) } } }))
        (lists::not_found(msg, *not_found, &people::listed(msg, names, *not_found)))
        @if left_out > 0 {
            p {
                strong { (fact("were_left_out", left_out, &html! { (were_left_out) })) }
                " " (people::listed(msg, &task.reviewed.left_out_names, left_out))
            }
            p.actions { a.button.second href={ "/codes/left-out/" (task.id) } download { (msg.save_left_out()) } }
        }
        @if has_held_back {
            p.actions { a.button.second href={ "/codes/not-renewed/" (task.id) } download { (msg.save_not_renewed()) } }
        }
        @if task.codes(&desk.folder).exists() {
            p.actions {
                a.button.second href={ "/codes/file/" (task.id) } download { (msg.save_codes()) }
                @if has_page { a.button.second href={ "/codes/sheets/" (task.id) } { (msg.print_code_sheets()) } }
            }
            @if has_page { p.hint { (msg.code_links_hint()) } }
            @else { p.hint { a href="/settings/connection" { (msg.code_links_need_page()) } } }
        }
    }
}

/// The list of the people whom a task has left out, to be saved.
pub async fn left_out_file(State(desk): State<Arc<Desk>>, Path(id): Path<String>) -> Response {
    let reply = async {
        let task = Task::read(&desk.folder, &id)?;
        let list = task.list(&desk.folder);
        let mut codes = task.listed(&desk.folder)?.codes;
        codes
            .retain(|it| task.is_issue() || task.reviewed.left_out.contains(&hex::encode(it.code)));
        let rows = Vec::from_iter(codes.into_iter().map(|it| (it, Vec::new())));
        let content = list_file::content(&list, &[], &rows)
            .map_err(|error| file_error(&list.path, &error))?;
        let name = format!("left-out-{}.csv", task.region);
        Ok(Reply::File(name, "text/csv; charset=utf-8", content))
    };
    desk.show(Tab::Codes, reply).await
}

fn unfinished(
    desk: &Desk,
    authority: &Author,
    task: &Task,
    approval: Option<ApprovalStage>,
) -> Markup {
    let msg = desk.messages();
    let job = desk.jobs.get(&task.job_key());
    let is_running = job.as_ref().is_some_and(|job| job.is_running());
    let care = |key: &str, text: String| {
        let text = fact("approval", key, &html! { (text) });
        notice("care", &html! { p { strong { (text) } } })
    };
    let is_stuck = !task.changed_lines.is_empty();
    let can_go_on = !is_stuck && approval != Some(ApprovalStage::Void);
    let lacks_approval = matches!(
        approval,
        Some(ApprovalStage::Awaited | ApprovalStage::Refused)
    );
    let draft = drafts::read(&task.own_draft(&desk.folder))
        .ok()
        .filter(|_| !task.draft.is_empty());
    let withdrawal =
        html! { @if let Some(draft) = &draft { (review::usable_after_withdrawal(msg, draft)) } };
    let button = |step: &str, fields: Markup| {
        let fields = html! { input type="hidden" name="task" value=(task.id); (fields) };
        widgets::form(&format!("/codes/{step}"), &fields)
    };
    html! {
        (widgets::job(msg, &format!("task-{}", task.id), job.as_deref()))
        div id={ "approval-" (task.id) } data-live {
            @if !is_running {
                @match approval {
                    _ if is_stuck => (changed(desk, task)),
                    None => p { (msg.interrupted()) },
                    Some(ApprovalStage::Awaited) => p {
                        (fact("approval", "awaited", &html! { (msg.order_awaits_approval()) }))
                        " " a href={ "/draft/" (task.draft) } { (msg.open_draft()) }
                    },
                    Some(ApprovalStage::Refused) => {
                        (care("refused", msg.order_was_refused()))
                        p { a href={ "/draft/" (task.draft) } { (msg.open_draft()) } }
                    },
                    Some(ApprovalStage::Void) => (care("void", msg.order_draft_is_void())),
                    Some(ApprovalStage::Given) => (care("given", msg.order_is_approved())),
                    Some(ApprovalStage::Expired) => (care("expired", msg.order_draft_expired())),
                }
            }
        }
        @if !is_running {
            @if can_go_on {
                (button("continue", html! {
                    (review::on_page(msg, EntryKind::StatusChunk))
                    (passphrase(msg, &[&authority.key]))
                    button.second[lacks_approval] { (msg.resume_task()) }
                }))
            }
            @if task.order.is_some() {
                (button("redraft", html! { button.second[can_go_on] { (msg.draft_order_again()) } }))
            }
            details {
                summary { (msg.remove_task()) }
                (button("remove", html! { p { (msg.giving_up_is_final()) } (withdrawal) button.second { (msg.remove_task()) } }))
            }
        }
    }
}

/// Names the people whose codes keep an order from taking effect.
fn changed(desk: &Desk, task: &Task) -> Markup {
    let (msg, lines) = (desk.messages(), &task.changed_lines);
    let named = &lines[..lines.len().min(people::MAX_NAMED)];
    let mut names = people::in_lines(msg, &task.list(&desk.folder), named);
    names.extend((lines.len() > named.len()).then(|| "…".to_owned()));
    let why = html! { (msg.codes_have_changed(count(lines.len() as u64))) };
    notice(
        "no",
        &html! {
            p { strong { (fact("approval", "stuck", &why)) } }
            p { (names.join(&msg.comma())) }
            p { (msg.draft_again_hint()) }
        },
    )
}
