//! What the office has to do in its lotteries, for the inbox.

use cairn_client::session::Session;
use cairn_ledger::apps::lottery::close;
use cairn_ledger::apps::lottery::schedule::Wait;
use cairn_office::lottery::queries::list::list;

use super::next;
use super::view::View;
use crate::desk::Desk;
use crate::error::DeskError;
use crate::pages::content::about;
use crate::ui::task::Task;
use crate::workflows::lottery::roles::Roles;
use crate::workflows::lottery::tags::adopt_tags;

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
