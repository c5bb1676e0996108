//! `cairn intake list`: shows the records of a journal and their state.

use std::path::Path;

use cairn_client::submit::reject_reason;
use cairn_ledger::apps::health_codes::intake::Fact;
use cairn_office::intake::{JournalFile, code_of, is_accepted};
use cairn_proto::v1::EntryKind;
use serde::Serialize;

use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, count, timestamp};

/// A record, as it is printed.
#[derive(Debug, Serialize)]
pub struct RecordView {
    record: u64,
    at_ms: u64,
    what: &'static str,
    code: String,
    state: String,
    leaf_index: Option<u64>,
}

/// The name of a kind of record.
fn kind_label(kind: EntryKind) -> &'static str {
    match kind {
        EntryKind::CodeIssue => "registration",
        EntryKind::CheckIn => "test",
        _ => "unknown",
    }
}

fn view(fact: &Fact) -> RecordView {
    let state = match (&fact.settled, &fact.handed_in) {
        (Some(_), _) if is_accepted(fact) => "on the ledger".to_owned(),
        (Some(settled), _) => format!("rejected: {}", reject_reason(settled.reason())),
        (None, Some(_)) => "handed in".to_owned(),
        (None, None) => "waits".to_owned(),
    };
    let accepted = fact.settled.as_ref().filter(|_| is_accepted(fact));
    RecordView {
        record: fact.sequence,
        at_ms: fact.at_ms,
        what: kind_label(fact.fact.kind()),
        code: hex::encode(code_of(&fact.fact)),
        state,
        leaf_index: accepted.map(|settled| settled.leaf_index),
    }
}

/// Lists the records of a journal.
pub fn run(global: &Global, path: &Path, open: bool) -> Result<(), Failure> {
    let journal = JournalFile::read(path)?;
    let facts = journal
        .facts
        .iter()
        .filter(|fact| !open || !is_accepted(fact));
    let facts: Vec<RecordView> = facts.map(view).collect();
    let header = ["record", "device's clock", "what", "code", "state"];
    output::rows(global, &facts, &header, |fact| {
        vec![
            count(fact.record),
            timestamp(fact.at_ms),
            fact.what.to_owned(),
            fact.code.clone(),
            fact.state.clone(),
        ]
    });
    Ok(())
}
