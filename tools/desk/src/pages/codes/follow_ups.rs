//! The days that are left of an order which a stricter one has displaced, as a task.
//!
//! A follow-up belongs to the task whose review found it. It is due as soon as the ledger shows a milder status than
//! its own, also if that is earlier than expected. It ends when an order is drafted for it, or its days are over.

use std::collections::BTreeSet;
use std::sync::Arc;

use cairn_client::session::{Session, parse_hash};
use cairn_client::system;
use cairn_client::text::count;
use cairn_office::code::order::overlap::{RestOf, Term};
use cairn_office::code::states;
use cairn_office::terms;
use cairn_proto::v1::{self, CodeStatus};
use maud::{Markup, html};

use super::tasks::{FollowUp, NewStatus, Origin, Task};
use super::{ending, forms, orders, people, selection};
use crate::desk::Desk;
use crate::error::DeskError;
use crate::ui::form::Form;
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, fact, notice, untrusted};

/// So many codes are read at once to see whether a follow-up is due. The first ones are due first.
const AT_ONCE: usize = 1_000;

/// A follow-up that is not done.
pub struct Open<'a> {
    task: &'a Task,
    /// The follow-up.
    pub follow_up: &'a FollowUp,
    /// When it will be due. None: it is.
    pub due_ms: Option<u64>,
}

impl Open<'_> {
    /// What to do, in a few words.
    pub fn title(&self, msg: Messages) -> String {
        let people = count(self.follow_up.people.len() as u64);
        let status = terms::code_status(self.term().status()).in_language(msg.0);
        match self.follow_up.origin.of {
            RestOf::Both => msg.order_is_missing(status, people),
            RestOf::Earlier | RestOf::New => msg.order_remaining_days(status, people),
        }
    }

    fn term(&self) -> Term {
        let at_ms = self.due_ms.unwrap_or_else(system::now_ms);
        self.follow_up.term.left_at(at_ms)
    }

    /// The order whose days it has, for the values of its form. The earlier one may be another authority's.
    async fn before(&self, session: &Session) -> Result<v1::StatusOrder, DeskError> {
        let own = self
            .task
            .order
            .clone()
            .unwrap_or_default()
            .body(&self.task.region);
        let Ok(id) = parse_hash(&self.follow_up.origin.earlier) else {
            return Ok(own);
        };
        let earlier = states::order(session, &id).await?.0.and_then(|it| it.order);
        Ok(v1::StatusOrder {
            operator: own.operator.clone(),
            ..earlier.unwrap_or(own)
        })
    }
}

/// The follow-ups of these tasks that are not done.
pub async fn open<'a>(session: &Session, tasks: &'a [Task]) -> Result<Vec<Open<'a>>, DeskError> {
    let drafted = BTreeSet::from_iter(tasks.iter().filter_map(|it| Some(&it.origin()?.id)));
    let mut all = Vec::new();
    for task in tasks {
        for follow_up in &task.reviewed.follow_ups {
            let (Origin { id, of, .. }, now_ms) = (&follow_up.origin, system::now_ms());
            // Those who are not restricted enough do not wait for the approval of the others' order.
            let has_begun = task.is_done() || *of == RestOf::Both;
            if !has_begun || drafted.contains(id) || task.dropped.contains(id) {
                continue;
            }
            if let Some(due_ms) = due(session, follow_up, now_ms).await? {
                let due_ms = Some(due_ms).filter(|it| *it > now_ms);
                all.push(Open {
                    task,
                    follow_up,
                    due_ms,
                });
            }
        }
    }
    Ok(all)
}

/// When the first of its codes is milder than it would order. None if that is never so from now on.
async fn due(
    session: &Session,
    follow_up: &FollowUp,
    now_ms: u64,
) -> Result<Option<u64>, DeskError> {
    let term = follow_up.term.left_at(now_ms);
    if term.status() == CodeStatus::Green && term.lapses_at_ms == 0 {
        return Ok(None);
    }
    for people in follow_up.people.chunks(AT_ONCE) {
        let codes = people.iter().filter_map(|(_, code)| parse_hash(code).ok());
        let states = states::proven(session, &Vec::from_iter(codes.map(|it| it.0)), 0).await?;
        let states = states.iter().flatten();
        let first = states
            .filter_map(|it| term.exceeds(Term::of_code(it), now_ms))
            .min();
        if first.is_some() {
            return Ok(first);
        }
    }
    Ok(None)
}

/// The follow-ups, with a form for each one that is due.
pub async fn section(
    desk: &Desk,
    session: &Session,
    mandates: &[v1::Mandate],
) -> Result<Markup, DeskError> {
    let (msg, tasks) = (desk.messages(), ending::tasks(desk, session).await?);
    Ok(html! {
        @for open in open(session, &tasks).await? {
            @let FollowUp { origin, people, names, .. } = open.follow_up;
            @let id = html! { input type="hidden" name="follow-up" value=(origin.id); };
            @let mandate = mandates.iter().find(|it| it.region == open.task.region);
            section.next id={ "follow-up-" (origin.id) } {
                h2 { (fact("follow_up", if open.due_ms.is_some() { "coming" } else { "due" }, &html! { (open.title(msg)) })) }
                p { (people::listed(msg, names, people.len())) }
                p { (untrusted(&open.task.region)) " · " (selection::term(msg, open.term())) }
                p { @match origin.of {
                    RestOf::Both => (msg.why_longer_order()),
                    RestOf::Earlier => (msg.why_rest_of_earlier()),
                    RestOf::New => (msg.why_rest_of_new()),
                } }
                @if let Some(due_ms) = open.due_ms { p { (msg.follow_up_is_due_at()) " " strong { (widgets::appointment(due_ms)) } } }
                @match mandate.filter(|it| allows(it, &open)) {
                    None => (notice("care", &html! { p { (msg.follow_up_needs_mandate()) } })),
                    Some(_) if open.due_ms.is_some() => {}
                    Some(mandate) => (widgets::form("/codes/follow-up", &html! {
                        (id) (forms::grounds(msg, mandate, &open.before(session).await?, &html! {}))
                    })),
                }
                details {
                    summary { (msg.remove_task()) }
                    (widgets::form("/codes/drop-follow-up", &html! {
                        (id) p { (msg.dropping_follow_up()) } button.second { (msg.remove_task()) }
                    }))
                }
            }
        }
    })
}

/// Whether the mandate has the follow-up's status, for so long. The rules decide when it is signed.
fn allows(mandate: &v1::Mandate, open: &Open<'_>) -> bool {
    let (term, from_ms) = (open.term(), open.due_ms.unwrap_or_else(system::now_ms));
    let length_ms = term.lapses_at_ms.checked_sub(from_ms);
    mandate.statuses().any(|it| it == term.status())
        && (mandate.max_duration_ms == 0
            || length_ms.is_some_and(|it| it <= mandate.max_duration_ms))
}

/// Drafts the order of the follow-up that a form names.
pub async fn give(desk: &Arc<Desk>, form: &Form) -> Result<(), DeskError> {
    let session = desk.session().await?;
    let tasks = ending::tasks(desk, &session).await?;
    let mut all = open(&session, &tasks).await?.into_iter();
    let Some(open) =
        all.find(|it| it.follow_up.origin.id == form.text("follow-up") && it.due_ms.is_none())
    else {
        let [zh, en] = [Messages::CHINESE, Messages::ENGLISH].map(Messages::follow_up_is_not_due);
        return Err(DeskError::message(zh, en));
    };
    let new = NewStatus::following(
        &desk.folder,
        form,
        open.follow_up,
        &open.before(&session).await?,
    )?;
    orders::follow(desk, form, open.task, new).await
}

/// Drops the follow-up that a form names.
pub fn give_up(desk: &Desk, form: &Form) -> Result<(), DeskError> {
    let id = form.text("follow-up");
    for mut task in Task::all(&desk.folder) {
        if task.reviewed.follow_ups.iter().any(|it| it.origin.id == id) {
            desk.jobs.ensure_idle(&task.job_key())?;
            task.dropped.insert(id.to_owned());
            task.write(&desk.folder)?;
        }
    }
    Ok(())
}
