//! Signs entries, asks what the rules would decide about them, and submits them.
//!
//! An entry is signed once and submitted again, to any node that answers, until its outcome is
//! proven: `decide` does that for one entry, and `bulk` for many. A rejection is final and fails the
//! command.

use bytes::Bytes;
use cairn_ledger::canonical;
use cairn_ledger::chain::Chain;
use cairn_ledger::entry::again::lifetime_ms;
use cairn_ledger::entry::{self, Draft, Signer};
use cairn_ledger::hash::{self, Hash};
use cairn_ledger::kinds;
use cairn_proto::schema;
use cairn_proto::v1;
use cairn_proto::v1::{EntryState, WaitFor};
use tonic::{Response, Status};

use crate::failure::Failure;
use crate::session::{Session, is_retryable, ledger_client};
use crate::system;

/// Creates and signs an entry, with the settings of [`new_draft`].
pub fn sign_new(
    chain: &Chain,
    kind: v1::EntryKind,
    body: Bytes,
    author: &dyn Signer,
    approvers: &[&dyn Signer],
) -> Result<v1::SignedEntry, Failure> {
    sign_draft(chain, new_draft(chain, kind, body), author, approvers)
}

/// Signs a prepared entry, unless the rules would reject its format.
#[expect(clippy::disallowed_methods, reason = "the format is checked")]
pub fn sign_draft(
    chain: &Chain,
    draft: Draft,
    author: &dyn Signer,
    approvers: &[&dyn Signer],
) -> Result<v1::SignedEntry, Failure> {
    check_format(draft.kind, &draft.body)?;
    Ok(entry::compose_by(&chain.id, draft, author, approvers)?)
}

/// Fails if the rules would reject the format of this body. Even a rejected entry is stored on every node.
pub fn check_format(kind: v1::EntryKind, body: &Bytes) -> Result<(), Failure> {
    let checked = kinds::of(kind).map_or(Ok(()), |kind| kind.check_body(body));
    checked.map_err(|rejection| {
        Failure::refused(
            reject_reason(rejection.reason),
            format!(
                "the rules would reject this entry, so it was not signed: {}",
                rejection_label(rejection.reason, &rejection.detail)
            ),
        )
    })
}

/// Prepares an entry for signing, with a random nonce, the default lifetime, and the visibility of
/// its kind.
pub fn new_draft(chain: &Chain, kind: v1::EntryKind, body: Bytes) -> Draft {
    let row = kinds::of(kind);
    Draft {
        kind,
        visibility: kinds::default_visibility(kind),
        subject: row.map(|row| row.subject(&body)).unwrap_or_default(),
        nonce: system::random(),
        not_after_ms: system::now_ms().saturating_add(lifetime_ms(chain)),
        body,
    }
}

/// The id of a signed entry.
pub fn entry_id(entry: &v1::SignedEntry) -> Hash {
    hash::plain(&entry.envelope)
}

/// Whether nodes apply the rules to entries of this kind before they are submitted. Of bulk kinds, such
/// as roster chunks, they check only the format.
pub fn is_checked(entry: &v1::SignedEntry) -> bool {
    let envelope: Result<v1::Envelope, _> = canonical::decode(&entry.envelope);
    let kind = envelope.map(|envelope| envelope.kind()).unwrap_or_default();
    !kinds::of(kind).is_some_and(|kind| kind.bulk)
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

/// A node's answer to a dry run, or its refusal of the entry.
type DryRun = Result<v1::CheckEntryResponse, Status>;

fn is_same_dry_run(one: &DryRun, other: &DryRun) -> bool {
    match (one, other) {
        (Ok(one), Ok(other)) => one.reason == other.reason && one.awaited == other.awaited,
        (Err(one), Err(other)) => one.code() == other.code(),
        _ => false,
    }
}

impl Session {
    /// Asks what the rules would decide about an entry now. Nodes are not asked about bulk kinds, such as
    /// roster chunks. The answer has no proof, so it is that of two nodes. If no two agree, the mildest one
    /// counts, and the ledger decides.
    pub async fn dry_run(
        &self,
        entry: &v1::SignedEntry,
    ) -> Result<v1::CheckEntryResponse, Failure> {
        if !is_checked(entry) {
            return Ok(v1::CheckEntryResponse::default());
        }
        let request = &v1::CheckEntryRequest {
            entry: canonical::encode(entry),
        };
        let (what, nodes) = ("checking the entry against the rules", &self.choice().nodes);
        let ask = move |link| async move {
            let mut client = ledger_client(nodes.member_channel(link).await?.channel);
            #[expect(clippy::disallowed_methods, reason = "the channel is a member's")]
            let call = client.check_entry(request.clone());
            let answer = call.await;
            match answer.inspect_err(|status| nodes.note_error(link, status)) {
                Err(status) if is_retryable(&status) => Err(status),
                answer => Ok(answer.map(Response::into_inner)),
            }
        };
        let mut answers = self.opinions(what, ask, is_same_dry_run).await?;
        if !answers.is_confirmed {
            answers.all.sort_by_key(|(_, answer)| match answer {
                Ok(answer) => (false, answer.reason != 0, answer.awaited.len()),
                Err(_) => (true, true, 0),
            });
        }
        let (_, answer) = answers.all.swap_remove(0);
        answer.map_err(|status| Failure::from(status).during(what))
    }

    /// Lists the approvals that an entry still lacks. Fails if the rules would reject it for
    /// another reason, because a recorded rejection is final.
    pub async fn check(&self, entry: &v1::SignedEntry) -> Result<Vec<String>, Failure> {
        let answer = self.dry_run(entry).await?;
        match answer.reason() {
            v1::RejectReason::Unspecified => Ok(answer.awaited),
            reason => Err(Failure::refused(
                reject_reason(reason),
                format!(
                    "the rules would reject this entry, so it was not submitted: {}",
                    rejection_label(reason, &answer.detail)
                ),
            )),
        }
    }

    /// Submits an entry and waits until it reaches the state `wait`. Fails if it is rejected, or at
    /// the timeout; the message then names the state reached. "Certified" and a rejection are proven,
    /// and "committed" is the word of one node.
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
