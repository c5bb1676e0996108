//! What forms and views know about the fields of messages: their labels, and what their values refer to.

use cairn_ledger::kinds::Kind;
use cairn_office::language::Language;
use cairn_office::terms;
use cairn_proto::schema::{Field, Label};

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

/// What people should know about a field or a message. The English comments begin with the encoding.
pub fn help(msg: Messages, label: &Label, doc: &'static str) -> String {
    if msg.0 == Language::Chinese {
        return label.help.to_owned();
    }
    let plain = match doc.split_once(": ") {
        Some((encoding, rest)) if encoding.starts_with(|c: char| c.is_ascii_digit()) => rest,
        _ => doc,
    };
    let plain = plain.split(" Since edition").next().unwrap_or_default();
    let mut letters = plain.chars();
    let first = letters.next().map(char::to_uppercase);
    first.into_iter().flatten().chain(letters).collect()
}

/// What a kind of entry is called.
pub fn kind_label(msg: Messages, kind: &Kind) -> String {
    terms::kind(kind.kind).in_language(msg.0).to_owned()
}

/// Whether a number of milliseconds is a time, not a duration.
pub fn is_timestamp(field: &Field) -> bool {
    field.doc.contains("since 1970") || field.name.ends_with("timestamp_ms")
}
