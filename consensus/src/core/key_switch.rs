//! Decides when a node whose keys the members have replaced may switch to its next keys.
//!
//! The old keys cosign their own replacement, and this node may be the only one that has all cosignatures. A
//! member without that certificate accepts only the old network key. If the node switched at once, it could not
//! deliver the certificate any more, and a ledger that needs all members would stand still for good. So it keeps the
//! old keys until the members that have the certificate satisfy the new policy together with it.
//!
//! A member shows that it has the certificate by sending the change: as an answer while the connection lasts, or as
//! the notice with which it closes the connection of a former network key.

use std::collections::BTreeSet;
use std::time::Duration;

use cairn_ledger::data::policy;
use cairn_ledger::governance::epochs::{Epochs, MembershipStatus, NodeKeys};
use cairn_proto::v1;
use futures::future::join_all;
use tokio::time::Instant;

use super::Core;
use crate::cosign::others;
use crate::recovery::enquiry;

/// The pause between two rounds of questions.
const POLL_INTERVAL: Duration = Duration::from_millis(100);
/// Two members that both get another network key cannot ask each other. Each leaves the other this time to
/// connect for a notice, which is twice the longest pause between dials.
const NOTICE_TIME: Duration = Duration::from_secs(3);

impl Core {
    /// Whether this node should continue with the keys `next`. It is false at once unless the certified members list
    /// exactly these in place of its own. Otherwise this waits until enough members have the change's certificate.
    pub async fn may_switch_keys(&self, next: &NodeKeys) -> bool {
        let is_listed = || {
            matches!(
                self.membership_status(),
                MembershipStatus::KeysReplaced { .. }
            ) && next.raft_id == self.shared.me
                && next.is_in(self.epochs().borrow().newest())
        };
        if is_listed() {
            self.wait_until_change_is_delivered().await;
        }
        is_listed()
    }

    /// Waits until the others no longer need this node's keys to get the certificate of the newest change.
    pub async fn wait_until_change_is_delivered(&self) {
        let (shared, began) = (&self.shared, Instant::now());
        loop {
            let epochs = self.epochs().borrow().clone();
            let epoch = epochs.newest().epoch;
            let holders = shared.epochs.members_that_know(epoch);
            if is_delivered(&epochs, &shared.node_keys, &holders, began.elapsed()) {
                return;
            }
            let (network, deadline) = (&*shared.network, shared.links.limits.deadline());
            let ask = |member| async move {
                let known = epoch.saturating_sub(1);
                let changes = enquiry::changes_after(network, member, known, deadline).await;
                shared.epochs.note_known(member, &changes);
            };
            let unsure = others(&epochs, shared.me).filter(|id| !holders.contains(id));
            join_all(unsure.filter(|id| network.connected(*id)).map(ask)).await;
            tokio::time::sleep(POLL_INTERVAL).await;
        }
    }

    /// `Core::accept_notice`, which also notes that `member` has these changes.
    pub fn accept_notice_from(&self, member: u64, changes: &[v1::EpochChange]) {
        self.accept_notice(changes);
        self.shared.epochs.note_known(member, changes);
    }

    /// Adds the changes of members that the node knew before this start, which a restored state may lack. They are
    /// verified, and invalid ones have no effect.
    pub fn learn_members(&self, changes: &[v1::EpochChange]) {
        let _ = self.shared.epochs.learn(changes);
    }
}

/// Whether the `holders` of the newest change's certificate are enough, after `node` has `waited` for them.
fn is_delivered(
    epochs: &Epochs,
    node: &NodeKeys,
    holders: &BTreeSet<u64>,
    waited: Duration,
) -> bool {
    // Otherwise an earlier change has ended these keys, and the chain has its certificate.
    let before = epochs.before().filter(|set| node.is_in(set));
    before.is_none_or(|before| are_enough((before, epochs.newest()), node.raft_id, holders, waited))
}

fn are_enough(
    (before, next): (&v1::MemberSet, &v1::MemberSet),
    me: u64,
    holders: &BTreeSet<u64>,
    waited: Duration,
) -> bool {
    let cannot_answer = |member: &v1::Member| {
        let mut earlier = before.members.iter();
        earlier.any(|it| it.raft_id == member.raft_id && it.peer_id != member.peer_id)
    };
    let counts = |member: &&v1::Member| {
        member.raft_id == me
            || holders.contains(&member.raft_id)
            || (waited >= NOTICE_TIME && cannot_answer(member))
    };
    policy::satisfies(next, &Vec::from_iter(next.members.iter().filter(counts)))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn members(count: u8, threshold: u32, rotated: &[u8]) -> v1::MemberSet {
        let member = |id: u8| v1::Member {
            raft_id: id.into(),
            role: 1,
            peer_id: vec![id, u8::from(rotated.contains(&id))].into(),
            ..v1::Member::default()
        };
        v1::MemberSet {
            members: (1..=count).map(member).collect(),
            policy: Some(v1::QuorumPolicy {
                threshold,
                min_roles: 1,
                ..v1::QuorumPolicy::default()
            }),
            ..v1::MemberSet::default()
        }
    }

    #[test]
    fn a_node_switches_when_the_members_with_the_certificate_satisfy_the_policy() {
        let (short, long) = (Duration::ZERO, NOTICE_TIME);
        for (count, rotated, holders, waited, expected) in [
            (3, &[1][..], &[][..], long, false),
            (3, &[1], &[2], long, false),
            (3, &[1], &[2, 3], short, true),
            (4, &[1], &[2], long, false),
            (4, &[1], &[2, 4], short, true),
            (3, &[1, 2], &[3], short, false),
            (3, &[1, 2], &[3], long, true),
            (3, &[1, 2], &[], long, false),
        ] {
            let sets = (&members(count, 3, &[]), &members(count, 3, rotated));
            let found = are_enough(sets, 1, &holders.iter().copied().collect(), waited);
            assert_eq!(
                found, expected,
                "{count} {rotated:?} {holders:?} {waited:?}"
            );
        }
    }
}
