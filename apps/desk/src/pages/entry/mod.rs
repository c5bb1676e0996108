//! Entries of any kind: a form for each kind. The forms follow the tables of the formats, so a new kind gets a form
//! automatically. `inputs` renders and parses a form.

mod inputs;
mod texts;

use std::sync::Arc;

use axum::extract::{Path, State};
use axum::response::Response;
use bytes::Bytes;
use cairn_admin::entries::{self, Approvals};
use cairn_client::failure::Failure;
use cairn_client::sign::check_format;
use cairn_client::{evidence, form as forms};
use cairn_keys::Purpose;
use cairn_ledger::apps::kv::recorded::is_register_write;
use cairn_ledger::engine::kinds;
use cairn_ledger::hash::Hash;
use cairn_office::lottery::general_form;
use cairn_proto::schema::Field;
use cairn_proto::v1::EntryKind;
use maud::html;
use serde_json::{Map, Value};

use crate::desk::{Desk, Reply};
use crate::error::DeskError;
use crate::exchange;
use crate::pages::codes;
use crate::pages::content::fields::{Referent, field_help, help, kind_label};
use crate::pages::content::visibility;
use crate::pages::review::{Proposal, confirmed, send_draft};
use crate::store::draft_store::StoredDraft;
use crate::store::offices::{Office, cards, own_card};
use crate::store::{folder, keys};
use crate::ui::form::Sent;
use crate::ui::widgets::{self, Tab, field};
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

/// The fields of a write to a register are computed, so only programs make such entries.
fn has_form(kind: EntryKind) -> bool {
    !is_register_write(kind)
}

fn with_form(name: &str) -> Result<&'static kinds::Kind, DeskError> {
    let kind = forms::parse_kind(name)
        .ok()
        .filter(|kind| has_form(kind.kind));
    kind.ok_or_else(DeskError::unknown_step)
}

/// All kinds that have no better place.
pub async fn list(State(desk): State<Arc<Desk>>) -> Response {
    let reply = async {
        let msg = desk.messages();
        let body = html! {
            div.page {
                h1 { (msg.any_entry()) }
                p { (msg.any_entry_hint()) }
                p { a href="/lotteries" { (msg.steps_are_on_lottery()) } }
                ul.lines {
                    @for kind in kinds::all().filter(|kind| has_form(kind.kind) && !ON_LOTTERY_PAGE.contains(&kind.kind)) {
                        @let schema = (kind.body)();
                        li { a href={ "/entry/" (forms::kind_word(kind.kind)) } { (kind_label(msg, kind)) } small { (help(msg, schema)) } }
                    }
                }
            }
        };
        Ok(Reply::Page(msg.any_entry(), body))
    };
    desk.show(Tab::Inbox, reply).await
}

/// The form of a kind.
pub async fn new_form(State(desk): State<Arc<Desk>>, Path(name): Path<String>) -> Response {
    let reply = async {
        let msg = desk.messages();
        let kind = with_form(&name)?;
        let schema = (kind.body)();
        let session = desk.session().await?;
        let own_keys = desk.keys();
        let own = keys::authors(&session, &own_keys).await?;
        if own.is_empty() {
            return Err(keys::no_key(Purpose::Author));
        }
        let mut cards = cards(&desk.folder);
        cards.extend(own_card(&own_keys, &own));
        let offices = Office::all(&session, &mut *desk.registered.lock().await, &cards).await?;
        let lotteries = match schema
            .fields
            .iter()
            .any(|it| Referent::of(it) == Referent::Lottery)
        {
            true => cairn_office::lottery::queries::list::list(&session).await?,
            false => Vec::new(),
        };
        let regions = match schema
            .fields
            .iter()
            .any(|it| Referent::of(it) == Referent::Region)
        {
            true => codes::regions(&session, &offices).await?,
            false => Default::default(),
        };
        let inputs = Inputs {
            msg,
            offices: &offices,
            lotteries: &lotteries,
            regions: &regions,
        };
        let steps = inputs.steps(schema, BODY);
        let last = html! {
            (visibility::input(msg, kind))
            @if own.len() > 1 {
                (field(&msg.signing_key(), "", &html! {
                    select name="key" {
                        @for author in &own {
                            option value=(hex::encode(&author.key.public)) { (widgets::untrusted(&author.name)) " · " (msg.role_of(author.role)) }
                        }
                    }
                }))
            }
            button { (msg.go_on()) }
        };
        let body = html! {
            div.page {
                h1 { (kind_label(msg, kind)) }
                p { (help(msg, schema)) }
                @if kind.kind == EntryKind::CheckIn { p { (msg.recorded_is_not_counted()) " " (codes::check_in_link(msg)) } }
                (widgets::form(&format!("/entry/{name}"), &widgets::in_steps(msg, &steps, &last)))
            }
        };
        Ok(Reply::Page(kind_label(msg, kind), body))
    };
    desk.show(Tab::Inbox, reply).await
}

/// The body with these fields, if the rules accept its format.
fn encode(kind: &kinds::Kind, fields: Map<String, Value>) -> Result<Bytes, DeskError> {
    let refused = |field: &Field| {
        let path = format!("{BODY}.{}", field.name);
        inputs::refused(&path, field, |msg| {
            msg.value_is_not_allowed(field_help(msg, field))
        })
    };
    let body = cairn_json::read::body(kind, fields.clone()).map_err(|error| {
        let field = cairn_json::read::invalid_field(kind, &fields);
        field.map_or_else(|| DeskError::misfilled(Failure::usage(error)), refused)
    })?;
    let body = Bytes::from(body);
    // The rules begin the details of such a rejection with the name of the field.
    let detail = kind
        .check_body(&body)
        .err()
        .map(|rejection| rejection.detail);
    let name = detail
        .as_deref()
        .and_then(|detail| detail.split([':', ',']).next());
    if let Some(field) = (kind.body)()
        .fields
        .iter()
        .find(|field| Some(field.name) == name)
    {
        return Err(refused(field));
    }
    check_format(kind.kind, &body).map_err(DeskError::misfilled)?;
    Ok(body)
}

/// Signs the entry of a filled form after its review, and submits it if nobody else has to sign.
pub async fn draft(
    State(desk): State<Arc<Desk>>,
    Path(name): Path<String>,
    sent: Sent,
) -> Response {
    let reply = async {
        let form = desk.form(sent).await?;
        let kind = with_form(&name)?;
        let mut documents = Vec::<Hash>::new();
        let fields = inputs::read(&desk.folder, &form, (kind.body)(), &mut documents)?;
        let body = encode(kind, fields)?;
        let session = desk.connect().await?.at_any_age();
        let own = keys::authors(&session, &desk.keys()).await?;
        let chosen = form.text("key");
        let mut fitting = own
            .iter()
            .filter(|it| chosen.is_empty() || hex::encode(&it.key.public) == chosen);
        let author = fitting
            .next()
            .ok_or_else(|| keys::no_key(Purpose::Author))?;
        let visibility = visibility::read(&form, kind);
        general_form::refuse_hazards(&session, kind.kind, &body).await?;
        cairn_client::erasure::refuse_in_use(&session, kind.kind, &body).await?;
        let proposal = Proposal {
            visibility,
            ..Proposal::new(kind.kind, body.clone(), author)
        };
        let signer = author
            .key
            .signer(&confirmed(&desk, &session, &form, proposal).await?)?;
        let entry = entries::compose(&session, kind.kind, visibility, body, &signer).await?;
        for document in &documents {
            evidence::before_hash(&session, &entry, document, &signer).await?;
        }
        let approvals = entries::approvals(&session, &entry)
            .await
            .map_err(DeskError::misfilled)?;
        let name = format!(
            "{}.draft",
            folder::file_name(&kind_label(desk.messages(), kind))
        );
        let draft = send_draft(&desk, &session, &form, entry, &name, &*signer).await?;
        if !matches!(approvals, Approvals::Missing(awaited) if !awaited.is_empty()) {
            exchange::submit(&desk, &StoredDraft::read(&desk.folder, &draft)?).await?;
        }
        Ok(Reply::Redirect(format!("/draft/{draft}")))
    };
    desk.respond(Tab::Inbox, reply).await
}
