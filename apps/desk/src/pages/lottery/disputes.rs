//! Objections, rulings and voids, on the page of the lottery that they concern.

use cairn_client::drafts;
use cairn_ledger::apps::lottery::objections::{Relevance, relevance};
use cairn_ledger::apps::lottery::places::{
    objections_until, response_deadline, response_period_is_over,
};
use cairn_ledger::apps::lottery::rules::{CONTESTABLE, UNDER_WAY};
use cairn_ledger::apps::lottery::schedule::Wait;
use cairn_office::lottery::objections::{self, Objection};
use cairn_proto::v1::{self, EntryKind, LotteryStage, RulingDecision};
use maud::{Markup, html};

use super::view::{Panel, View};
use crate::error::DeskError;
use crate::store::keys::Author;
use crate::ui::widgets::{Need, fact, field, file, form, time, untrusted};

/// The lottery's objections, the oldest first.
async fn all(view: &View<'_>) -> Result<Vec<Objection>, DeskError> {
    let state = &view.lottery.state;
    Ok(match state.objections == 0 && state.voids.is_empty() {
        true => Vec::new(),
        false => {
            objections::list(view.session, &view.lottery.id)
                .await?
                .objections
        }
    })
}

/// A panel for each objection without a ruling.
pub async fn open_objections(view: &View<'_>) -> Result<Vec<Panel>, DeskError> {
    if view.pending.open_objections == 0 {
        return Ok(Vec::new());
    }
    let state = &view.lottery.state;
    let mut open = all(view).await?;
    open.retain(|one| {
        let counts = relevance(state, &one.state) == Relevance::Counts;
        counts && one.state.decision() == RulingDecision::Unspecified
    });
    Ok(open.iter().map(|one| ruling(view, one)).collect())
}

fn ruling(view: &View<'_>, objection: &Objection) -> Panel {
    let (msg, state) = (view.msg, &view.lottery.state);
    let is_drafted = view.drafted(EntryKind::Ruling).any(|draft| {
        let ruling = drafts::body_of::<v1::Ruling>(&draft.entry, EntryKind::Ruling);
        ruling.is_ok_and(|ruling| ruling.objection == objection.id.0[..])
    });
    // While a correction has the list open, the rules accept no ruling.
    let may_rule = !is_drafted && CONTESTABLE.contains(&state.stage());
    let notary = view.notary().filter(|_| may_rule);
    let may_uphold = response_period_is_over(state, &objection.state, view.now_ms);
    let needs_results = !objection.state.serials.is_empty() && state.completed_at_ms == 0;
    let body = html! {
        p { (msg.objected_at()) " " (time(objection.state.since_ms)) }
        @if !may_uphold {
            @if needs_results { p { (msg.upheld_after_results()) } }
            @else { p { (msg.upheld_after()) " " strong { (time(response_deadline(state, objection.state.since_ms))) } } }
        }
        @if notary.is_some() {
            (form(&view.address("rule"), &html! {
                input type="submit" disabled hidden;
                input type="hidden" name="objection" value=(objection.id);
                (file(msg, "document", &msg.reasons(), &msg.only_hash(), Need::Required))
                div.actions {
                    @if may_uphold { button.second name="decision" value="upheld" { (msg.upholds()) } }
                    button.second name="decision" value="dismissed" { (msg.dismisses()) }
                }
            }))
        } @else { p { (msg.ruling_is_awaited()) } }
    };
    let panel = match notary {
        Some(_) => Panel::task,
        None => Panel::status,
    };
    panel(subject(view, objection), body)
}

fn subject(view: &View<'_>, objection: &Objection) -> String {
    match &objection.state.serials[..] {
        [] => view.msg.objection_against_draw(),
        serials => view.msg.objection_against(view.numbers(serials)),
    }
}

/// The objections that have a ruling.
pub async fn rulings(view: &View<'_>) -> Result<Markup, DeskError> {
    let msg = view.msg;
    let mut ruled = all(view).await?;
    ruled.retain(|one| one.state.decision() != RulingDecision::Unspecified);
    Ok(html! {
        @if !ruled.is_empty() {
            section {
                h2 { (msg.rulings()) }
                ul.bullets { @for one in &ruled { li {
                    (subject(view, one)) (msg.colon())
                    @match one.state.decision() {
                        RulingDecision::Upheld => { (fact("ruling", "upheld", &html! { strong { (msg.was_upheld()) } })) }
                        _ => { (fact("ruling", "dismissed", &html! { (msg.was_dismissed()) })) }
                    }
                } } }
            }
        }
    })
}

/// The form with which the notary records an objection, while the rules accept one.
pub fn object(view: &View<'_>) -> Markup {
    let (msg, state) = (view.msg, &view.lottery.state);
    let is_late = state.stage() == LotteryStage::Complete
        && objections_until(state).is_none_or(|until_ms| view.now_ms > until_ms);
    let is_possible = CONTESTABLE.contains(&state.stage()) && !is_late;
    html! {
        @if view.notary().is_some() && is_possible {
            details #object {
                summary { (msg.new_objection()) }
                (form(&view.address("object"), &html! {
                    (field(&msg.objected_numbers(), &msg.objected_numbers_hint(), &html! { input name="numbers" autocomplete="off"; }))
                    @if state.stage() != LotteryStage::Certified {
                        label.box { input type="checkbox" name="whole"; " " (msg.against_whole_draw()) }
                    }
                    (file(msg, "document", &msg.objection_document(), &msg.only_hash(), Need::Required))
                    button { (msg.record_objection()) }
                }))
            }
        }
    }
}

/// The form with which a member proposes to void an attempt that could go on.
pub fn void(view: &View<'_>) -> Markup {
    let has_own_panel = matches!(
        view.pending.wait,
        Wait::Void { .. } | Wait::Absentees { .. }
    );
    let is_possible = UNDER_WAY.contains(&view.lottery.state.stage()) && !has_own_panel;
    html! {
        @if proposer(view).is_some() && is_possible {
            details #void { summary { (view.msg.void_attempt()) } (void_form(view, Need::Required, &[])) }
        }
    }
}

/// An attempt that can only be voided.
pub fn void_is_due(view: &View<'_>, from_ms: u64) -> Panel {
    let (msg, is_tainted) = (view.msg, view.lottery.state.tainted);
    let member = proposer(view).filter(|_| view.now_ms >= from_ms);
    // That the close was missed follows from the ledger, without a document.
    let need = if is_tainted {
        Need::Required
    } else {
        Need::Optional
    };
    let body = html! {
        p { strong { @if is_tainted { (msg.void_for_ruling()) } @else { (msg.void_for_close()) } } }
        p { (msg.must_be_voided()) }
        @if view.now_ms < from_ms { p { (msg.void_from()) " " strong { (time(from_ms)) } } }
        @if member.is_some() { (void_form(view, need, &[])) }
    };
    let panel = match member {
        Some(_) => Panel::task,
        None => Panel::status,
    };
    panel(msg.step_void(), body)
}

/// In a lottery without a beacon, members can go on without contributors whose time has passed.
pub fn void_for_absence(view: &View<'_>, absent: &[&v1::Contributor]) -> Option<Panel> {
    proposer(view)?;
    let form = void_form(view, Need::Required, absent);
    let body = html! { p { (view.msg.void_for_absence()) } (form) };
    Some(Panel::status(view.msg.void_attempt(), body))
}

/// The office's key as a member, unless a void is proposed already.
fn proposer<'a>(view: &'a View<'_>) -> Option<&'a Author> {
    let member = view.roles.member(view.session, view.lottery);
    member.filter(|_| !view.is_drafted(EntryKind::LotteryVoid))
}

fn void_form(view: &View<'_>, need: Need, absent: &[&v1::Contributor]) -> Markup {
    let (msg, attempt) = (view.msg, view.lottery.state.attempt);
    let fields = html! {
        p { @match view.rules.max_attempts.saturating_sub(attempt) {
            0 => { strong { (msg.no_attempt_left()) } }
            left => { (msg.attempts_left(left)) }
        } }
        (field(&msg.reason(), &msg.void_reason_hint(), &html! { input name="reason" autocomplete="off" required; }))
        @for named in absent {
            label.box { input type="checkbox" name="absent" value=(named.institution); " " (msg.go_on_without()) (untrusted(&named.institution)) }
        }
        @if !absent.is_empty() {
            label.box { input type="checkbox" name="too-few" value="yes"; " " (msg.void_with_too_few()) }
        }
        (file(msg, "document", &msg.reasons(), &msg.only_hash(), need))
        button { (msg.draft_void()) }
    };
    form(&view.address("void"), &fields)
}
