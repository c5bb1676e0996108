//! The pages of lotteries: all of them, and one with the office's next step.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_client::failure::Failure;
use cairn_client::system;
use cairn_client::text::count;
use cairn_ledger::lottery::journey::is_test_draw;
use cairn_ledger::lottery::rows::taking_part;
use cairn_ledger::lottery::schedule::Wait;
use cairn_office::lottery::list::{facts, list as lotteries};
use cairn_office::lottery::state::Proven;
use cairn_platform::own_file;
use cairn_proto::v1::{self, LotteryStage};
use maud::{Markup, html};

use super::files::{Files, INNER, OPEN_RECEIPTS, OUTER, PUBLIC, REPORT, WINNERS};
use super::jobs::{export_job_key, job_key};
use super::panels::Panels;
use super::roles::Roles;
use super::{about, list};
use crate::desk::{Desk, Reply, parse_id};
use crate::error::DeskError;
use crate::store::folder::{file_error, file_name};
use crate::store::keys;
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, Tab, untrusted};

/// All lotteries: first those in which the office takes part.
pub async fn list(State(desk): State<Arc<Desk>>) -> Response {
    let reply = async {
        let msg = desk.messages();
        let session = desk.session().await?;
        let own = keys::authors(&session, &desk.keys()).await?;
        let roles = Roles::new(desk.keys(), own);
        let (mut ours, mut others) = (Vec::new(), Vec::new());
        for lottery in lotteries(&session).await?.iter().rev() {
            let rules = lottery.rules()?;
            let offices = [&rules.notary, &rules.registrar, &rules.institute];
            let is_ours = offices.iter().any(|id| roles.is(id).is_some())
                || roles.is(&lottery.state.organiser).is_some()
                || roles.contributes(&rules.contributors).is_some();
            let row = html! {
                li { a href={ "/lottery/" (lottery.id) } { span {
                    strong { (untrusted(&rules.title)) }
                    @if rules.test_draw { " " strong.red { (msg.test_draw()) } }
                    small { (msg.stage(lottery.state.stage())) " · " (msg.people_count(count(taking_part(&lottery.state)))) }
                } } }
            };
            match is_ours {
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

/// One lottery.
pub async fn show(State(desk): State<Arc<Desk>>, Path(name): Path<String>) -> Response {
    let reply = async {
        let msg = desk.messages();
        let id = parse_id(&name)?;
        let session = desk.session().await?;
        let lottery = Proven::read(&session, &id).await?;
        let own = keys::authors(&session, &desk.keys()).await?;
        let panels = Panels {
            msg,
            files: Files::of(&desk, &id)?,
            settings: desk.settings(),
            roles: Roles::new(desk.keys(), own),
            session: &session,
            lottery: &lottery,
        };
        let wait = lottery.waits_for(&session.chain, system::now_ms())?;
        let job = desk.jobs.get(&job_key(&id));
        let writing = desk.jobs.get(&export_job_key(&id));
        let may_stop = job.as_ref().is_some_and(|job| job.may_stop());
        let is_busy = job.as_ref().is_some_and(|job| job.is_running());
        let facts = facts(&session, &lottery).await?;
        let title = lottery.rules()?.title.clone();
        let body = html! {
            div.page {
                h1 { (untrusted(&title)) }
                @if is_test_draw(&lottery.state) { p.test-mark { (msg.test_gives_nothing()) } }
                (about::warnings(msg, &facts))
                (widgets::job(msg, "job", job.as_deref()))
                @if may_stop { (widgets::form(&format!("/lottery/{id}/stop"), &html! { button.second { (msg.stop_waiting()) } })) }
                (panels.public_preview())
                @if !is_busy { (panels.next(&wait).await?) }
                (about::section(msg, &lottery, &facts))
                (progress_list(msg, &lottery.state, &wait))
                (widgets::job(msg, "writing", writing.as_deref()))
                (panels.files_to_save())
                (panels.more(&wait)?)
            }
        };
        Ok(Reply::Page(title, body))
    };
    desk.respond(Tab::Lotteries, reply).await
}

/// All steps, with the present one marked.
fn progress_list(msg: Messages, state: &v1::LotteryState, wait: &Wait<'_>) -> Markup {
    let rules = state.rules.as_ref();
    let has = |of: fn(&v1::LotteryOpen) -> bool| rules.is_some_and(of);
    let steps = [
        (msg.step_list(), true),
        (msg.step_notice(), has(|rules| rules.notice_ms > 0)),
        (msg.step_digits(), has(|rules| rules.with_dice)),
        (msg.step_contributions(), true),
        (msg.step_draw(), true),
        (msg.step_results(), true),
        (msg.step_certificate(), !is_test_draw(state)),
        (
            msg.step_choices(),
            has(|rules| rules.order_of_choice && !rules.test_draw),
        ),
    ];
    let here = match wait {
        Wait::Registration => 0,
        Wait::Notice { .. } => 1,
        Wait::Dice => 2,
        Wait::Contributions { .. } | Wait::Absentees { .. } => 3,
        Wait::Close { .. } | Wait::Round { .. } | Wait::Draw | Wait::Void { .. } => 4,
        Wait::Results { .. } => 5,
        Wait::Objections { .. } | Wait::Rulings { .. } | Wait::Certificate => 6,
        Wait::Choices { .. } => 7,
        Wait::Nothing => steps.len(),
    };
    if state.stage() == LotteryStage::Voided {
        return html! {};
    }
    html! {
        section {
            h2 { (msg.all_steps()) }
            ol.steps {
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
        let kind = match file.as_str() {
            REPORT => "text/html; charset=utf-8",
            INNER | OUTER | OPEN_RECEIPTS | PUBLIC | WINNERS | list::PROBLEMS => {
                "application/octet-stream"
            }
            _ => {
                return Err(DeskError::message(
                    "没有这个文件。",
                    "There is no such file.",
                ));
            }
        };
        let path = Files::of(&desk, &id)?.path(&file);
        let content = own_file::read(&path);
        let content = content.map_err(|error| -> Failure { file_error(&path, &error) })?;
        let lottery = Proven::read(&*desk.session().await?, &id).await?;
        let title = file_name(&lottery.rules()?.title);
        Ok(Reply::File(format!("{title}-{file}"), kind, content))
    };
    desk.respond(Tab::Lotteries, reply).await
}
