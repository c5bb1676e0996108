//! The content of an entry for people who do not know its format: labels, names instead of ids, and times.

use std::collections::BTreeMap;

use cairn_audit::code::states;
use cairn_audit::lottery::state::Proven;
use cairn_client::session::Session;
use cairn_client::{authors, terms};
use cairn_json::words::word;
use cairn_ledger::hash::{self, Hash};
use cairn_office::code::appeal;
use cairn_proto::schema::{Field, Kind, Mark, Schema};
use cairn_proto::v1;
use maud::{Markup, html};
use serde_json::{Map, Value};

use super::fields::{Referent, field_label, label, time_zone};
use crate::error::DeskError;
use crate::store::documents;
use crate::store::folder::Folder;
use crate::ui::messages::Messages;
use crate::ui::widgets::{facts, time, untrusted};

/// Digits of an id in hex.
const ID: usize = 64;
/// Values of a list that are shown one by one.
const MAX_SHOWN: usize = 20;

/// The names of what a body refers to.
pub struct BodyView {
    msg: Messages,
    /// By id or hash, in hex.
    names: BTreeMap<String, Markup>,
}

impl BodyView {
    /// Looks up all names that the body `fields` needs.
    pub async fn of(
        msg: Messages,
        folder: &Folder,
        session: &Session,
        schema: &Schema,
        fields: &Map<String, Value>,
    ) -> Result<BodyView, DeskError> {
        let mut wanted = Vec::new();
        collect(schema, fields, &mut wanted);
        let mut names = BTreeMap::new();
        for (kind, id) in wanted {
            let bytes = hex::decode(&id).unwrap_or_default();
            let hash = Hash::from_slice(&bytes).unwrap_or_default();
            let strong = |name: &str| html! { strong { (untrusted(name)) } };
            let name = match kind {
                Referent::Authors => {
                    let name = authors::name(session, &bytes).await?;
                    (!name.is_empty()).then(|| strong(&name))
                }
                Referent::Document => Some(match documents::name(folder, &bytes) {
                    Some(name) => strong(&name),
                    None => html! { (msg.ask_for_document()) },
                }),
                Referent::Lottery => Some(strong(&Proven::read(session, &hash).await?.rules()?.title)),
                Referent::Order => states::order(session, &hash).await?.0.map(|it| order(msg, it)),
                Referent::Appeal => appeal::find(session, &hash).await?.map(|filed| {
                    html! { strong { (msg.appeal_named(filed.state.leaf_index)) } " · " (order(msg, filed.order)) }
                }),
                Referent::Region | Referent::TimeZone | Referent::Other => None,
            };
            names.extend(name.map(|name| (id, name)));
        }
        Ok(BodyView { msg, names })
    }

    /// The fields that are present.
    pub fn rows(&self, schema: &Schema, fields: &Map<String, Value>) -> Vec<(String, Markup)> {
        let present = schema.fields.iter().filter_map(|field| {
            let value = fields.get(field.name).filter(|value| !is_empty(value))?;
            let mark = schema.mark(field);
            if mark == Some(Mark::Checksum) {
                return None;
            }
            Some((field_label(self.msg, field), self.value(field, mark, value)))
        });
        present.collect()
    }

    fn value(&self, field: &Field, mark: Option<Mark>, value: &Value) -> Markup {
        let msg = self.msg;
        match (&field.kind, value) {
            (_, Value::Array(all)) => html! {
                @if all.len() > MAX_SHOWN { p { (msg.item_count(all.len())) } }
                ul.inner { @for one in all.iter().take(MAX_SHOWN) { li { (self.value(field, mark, one)) } } }
            },
            (Kind::Message(inner), Value::Object(fields)) => facts(&self.rows(inner, fields)),
            (Kind::Bool, _) => html! { (msg.yes()) },
            (Kind::Enum(of), Value::String(text)) => {
                let known = of.values.iter().find(|value| word(value.name) == *text);
                let known = known.map(|value| label(msg, &value.label));
                html! { strong { (known.unwrap_or(text)) } }
            }
            (_, Value::Number(number)) => match (mark, number.as_u64()) {
                (_, Some(minutes)) if Referent::of(field) == Referent::TimeZone => {
                    html! { (time_zone(msg, minutes)) }
                }
                (Some(Mark::Time), Some(ms)) => time(ms),
                (Some(Mark::Duration), Some(ms)) => html! { (msg.duration(ms)) },
                _ => html! { (number) },
            },
            (Kind::Bytes, Value::String(text)) => self.bytes(text),
            (_, Value::String(text)) => untrusted(text),
            (_, other) => untrusted(&other.to_string()),
        }
    }

    fn bytes(&self, text: &str) -> Markup {
        if text.len() > ID && text.len().is_multiple_of(ID) && !self.names.contains_key(&text[..ID])
        {
            return html! { (self.msg.item_count(text.len() / ID)) };
        }
        let parts = (0..text.len())
            .step_by(ID)
            .map(|at| &text[at..text.len().min(at + ID)]);
        html! {
            @for (at, part) in parts.enumerate() {
                @if at > 0 { (self.msg.comma()) }
                @match self.names.get(part) {
                    Some(name) => (name),
                    None => span.code { (part) },
                }
            }
        }
    }
}

/// An order as people remember it: its day, its status and its reason.
fn order(msg: Messages, state: v1::OrderState) -> Markup {
    let order = state.order.unwrap_or_default();
    html! {
        @if let Some(effect) = &state.effect { (time(effect.timestamp_ms)) " · " }
        (terms::code_status(order.status()).in_language(msg.0)) " · " (untrusted(&order.reason))
    }
}

/// All ids and hashes with names, also those in inner messages.
fn collect(schema: &Schema, fields: &Map<String, Value>, wanted: &mut Vec<(Referent, String)>) {
    for field in schema.fields {
        let values = match fields.get(field.name) {
            Some(Value::Array(all)) => all.iter().collect(),
            Some(one) => vec![one],
            None => Vec::new(),
        };
        for value in values {
            match (&field.kind, value) {
                (Kind::Message(inner), Value::Object(fields)) => collect(inner, fields, wanted),
                (Kind::Bytes, Value::String(text)) if Referent::of(field) != Referent::Other => {
                    let ids =
                        (0..text.len() / ID).map(|at| text[at * ID..(at + 1) * ID].to_owned());
                    wanted.extend(ids.map(|id| (Referent::of(field), id)));
                }
                _ => {}
            }
        }
    }
}

fn is_empty(value: &Value) -> bool {
    match value {
        Value::Null | Value::Bool(false) => true,
        // An order without a document has the hash of nothing.
        Value::String(text) => text.is_empty() || *text == hash::plain(&[]).to_string(),
        Value::Array(all) => all.is_empty(),
        Value::Number(number) => number.as_u64() == Some(0),
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use cairn_ledger::engine::kinds;
    use cairn_proto::schema::Described as _;

    use super::*;

    /// What the signer sees of a message that has only this field, with a day's milliseconds as its value.
    fn shown(schema: &Schema, name: &str) -> Option<String> {
        let view = BodyView {
            msg: Messages::ENGLISH,
            names: BTreeMap::new(),
        };
        let fields = Map::from_iter([(name.to_owned(), 86_400_000.into())]);
        let row = view.rows(schema, &fields).pop();
        row.map(|(_, value)| value.into_string())
    }

    #[test]
    fn the_signer_sees_every_field_except_two_checksums() {
        let mut next: Vec<&Schema> = kinds::all().map(|kind| (kind.body)()).collect();
        // Writes to registers have a review of their own.
        next.retain(|schema| !["NamedValue", "Transaction"].contains(&schema.name));
        let mut hidden = Vec::new();
        while let Some(schema) = next.pop() {
            for field in schema.fields {
                if let Kind::Message(inner) = field.kind {
                    next.push(inner);
                }
                if shown(schema, field.name).is_none() {
                    hidden.push(format!("{}.{}", schema.name, field.name));
                }
            }
        }
        hidden.sort();
        assert_eq!(
            hidden,
            ["RosterFreeze.roster_root", "StatusOrder.changes_root"]
        );
    }

    #[test]
    fn a_number_is_shown_as_its_mark_says() {
        let (restart, rules) = (v1::MembershipRestart::schema(), v1::LotteryOpen::schema());
        let time = time(86_400_000).into_string();
        assert_eq!(shown(restart, "base_timestamp_ms"), Some(time));
        let day = Messages::ENGLISH.duration(86_400_000);
        assert_eq!(shown(rules, "notice_ms"), Some(day));
        assert_eq!(shown(rules, "max_rows").as_deref(), Some("86400000"));
    }
}
