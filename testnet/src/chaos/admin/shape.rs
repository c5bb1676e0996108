//! The kinds of ledgers that a campaign begins with, and what their policies allow.

use cairn_ledger::policy;
use cairn_proto::v1;

use super::institution::Member;
use crate::harness::institutions::Role::{self, Government, Institute, Notary};

/// A certificate needs so many roles in every shape.
pub(super) const MIN_ROLES: u32 = 2;

const SHAPES: [Shape; 4] = [
    Shape {
        name: "three members",
        roles: &[Notary, Government, Institute],
        detect_only: false,
    },
    Shape {
        name: "three members with detect_only",
        roles: &[Notary, Government, Institute],
        detect_only: true,
    },
    Shape {
        name: "one notary and three departments",
        roles: &[Notary, Government, Government, Government],
        detect_only: false,
    },
    Shape {
        name: "five members",
        roles: &[Notary, Government, Institute, Notary, Government],
        detect_only: false,
    },
];

/// The members and the policy of a genesis.
#[derive(Debug, Clone, Copy)]
pub(super) struct Shape {
    pub name: &'static str,
    pub roles: &'static [Role],
    pub detect_only: bool,
}

impl Shape {
    /// Consecutive seeds give all shapes in turn.
    pub fn of(seed: u64) -> Shape {
        SHAPES[usize::try_from(seed % SHAPES.len() as u64).unwrap_or(0)]
    }

    /// The threshold while the ledger has so many members.
    pub fn threshold(self, members: usize) -> u32 {
        if self.detect_only {
            u32::try_from(members / 2 + 1).unwrap_or(u32::MAX)
        } else {
            policy::default_threshold(members)
        }
    }

    /// The role of an institution that joins `others`: one that they lack for this shape, or a department.
    pub fn next_role(self, others: &[Member]) -> Role {
        let is_lacking = |role: &Role| {
            let taken = others.iter().filter(|it| it.role == *role).count();
            taken < self.roles.iter().filter(|it| *it == role).count()
        };
        let lacking = self.roles.iter().copied().find(is_lacking);
        lacking.unwrap_or(Government)
    }

    /// Whether a ledger of these `members` certifies with those that `sign`.
    pub fn certifies(self, members: &[Member], sign: impl Fn(&Member) -> bool) -> bool {
        let set = self.member_set(members);
        let signers = members.iter().zip(&set.members).filter(|(it, _)| sign(it));
        policy::satisfies(&set, &Vec::from_iter(signers.map(|(_, listed)| listed)))
    }

    /// Whether `member` may return under its own number after a lost disk.
    pub fn may_recover(self, members: &[Member], member: &Member) -> bool {
        policy::is_safe_without(&self.member_set(members), member.keys.raft_id)
    }

    /// Has only the fields that the policy reads.
    fn member_set(self, members: &[Member]) -> v1::MemberSet {
        let listed = |member: &Member| v1::Member {
            raft_id: member.keys.raft_id,
            institution: member.name.clone(),
            role: i32::from(match member.role {
                Notary => v1::Role::Notary,
                Government => v1::Role::Government,
                Institute => v1::Role::Institute,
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
