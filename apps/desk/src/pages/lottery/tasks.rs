//! What the office has to do in its lotteries, for the inbox; and the files that other offices sent for them.

use cairn_client::session::{Session, read_genesis};
use cairn_ledger::apps::lottery::close;
use cairn_ledger::apps::lottery::schedule::Wait;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::files::tag_files::{self, Announced, LotteryRef};
use cairn_office::lottery::queries::list::list;

use super::next;
use super::view::View;
use crate::desk::Desk;
use crate::error::DeskError;
use crate::exchange;
use crate::pages::content::about;
use crate::store::folder::Upload;
use crate::ui::messages::Messages;
use crate::ui::task::Task;
use crate::workflows::lottery::jobs::job_key;
use crate::workflows::lottery::roles::Roles;
use crate::workflows::lottery_files::files::{Files, INNER, OUTER, RECEIVED, RETURNED};
use crate::workflows::lottery_files::list::List;

/// The steps that lotteries wait for this office to take: those that their pages mark as tasks, and contributions
/// whose time is to come.
pub async fn tasks(desk: &Desk, session: &Session) -> Result<Vec<Task>, DeskError> {
    let (msg, roles) = (desk.messages(), Roles::read(desk, session).await?);
    let mut tasks = Vec::new();
    for lottery in list(session).await?.iter().rev() {
        let may_void =
            lottery.state.certified_at_ms == 0 && roles.member(session, lottery).is_some();
        if !(roles.takes_part(lottery) || may_void) {
            continue;
        }
        adopt_tags(desk, &lottery.id)?;
        let view = View::of(desk, session, lottery).await?;
        let panels = next::panels(&view).await?.into_iter();
        tasks.extend(panels.filter(|panel| panel.is_task).map(|panel| Task {
            title: panel.title,
            about: msg.lottery_title(view.rules),
            address: view.page(),
            when: None,
        }));
        let is_coming = matches!(view.pending.wait, Wait::Notice { .. } | Wait::Dice);
        if is_coming
            && roles
                .contributes(close::expected(view.rules, &lottery.state))
                .is_some()
        {
            tasks.extend(
                about::window(msg, &lottery.state, view.now_ms).map(|when| Task {
                    title: msg.step_contributions(),
                    about: msg.lottery_title(view.rules),
                    address: view.page(),
                    when: Some(when),
                }),
            );
        }
    }
    Ok(tasks)
}

/// Files the tags that have come through the nodes. While a job reads the old ones, they wait.
pub fn adopt_tags(desk: &Desk, id: &Hash) -> Result<(), DeskError> {
    if let Some((tags, file)) = exchange::arrived_tags(desk, id)
        && desk.jobs.ensure_idle(&job_key(id)).is_ok()
        && !file_tags(desk, &tags, &file)?
    {
        // The registrar has replaced or discarded that list meanwhile.
        let _ = std::fs::remove_file(&file.path);
    }
    Ok(())
}

/// Files the tags that another office has sent as a file.
pub fn receive_tags(desk: &Desk, tags: &Announced, file: &Upload) -> Result<(), DeskError> {
    desk.jobs.ensure_idle(&job_key(&tags.lottery_id))?;
    if file_tags(desk, tags, file)? {
        return Ok(());
    }
    Err(Messages::error(Messages::tags_are_of_other_list))
}

/// Returns false, and changes nothing, if the notary has made these tags for another list than the pending one.
fn file_tags(desk: &Desk, tags: &Announced, file: &Upload) -> Result<bool, DeskError> {
    let files = Files::of(desk, &tags.lottery_id)?;
    if tags.is_inner {
        files.remove(&[OUTER]);
        files.move_in(file, RECEIVED)?;
    } else {
        let inputs = List::pending(&files).map(|list| list.inputs());
        let Some(inputs) = inputs.filter(|inputs| files.is_current(INNER, inputs)) else {
            return Ok(false);
        };
        let lottery = LotteryRef {
            chain_id: read_genesis(&desk.folder.genesis())?.id,
            lottery_id: tags.lottery_id,
        };
        if !tag_files::is_response_to(&file.path, &files.path(INNER), &lottery)? {
            return Ok(false);
        }
        files.move_in(file, RETURNED)?;
        files.stamp(RETURNED, &inputs)?;
    }
    desk.jobs.clear_outcome(&job_key(&tags.lottery_id));
    Ok(true)
}
