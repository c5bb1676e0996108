//! Keeps an approval that the rules do not ask for from spoiling a draft.
//!
//! The rules reject an entry with such an approval. An entry's id does not cover its approvals, so they can be omitted.

use bytes::Bytes;
use cairn_client::drafts;
use cairn_client::failure::Failure;
use cairn_client::remedy::Remedy;
use cairn_client::session::Session;
use cairn_client::submit::{is_checked, reject_reason};
use cairn_ledger::entry::Signer;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, RejectReason, SignaturePurpose};

/// A draft with only the approvals that the rules accept.
#[derive(Debug)]
pub struct Accepted {
    /// The draft.
    pub entry: v1::SignedEntry,
    /// The public keys of the approvals that were omitted.
    pub omitted: Vec<Bytes>,
}

/// Omits the approvals that the rules would reject: those of authors who need not approve, and of unknown keys.
pub async fn accepted(session: &Session, entry: v1::SignedEntry) -> Result<Accepted, Failure> {
    let is_approval =
        |signature: &&v1::Signature| signature.purpose() == SignaturePurpose::Approval;
    let approvals = Vec::from_iter(entry.signatures.iter().filter(is_approval).cloned());
    let mut omitted = Vec::new();
    if approvals.is_empty() || !has_wrong_signer(session, &entry).await? {
        return Ok(Accepted { entry, omitted });
    }
    let mut kept = entry.clone();
    kept.signatures.retain(|signature| !is_approval(&signature));
    if has_wrong_signer(session, &kept).await? {
        // The author's own key is the problem, which the submission reports.
        return Ok(Accepted { entry, omitted });
    }
    for approval in approvals {
        let mut trial = entry.clone();
        trial
            .signatures
            .retain(|signature| *signature == approval || kept.signatures.contains(signature));
        if has_wrong_signer(session, &trial).await? {
            omitted.push(approval.public_key);
        } else {
            kept = trial;
        }
    }
    Ok(Accepted {
        entry: kept,
        omitted,
    })
}

/// Adds an approval to a draft, unless the rules would reject it. Without a session, that is known only for the kinds
/// that never have approvals.
pub async fn add(
    session: Option<&Session>,
    chain_id: &Hash,
    mut entry: v1::SignedEntry,
    key: &dyn Signer,
) -> Result<v1::SignedEntry, Failure> {
    if let Some(session) = session {
        entry = accepted(session, entry).await?.entry;
    }
    let before = entry.clone();
    drafts::sign(chain_id, &mut entry, key)?;
    let reason = match session {
        _ if entry == before => None,
        Some(session) if has_wrong_signer(session, &before).await? => None,
        Some(session) => wrong_signer(session, &entry).await?,
        None => (!is_checked(&entry)).then_some(RejectReason::ApprovalUnexpected),
    };
    let Some(reason) = reason.map(reject_reason) else {
        return Ok(entry);
    };
    let key = hex::encode(key.public_key());
    let refusal = Failure::refused(
        reason,
        format!(
            "the rules do not require an approval by the key {key}, so the draft was not changed"
        ),
    );
    Err(refusal.with_key(reason).with_remedy(Remedy::CheckDraft))
}

async fn has_wrong_signer(session: &Session, entry: &v1::SignedEntry) -> Result<bool, Failure> {
    Ok(wrong_signer(session, entry).await?.is_some())
}

/// The reason for which the rules would reject the entry, if that reason is one of its signers.
async fn wrong_signer(
    session: &Session,
    entry: &v1::SignedEntry,
) -> Result<Option<RejectReason>, Failure> {
    if !is_checked(entry) {
        // Bulk kinds have no approvals.
        return Ok((entry.signatures.len() > 1).then_some(RejectReason::ApprovalUnexpected));
    }
    let reasons = [
        RejectReason::ApprovalUnexpected,
        RejectReason::SignerUnknown,
    ];
    match session.check(entry).await {
        Err(failure) if failure.is_retryable() => Err(failure),
        Err(failure) => Ok(reasons
            .into_iter()
            .find(|reason| failure.refused_for() == Some(reject_reason(*reason)))),
        Ok(_) => Ok(None),
    }
}
