//! Refuses a change of members after which the ledger would stop, like etcd's strict reconfiguration
//! check.
//!
//! Only the leader checks this, before it queues the entry. Apply never does: which nodes run is no
//! part of the state, and a committed change must have the same result everywhere.

use cairn_ledger::{members, signers};
use cairn_proto::v1;
use cairn_storage::StateStore;
use prost::Message as _;

use crate::pending::rejected::SubmitRejected;
use crate::raft::presence::Presence;

/// The member to which leadership should be transferred before the change is queued, because the
/// change removes this node. Once it is certified, the others reject this node's appends. As
/// leader, this node would be left with entries that they lack, and would refuse them a vote that
/// they may need.
pub(super) fn successor(
    entry: &v1::SignedEntry,
    current: &v1::MemberSet,
    store: &StateStore,
    presence: &Presence,
) -> Option<u64> {
    // Other authors must not be able to move leadership with changes that the rules reject.
    let key = v1::Envelope::decode(entry.envelope.clone()).ok()?.author;
    let author = signers::signer(store, &key).ok()??;
    let is_by_office = current
        .members
        .iter()
        .any(|member| member.office_key == author);
    let next = v1::MembershipChange::decode(entry.body.clone())
        .ok()?
        .next_members?;
    let stays = |id: &u64| next.members.iter().any(|member| member.raft_id == *id);
    if !is_by_office || next.epoch <= current.epoch || stays(&presence.me) {
        return None;
    }
    let members = current.members.iter().map(|member| member.raft_id);
    members
        .filter(stays)
        .find(|id| presence.votes(*id) && presence.has_caught_up(*id))
}

/// Checks a change of the `current` members. One that the rules reject passes, so that its author
/// gets their reason.
pub(super) fn check(
    entry: &v1::SignedEntry,
    current: &v1::MemberSet,
    store: &StateStore,
    presence: &Presence,
) -> Result<(), SubmitRejected> {
    let change = v1::MembershipChange::decode(entry.body.clone()).unwrap_or_default();
    let Some(next) = change.next_members else {
        return Ok(());
    };
    // A recorded change may get its certificate before this one is applied.
    let recorded = members::newest(store).ok().flatten();
    let current = recorded.as_ref().unwrap_or(current);
    if next.epoch <= current.epoch {
        return Ok(());
    }
    // Only a prepared change assigns a `raft_id` to a node that is not a member yet.
    let member = |id| current.members.iter().find(|member| member.raft_id == id);
    let is_ready = |new: &v1::Member| {
        presence.has_caught_up(new.raft_id) && presence.has_keys_of(new) == Some(true)
    };
    let mut incoming = next.members.iter().filter(|new| new.raft_id != 0);
    if incoming.any(|new| member(new.raft_id).is_none() && !is_ready(new)) {
        return match members::last_prepared(store) {
            Ok(prepared) if prepared.as_ref() != Some(&next) => Ok(()),
            _ => Err(SubmitRejected::NewMemberNotReady),
        };
    }
    let runs = |id| member(id).is_none_or(|member| presence.runs(member));
    match members::shortfall(current, &next, runs) {
        Some(_) => Err(SubmitRejected::TooFewMembersRun),
        None => Ok(()),
    }
}
