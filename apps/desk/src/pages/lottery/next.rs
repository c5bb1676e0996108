//! Matches what a lottery waits for with the office's part: its next steps as forms, or whom it waits for.
//!
//! What a lottery waits for is decided in `cairn_ledger`.

use cairn_audit::lottery::state::winners;
use cairn_ledger::apps::lottery::schedule::Wait;
use cairn_proto::v1::{EntryKind, LotteryStage};
use maud::html;

use super::view::{Panel, View};
use super::{counter, disputes, hall, holder_keys, left_out, registration, seed};
use crate::error::DeskError;
use crate::pages::content::about;
use crate::ui::widgets::{Need, file, form, time};
use crate::workflows::lottery::jobs::{job_key, waiting_job_key};
use crate::workflows::lottery::outputs;

/// The panels about what happens now, the most urgent first.
pub async fn panels(view: &View<'_>) -> Result<Vec<Panel>, DeskError> {
    let (msg, rules, id) = (view.msg, view.rules, &view.lottery.id);
    let is_running = |key: String| view.desk.jobs.get(&key).is_some_and(|job| job.is_running());
    if is_running(job_key(id)) {
        return Ok(Vec::new());
    }
    let is_waiting = is_running(waiting_job_key(id));
    let mut panels = Vec::from_iter(left_out::panel(view).await?);
    match &view.pending.wait {
        Wait::Registration => panels.extend(registration::panels(view).await?),
        Wait::Notice { until_ms } => panels.push(notice_period(view, *until_ms)),
        Wait::Dice => panels.push(match view.notary() {
            Some(notary) => seed::digits(view, notary),
            None => view.awaited(msg.step_digits(), &rules.notary).await?,
        }),
        Wait::Contributions { awaited, until_ms } => {
            let contributions = seed::contributions(view, awaited, *until_ms);
            let may_wait = !contributions.is_task && !is_waiting;
            panels.push(contributions);
            panels.extend(may_wait.then(|| seed::draw(view)).flatten());
        }
        Wait::Absentees { awaited, since_ms } => {
            panels.push(seed::contributions(view, awaited, *since_ms));
            panels.extend(disputes::void_for_absence(view, awaited));
        }
        Wait::Close { .. } | Wait::Round { .. } | Wait::Draw if is_waiting => {}
        Wait::Close { .. } | Wait::Round { .. } | Wait::Draw => panels.extend(seed::draw(view)),
        Wait::Results { .. } => panels.push(results(view).await?),
        Wait::Objections { until_ms } => {
            let until = html! { p { (msg.objections_until()) " " strong { (time(*until_ms)) } } };
            panels.push(Panel::status(msg.step_objections(), until));
            let may_certify = view.pending.open_objections == 0 && !is_waiting;
            panels.extend(certificate(view).filter(|_| may_certify));
        }
        Wait::Certificate if is_waiting => {}
        Wait::Certificate => panels.push(match certificate(view) {
            Some(panel) => panel,
            None => view.awaited(msg.step_certificate(), &rules.notary).await?,
        }),
        Wait::Void { from_ms } => panels.push(disputes::void_is_due(view, *from_ms)),
        Wait::Rulings { .. } | Wait::Choices { .. } | Wait::Nothing => {}
    }
    // Above the flats, which can fill the screen.
    panels.extend(hall::promotions(view));
    panels.extend(hall::turn(view));
    panels.extend(hall::late_choice(view));
    panels.extend(disputes::open_objections(view).await?);
    let redemption = counter::panel(view);
    let is_over = view.pending.is_final() && redemption.is_none();
    panels.extend(redemption);
    panels.extend(holder_keys::panel(view));
    panels.extend(is_over.then(|| finished(view)));
    Ok(panels)
}

fn notice_period(view: &View<'_>, until_ms: u64) -> Panel {
    let (msg, state) = (view.msg, &view.lottery.state);
    let body = html! {
        p { (msg.list_is_public_until()) " " strong { (time(until_ms)) } (msg.full_stop()) (msg.then_seed()) }
        @if let Some(window) = about::window(msg, state, view.now_ms) { p { strong { (window) } } }
        @if view.roles.is(&view.rules.registrar).is_some() { p { a href="#outputs" { (msg.publish_list_below()) } } }
    };
    match outputs::are_due_in_notice(view.desk, view.lottery) {
        true => Panel::task(msg.publish_and_hand_out(), body),
        false => Panel::status(msg.step_notice(), body),
    }
}

async fn results(view: &View<'_>) -> Result<Panel, DeskError> {
    let (msg, institute) = (view.msg, &view.rules.institute);
    let Some(institute) = view.roles.is(institute) else {
        return view.awaited(msg.step_results(), institute).await;
    };
    let body = html! {
        p { (msg.winners_to_publish(view.counted(winners(&view.lottery.state)))) }
        (view.signing_button("publish", EntryKind::BatchResult, &msg.publish(), &[&institute.key]))
    };
    Ok(Panel::task(msg.step_results(), body))
}

/// The notary's certificate. In the period for objections, the desk keeps it until the period ends.
fn certificate(view: &View<'_>) -> Option<Panel> {
    let msg = view.notary().map(|_| view.msg)?;
    let is_due = view.pending.wait == Wait::Certificate;
    let fields = html! {
        (file(msg, "document", &msg.deed(), &msg.only_hash(), Need::Required))
        button { (msg.certify()) }
    };
    let panel = if is_due { Panel::task } else { Panel::status };
    // The form stays the same when the period ends, so it keeps the chosen file.
    let body = html! {
        @if !is_due { p { (msg.certified_after_period()) } }
        (form(&view.address("certify"), &fields))
    };
    Some(panel(msg.step_certificate(), body))
}

/// A lottery in which no step is left.
fn finished(view: &View<'_>) -> Panel {
    let msg = view.msg;
    if view.lottery.state.stage() == LotteryStage::Voided {
        let body = html! { p data-final { (msg.nobody_won()) (msg.no_attempt_left()) } };
        return Panel::status(msg.step_void(), body);
    }
    if view.prizes.rows.is_none() {
        let body = html! { p { (msg.too_many_prizes()) } };
        return Panel::status(msg.stage(LotteryStage::Certified).to_owned(), body);
    }
    let unassigned = view.pending.lists.iter().map(|list| list.free.len());
    let unassigned: usize = unassigned.sum();
    let body = html! {
        @if view.rules.test_draw {
            p data-final { (msg.test_is_over()) }
            p.actions { a.button href={ "/lotteries/new?like=" (view.lottery.id) } { (msg.open_real_one()) } }
        } @else {
            p data-final { (msg.lottery_is_over()) }
            @if unassigned > 0 { p { strong { (msg.waiting_list_has_ended(unassigned)) } } }
            @if view.pending.free_units > 0 { p { strong { (msg.free_units(view.pending.free_units)) } } }
        }
    };
    Panel::status(msg.step_over(), body)
}
