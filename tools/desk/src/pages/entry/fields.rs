//! What forms and views know about the fields of messages: their labels, and what their values refer to.

use cairn_ledger::kinds::Kind;
use cairn_office::language::Language;
use cairn_office::terms;
use cairn_proto::schema::{self, Field, Label, Schema};

use crate::ui::messages::Messages;

/// What the bytes of a field stand for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Referent {
    /// Authors, by id.
    Authors,
    /// A lottery, by id.
    Lottery,
    /// A document, by its hash.
    Document,
    /// Anything else.
    Other,
}

impl Referent {
    /// What this field names.
    pub fn of(field: &Field) -> Referent {
        match field.name {
            "notary" | "registrar" | "institute" | "authority" | "author" | "stations"
            | "granters" => Referent::Authors,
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

/// What people should know about a message.
pub fn help(msg: Messages, schema: &Schema) -> String {
    msg.pick(schema.label.help, schema.doc).to_owned()
}

/// What people should know about a field. In English that is its comment, without what only programmers
/// need: the length of bytes at its beginning, and the edition at its end.
pub fn field_help(msg: Messages, field: &Field) -> String {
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
