//! What forms and views know about the fields of messages: their labels, and what their values refer to.

use cairn_ledger::kinds::Kind;
use cairn_office::language::Language;
use cairn_proto::schema::{ENTRY_KIND, Field, Label};

use crate::ui::messages::Words;

/// What the bytes of a field stand for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Names {
    /// Authors, by id.
    Authors,
    /// A lottery, by id.
    Lottery,
    /// A document, by its hash.
    Document,
    /// Anything else.
    Other,
}

impl Names {
    /// What this field names.
    pub fn of(field: &Field) -> Names {
        match field.name {
            "notary" | "registrar" | "institute" | "authority" | "author" | "stations"
            | "granters" => Names::Authors,
            "lottery_id" => Names::Lottery,
            "document_hash"
            | "evidence_hash"
            | "hash"
            | "evidence_commitment"
            | "statement_commitment"
            | "reasons_commitment" => Names::Document,
            _ => Names::Other,
        }
    }
}

/// A label in the user's language.
pub fn label(w: Words, label: &Label) -> &'static str {
    w.pick(label.zh, label.en)
}

/// What people should know about a field or a message. The English comments begin with the encoding.
pub fn help(w: Words, label: &Label, doc: &'static str) -> String {
    if w.0 == Language::Chinese {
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
pub fn kind_label(w: Words, kind: &Kind) -> String {
    let value = ENTRY_KIND.value(kind.kind as i32);
    value.map_or_else(String::new, |value| label(w, &value.label).to_owned())
}

/// Whether a number of milliseconds is a time, not a duration.
pub fn is_moment(field: &Field) -> bool {
    field.doc.contains("since 1970") || field.name.ends_with("timestamp_ms")
}
