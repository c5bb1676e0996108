//! Whether the members that run can continue the ledger after a change of members.
//!
//! This is no rule, because the state does not say who runs. Offices ask it before they sign, and the
//! leader before it queues the change.

use std::collections::BTreeSet;

use cairn_proto::v1;

/// Why the ledger would stop after a change of members.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Shortfall {
    /// How many of the next members run.
    pub running: usize,
    /// How many are needed to commit and to certify.
    pub needed: usize,
    /// How many different roles the running ones have.
    pub roles: usize,
    /// How many the policy needs.
    pub roles_needed: usize,
    /// The next members that do not run. New ones have the number 0.
    pub absent: Vec<v1::Member>,
}

/// What would be missing if `next` replaced the `current` members now. `runs` says whether the node
/// with a number runs. `None`: the ledger goes on, or the rules reject this policy anyway.
///
/// A new member without a number cannot have started. A member whose node gets new keys counts as
/// running: it cannot use them before the change, and lost keys must be replaceable.
pub fn shortfall(
    current: &v1::MemberSet,
    next: &v1::MemberSet,
    runs: impl Fn(u64) -> bool,
) -> Option<Shortfall> {
    let rotates = |member: &v1::Member| {
        let mut before = current.members.iter();
        let before = before.find(|before| before.raft_id == member.raft_id);
        before.is_some_and(|before| {
            before.cosign_key != member.cosign_key || before.peer_id != member.peer_id
        })
    };
    let counts =
        |member: &&v1::Member| member.raft_id != 0 && (rotates(member) || runs(member.raft_id));
    let (running, absent): (Vec<&v1::Member>, Vec<&v1::Member>) =
        next.members.iter().partition(counts);
    let policy = next.policy?;
    let needed = (next.members.len() / 2 + 1).max(policy.threshold as usize);
    let roles_needed = policy.min_roles as usize;
    let is_possible = next.members.len() >= needed && roles(&next.members) >= roles_needed;
    let roles = roles(running.iter().copied());
    (is_possible && (running.len() < needed || roles < roles_needed)).then(|| Shortfall {
        running: running.len(),
        needed,
        roles,
        roles_needed,
        absent: absent.into_iter().cloned().collect(),
    })
}

fn roles<'a>(members: impl IntoIterator<Item = &'a v1::Member>) -> usize {
    let roles: BTreeSet<i32> = members.into_iter().map(|member| member.role).collect();
    roles.len()
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Member 1 is a notary, all others are of the government.
    fn set(ids: &[u64], threshold: u32) -> v1::MemberSet {
        let member = |raft_id: &u64| v1::Member {
            raft_id: *raft_id,
            role: match raft_id {
                1 => v1::Role::Notary.into(),
                _ => v1::Role::Government.into(),
            },
            ..Default::default()
        };
        v1::MemberSet {
            epoch: 0,
            members: ids.iter().map(member).collect(),
            policy: Some(v1::QuorumPolicy {
                threshold,
                min_roles: 2,
                detect_only: false,
            }),
        }
    }

    #[test]
    fn a_change_passes_only_if_the_members_that_run_can_commit_and_certify() {
        let current = set(&[1, 2, 3, 4], 3);
        for (what, next, down, stops) in [
            (
                "remove one while another is down",
                set(&[1, 2, 4], 3),
                4,
                true,
            ),
            ("remove the one that is down", set(&[1, 2, 3], 3), 4, false),
            ("replace the lost one", set(&[1, 2, 3, 0], 3), 4, false),
            (
                "replace one while another is down",
                set(&[1, 2, 4, 0], 3),
                4,
                true,
            ),
            ("the same, prepared", set(&[1, 2, 4, 5], 3), 4, false),
            ("add one", set(&[1, 2, 3, 4, 0], 4), 9, false),
            (
                "add one while one is down",
                set(&[1, 2, 3, 4, 0], 4),
                4,
                true,
            ),
            (
                "a certificate without a majority",
                set(&[1, 2, 0, 0], 2),
                9,
                true,
            ),
            ("the only notary is down", set(&[1, 2, 3, 4], 3), 1, true),
            (
                "a policy that the rules reject",
                set(&[1, 2, 3], 4),
                3,
                false,
            ),
        ] {
            let found = shortfall(&current, &next, |id| id != down);
            assert_eq!(found.is_some(), stops, "{what}: {found:?}");
        }
    }

    #[test]
    fn a_member_whose_keys_rotate_counts_as_running() {
        let current = set(&[1, 2, 3], 3);
        let mut next = current.clone();
        next.members[2].address = "moved.example:7601".to_owned();
        let absent = shortfall(&current, &next, |id| id != 3).map(|found| found.absent);
        assert_eq!(absent.as_deref(), Some(&next.members[2..]));
        next.members[2].cosign_key = vec![7; 32].into();
        assert_eq!(shortfall(&current, &next, |id| id != 3), None);
    }
}
