//! The review of an order, and the task that follows it.
//!
//! The task keeps the states that the review has shown, and no order is signed for others.

use std::collections::BTreeMap;
use std::fs;
use std::sync::Arc;

use cairn_ledger::canonical;
use cairn_ledger::hash::Hash;
use cairn_office::code::appeal::Filed;
use cairn_office::code::codes_file::List;
use cairn_office::code::edition;
use cairn_office::problems::Problems;
use cairn_office::table::ListSource;
use cairn_proto::v1::{self, EntryKind};
use maud::html;

use super::selection::{Circumstances, Selection};
use super::tasks::{self, LIST, NewStatus, Reviewed, Task};
use super::{ending, forms, people, relief};
use crate::desk::Desk;
use crate::error::DeskError;
use crate::pages::review::{Proposal, confirmed};
use crate::store::folder;
use crate::store::keys::Passphrases;
use crate::ui::checks::CHOSEN;
use crate::ui::form::{Form, ListField};
use crate::ui::messages::Messages;
use crate::ui::widgets::fact;

/// The codes that an order is reviewed for.
enum Codes<'a> {
    /// The list in the file with this name.
    Listed(&'a str, &'a ListSource),
    /// The code of a correction, whose purpose is to ease it.
    Corrected(Hash),
}

/// An order whose review the clerk has confirmed.
struct Confirmed {
    /// None if nobody is included, so that only its follow-ups are left.
    passphrases: Option<Passphrases>,
    reviewed: Reviewed,
}

impl Confirmed {
    async fn start(self, desk: &Arc<Desk>, mut task: Task) -> Result<(), DeskError> {
        task.reviewed = self.reviewed;
        let Some(passphrases) = self.passphrases else {
            let [zh, en] = [Messages::CHINESE, Messages::ENGLISH].map(Messages::nobody_is_included);
            task.done = (zh, en);
            return Ok(task.write(&desk.folder)?);
        };
        tasks::start(desk, task, passphrases).await
    }
}

/// Gives the order that a form describes.
pub async fn give(desk: &Arc<Desk>, form: &Form) -> Result<(), DeskError> {
    let codes = form.list(ListField::Codes).ok_or_else(DeskError::no_file)?;
    let (list, new) = (codes.as_decided(), NewStatus::of(&desk.folder, form)?);
    let listed = Codes::Listed(&codes.name, &list);
    let confirmed = review(desk, form, form.text("region"), &new, listed).await?;
    let mut task = Task::new(&desk.folder, form, Some(codes))?;
    task.order = Some(new);
    confirmed.start(desk, task).await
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
    let confirmed = review(
        desk,
        form,
        form.text("region"),
        &new,
        Codes::Corrected(*code),
    )
    .await?;
    let mut task = Task::new(&desk.folder, form, None)?;
    (task.order, task.has_list) = (Some(new), true);
    let list = format!("code\n{code}\n");
    folder::write(&task.dir(&desk.folder).join(LIST), list.as_bytes())?;
    confirmed.start(desk, task).await
}

/// Gives the order of a follow-up of `task`.
pub async fn follow(
    desk: &Arc<Desk>,
    form: &Form,
    task: &Task,
    new: NewStatus,
) -> Result<(), DeskError> {
    let list = task.list(&desk.folder);
    let confirmed = review(desk, form, &task.region, &new, Codes::Listed("", &list)).await?;
    let mut next = task.with_same_list(&desk.folder)?;
    next.order = Some(new);
    confirmed.start(desk, next).await
}

/// Replaces the unfinished order of a task by one for the present states of its codes, after a new review.
pub async fn draft_again(desk: &Arc<Desk>, form: &Form) -> Result<(), DeskError> {
    let mut task = Task::read(&desk.folder, form.text("task"))?;
    let new = task.order.clone().filter(|_| !task.is_done());
    let (new, list) = (
        new.ok_or_else(DeskError::unknown_step)?,
        task.list(&desk.folder),
    );
    let confirmed = review(desk, form, &task.region, &new, Codes::Listed("", &list)).await?;
    ending::abandon(desk, &mut task).await?;
    if task.is_done() {
        return Ok(());
    }
    for signed in [task.own_draft(&desk.folder), task.resume_file(&desk.folder)] {
        let _ = fs::remove_file(signed);
    }
    (task.draft, task.changed_lines) = (String::new(), Vec::new());
    confirmed.start(desk, task).await
}

/// Shows the review of an order, until the clerk has confirmed it.
async fn review(
    desk: &Desk,
    form: &Form,
    region: &str,
    new: &NewStatus,
    codes: Codes<'_>,
) -> Result<Confirmed, DeskError> {
    let (msg, session, mut problems) =
        (desk.messages(), desk.session().await?, Problems::default());
    let order = match codes {
        Codes::Listed(_, list) => new.for_codes(region, List::of(list)?),
        Codes::Corrected(code) => new.for_codes(region, List::given(&[code])),
    };
    let effect = order.effect(&session, &mut problems).await?;
    if !problems.is_empty() {
        return Err(problems.into_failure(&order.codes.file).into());
    }
    let mut body = order.order.clone();
    if let Some(days) = order.lapses_days {
        body.lapses_at_ms = tasks::after_days(form, days);
    }
    let authority = tasks::authority(desk, &session).await?;
    let selection = match codes {
        Codes::Corrected(_) => Selection::default(),
        Codes::Listed(..) => {
            let mandate = forms::in_force(&session, &authority.id, region).await?;
            let circumstances = Circumstances {
                mandate: mandate.as_ref(),
                edition: edition(&session).await?,
                relieved: match &new.origin {
                    Some(origin) => relief::relieved(desk, &session, origin, &order.codes).await?,
                    None => BTreeMap::new(),
                },
                chosen: form.all(CHOSEN),
            };
            Selection::of(&body, &order.codes, &effect, &circumstances)
        }
    };
    let left_out = selection.left_out();
    let (count, root) = effect.changes_without(|code| left_out.contains_key(code));
    let body = v1::StatusOrder {
        count: u32::try_from(count).unwrap_or(u32::MAX),
        changes_root: root.to_bytes(),
        ..body
    };
    let mut proposal = Proposal::new(EntryKind::StatusOrder, canonical::encode(&body), &authority);
    proposal.visibility = order.visibility;
    let statuses = effect.statuses();
    let statuses = fact(
        "statuses",
        &statuses.en,
        &html! { strong { (statuses.told(msg.0)) } },
    );
    proposal.facts.push((msg.statuses_now(), statuses));
    let mut reviewed = Reviewed::default();
    if let Codes::Listed(file, list) = codes {
        let included = order
            .codes
            .codes
            .iter()
            .filter(|it| !left_out.contains_key(&it.code));
        let lines = Vec::from_iter(included.map(|it| it.line).take(people::MAX_NAMED + 1));
        let named = people::named_among(msg, file, list.clone(), |line| lines.contains(&line));
        proposal.facts.push(named);
        // The list of a task has passed its check before.
        if !file.is_empty() {
            proposal
                .facts
                .extend(people::confirmed(msg, list, List::headed));
        }
        proposal.choice = selection.choice(msg, &body, list);
        reviewed = selection.reviewed(list, new.origin.as_ref());
    }
    reviewed.root = root.to_string();
    let passphrases = confirmed(desk, &session, form, proposal).await?;
    if count == 0 && reviewed.follow_ups.is_empty() && new.origin.is_none() {
        return Err(DeskError::message(
            "名单上的人都没有选入，所以没有签名。请勾选要改变的人，或者返回。",
            "Everybody on the list is left out, so nothing was signed. Tick those whose status is to change, or go back.",
        ));
    }
    Ok(Confirmed {
        passphrases: (count > 0).then_some(passphrases),
        reviewed,
    })
}
