//! What the task of an order keeps: its form, and what its review has settled.

use std::collections::{BTreeMap, BTreeSet};

use cairn_client::session::parse_hash;
use cairn_client::system;
use cairn_ledger::hash::{self, Hash};
use cairn_ledger::kinds::default_visibility;
use cairn_office::code::codes_file::List;
use cairn_office::code::order::Order;
use cairn_office::code::order::overlap::{RestOf, Term};
use cairn_proto::v1::{self, CodeStatus, EntryKind, OrderMode};
use serde::{Deserialize, Serialize};

use crate::error::DeskError;
use crate::store::documents;
use crate::store::folder::Folder;
use crate::ui::form::Form;

/// The codes of an order, as its review has shown them.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Reviewed {
    /// The codes of its list that it leaves out, in hex.
    pub left_out: BTreeSet<String>,
    /// The root of the changes of the others, in hex. Empty in a task of an earlier release.
    pub root: String,
    /// The first lines that it leaves out, with the names in them.
    pub left_out_names: BTreeMap<u64, String>,
    /// What is left to order.
    pub follow_ups: Vec<FollowUp>,
}

/// A further order for some people of a task's list, because two restrictions overlap.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct FollowUp {
    /// What the order would continue.
    pub origin: Origin,
    /// What to order.
    pub term: Term,
    /// The people's lines and their codes in hex, in the order in which they are expected to be due.
    pub people: Vec<(u64, String)>,
    /// The names in the first of these lines.
    pub names: BTreeMap<u64, String>,
}

/// What a follow-up continues.
#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Origin {
    /// The id of the follow-up.
    pub id: String,
    /// Whose days it has.
    pub of: RestOf,
    /// The id of the earlier order in hex, if the days are that one's.
    pub earlier: String,
}

impl Origin {
    /// That of a new follow-up.
    pub fn new(of: RestOf, earlier: &[u8]) -> Origin {
        Origin {
            id: hex::encode(system::random::<8>()),
            of,
            earlier: hex::encode(earlier),
        }
    }
}

/// What the form of an order says.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct NewStatus {
    /// The status.
    pub status: i32,
    /// The reason.
    pub reason: String,
    legal_basis: String,
    lapses_days: Option<u64>,
    /// The hash of the document that justifies it, in hex.
    evidence: String,
    contact: String,
    operator: String,
    rule_version: String,
    /// The id of the order that it corrects, in hex, or empty.
    pub corrects: String,
    /// The id of the granted appeal that it follows, in hex, or empty.
    pub appeal: String,
    /// For a follow-up: the status with its end, which is fixed.
    term: Option<Term>,
    /// For a follow-up: what it continues.
    pub origin: Option<Origin>,
    /// For a follow-up: the lines of the list that it is for.
    lines: Option<BTreeSet<u64>>,
}

impl NewStatus {
    /// Reads a form, and keeps its document.
    pub fn of(folder: &Folder, form: &Form) -> Result<NewStatus, DeskError> {
        let text = |name: &str| form.text(name).to_owned();
        let evidence = match form.files("document").first() {
            Some(file) => documents::save(folder, file)?.hash,
            None => hash::plain(&[]),
        };
        Ok(NewStatus {
            status: form.number("status").unwrap_or_default(),
            reason: text("reason"),
            legal_basis: text("basis"),
            lapses_days: form.number("lapses").filter(|days| *days > 0),
            evidence: evidence.to_string(),
            contact: text("contact"),
            operator: text("operator"),
            rule_version: text("version"),
            ..NewStatus::default()
        })
    }

    /// Reads the form of a follow-up at its time. Without a new document, it has the evidence of `before`.
    pub fn following(
        folder: &Folder,
        form: &Form,
        follow_up: &FollowUp,
        before: &v1::StatusOrder,
    ) -> Result<NewStatus, DeskError> {
        let (mut new, term) = (
            NewStatus::of(folder, form)?,
            follow_up.term.left_at(form.at_ms),
        );
        if form.files("document").is_empty() {
            new.evidence = Hash::from_slice(&before.evidence_commitment)
                .unwrap_or_default()
                .to_string();
        }
        Ok(NewStatus {
            status: term.status().into(),
            lapses_days: None,
            term: Some(term),
            origin: Some(follow_up.origin.clone()),
            lines: Some(follow_up.people.iter().map(|(line, _)| *line).collect()),
            ..new
        })
    }

    /// The order, without what follows from its codes and its time.
    pub fn body(&self, region: &str) -> v1::StatusOrder {
        let order = v1::StatusOrder {
            region: region.to_owned(),
            reason: self.reason.clone(),
            legal_basis: self.legal_basis.clone(),
            status: self.status,
            on_lapse: self.lapses_days.map_or(0, |_| CodeStatus::Green.into()),
            evidence_commitment: parse_hash(&self.evidence).unwrap_or_default().to_bytes(),
            appeal_contact: self.contact.clone(),
            mode: OrderMode::AllOrNothing.into(),
            operator: self.operator.clone(),
            rule_version: self.rule_version.clone(),
            corrects: hex::decode(&self.corrects).unwrap_or_default().into(),
            ..Default::default()
        };
        match self.term {
            Some(term) => term.applied_to(order),
            None => order,
        }
    }

    /// The order for the codes of this list, without a resume file.
    pub fn for_codes(&self, region: &str, mut codes: List) -> Order {
        if let Some(lines) = &self.lines {
            codes.codes.retain(|it| lines.contains(&it.line));
        }
        Order {
            codes,
            order: self.body(region),
            lapses_days: self.lapses_days,
            // An order has the visibility of the entries with its codes.
            visibility: default_visibility(EntryKind::StatusChunk),
            receipt: None,
        }
    }
}
