//! The review of a draft: what it says, who has signed it, and what to consider before signing.

use std::path::Path;

use bytes::Bytes;
use cairn_admin::approver;
use cairn_admin::entries::{self, Approvals};
use cairn_admin::members::losses;
use cairn_client::submit::entry_id;
use cairn_client::{drafts, form};
use cairn_files::shell::quoted_path;
use cairn_ledger::engine::kinds;
use cairn_proto::v1;
use serde::Serialize;

use super::Context;
use super::conditions::ConditionsView;
use super::writes::WritesView;
use crate::disclosure::public_part;
use crate::exit::Failure;
use crate::output::{line, timestamp};
use crate::recovery_review::RestartView;
use crate::review::{Gates, Granters, Losses, OldKeys, ReviewView, expiry_line};
use crate::steps::Steps;

/// The content of a draft, and its signatures.
#[derive(Debug, Serialize)]
pub(super) struct DraftView {
    entry_id: String,
    /// To compare the draft by telephone.
    digits: String,
    entry_kind: String,
    /// The content in the format of a form. A transaction has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    form: Option<String>,
    /// What it writes to a register.
    #[serde(skip_serializing_if = "WritesView::is_empty")]
    writes: WritesView,
    /// The versions that it requires of other names in the register.
    #[serde(skip_serializing_if = "ConditionsView::is_empty")]
    conditions: ConditionsView,
    /// The authors that the form names by their ids.
    names: Vec<Named>,
    /// Why the draft can no longer be signed or recorded.
    #[serde(skip_serializing_if = "Option::is_none")]
    outdated: Option<String>,
    /// What to consider before signing.
    warnings: Vec<String>,
    /// What it covers, if it is an erasure.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    erases: Vec<String>,
    /// How the rows in the form are numbered. None if it names no rows.
    #[serde(skip)]
    rows: Option<String>,
    visibility: &'static str,
    /// The fields of the body that everybody can read once the entry is recorded.
    public_fields: Vec<&'static str>,
    #[serde(skip)]
    public_part: String,
    not_after: String,
    signed_by: Vec<String>,
    /// The missing approvals, according to a node. Absent if no node was asked, null if nodes do not
    /// check this kind of entry before it is submitted.
    #[serde(skip_serializing_if = "Option::is_none")]
    awaits: Option<Option<Vec<String>>>,
    /// What it changes about the members, if it is about them.
    #[serde(flatten)]
    review: Option<ReviewView>,
    #[serde(flatten)]
    old_keys: OldKeys,
    #[serde(flatten)]
    granters: Granters,
    #[serde(flatten)]
    losses: Losses,
    #[serde(flatten)]
    gates: Gates,
    #[serde(skip_serializing_if = "Option::is_none")]
    restart: Option<RestartView>,
    #[serde(flatten)]
    steps: Steps,
    /// The command that shows the members' keys, if the table omits them.
    #[serde(skip)]
    keys_command: Option<String>,
    /// The draft's file, as a word of a command.
    #[serde(skip)]
    file: String,
}

/// An author that a form names.
#[derive(Debug, Serialize)]
struct Named {
    field: &'static str,
    id: String,
    /// None if it is not known.
    name: Option<String>,
    #[serde(skip)]
    label: String,
}

impl DraftView {
    /// Describes a draft.
    pub(super) fn of(context: &Context, entry: &v1::SignedEntry) -> Result<DraftView, Failure> {
        let envelope = drafts::envelope(entry)?;
        let unknown = || {
            Failure::failed(
                "the draft is of a kind that this version of the CLI does \
             not support",
            )
        };
        let kind = kinds::of(envelope.kind()).ok_or_else(unknown)?;
        let unreadable = |error| Failure::failed(format!("the draft's body: {error}"));
        let names = &context.names;
        let named = |(field, id): (&'static str, Bytes)| {
            let name = Some(names.get(&id)).filter(|name| !name.is_empty());
            let (id, shown) = (hex::encode(id), name.unwrap_or(context.unnamed));
            Named {
                field,
                label: format!("{field} {}…: {shown}", &id[..16]),
                id,
                name: name.map(str::to_owned),
            }
        };
        let signer = |signature: &v1::Signature| {
            let how = match signature.purpose() {
                v1::SignaturePurpose::Approval => "approves",
                _ => "author",
            };
            let name = names.get(&signature.public_key);
            let signed = format!("{name} {} ({how})", hex::encode(&signature.public_key));
            signed.trim_start().to_owned()
        };
        let disclosure = kind.disclosure(envelope.visibility());
        let writes = WritesView(context.writes.clone());
        let conditions = ConditionsView(context.conditions.clone());
        let outdated = context.outdated.as_ref().map(Failure::to_string);
        let mut warnings = context.warnings.clone();
        warnings.extend(writes.warning());
        warnings.extend(conditions.warning());
        if let Some(id) = approver::of_draft(entry) {
            let name = Some(names.get(&id)).filter(|name| !name.is_empty());
            let name = name.map_or_else(|| hex::encode(&id), str::to_owned);
            warnings.push(approver::consequence(&name).en);
        }
        let (form, public_part) = if kind.kind == v1::EntryKind::Transaction {
            (None, writes.public_part())
        } else {
            let form = form::filled(kind, &entry.body).map_err(unreadable)?;
            (Some(form), public_part(&disclosure))
        };
        Ok(DraftView {
            writes,
            conditions,
            public_fields: disclosure.public.iter().map(|field| field.name).collect(),
            public_part,
            entry_id: entry_id(entry).to_string(),
            digits: drafts::digits(entry),
            entry_kind: form::kind_word(kind.kind),
            names: entries::mentioned(entry)?.into_iter().map(named).collect(),
            outdated,
            warnings,
            erases: context.erases.iter().map(|it| it.en.clone()).collect(),
            form,
            rows: first_serial(entry, kind.kind)?.map(rows_label),
            visibility: match envelope.visibility() {
                v1::Visibility::Public => "public",
                _ => "restricted",
            },
            not_after: timestamp(envelope.not_after_ms),
            signed_by: entry.signatures.iter().map(signer).collect(),
            awaits: None,
            review: context.review.clone(),
            old_keys: context.old_keys.clone(),
            granters: context.granters.clone(),
            losses: Losses::of(losses::of_draft(entry)),
            gates: Gates::of(context.gates.clone()),
            restart: context.restart.as_ref().map(|it| it.view(entry)),
            steps: context.steps.clone(),
            keys_command: None,
            file: String::new(),
        })
    }

    /// Omits the keys from a change of members, because whoever has just drafted one needs to see what it changes.
    pub(super) fn summarised(mut self, keys_command: &str) -> DraftView {
        if self.review.as_ref().is_some_and(ReviewView::is_known) {
            self.keys_command = Some(keys_command.to_owned());
        }
        self
    }

    /// Adds whose approval the draft in `file` lacks.
    pub(super) fn awaiting(self, approvals: Approvals, file: &Path) -> DraftView {
        let missing = match approvals {
            Approvals::Missing(missing) => Some(missing),
            Approvals::Unchecked => None,
        };
        DraftView {
            awaits: Some(missing),
            file: quoted_path(file),
            ..self
        }
    }

    pub(super) fn table(&self) -> Vec<(String, String)> {
        let says = match &self.form {
            _ if let Some(command) = &self.keys_command => {
                format!("{}; for the keys: {command}", self.entry_kind)
            }
            Some(form) => form.trim_end().to_owned(),
            None => format!(
                "{}: all of these writes take effect, or none",
                self.entry_kind
            ),
        };
        let mut lines = Vec::from_iter(self.outdated.iter().map(|why| line("OUTDATED", why)));
        lines.extend([
            line("entry", &self.entry_id),
            line("says", says),
            line("body", self.visibility),
            line("becomes public", &self.public_part),
            expiry_line(&self.not_after),
            line("signed by", self.signed_by.join("\n")),
            line("fingerprint", &self.digits),
        ]);
        if !self.names.is_empty() {
            let names: Vec<&str> = self.names.iter().map(|named| &*named.label).collect();
            lines.insert(2, line("names", names.join("\n")));
        }
        lines.extend(self.warnings.iter().map(|warning| line("warning", warning)));
        if let Some(rows) = &self.rows {
            lines.insert(2, line("rows", rows));
        }
        lines.splice(
            2..2,
            [self.writes.table(), self.conditions.table()].concat(),
        );
        // Last, next to the question whether to sign.
        lines.extend(self.review.iter().flat_map(ReviewView::table));
        lines.extend(self.erases.iter().map(|note| line("erases", note)));
        lines.extend(self.old_keys.table());
        lines.extend(self.granters.table());
        lines.extend(self.losses.line());
        lines.extend(self.gates.line());
        lines.extend(self.steps.table());
        lines.extend(self.restart.iter().flat_map(RestartView::table));
        lines.extend(
            self.awaits
                .as_ref()
                .map(|awaits| line("awaits", awaited(awaits.as_deref(), &self.file))),
        );
        lines
    }
}

/// The first row that a draft about a lottery names. None if it names no rows.
fn first_serial(entry: &v1::SignedEntry, kind: v1::EntryKind) -> Result<Option<u64>, Failure> {
    let serials: Vec<u64> = match kind {
        v1::EntryKind::RosterCorrection => {
            let body: v1::RosterCorrection = drafts::body_of(entry, kind)?;
            body.removed
        }
        v1::EntryKind::DiceRoll => {
            let body: v1::DiceRoll = drafts::body_of(entry, kind)?;
            body.callers
        }
        v1::EntryKind::Objection => {
            let body: v1::Objection = drafts::body_of(entry, kind)?;
            body.serials
        }
        v1::EntryKind::Promotion => {
            let body: v1::Promotion = drafts::body_of(entry, kind)?;
            [body.vacated, body.serials].concat()
        }
        v1::EntryKind::UnitChoices => {
            let body: v1::UnitChoices = drafts::body_of(entry, kind)?;
            body.choices.iter().map(|choice| choice.serial).collect()
        }
        _ => Vec::new(),
    };
    Ok(serials.first().copied())
}

/// Explains serials to people who know the numbers on the list. Only a node could tell the lottery's
/// title and first number.
fn rows_label(serial: u64) -> String {
    let number = serial.saturating_add(1);
    format!(
        "given as serials, which count from 0, not as the numbers on the list\n\
         number = serial + first_number of the lottery's rules, which is usually 1\n\
         in that case, serial {serial} is number {number}\n\
         for the lottery's title: cairn lottery show LOTTERY_ID"
    )
}

/// Describes the next step for a draft.
fn awaited(awaits: Option<&[String]>, file: &str) -> String {
    match awaits {
        None => "unknown: nodes check this kind of entry only when it is submitted".to_owned(),
        Some([]) => format!("nobody: submit it with: cairn entry submit {file}"),
        Some(awaits) => format!(
            "{}; they sign with: cairn entry sign {file} --key FILE",
            awaits.join("\n")
        ),
    }
}
