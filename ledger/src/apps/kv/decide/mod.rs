//! Decides what a write does, from the proven latest version of its name. All clients ask [`Write::decide`].
//!
//! `action` has the rows that put no value: deletions and conditions.

mod action;

use bytes::Bytes;
use cairn_proto::v1;

pub use self::action::{Action, add_conditions};
use super::{Put, Writer, guessable};
use crate::data::transaction::MAX_WRITES;
use crate::encoding::visible;
use crate::entry::NotSigned;
use crate::hash;

/// The most rows that an error names.
const MAX_NAMED: usize = 10;
/// Two writers that increment a counter put equal values, and only one of them has counted.
const IS_EQUAL: &str = "(the value is equal, but this call did not write it)";

/// A row of a call: what to do with a name, and what its writer knew of the name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Write {
    /// The name and the value. Its `if_version` takes precedence over the basis. A deletion or a condition has only the
    /// name and `if_version`.
    pub put: Put,
    /// What the value is meant to replace.
    pub basis: Basis,
    /// Whether the row is a value, a deletion or a condition.
    pub action: Action,
}

/// What a value is meant to replace.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Basis {
    /// Whatever is the latest version. In a list, that must not be a deletion.
    Any,
    /// Whatever is the latest value, but never a deletion: the value is a row of a file.
    Overwrite,
    /// Nothing: the value is a row of a file, which may be older than the register. It can only create its name.
    Unstated,
    /// This version, which a listing of the register has shown. 0: the listing did not have the name.
    Listed(u64),
    /// This value of the previous list. `None`: that list did not have the name.
    Previous(Option<Bytes>),
}

/// What is proven of the latest version of a name.
#[derive(Debug, Clone, Copy)]
pub struct Latest<'a> {
    /// Its number and its commitment.
    pub state: &'a v1::KvState,
    /// The key that signed it.
    pub signed_by: &'a [u8],
    /// Whether everybody may read it.
    pub is_public: bool,
    /// Whether it is erased.
    pub is_erased: bool,
    /// Its value, if the writer has read it.
    pub value: Option<&'a [u8]>,
}

/// What a writer has learned about a name.
#[derive(Debug, Clone, Copy)]
pub struct Seen<'a> {
    /// `None`: the name has no version.
    pub latest: Option<Latest<'a>>,
    /// The version that [`Write::earlier_version`] names, if it names one.
    pub earlier: Option<&'a v1::KvState>,
    /// Whether the proof's `latest_as_of_ms` is from after the call began.
    pub is_from_after_start: bool,
    /// Whether this call has submitted the value, and another entry had taken its version.
    pub has_lost: bool,
    /// Whether the value is a single put or part of a transaction. Otherwise it is a row of a list.
    pub is_atomic: bool,
}

/// What becomes of a value.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Outcome {
    /// It becomes the first version.
    New,
    /// It becomes the next version.
    Changed,
    /// The latest version has it, but it becomes the next version anyway, so that the ledger checks the version.
    Rewritten,
    /// The next version deletes the name.
    Deleted,
    /// The latest version has it. For a deletion: the name is deleted already.
    Unchanged,
    /// The row is a condition, which holds.
    Checked,
    /// An earlier call with the same idempotency key has recorded it.
    Repeated,
    /// It is an unchanged row of a list, and somebody has put another value since, which stays.
    Superseded,
    /// The latest version is erased. It had this value, or the row of a list gives no sign of a change.
    Erased,
    /// It is as in the previous list, and the latest version cannot be compared with it.
    Skipped,
    /// It would replace a value that its writer did not know.
    Conflicting,
    /// It would be public, and the latest version is restricted.
    Restricted,
    /// It would create a name that looks like another name.
    Confusable,
    /// The row is a deletion, and the name has no value. It may be mistyped.
    Absent,
}

impl Outcome {
    /// The outcomes with which a call fails. The first one that occurs is reported.
    pub const REFUSED: [Outcome; 4] = [
        Outcome::Restricted,
        Outcome::Confusable,
        Outcome::Conflicting,
        Outcome::Absent,
    ];

    /// The name for programs.
    pub fn key(self) -> &'static str {
        match self {
            Outcome::New => "new",
            Outcome::Changed => "changed",
            Outcome::Rewritten => "rewritten",
            Outcome::Deleted => "deleted",
            Outcome::Unchanged => "unchanged",
            Outcome::Checked => "checked",
            Outcome::Repeated => "repeated",
            Outcome::Superseded => "superseded",
            Outcome::Erased => "erased",
            Outcome::Skipped => "skipped",
            Outcome::Conflicting => "conflicting",
            Outcome::Restricted => "restricted",
            Outcome::Confusable => "confusable",
            Outcome::Absent => "absent",
        }
    }

    /// Whether an entry is submitted.
    pub fn is_written(self) -> bool {
        matches!(
            self,
            Outcome::New | Outcome::Changed | Outcome::Rewritten | Outcome::Deleted
        )
    }

    /// Whether the value needs no entry, and does not make the call fail.
    pub fn is_passed_over(self) -> bool {
        !self.is_written() && self.refusal().is_none()
    }

    /// Whether no value of the call is submitted, because the other values may have the same mistake.
    pub fn stops_call(self) -> bool {
        matches!(self, Outcome::Restricted | Outcome::Confusable)
    }

    /// The reason with which a call fails, if it does.
    pub fn refusal(self) -> Option<&'static str> {
        match self {
            Outcome::Conflicting => Some("VERSION_CONFLICT"),
            Outcome::Restricted => Some("VALUE_RESTRICTED"),
            Outcome::Confusable => Some("NAME_CONFUSABLE"),
            Outcome::Absent => Some("NAME_ABSENT"),
            _ => None,
        }
    }

    /// The message of a call with `total` values, of which those with these remarks have this outcome.
    pub fn failure(self, remarks: &[String], total: usize) -> String {
        let named = listed(remarks, MAX_NAMED);
        if self == Outcome::Restricted {
            return format!(
                "nothing was put, because a public value can never be erased: {named}; to publish a value under \
                 such a name, specify its latest version as the one that the value replaces"
            );
        }
        if self == Outcome::Confusable {
            return format!(
                "nothing was put: {named}; correct the spelling, or the register's history would have both names"
            );
        }
        if self == Outcome::Absent {
            return format!("nothing was changed, because there is no value to delete: {named}");
        }
        let which = match (remarks.len(), total) {
            (_, 1) => "the value was not put".to_owned(),
            (lost, all) if lost == all => format!("none of the {all} values was put"),
            (lost, all) => {
                format!("{lost} of {all} values were not put, and the others are recorded")
            }
        };
        format!("{which}: {named}; read the latest value, and decide again")
    }

    /// The message of a transaction that was not put, because the values with these remarks conflict.
    pub fn transaction_failure(remarks: &[String]) -> String {
        let named = listed(remarks, MAX_WRITES);
        format!("nothing was put: {named}; read the latest values, and decide again")
    }
}

fn listed(remarks: &[String], most: usize) -> String {
    let named = remarks[..remarks.len().min(most)].join("; ");
    match remarks.len().saturating_sub(most) {
        0 => named,
        more => format!("{named}; and {more} more"),
    }
}

/// Whether the register has all values of a transaction already, so that the call succeeds without an entry.
///
/// An equal value does not make up for an expected version that is out of date. Otherwise two sales that each reduce a
/// stock from 5 to 4 would both succeed.
pub fn needs_no_entry<'a>(
    writes: &[Write],
    decisions: impl IntoIterator<Item = &'a Decision>,
) -> bool {
    writes.iter().zip(decisions).all(|(write, decision)| {
        let has_value = matches!(decision.outcome, Outcome::Unchanged | Outcome::Erased);
        let expected = write.expected_version().unwrap_or(decision.version);
        let is_outdated = has_value && expected != decision.version;
        decision.outcome.is_passed_over() && !is_outdated
    })
}

/// The answer of [`Write::decide`].
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Decision {
    /// What becomes of the value.
    pub outcome: Outcome,
    /// The version that has the value, gets it, or is erased. 0: none is known.
    pub version: u64,
    /// If false, it has to be decided again, with a proof from after the call began.
    pub is_final: bool,
    /// Why the value is not put.
    pub remark: Option<String>,
}

impl Decision {
    /// The decision about a condition that the ledger checks.
    pub fn checked(version: u64) -> Decision {
        Decision {
            outcome: Outcome::Checked,
            version,
            is_final: true,
            remark: None,
        }
    }
}

impl From<Put> for Write {
    fn from(put: Put) -> Write {
        Write {
            put,
            basis: Basis::Any,
            action: Action::Put,
        }
    }
}

impl Write {
    /// The version before the `latest` one whose commitment the decision needs.
    pub fn earlier_version(&self, latest: u64) -> Option<u64> {
        let version = match (self.put.if_version, &self.basis) {
            _ if self.action != Action::Put => return None,
            (Some(before), _) => before.saturating_add(1),
            (None, Basis::Listed(version)) => *version,
            (None, _) => return None,
        };
        (1..latest).contains(&version).then_some(version)
    }

    /// Decides what becomes of the value.
    pub fn decide(&self, writer: &Writer<'_>, seen: Seen<'_>) -> Result<Decision, NotSigned> {
        if self.action != Action::Put {
            return Ok(self.decide_without_value(seen));
        }
        let number = seen.latest.map_or(0, |latest| latest.state.version);
        let earlier = match seen.earlier {
            Some(state) if writer.has_committed_to(&self.put, state)? => Some(state.version),
            _ => None,
        };
        let outcome = match &seen.latest {
            Some(latest) => self.after(writer, latest, earlier.is_some(), seen.is_atomic)?,
            None if self.expected_version().unwrap_or(0) == 0 => Outcome::New,
            None => Outcome::Conflicting,
        };
        // Other values of the call may be recorded already, and the writer has not seen the winner.
        let is_too_late = seen.has_lost && (outcome.is_written() || outcome == Outcome::Restricted);
        let outcome = if is_too_late {
            Outcome::Conflicting
        } else {
            outcome
        };
        let version = match outcome {
            Outcome::New | Outcome::Changed | Outcome::Rewritten => number + 1,
            Outcome::Unchanged | Outcome::Erased => number,
            Outcome::Superseded => earlier.unwrap_or(0),
            _ => 0,
        };
        let is_equal = match &seen.latest {
            Some(latest) if outcome == Outcome::Conflicting => {
                self.is_value_of(writer, latest)? == Some(true)
            }
            _ => false,
        };
        // An old proof may show a value that has been replaced, and the write would then be dropped.
        let is_dropped = outcome.is_passed_over();
        Ok(Decision {
            outcome,
            version,
            is_final: !is_dropped || seen.is_from_after_start,
            remark: self.remark(outcome, seen.latest, earlier, is_equal),
        })
    }

    /// The decision if `if_version` is the latest version. With it, a transaction needs no read.
    ///
    /// Nodes store a rejected entry, so a repeated call would bring an erased value back to them. A restricted value
    /// therefore always needs the read. So does a deletion, which may have to be restricted, and a condition whose name
    /// has personal data, because that name may not be on the ledger yet.
    pub fn as_expected(&self) -> Option<Decision> {
        let latest = self.put.if_version?;
        let (outcome, version) = match self.action {
            Action::Check => {
                let is_harmless = guessable::check(&self.put.name).is_ok();
                return is_harmless.then(|| Decision::checked(latest));
            }
            Action::Put if self.put.is_public && latest == 0 => (Outcome::New, 1),
            Action::Put if self.put.is_public => (Outcome::Changed, latest.saturating_add(1)),
            Action::Put | Action::Delete { .. } => return None,
        };
        Some(Decision {
            outcome,
            version,
            is_final: true,
            remark: None,
        })
    }

    /// Whether an atomic call that has an entry always writes this row.
    pub fn is_always_written(&self) -> bool {
        match self.action {
            Action::Put => self.put.if_version.is_some() || self.replaces_any_value(),
            Action::Delete { .. } => self.put.if_version.is_some(),
            Action::Check => false,
        }
    }

    fn replaces_any_value(&self) -> bool {
        matches!(self.basis, Basis::Any | Basis::Overwrite)
    }

    /// Whether the version has this value. `None`: the version is restricted, and another key has signed it.
    pub fn is_value_of(
        &self,
        writer: &Writer<'_>,
        version: &Latest<'_>,
    ) -> Result<Option<bool>, NotSigned> {
        match self.action {
            Action::Put => writer.is_value_of(version, &self.put.name, &self.put.value),
            Action::Delete { .. } => self.is_deletion_of(writer, version),
            Action::Check => Ok(Some(false)),
        }
    }

    /// Changes the decision about a value that the latest version has, in a transaction that
    /// [needs an entry](needs_no_entry).
    pub fn join(&self, decision: &mut Decision) {
        if self.is_condition(decision) {
            // The ledger checks it again.
            decision.is_final = true;
            return;
        }
        if !matches!(decision.outcome, Outcome::Unchanged | Outcome::Erased) {
            return;
        }
        let latest = decision.version;
        let remark = match (self.expected_version(), &self.basis) {
            (Some(expected), _) if expected == latest => return,
            (Some(expected), _) => format!("is at version {latest}, not at {expected} {IS_EQUAL}"),
            (None, Basis::Unstated) => return,
            (None, _) if self.is_as_in_previous_list() => return,
            (None, _) if decision.outcome == Outcome::Erased => {
                format!("was erased in version {latest}; to put a value, pass that as if_version")
            }
            // Written again, so that the transaction fails if the name changes meanwhile.
            (None, Basis::Any | Basis::Overwrite) => {
                *decision = Decision {
                    outcome: Outcome::Rewritten,
                    version: latest + 1,
                    is_final: true,
                    remark: None,
                };
                return;
            }
            (None, _) => format!("is at version {latest}, which is not as in the previous list"),
        };
        *decision = self.conflict(&remark);
    }

    /// Makes this row a cause of its transaction's rejection. `decision` is from after the rejection, and `expected`
    /// is the version that the transaction took for the latest one.
    pub fn lose_transaction(&self, decision: &mut Decision, expected: u64) {
        if decision.outcome != Outcome::Conflicting {
            *decision = self.conflict(&format!("was not at version {expected}"));
        }
    }

    fn conflict(&self, remark: &str) -> Decision {
        Decision {
            outcome: Outcome::Conflicting,
            version: 0,
            is_final: true,
            remark: Some(format!("\"{}\" {remark}", visible::escape(&self.put.name))),
        }
    }

    /// The version that the writer takes for the latest one, if it names one.
    pub fn expected_version(&self) -> Option<u64> {
        match self.basis {
            Basis::Listed(version) => self.put.if_version.or(Some(version)),
            _ => self.put.if_version,
        }
    }

    /// Whether the previous list has the same value under this name.
    fn is_as_in_previous_list(&self) -> bool {
        matches!(&self.basis, Basis::Previous(Some(value)) if *value == self.put.value)
    }

    /// The outcome for a name that has a version. `was_put`: the earlier version has this value.
    fn after(
        &self,
        writer: &Writer<'_>,
        latest: &Latest<'_>,
        was_put: bool,
        is_atomic: bool,
    ) -> Result<Outcome, NotSigned> {
        let put = &self.put;
        let is_same = self.is_value_of(writer, latest)?;
        let is_there = is_same == Some(true) && latest.is_public == put.is_public;
        if let Some(expected) = put.if_version {
            return Ok(if latest.state.version != expected {
                Outcome::Conflicting
            } else if !is_there || latest.is_erased {
                Outcome::Changed
            } else if is_atomic {
                Outcome::Rewritten
            } else {
                Outcome::Unchanged
            });
        }
        let outcome = if is_there && latest.is_erased {
            Outcome::Erased
        } else if is_there {
            Outcome::Unchanged
        } else if latest.state.deleted && self.replaces_any_value() {
            // A list may be older than the deletion.
            if is_atomic && self.basis == Basis::Any {
                Outcome::Changed
            } else {
                Outcome::Conflicting
            }
        } else if latest.is_erased && is_same.is_none() {
            self.after_unknown_erased_value()
        } else {
            self.by_basis(writer, latest, is_same, was_put)?
        };
        // An equal value shows that the whole list has the wrong readers, also if this row would be skipped.
        // Any other value may differ from the restricted one only by a full stop.
        let is_meant_to_replace = outcome.is_written() || self.basis == Basis::Unstated;
        let discloses = put.is_public && !latest.is_public;
        if discloses && (is_same == Some(true) || is_meant_to_replace) {
            return Ok(Outcome::Restricted);
        }
        Ok(outcome)
    }

    /// Nothing is put, because it could bring the erased value back. That is a success only if the row may be
    /// unchanged.
    fn after_unknown_erased_value(&self) -> Outcome {
        if self.is_as_in_previous_list() || matches!(self.basis, Basis::Listed(1..)) {
            Outcome::Erased
        } else {
            Outcome::Conflicting
        }
    }

    /// The outcome for a value that the latest version is not known to have.
    fn by_basis(
        &self,
        writer: &Writer<'_>,
        latest: &Latest<'_>,
        is_same: Option<bool>,
        was_put: bool,
    ) -> Result<Outcome, NotSigned> {
        if self.is_as_in_previous_list() {
            return Ok(match is_same {
                None => Outcome::Skipped,
                // No version has had the value, so that list was not put.
                Some(false) if latest.state.version == 1 => Outcome::Conflicting,
                Some(_) => Outcome::Superseded,
            });
        }
        Ok(match &self.basis {
            Basis::Any | Basis::Overwrite => Outcome::Changed,
            Basis::Listed(version) if *version == latest.state.version => Outcome::Changed,
            Basis::Listed(_) if was_put => Outcome::Superseded,
            Basis::Previous(Some(value))
                if writer.is_value_of(latest, &self.put.name, value)? == Some(true) =>
            {
                Outcome::Changed
            }
            _ => Outcome::Conflicting,
        })
    }

    /// `earlier` is the replaced version that has this value, if one is known.
    fn remark(
        &self,
        outcome: Outcome,
        latest: Option<Latest<'_>>,
        earlier: Option<u64>,
        is_equal: bool,
    ) -> Option<String> {
        let number = latest.map_or(0, |latest| latest.state.version);
        let is_erased = latest.is_some_and(|latest| latest.is_erased);
        let is_deleted = latest.is_some_and(|latest| latest.state.deleted);
        let remark = match (outcome, self.expected_version()) {
            (Outcome::Superseded, _) if is_deleted => {
                format!("was deleted in version {number}, and stays deleted")
            }
            (Outcome::Conflicting, _) if is_deleted => {
                format!(
                    "was deleted in version {number}; to create it again, pass that as if_version"
                )
            }
            (Outcome::Superseded, _) if is_erased => {
                format!("is at the later version {number}, which is erased")
            }
            (Outcome::Superseded, None) => {
                format!("is as in the previous list, and keeps the other value of version {number}")
            }
            (Outcome::Superseded, _) => format!("keeps the later value of version {number}"),
            (Outcome::Skipped, _) => format!(
                "is as in the previous list; version {number} is restricted, and an earlier key signed it"
            ),
            (Outcome::Restricted, _) => format!("is restricted in version {number}"),
            (Outcome::Conflicting, Some(expected)) if is_equal => {
                format!("is at version {number}, not at {expected} {IS_EQUAL}")
            }
            (Outcome::Conflicting, Some(expected)) => match earlier {
                Some(earlier) => format!(
                    "is at version {number}, not at {expected} (version {earlier} had the same value, and has been \
                     replaced)"
                ),
                None => format!("is at version {number}, not at {expected}"),
            },
            (Outcome::Erased | Outcome::Conflicting, _) if is_erased => {
                format!("was erased in version {number}; to put a value, pass that as if_version")
            }
            (Outcome::Conflicting, None) => match self.basis {
                Basis::Any | Basis::Overwrite => {
                    format!("got another value meanwhile, and is at version {number}")
                }
                Basis::Unstated => {
                    format!("is at version {number}, which this row would replace")
                }
                _ => format!(
                    "is at version {number}, which is not known to be as in the previous list"
                ),
            },
            _ => return None,
        };
        Some(format!("\"{}\" {remark}", visible::escape(&self.put.name)))
    }
}

impl Writer<'_> {
    /// Whether this writer would have made that version's commitment for `put`.
    fn has_committed_to(&self, put: &Put, state: &v1::KvState) -> Result<bool, NotSigned> {
        let encoded = if state.count == 0 {
            put.draft(&self.chain_id, &self.author.0, self.key, state.version)?
                .body
        } else {
            self.prepare(put, state.version)?.value
        };
        Ok(state.commitment == hash::plain(&encoded).0[..])
    }

    /// Whether the version has this value. `None`: it cannot be read, and its salt is from another key.
    fn is_value_of(
        &self,
        latest: &Latest<'_>,
        name: &str,
        value: &Bytes,
    ) -> Result<Option<bool>, NotSigned> {
        if latest.state.deleted {
            return Ok(Some(false));
        }
        if let Some(shown) = latest.value {
            return Ok(Some(shown == value));
        }
        if latest.signed_by != self.key.public_key() {
            return Ok(None);
        }
        let restricted = Put {
            name: name.to_owned(),
            value: value.clone(),
            is_public: false,
            if_version: None,
        };
        self.has_committed_to(&restricted, latest.state).map(Some)
    }
}
