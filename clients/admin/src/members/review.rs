//! What people need to know before they sign a change of members: what it changes, and whether the
//! ledger would go on after it.

use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_client::session::Session;
use cairn_client::text::fingerprint;
use cairn_client::{authors, drafts};
use cairn_ledger::data::policy;
use cairn_ledger::governance::members::{self as rules, Shortfall};
use cairn_proto::v1::{self, EntryKind};

use super::{differences, in_force, proposed, status};
use crate::card;

/// A draft about members, compared with the members in force.
#[derive(Debug, Clone)]
pub struct Review {
    /// What it changes, prepares or withdraws.
    pub changes: Vec<Bilingual>,
    /// Why the ledger would stop. The leader refuses the change as long as that is so.
    pub warning: Option<Bilingual>,
    /// That any failure would stop the ledger until the new nodes run. The leader accepts such a change.
    pub risk: Option<Bilingual>,
    /// The digits that a signer compares with each new member.
    pub calls: Vec<Bilingual>,
}

/// Whether an entry changes the members, or prepares or withdraws a change.
pub fn is_about_members(entry: &v1::SignedEntry) -> bool {
    drafts::envelope(entry).is_ok_and(|envelope| {
        [
            EntryKind::MembershipChange,
            EntryKind::MembershipPreparation,
        ]
        .contains(&envelope.kind())
    })
}

/// Reviews a draft about members. Fails if the members have changed since it was written.
pub async fn review(session: &Session, entry: &v1::SignedEntry) -> Result<Review, Failure> {
    let current = in_force(session).await?;
    let mut next = proposed(entry, &current)?;
    let mut changes = differences(&current, &next);
    let kind = drafts::envelope(entry)?.kind();
    let is_preparation = kind == EntryKind::MembershipPreparation;
    if is_preparation {
        if drafts::body_of::<v1::MembershipPreparation>(entry, kind)?.withdraw {
            changes.insert(
                0,
                Bilingual::new("撤回已准备的变更", "withdraws this prepared change:"),
            );
            return Ok(Review {
                changes,
                warning: None,
                risk: None,
                calls: Vec::new(),
            });
        }
        changes.push(Bilingual::new(
            "这只是准备；新节点同步后，任何一家成员机构都可以使它生效",
            "this only prepares the change; once new nodes have caught up, any member can activate it",
        ));
        // They will have numbers, and run, before the change is made.
        let new = next.members.iter_mut().filter(|member| member.raft_id == 0);
        new.for_each(|member| member.raft_id = u64::MAX);
    }
    let cosigning = status::cosigning(session).await?;
    let is_member = |id| current.members.iter().any(|member| member.raft_id == id);
    let runs = |id| !is_member(id) || cosigning.contains(&id);
    // During an outage, the members that run show no new cosignatures either.
    let warning = rules::shortfall(&current, &next, runs).map(|found| match cosigning.is_empty() {
        true => outage(),
        false => describe(&found, needs_a_leaving_member(&current, &next)),
    });
    let risk = (warning.is_none()).then(|| risk(&current, &next, runs));
    Ok(Review {
        changes,
        warning,
        risk: risk.flatten(),
        calls: calls(
            session,
            next.members.iter().filter(|it| !is_member(it.raft_id)),
        )
        .await?,
    })
}

/// Nothing else ties a card to its owner: the drafting office could have an outdated one, or have changed it.
async fn calls(
    session: &Session,
    newcomers: impl Iterator<Item = &v1::Member>,
) -> Result<Vec<Bilingual>, Failure> {
    let (ledger, mut calls) = (fingerprint(&session.chain.id), Vec::new());
    for mut member in Vec::from_iter(newcomers.cloned()) {
        // The draft names a known office by its id, and the card by its present key.
        if !member.office_key.is_empty()
            && let Some(office) = authors::of_id(session, &member.office_key).await?
        {
            member.office_key = office.public_key;
        }
        let (name, card) = (&member.institution, card::digits(&member));
        calls.push(Bilingual::new(
            format!("签名之前，请打电话与{name}核对两组数字。名片：{card}；账本：{ledger}。"),
            format!(
                "Before you sign, compare both fingerprints with {name} over another channel.\n\
                Card fingerprint:   {card}\n\
                Ledger fingerprint: {ledger}"
            ),
        ));
    }
    Ok(calls)
}

/// Warns if new members count before they run, and the ledger cannot do without one of the others meanwhile.
fn risk(
    current: &v1::MemberSet,
    next: &v1::MemberSet,
    runs: impl Fn(u64) -> bool,
) -> Option<Bilingual> {
    let (new, staying): (Vec<&v1::Member>, Vec<_>) =
        next.members.iter().partition(|member| member.raft_id == 0);
    let is_needed = |member: &&v1::Member| {
        rules::shortfall(current, next, |id| id != member.raft_id && runs(id)).is_some()
    };
    let needed = Vec::from_iter(staying.into_iter().filter(is_needed));
    if new.is_empty() || needed.is_empty() {
        return None;
    }
    let names = |members: &[&v1::Member], and: &str| {
        Vec::from_iter(members.iter().map(|it| &it.institution[..])).join(and)
    };
    Some(Bilingual::new(
        format!(
            "在{}的节点运行之前，只要{}的节点停机，账本就会停止。先准备这项变更，就没有这个风险。",
            names(&new, "、"),
            names(&needed, "或")
        ),
        format!(
            "until the node of {} runs, the ledger stops if {} fails.\n\
             In a prepared change, a new member counts only once its node is running.",
            names(&new, " and "),
            names(&needed, " or ")
        ),
    ))
}

/// Fails if a draft about members has a new address that cannot work.
pub(crate) async fn check_addresses(
    session: &Session,
    entry: &v1::SignedEntry,
) -> Result<(), Failure> {
    if !is_about_members(entry) {
        return Ok(());
    }
    let current = in_force(session).await?;
    // The rules say what is wrong with a draft for another epoch.
    proposed(entry, &current).map_or(Ok(()), |next| super::check_addresses(&current, &next))
}

fn outage() -> Bilingual {
    Bilingual::new(
        "这个节点最近没有新的认证，因此无法知道变更后账本会不会停止。请运维人员先恢复缺席的节点：变更要由现有成员机构用现有密钥认证。丢失了磁盘的节点用 cairn-node recover 恢复。",
        "this node has no recent certificate, so it is unknown whether the ledger would stop.\n\
         The present members have to certify the change, with their present keys.\n\
         First bring back the members that cairn-node status lists as absent.\n\
         A member that has lost its disk returns with cairn-node recover.",
    )
}

/// Whether the change cannot be certified without a member that it removes. That one may have lost its disk just now,
/// which its cosignatures do not show yet.
fn needs_a_leaving_member(current: &v1::MemberSet, next: &v1::MemberSet) -> bool {
    let stays = |member: &&v1::Member| next.members.iter().any(|it| it.raft_id == member.raft_id);
    let staying: Vec<_> = current.members.iter().filter(stays).collect();
    !policy::satisfies(current, &staying)
}

fn describe(shortfall: &Shortfall, needs_a_leaving_member: bool) -> Bilingual {
    let (running, needed) = (shortfall.running, shortfall.needed);
    let (roles, roles_needed) = (shortfall.roles, shortfall.roles_needed);
    let (mut zh, mut en) = match running < needed {
        true => (
            format!("变更后账本会停止：需要 {needed} 家成员机构，而只有 {running} 家在运行。"),
            format!(
                "after this change the ledger would stop: it needs {needed} members, and {running} would run."
            ),
        ),
        false => (
            format!(
                "变更后账本会停止：需要 {roles_needed} 种角色，而在运行的成员机构只有 {roles} 种。"
            ),
            format!(
                "after this change the ledger would stop: it needs {roles_needed} roles, and the running members \
                 have {roles}."
            ),
        ),
    };
    for member in &shortfall.absent {
        let (id, name) = (member.raft_id, &member.institution);
        if id == 0 {
            zh += &format!("{name}是新成员，它的节点还没有同步；可以先准备这项变更。");
            en += &format!(
                "\n{name} is new, and cannot start before the change: prepare the change first."
            );
        } else {
            zh += &format!("{name}（{id}）最近没有签名；请先启动它的节点。");
            en += &format!("\n{name} ({id}) has not cosigned lately: start its node first.");
        }
    }
    if needs_a_leaving_member {
        zh += "退出的成员机构也必须参与认证这项变更及其准备。如果它丢失了磁盘，请改用 cairn-node recover 恢复。";
        en += "\nThe member that leaves has to certify this change, and a preparation too.\n\
            If that member has lost its disk, restore the node with cairn-node recover instead.";
    }
    Bilingual::new(
        zh + "在此之前，节点会拒绝这项变更。",
        en + "\nUntil then, nodes refuse the change.",
    )
}
