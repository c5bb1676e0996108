//! What an authority has to do after an appeal was granted: a decision changes no code, so it orders
//! the correction.
//!
//! The task lasts until the ledger proves that the contested order no longer restricts the code.

use std::collections::BTreeMap;
use std::sync::Arc;

use cairn_client::session::Session;
use cairn_client::system;
use cairn_ledger::code::NAMESPACE;
use cairn_ledger::facts::{CodeFacts, EffectiveStatus};
use cairn_ledger::hash::Hash;
use cairn_office::code::appeal::{self, Filed};
use cairn_proto::v1::{self, CodeStatus};
use maud::{Markup, html};

use super::tasks::Task;
use super::{appeals, appellants, forms, orders};
use crate::desk::Desk;
use crate::error::DeskError;
use crate::store::keys::Author;
use crate::ui::form::Form;
use crate::ui::widgets::{self, notice};

/// The granted appeals against this authority's orders for which no correction is drafted yet, each
/// with its code if that is known.
pub async fn due<'a>(
    desk: &Desk,
    session: &Session,
    authority: &Author,
    filed: &'a [Filed],
) -> Result<Vec<(&'a Filed, Option<Hash>)>, DeskError> {
    let tasks = Task::all(&desk.folder);
    let granted = filed.iter().filter(|appeal| {
        let is_drafted = tasks.iter().any(|task| task.follows(&appeal.id));
        appeal.order.authority == authority.id && needs_order(appeal) && !is_drafted
    });
    let granted: Vec<&Filed> = granted.collect();
    let mut unknown = BTreeMap::<&[u8], Vec<&Filed>>::new();
    for appeal in &granted {
        if appellants::known(&desk.folder, &appeal.id).is_none() && !has_lapsed(appeal) {
            unknown.entry(&appeal.order_id).or_default().push(appeal);
        }
    }
    for (order_id, appeals) in unknown {
        appellants::search(desk, order_id, &appeals).await?;
    }
    let mut found = Vec::new();
    for appeal in granted {
        let code = appellants::known(&desk.folder, &appeal.id);
        let is_due = match &code {
            Some(code) => is_restricted(session, appeal, code).await?,
            None => !has_lapsed(appeal),
        };
        if is_due {
            found.push((appeal, code));
        }
    }
    Ok(found)
}

/// The corrections that are due, each with its form.
pub async fn section(
    desk: &Desk,
    session: &Session,
    authority: &Author,
    mandates: &[v1::Mandate],
    filed: &[Filed],
) -> Result<Markup, DeskError> {
    let msg = desk.messages();
    let form = |appeal: &Filed, code: Option<Hash>| {
        let contested = appeal.order.order.clone().unwrap_or_default();
        let Some(mandate) = mandates.iter().find(|it| it.region == contested.region) else {
            return notice("care", &html! { p { (msg.no_mandate()) } });
        };
        let preset = v1::StatusOrder {
            status: CodeStatus::Green.into(),
            legal_basis: msg.basis_of_correction(appeal.state.leaf_index),
            operator: String::new(),
            ..contested
        };
        let id = html! { input type="hidden" name="appeal" value=(appeal.id); };
        match code {
            Some(_) => widgets::form(
                "/codes/correct",
                &html! {
                    (id) (forms::order_fields(msg, mandate, &preset))
                },
            ),
            None => widgets::form(
                "/codes/identify",
                &html! {
                    p { (msg.correction_needs_pass()) }
                    (id) (appeals::pass_field(msg)) button { (msg.resume_task()) }
                },
            ),
        }
    };
    Ok(html! {
        @for (appeal, code) in due(desk, session, authority, filed).await? {
            section.next id={ "correct-" (appeal.id) } {
                h2 { (msg.correct_after_appeal(appeal.state.leaf_index)) }
                (appeals::described(desk, session, appeal).await?)
                @if code.is_none() {
                    (widgets::job(msg, &format!("search-{}", appeal.id), appellants::job(desk, appeal).as_deref()))
                }
                (form(appeal, code))
            }
        }
    })
}

/// Keeps the code of a scanned pass, if it is the appeal's.
pub async fn identify(desk: &Desk, form: &Form) -> Result<(), DeskError> {
    let (code, session) = (appeals::scanned_code(form)?, desk.session().await?);
    let appeal = appeals::find(&session, form.text("appeal")).await?;
    let found = appeal::among(&session, &appeal.order_id, &[code]).await?;
    if found != [(appeal.id, code)] {
        return Err(DeskError::message(
            "这不是提出这项申诉的人的通行码。",
            "This is not the pass of the holder who appealed.",
        ));
    }
    Ok(appellants::keep(&desk.folder, &appeal.id, &code)?)
}

/// Drafts the order that corrects the code of a granted appeal.
pub async fn start(desk: &Arc<Desk>, form: &Form) -> Result<(), DeskError> {
    let session = desk.session().await?;
    let appeal = appeals::find(&session, form.text("appeal")).await?;
    forms::check_duration(desk, form).await?;
    let all = Task::all(&desk.folder);
    let is_drafted = all.iter().any(|task| task.follows(&appeal.id));
    let code = appellants::known(&desk.folder, &appeal.id);
    // The page may be old: a correction must not overwrite a later order.
    match code.filter(|_| needs_order(&appeal) && !is_drafted) {
        Some(code) if is_restricted(&session, &appeal, &code).await? => {
            orders::correct(desk, form, &appeal, &code).await
        }
        _ => Err(DeskError::message(
            "这项申诉现在不需要起草更正。请刷新本页。",
            "This appeal needs no further correction. Reload the page.",
        )),
    }
}

/// Whether the appeal was granted without naming an order that corrects the code.
fn needs_order(appeal: &Filed) -> bool {
    let decision = appeal.state.decision.as_ref();
    decision.is_some_and(|it| it.granted && it.correcting_order_id.is_empty())
}

/// Whether the contested order has turned all of its codes green by itself.
fn has_lapsed(appeal: &Filed) -> bool {
    let order = appeal.order.order.clone().unwrap_or_default();
    order.on_lapse() == CodeStatus::Green && (1..=system::now_ms()).contains(&order.lapses_at_ms)
}

/// Whether the code is yellow or red, and the contested order is still the last one that changed it.
async fn is_restricted(session: &Session, appeal: &Filed, code: &Hash) -> Result<bool, DeskError> {
    let state: Option<v1::CodeState> = session.map_message(NAMESPACE, code.as_bytes()).await?;
    let state = state.filter(|state| state.order_id == appeal.order_id);
    Ok(state.is_some_and(|state| {
        // A clock that is behind must not make the state seem not valid yet.
        let at_ms = system::now_ms().max(state.valid_from_ms);
        let status = CodeFacts::at(&state, at_ms).status;
        matches!(status, EffectiveStatus::Valid(status) if status != CodeStatus::Green)
    }))
}
