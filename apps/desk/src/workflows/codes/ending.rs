//! How a task ends other than by its job: the clerk gives it up, or an entry whose outcome was unknown completes it.

use cairn_audit::code::states;
use cairn_client::ids::parse_hash;
use cairn_client::session::Session;
use cairn_client::submit::is_checked;
use cairn_client::system;
use cairn_client::text::count;
use cairn_office::code::order::overlap::Term;
use cairn_office::code::{codes_file, order};

use super::tasks::{InEffect, Task};
use crate::desk::Desk;
use crate::error::DeskError;
use crate::exchange;
use crate::store::draft_store::StoredDraft;
use crate::ui::messages::Messages;

/// All tasks, the newest first. An order counts as done if it is in effect, also if its job has not seen that.
pub async fn tasks(desk: &Desk, session: &Session) -> Result<Vec<Task>, DeskError> {
    let mut tasks = Task::all(&desk.folder);
    for task in &mut tasks {
        if desk.jobs.ensure_idle(&task.job_key()).is_ok() {
            finish_if_in_effect(desk, session, task).await?;
        }
    }
    Ok(tasks)
}

async fn finish_if_in_effect(
    desk: &Desk,
    session: &Session,
    task: &mut Task,
) -> Result<(), DeskError> {
    if task.effect.is_some() || task.order.is_none() {
        return Ok(());
    }
    // A task whose file is damaged can still be given up.
    let signed = || {
        order::signed_id(&task.resume_file(&desk.folder))
            .ok()
            .flatten()
    };
    let id = task.order_id().or_else(|| parse_hash(&task.draft).ok());
    let Some(id) = id.or_else(signed) else {
        return Ok(());
    };
    let state = states::order(session, &id).await?.0.unwrap_or_default();
    if let Some((order, effect)) = state.order.zip(state.effect) {
        task.finish_order(&id, effect.changed);
        task.effect = Some(InEffect {
            at_ms: effect.timestamp_ms,
            term: Term::of_order(&order),
        });
        task.write(&desk.folder)?;
    }
    Ok(())
}

/// Makes sure that nothing more comes of what a task has signed, unless it turns out to be done. An order that is
/// approved may stay on the ledger: without the entries with its codes, it changes nothing.
pub async fn abandon(desk: &Desk, task: &mut Task) -> Result<(), DeskError> {
    desk.jobs.ensure_idle(&task.job_key())?;
    let session = desk.connect().await?.at_any_age();
    let (unsettled, now_ms) = (desk.outbox.unsettled(), system::now_ms());
    if unsettled
        .iter()
        .any(|it| !is_checked(&it.entry) && now_ms <= it.envelope.not_after_ms)
    {
        let [zh, en] = [Messages::CHINESE, Messages::ENGLISH].map(Messages::may_still_be_recorded);
        return Err(DeskError::message(zh, en));
    }
    finish_if_in_effect(desk, &session, task).await?;
    let draft = parse_hash(&task.draft).ok().filter(|_| !task.is_done());
    if let Some(id) = draft.filter(|id| StoredDraft::read(&desk.folder, id).is_ok()) {
        exchange::decide(desk, &id, |meta| meta.is_withdrawn = true).await?;
        exchange::refresh(desk, &session).await;
    }
    Ok(())
}

/// Gives a task up. One that has issued some codes stays, because its file is the only copy of them.
pub async fn give_up(desk: &Desk, mut task: Task) -> Result<(), DeskError> {
    abandon(desk, &mut task).await?;
    if task.is_done() {
        return Ok(());
    }
    let file = task.codes(&desk.folder);
    if task.is_issue() && file.exists() {
        let codes = Vec::from_iter(codes_file::read_new(&file)?.iter().map(|it| it.code));
        let states = states::proven(&*desk.session().await?, &codes, 0).await?;
        let issued = states.iter().flatten().count() as u64;
        if issued > 0 {
            let told =
                |msg: Messages| msg.issue_was_given_up(count(issued), count(codes.len() as u64));
            task.done = (told(Messages::CHINESE), told(Messages::ENGLISH));
            return Ok(task.write(&desk.folder)?);
        }
    }
    Ok(task.remove(&desk.folder)?)
}
