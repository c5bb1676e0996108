//! The pages of lotteries: all of them, and one with the office's next step.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_client::failure::Failure;
use cairn_client::text::count;
use cairn_ledger::lottery::rows::taking_part;
use cairn_ledger::lottery::schedule::{Wait, is_correctable};
use cairn_office::lottery::list::{facts, list as lotteries};
use cairn_office::lottery::state::Proven;
use cairn_platform::own_file;
use cairn_proto::v1::{EntryKind, LotteryStage};
use maud::{Markup, html};

use super::basis::Basis;
use super::files::{Files, INNER, OPEN_RECEIPTS, OUTER};
use super::jobs::{job_key, waiting_job_key};
use super::roles::Roles;
use super::view::View;
use super::{about, disputes, hall, list, next, outputs, seed};
use crate::desk::{Desk, Reply, parse_id};
use crate::error::DeskError;
use crate::store::folder::{file_error, file_name};
use crate::ui::widgets::{self, Need, Tab, field, form, passphrase, untrusted};

/// All lotteries: first those in which the office takes part.
pub async fn list(State(desk): State<Arc<Desk>>) -> Response {
    let reply = async {
        let msg = desk.messages();
        let session = desk.session().await?;
        let roles = Roles::read(&desk, &session).await?;
        let (mut ours, mut others) = (Vec::new(), Vec::new());
        for lottery in lotteries(&session).await?.iter().rev() {
            let rules = lottery.rules()?;
            let row = html! {
                li { a href={ "/lottery/" (lottery.id) } { span {
                    strong { (untrusted(&rules.title)) }
                    @if rules.test_draw { " " strong.red { (msg.test_draw()) } }
                    small { (msg.stage(lottery.state.stage())) " · " (msg.counted(count(taking_part(&lottery.state)), rules)) }
                } } }
            };
            match roles.takes_part(lottery) {
                true => ours.push(row),
                false => others.push(row),
            }
        }
        let body = html! {
            div.page {
                h1 { (msg.lotteries()) }
                p.actions { a.button href="/lotteries/new" { (msg.new_lottery()) } }
                @if ours.is_empty() { p.hint { (msg.no_lottery()) } }
                ul.list { @for row in &ours { (row) } }
                @if !others.is_empty() {
                    details { summary { (msg.other_lotteries()) } ul.list { @for row in &others { (row) } } }
                }
            }
        };
        Ok(Reply::Page(msg.lotteries(), body))
    };
    desk.respond(Tab::Lotteries, reply).await
}

/// One lottery, with these cards of the drafts about it.
pub async fn page(view: &View<'_>, cards: &[Markup]) -> Result<Markup, DeskError> {
    let (msg, lottery) = (view.msg, view.lottery);
    let basis = Basis::State.of(&lottery.state);
    let keys = [job_key(&lottery.id), waiting_job_key(&lottery.id)];
    let [job, waiting] = keys.map(|key| view.desk.jobs.current(&key, &basis));
    let facts = facts(view.session, lottery).await?;
    // In the hall, the other office's click should show at once.
    let is_live = !view.drafts.is_empty() || matches!(view.pending.wait, Wait::Choices { .. });
    let awaits_round = lottery.state.stage() == LotteryStage::Contributing;
    Ok(html! {
        div.page data-soon[is_live] data-until=[view.pending.wait.until_ms()] {
            h1 { (untrusted(&view.rules.title)) }
            @if view.rules.test_draw { p.test-mark { (msg.test_gives_nothing()) } }
            (progress_list(view))
            (widgets::job(msg, "job", job.as_deref()))
            (widgets::job(msg, "waiting", waiting.as_deref()))
            @if waiting.as_ref().is_some_and(|job| job.may_stop()) {
                section {
                    @if awaits_round { (seed::source(view)) }
                    (form(&view.address("stop"), &html! { button.second { (msg.stop_waiting()) } }))
                }
            }
            @for card in cards { (card) }
            @for panel in next::panels(view).await? { (panel) }
            (about::warnings(msg, &facts))
            @if view.prizes.choosers.is_some() {
                p { a href=(view.address("choices")) { (msg.open_choices()) } }
            }
            (hall::waiting_lists(view))
            (disputes::rulings(view).await?)
            (more(view))
            (outputs::section(view.desk, lottery)?)
            (about::section(msg, lottery, &facts))
        }
    })
}

/// What else the office can do, but does not have to.
fn more(view: &View<'_>) -> Markup {
    let (msg, state) = (view.msg, &view.lottery.state);
    let may_correct = state.stage() != LotteryStage::Open
        && is_correctable(state, view.now_ms)
        && !view.is_drafted(EntryKind::RosterCorrection);
    let steps = html! {
        @if let Some(notary) = view.notary().filter(|_| may_correct) {
            details #correct {
                summary { (msg.correct_list()) }
                (form(&view.address("correct"), &html! {
                    (field(&msg.numbers_to_remove(), &msg.remove_hint(), &html! { input name="remove" autocomplete="off"; }))
                    (widgets::file(msg, "document", &msg.minutes(), &msg.only_hash(), Need::Required))
                    (passphrase(msg, &[&notary.key]))
                    button { (msg.draft_correction()) }
                }))
            }
        }
        (disputes::object(view))
        (disputes::void(view))
        @if view.roles.is(&state.organiser).is_some() {
            p { a href={ "/lotteries/new?like=" (view.lottery.id) } { (msg.open_similar()) } }
        }
    };
    html! { @if !steps.0.is_empty() { section.more-steps { h2 { (msg.more()) } (steps) } } }
}

/// All steps, with the present one marked.
fn progress_list(view: &View<'_>) -> Markup {
    let (msg, rules) = (view.msg, view.rules);
    let steps = [
        (msg.step_list(), true),
        (msg.step_notice(), rules.notice_ms > 0),
        (msg.step_digits(), rules.with_dice),
        (msg.step_contributions(), true),
        (msg.step_draw(), true),
        (msg.step_results(), true),
        (msg.step_certificate(), !rules.test_draw),
        (
            msg.step_choices(),
            rules.order_of_choice && !rules.test_draw,
        ),
    ];
    let here = match view.pending.wait {
        Wait::Registration => 0,
        Wait::Notice { .. } => 1,
        Wait::Dice => 2,
        Wait::Contributions { .. } | Wait::Absentees { .. } => 3,
        Wait::Close { .. } | Wait::Round { .. } | Wait::Draw | Wait::Void { .. } => 4,
        Wait::Results { .. } => 5,
        Wait::Objections { .. } | Wait::Rulings { .. } | Wait::Certificate => 6,
        Wait::Choices { .. } => 7,
        Wait::Nothing if view.pending.is_final() => steps.len(),
        Wait::Nothing => 6 + usize::from(rules.order_of_choice),
    };
    if view.lottery.state.stage() == LotteryStage::Voided {
        return html! {};
    }
    html! {
        div {
            ol.steps aria-label=(msg.all_steps()) {
                @for (at, (name, applies)) in steps.iter().enumerate() {
                    @if *applies {
                        li.done[at < here].here[at == here].later[at > here] aria-current=[(at == here).then_some("step")] {
                            span aria-hidden="true" { @if at < here { "✓" } @else if at == here { "→" } @else { "·" } }
                            span { (name) }
                        }
                    }
                }
            }
        }
    }
}

/// A file of the lottery, to save or to forward.
pub async fn file(
    State(desk): State<Arc<Desk>>,
    Path((name, file)): Path<(String, String)>,
) -> Response {
    let reply = async {
        let id = parse_id(&name)?;
        if ![INNER, OUTER, OPEN_RECEIPTS, list::PROBLEMS].contains(&file.as_str()) {
            return Err(DeskError::message(
                "没有这个文件。",
                "There is no such file.",
            ));
        }
        let path = Files::of(&desk, &id)?.path(&file);
        let content = own_file::read(&path);
        let content = content.map_err(|error| -> Failure { file_error(&path, &error) })?;
        let lottery = Proven::read(&*desk.session().await?, &id).await?;
        // The files of a test draw, and those from before a correction, must not pass for these.
        let title = file_name(&desk.messages().lottery_title(lottery.rules()?));
        let version = lottery.state.corrections.len() + 1;
        let name = format!("{title}-{version}-{file}");
        Ok(Reply::File(name, "application/octet-stream", content))
    };
    desk.respond(Tab::Lotteries, reply).await
}
