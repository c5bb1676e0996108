//! The tasks for people whose codes are, or will be, milder than an order that holds for them.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use cairn_audit::code::states;
use cairn_client::session::Session;
use cairn_client::text::count;
use cairn_client::{system, terms};
use cairn_ledger::hash::{self, Hash};
use cairn_office::code::edition;
use cairn_office::code::order::overlap::{Overlap, Term};
use cairn_proto::v1::{self, CodeStatus};
use maud::{Markup, html};

use super::answers;
use super::{Urgency, forms, orders, people};
use crate::cases::Case;
use crate::desk::Desk;
use crate::error::DeskError;
use crate::ui::form::Form;
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, fact, notice, time, untrusted};
use crate::workflows::codes::tasks::{self};
use crate::workflows::codes::watch::Work;

/// People who need the same order at the same time.
pub struct FollowUp<'a> {
    /// Its id in forms and addresses.
    pub id: String,
    /// The people.
    pub people: Vec<&'a Case>,
    /// When it will be due. None: it is.
    pub due_ms: Option<u64>,
    /// The order that holds, and what will be left of it then.
    order: Hash,
    term: Term,
    is_certain: bool,
    /// What their codes have now.
    shown: Term,
}

/// An order that the page offers.
struct Offer {
    term: Term,
    /// The values of its form.
    grounds: v1::StatusOrder,
}

/// All that are not drafted yet, the earliest first.
pub fn all<'a>(desk: &Desk, work: &'a Work) -> Vec<FollowUp<'a>> {
    let drafted = work
        .tasks
        .iter()
        .filter(|it| it.is_restoring() && !it.is_done());
    let drafted = drafted.filter_map(|it| it.to_order(&desk.folder).ok().flatten());
    let drafted = BTreeSet::from_iter(drafted.flat_map(|it| it.codes.codes).map(|it| it.code));
    let (mut all, now_ms) = (BTreeMap::new(), system::now_ms());
    for case in work.cases.iter().filter(|it| !drafted.contains(&it.code)) {
        let shown = Term::of_code(&case.state).left_at(now_ms);
        let Some((due_ms, holds)) = case.holding.shortfall(shown, now_ms) else {
            continue;
        };
        // The correction of a code that is too strict also gives it the remaining days.
        let order = Hash::from_slice(&case.state.order_id).unwrap_or_default();
        if due_ms > now_ms && !case.holding.has(order) {
            continue;
        }
        let key = format!("{:?}", (&case.state.region, holds, shown));
        let id = hash::plain(key.as_bytes()).to_string()[..16].to_owned();
        let follow_up = all.entry((due_ms, id.clone())).or_insert(FollowUp {
            id,
            people: Vec::new(),
            due_ms: (due_ms > now_ms).then_some(due_ms),
            order: holds.order,
            term: holds.term,
            is_certain: holds.is_certain,
            shown,
        });
        follow_up.people.push(case);
    }
    all.into_values().collect()
}

impl FollowUp<'_> {
    /// What to do, in a few words.
    pub fn title(&self, msg: Messages) -> String {
        let status = terms::code_status(self.term.status()).in_language(msg.0);
        msg.order_remaining_days(status, count(self.people.len() as u64))
    }

    fn state(&self) -> &v1::CodeState {
        &self.people[0].state
    }

    /// The remaining days if they are due. Until then, the present status until their end, so that there is no gap.
    /// None if the mandate does not allow that. The rules decide when it is signed.
    async fn offer(
        &self,
        session: &Session,
        work: &Work,
        mandate: &v1::Mandate,
    ) -> Result<Option<Offer>, DeskError> {
        let (term, order) = match (self.due_ms, self.term.free_from_ms()) {
            (None, _) => {
                let (order, now_ms) = (
                    self.term.applied_to(v1::StatusOrder::default()),
                    system::now_ms(),
                );
                let overlap = Overlap::of(
                    &order,
                    self.state(),
                    Some(mandate),
                    now_ms,
                    edition(session).await?,
                );
                let longer = overlap.filter(|it| !it.is_allowed).and_then(|it| it.rest());
                (longer.map_or(self.term, |it| it.term), self.order)
            }
            (Some(_), Some(end_ms))
                if self.is_certain && self.shown.status() > CodeStatus::Green =>
            {
                let order = Hash::from_slice(&self.state().order_id).unwrap_or_default();
                (Term::new(self.shown.status(), end_ms), order)
            }
            (Some(_), _) => return Ok(None),
        };
        if !forms::allows(mandate, term) {
            return Ok(None);
        }
        let grounds = grounds(session, work, order).await?;
        Ok(Some(Offer { term, grounds }))
    }
}

/// An order that holds, for the values of a form. It may be another authority's, or have left all of its people out.
pub async fn grounds(
    session: &Session,
    work: &Work,
    order: Hash,
) -> Result<v1::StatusOrder, DeskError> {
    let own = |task: &tasks::Task| Some(task.order.as_ref()?.body(&task.region));
    let has_it = |task: &&tasks::Task| {
        task.reviewed
            .follow_ups
            .iter()
            .any(|it| it.origin.order() == order)
    };
    let recorded = states::order(session, &order)
        .await?
        .0
        .and_then(|it| it.order);
    let found = recorded.or_else(|| work.tasks.iter().filter(has_it).find_map(own));
    Ok(v1::StatusOrder {
        operator: work.tasks.iter().find_map(own).unwrap_or_default().operator,
        corrects: Default::default(),
        ..found.unwrap_or_default()
    })
}

/// The follow-ups of this urgency, with their forms.
pub async fn section(
    desk: &Desk,
    session: &Session,
    (work, mandates): (&Work, &[v1::Mandate]),
    urgency: Urgency,
) -> Result<Markup, DeskError> {
    let (msg, mut all) = (desk.messages(), all(desk, work));
    all.retain(|it| Urgency::of(it.due_ms) == urgency);
    let mut parts = Vec::new();
    for follow_up in &all {
        let mandate = mandates
            .iter()
            .find(|it| it.region == follow_up.state().region);
        let offer = match mandate {
            Some(mandate) => follow_up.offer(session, work, mandate).await?,
            None => None,
        };
        parts.push(part(msg, follow_up, mandate.zip(offer)));
    }
    Ok(html! { @for part in &parts { (part) } })
}

fn part(msg: Messages, follow_up: &FollowUp<'_>, offer: Option<(&v1::Mandate, Offer)>) -> Markup {
    let (region, due_ms) = (&follow_up.state().region, follow_up.due_ms);
    let id = html! { input type="hidden" name="follow-up" value=(follow_up.id); };
    let form = |step: &str, mandate, offer: &Offer| {
        let fields = forms::grounds(msg, mandate, &offer.grounds, &html! {});
        widgets::form(&format!("/codes/{step}"), &html! { (id) (fields) })
    };
    let named = people::of_cases(&follow_up.people);
    let care = |text: String| notice("care", &html! { p { (text) } });
    html! {
        section.next id={ "follow-up-" (follow_up.id) } {
            h2 { (fact("follow_up", if due_ms.is_some() { "coming" } else { "due" }, &html! { (follow_up.title(msg)) })) }
            (people::all_named(msg, &named))
            p { (untrusted(region)) " · " (people::term(msg, follow_up.term)) }
            @if !follow_up.is_certain { (fact("uncertain", "", &care(msg.may_have_been_released()))) }
            @match (due_ms, &offer) {
                (None, None) => (care(msg.follow_up_needs_mandate())),
                (None, Some((mandate, offer))) => {
                    p { (msg.why_remaining_days()) }
                    @if offer.term != follow_up.term { p { (msg.why_longer_order()) " " (people::term(msg, offer.term)) } }
                    (form("follow-up", mandate, offer))
                }
                (Some(due_ms), offer) => {
                    p { (msg.follow_up_is_due_at()) " " strong { (widgets::appointment(due_ms)) } }
                    p { (msg.gap_before_follow_up()) }
                    @if let Some((mandate, offer)) = offer {
                        @let [kept, instead] = [offer.term, follow_up.term].map(|it| terms::code_status(it.status()).in_language(msg.0));
                        details {
                            summary { (msg.avoid_gap(kept)) }
                            (notice("care", &html! { p {
                                strong { (fact("price", offer.term.lapses_at_ms - due_ms, &html! { (msg.price_of_no_gap(kept, instead)) })) }
                                " " (time(due_ms)) " – " (time(offer.term.lapses_at_ms))
                            } }))
                            (form("extend", mandate, offer))
                        }
                    }
                }
            }
            details {
                summary { (msg.remove_task()) }
                (widgets::form("/codes/drop-follow-up", &html! {
                    (id) (people::named_field(&named)) p { (msg.dropping_follow_up()) } button.second { (msg.remove_task()) }
                }))
            }
        }
    }
}

/// Drafts the order that the page offers for a follow-up of this urgency.
pub async fn give(desk: &Arc<Desk>, form: &Form, urgency: Urgency) -> Result<(), DeskError> {
    let session = desk.session().await?;
    let work = Work::read(desk, &session).await?;
    let follow_up = named(desk, &work, form)?;
    if Urgency::of(follow_up.due_ms) != urgency {
        return Err(work.not_due());
    }
    let (region, authority) = (
        &follow_up.state().region,
        tasks::authority(desk, &session).await?,
    );
    let mandate = forms::in_force(&session, &authority.id, region).await?;
    let offer = follow_up
        .offer(&session, &work, &mandate.unwrap_or_default())
        .await?;
    let offer = offer.ok_or_else(|| work.not_due())?;
    let new = answers::restored_status(&desk.folder, form, offer.term, &offer.grounds)?;
    orders::for_cases(desk, form, region, new, &follow_up.people).await
}

/// Drops the follow-up that a form names.
pub async fn give_up(desk: &Desk, form: &Form) -> Result<(), DeskError> {
    let work = Work::read(desk, &*desk.session().await?).await?;
    let follow_up = named(desk, &work, form)?;
    if !people::are_named(form, &people::of_cases(&follow_up.people)) {
        return Err(DeskError::Message(Messages::both(
            Messages::task_has_other_people,
        )));
    }
    let codes = Vec::from_iter(follow_up.people.iter().map(|it| it.code));
    work.past(desk).drop_order(follow_up.order, &codes)?;
    let mut memory = desk.cases.lock();
    (memory.found, memory.drops) = (None, memory.drops + 1);
    Ok(())
}

fn named<'a>(desk: &Desk, work: &'a Work, form: &Form) -> Result<FollowUp<'a>, DeskError> {
    let mut all = all(desk, work).into_iter();
    let found = all.find(|it| it.id == form.text("follow-up"));
    found.ok_or_else(|| work.not_due())
}
