//! The review of an order: what it does to the codes of its list, and which of them it leaves out.
//!
//! A code whose restriction the order would ease or shorten is left out, unless the clerk chooses it. The task keeps
//! the states that the review has shown, and no order is signed for others.

use std::collections::BTreeSet;
use std::fs;
use std::sync::Arc;

use cairn_client::text::count;
use cairn_ledger::canonical;
use cairn_ledger::hash::Hash;
use cairn_office::code::appeal::Filed;
use cairn_office::code::codes_file::List;
use cairn_office::code::order::Order;
use cairn_office::code::order::effect::Eased;
use cairn_office::problems::Problems;
use cairn_office::table::ListSource;
use cairn_office::terms;
use cairn_proto::v1::{self, CodeStatus, EntryKind};
use maud::{Markup, html};

use super::tasks::{self, LIST, NewStatus, Reviewed, Task};
use super::{ending, people};
use crate::desk::Desk;
use crate::error::DeskError;
use crate::pages::review::{Proposal, confirmed};
use crate::store::folder;
use crate::store::keys::Passphrases;
use crate::ui::checks::CHOSEN;
use crate::ui::form::{Form, ListField};
use crate::ui::messages::Messages;
use crate::ui::widgets::{fact, notice, time};

/// So many eased codes can be chosen one by one.
const MAX_OFFERED: usize = 500;
/// The value of the box that chooses all of them. Other boxes have a line of the list.
const ALL: &str = "all";

/// Gives the order that a form describes.
pub async fn give(desk: &Arc<Desk>, form: &Form) -> Result<(), DeskError> {
    let codes = form.list(ListField::Codes).ok_or_else(DeskError::no_file)?;
    let (list, new) = (codes.as_decided(), NewStatus::of(&desk.folder, form)?);
    let order = new.for_codes(form.text("region"), List::of(&list)?);
    let (passphrases, reviewed) =
        review(desk, form, &order, Some((codes.name.as_str(), &list))).await?;
    let mut task = Task::new(&desk.folder, form, Some(codes))?;
    (task.order, task.reviewed) = (Some(new), reviewed);
    tasks::start(desk, task, passphrases).await
}

/// Gives the order that corrects one code after its appeal was granted, as a form describes it.
pub async fn correct(
    desk: &Arc<Desk>,
    form: &Form,
    appeal: &Filed,
    code: &Hash,
) -> Result<(), DeskError> {
    let mut new = NewStatus::of(&desk.folder, form)?;
    (new.corrects, new.appeal) = (hex::encode(&appeal.order_id), appeal.id.to_string());
    let order = new.for_codes(form.text("region"), List::given(&[*code]));
    let (passphrases, reviewed) = review(desk, form, &order, None).await?;
    let mut task = Task::new(&desk.folder, form, None)?;
    (task.order, task.reviewed, task.has_list) = (Some(new), reviewed, true);
    let list = format!("code\n{code}\n");
    folder::write(&task.dir(&desk.folder).join(LIST), list.as_bytes())?;
    tasks::start(desk, task, passphrases).await
}

/// Replaces the unfinished order of a task by one for the present states of its codes, after a new review.
pub async fn draft_again(desk: &Arc<Desk>, form: &Form) -> Result<(), DeskError> {
    let mut task = Task::read(&desk.folder, form.text("task"))?;
    let new = task.order.clone().filter(|_| !task.is_done());
    let (new, list) = (
        new.ok_or_else(DeskError::unknown_step)?,
        task.list(&desk.folder),
    );
    let order = new.for_codes(&task.region, List::of(&list)?);
    let (passphrases, reviewed) = review(desk, form, &order, Some(("", &list))).await?;
    ending::abandon(desk, &mut task).await?;
    if task.is_done() {
        return Ok(());
    }
    for signed in [task.own_draft(&desk.folder), task.resume_file(&desk.folder)] {
        let _ = fs::remove_file(signed);
    }
    (task.draft, task.changed_lines, task.reviewed) = (String::new(), Vec::new(), reviewed);
    tasks::start(desk, task, passphrases).await
}

/// The passphrases that sign an order, once the clerk has confirmed its review. `list` has the name of its file. An
/// order without one is a correction, whose purpose is to ease its code.
async fn review(
    desk: &Desk,
    form: &Form,
    order: &Order,
    list: Option<(&str, &ListSource)>,
) -> Result<(Passphrases, Reviewed), DeskError> {
    let (msg, session, mut problems) =
        (desk.messages(), desk.session().await?, Problems::default());
    let effect = order.effect(&session, &mut problems).await?;
    if !problems.is_empty() {
        return Err(problems.into_failure(&order.codes.file).into());
    }
    let chosen: BTreeSet<&str> = form.all(CHOSEN).iter().map(String::as_str).collect();
    let takes_all = list.is_none() || chosen.contains(ALL);
    let (mut left_out, mut lines) = (BTreeSet::new(), BTreeSet::new());
    for Eased { listed, .. } in &effect.eased {
        if !takes_all && !chosen.contains(listed.line.to_string().as_str()) {
            left_out.insert(listed.code);
            lines.insert(listed.line);
        }
    }
    let (codes, root) = effect.changes_without(|code| left_out.contains(code));
    let body = v1::StatusOrder {
        count: u32::try_from(codes).unwrap_or(u32::MAX),
        changes_root: root.to_bytes(),
        lapses_at_ms: order
            .lapses_days
            .map_or(0, |days| tasks::after_days(form, days)),
        ..order.order.clone()
    };
    let authority = tasks::authority(desk, &session).await?;
    let mut proposal = Proposal::new(EntryKind::StatusOrder, canonical::encode(&body), &authority);
    proposal.visibility = order.visibility;
    let statuses = effect.statuses();
    let statuses = fact(
        "statuses",
        &statuses.en,
        &html! { strong { (statuses.told(msg.0)) } },
    );
    proposal.facts.push((msg.statuses_now(), statuses));
    if let Some((file, list)) = list {
        let named = people::named_without(msg, file, list.clone(), |line| lines.contains(&line));
        proposal.facts.push(named);
        proposal.choice = choice(msg, &body, list, &effect.eased, &chosen, lines.len());
    }
    let passphrases = confirmed(desk, &session, form, proposal).await?;
    if codes == 0 {
        return Err(DeskError::message(
            "名单上的人都没有选入，所以没有签名。请勾选要改变的人，或者返回。",
            "Everybody on the list is left out, so nothing was signed. Tick those whose status is to change, or go back.",
        ));
    }
    let reviewed = Reviewed {
        left_out: left_out.iter().map(hex::encode).collect(),
        root: root.to_string(),
    };
    Ok((passphrases, reviewed))
}

/// The people whose restriction the order would ease or shorten, each with a box. Empty if there is nobody.
fn choice(
    msg: Messages,
    order: &v1::StatusOrder,
    list: &ListSource,
    eased: &[Eased],
    chosen: &BTreeSet<&str>,
    left_out: usize,
) -> Markup {
    if eased.is_empty() {
        return html! {};
    }
    let lines = Vec::from_iter(eased.iter().take(MAX_OFFERED).map(|it| it.listed.line));
    let names = people::in_lines(msg, list.clone(), &lines);
    let (all, included) = (count(eased.len() as u64), (eased.len() - left_out) as u64);
    let status = |status: CodeStatus, lapses_at_ms: u64| {
        html! {
            strong { (terms::code_status(status).in_language(msg.0)) }
            @if lapses_at_ms > 0 { br; (msg.status_until()) " " (time(lapses_at_ms)) }
        }
    };
    let body = html! {
        p { strong { (fact("eased", eased.len(), &html! { (msg.order_eases(&all)) })) } }
        p {
            @if included > 0 { strong.red { (msg.eased_are_included(count(included))) } " " }
            (fact("left_out", left_out, &html! { @if left_out > 0 { (msg.eased_are_left_out(count(left_out as u64))) } }))
        }
        p { (msg.choose_eased()) }
        div.wide tabindex="0" { table {
            thead { tr { th { (msg.include_in_order()) } th { (msg.status_now()) } th { (msg.status_with_order()) } } }
            tbody { @for (one, name) in eased.iter().zip(&names) {
                @let line = one.listed.line.to_string();
                @let now = if one.is_at_once { one.easing.before } else { one.state.status() };
                tr {
                    td { label.box { input type="checkbox" name=(CHOSEN) value=(line) checked[chosen.contains(line.as_str())]; (name) } }
                    td { (status(now, one.state.lapses_at_ms)) }
                    td {
                        (status(order.status(), order.lapses_at_ms))
                        @if order.status() > now { br; strong.red { (msg.stricter_but_shorter()) } }
                    }
                }
            } }
        } }
        @if eased.len() > lines.len() { p { (msg.only_first_are_shown(count(lines.len() as u64))) } }
        @if eased.len() > 1 {
            label.box { input type="checkbox" name=(CHOSEN) value=(ALL) checked[chosen.contains(ALL)]; (msg.include_all(&all)) }
        }
    };
    notice("care", &body)
}
