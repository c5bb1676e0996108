//! Who the granters are: those who together change mandates and regions' rules, and erase bodies.
//!
//! The genesis names them. If it names just what its members are, it means the members, and from edition 9 on the
//! granters follow them. Otherwise a ledger that has outlived its founders could never erase again.
//!
//! Rules, reviews and the page all ask [`Granters::of`].

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_proto::v1::{self, Role};

use crate::edition::{Edition, MEMBERS_GRANT};

/// Registered authors, by their ids.
pub type Authors = BTreeMap<Bytes, v1::Author>;

/// The granters at one moment. A ledger whose genesis names none has no ids, and requires 0.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Granters {
    /// Their ids as authors, ascending. A revoked one is among them, because a new key would make it sign again.
    pub ids: Vec<Bytes>,
    /// How many of them must sign. That can be more than there are.
    pub required: u32,
}

impl Granters {
    /// The granters in a block of `edition`, when `members` are the newest recorded ones. A prepared set is none.
    ///
    /// `offices` has the authors of the members' offices. One that it lacks has its member's role, with which a
    /// change of members registers it.
    pub fn of(
        genesis: &v1::Genesis,
        edition: impl Into<Edition>,
        members: &v1::MemberSet,
        offices: &Authors,
    ) -> Granters {
        if !(MEMBERS_GRANT.is_in(edition) && follow_members(genesis)) {
            let policy = genesis.mandate_policy.clone().unwrap_or_default();
            let (ids, required) = (policy.granters, policy.required);
            return Granters { ids, required };
        }
        // The author's role decides, as in a genesis: it is the author that could hold a mandate.
        let grants = |member: &&v1::Member| {
            let office = offices.get(&member.office_key);
            let role = office.map_or(member.role(), v1::Author::role);
            !member.office_key.is_empty() && role != Role::Authority
        };
        Granters {
            ids: office_ids(members.members.iter().filter(grants)),
            required: members.policy.unwrap_or_default().threshold,
        }
    }
}

/// Whether the granters of this ledger follow its members from edition 9 on: every founder has an office, the
/// granters are exactly those, and as many of them must sign as the founding threshold says.
pub fn follow_members(genesis: &v1::Genesis) -> bool {
    let (Some(policy), Some(founders)) = (&genesis.mandate_policy, &genesis.members) else {
        return false;
    };
    // A founder without an office has an empty id, which no granter has.
    policy.granters == office_ids(founders.members.iter())
        && policy.required == founders.policy.unwrap_or_default().threshold
}

fn office_ids<'a>(members: impl Iterator<Item = &'a v1::Member>) -> Vec<Bytes> {
    let mut ids: Vec<Bytes> = members.map(|member| member.office_key.clone()).collect();
    ids.sort();
    ids
}
