//! Entries of any kind: a form for each, and its content in words. Both follow the tables of the formats, so
//! that a new kind has them from its first day.

pub mod body_view;
pub mod fields;
mod inputs;

use std::path::PathBuf;
use std::sync::Arc;

use axum::extract::{Multipart, Path, State};
use axum::response::Response;
use cairn_client::failure::Failure;
use cairn_client::form as forms;
use cairn_client::session::connect;
use cairn_keys::Purpose;
use cairn_ledger::kinds;
use cairn_office::{entries, evidence};
use cairn_proto::v1::Visibility;
use maud::html;

use crate::desk::{Answer, Desk};
use crate::store::offices::{Office, cards, own_card};
use crate::store::{draft_store, folder, keys};
use crate::ui::form::Form;
use crate::ui::widgets::{self, Tab, field, passphrase};
use fields::{Names, help, kind_label};
use inputs::{BODY, Inputs};

/// All kinds.
pub async fn list(State(desk): State<Arc<Desk>>) -> Response {
    let shown = async {
        let w = desk.words();
        let body = html! {
            div.page {
                h1 { (w.any_entry()) }
                p { (w.any_entry_hint()) }
                ul.list {
                    @for kind in kinds::all() {
                        @let schema = (kind.body)();
                        li { a href={ "/entry/" (forms::kind_word(kind.kind)) } { span {
                            strong { (kind_label(w, kind)) }
                            small { (help(w, &schema.label, schema.doc)) }
                        } } }
                    }
                }
            }
        };
        Ok(Answer::Page(w.any_entry(), body))
    };
    desk.answer(Tab::Inbox, shown).await
}

/// The form of a kind.
pub async fn blank(State(desk): State<Arc<Desk>>, Path(name): Path<String>) -> Response {
    let shown = async {
        let w = desk.words();
        let kind = forms::parse_kind(&name).map_err(Failure::Usage)?;
        let schema = (kind.body)();
        let session = desk.session().await?;
        let known = desk.keys();
        let own = keys::authors(&session, &known).await?;
        if own.is_empty() {
            return Err(keys::no_key(Purpose::Author));
        }
        let mut cards = cards(&desk.folder);
        cards.extend(own_card(&known, &own));
        let offices = Office::all(&session, &cards).await?;
        let lotteries = match schema
            .fields
            .iter()
            .any(|it| Names::of(it) == Names::Lottery)
        {
            true => cairn_office::lottery::list::list(&session).await?,
            false => Vec::new(),
        };
        let inputs = Inputs {
            w,
            offices: &offices,
            lotteries: &lotteries,
        };
        // Whichever signs, its passphrase has the same field.
        let locked = own.iter().map(|author| &author.key);
        let locked: Vec<_> = locked.filter(|key| key.is_locked).take(1).collect();
        let body = html! {
            div.page {
                h1 { (kind_label(w, kind)) }
                p { (help(w, &schema.label, schema.doc)) }
                (widgets::form(&format!("/entry/{name}"), &html! {
                    (inputs.of(schema, BODY))
                    label.box {
                        input type="checkbox" name="restricted" value="yes" checked[kind.erasable];
                        " " (w.restricted())
                    }
                    @if own.len() > 1 {
                        (field(&w.signing_key(), "", &html! {
                            select name="key" {
                                @for author in &own { option value=(hex::encode(&author.key.public)) { (widgets::told(&author.name)) } }
                            }
                        }))
                    }
                    (passphrase(w, &locked))
                    button { (w.draft_entry()) }
                }))
            }
        };
        Ok(Answer::Page(kind_label(w, kind), body))
    };
    desk.answer(Tab::Inbox, shown).await
}

/// Drafts the entry of a filled form. It is read once more before it is submitted.
pub async fn draft(
    State(desk): State<Arc<Desk>>,
    Path(name): Path<String>,
    parts: Multipart,
) -> Response {
    let drafted = async {
        let form = Form::read(&desk.folder, parts).await?;
        let kind = forms::parse_kind(&name).map_err(Failure::Usage)?;
        let mut documents = Vec::<PathBuf>::new();
        let fields = inputs::read(&desk.folder, &form, (kind.body)(), &mut documents)?;
        let body = cairn_json::read::body(kind, fields).map_err(Failure::Usage)?;
        let session = connect(&desk.connection()?).await?;
        let own = keys::authors(&session, &desk.keys()).await?;
        let chosen = form.text("key");
        let mut fitting = own
            .iter()
            .filter(|it| chosen.is_empty() || hex::encode(&it.key.public) == chosen);
        let author = fitting
            .next()
            .ok_or_else(|| keys::no_key(Purpose::Author))?;
        let signer = author.key.signer(&form.passphrases())?;
        let visibility = match form.is_set("restricted") {
            true => Visibility::Restricted,
            false => Visibility::Public,
        };
        let entry = entries::compose(&session, kind.kind, visibility, body.into(), &signer).await?;
        for document in &documents {
            evidence::before(&session, &entry, document, &signer).await?;
        }
        entries::approvals(&session, &entry).await?;
        let name = format!(
            "{}.draft",
            folder::file_name(&kind_label(desk.words(), kind))
        );
        let draft = draft_store::keep(&desk.folder, &session.chain.id, entry, &name)?;
        Ok(Answer::Go(format!("/draft/{draft}")))
    };
    desk.answer(Tab::Inbox, drafted).await
}
