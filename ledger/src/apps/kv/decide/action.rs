//! Deletions and conditions: the rows of a call that put no value.

use bytes::Bytes;

use super::{Basis, Decision, Latest, Outcome, Seen, Write};
use crate::apps::kv::{Prepared, Put, Writer, check_deletion, check_name};
use crate::encoding::visible;
use crate::entry::NotSigned;

/// What a row of a call does with its name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Action {
    /// Writes the value.
    Put,
    /// Deletes the name. The deletion is public exactly if the version that it replaces is.
    Delete {
        /// Why the name is deleted. It may be empty.
        reason: String,
    },
    /// Only requires `if_version` to be the latest version.
    Check,
}

/// Makes a transaction require these versions. For a name that the transaction writes, the version becomes the write's
/// `if_version`. An error is the message for the caller.
pub fn add_conditions(
    writes: &mut Vec<Write>,
    conditions: impl IntoIterator<Item = (String, u64)>,
) -> Result<(), String> {
    for (name, version) in conditions {
        let Some(write) = writes.iter_mut().find(|write| write.put.name == name) else {
            writes.push(Write::condition(name, version));
            continue;
        };
        let earlier = write.put.if_version.replace(version);
        if let Some(earlier) = earlier.filter(|earlier| *earlier != version) {
            let name = visible::escape(&name);
            return Err(format!(
                "\"{name}\" cannot have both version {earlier} and version {version}, so nothing was put"
            ));
        }
    }
    Ok(())
}

impl Write {
    /// The deletion of a name. `reason` may be empty.
    pub fn deletion(name: String, reason: String, if_version: Option<u64>) -> Write {
        Write::without_value(name, if_version, Action::Delete { reason })
    }

    /// Requires the latest version of a name. Version 0 means that the name was never written.
    pub fn condition(name: String, version: u64) -> Write {
        Write::without_value(name, Some(version), Action::Check)
    }

    fn without_value(name: String, if_version: Option<u64>, action: Action) -> Write {
        let put = Put {
            name,
            value: Bytes::new(),
            is_public: false,
            if_version,
        };
        Write {
            put,
            basis: Basis::Any,
            action,
        }
    }

    /// Checks the name, and the value or the reason. The error says what is wrong.
    pub fn check(&self) -> Result<(), String> {
        match &self.action {
            Action::Put => self.put.check(),
            Action::Delete { reason } => check_deletion(&self.put.name, reason),
            Action::Check => check_name(&self.put.name),
        }
    }

    /// The write of a transaction that makes this row the given `version`. `was_public` describes the version before.
    pub fn prepare(
        &self,
        writer: &Writer<'_>,
        version: u64,
        was_public: bool,
    ) -> Result<Prepared, NotSigned> {
        match &self.action {
            Action::Delete { reason } => {
                writer.prepare_deletion(&self.put.name, reason, was_public, version)
            }
            Action::Put | Action::Check => writer.prepare(&self.put, version),
        }
    }

    /// Whether a transaction requires the version of this row's name instead of writing the name. A name that is
    /// deleted already cannot be deleted again, but must stay deleted.
    pub fn is_condition(&self, decision: &Decision) -> bool {
        self.action != Action::Put
            && matches!(decision.outcome, Outcome::Checked | Outcome::Unchanged)
    }

    /// Decides a deletion or a condition.
    pub(super) fn decide_without_value(&self, seen: Seen<'_>) -> Decision {
        let number = seen.latest.map_or(0, |latest| latest.state.version);
        let is_deleted = seen.latest.is_some_and(|latest| latest.state.deleted);
        let state = match number {
            0 => "was never written".to_owned(),
            _ if is_deleted => format!("was deleted in version {number}"),
            _ => format!("is at version {number}"),
        };
        if let Some(expected) = self.put.if_version.filter(|expected| *expected != number) {
            return self.conflict(&format!("{state}, and is not at version {expected}"));
        }
        let (outcome, version) = match self.action {
            Action::Check => (Outcome::Checked, number),
            _ if is_deleted && self.put.if_version.is_none() => (Outcome::Unchanged, number),
            _ if is_deleted || number == 0 => {
                return Decision {
                    outcome: Outcome::Absent,
                    ..self.conflict(&state)
                };
            }
            _ if seen.has_lost => {
                return self.conflict(&format!("got another value meanwhile, and {state}"));
            }
            _ => (Outcome::Deleted, number + 1),
        };
        Decision {
            outcome,
            version,
            is_final: outcome.is_written() || seen.is_from_after_start,
            remark: None,
        }
    }

    /// Whether the version is this deletion. `None`: the version is restricted, and another key has signed it.
    pub(super) fn is_deletion_of(
        &self,
        writer: &Writer<'_>,
        version: &Latest<'_>,
    ) -> Result<Option<bool>, NotSigned> {
        if !version.state.deleted {
            return Ok(Some(false));
        }
        if !version.is_public && version.signed_by != writer.key.public_key() {
            return Ok(None);
        }
        let prepared = self.prepare(writer, version.state.version, version.is_public)?;
        Ok(Some(prepared.write.commitment == version.state.commitment))
    }
}
