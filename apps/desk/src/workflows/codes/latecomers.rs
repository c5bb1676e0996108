//! People who were on the list of an order without having a code, and get one later. It begins as green, but the
//! order holds for them.

use std::collections::HashMap;

use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::system;
use cairn_ledger::hash::Hash;
use cairn_office::code::codes_file::Person;
use cairn_office::code::order::overlap::Term;
use cairn_office::code::people::find;
use cairn_office::code::people_list::{names, people_in};

use super::seen::Past;
use super::tasks::{InEffect, Task};
use crate::store::folder::Folder;

/// An order that has listed somebody who is about to get a code.
pub struct Awaited {
    /// The person's line in the list of the issue.
    pub line: u64,
    /// The person's name in the list of the order. May be empty.
    pub name: String,
    /// The order's status and end.
    pub term: Term,
    /// False while the order waits for its approval, or for its authority. Its end is not known then.
    pub is_in_effect: bool,
}

/// The orders of a region that have listed any of these people, in the order of the people's lines.
pub fn awaited(folder: &Folder, region: &str, people: &[&Person]) -> Result<Vec<Awaited>, Failure> {
    let lines =
        HashMap::<&str, u64>::from_iter(people.iter().map(|(line, number)| (&number[..], *line)));
    let mut found = Vec::new();
    for task in Task::all(folder) {
        let Some(order) = task
            .order
            .as_ref()
            .filter(|_| task.region == region && task.not_found.0 > 0)
        else {
            continue;
        };
        let term = match in_effect(&task) {
            Some((effect, _)) => effect.term,
            None if task.is_done() => continue,
            None => Term::new(order.body(region).status(), 0),
        };
        if term.is_over(system::now_ms()) {
            continue;
        }
        let mut missing = without_code(folder, &task)?;
        missing.retain(|(_, number)| lines.contains_key(&number[..]));
        let mut names = names(
            &task.list(folder),
            &Vec::from_iter(missing.iter().map(|(line, _)| *line)),
        );
        found.extend(missing.iter().map(|(line, number)| Awaited {
            line: lines[&number[..]],
            name: names.remove(line).unwrap_or_default(),
            term,
            is_in_effect: task.is_done(),
        }));
    }
    found.sort_by_key(|awaited| awaited.line);
    Ok(found)
}

/// Seeks them once in each issue, for each order that is not over. An earlier issue may have been unfinished.
pub async fn note(past: Past<'_>, session: &Session) -> Result<(), Failure> {
    let folder = past.folder;
    let now_ms = system::now_ms();
    for task in past.tasks.iter().filter(|task| task.not_found.0 > 0) {
        let Some((effect, order)) =
            in_effect(task).filter(|(effect, _)| !effect.term.is_over(now_ms))
        else {
            continue;
        };
        let mut issues = Vec::from_iter(
            past.tasks
                .iter()
                .filter(|issue| issue.is_issue() && issue.is_done()),
        );
        issues.retain(|issue| !task.sought_in.contains(&issue.id));
        if issues.is_empty() {
            continue;
        }
        let records = Vec::from_iter(issues.iter().filter_map(|issue| issue.record(folder)));
        let mut late = find(session, &records, &without_code(folder, task)?).await?;
        late.retain(|held| held.state.region == task.region);
        past.add_left_out(order, &effect, late.iter().map(|held| held.listed.code))?;
        let mut task = task.clone();
        task.found_later
            .extend(late.iter().map(|held| held.listed.line));
        task.sought_in
            .extend(issues.iter().map(|issue| issue.id.clone()));
        task.write(folder)?;
    }
    Ok(())
}

/// The people of an order's list for whom no code has been found yet. The others may have been released since.
fn without_code(folder: &Folder, task: &Task) -> Result<Vec<Person>, Failure> {
    let mut known = task.found_later.clone();
    known.extend(task.listed(folder)?.codes.iter().map(|listed| listed.line));
    let mut people = people_in(&task.list(folder), &task.column)?;
    people.retain(|(line, _)| !known.contains(line));
    Ok(people)
}

/// What a task's order has set, and its id. One that has changed no code is not on the ledger.
fn in_effect(task: &Task) -> Option<(InEffect, Hash)> {
    if let Some(effect) = &task.effect {
        return Some((effect.clone(), task.order_id()?));
    }
    let follow_up = task
        .reviewed
        .follow_ups
        .first()
        .filter(|_| task.is_done())?;
    let effect = InEffect {
        at_ms: task.at_ms,
        term: follow_up.term,
    };
    Some((effect, follow_up.origin.order()))
}
