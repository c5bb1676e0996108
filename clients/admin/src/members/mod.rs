//! Members: which of them take part, planned changes of members, and disaster recovery.
//!
//! Changes become drafts that several institutions sign. The rules decide whether a change is allowed.
//!
//! - `setup`: keys, card and settings of a member; `plan`: a change as people write it.
//! - `proposal`: the entry for such a change; `selection`: finds a member by number or name.
//! - `review`: what a draft changes, and whether the ledger would keep running; `old_keys`: what the keys that a
//!   draft drops can still do.
//! - `granters`: who the granters are; `granter_review`: whether a draft leaves enough granters.
//! - `losses`: whose loss stops a ledger.
//! - `prepared`: activates or withdraws a prepared change.
//! - `recovery`: disaster recoveries; `restart_review`: who may sign one, and what it drops; `status`: who takes part.

pub mod granter_review;
pub mod granters;
pub mod losses;
pub mod old_keys;
mod plan;
pub mod prepared;
mod proposal;
pub mod recovery;
pub mod restart_review;
pub mod review;
pub mod selection;
pub mod setup;
pub mod status;

use std::path::PathBuf;

use cairn_client::drafts;
use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_client::member_changes::{self, Difference};
use cairn_client::session::Session;
use cairn_client::text::many;
use cairn_ledger::data::address;
use cairn_ledger::governance::members;
use cairn_proto::v1;

use crate::{card, toml_file};
use plan::Plan;
pub use proposal::{Prepare, expect_compared, proposal};

/// A change that an institution wants to propose.
#[derive(Debug, Clone, Default)]
pub struct Change {
    /// The plan, as TOML.
    pub plan: Option<PathBuf>,
    /// Cards of institutions to add.
    pub cards: Vec<PathBuf>,
}

/// Common parts of a change, which need no plan.
#[derive(Debug, Clone, Default)]
pub struct Edits {
    /// Numbers of members to remove.
    pub remove: Vec<u64>,
    /// Cards with new keys of members.
    pub rotate: Vec<PathBuf>,
    /// Numbers of members with their new addresses.
    pub addresses: Vec<(u64, String)>,
    /// How many members a certificate needs from then on. A change to three members or fewer has to state it, here or
    /// in the plan.
    pub threshold: Option<u32>,
}

/// The members that certify the next block.
pub async fn in_force(session: &Session) -> Result<v1::MemberSet, Failure> {
    let missing = || Failure::invalid_proof("the map contains no members");
    let state = session.map_message(members::NAMESPACE, &[]).await?;
    let state: v1::MembershipState = state.ok_or_else(missing)?;
    let epoch = state.epoch.to_be_bytes();
    let set = session.map_message(members::NAMESPACE, &epoch).await?;
    set.ok_or_else(missing)
}

/// The members after a change and further `edits` of those `in_force`.
pub fn next(
    in_force: v1::MemberSet,
    change: &Change,
    edits: &Edits,
) -> Result<v1::MemberSet, Failure> {
    let mut plan: Plan = match &change.plan {
        Some(path) => toml_file::read(path)?,
        None => Plan::default(),
    };
    plan.add_edits(edits, &in_force)?;
    let states_threshold = plan.states_threshold();
    let mut next = plan.next(in_force.clone())?;
    for card in &change.cards {
        next.members.push(card::read(card)?.member);
    }
    check_addresses(&in_force, &next)?;
    if !states_threshold {
        losses::choose_threshold(&mut next, &in_force)?;
    }
    Ok(next)
}

/// Fails if `next` has a new address that cannot work. The rules check this only from edition 5 on.
pub(crate) fn check_addresses(
    in_force: &v1::MemberSet,
    next: &v1::MemberSet,
) -> Result<(), Failure> {
    address::check_members(&next.members, &in_force.members)
        .map_err(|error| Failure::failed(error.to_string()))
}

/// The member set that a draft proposes. Fails if the members have changed since.
pub fn proposed(
    entry: &v1::SignedEntry,
    in_force: &v1::MemberSet,
) -> Result<v1::MemberSet, Failure> {
    let next = match drafts::envelope(entry)?.kind() {
        kind @ v1::EntryKind::MembershipPreparation => {
            drafts::body_of::<v1::MembershipPreparation>(entry, kind)?.next_members
        }
        _ => {
            let kind = v1::EntryKind::MembershipChange;
            drafts::body_of::<v1::MembershipChange>(entry, kind)?.next_members
        }
    };
    let next = next.unwrap_or_default();
    if next.epoch != in_force.epoch + 1 {
        return Err(Failure::failed(format!(
            "the draft is for epoch {}, but the members are in epoch {} now; draft the change \
             again, and have it signed again",
            next.epoch.saturating_sub(1),
            in_force.epoch
        ))
        .in_chinese("起草之后，成员机构已经变更过。请重新起草并签名。"));
    }
    Ok(next)
}

/// Describes a change for each member that it concerns.
pub fn differences(old: &v1::MemberSet, next: &v1::MemberSet) -> Vec<Bilingual> {
    let differences = member_changes::between(old, next).into_iter();
    differences
        .map(|difference| describe(difference, next))
        .collect()
}

fn describe(difference: Difference<'_>, next: &v1::MemberSet) -> Bilingual {
    match difference {
        Difference::Leaves(v1::Member {
            raft_id: id,
            institution: name,
            ..
        }) => Bilingual::new(
            format!("{name}（{id}）退出"),
            format!("{id}  {name} leaves"),
        ),
        Difference::Joins(v1::Member {
            institution: name, ..
        }) => Bilingual::new(format!("{name}加入"), format!("new  {name} joins")),
        Difference::Address {
            member,
            from,
            is_new,
        } => {
            let v1::Member {
                raft_id: id,
                institution: name,
                address: to,
                ..
            } = member;
            let (zh, en) = if is_new {
                (name.clone(), format!("new  {name}"))
            } else {
                (format!("{name}（{id}）"), format!("{id}  {name}"))
            };
            Bilingual::new(
                format!("{zh}的节点地址从“{from}”改为“{to}”"),
                format!("{en} gets a new address: \"{to}\" instead of \"{from}\""),
            )
        }
        Difference::Fields { member, names } => {
            let v1::Member {
                raft_id: id,
                institution: name,
                ..
            } = member;
            let (zh, en): (Vec<&str>, Vec<&str>) =
                names.iter().map(|field| (field.zh, field.en)).unzip();
            Bilingual::new(
                format!("{name}（{id}）更换{}", zh.join("、")),
                format!("{id}  {name} gets a new {}", en.join(", ")),
            )
        }
        Difference::Policy(v1::QuorumPolicy {
            threshold,
            min_roles: roles,
            detect_only,
        }) => {
            let members = next.members.len();
            let (weak_zh, weak) = if detect_only {
                (
                    "；一家机构就能破坏这条规则",
                    "; one institution could break it",
                )
            } else {
                ("", "")
            };
            Bilingual::new(
                format!("签名规则改为 {members} 家中至少 {threshold} 家、{roles} 种角色{weak_zh}"),
                format!(
                    "the policy changes to {threshold} of {members} members, from {}{weak}",
                    many(roles.into(), "role")
                ),
            )
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::encoding::canonical;

    use super::*;

    fn set(epoch: u64) -> v1::MemberSet {
        let member = |raft_id| v1::Member {
            raft_id,
            ..v1::Member::default()
        };
        v1::MemberSet {
            epoch,
            members: (1..=4).map(member).collect(),
            policy: None,
        }
    }

    fn draft_of(next: v1::MemberSet) -> v1::SignedEntry {
        let body = canonical::encode(&v1::MembershipChange {
            next_members: Some(next),
        });
        let envelope = canonical::encode(&v1::Envelope {
            kind: v1::EntryKind::MembershipChange.into(),
            body_hash: cairn_ledger::hash::plain(&body).to_bytes(),
            ..v1::Envelope::default()
        });
        v1::SignedEntry {
            envelope,
            body,
            signatures: Vec::new(),
            values: Vec::new(),
        }
    }

    #[test]
    fn a_draft_for_another_epoch_or_with_another_body_is_rejected() {
        let mut draft = draft_of(set(5));
        assert_eq!(proposed(&draft, &set(4)).unwrap(), set(5));
        draft.body = draft_of(set(4)).body;
        assert!(proposed(&draft, &set(4)).is_err());
        let late = proposed(&draft_of(set(4)), &set(4)).unwrap_err();
        assert!(late.to_string().contains("epoch 4 now"), "{late}");
    }

    #[test]
    fn a_plan_changes_only_what_it_names() {
        let plan = "remove = [4]\n[[rotate]]\nraft_id = 2\naddress = \"b:1\"";
        let next = toml::from_str::<Plan>(plan).unwrap().next(set(4)).unwrap();
        let numbers: Vec<u64> = next.members.iter().map(|m| m.raft_id).collect();
        assert_eq!((next.epoch, numbers), (5, vec![1, 2, 3]));
        assert_eq!(next.members[1].address, "b:1");
        let unknown = toml::from_str::<Plan>("remove = [7]").unwrap();
        let unknown = unknown.next(set(4)).unwrap_err().to_string();
        assert!(unknown.contains("raft_id 7"), "{unknown}");
    }

    #[test]
    fn what_a_draft_changes_is_described() {
        let member = |raft_id: u64| v1::Member {
            raft_id,
            institution: format!("institution {raft_id}"),
            cosign_key: vec![raft_id as u8; 32].into(),
            ..v1::Member::default()
        };
        let old = v1::MemberSet {
            members: (1..=4).map(member).collect(),
            ..set(4)
        };
        let mut next = old.clone();
        next.members.remove(3);
        next.members[1].cosign_key = vec![9; 32].into();
        next.members.push(v1::Member {
            raft_id: 0,
            ..member(7)
        });
        let changes: Vec<String> = differences(&old, &next)
            .into_iter()
            .map(|change| change.en)
            .collect();
        let expected = [
            "2  institution 2 gets a new cosigning key",
            "4  institution 4 leaves",
            "new  institution 7 joins",
        ];
        assert_eq!(changes, expected);
        assert!(differences(&next, &next).len() == 1, "the new one");
    }
}
