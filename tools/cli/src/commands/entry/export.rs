//! Writes entries as CSV, for spreadsheet programs and databases.
//!
//! Names and bodies come from others. They are written so that a spreadsheet program neither runs them nor
//! converts them.

use bytes::Bytes;
use cairn_audit::filter::{Found, Signer};
use cairn_audit::values::{ValuesNow, WriteNow};
use cairn_client::json::{words, write};
use cairn_client::submit::reject_reason;
use cairn_client::text::timestamp;
use cairn_ledger::encoding::visible;
use cairn_ledger::engine::kinds;
use cairn_ledger::hash::Hash;
use cairn_lists::csv_writer::CsvWriter;
use cairn_proto::schema::{Described as _, Schema};
use cairn_proto::v1;
use serde_json::Value;

/// The columns, which have the names of the keys in JSON. `body` is only there on request.
const COLUMNS: [&str; 16] = [
    "leaf_index",
    "height",
    "ledger_time",
    "certified_by",
    "entry_kind",
    "outcome",
    "reason",
    "author_name",
    "approver_names",
    "subject",
    "entry_id",
    "author_id",
    "approver_ids",
    "visibility",
    "body_len",
    "body",
];

/// The further columns for a value under a name, each with its key in the value's facts.
const VALUE_COLUMNS: [(&str, &str); 8] = [
    ("value_standing", "standing"),
    ("value_as_of", "latest_as_of"),
    ("author_revoked", "author_revoked"),
    ("value_name", "name"),
    ("value_version", "version"),
    ("value_text", "text"),
    ("is_deletion", "is_deletion"),
    ("deletion_reason", "reason"),
];
const TOO_LONG: &str = "too long for a cell; JSON lines have all of it";

/// A cell of Excel has at most 32,767 UTF-16 units. It puts the rest of a longer one into the next row,
/// where it could begin like a formula.
const MAX_CELL_BYTES: usize = 32_000;

/// The lines of a CSV file, without their line ends.
#[derive(Debug, Clone, Copy)]
pub struct Csv {
    with_body: bool,
    with_values: bool,
}

impl Csv {
    /// A file with or without a column for the body as JSON.
    pub fn new(with_body: bool) -> Csv {
        Csv {
            with_body,
            with_values: false,
        }
    }

    /// A file that has bodies, and after them the columns for values under names.
    pub fn with_values() -> Csv {
        Csv {
            with_body: true,
            with_values: true,
        }
    }

    /// The first line. It begins with a byte order mark, without which Excel does not read UTF-8.
    pub fn header(self) -> String {
        let columns = &COLUMNS[..COLUMNS.len() - usize::from(!self.with_body)];
        let further = self.value_columns().iter().map(|(name, _)| name);
        let columns = columns.iter().chain(further);
        let header = line(|row| columns.for_each(|name| row.push(name)));
        format!("\u{feff}{header}")
    }

    /// The lines of an entry. With the columns for values, a transaction has a line for each write. If `subject` is
    /// the hash of one of its names, it has only the line of that name.
    pub fn rows(
        self,
        found: &Found,
        values: Option<&ValuesNow>,
        subject: Option<Hash>,
    ) -> Vec<String> {
        let Some(values) = values.filter(|_| self.with_values) else {
            return vec![self.row(found, Content::of_entry(found), &Value::Null)];
        };
        let is_subject = |now: &&WriteNow| Some(now.write.name_hash) == subject;
        let writes = match values.writes.iter().find(is_subject) {
            Some(only) => std::slice::from_ref(only),
            None => &values.writes,
        };
        let row = |now: &WriteNow| {
            let mut facts = now.facts();
            facts["latest_as_of"] = values.as_of_ms.map(timestamp).into();
            facts["author_revoked"] = values.author_revoked.into();
            self.row(found, Content::of_write(found, now), &facts)
        };
        writes.iter().map(row).collect()
    }

    /// `value` has the facts of a write, or is null.
    fn row(self, found: &Found, content: Content<'_>, value: &Value) -> String {
        let approvers = |of: fn(&Signer) -> String| {
            let all: Vec<String> = found.approvers.iter().map(of).collect();
            all.join(", ")
        };
        let envelope = &found.envelope;
        let first = [
            found
                .outcome
                .map(|leaf| leaf.to_string())
                .unwrap_or_default(),
            found.height.to_string(),
            timestamp(found.timestamp_ms),
            timestamp(found.certified_by_ms),
            words::kind_word(envelope.kind()),
            outcome(found).to_owned(),
            found.outcome.err().map_or("", reject_reason).to_owned(),
        ];
        let last = [
            content.subject,
            found.id.to_string(),
            hex::encode(&found.author.id),
            approvers(|one| hex::encode(&one.id)),
            content.visibility,
            envelope.body_len.to_string(),
        ];
        line(|row| {
            first.iter().for_each(|field| row.push(field));
            push_foreign(row, &found.author.name);
            push_foreign(row, &approvers(|one| one.name.clone()));
            last.iter().for_each(|field| row.push(field));
            if self.with_body {
                row.push(&body_cell(
                    content
                        .body
                        .and_then(|(schema, bytes)| write::message(schema, bytes)),
                ));
            }
            for (_, key) in self.value_columns() {
                match &value[key] {
                    Value::Null => row.push(""),
                    Value::String(text) if !["name", "text", "reason"].contains(key) => {
                        row.push(text)
                    }
                    Value::String(text) if visible::escape(text).len() > MAX_CELL_BYTES => {
                        row.push(TOO_LONG);
                    }
                    Value::String(text) => push_foreign(row, text),
                    other => row.push(&other.to_string()),
                }
            }
        })
    }

    fn value_columns(self) -> &'static [(&'static str, &'static str)] {
        if self.with_values {
            &VALUE_COLUMNS
        } else {
            &[]
        }
    }
}

/// The columns in which the line of a write differs from that of its transaction.
struct Content<'a> {
    subject: String,
    visibility: String,
    body: Option<(&'static Schema, &'a Bytes)>,
}

impl<'a> Content<'a> {
    fn of_entry(found: &'a Found) -> Self {
        let schema = kinds::of(found.envelope.kind()).map(|kind| (kind.body)());
        Content {
            subject: hex::encode(&found.envelope.subject),
            visibility: visibility(found),
            body: schema.zip(found.body.as_ref()),
        }
    }

    fn of_write(found: &'a Found, now: &WriteNow) -> Self {
        let Some(position) = now.write.position else {
            return Content::of_entry(found);
        };
        let value = found
            .values
            .get(usize::from(position))
            .filter(|value| !value.is_empty());
        let visibility = if now.write.is_public {
            "public"
        } else {
            "restricted"
        };
        Content {
            subject: now.write.name_hash.to_string(),
            visibility: visibility.to_owned(),
            body: value.map(|value| (v1::NamedValue::schema(), value)),
        }
    }
}

/// `accepted` or `rejected`.
pub fn outcome(found: &Found) -> &'static str {
    found.outcome.map_or("rejected", |_| "accepted")
}

/// `public` or `restricted`.
pub fn visibility(found: &Found) -> String {
    words::bare(found.envelope.visibility().as_str_name(), "VISIBILITY_")
}

/// The fields of the body. None if the node did not show it, or if it is malformed.
pub fn body(found: &Found) -> Option<Value> {
    let kind = kinds::of(found.envelope.kind())?;
    write::message((kind.body)(), found.body.as_ref()?)
}

fn body_cell(body: Option<Value>) -> String {
    let text = body.map(|body| visible::escape_json(body.to_string()));
    match text.unwrap_or_default() {
        text if text.len() <= MAX_CELL_BYTES => text,
        _ => TOO_LONG.to_owned(),
    }
}

/// Adds a text of somebody else. One that could be a formula, a number or a date gets an apostrophe.
fn push_foreign(row: &mut CsvWriter<Vec<u8>>, text: &str) {
    let text = visible::escape(text);
    let may_change = |c: char| c.is_numeric() || c.is_whitespace() || ".(".contains(c);
    row.push_marked(&text, text.starts_with(may_change));
}

fn line(fill: impl FnOnce(&mut CsvWriter<Vec<u8>>)) -> String {
    let mut writer = CsvWriter::with_buffer(Vec::new(), 1 << 10);
    fill(&mut writer);
    // Writing to memory does not fail.
    let _ = writer.end_row();
    let bytes = writer.finish().unwrap_or_default();
    String::from_utf8_lossy(&bytes)
        .trim_end_matches('\n')
        .to_owned()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    #[test]
    fn text_from_others_is_no_formula_number_date_or_new_row() {
        for (text, written) in [
            ("=1+1", "'=1+1"),
            ("＠SUM(A1)", "'＠SUM(A1)"),
            (" =1", "' =1"),
            ("0012", "'0012"),
            ("3-1", "'3-1"),
            ("a\n=1", "a[U+000A]=1"),
            ("a\",=1", "\"a\"\",=1\""),
            ("湖滨公证处", "湖滨公证处"),
        ] {
            assert_eq!(line(|row| push_foreign(row, text)), written);
        }
    }

    #[test]
    fn a_body_fits_into_a_cell() {
        let cell = |length| body_cell(Some(json!({"title": "x".repeat(length)})));
        assert!(cell(100).starts_with("{\"title\""));
        assert!(cell(MAX_CELL_BYTES).starts_with("too long"));
    }
}
