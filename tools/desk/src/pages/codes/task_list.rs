//! The list of an authority's tasks, each with what can be done next.

use cairn_client::session::Session;
use cairn_proto::v1::EntryKind;
use maud::{Markup, html};

use super::renewals;
use super::tasks::{ApprovalStage, Task};
use crate::desk::Desk;
use crate::error::DeskError;
use crate::pages::review;
use crate::store::keys::Author;
use crate::ui::widgets::{self, fact, notice, passphrase, time, untrusted};

/// The tasks, the newest first.
pub async fn section(
    desk: &Desk,
    session: &Session,
    authority: &Author,
) -> Result<Markup, DeskError> {
    let msg = desk.messages();
    let tasks = Task::all(&desk.folder);
    Ok(html! {
        @if !tasks.is_empty() {
            section {
                h2 { (msg.my_tasks()) }
                @for task in &tasks {
                    section.next id={ "order-" (task.id) } {
                        h3 { (task.title(msg)) }
                        p { (untrusted(&task.region)) " · " (time(task.at_ms)) }
                        @if task.is_done() { (finished(desk, task)) }
                        @else { (unfinished(desk, authority, task, task.approval(&desk.folder, session).await?)) }
                    }
                }
            }
        }
    })
}

fn finished(desk: &Desk, task: &Task) -> Markup {
    let msg = desk.messages();
    let has_page = !desk.settings().page.is_empty();
    html! {
        (notice("yes", &html! { p { strong { (msg.pick(&task.done.0, &task.done.1)) } } }))
        @if renewals::held_back_file(&desk.folder, task).exists() {
            p.actions { a.button.second href={ "/codes/not-renewed/" (task.id) } download { (msg.save_not_renewed()) } }
        }
        @if task.is_issue() {
            p.actions {
                a.button.second href={ "/codes/file/" (task.id) } download { (msg.save_codes()) }
                @if has_page { a.button.second href={ "/codes/sheets/" (task.id) } { (msg.print_code_sheets()) } }
            }
            @if has_page { p.hint { (msg.code_links_hint()) } }
            @else { p.hint { a href="/settings/connection" { (msg.code_links_need_page()) } } }
        }
    }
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
    // The file with issued codes is the only copy of them, and an approved order is on its way.
    let may_remove = matches!(approval, None | Some(ApprovalStage::Expired))
        && !(task.is_issue() && task.codes(&desk.folder).exists());
    html! {
        (widgets::job(msg, &format!("task-{}", task.id), job.as_deref()))
        div id={ "approval-" (task.id) } data-live {
            @if !is_running {
                @match approval {
                    None => p { (msg.interrupted()) },
                    Some(ApprovalStage::Awaited) => p {
                        (fact("approval", "awaited", &html! { (msg.order_awaits_approval()) }))
                        " " a href={ "/draft/" (task.draft) } { (msg.open_draft()) }
                    },
                    Some(ApprovalStage::Given) => (care("given", msg.order_is_approved())),
                    Some(ApprovalStage::Expired) => (care("expired", msg.order_draft_expired())),
                }
            }
        }
        @if !is_running {
            (widgets::form("/codes/continue", &html! {
                input type="hidden" name="task" value=(task.id);
                (review::on_page(msg, EntryKind::StatusChunk))
                (passphrase(msg, &[&authority.key]))
                button.second[approval == Some(ApprovalStage::Awaited)] { (msg.resume_task()) }
            }))
            @if may_remove {
                (widgets::form("/codes/remove", &html! {
                    input type="hidden" name="task" value=(task.id);
                    button.second { (msg.remove_task()) }
                }))
            }
        }
    }
}
