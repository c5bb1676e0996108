//! The plan of a membership change, as people write it.
//!
//! An unknown key, or a member that does not exist, is an error. Values that are left out do not
//! change. The rules decide whether the change is allowed.

use std::path::Path;

use bytes::Bytes;
use cairn_client::failure::Failure;
use cairn_proto::v1;
use serde::Deserialize;

use super::{Edits, selection};
use crate::card::{self, Member};
use crate::toml_file::{hex_bytes, peer_id};

#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
pub(super) struct Plan {
    remove: Vec<u64>,
    add: Vec<Member>,
    rotate: Vec<Rotate>,
    policy: Policy,
}

#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct Rotate {
    raft_id: u64,
    #[serde(default, deserialize_with = "hex_bytes")]
    cosign_key: Bytes,
    #[serde(default)]
    peer_id: Option<PeerIdText>,
    #[serde(default, deserialize_with = "hex_bytes")]
    office_key: Bytes,
    #[serde(default, deserialize_with = "hex_bytes")]
    seed_key: Bytes,
    #[serde(default, deserialize_with = "hex_bytes")]
    seed_key_proof: Bytes,
    address: Option<String>,
}

#[derive(Debug, Deserialize)]
struct PeerIdText(#[serde(deserialize_with = "peer_id")] Bytes);

#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields, default)]
struct Policy {
    threshold: Option<u32>,
    min_roles: Option<u32>,
    detect_only: Option<bool>,
}

impl Plan {
    /// Adds what was given without a plan, for the members `set`.
    pub(super) fn add_edits(&mut self, edits: &Edits, set: &v1::MemberSet) -> Result<(), Failure> {
        self.remove.extend(&edits.remove);
        for card in &edits.rotate {
            self.rotate.push(Rotate::from_card(card, set)?);
        }
        for (raft_id, address) in &edits.addresses {
            self.rotate.push(Rotate {
                raft_id: *raft_id,
                address: Some(address.clone()),
                ..Rotate::default()
            });
        }
        self.policy.threshold = edits.threshold.or(self.policy.threshold);
        Ok(())
    }

    pub(super) fn states_threshold(&self) -> bool {
        self.policy.threshold.is_some()
    }

    /// Applies the plan to the member set `set`.
    pub(super) fn next(self, mut set: v1::MemberSet) -> Result<v1::MemberSet, Failure> {
        set.epoch += 1;
        let none = |raft_id| Failure::failed(format!("no member has raft_id {raft_id}"));
        for raft_id in self.remove {
            let at = set.members.iter().position(|m| m.raft_id == raft_id);
            set.members.remove(at.ok_or_else(|| none(raft_id))?);
        }
        for rotate in self.rotate {
            let raft_id = rotate.raft_id;
            let mut members = set.members.iter_mut();
            let member = members.find(|m| m.raft_id == raft_id);
            rotate.apply(member.ok_or_else(|| none(raft_id))?);
        }
        set.members
            .extend(self.add.into_iter().map(|add| v1::Member {
                raft_id: 0,
                ..add.format()
            }));
        let policy = set.policy.get_or_insert_default();
        policy.threshold = self.policy.threshold.unwrap_or(policy.threshold);
        policy.min_roles = self.policy.min_roles.unwrap_or(policy.min_roles);
        policy.detect_only = self.policy.detect_only.unwrap_or(policy.detect_only);
        Ok(set)
    }
}

impl Rotate {
    /// Gives the card's keys to the member of its institution. The address stays, because the one on a
    /// card may be older than that on the ledger.
    fn from_card(path: &Path, set: &v1::MemberSet) -> Result<Rotate, Failure> {
        let card = card::read(path)?.member;
        let of_institution = |member: &&v1::Member| member.institution == card.institution;
        let named = Vec::from_iter(set.members.iter().filter(of_institution));
        let mut members = named.clone();
        if members.len() > 1 {
            members.retain(|m| m.office_key == card.office_key || m.seed_key == card.seed_key);
        }
        let [member] = members[..] else {
            let name = &card.institution;
            let problem = if named.is_empty() {
                let all = selection::listed(&set.members);
                format!("no member is called \"{name}\". The members are:{all}")
            } else {
                format!(
                    "several members are called \"{name}\", and the card's other keys do not distinguish them. \
                     Specify the member's number in a plan:{}",
                    selection::listed(named)
                )
            };
            return Err(Failure::failed(format!("{}: {problem}", path.display())));
        };
        Ok(Rotate {
            raft_id: member.raft_id,
            cosign_key: card.cosign_key,
            peer_id: Some(PeerIdText(card.peer_id)),
            office_key: card.office_key,
            seed_key: card.seed_key,
            seed_key_proof: card.seed_key_proof,
            address: None,
        })
    }

    fn apply(self, member: &mut v1::Member) {
        let set = |field: &mut Bytes, key: Bytes| {
            if !key.is_empty() {
                *field = key;
            }
        };
        set(&mut member.cosign_key, self.cosign_key);
        set(&mut member.office_key, self.office_key);
        set(&mut member.seed_key, self.seed_key);
        set(&mut member.seed_key_proof, self.seed_key_proof);
        set(
            &mut member.peer_id,
            self.peer_id.map_or_else(Bytes::new, |text| text.0),
        );
        if let Some(address) = self.address {
            member.address = address;
        }
    }
}
