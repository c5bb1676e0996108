//! What the quorum policy allows, if the members keep the usual threshold for their number.

use cairn_ledger::data::policy;
use cairn_proto::v1;

use super::Operator;
use super::institutions::Member;
use crate::harness::institutions::Role;

/// A certificate needs so many roles.
pub(crate) const MIN_ROLES: u32 = 2;

impl Operator {
    /// The threshold while the ledger has so many members.
    pub(crate) fn threshold(&self, members: usize) -> u32 {
        match self.detect_only {
            true => u32::try_from(members / 2 + 1).unwrap(),
            false => policy::default_threshold(members),
        }
    }

    /// Whether a ledger of these `members` certifies with those that `sign`.
    pub(crate) fn certifies(&self, members: &[Member], sign: impl Fn(&Member) -> bool) -> bool {
        let set = self.member_set(members);
        let signers = members.iter().zip(&set.members).filter(|(it, _)| sign(it));
        policy::satisfies(&set, &Vec::from_iter(signers.map(|(_, listed)| listed)))
    }

    /// Whether the members that run satisfy the policy.
    pub(crate) fn can_certify(&self) -> bool {
        self.could_certify(&self.members)
    }

    /// The same, after a change to the `next` members.
    pub(crate) fn could_certify(&self, next: &[Member]) -> bool {
        self.certifies(next, |it| self.runs(it))
    }

    /// Whether the ledger still certifies if the node on this machine stops.
    pub(crate) fn can_spare(&self, machine: u64) -> bool {
        self.certifies(&self.members, |it| it.machine != machine && self.runs(it))
    }

    /// Whether this member may return under its own number after a lost disk.
    pub(crate) fn may_recover(&self, member: &Member) -> bool {
        policy::is_safe_without(&self.member_set(&self.members), member.keys.raft_id)
    }

    /// Has only the fields that the policy reads.
    fn member_set(&self, members: &[Member]) -> v1::MemberSet {
        let listed = |member: &Member| v1::Member {
            raft_id: member.keys.raft_id,
            institution: member.name.clone(),
            role: i32::from(match member.role {
                Role::Notary => v1::Role::Notary,
                Role::Government => v1::Role::Government,
                Role::Institute => v1::Role::Institute,
            }),
            ..Default::default()
        };
        v1::MemberSet {
            epoch: 0,
            members: members.iter().map(listed).collect(),
            policy: Some(v1::QuorumPolicy {
                threshold: self.threshold(members.len()),
                min_roles: MIN_ROLES,
                detect_only: self.detect_only,
            }),
        }
    }
}
