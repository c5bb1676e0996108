//! The review of an order, and the task that follows it.
//!
//! The task keeps the states that the review has shown, and no order is signed for others.

use std::collections::BTreeSet;
use std::fs;
use std::sync::Arc;

use cairn_client::session::Session;
use cairn_client::system;
use cairn_ledger::encoding::canonical;
use cairn_lists::problems::Problems;
use cairn_lists::table::ListSource;
use cairn_office::code::codes_file::List;
use cairn_office::code::order::overlap::{RestOf, Term};
use cairn_office::code::order::present_ms;
use cairn_proto::v1::{self, CodeStatus, EntryKind};
use maud::html;

use super::answers;
use super::selection::{Circumstances, Selection};
use super::{forms, lists, people};
use crate::cases::{Case, Code};
use crate::desk::Desk;
use crate::error::DeskError;
use crate::pages::refusal;
use crate::pages::review::{Proposal, confirmed};
use crate::store::keys::Passphrases;
use crate::ui::checks::CHOSEN;
use crate::ui::form::Form;
use crate::ui::messages::Messages;
use crate::ui::widgets::fact;
use crate::workflows::codes::ending;
use crate::workflows::codes::tasks::{self, FollowUp, NewStatus, Origin, Reviewed, Task};
use crate::workflows::codes::watch::Work;

/// How far the latest certificate may be behind a correct clock. A follow-up is due as soon as a status lapses, and
/// must not leave its people out because no certificate shows that time yet.
const CERTIFICATE_LAG_MS: u64 = 30_000;

/// What an order is reviewed for.
struct Subject<'a> {
    region: &'a str,
    new: &'a NewStatus,
    /// The list with the names, and its codes.
    list: ListSource,
    codes: List,
    /// The file that the clerk has just chosen.
    chosen: Option<&'a lists::Chosen<'a>>,
    /// Whether it is a correction of the codes' present order, whose purpose is to ease them.
    may_ease: bool,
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
    forms::check_duration(desk, form).await?;
    forms::check_texts(form)?;
    let chosen = lists::Chosen::of(desk, form).await?;
    let new = answers::new_status(&desk.folder, form)?;
    // A restriction also holds for those who get their code later.
    if new.status == i32::from(CodeStatus::Green) {
        chosen.expect_codes()?;
    }
    let subject = Subject {
        region: form.text("region"),
        new: &new,
        list: chosen.file.as_decided(),
        codes: chosen.matched.list.clone(),
        chosen: Some(&chosen),
        may_ease: false,
    };
    let confirmed = review(desk, form, subject).await?;
    let mut task = chosen.task(&desk.folder)?;
    task.order = Some(new);
    confirmed.start(desk, task).await
}

/// Gives an order for people whom the desk has found itself: a follow-up, or a correction.
pub async fn for_cases(
    desk: &Arc<Desk>,
    form: &Form,
    region: &str,
    new: NewStatus,
    people: &[&Case],
) -> Result<(), DeskError> {
    forms::check_texts(form)?;
    let file = lists::of_people(&desk.folder, &people::of_cases(people))?;
    let subject = Subject {
        region,
        new: &new,
        list: file.as_decided(),
        codes: List::read(&file.as_decided())?,
        chosen: None,
        may_ease: !new.corrects.is_empty(),
    };
    let confirmed = review(desk, form, subject).await?;
    let mut task = answers::new_task(&desk.folder, form, Some(&file))?;
    (task.order, task.region) = (Some(new), region.to_owned());
    confirmed.start(desk, task).await
}

/// Replaces the unfinished order of a task by one for the present states of its codes, after a new review.
pub async fn draft_again(desk: &Arc<Desk>, form: &Form) -> Result<(), DeskError> {
    let mut task = Task::read(&desk.folder, form.text("task"))?;
    let new = task.order.clone().filter(|_| !task.is_done());
    if task.is_correction() {
        // It is then due again, with the status that holds by now.
        return ending::give_up(desk, task).await;
    }
    let subject = Subject {
        region: &task.region,
        new: &new.ok_or_else(DeskError::unknown_step)?,
        list: task.list(&desk.folder),
        codes: task.listed(&desk.folder)?,
        chosen: None,
        may_ease: false,
    };
    let confirmed = review(desk, form, subject).await?;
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
async fn review(desk: &Desk, form: &Form, subject: Subject<'_>) -> Result<Confirmed, DeskError> {
    let Subject {
        region, new, list, ..
    } = &subject;
    let (msg, session, mut problems) =
        (desk.messages(), desk.session().await?, Problems::default());
    let order = new.for_codes(region, subject.codes.clone());
    let authority = tasks::authority(desk, &session).await?;
    let mandate = forms::in_force(&session, &authority.id, region).await?;
    let mut now_ms = present_ms(&session).await;
    if new.is_restoring() {
        now_ms = system::now_ms().min(now_ms + CERTIFICATE_LAG_MS);
    }
    let effect = order
        .effect(&session, mandate.as_ref(), now_ms, &mut problems)
        .await?;
    if !problems.is_empty() {
        let path = &order.codes.file;
        let name = subject
            .chosen
            .map_or_else(|| msg.people_list(), |chosen| chosen.file.name.clone());
        return Err(refusal::of_list(
            lists::FIELD.name(),
            path,
            &name,
            problems.into_failure(path),
        ));
    }
    let mut body = order.order.clone();
    if let Some(days) = order.lapses_days {
        body.lapses_at_ms = answers::after_days(form, days);
    }
    let work = Work::without_cases(desk, &session).await?;
    let circumstances = Circumstances {
        relieved: relieved(desk, &session, &work, new, &order.codes).await?,
        chosen: form.all(CHOSEN),
    };
    let selection = match subject.may_ease {
        true => Selection::default(),
        false => Selection::of(&order.codes, &effect, &circumstances),
    };
    let left_out = selection.left_out();
    let (count, root) = effect.changes_without(|code| left_out.contains(code));
    let body = v1::StatusOrder {
        count: u32::try_from(count).unwrap_or(u32::MAX),
        changes_root: root.to_bytes(),
        ..body
    };
    let mut proposal = Proposal::new(EntryKind::StatusOrder, canonical::encode(&body), &authority);
    proposal.visibility = order.visibility;
    let statuses = effect.statuses();
    let told = html! { strong { (statuses.in_language(msg.0)) } };
    let included = order
        .codes
        .codes
        .iter()
        .filter(|it| !left_out.contains(&it.code));
    let file = subject.chosen.map_or("", |it| &it.file.name);
    proposal.facts = vec![
        (msg.statuses_now(), fact("statuses", &statuses.en, &told)),
        people::named(
            msg,
            file,
            list,
            included.map(|it| it.line),
            subject
                .chosen
                .map_or(&[], |chosen| &chosen.matched.misnamed),
        ),
    ];
    if order.codes.codes.is_empty() {
        proposal.facts.clear();
    }
    let decided = subject.chosen.map(|chosen| chosen.decided(msg));
    proposal.facts.extend(decided.into_iter().flatten());
    let term = Term::of_order(&body);
    let has_unknown = subject
        .chosen
        .is_some_and(|chosen| !chosen.matched.unknown.is_empty());
    let holds_later = has_unknown && !term.is_over(0);
    proposal.choice = html! {
        @if let Some(chosen) = subject.chosen { (chosen.unknown(msg)) }
        @if holds_later { p { (msg.order_holds_for_later_codes()) } }
        (selection.choice(msg, &body, list))
    };
    let mut reviewed = selection.reviewed(&body, list);
    reviewed.root = root.to_string();
    if new.is_restoring() {
        // Its days are those of an order that holds anyway.
        reviewed.follow_ups.clear();
    }
    if holds_later && count == 0 && reviewed.follow_ups.is_empty() {
        // Nothing goes to the ledger, so only the task can keep the order.
        reviewed.follow_ups.push(FollowUp {
            origin: Origin::new(RestOf::New),
            term,
            people: Vec::new(),
            since_ms: None,
        });
    }
    let passphrases = confirmed(desk, &session, form, proposal).await?;
    if count == 0 && reviewed.follow_ups.is_empty() && !new.is_restoring() {
        return Err(DeskError::message(
            "名单上的人都没有选入，所以没有签名。请勾选要改变的人，或者返回。",
            "Everybody on the list is left out, so nothing was signed. Tick those whose status is to change, or go back.",
        ));
    }
    // The order replaces these states, and nothing else remembers them.
    work.past(desk)
        .observe(&session, &effect.ordered_before)
        .await?;
    Ok(Confirmed {
        passphrases: (count > 0).then_some(passphrases),
        reviewed,
    })
}

/// The codes of a follow-up for which its status no longer holds.
async fn relieved(
    desk: &Desk,
    session: &Session,
    work: &Work,
    new: &NewStatus,
    list: &List,
) -> Result<BTreeSet<Code>, DeskError> {
    if !new.is_restoring() {
        return Ok(BTreeSet::new());
    }
    let codes = Vec::from_iter(list.codes.iter().map(|it| it.code));
    let is_relieved = |case: &&Case| {
        let strictest = case.holding.strictest(system::now_ms());
        strictest.is_none_or(|it| i32::from(it.term.status()) < new.status)
    };
    let cases = work.present(desk, session, &codes).await?;
    Ok(cases.iter().filter(is_relieved).map(|it| it.code).collect())
}
