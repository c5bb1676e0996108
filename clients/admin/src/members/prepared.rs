//! Makes or withdraws a prepared change of members. One office can do either, because enough offices
//! have signed the preparation.

use cairn_client::failure::{Failure, FailureKind};
use cairn_client::language::Bilingual;
use cairn_client::remedy::Remedy;
use cairn_client::session::Session;
use cairn_client::sign::sign_new;
use cairn_client::submit::reject_reason;
use cairn_client::{clock, drafts, wait};
use cairn_ledger::encoding::canonical;
use cairn_ledger::entry::Signer;
use cairn_ledger::governance::members;
use cairn_proto::v1::{self, EntryKind, RejectReason};

use super::{differences, in_force, old_keys};

const STALE: RejectReason = RejectReason::MembershipStaleEpoch;
const NOT_PREPARED: RejectReason = RejectReason::MembershipNotPrepared;

/// A prepared change that was made or withdrawn.
#[derive(Debug, Clone)]
pub struct Ended {
    /// The certified entry.
    pub status: v1::EntryStatus,
    /// The members before the change.
    pub before: v1::MemberSet,
    /// The members that were prepared.
    pub next: v1::MemberSet,
    /// What the change was.
    pub changes: Vec<Bilingual>,
    /// What the keys can still do that it has dropped.
    pub old_keys: Vec<Bilingual>,
}

/// The prepared successors of the members `in_force`, if there are any.
pub async fn current(
    session: &Session,
    in_force: &v1::MemberSet,
) -> Result<Option<v1::MemberSet>, Failure> {
    let last = session
        .map_message(members::PREPARED_NAMESPACE, &[])
        .await?;
    let next = last.and_then(|last: v1::PreparedMembers| last.next_members);
    Ok(next.filter(|next| next.epoch == in_force.epoch + 1))
}

/// Makes the prepared change. The leader refuses it until its new nodes have caught up, with the right keys.
pub async fn activate(session: &Session, office: &dyn Signer) -> Result<Ended, Failure> {
    let body = |next_members| canonical::encode(&v1::MembershipChange { next_members });
    end(session, office, EntryKind::MembershipChange, body).await
}

/// Withdraws the prepared change, with the key of an office that signed it.
pub async fn withdraw(session: &Session, office: &dyn Signer) -> Result<Ended, Failure> {
    let withdraw = true;
    let body = |next_members| {
        canonical::encode(&v1::MembershipPreparation {
            next_members,
            withdraw,
        })
    };
    end(session, office, EntryKind::MembershipPreparation, body).await
}

async fn end(
    session: &Session,
    office: &dyn Signer,
    kind: EntryKind,
    body: impl FnOnce(Option<v1::MemberSet>) -> bytes::Bytes,
) -> Result<Ended, Failure> {
    let members = in_force(session).await?;
    let Some(next) = current(session, &members).await? else {
        return Err(Failure::not_found(
            "no change of members is prepared in the certified blocks. If the draft is still waiting for \
             signatures, it is in the inbox. To undo a change that has taken effect, propose another change",
        ));
    };
    let changes = differences(&members, &next);
    let old_keys = match kind {
        EntryKind::MembershipChange => old_keys::of_change(session, &members, &next).await?,
        _ => Vec::new(),
    };
    // Not a draft: after a refusal, nobody may submit this entry days later.
    let entry = sign_new(&session.chain, kind, body(Some(next.clone())), office, &[])?;
    clock::check(session, drafts::envelope(&entry)?.not_after_ms).await?;
    let submitted = async {
        // An entry that the rules would reject is not worth a place in a block.
        session.check(&entry).await?;
        session.submit(&entry, v1::WaitFor::Certified).await
    };
    let status = match submitted.await {
        Ok(status) => status,
        Err(failure) => return Err(explain(session, &members, &next, failure).await),
    };
    Ok(Ended {
        status,
        before: members,
        next,
        changes,
        old_keys,
    })
}

/// Replaces a refusal by what became of the change to `next`, if another entry ended it first.
async fn explain(
    session: &Session,
    before: &v1::MemberSet,
    next: &v1::MemberSet,
    failure: Failure,
) -> Failure {
    let is_overtaken = match failure.kind() {
        // One signature is too few only for a change that is no longer prepared.
        FailureKind::QuorumNotMet => {
            failure.cause_key() == reject_reason(RejectReason::ApprovalMissing)
        }
        // Nothing can be prepared while a change is pending, so that change came after the preparation.
        FailureKind::Refused => [STALE, NOT_PREPARED, RejectReason::MembershipPending]
            .map(reject_reason)
            .contains(&failure.cause_key()),
        // Without a refusal, this office's own entry may have ended it.
        _ => return failure,
    };
    let read = || ended_by_other(session, before, next);
    if !is_overtaken {
        return read().await.ok().flatten().unwrap_or(failure);
    }
    // Nodes refuse as soon as the other entry is recorded, which is before they can prove it.
    let proven = wait::certified(session, "the other entry", read).await;
    proven.unwrap_or_else(|failure| match failure.kind() {
        FailureKind::InvalidProof | FailureKind::Fork => failure,
        _ => refusal(NOT_PREPARED, "the node says that the change is no longer prepared, but no certificate shows yet whether it was activated, withdrawn or replaced"),
    })
}

/// How the change to `next` has ended, by the certified state. None if it is still prepared.
async fn ended_by_other(
    session: &Session,
    before: &v1::MemberSet,
    next: &v1::MemberSet,
) -> Result<Option<Failure>, Failure> {
    // In this order, an activation between the two reads cannot look like a withdrawal.
    let prepared = current(session, before).await?;
    let epoch = next.epoch.to_be_bytes();
    let made: Option<v1::MemberSet> = session.map_message(members::NAMESPACE, &epoch).await?;
    let (reason, what) = match (made, prepared) {
        (Some(made), _) if made == *next => (
            STALE,
            "somebody else has activated the prepared change, and it is certified",
        ),
        (Some(_), _) => (
            NOT_PREPARED,
            "another change of members came first, and cancelled the prepared change",
        ),
        (None, Some(prepared)) if prepared == *next => return Ok(None),
        (None, Some(_)) => (
            NOT_PREPARED,
            "another preparation has replaced the prepared change",
        ),
        (None, None) => (
            NOT_PREPARED,
            "somebody else has withdrawn the prepared change",
        ),
    };
    Ok(Some(refusal(reason, what)))
}

fn refusal(reason: RejectReason, what: &str) -> Failure {
    let reason = reject_reason(reason).to_owned();
    let message = format!("{what} ({reason})");
    Failure::refused(reason, message).with_remedy(Remedy::ListMembers)
}
