//! Health codes: an authority issues codes and orders their status, any office files appeals, others
//! decide them, and each authority sees its own acts.
//!
//! - `task_list`: the tasks that issue codes or give orders.
//! - `forms`: the forms of an authority, which offer what its mandates allow. `answers` reads them.
//! - `lists`: the codes of the people in a list. `questions`: what else the list says about them. `people`: their names.
//! - `look_up`: the codes of one person, with a pass and a sheet to print.
//! - `issuing`: the review of new codes. `handouts`: their file, links and sheets.
//! - `orders`: the review of an order. `selection` says whom it includes.
//! - `follow_ups`: what is left to order.
//! - `renewals`: the tasks that give codes a later end. `expiry`: the codes that need one soon.
//! - `check_in`: a station's page.
//! - `appeals`: filing and deciding. `corrections`: what the authority does after a granted appeal.

mod answers;
mod appeals;
mod check_in;
mod corrections;
mod expiry;
mod follow_ups;
mod forms;
mod handouts;
mod issuing;
mod lists;
mod look_up;
mod orders;
mod people;
mod questions;
mod renewals;
mod selection;
mod task_list;
mod texts;

use std::collections::BTreeSet;
use std::sync::Arc;

use axum::Router;
use axum::extract::{Path, State};
use axum::response::Response;
use axum::routing::{get, post};
use cairn_audit::code::acts::{self, Acts, Query};
use cairn_audit::code::states;
use cairn_client::drafts;
use cairn_client::session::Session;
use cairn_client::submit::entry_id;
use cairn_client::text::count;
use cairn_ledger::hash::Hash;
use cairn_office::code::appeal;
use cairn_proto::v1::{self, ActKind, EntryKind, Role};
use maud::{Markup, html};

use crate::cases::Code;
use crate::desk::{Desk, Reply};
use crate::error::DeskError;
use crate::exchange;
use crate::pages::review;
use crate::store::keys::{self, Author};
use crate::store::offices::Office;
use crate::ui::form::Sent;
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, Tab, notice, time, untrusted};
use crate::workflows::codes::ending;
use crate::workflows::codes::tasks::{self, ApprovalStage, Task};
use crate::workflows::codes::watch::{self, Work};
pub use questions::forget_settled as forget_settled_questions;

/// Acts that the page shows; the newest ones.
const MAX_ACTS: usize = 200;

/// Something about health codes that waits for this office.
#[derive(Debug)]
pub struct Waiting {
    /// What to do, in the user's language.
    pub title: String,
    /// The people whom it is about. May be empty.
    pub people: String,
    /// The page where it is done.
    pub address: String,
    /// When it will be due, if it is not yet.
    pub due_ms: Option<u64>,
}

/// Whether a task can be done now.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Urgency {
    Due,
    Coming,
}

impl Urgency {
    fn of(due_ms: Option<u64>) -> Urgency {
        due_ms.map_or(Urgency::Due, |_| Urgency::Coming)
    }
}

/// The addresses of this part.
pub fn routes() -> Router<Arc<Desk>> {
    Router::new()
        .route("/codes", get(show))
        .route("/codes/{step}", post(handle_step))
        .route(check_in::ADDRESS, get(check_in::show).post(check_in::scan))
        .route("/codes/question/{id}", get(questions::show))
        .route("/codes/appeal/{id}", get(appeals::show))
        .route("/codes/person/{id}", get(look_up::show))
        .route("/codes/person/{id}/{at}/pass", get(look_up::paper_pass))
        .route("/codes/person/{id}/{at}/sheet", get(look_up::sheet))
        .route("/codes/file/{id}", get(handouts::codes))
        .route("/codes/not-renewed/{id}", get(renewals::held_back))
        .route("/codes/left-out/{id}", get(task_list::left_out_file))
        .route("/codes/sheets/{id}", get(handouts::parts))
        .route("/codes/sheets/{id}/{part}", get(handouts::sheets))
}

/// What the office can do with codes, and what it did.
async fn show(State(desk): State<Arc<Desk>>) -> Response {
    let reply = || async {
        let msg = desk.messages();
        let session = desk.session().await?;
        exchange::refresh(&desk, &session).await;
        let own = keys::authors(&session, &desk.keys()).await?;
        let filed = appeal::all(&session, &mut *desk.appeals.lock().await).await?;
        let [first, last] = match own.iter().find(|author| author.role == Role::Authority) {
            Some(authority) => of_authority(&desk, &session, authority).await?,
            None => Default::default(),
        };
        let body = html! {
            div.page {
                h1 { (msg.codes()) }
                @if own.is_empty() { p.hint { (msg.no_authority()) } }
                (appeals::outcome(&desk))
                (appeals::due(&desk, &session, &own, &filed).await?)
                (first)
                @if !own.is_empty() { (appeals::forms(msg)) p { (check_in_link(msg)) } }
                (last)
            }
        };
        Ok(Reply::Page(msg.codes(), body))
    };
    desk.show(Tab::Codes, desk.jobs.render(reply)).await
}

/// The link to a station's page.
pub fn check_in_link(msg: Messages) -> Markup {
    html! { a href=(check_in::ADDRESS) { (msg.check_in()) } }
}

/// An authority's parts of the page: what is due with its forms, and then what is coming or done.
async fn of_authority(
    desk: &Desk,
    session: &Session,
    authority: &Author,
) -> Result<[Markup; 2], DeskError> {
    let (msg, acts) = (desk.messages(), acts_of(session, &authority.id).await?);
    let (work, mandates) = (
        Work::read(desk, session).await?,
        forms::mandates(session, &authority.id, &acts).await?,
    );
    let (known, (last_done, earlier)) =
        ((&work, &mandates[..]), task_list::done(desk, &work.tasks));
    let first = html! {
        @if !work.is_complete { (widgets::job(msg, "watch", desk.jobs.get(watch::JOB).as_deref())) }
        (corrections::section(desk, session, known, authority).await?)
        (follow_ups::section(desk, session, known, Urgency::Due).await?)
        (renewals::section(desk, &work, Urgency::Due)?)
        (task_list::open(desk, session, authority, &work.tasks).await?)
        (last_done)
        (forms::all(msg, &mandates))
    };
    let last = html! {
        (follow_ups::section(desk, session, known, Urgency::Coming).await?)
        (renewals::section(desk, &work, Urgency::Coming)?)
        (expiry::section(desk, session, &work).await?)
        (earlier)
        (own_acts(msg, &acts))
    };
    Ok([first, last])
}

async fn acts_of(session: &Session, authority: &[u8]) -> Result<Acts, DeskError> {
    let query = Query {
        authority: Hash::from_slice(authority).unwrap_or_default(),
        from_ms: 0,
        to_ms: None,
    };
    Ok(acts::all(session, &query).await?)
}

/// The regions for which the authorities among these offices have mandates.
pub async fn regions(session: &Session, offices: &[Office]) -> Result<BTreeSet<String>, DeskError> {
    let mut regions = BTreeSet::new();
    for office in offices
        .iter()
        .filter(|office| office.role == Role::Authority)
    {
        let id = hex::decode(&office.id).unwrap_or_default();
        let mandates = forms::mandates(session, &id, &acts_of(session, &id).await?).await?;
        regions.extend(mandates.into_iter().map(|mandate| mandate.region));
    }
    Ok(regions)
}

/// What waits for this office: orders to go on with, codes to correct, and appeals to decide.
pub async fn waiting(
    desk: &Desk,
    session: &Session,
    own: &[Author],
) -> Result<Vec<Waiting>, DeskError> {
    if own.is_empty() {
        return Ok(Vec::new());
    }
    let (msg, work, mut all) = (
        desk.messages(),
        Work::read(desk, session).await?,
        Vec::new(),
    );
    let mut add = |title, people: &[(Code, &str)], address, due_ms| {
        all.push(Waiting {
            title,
            people: people::first_named(msg, people, people::MAX_NAMED),
            address,
            due_ms,
        })
    };
    let expiring = expiry::all(desk, session, &work).await?;
    if !work.is_complete || expiring.is_none() {
        add(
            msg.codes_are_being_checked(),
            &[],
            "/codes".to_owned(),
            None,
        );
    }
    for authority in own.iter().filter(|author| author.role == Role::Authority) {
        for (appeal, case) in corrections::due(&desk.folder, &work, authority) {
            let title = msg.correct_after_appeal(appeal.state.leaf_index);
            add(
                title,
                &people::of_cases(case.as_slice()),
                format!("/codes#correct-{}", appeal.id),
                None,
            );
        }
    }
    for it in follow_ups::all(desk, &work) {
        add(
            it.title(msg),
            &people::of_cases(&it.people),
            format!("/codes#follow-up-{}", it.id),
            it.due_ms,
        );
    }
    for it in renewals::later(&desk.folder, &work)? {
        if it.due_ms != Some(u64::MAX) {
            add(
                it.title(msg),
                &people::of_cases(&it.people),
                format!("/codes#{}", it.anchor()),
                it.due_ms,
            );
        }
    }
    for expiring in expiring.unwrap_or_default().iter() {
        let address = "/codes#expiring".to_owned();
        add(
            expiry::title(msg, expiring),
            &expiry::holders(expiring),
            address,
            Some(expiring.first_ms),
        );
    }
    for task in &work.tasks {
        let is_interrupted = !task.is_done() && desk.jobs.ensure_idle(&task.job_key()).is_ok();
        let restores = task.is_restoring() || task.is_correction();
        let title = match task.approval(&desk.folder, session).await? {
            _ if is_interrupted && !task.changed_lines.is_empty() => {
                msg.order_is_stuck(task.title(msg))
            }
            None if is_interrupted => msg.task_is_unfinished(task.title(msg)),
            Some(ApprovalStage::Given) => msg.approved_go_on(task.title(msg)),
            Some(ApprovalStage::Expired) => msg.order_expired_redraft(task.title(msg)),
            Some(ApprovalStage::Void) => msg.order_is_void_redraft(task.title(msg)),
            // Until it is in effect, its people have the wrong status, whatever has become of its draft.
            Some(_) if restores => msg.task_is_unfinished(task.title(msg)),
            Some(ApprovalStage::Awaited | ApprovalStage::Refused) | None => continue,
        };
        // It stands for the task that has named these people.
        let listed = restores.then(|| task.listed(&desk.folder).ok()).flatten();
        let listed = listed.into_iter().flat_map(|it| it.codes);
        let people = Vec::from_iter(listed.filter_map(|it| work.case(&it.code)));
        add(
            title,
            &people::of_cases(&people),
            format!("/codes#order-{}", task.id),
            None,
        );
    }
    for (appeal, _) in appeals::to_decide(session, own, &work.filed).await? {
        let title = msg.decide_appeal(appeal.state.leaf_index);
        add(title, &[], format!("/codes/appeal/{}", appeal.id), None);
    }
    Ok(all)
}

/// Warns below a recorded draft if it is an order that has not changed its codes yet, or a check-in.
pub async fn after_approval(
    msg: Messages,
    session: &Session,
    entry: &v1::SignedEntry,
) -> Result<Markup, DeskError> {
    match drafts::envelope(entry)?.kind() {
        EntryKind::StatusOrder => {}
        EntryKind::CheckIn => {
            let body = html! { p { (msg.recorded_is_not_counted()) " " (check_in_link(msg)) } };
            return Ok(notice("care", &body));
        }
        _ => return Ok(html! {}),
    }
    let (order, _) = states::order(session, &entry_id(entry)).await?;
    Ok(match order.and_then(|order| order.effect) {
        Some(effect) => html! { p { (msg.order_is_in_effect(count(effect.changed.into()))) } },
        None => notice(
            "care",
            &html! { p { strong { (msg.order_not_in_effect()) } } },
        ),
    })
}

/// All acts of an authority, with the proof that none is missing.
fn own_acts(msg: Messages, all: &Acts) -> Markup {
    html! {
        details {
            summary { (msg.own_acts()) }
            p { (msg.own_acts_hint()) " " (time(all.as_of_ms)) }
            div.wide tabindex="0" {
                table {
                    thead { tr { th { (msg.when()) } th { (msg.act()) } th { (msg.region()) } th { (msg.order_reason()) } th { (msg.codes_changed()) } } }
                    tbody { @for act in all.acts.iter().rev().take(MAX_ACTS) { tr {
                        td { (time(act.timestamp_ms)) }
                        td { (kind(msg, act.kind())) }
                        td { (untrusted(&act.region)) }
                        td { (untrusted(&act.reason)) }
                        td { (count(act.codes.into())) }
                    } } }
                }
            }
        }
    }
}

fn kind(msg: Messages, kind: ActKind) -> String {
    match kind {
        ActKind::Unspecified => msg.act_unknown(),
        ActKind::Ordered => msg.act_ordered(),
        ActKind::TookEffect => msg.act_took_effect(),
        ActKind::CodesIssued => msg.act_issued(),
        ActKind::MandateGranted => msg.act_mandate(),
        ActKind::MandateRevoked => msg.act_mandate_revoked(),
        ActKind::CodesRenewed => msg.act_renewed(),
        ActKind::LedgerRecognised => msg.act_recognised(),
        ActKind::RecognitionRevoked => msg.act_recognition_revoked(),
        ActKind::OrderRejected => msg.act_order_rejected(),
        ActKind::RejectionRevoked => msg.act_rejection_revoked(),
    }
}

/// Takes a step, and leads back to the page.
async fn handle_step(
    State(desk): State<Arc<Desk>>,
    Path(step): Path<String>,
    sent: Sent,
) -> Response {
    let reply = async {
        appeals::forget_outcome(&desk);
        let form = questions::resume(&desk, desk.form(sent).await?)?;
        match step.as_str() {
            "appeal" => appeals::file_by_pass(&desk, &form).await?,
            "find" => return appeals::find_by_pass(&desk, &form).await,
            "decide" => appeals::decide(&desk, &form).await?,
            "identify" => corrections::identify(&desk, &form).await?,
            "correct" => corrections::start(&desk, &form).await?,
            "issue" => issuing::issue(&desk, &form).await?,
            "renew" => renewals::begin(&desk, &form).await?,
            "renew-later" => renewals::begin_later(&desk, &form).await?,
            "renew-expiring" => expiry::renew(&desk, &form).await?,
            "drop-renewal" => renewals::give_up(&desk, &form).await?,
            "person" => return look_up::find(&desk, &form).await,
            "order" => orders::give(&desk, &form).await?,
            "continue" => {
                let task = Task::read(&desk.folder, form.text("task"))?;
                tasks::start(&desk, task, review::passphrases_on_page(&form)).await?;
            }
            "follow-up" => follow_ups::give(&desk, &form, Urgency::Due).await?,
            "extend" => follow_ups::give(&desk, &form, Urgency::Coming).await?,
            "drop-follow-up" => follow_ups::give_up(&desk, &form).await?,
            "redraft" => orders::draft_again(&desk, &form).await?,
            "remove" => {
                ending::give_up(&desk, Task::read(&desk.folder, form.text("task"))?).await?
            }
            _ => return Err(DeskError::unknown_step()),
        }
        desk.checks.close(&form);
        Ok(Reply::Redirect("/codes".to_owned()))
    };
    desk.respond(Tab::Codes, reply).await
}
