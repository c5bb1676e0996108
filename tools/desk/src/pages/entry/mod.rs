//! Entries of any kind: a form for each, and its content in words. Both follow the tables of the formats, so
//! that a new kind has them from its first day.
//!
//! `inputs` makes and reads the form, `body_view` shows an entry, and `fields` has what both need.
//! `visibility` is the choice of who may read the content.

pub mod body_view;
pub mod fields;
mod inputs;
pub mod visibility;

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use cairn_client::failure::Failure;
use cairn_client::form as forms;
use cairn_client::session::connect;
use cairn_keys::Purpose;
use cairn_ledger::hash::Hash;
use cairn_ledger::kinds;
use cairn_office::{entries, evidence};
use cairn_proto::v1::EntryKind;
use maud::html;

use crate::desk::{Desk, Reply};
use crate::error::DeskError;
use crate::exchange;
use crate::store::offices::{Office, cards, own_card};
use crate::store::{draft_store, folder, keys};
use crate::ui::form::Sent;
use crate::ui::widgets::{self, Tab, field, passphrase};
use fields::{Referent, help, kind_label};
use inputs::{BODY, Inputs};

/// Kinds whose general forms would ask for serials and ids. A lottery's page has forms that take numbers.
const ON_LOTTERY_PAGE: [EntryKind; 7] = [
    EntryKind::RosterCorrection,
    EntryKind::DiceRoll,
    EntryKind::Objection,
    EntryKind::Ruling,
    EntryKind::UnitChoices,
    EntryKind::Promotion,
    EntryKind::LotteryVoid,
];

/// All kinds that have no better place.
pub async fn list(State(desk): State<Arc<Desk>>) -> Response {
    let reply = async {
        let msg = desk.messages();
        let body = html! {
            div.page {
                h1 { (msg.any_entry()) }
                p { (msg.any_entry_hint()) }
                p { a href="/lotteries" { (msg.steps_are_on_lottery()) } }
                ul.list {
                    @for kind in kinds::all().filter(|kind| !ON_LOTTERY_PAGE.contains(&kind.kind)) {
                        @let schema = (kind.body)();
                        li { a href={ "/entry/" (forms::kind_word(kind.kind)) } { span {
                            strong { (kind_label(msg, kind)) }
                            small { (help(msg, schema)) }
                        } } }
                    }
                }
            }
        };
        Ok(Reply::Page(msg.any_entry(), body))
    };
    desk.respond(Tab::Inbox, reply).await
}

/// The form of a kind.
pub async fn new_form(State(desk): State<Arc<Desk>>, Path(name): Path<String>) -> Response {
    let reply = async {
        let msg = desk.messages();
        let kind = forms::parse_kind(&name).map_err(|_| DeskError::unknown_step())?;
        let schema = (kind.body)();
        let session = desk.session().await?;
        let own_keys = desk.keys();
        let own = keys::authors(&session, &own_keys).await?;
        if own.is_empty() {
            return Err(keys::no_key(Purpose::Author));
        }
        let mut cards = cards(&desk.folder);
        cards.extend(own_card(&own_keys, &own));
        let offices = Office::all(&session, &cards).await?;
        let lotteries = match schema
            .fields
            .iter()
            .any(|it| Referent::of(it) == Referent::Lottery)
        {
            true => cairn_office::lottery::list::list(&session).await?,
            false => Vec::new(),
        };
        let inputs = Inputs {
            msg,
            offices: &offices,
            lotteries: &lotteries,
        };
        // Whichever signs, its passphrase has the same field.
        let locked = own.iter().map(|author| &author.key);
        let locked: Vec<_> = locked.filter(|key| key.is_locked).take(1).collect();
        let body = html! {
            div.page {
                h1 { (kind_label(msg, kind)) }
                p { (help(msg, schema)) }
                (widgets::form(&format!("/entry/{name}"), &html! {
                    (inputs.of(schema, BODY))
                    (visibility::input(msg, kind))
                    @if own.len() > 1 {
                        (field(&msg.signing_key(), "", &html! {
                            select name="key" {
                                @for author in &own { option value=(hex::encode(&author.key.public)) { (widgets::untrusted(&author.name)) } }
                            }
                        }))
                    }
                    (passphrase(msg, &locked))
                    button { (msg.draft_entry()) }
                }))
            }
        };
        Ok(Reply::Page(kind_label(msg, kind), body))
    };
    desk.respond(Tab::Inbox, reply).await
}

/// Drafts the entry of a filled form. It is read once more before it is submitted.
pub async fn draft(
    State(desk): State<Arc<Desk>>,
    Path(name): Path<String>,
    sent: Sent,
) -> Response {
    let reply = async {
        let form = desk.form(sent).await?;
        let kind = forms::parse_kind(&name).map_err(|_| DeskError::unknown_step())?;
        let mut documents = Vec::<Hash>::new();
        let fields = inputs::read(&desk.folder, &form, (kind.body)(), &mut documents)?;
        let misfilled = |failure| DeskError::about_field((kind.body)(), failure);
        let body = cairn_json::read::body(kind, fields);
        let body = body.map_err(|error| misfilled(Failure::Usage(error)))?;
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
        let visibility = visibility::read(&form, kind);
        let entry = entries::compose(&session, kind.kind, visibility, body.into(), &signer).await?;
        for document in &documents {
            evidence::before_hash(&session, &entry, document, &signer).await?;
        }
        entries::approvals(&session, &entry)
            .await
            .map_err(misfilled)?;
        let name = format!(
            "{}.draft",
            folder::file_name(&kind_label(desk.messages(), kind))
        );
        let draft = draft_store::save(&desk.folder, &session.chain.id, entry, &name)?;
        exchange::send(&desk, &session, &*signer).await;
        Ok(Reply::Redirect(format!("/draft/{draft}")))
    };
    desk.respond(Tab::Inbox, reply).await
}
