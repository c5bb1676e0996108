//! What forms and views know about the fields of messages: their labels, and what their values refer to.

use cairn_client::language::Language;
use cairn_client::terms;
use cairn_ledger::engine::kinds::Kind;
use cairn_proto::schema::{self, Field, Label, Schema};

use crate::ui::messages::Messages;

/// The minutes of a day.
pub const DAY_MINUTES: u64 = 1_440;
/// By how many minutes Beijing is ahead of UTC.
pub const BEIJING_MINUTES: u64 = 480;

/// What the value of a field stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Referent {
    /// Authors, by id.
    Authors,
    /// A lottery, by id.
    Lottery,
    /// A document, by its hash.
    Document,
    /// An order for health codes, by id.
    Order,
    /// An appeal, by id.
    Appeal,
    /// A region, by its name.
    Region,
    /// A time zone, as the minutes by which its day begins before midnight UTC.
    TimeZone,
    /// Anything else.
    Other,
}

impl Referent {
    /// What this field names.
    pub fn of(field: &Field) -> Referent {
        match field.name {
            "notary" | "registrar" | "institute" | "authority" | "author" | "stations"
            | "granters" | "approver" => Referent::Authors,
            "order_id" | "corrects" | "correcting_order_id" => Referent::Order,
            "appeal_id" => Referent::Appeal,
            "region" => Referent::Region,
            "day_offset_minutes" => Referent::TimeZone,
            "lottery_id" => Referent::Lottery,
            "document_hash"
            | "evidence_hash"
            | "hash"
            | "evidence_commitment"
            | "statement_commitment"
            | "reasons_commitment" => Referent::Document,
            _ => Referent::Other,
        }
    }
}

/// A label in the user's language.
pub fn label(msg: Messages, label: &Label) -> &'static str {
    msg.pick(label.zh, label.en)
}

/// What a field is called.
pub fn field_label(msg: Messages, field: &Field) -> String {
    match Referent::of(field) {
        Referent::TimeZone => msg.time_zone(),
        _ => label(msg, &field.label).to_owned(),
    }
}

/// The name of the time zone whose day begins so many minutes before midnight UTC.
pub fn time_zone(msg: Messages, minutes: u64) -> String {
    let hours = |minutes: u64| format!("{}:{:02}", minutes / 60, minutes % 60);
    match minutes {
        BEIJING_MINUTES => msg.beijing_time(),
        ..=720 => msg.ahead_of_utc(hours(minutes)),
        _ => msg.behind_utc(hours(DAY_MINUTES.saturating_sub(minutes))),
    }
}

/// What people should know about a message.
pub fn help(msg: Messages, schema: &Schema) -> String {
    msg.pick(schema.label.help, schema.doc).to_owned()
}

/// What people should know about a field. In English that is its comment, without what only programmers
/// need: the length of bytes at its beginning, and the edition at its end.
pub fn field_help(msg: Messages, field: &Field) -> String {
    if Referent::of(field) == Referent::TimeZone {
        return msg.time_zone_hint();
    }
    if msg.0 == Language::Chinese {
        return field.label.help.to_owned();
    }
    let plain = match (&field.kind, field.doc.split_once(": ")) {
        (schema::Kind::Bytes, Some((length, rest)))
            if length.starts_with(|c: char| c.is_ascii_digit()) =>
        {
            rest
        }
        _ => field.doc,
    };
    let edition = format!(" Since edition {}.", field.since);
    let mut letters = plain.trim_end_matches(&edition).chars();
    let first = letters.next().map(char::to_uppercase);
    first.into_iter().flatten().chain(letters).collect()
}

/// What a kind of entry is called.
pub fn kind_label(msg: Messages, kind: &Kind) -> String {
    terms::kind(kind.kind).in_language(msg.0).to_owned()
}
