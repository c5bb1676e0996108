//! Makes or withdraws a prepared change of members. One office can do either, because enough offices
//! have signed the preparation.

use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::{clock, drafts};
use cairn_ledger::entry::Signer;
use cairn_ledger::{canonical, kinds, members};
use cairn_proto::v1::{self, EntryKind};

use super::{differences, in_force, old_keys};
use crate::text::language::Both;

/// A prepared change that was made or withdrawn.
#[derive(Debug, Clone)]
#[non_exhaustive]
pub struct Ended {
    /// The certified entry.
    pub status: v1::EntryStatus,
    /// What the change was.
    pub changes: Vec<Both>,
    /// What the keys can still do that it has dropped.
    #[doc(hidden)]
    pub old_keys: Vec<Both>,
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
        return Err(Failure::NotFound(
            "no change of members is prepared; one that was made already is undone only by another change"
                .to_owned(),
        ));
    };
    let changes = differences(&members, &next);
    let old_keys = match kind {
        EntryKind::MembershipChange => old_keys::of_change(session, &members, &next).await?,
        _ => Vec::new(),
    };
    let visibility = kinds::default_visibility(kind);
    let entry = drafts::compose(session, kind, visibility, body(Some(next)), office)?;
    clock::check(session, drafts::envelope(&entry)?.not_after_ms).await?;
    // An entry that the rules would reject is not worth a place in a block.
    session.check(&entry).await?;
    let status = session.submit(&entry, v1::WaitFor::Certified).await?;
    Ok(Ended {
        status,
        changes,
        old_keys,
    })
}
