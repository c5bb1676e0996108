//! Refuses a change of members after which the ledger would stop, like etcd's strict reconfiguration
//! check.
//!
//! Only the leader checks this, before it queues the entry. Apply never does: which nodes run is no
//! part of the state, and a committed change must have the same result everywhere.

use std::sync::Arc;

use cairn_ledger::data::admission::Admitted;
use cairn_ledger::data::policy;
use cairn_ledger::governance::members;
use cairn_ledger::runtime::signers;
use cairn_proto::v1::{self, RejectReason};
use cairn_storage::StateStore;
use prost::Message as _;

use crate::cosign::Certifier;
use crate::leadership::leadership_transfer::LeadershipTransfer;
use crate::peers::liveness::Liveness;
use crate::pending::entry::PendingEntry;
use crate::pending::rejected::SubmitRejected;
use crate::raft::presence::Presence;
use crate::recovery::lost_disk;

/// The members after an entry of this kind, if it changes them.
fn next_members(kind: v1::EntryKind, entry: &v1::SignedEntry) -> Option<v1::MemberSet> {
    let body = (kind == v1::EntryKind::MembershipChange).then(|| entry.body.clone())?;
    v1::MembershipChange::decode(body).ok()?.next_members
}

/// Whether only the client's call may submit an entry again. With two senders, the leader could refuse
/// the client's copy of a change, and accept the other one a moment later.
pub(super) fn has_one_sender(entry: &PendingEntry) -> bool {
    entry.admitted.envelope.kind() == v1::EntryKind::MembershipChange
}

/// The reason for an entry that lacks approvals. The later of two activations does, because the first
/// one has used up the preparation. More signatures would not help it.
pub(super) fn without_approval(entry: &Admitted, store: &StateStore) -> SubmitRejected {
    if let Some(next) = next_members(entry.envelope.kind(), &entry.signed)
        && let Ok(Some(recorded)) = members::newest(store)
        && next.epoch <= recorded.epoch
    {
        return SubmitRejected::Rule(RejectReason::MembershipStaleEpoch);
    }
    SubmitRejected::ApprovalMissing
}

/// Checks an entry before the leader of `term` queues it. After `NoLeader`, it is sent again.
pub(super) fn check(
    entry: &PendingEntry,
    term: u64,
    certifier: &Certifier,
    presence: &Presence,
    transfer: &Arc<LeadershipTransfer>,
) -> Result<(), SubmitRejected> {
    let next = next_members(entry.admitted.envelope.kind(), &entry.admitted.signed);
    let Some(next) = next.filter(|_| !presence.queue.contains(&entry.admitted.id)) else {
        return Ok(());
    };
    let store = certifier.store();
    if !presence.has_applied_earlier_terms() {
        // The log may already hold this change.
        return Err(SubmitRejected::NoLeader);
    }
    let epochs = certifier.epochs.get();
    // A recorded change may get its certificate before this one is applied.
    let recorded = members::newest(store).ok().flatten();
    let current = recorded.as_ref().unwrap_or(epochs.newest());
    let is_prepared = members::last_prepared(store).map_or(true, |set| set.as_ref() == Some(&next));
    let liveness = |id| match (find(current, id), find(&next, id)) {
        (Some(member), _) => presence.runs(member),
        (None, new) => new.map_or(Liveness::Down, |new| presence.is_prepared(new)),
    };
    verdict(current, &next, is_prepared, liveness)?;
    if next.epoch > current.epoch
        && strands(current, &next, |id| {
            presence.has_answered_since(&entry.admitted.id, id)
        })
    {
        return Err(SubmitRejected::NoLeader);
    }
    let Some(to) = successor(
        &entry.admitted.signed,
        epochs.newest(),
        &next,
        store,
        presence,
    ) else {
        return Ok(());
    };
    let transfer = transfer.clone();
    tokio::spawn(async move { transfer.step_down(term, Some(to)).await });
    Err(SubmitRejected::NoLeader)
}

fn find(set: &v1::MemberSet, id: u64) -> Option<&v1::Member> {
    set.members.iter().find(|member| member.raft_id == id)
}

/// The member to which leadership should be transferred before the change is queued, because the
/// change removes this node. Once it is certified, the others reject this node's appends. As
/// leader, this node would be left with entries that they lack, and would refuse them a vote that
/// they may need.
fn successor(
    entry: &v1::SignedEntry,
    current: &v1::MemberSet,
    next: &v1::MemberSet,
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
    let stays = |id: &u64| find(next, *id).is_some();
    if !is_by_office || next.epoch <= current.epoch || stays(&presence.me) {
        return None;
    }
    let members = current.members.iter().map(|member| member.raft_id);
    members
        .filter(|id| stays(id) && !presence.deposed.contains(*id))
        .find(|id| presence.votes(*id) && presence.caught_up(*id) == Liveness::Up)
}

/// Judges a change of the `current` members. One that the rules reject passes, so that its author
/// gets their reason.
fn verdict(
    current: &v1::MemberSet,
    next: &v1::MemberSet,
    is_prepared: bool,
    liveness: impl Fn(u64) -> Liveness,
) -> Result<(), SubmitRejected> {
    // Only a prepared change assigns a `raft_id` to a node that is not a member yet.
    let ids = next.members.iter().map(|member| member.raft_id);
    let incoming: Vec<u64> = ids
        .filter(|id| *id != 0 && find(current, *id).is_none())
        .collect();
    if next.epoch <= current.epoch || (!incoming.is_empty() && !is_prepared) {
        return Ok(());
    }
    let counting = |least: Liveness| {
        let runs = |id| liveness(id) >= least;
        if !incoming.iter().copied().all(runs) {
            Err(SubmitRejected::NewMemberNotReady)
        } else if members::shortfall(current, next, runs).is_some() || strands(current, next, runs)
        {
            Err(SubmitRejected::TooFewMembersRun)
        } else {
            Ok(())
        }
    };
    counting(Liveness::Unknown)?;
    counting(Liveness::Up).map_err(|_| SubmitRejected::NoLeader)
}

/// Whether the change would wait for an absent member, and keep that member from recovering if its disk is lost.
/// Only a restart of the ledger would be left.
fn strands(current: &v1::MemberSet, next: &v1::MemberSet, runs: impl Fn(u64) -> bool) -> bool {
    let (running, absent): (Vec<_>, Vec<_>) =
        current.members.iter().partition(|it| runs(it.raft_id));
    !policy::satisfies(current, &running)
        && absent
            .iter()
            .any(|it| lost_disk::is_prevented_by(current, next, it.raft_id))
}

#[cfg(test)]
mod tests {
    use super::SubmitRejected::{NewMemberNotReady, NoLeader, TooFewMembersRun};
    use super::*;

    /// Three must sign, with two roles. Member 1 is the only notary.
    fn set(epoch: u64, ids: &[u64]) -> v1::MemberSet {
        let member = |&raft_id| v1::Member {
            raft_id,
            institution: format!("institution {raft_id}"),
            role: if raft_id == 1 {
                v1::Role::Notary
            } else {
                v1::Role::Government
            }
            .into(),
            ..Default::default()
        };
        v1::MemberSet {
            epoch,
            members: ids.iter().map(member).collect(),
            policy: Some(v1::QuorumPolicy {
                threshold: 3,
                min_roles: 2,
                detect_only: false,
            }),
        }
    }

    #[test]
    fn in_an_outage_only_a_change_that_prevents_a_recovery_is_refused() {
        let (three, four) = (set(0, &[1, 2, 3]), set(1, &[1, 2, 3, 4]));
        let mut detecting = four.clone();
        detecting.policy.as_mut().unwrap().detect_only = true;
        for (next, third, expected) in [
            (&four, Liveness::Down, Err(TooFewMembersRun)),
            (&four, Liveness::Unknown, Err(NoLeader)),
            (&four, Liveness::Up, Ok(())),
            (&detecting, Liveness::Down, Ok(())),
            (&set(1, &[1, 2, 4]), Liveness::Down, Ok(())),
        ] {
            let liveness = |id| if id == 3 { third } else { Liveness::Up };
            assert_eq!(verdict(&three, next, true, liveness), expected, "{next:?}");
        }
    }

    #[test]
    fn a_change_is_refused_only_for_nodes_that_are_known_to_be_down() {
        // The epoch and the members of the change, whether it is prepared, and nodes 1 to 5.
        let cases: [(u64, &[u64], bool, &str, _); 13] = [
            (1, &[1, 2, 3], false, "+++--", Ok(())),
            (1, &[1, 2, 3], false, "++-+-", Err(TooFewMembersRun)),
            (1, &[1, 2, 3], false, "++?+-", Err(NoLeader)),
            (1, &[1, 2, 3], false, "+-?+-", Err(TooFewMembersRun)),
            (1, &[1, 2, 3, 4], false, "+++?-", Ok(())),
            (1, &[1, 2, 3, 4], false, "-+++-", Err(TooFewMembersRun)),
            (1, &[1, 2, 3, 0], false, "+++--", Ok(())),
            (1, &[1, 2, 0], false, "+++++", Err(TooFewMembersRun)),
            (1, &[1, 2, 5], true, "++--+", Ok(())),
            (1, &[1, 2, 3, 5], true, "++++-", Err(NewMemberNotReady)),
            (1, &[1, 2, 3, 5], true, "++++?", Err(NoLeader)),
            // The rules reject these.
            (1, &[1, 2, 3, 5], false, "++++-", Ok(())),
            (0, &[1, 2, 3], false, "+----", Ok(())),
        ];
        for (epoch, ids, is_prepared, nodes, expected) in cases {
            let liveness = |id: u64| match nodes.as_bytes()[id as usize - 1] {
                b'+' => Liveness::Up,
                b'?' => Liveness::Unknown,
                _ => Liveness::Down,
            };
            let found = verdict(
                &set(0, &[1, 2, 3, 4]),
                &set(epoch, ids),
                is_prepared,
                liveness,
            );
            assert_eq!(found, expected, "{ids:?} {nodes}");
        }
    }
}
