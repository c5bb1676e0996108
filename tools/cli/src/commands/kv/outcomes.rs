//! Shows what `cairn kv put` or `cairn kv delete` has done with each row, or would do.

use bytes::Bytes;
use cairn_client::kv::{self, Action, Basis, Content, Listing, Outcome, Report, Row, Write};
use cairn_client::submit::reject_reason;
use cairn_ledger::encoding::visible;
use cairn_ledger::hash::Hash;
use cairn_office::kv::List;
use cairn_proto::v1::RejectReason;
use serde::{Serialize, Serializer};
use serde_json::{Map, Value, json};

use crate::exit::Failure;
use crate::global::Global;
use crate::output::{self, count, line, many};
use crate::versions;

/// Each outcome, and how many of its rows a table names. A few new ones show whether the columns are right.
const OUTCOMES: [(Outcome, usize); 14] = [
    (Outcome::New, 5),
    (Outcome::Changed, MAX_NAMED),
    (Outcome::Rewritten, MAX_NAMED),
    (Outcome::Deleted, MAX_NAMED),
    (Outcome::Unchanged, 0),
    (Outcome::Checked, 0),
    (Outcome::Repeated, 0),
    (Outcome::Superseded, MAX_NAMED),
    (Outcome::Erased, MAX_NAMED),
    (Outcome::Skipped, MAX_NAMED),
    (Outcome::Conflicting, MAX_NAMED),
    (Outcome::Restricted, MAX_NAMED),
    (Outcome::Confusable, MAX_NAMED),
    (Outcome::Absent, MAX_NAMED),
];
const MAX_NAMED: usize = 50;

/// The names that a list no longer has.
pub enum Gone {
    /// Those of the previous list.
    Previous(Vec<String>),
    /// Those of this listing of the register.
    Register(Vec<String>, Box<Listing>),
    /// Why the register could not be listed.
    Unknown(String),
}

impl Gone {
    fn names(&self) -> Option<&[String]> {
        match self {
            Gone::Previous(names) | Gone::Register(names, _) => Some(names),
            Gone::Unknown(_) => None,
        }
    }

    /// What the list was compared with, and what could not be seen.
    fn remark(&self) -> String {
        let listing = match self {
            Gone::Previous(_) => return "the previous list".to_owned(),
            Gone::Unknown(why) => {
                return format!("nothing, because the register was not listed: {why}");
            }
            Gone::Register(_, listing) => listing,
        };
        let mut parts = vec![format!("the register: {}", listing.completeness())];
        if listing.withheld > 0 {
            let names = many(listing.withheld, "restricted name");
            parts.push(format!("{names} cannot be seen without --read-own"));
        }
        if listing.erased > 0 {
            parts.push(format!(
                "{} cannot be seen",
                many(listing.erased, "erased name")
            ));
        }
        parts.join("; ")
    }
}

/// What one command has done, or would do.
pub struct Run {
    /// The outcome of each value in the list.
    pub report: Report,
    /// The drafts that were sent instead, because the author has an approver.
    pub sent: Option<Sent>,
    /// In a dry run: how the real run would fail, because the author's quota does not suffice.
    pub over_quota: Option<Failure>,
}

/// Transactions that wait for an approver.
pub struct Sent {
    pub approver_name: String,
    pub drafts: Vec<Hash>,
}

/// The outcomes of one command.
pub struct Outcomes<'a> {
    list: &'a List,
    run: &'a Run,
    rows: &'a [Row],
    gone: Option<Gone>,
    is_dry_run: bool,
}

/// The JSON of a list. The object of each row is made only while it is printed.
#[derive(Serialize)]
struct ListView<'a> {
    #[serde(flatten)]
    totals: Value,
    #[serde(serialize_with = "serialize_rows")]
    values: &'a Outcomes<'a>,
}

fn serialize_rows<S: Serializer>(
    outcomes: &&Outcomes<'_>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    serializer.collect_seq(outcomes.all().map(|(write, row)| outcomes.json(write, row)))
}

impl<'a> Outcomes<'a> {
    pub fn new(list: &'a List, run: &'a Run, gone: Option<Gone>, is_dry_run: bool) -> Self {
        Outcomes {
            list,
            run,
            rows: &run.report.rows,
            gone,
            is_dry_run,
        }
    }

    /// Prints the outcomes of a list.
    pub fn print_list(&self, global: &Global) {
        let mut view = json!({
            "is_plan": self.is_plan(),
            "recorded": self.recorded(),
            "left_out_columns": self.list.left_out,
            "not_in_list": self.gone.as_ref().and_then(Gone::names),
            "compared_with": self.gone.as_ref().map(Gone::remark),
        });
        for (outcome, _) in OUTCOMES {
            view[outcome.key()] = self.with(outcome).count().into();
        }
        // `unchanged` counts every row that needed no entry.
        let passed_over = [
            Outcome::Unchanged,
            Outcome::Repeated,
            Outcome::Superseded,
            Outcome::Erased,
            Outcome::Skipped,
        ];
        view["unchanged"] = passed_over
            .iter()
            .flat_map(|it| self.with(*it))
            .count()
            .into();
        view["equal"] = self.with(Outcome::Unchanged).count().into();
        view["drafts"] = self.drafts().into();
        let view = ListView {
            totals: view,
            values: self,
        };
        output::print(global, &view, |_| self.table());
    }

    /// The ids of the drafts that wait for the approver.
    fn drafts(&self) -> Vec<String> {
        let drafts = self.run.sent.iter().flat_map(|sent| &sent.drafts);
        drafts.map(Hash::to_string).collect()
    }

    /// Prints the outcome of the only value. If that was refused, the error says all.
    pub fn print_single(&self, global: &Global) {
        let write = &self.list.writes[0];
        let row = &self.rows[0];
        let mut view = self.json(write, row);
        let is_plan = self.is_dry_run || self.run.sent.is_some();
        view["is_plan"] = is_plan.into();
        view["drafts"] = self.drafts().into();
        if is_plan {
            return output::print(global, &view, |_| self.table());
        }
        let Some(written) = &row.written else {
            return;
        };
        let is_deletion = write.action != Action::Put;
        let (outcome, remark) = match row.decision.outcome {
            Outcome::Deleted => ("deleted", ""),
            Outcome::Repeated if is_deletion && written.is_replaced => (
                "deleted before",
                ", and the name has been created again since",
            ),
            Outcome::Unchanged | Outcome::Repeated if is_deletion => ("deleted before", ""),
            Outcome::Erased => ("not recorded", ", which is erased"),
            Outcome::Repeated if written.is_replaced => {
                ("recorded before", ", which has been replaced since")
            }
            Outcome::Unchanged | Outcome::Repeated => ("recorded before", ""),
            _ => ("recorded", ""),
        };
        let mut lines = vec![line(outcome, &write.put.name)];
        lines.extend(row.decision.remark.as_ref().map(|note| line("note", note)));
        lines.extend([
            line("version", format!("{}{remark}", written.version)),
            line("entry", written.entry_id),
            line("leaf", written.leaf_index),
        ]);
        output::print(global, &view, |_| lines);
    }

    /// Fails if a value was refused, or would be, or waits for the approver.
    pub fn check(&self) -> Result<(), Failure> {
        if let Some(sent) = &self.run.sent {
            let approver = visible::escape(&sent.approver_name);
            let message = format!("nothing is recorded until {approver} approves");
            let reason = reject_reason(RejectReason::ApprovalMissing);
            return Err(Failure::quorum_not_met(message).with_key(reason));
        }
        let Err(failure) = kv::check_report(&self.list.writes, &self.run.report) else {
            return Ok(());
        };
        let key = failure.cause_key().to_owned();
        let failure = if !self.is_dry_run {
            failure
        } else if self.run.report.is_stopped {
            failure.during("the real run would fail in the same way")
        } else {
            // The real run's message would say that the other values are recorded.
            let message = "the real run would not put the conflicting values; read their latest values, and decide again";
            failure.map(|_| message.to_owned()).with_key(&key)
        };
        Err(self.list.with_remedies(failure, self.rows))
    }

    fn all(&self) -> impl Iterator<Item = (&'a Write, &'a Row)> + use<'a> {
        self.list.writes.iter().zip(self.rows)
    }

    fn with(&self, outcome: Outcome) -> impl Iterator<Item = (&'a Write, &'a Row)> + use<'a> {
        (self.all()).filter(move |(_, row)| row.decision.outcome == outcome)
    }

    /// Whether nothing was submitted, whatever the outcomes are.
    fn is_plan(&self) -> bool {
        self.is_dry_run || self.run.report.is_stopped || self.run.sent.is_some()
    }

    fn recorded(&self) -> u64 {
        let written = self.rows.iter().filter_map(|row| row.written.as_ref());
        written.filter(|written| written.is_new).count() as u64
    }

    fn json(&self, write: &Write, row: &Row) -> Value {
        let outcome = row.decision.outcome;
        let written = row.written.as_ref();
        let mut view = json!({
            "name": write.put.name,
            "outcome": outcome.key(),
            "remark": row.decision.remark,
            "version": row.decision.version,
            "entry_id": written.map(|written| written.entry_id.to_string()),
            "leaf_index": written.map(|written| written.leaf_index),
            "position": written.and_then(|written| written.position),
            "is_new": written.is_some_and(|written| written.is_new),
            "is_replaced": outcome == Outcome::Superseded || written.is_some_and(|written| written.is_replaced),
            "is_erased": written.is_some_and(|written| written.is_erased),
        });
        if self.is_dry_run {
            let old = old_content(write, row);
            let old_value = old.as_ref().and_then(Content::value);
            let text = str::from_utf8(&write.put.value).ok();
            view["text"] = text.filter(|_| write.action == Action::Put).into();
            view["old_state"] = old.as_ref().map_or("absent", Content::key).into();
            view["old_text"] = old_value
                .and_then(|value| str::from_utf8(value).ok())
                .into();
        }
        view
    }

    fn table(&self) -> Vec<(String, String)> {
        let mut lines = vec![if self.is_dry_run {
            line(
                "dry run",
                "nothing was put; this is what the real run would do",
            )
        } else if let Some(sent) = &self.run.sent {
            line(
                "recorded",
                format!(
                    "0, until {} approves; the values would be as follows",
                    sent.approver_name
                ),
            )
        } else if self.is_plan() {
            line(
                "recorded",
                "0, because of the refused rows; the others would be as follows",
            )
        } else {
            line("recorded", count(self.recorded()))
        }];
        for (outcome, most) in OUTCOMES {
            let total = self.with(outcome).count();
            let is_usual = matches!(
                outcome,
                Outcome::New | Outcome::Changed | Outcome::Unchanged
            );
            let is_counted_only = outcome == Outcome::New && !self.is_dry_run;
            let named = self
                .with(outcome)
                .take(if is_counted_only { 0 } else { most });
            let named = named.map(|(write, row)| self.described(write, row));
            if total > 0 || is_usual && self.rows.len() > 1 {
                lines.push(line(outcome.key(), counted(total, "", named.collect())));
            }
        }
        if self.run.sent.is_some() {
            let sign = |draft: &String| format!("cairn inbox sign {} --key FILE", &draft[..16]);
            lines.push(line(
                "the approver runs",
                Vec::from_iter(self.drafts().iter().map(sign)).join("\n"),
            ));
        }
        if !self.list.left_out.is_empty() {
            let headings = Vec::from_iter(self.list.left_out.iter().map(|heading| quoted(heading)));
            lines.push(line("columns ignored", headings.join(", ")));
        }
        if let Some(gone) = &self.gone {
            if let Some(names) = gone.names() {
                let named = names.iter().take(MAX_NAMED).map(|name| quoted(name));
                let advice =
                    "; each name keeps its value until you put a new value, or delete the name";
                let advice = if names.is_empty() { "" } else { advice };
                lines.push(line(
                    "not in the list",
                    counted(names.len(), advice, named.collect()),
                ));
            }
            lines.push(line("compared with", gone.remark()));
        }
        lines
    }

    /// A row with its remark, and in a dry run with its values.
    fn described(&self, write: &Write, row: &Row) -> String {
        let remark = row.decision.remark.clone();
        let what = remark.unwrap_or_else(|| quoted(&write.put.name));
        if !self.is_dry_run {
            return what;
        }
        if write.action != Action::Put {
            return match &row.latest {
                Some(latest) => format!("{what}: {}", versions::value(latest)),
                None => what,
            };
        }
        let new = &write.put.value;
        let values = match old_content(write, row) {
            None => shown(new),
            Some(_) if matches!(row.decision.outcome, Outcome::Rewritten) => shown(new),
            Some(old) if !row.decision.outcome.is_written() => {
                difference(&old, new, " in the register, ") + " in the list"
            }
            Some(old) => difference(&old, new, " -> "),
        };
        format!("{what}: {values}")
    }
}

/// What is known of the latest value. A restricted one may be known from its commitment.
fn old_content(write: &Write, row: &Row) -> Option<Content> {
    let content = row.latest.as_ref()?;
    Some(match (content, row.decision.outcome, &write.basis) {
        (Content::Withheld, Outcome::Unchanged | Outcome::Rewritten, _) => {
            Content::Present(write.put.value.clone())
        }
        (Content::Withheld, Outcome::Changed, Basis::Previous(Some(value)))
            if write.put.if_version.is_none() =>
        {
            Content::Present(value.clone())
        }
        _ => content.clone(),
    })
}

/// Both values, or of two JSON objects the fields that differ.
fn difference(old: &Content, new: &Bytes, between: &str) -> String {
    let object = |value: &Bytes| serde_json::from_slice::<Map<String, Value>>(value).ok();
    let mut fields = Vec::new();
    if let Some((old, new)) = old.value().and_then(object).zip(object(new)) {
        let added = new.keys().filter(|key| !old.contains_key(*key));
        for key in old
            .keys()
            .chain(added)
            .filter(|key| old.get(*key) != new.get(*key))
        {
            let [old, new] = [&old, &new]
                .map(|object| object.get(key).map_or("none".to_owned(), Value::to_string));
            fields.push(visible::escape(&format!("{key} {old}{between}{new}")).into_owned());
        }
    }
    if !fields.is_empty() {
        return fields.join("; ");
    }
    let old = old
        .value()
        .map_or_else(|| format!("({})", old.key()), shown);
    format!("{old}{between}{}", shown(new))
}

fn shown(value: &Bytes) -> String {
    versions::value(&Content::Present(value.clone()))
}

fn quoted(text: &str) -> String {
    format!("\"{}\"", visible::escape(text))
}

/// A number, and below it the first of what it counts.
fn counted(total: usize, remark: &str, mut named: Vec<String>) -> String {
    if (1..total).contains(&named.len()) {
        let more = count((total - named.len()) as u64);
        named.push(format!("and {more} more; -o json has all"));
    }
    named.insert(0, format!("{}{remark}", count(total as u64)));
    named.join("\n")
}
