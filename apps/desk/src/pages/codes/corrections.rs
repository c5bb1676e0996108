//! What an authority has to do after an appeal was granted: a decision changes no code, so it orders
//! the correction.
//!
//! The task lasts until the ledger proves that the contested order no longer restricts the code. The correction gives
//! the code the status of the other orders that hold.

use std::sync::Arc;

use cairn_client::session::Session;
use cairn_client::system;
use cairn_ledger::hash::Hash;
use cairn_office::code::appeal::{self, Filed};
use cairn_office::code::order::holding::Restriction;
use cairn_office::code::order::overlap::Term;
use cairn_proto::v1::{self, CodeStatus};
use maud::{Markup, html};

use super::answers;
use super::{appeals, follow_ups, forms, orders, people};
use crate::cases::Case;
use crate::desk::Desk;
use crate::error::DeskError;
use crate::pages::refusal;
use crate::store::folder::Folder;
use crate::store::keys::Author;
use crate::ui::form::Form;
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, fact, notice};
use crate::workflows::codes::appellants;
use crate::workflows::codes::tasks::{self};
use crate::workflows::codes::watch::{Work, contested, has_lapsed, uncorrected};

/// The corrections that this authority has to order, each with its person if that is known.
pub fn due<'a>(
    folder: &Folder,
    work: &'a Work,
    authority: &Author,
) -> Vec<(&'a Filed, Option<&'a Case>)> {
    let due = |appeal: &'a Filed| {
        let is_ours = appeal.order.authority == authority.id;
        let Some(code) = appellants::known(folder, &appeal.id) else {
            return (is_ours && needs_order(appeal) && !has_lapsed(appeal))
                .then_some((appeal, None));
        };
        let case = work.case(&code.0).filter(|it| is_restricted(appeal, it))?;
        // This desk may have continued another authority's order.
        let shown = Hash::from_slice(&case.state.order_id);
        let has_continued = work.tasks.iter().any(|it| it.order_id() == shown);
        (is_ours && needs_order(appeal) || has_continued).then_some((appeal, Some(case)))
    };
    uncorrected(work).filter_map(due).collect()
}

/// The corrections that are due, each with its form.
pub async fn section(
    desk: &Desk,
    session: &Session,
    (work, mandates): (&Work, &[v1::Mandate]),
    authority: &Author,
) -> Result<Markup, DeskError> {
    let msg = desk.messages();
    Ok(html! {
        @for (appeal, case) in due(&desk.folder, work, authority) {
            @let order = appeal.order.order.clone().unwrap_or_default();
            @let id = html! { input type="hidden" name="appeal" value=(appeal.id); };
            @let correct = |fields: Markup| widgets::form("/codes/correct", &html! { (id) (fields) });
            @let preset = |order| v1::StatusOrder {
                status: CodeStatus::Green.into(),
                legal_basis: msg.basis_of_correction(appeal.state.leaf_index),
                corrects: appeal.order_id.clone(),
                ..order
            };
            section.next id={ "correct-" (appeal.id) } {
                h2 { (msg.correct_after_appeal(appeal.state.leaf_index)) }
                @if let Some(case) = case { (people::all_named(msg, &people::of_cases(&[case]))) }
                (appeals::described(desk, session, appeal).await?)
                @match (mandates.iter().find(|it| it.region == order.region), case) {
                    (None, _) => (notice("care", &html! { p { (msg.no_mandate()) } })),
                    (Some(_), None) => {
                        (widgets::job(msg, &format!("search-{}", appeal.id), appellants::job(desk, appeal).as_deref()))
                        (widgets::form("/codes/identify", &html! {
                            p { (msg.correction_needs_pass()) }
                            (id) (appeals::pass_field(msg)) button { (msg.resume_task()) }
                        }))
                    }
                    (Some(mandate), Some(case)) => @match other_order(case, mandate) {
                        None => (correct(forms::order_fields(msg, mandate, &preset(follow_ups::grounds(session, work, contested(appeal)).await?)))),
                        Some(other) => {
                            (notice("care", &html! {
                                p { (fact("still_holds", other.term.status().as_str_name(), &html! { (msg.other_order_holds()) })) " " (people::term(msg, other.term)) }
                                @if !other.is_certain { p { (msg.may_have_been_released()) } }
                            }))
                            (correct(forms::grounds(msg, mandate, &preset(follow_ups::grounds(session, work, other.order).await?), &html! {})))
                        }
                    },
                }
            }
        }
    })
}

/// The order that the appeal has not ended, if this mandate can give its status. Otherwise that becomes a follow-up.
fn other_order(case: &Case, mandate: &v1::Mandate) -> Option<Restriction> {
    let strictest = case.holding.strictest(system::now_ms());
    strictest.filter(|it| forms::allows(mandate, it.term))
}

/// Keeps the code of a scanned pass, if it is the appeal's.
pub async fn identify(desk: &Desk, form: &Form) -> Result<(), DeskError> {
    let (code, session) = (appeals::scanned_code(form)?, desk.current_session().await?);
    let appeal = appeals::find(&session, form.text("appeal")).await?;
    let found = appeal::among(&session, &appeal.order_id, &[code]).await?;
    if found != [(appeal.id, code)] {
        return Err(refusal::at(appeals::PASS, Messages::not_the_appellant));
    }
    Ok(appellants::keep(&desk.folder, &appeal.id, &code)?)
}

/// Drafts the order that corrects the code of a granted appeal.
pub async fn start(desk: &Arc<Desk>, form: &Form) -> Result<(), DeskError> {
    let session = desk.session().await?;
    let (work, authority) = (
        Work::read(desk, &session).await?,
        tasks::authority(desk, &session).await?,
    );
    let mut due = due(&desk.folder, &work, &authority).into_iter();
    let Some((appeal, Some(named))) = due.find(|(it, _)| it.id.to_string() == form.text("appeal"))
    else {
        return Err(needless());
    };
    // The page may be old: a correction must not overwrite a later order.
    let case = work.present(desk, &session, &[named.code]).await?.pop();
    let case = case
        .filter(|it| is_restricted(appeal, it))
        .ok_or_else(needless)?;
    let region = &case.state.region;
    let mandate = forms::in_force(&session, &authority.id, region).await?;
    let mut new = match other_order(&case, &mandate.unwrap_or_default()) {
        _ if form.is_set("status") => {
            forms::check_duration(desk, form).await?;
            answers::new_status(&desk.folder, form)?
        }
        Some(other) => {
            let grounds = follow_ups::grounds(&session, &work, other.order).await?;
            answers::restored_status(&desk.folder, form, other.term, &grounds)?
        }
        None => return Err(work.not_due()),
    };
    new.follow(appeal);
    orders::for_cases(desk, form, region, new, &[named]).await
}

/// The refusal of a correction that would overwrite a later order, or repeat one.
fn needless() -> DeskError {
    DeskError::message(
        "这项申诉现在不需要起草更正。请刷新本页。",
        "This appeal needs no further correction. Reload the page.",
    )
}

/// Whether the appeal was granted without naming an order that corrects the code.
fn needs_order(appeal: &Filed) -> bool {
    let decision = appeal.state.decision.as_ref();
    decision.is_some_and(|it| it.correcting_order_id.is_empty())
}

/// Whether the contested order, or one that continues it, restricts the code now or later. It may have expired.
fn is_restricted(appeal: &Filed, case: &Case) -> bool {
    let shown = Hash::from_slice(&case.state.order_id).unwrap_or_default();
    case.holding.are_one(shown, contested(appeal))
        && !Term::of_code(&case.state).is_over(system::now_ms())
}
