//! People who were on the list of an order without having a code, and have got one since. It begins as green, but the
//! order holds for them.

use std::collections::BTreeSet;

use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::system;
use cairn_office::code::people::matched;
use cairn_office::problems::Problems;

use super::seen::Past;

/// Seeks them once in each later issue, for each order that is not over.
pub async fn note(past: Past<'_>, session: &Session) -> Result<(), Failure> {
    let (folder, now_ms) = (past.folder, system::now_ms());
    for task in past.tasks.iter().filter(|it| it.not_found.0 > 0) {
        let effect = task.effect.as_ref().filter(|it| !it.term.is_over(now_ms));
        let Some((effect, order)) = effect.zip(task.order_id()) else {
            continue;
        };
        let later = past.tasks.iter().filter(|it| it.at_ms > task.at_ms);
        let mut issues = Vec::from_iter(later.filter(|it| it.is_issue() && it.is_done()));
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
        let known = BTreeSet::from_iter(task.listed(folder)?.codes.iter().map(|it| it.line));
        let late = found
            .list
            .codes
            .iter()
            .filter(|it| !known.contains(&it.line));
        past.add_left_out(order, effect, late.map(|it| it.code))?;
        let mut task = task.clone();
        task.sought_in.extend(issues.iter().map(|it| it.id.clone()));
        task.write(folder)?;
    }
    Ok(())
}
