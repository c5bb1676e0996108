//! Submits signed entries to the nodes, until the outcome is proven.
//!
//! An entry is signed once, in [`sign`](crate::sign), and may be sent any number of times, because the ledger records
//! it only once. A rejection is final. An entry passes through these files:
//!
//! | step | file | start with |
//! |---|---|---|
//! | check the entry's size | `size` | `check_size` |
//! | check what the rules would decide | `dry_run` | [`Session::check`] |
//! | store the entry, if the application has an outbox | `outbox` | [`Session::with_outbox`] |
//! | send the entry to one node after the other | `one_entry` | `Session::decide`, which [`Session::submit`] calls |
//! | or send many entries on one stream | `many_entries` | [`Session::submit_all`] |
//! | or send a job whose entries have a fixed order, and resume it | [`in_order`] | [`in_order::submit`] |
//! | prove what a node reports about the entry | `prove_outcome` | [`Session::entry_status`] |
//! | stop if the author's quota is used up | `quota` | `spent_until_ms` |
//!
//! An application that runs again signs a new entry, which the ledger would record, too. [`single`](crate::single)
//! and [`keyed`](crate::keyed) prevent that: they sign, check and submit one entry in such a way that a second run
//! finds the entry of the first.

mod dry_run;
pub mod in_order;
mod many_entries;
mod one_entry;
mod prove_outcome;
mod quota;
pub(crate) mod size;

use cairn_ledger::encoding::canonical;
use cairn_ledger::engine::kinds;
use cairn_ledger::hash::{self, Hash};
use cairn_proto::schema;
use cairn_proto::v1::{self, EntryState, WaitFor};

use crate::failure::Failure;
use crate::session::Session;

/// The id of a signed entry.
pub fn entry_id(entry: &v1::SignedEntry) -> Hash {
    hash::plain(&entry.envelope)
}

/// Whether nodes apply the rules to entries of this kind before submission. For most bulk kinds, such as roster
/// chunks, nodes check only the format.
pub fn is_checked(entry: &v1::SignedEntry) -> bool {
    let envelope: Result<v1::Envelope, _> = canonical::decode(&entry.envelope);
    let kind = envelope.map(|envelope| envelope.kind()).unwrap_or_default();
    kinds::of(kind).is_none_or(|kind| kind.has_dry_run)
}

/// The name of an entry's state.
pub fn state_label(state: EntryState) -> &'static str {
    match state {
        EntryState::Unspecified | EntryState::Unknown => "unknown",
        EntryState::Pending => "pending",
        EntryState::Committed => "committed",
        EntryState::Certified => "certified",
        EntryState::Rejected => "rejected",
    }
}

/// The name of a reject reason, as in the formats.
pub fn reject_reason(reason: v1::RejectReason) -> &'static str {
    reason.short_name()
}

/// Describes a rejection: the reason's name and explanation, and details from the rules.
pub fn rejection_label(reason: v1::RejectReason, detail: &str) -> String {
    let value = schema::REJECT_REASON.value(reason as i32);
    let (name, doc) = (reject_reason(reason), value.map_or("", |value| value.doc));
    match detail {
        "" => format!("{name}: {doc}"),
        detail => format!("{name}: {doc} Here: {detail}"),
    }
}

/// Converts a rejection to a failure.
pub fn accepted(status: &v1::EntryStatus) -> Result<(), Failure> {
    if status.state() != EntryState::Rejected {
        return Ok(());
    }
    let (id, height) = (hex::encode(&status.entry_id), status.height);
    let rejection = rejection_label(status.reason(), &status.detail);
    Err(Failure::refused(
        reject_reason(status.reason()),
        format!("entry {id} was rejected by the rules in block {height}: {rejection}"),
    ))
}

impl Session {
    /// Submits an entry and waits until it reaches the state `wait`. Fails if the entry is rejected, or if the
    /// timeout expires. After a timeout, the message reports the state that the entry reached. The state "certified"
    /// and a rejection are proven, whereas "committed" is only one node's claim.
    pub async fn submit(
        &self,
        entry: &v1::SignedEntry,
        wait: WaitFor,
    ) -> Result<v1::EntryStatus, Failure> {
        let status = self.decide(entry, wait).await?;
        accepted(&status)?;
        Ok(status)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn status(state: EntryState) -> v1::EntryStatus {
        v1::EntryStatus {
            state: state.into(),
            reason: v1::RejectReason::EvidenceExists.into(),
            ..Default::default()
        }
    }

    #[test]
    fn a_rejection_fails_with_its_reason() {
        let failure = accepted(&status(EntryState::Rejected));
        let outcome =
            failure.map_err(|f| (f.refused_for() == Some("EVIDENCE_EXISTS"), f.to_string()));
        assert!(outcome.is_err_and(|(value, text)| value && text.contains("EVIDENCE_EXISTS")));
        assert!(accepted(&status(EntryState::Pending)).is_ok());
    }
}
