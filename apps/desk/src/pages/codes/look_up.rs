//! One person's codes, by the number of a document. The number comes in the body of a form, and is not kept.

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_audit::code::states;
use cairn_client::system;
use cairn_lists::entered::{self, Cell};
use cairn_lists::mask::mask;
use cairn_office::code::order::overlap::Term;
use cairn_office::code::people as holders;
use maud::{Markup, html};

use super::watch::Work;
use super::{lists, people, seen};
use crate::cases::LookedUp;
use crate::desk::{Desk, Reply};
use crate::error::DeskError;
use crate::ui::form::Form;
use crate::ui::messages::Messages;
use crate::ui::widgets::{self, Tab, fact, facts, field, notice, time, untrusted};

/// The form.
pub fn form(msg: Messages) -> Markup {
    let input = html! { input name="identity" autocomplete="off" spellcheck="false" required; };
    let fields = html! { (field(&msg.identity_number(), "", &input)) button { (msg.find_it()) } };
    widgets::form("/codes/person", &fields)
}

/// Finds the codes, and leads to their page.
pub async fn find(desk: &Desk, form: &Form) -> Result<Reply, DeskError> {
    let typed = form.text("identity").trim_start_matches('\'');
    let number = entered::holder(Cell::typed(typed)).map_err(DeskError::Message)?;
    let (session, files) = (desk.session().await?, lists::issued(&desk.folder));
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
            return Ok(Reply::Redirect("/codes".to_owned()));
        };
        let (msg, session) = (desk.messages(), desk.current_session().await?);
        let (states, work) = (
            states::proven(&session, &codes, 0).await?,
            Work::read(&desk, &session).await?,
        );
        let body = html! {
            div.page {
                h1 { small { (msg.look_up_person()) } (untrusted(&name)) }
                p { strong { (fact("codes", codes.len(), &html! { @if codes.is_empty() { (msg.has_no_code_here()) } })) } " " (msg.knows_only_own_codes()) }
                @if !work.is_complete { (notice("wait", &html! { p { a href="/codes" { (msg.codes_are_being_checked()) } } })) }
                @for (code, state) in codes.iter().zip(&states) { @if let Some(state) = state {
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
                    }
                } }
                (form(msg))
            }
        };
        Ok(Reply::Page(msg.look_up_person(), body))
    };
    desk.show(Tab::Codes, reply).await
}
