//! The registrar's tasks with a list after the lock: a pending list that the lock has left out, or a registered list
//! that is lost.

use cairn_client::authors;
use cairn_client::text::count;
use cairn_ledger::apps::lottery::schedule::is_correctable;
use cairn_proto::v1::LotteryStage;
use maud::{Markup, html};

use super::list_forms::{
    another_list, choose_list, columns_form, contradictions, discard, on_pending, problems,
};
use super::view::{Panel, View};
use crate::error::DeskError;
use crate::ui::widgets::{contact, fact, notice, untrusted, untrusted_str};
use crate::workflows::lottery::list_steps::{agrees, can_restore, lacks_registered_list};
use crate::workflows::lottery_files::list::{Added, List};

/// The task, if the roster is locked and the registrar has one.
pub async fn panel(view: &View<'_>) -> Result<Option<Panel>, DeskError> {
    let msg = view.msg;
    let is_locked =
        ![LotteryStage::Open, LotteryStage::Voided].contains(&view.lottery.state.stage());
    if !is_locked || view.roles.is(&view.rules.registrar).is_none() {
        return Ok(None);
    }
    let is_lost = lacks_registered_list(&view.files);
    let Some(list) = List::pending(&view.files) else {
        let body = html! { p { (msg.choose_registered_list_hint()) } (choose_list(view)) };
        return Ok(is_lost.then(|| Panel::task(msg.choose_registered_list(), body)));
    };
    let name = untrusted_str(&list.name);
    if can_restore(&view.files, &list, view.lottery) {
        let body = html! { p { (msg.list_agrees_with_lock(name)) } (on_pending(view, &list, "restore", &msg.restore_list())) };
        return Ok(Some(Panel::task(msg.choose_registered_list(), body)));
    }
    let is_outdated = list.checked_after != view.lottery.state.corrections.len();
    let body = html! {
        p { strong { (msg.locked_without(&name)) } }
        @if agrees(&list, view.lottery) {
            p { (msg.list_agrees_with_lock(&name)) }
        } @else if let Some(added) = &list.added {
            (differences(view, &list, added).await?)
            @if is_outdated { p { (msg.roster_has_changed(&name)) } (view.button("recheck", &msg.check_list(), &[])) }
        } @else {
            p { (msg.check_to_see_who()) }
            (columns_form(view, &list))
        }
        (discard(view, &list))
        @if is_lost { (another_list(view)) }
    };
    Ok(Some(Panel::task(msg.list_was_left_out(), body)))
}

/// Who is only in the list, who is only on the ledger, and what can be done.
async fn differences(view: &View<'_>, list: &List, added: &Added) -> Result<Markup, DeskError> {
    let msg = view.msg;
    let notary = authors::name(view.session, &view.rules.notary).await?;
    let remedy = if is_correctable(&view.lottery.state, view.now_ms) {
        msg.ask_for_correction()
    } else {
        msg.too_late_for_correction()
    };
    let unnamed = added.count - added.people.len() as u64;
    Ok(html! {
        @if added.count > 0 {
            (notice("no", &html! {
                p { strong { (msg.people_left_out(view.counted(added.count))) } }
                ul { @for (line, person) in &added.people {
                    li { (fact("left_out", line, &html! { (msg.line_reads(line)) (untrusted(person)) })) }
                } }
                @if unnamed > 0 { p { (msg.and_more(count(unnamed))) } }
            }))
        }
        @if !list.contradicted.is_empty() { p { strong { (msg.locked_rows_differ()) } } (contradictions(view, list)) }
        @if list.invalid_lines > 0 { (problems(view, list)) }
        p { (remedy) " " (contact(msg, &view.settings, &notary)) }
    })
}
