//! The pages of lotteries: all of them, and one with the office's next step.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_audit::lottery::state::Proven;
use cairn_client::authors;
use cairn_client::failure::Failure;
use cairn_client::text::count;
use cairn_files::own_file;
use cairn_ledger::apps::lottery::rows::taking_part;
use cairn_ledger::apps::lottery::schedule::{Wait, absentees, is_correctable};
use cairn_office::lottery::queries::list::{facts, list as lotteries};
use cairn_proto::v1::{EntryKind, LotteryStage};
use maud::{Markup, html};

use super::view::View;
use super::{disputes, hall, next, outputs, seed, winners};
use crate::desk::{Desk, Reply, parse_id};
use crate::error::DeskError;
use crate::exchange;
use crate::pages::content::{about, chances, summary};
use crate::store::folder::{file_error, file_name};
use crate::ui::widgets::{self, Need, Tab, field, form, untrusted};
use crate::workflows::lottery::jobs::{job_key, waiting_job};
use crate::workflows::lottery::roles::Roles;
use crate::workflows::lottery_files::basis::Basis;
use crate::workflows::lottery_files::files::{Files, INNER, OPEN_RECEIPTS, OUTER, PROBLEMS};
use crate::workflows::lottery_files::list::List;

/// All lotteries: first those in which the office takes part.
pub async fn list(State(desk): State<Arc<Desk>>) -> Response {
    let reply = async {
        let msg = desk.messages();
        let session = desk.session().await?;
        exchange::refresh(&desk, &session).await;
        let roles = Roles::read(&desk, &session).await?;
        let (mut ours, mut others) = (Vec::new(), Vec::new());
        for lottery in lotteries(&session).await?.iter().rev() {
            let rules = lottery.rules()?;
            let row = html! {
                li {
                    a href={ "/lottery/" (lottery.id) } {
                        (untrusted(&rules.title))
                        @if rules.test_draw { " " strong.red { (msg.test_draw()) } }
                    }
                    small { (about::stage(msg, &lottery.state)) " · " (msg.counted(count(taking_part(&lottery.state)), rules)) }
                }
            };
            match roles.takes_part(lottery) {
                true => ours.push(row),
                false => others.push(row),
            }
        }
        let body = html! {
            div.page {
                h1 { (msg.lotteries()) }
                p.actions {
                    a.button href="/lotteries/new?real" { (msg.new_real_draw()) }
                    a.button.second href="/lotteries/new" { (msg.new_test_draw()) }
                }
                p.hint { (msg.test_first()) }
                @if ours.is_empty() { p.hint { (msg.no_lottery()) } }
                ul.lines { @for row in &ours { (row) } }
                @if !others.is_empty() {
                    details { summary { (msg.other_lotteries()) } ul.lines { @for row in &others { (row) } } }
                }
            }
        };
        Ok(Reply::Page(msg.lotteries(), body))
    };
    desk.show(Tab::Lotteries, reply).await
}

/// One lottery, with these cards of the drafts about it.
pub async fn page(view: &View<'_>, cards: &[Markup]) -> Result<Markup, DeskError> {
    let (msg, lottery) = (view.msg, view.lottery);
    let job = view
        .desk
        .jobs
        .current(&job_key(&lottery.id), &Basis::State.of(&lottery.state));
    let waiting = waiting_job(view.desk, lottery);
    let facts = facts(view.session, lottery).await?;
    // In the hall, the other office's click should show at once.
    let is_live = !view.drafts.is_empty() || matches!(view.pending.wait, Wait::Choices { .. });
    let awaits_round = lottery.state.stage() == LotteryStage::Contributing;
    let organiser = authors::name(view.session, &lottery.state.organiser).await?;
    let rules = summary::of(msg, view.session, view.rules, &organiser).await?;
    let (panels, is_open) = (
        next::panels(view).await?,
        view.pending.wait == Wait::Registration,
    );
    // The notary compares the list, and then signs its lock. The card of that draft has the chances.
    let compares_first = is_open && view.notary().is_some() && panels.iter().any(|it| it.is_task);
    let is_early = is_open || matches!(view.pending.wait, Wait::Notice { .. });
    let is_busy = job.as_ref().is_some_and(|job| job.is_running());
    let shows_chances = is_early && !is_busy && !view.is_drafted(EntryKind::RosterFreeze);
    Ok(html! {
        div.page data-soon[is_live] data-until=[view.pending.wait.until_ms()] {
            div.title {
                h1 { (untrusted(&view.rules.title)) }
                @if let Some(hall) = hall_screen(view) { a href=(hall) target="_blank" rel="noreferrer" { (msg.open_hall_screen()) } }
            }
            @if view.rules.test_draw { p.test-mark { (msg.test_gives_nothing()) } }
            (progress_list(view))
            (about::absentees(msg, &lottery.state, view.now_ms))
            (widgets::job(msg, "job", job.as_deref()))
            (widgets::job(msg, "waiting", waiting.as_deref()))
            @if waiting.as_ref().is_some_and(|job| job.may_stop()) {
                section {
                    @if awaits_round { (seed::source(view)) }
                    (form(&view.address("stop"), &html! { button.second { (msg.stop_waiting()) } }))
                }
            }
            @if compares_first { @for panel in &panels { (panel) } }
            @for card in cards { (card) }
            @if shows_chances { (chances::section(view.desk, lottery).await?) }
            @if !compares_first { @for panel in &panels { (panel) } }
            (about::warnings(msg, &facts))
            (winners::section(view))
            (hall::waiting_lists(view))
            (disputes::rulings(view).await?)
            (more(view))
            (outputs::section(view.desk, lottery)?)
            section #rules { h2 { (msg.lottery_rules()) } (widgets::facts(&rules)) }
            (about::section(msg, lottery, &facts))
        }
    })
}

/// The address of the lottery on the public page, which nodes serve, too.
fn hall_screen(view: &View<'_>) -> Option<String> {
    let mut known = [&view.settings.page]
        .into_iter()
        .chain(&view.settings.nodes);
    let page = known.find(|it| !it.is_empty() && !it.starts_with("unix:"))?;
    let has_scheme = page.starts_with("https://") || page.starts_with("http://");
    let scheme = if has_scheme { "" } else { "http://" };
    let page = page
        .split('#')
        .next()
        .unwrap_or_default()
        .trim_end_matches('/');
    let slash = if page.ends_with(".html") { "" } else { "/" };
    Some(format!(
        "{scheme}{page}{slash}#/lottery/{}",
        view.lottery.id
    ))
}

/// What else the office can do, but does not have to.
fn more(view: &View<'_>) -> Markup {
    let (msg, state) = (view.msg, &view.lottery.state);
    // Also while the list is open: the registrar cannot change a row that is registered.
    let is_open = state.stage() == LotteryStage::Open;
    let may_correct = (!is_open || state.rows > state.seen_rows)
        && is_correctable(state, view.now_ms)
        && !view.is_drafted(EntryKind::RosterCorrection);
    let hint = if is_open {
        msg.remove_more_hint()
    } else {
        msg.remove_hint()
    };
    let steps = html! {
        @if view.notary().is_some() && may_correct {
            details #correct {
                summary { (msg.correct_list()) }
                (form(&view.address("correct"), &html! {
                    (field(&msg.numbers_to_remove(), &hint, &html! { input name="remove" autocomplete="off" required[is_open]; }))
                    (widgets::file(msg, "document", &msg.minutes(), &msg.only_hash(), Need::Required))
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
    let has_absentees = !absentees(&view.lottery.state, view.now_ms).is_empty();
    let done = |name: &str| {
        if has_absentees && name == msg.step_contributions() {
            "!"
        } else {
            "✓"
        }
    };
    html! {
        div {
            ol.steps aria-label=(msg.all_steps()) {
                @for (at, (name, applies)) in steps.iter().enumerate() {
                    @if *applies {
                        li.done[at < here].here[at == here].later[at > here] aria-current=[(at == here).then_some("step")] {
                            span aria-hidden="true" { @if at < here { (done(name)) } @else if at == here { "→" } @else { "·" } }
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
        let files = Files::of(&desk, &id)?;
        let is_offered = match file.as_str() {
            INNER | PROBLEMS => {
                List::pending(&files).is_some_and(|list| files.is_current(&file, &list.inputs()))
            }
            OUTER | OPEN_RECEIPTS => files.has(&file),
            _ => false,
        };
        if !is_offered {
            return Err(DeskError::message(
                "没有这个文件，或者它已经过时。",
                "There is no such file, or it is outdated.",
            ));
        }
        let path = files.path(&file);
        let content = own_file::read(&path);
        let content = content.map_err(|error| -> Failure { file_error(&path, &error) })?;
        let lottery = Proven::read(&*desk.session().await?, &id).await?;
        // The files of a test draw, and those from before a correction, must not pass for these.
        let title = file_name(&desk.messages().lottery_title(lottery.rules()?));
        let version = lottery.state.corrections.len() + 1;
        let name = format!("{title}-{version}-{file}");
        Ok(Reply::File(name, "application/octet-stream", content))
    };
    desk.show(Tab::Lotteries, reply).await
}
