//! One person's codes, by the number of a document. The number comes in the body of a form, and is not kept.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_audit::code::states;
use cairn_client::system;
use cairn_ledger::hash::Hash;
use cairn_lists::entered::{self, Cell};
use cairn_lists::mask::mask;
use cairn_office::code::order::overlap::Term;
use cairn_office::code::paper_pass::CurrentPass;
use cairn_office::code::{codes_file, people as holders};
use maud::{Markup, html};

use super::{handouts, lists, people};
use crate::cases::{Code, LookedUp};
use crate::desk::{Desk, Reply};
use crate::error::DeskError;
use crate::pages::refusal;
use crate::ui::form::Form;
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, Tab, fact, facts, field, notice, time, untrusted};
use crate::workflows::codes::seen;
use crate::workflows::codes::tasks::Task;
use crate::workflows::codes::watch::Work;

/// The form.
pub fn form(msg: Messages) -> Markup {
    let input = html! { input name="identity" autocomplete="off" spellcheck="false" required; };
    let fields = html! { (field(&msg.identity_number(), "", &input)) button { (msg.find_it()) } };
    widgets::form("/codes/person", &fields)
}

/// Finds the codes, and leads to their page.
pub async fn find(desk: &Desk, form: &Form) -> Result<Reply, DeskError> {
    // If this look-up fails, the previous person's status must not pass for its result.
    desk.cases.lock().looked_up = None;
    let typed = form.text("identity").trim_start_matches('\'');
    let number = entered::holder(Cell::typed(typed));
    let number =
        number.map_err(|why| refusal::at("identity", |msg| why.in_language(msg.0).to_owned()))?;
    let (session, files) = (desk.current_session().await?, lists::issued(&desk.folder));
    let held = holders::find(&session, &files, &[(0, number.clone())]).await?;
    let codes = Vec::from_iter(held.iter().map(|it| it.listed.code));
    let work = Work::without_cases(desk, &session).await?;
    let names = seen::names_of(work.past(desk), &codes).into_values();
    let id = hex::encode(system::random::<8>());
    desk.cases.lock().looked_up = Some(LookedUp {
        id: id.clone(),
        name: names
            .max_by_key(String::len)
            .unwrap_or_else(|| mask(&number)),
        codes,
    });
    Ok(Reply::Redirect(format!("/codes/person/{id}")))
}

/// The present status of the codes that were found last.
pub async fn show(State(desk): State<Arc<Desk>>, Path(id): Path<String>) -> Response {
    let reply = async {
        let found = desk.cases.lock().looked_up.clone().filter(|it| it.id == id);
        let Some(LookedUp { name, codes, .. }) = found else {
            let msg = desk.messages();
            return Ok(page(msg, &html! { h1 { (msg.look_up_person()) } }));
        };
        let (msg, session) = (desk.messages(), desk.current_session().await?);
        let (states, work) = (
            states::proven(&session, &codes, 0).await?,
            Work::read(&desk, &session).await?,
        );
        let unfinished = unfinished_orders(&desk, &work, &codes)?;
        let has_page = !desk.settings().page.is_empty();
        let person = html! {
            h1 { small { (msg.look_up_person()) } (untrusted(&name)) }
            p { strong { (fact("codes", codes.len(), &html! { @if codes.is_empty() { (msg.has_no_code_here()) } })) } " " (msg.knows_only_own_codes()) }
            @if !work.is_complete { (notice("wait", &html! { p { a href="/codes" { (msg.codes_are_being_checked()) } } })) }
            @for (at, (code, state)) in codes.iter().zip(&states).enumerate() { @if let Some(state) = state {
                section.next {
                    (facts(&[
                        (msg.status_now(), people::status(msg, state)),
                        (msg.region(), untrusted(&state.region)),
                        (msg.code_is_valid_until(), time(state.valid_until_ms)),
                        (msg.digits_on_sheet(), html! { (people::digits(code)) }),
                    ]))
                    @let shortfall = work.case(code).and_then(|it| it.holding.shortfall(Term::of_code(state), system::now_ms()));
                    @if let Some((_, holds)) = shortfall {
                        (notice("care", &html! { p { a href="/codes" { (msg.further_order_holds()) } " " (people::term(msg, holds.term)) } }))
                    }
                    @for (_, task) in unfinished.iter().filter(|(listed, _)| listed == code) { (unfinished_order(msg, task)) }
                    p.actions {
                        a.button.second href={ "/codes/person/" (id) "/" (at) "/pass" } target="_blank" { (msg.print_paper_pass()) }
                        @if has_page { a.button.second href={ "/codes/person/" (id) "/" (at) "/sheet" } target="_blank" { (msg.print_own_sheet()) } }
                    }
                    p.hint { (msg.give_only_to_holder()) @if !has_page { " " a href="/settings/connection" { (msg.code_links_need_page()) } } }
                }
            } }
        };
        Ok(page(msg, &person))
    };
    desk.show(Tab::Codes, reply).await
}

/// A person's codes above the form. They are `data-live`, so that they disappear even while the clerk is typing.
fn page(msg: Messages, person: &Markup) -> Reply {
    let body = html! { div.page { div #person data-live { (person) } (form(msg)) } };
    Reply::Page(msg.look_up_person(), body)
}

/// The orders that list one of these codes and have not taken effect, each with that code.
fn unfinished_orders<'a>(
    desk: &Desk,
    work: &'a Work,
    codes: &[Code],
) -> Result<Vec<(Code, &'a Task)>, DeskError> {
    let mut found = Vec::new();
    for task in work.tasks.iter().filter(|task| !task.is_done()) {
        let listed = task
            .to_order(&desk.folder)?
            .into_iter()
            .flat_map(|order| order.codes.codes);
        found.extend(
            listed
                .filter(|listed| codes.contains(&listed.code))
                .map(|listed| (listed.code, task)),
        );
    }
    Ok(found)
}

fn unfinished_order(msg: Messages, task: &Task) -> Markup {
    let title = task.title(msg);
    let text = if task.changed_lines.is_empty() {
        msg.task_is_unfinished(title)
    } else {
        msg.order_is_stuck(title)
    };
    let body = html! {
        p { strong { (fact("unfinished_order", &task.id, &html! { (msg.order_for_person_is_open()) })) } }
        p { a href={ "/codes#order-" (task.id) } { (text) } }
    };
    notice("care", &body)
}

/// A pass on paper for one of the codes that were found last. It has the salt, because gates compare it with the ID card.
pub async fn paper_pass(
    State(desk): State<Arc<Desk>>,
    Path((id, at)): Path<(String, usize)>,
) -> Response {
    let reply = async {
        let (code, issue) = found_code(&desk, &id, at)?;
        let issued = codes_file::read_new(&issue.codes(&desk.folder))?;
        let salt = issued
            .iter()
            .find(|new| new.code == code.0)
            .and_then(|new| new.salt);
        let pass = CurrentPass::fetch(&*desk.current_session().await?, &code, salt).await?;
        Ok(handouts::printable(
            "pass.html".to_owned(),
            pass.on_paper()?,
        ))
    };
    desk.show(Tab::Codes, reply).await
}

/// The holder's sheet for one of the codes that were found last.
pub async fn sheet(
    State(desk): State<Arc<Desk>>,
    Path((id, at)): Path<(String, usize)>,
) -> Response {
    let reply = async {
        let (code, issue) = found_code(&desk, &id, at)?;
        handouts::print(&desk, &issue, |handout| handout.part_of(&code)).await
    };
    desk.show(Tab::Codes, reply).await
}

/// A code of the look-up with this id, and the task that has issued it.
fn found_code(desk: &Desk, id: &str, at: usize) -> Result<(Hash, Task), DeskError> {
    let is_old = || DeskError::Message(Messages::both(Messages::look_up_again));
    let found = desk
        .cases
        .lock()
        .looked_up
        .clone()
        .filter(|found| found.id == id);
    let code = found
        .and_then(|found| found.codes.get(at).copied())
        .ok_or_else(is_old)?;
    for task in Task::all(&desk.folder) {
        if let Some(record) = task.record(&desk.folder)
            && !codes_file::lines_of(&record.codes, |issued| *issued == code)?.is_empty()
        {
            return Ok((Hash(code), task));
        }
    }
    Err(is_old())
}
