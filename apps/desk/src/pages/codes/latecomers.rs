//! People who were on the list of an order without having a code, and have got one since. It begins as green, but the
//! order holds for them.

use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::system;
use cairn_ledger::hash::Hash;
use cairn_lists::problems::Problems;
use cairn_office::code::people::matched;

use super::seen::Past;
use super::tasks::{InEffect, Task};

/// Seeks them once in each issue, for each order that is not over. An earlier issue may have been unfinished.
pub async fn note(past: Past<'_>, session: &Session) -> Result<(), Failure> {
    let (folder, now_ms) = (past.folder, system::now_ms());
    for task in past.tasks.iter().filter(|it| it.not_found.0 > 0) {
        let Some((effect, order)) = in_effect(task).filter(|it| !it.0.term.is_over(now_ms)) else {
            continue;
        };
        let mut issues =
            Vec::from_iter(past.tasks.iter().filter(|it| it.is_issue() && it.is_done()));
        issues.retain(|it| it.codes(folder).exists() && !task.sought_in.contains(&it.id));
        if issues.is_empty() {
            continue;
        }
        let files = Vec::from_iter(issues.iter().map(|it| it.codes(folder)));
        let list = (&task.list(folder), &task.column[..]);
        let found = matched(
            session,
            list,
            &files,
            &task.region,
            &mut Problems::default(),
        )
        .await?;
        // Those who had a code may have been released since.
        let mut known = task.found_later.clone();
        known.extend(task.listed(folder)?.codes.iter().map(|it| it.line));
        let mut late = found.list.codes;
        late.retain(|it| !known.contains(&it.line));
        past.add_left_out(order, &effect, late.iter().map(|it| it.code))?;
        let mut task = task.clone();
        task.found_later.extend(late.iter().map(|it| it.line));
        task.sought_in.extend(issues.iter().map(|it| it.id.clone()));
        task.write(folder)?;
    }
    Ok(())
}

/// What a task's order has set, and its id. One that has left out all who had a code is not on the ledger.
fn in_effect(task: &Task) -> Option<(InEffect, Hash)> {
    if let Some(effect) = &task.effect {
        return Some((effect.clone(), task.order_id()?));
    }
    let follow_up = task
        .reviewed
        .follow_ups
        .first()
        .filter(|_| task.is_done())?;
    let (at_ms, term) = (task.at_ms, follow_up.term);
    Some((InEffect { at_ms, term }, follow_up.origin.order()))
}
