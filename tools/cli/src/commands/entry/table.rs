//! The table of `cairn entry list`. It shows the names that entries write, but no values, which may have been replaced.

use cairn_audit::search::{Found, Signer};
use cairn_audit::short_ids::ShortIds;
use cairn_client::submit::reject_reason;
use cairn_ledger::apps::kv::recorded::RecordedWrite;
use cairn_proto::v1::EntryKind;

use super::show::kind_label;
use crate::certificate::role_label;
use crate::output::{self, count, many, timestamp};

/// Of a larger transaction, only the first names are shown.
const MAX_NAMES: usize = 3;
/// A longer name is cut, so that it does not widen all rows.
const MAX_NAME_CHARS: usize = 60;

/// The rows of a table, and its optional columns.
#[derive(Debug, Default)]
pub struct Table {
    /// Whether it has the column "approved by".
    pub has_approvers: bool,
    /// Whether it has the column "rejected".
    pub has_reasons: bool,
    rows: Vec<Row>,
}

/// An entry without its body, because a list can be long.
#[derive(Debug)]
struct Row {
    leaf: String,
    height: u64,
    timestamp_ms: u64,
    kind: String,
    names: String,
    author: Signer,
    approvers: Vec<Signer>,
    reason: &'static str,
    id: String,
}

impl Table {
    /// Adds a row.
    pub fn add(&mut self, found: Found) {
        let mut kind = kind_label(found.envelope.kind());
        if found.envelope.kind() == EntryKind::Transaction {
            kind = format!("{kind} of {}", many(found.values.len() as u64, "write"));
        }
        self.rows.push(Row {
            leaf: found
                .outcome
                .map_or("-".to_owned(), |leaf| leaf.to_string()),
            height: found.height,
            timestamp_ms: found.timestamp_ms,
            kind,
            names: names(&found.writes()),
            reason: found.outcome.err().map(reject_reason).unwrap_or_default(),
            id: found.id.to_string(),
            author: found.author,
            approvers: found.approvers,
        });
    }

    /// Prints the table. It has the column "names" only if an entry writes to a register.
    pub fn print(&self) {
        let columns = [
            ("leaf", true),
            ("block", true),
            ("ledger time", true),
            ("kind", true),
            ("names", self.rows.iter().any(|row| !row.names.is_empty())),
            ("author", true),
            ("approved by", self.has_approvers),
            ("rejected", self.has_reasons),
            ("entry", true),
        ];
        let header = Vec::from_iter(
            columns
                .iter()
                .filter_map(|(name, is_shown)| is_shown.then_some(*name)),
        );
        let signers = self
            .rows
            .iter()
            .flat_map(|row| row.approvers.iter().chain([&row.author]));
        let short_ids = ShortIds::among(signers);
        output::table(&header, &self.rows, |row| {
            let cells = row.cells(&short_ids).into_iter().zip(columns);
            cells
                .filter_map(|(cell, (_, is_shown))| is_shown.then_some(cell))
                .collect()
        });
    }
}

impl Row {
    fn cells(&self, short_ids: &ShortIds) -> [String; 9] {
        let label = |signer: &Signer| {
            let role = role_label(signer.role);
            match short_ids.get(signer) {
                Some(id) => format!("{} ({role}, {id})", signer.name),
                None => format!("{} ({role})", signer.name),
            }
        };
        [
            self.leaf.clone(),
            self.height.to_string(),
            timestamp(self.timestamp_ms),
            self.kind.clone(),
            self.names.clone(),
            label(&self.author),
            Vec::from_iter(self.approvers.iter().map(label)).join(", "),
            self.reason.to_owned(),
            self.id.clone(),
        ]
    }
}

/// The names that get a value, and then those that are deleted.
fn names(writes: &[RecordedWrite]) -> String {
    let (deletions, puts): (Vec<_>, Vec<_>) = writes.iter().partition(|write| write.is_deletion);
    let mut parts = Vec::new();
    if !puts.is_empty() {
        parts.push(first_names(&puts));
    }
    if !deletions.is_empty() {
        parts.push(format!("deletes {}", first_names(&deletions)));
    }
    parts.join("; ")
}

/// The names are in quotes, so that none can pass for a remark.
fn first_names(writes: &[&RecordedWrite]) -> String {
    let contents = writes.iter().filter_map(|write| write.content.as_ref());
    let mut known = Vec::from_iter(contents.map(|content| content.name.as_str()));
    known.sort_unstable();
    let mut parts = Vec::from_iter(known.iter().take(MAX_NAMES).map(|name| quoted(name)));
    if known.len() > MAX_NAMES {
        parts.push(format!("{} more", count((known.len() - MAX_NAMES) as u64)));
    }
    if known.len() < writes.len() {
        parts.push(format!(
            "{} not shown",
            count((writes.len() - known.len()) as u64)
        ));
    }
    parts.join(", ")
}

fn quoted(name: &str) -> String {
    match name.char_indices().nth(MAX_NAME_CHARS) {
        Some((end, _)) => format!("\"{}\"…", &name[..end]),
        None => format!("\"{name}\""),
    }
}
