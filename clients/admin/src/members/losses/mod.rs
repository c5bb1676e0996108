//! Determines which institution's loss would stop a ledger, and which members or policy would avoid that.
//!
//! An institution is lost with all of its members. Lost nodes can return or be replaced. A lost office key cannot be
//! replaced if the quorum policy needs that key, because every remedy needs the offices' signatures under the same
//! policy.

use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_client::remedy::Remedy;
use cairn_client::{drafts, terms};
use cairn_ledger::data::policy;
use cairn_ledger::governance::epochs;
use cairn_proto::v1::{self, EntryKind, Role};

const MEMBER_ROLES: [Role; 3] = [Role::Notary, Role::Government, Role::Institute];

/// Fails if `next` is unsafe with a threshold that nobody has stated. `before` is the member set that it replaces.
pub(crate) fn check_default_threshold(
    next: &v1::MemberSet,
    before: Option<&v1::MemberSet>,
) -> Result<(), Failure> {
    let count = next.members.len();
    // These members have chosen their threshold before.
    let chosen = before.filter(|before| before.members.len() == count);
    if chosen.is_none() && (2..=3).contains(&count) {
        return Err(too_few(count));
    }
    if count < 2 || !has_final_key(next) || chosen.is_some_and(has_final_key) {
        return Ok(());
    }
    let notes = of(next);
    let en = String::from_iter(notes.iter().map(|note| format!("\n  {}", note.en)));
    let zh = String::from_iter(notes.iter().map(|note| &*note.zh));
    let message = format!(
        "the ledger would depend on a single office key, so there is no default threshold. Change the members, or \
         specify the threshold (docs/guarantees.md, Choose a quorum policy):{en}"
    );
    Err(Failure::failed(message)
        .with_remedy(Remedy::SpecifyThreshold)
        .in_chinese(format!("{zh}请调整成员机构，或者填写至少几家签名。")))
}

/// Sets the threshold of a change that states none, and checks it like [`check_default_threshold`].
///
/// The threshold stays as it is, if possible. Otherwise members that have the default for their number get the default
/// for their new number. A threshold that the members have chosen themselves is never changed.
pub(crate) fn choose_threshold(
    next: &mut v1::MemberSet,
    before: &v1::MemberSet,
) -> Result<(), Failure> {
    let can_stay = policy::check(&numbered(next.clone())).is_ok()
        && check_default_threshold(next, Some(before)).is_ok();
    let was_default = before.policy.unwrap_or_default().threshold
        == policy::default_threshold(before.members.len());
    if was_default && !can_stay {
        let threshold = policy::default_threshold(next.members.len());
        next.policy.get_or_insert_default().threshold = threshold;
    }
    check_default_threshold(next, Some(before))
}

/// Whether the loss of one institution's office key can never be remedied. The rules report an invalid policy.
fn has_final_key(set: &v1::MemberSet) -> bool {
    let set = &numbered(set.clone());
    policy::check(set).is_ok() && !needed(set, can_govern).is_empty()
}

fn too_few(members: usize) -> Failure {
    let fewer = members - 1;
    Failure::failed(format!(
        "no policy is safe for {members} members, so there is no default threshold. With {members} of {members}, \
         nothing is certified while a node is down, and the loss of one office key is final. With {fewer} of \
         {members}, one institution can fork the ledger, so that policy needs detect_only = true in a plan. Use \
         four members, or specify the threshold (docs/guarantees.md, Choose a quorum policy)"
    )).with_remedy(Remedy::SpecifyThreshold)
    .in_chinese(format!(
        "只有 {members} 家成员机构时，没有安全的签名规则。要求 {members} 家都签名，则一个节点停机就无法认证，\
         丢失一把机构签名密钥就无法补救；要求更少，则一家机构就能造成分叉。请保留四家成员机构，或者填写至少几家签名。"
    ))
}

/// The warnings about the members that a change, a preparation or a restart proposes. Needs no node.
pub fn of_draft(entry: &v1::SignedEntry) -> Vec<Bilingual> {
    next_members(entry).as_ref().map(of).unwrap_or_default()
}

fn next_members(entry: &v1::SignedEntry) -> Option<v1::MemberSet> {
    match drafts::envelope(entry).ok()?.kind() {
        kind @ EntryKind::MembershipChange => {
            let body: v1::MembershipChange = drafts::body_of(entry, kind).ok()?;
            body.next_members
        }
        kind @ EntryKind::MembershipPreparation => {
            let body: v1::MembershipPreparation = drafts::body_of(entry, kind).ok()?;
            body.next_members.filter(|_| !body.withdraw)
        }
        _ => epochs::restart_of(entry).ok()?.next_members,
    }
}

/// The warnings about these members. Empty if any one institution may be lost, or if the rules reject the policy.
pub fn of(set: &v1::MemberSet) -> Vec<Bilingual> {
    let set = &numbered(set.clone());
    if policy::check(set).is_err() || survives_any_loss(set) {
        return Vec::new();
    }
    let mut notes = Vec::new();
    let mut note = |members: &[&v1::Member], text: fn(&str, &str) -> Bilingual| {
        if !members.is_empty() {
            let names = either(
                members
                    .iter()
                    .map(|it| (&*it.institution, &*it.institution)),
            );
            notes.push(text(&names.zh, &names.en));
        }
    };
    let nodes = needed(set, can_certify);
    note(&nodes, |zh, en| {
        Bilingual::new(
            format!("{zh}的节点停机期间，任何记录都得不到认证。"),
            format!("nothing is certified while {en} is down"),
        )
    });
    let (recovers, mut restarts): (Vec<&v1::Member>, Vec<_>) =
        (nodes.iter()).partition(|it| policy::is_safe_without(set, it.raft_id));
    // One of an institution's several nodes may still be replaced.
    restarts.retain(|lost| !can_certify(set, &without(set, |it| it.raft_id == lost.raft_id)));
    note(&recovers, |zh, en| {
        Bilingual::new(
            format!("{zh}丢失磁盘后，只要节点的密钥还在，就可以用 cairn-node recover 自行恢复。"),
            format!(
                "after a lost disk, {en} returns with cairn-node recover, if it still has the node's keys"
            ),
        )
    });
    if !can_govern(set, &without(set, |_| false)) {
        notes.push(Bilingual::new(
            "有机构签名密钥的成员太少，因此永远不能变更成员，也不能进行灾难恢复。请为每家成员机构指定 office_key。",
            "too few members have an office key, so nobody can ever change the members or perform a disaster \
             recovery; give each member an office_key",
        ));
        return notes;
    }
    note(&restarts, |zh, en| {
        Bilingual::new(
            format!("{zh}丢失磁盘后，所有成员机构都必须从备份进行灾难恢复。"),
            format!(
                "after a lost disk at {en}, all members have to perform a disaster recovery from a backup"
            ),
        )
    });
    note(&needed(set, can_govern), |zh, en| {
        Bilingual::new(
            format!(
                "{zh}的机构签名密钥一旦丢失，就无法补救：再也不能变更成员、提交单位或密钥，也不能进行灾难恢复。请保存备用副本。"
            ),
            format!(
                "a lost office key of {en} is final: nobody can change members, authors or keys again, or perform \
                 a disaster recovery; keep spare copies"
            ),
        )
    });
    notes.push(advise_member(set));
    notes.extend(advise_policy(set));
    notes
}

/// The policy counts members by their numbers, and new ones have none yet.
fn numbered(mut set: v1::MemberSet) -> v1::MemberSet {
    for (member, raft_id) in set.members.iter_mut().zip(1..) {
        member.raft_id = raft_id;
    }
    set
}

fn can_certify(set: &v1::MemberSet, left: &[&v1::Member]) -> bool {
    left.len() > set.members.len() / 2 && policy::satisfies(set, left)
}

/// Needs no majority, because a restart needs no Raft.
fn can_govern(set: &v1::MemberSet, left: &[&v1::Member]) -> bool {
    let offices = left.iter().filter(|it| !it.office_key.is_empty());
    policy::satisfies(set, &offices.copied().collect::<Vec<_>>())
}

fn without(set: &v1::MemberSet, is_lost: impl Fn(&v1::Member) -> bool) -> Vec<&v1::Member> {
    set.members.iter().filter(|it| !is_lost(it)).collect()
}

/// The members without whose institution the others do not `suffice`.
fn needed(
    set: &v1::MemberSet,
    suffice: fn(&v1::MemberSet, &[&v1::Member]) -> bool,
) -> Vec<&v1::Member> {
    let others = |lost: &v1::Member| without(set, |it| it.institution == lost.institution);
    let members = set.members.iter();
    members.filter(|it| !suffice(set, &others(it))).collect()
}

fn survives_any_loss(set: &v1::MemberSet) -> bool {
    needed(set, can_certify).is_empty() && needed(set, can_govern).is_empty()
}

/// Whether the rules accept these members with `policy`, and no institution is needed then.
fn helps(set: &v1::MemberSet, policy: v1::QuorumPolicy) -> bool {
    let mut set = set.clone();
    set.policy = Some(policy);
    policy::check(&set).is_ok() && survives_any_loss(&set)
}

/// The threshold with which one more institution helps, and the roles that it may have.
fn further_member(set: &v1::MemberSet) -> Option<(u32, Vec<Role>)> {
    let policy = set.policy?;
    let joined = |role: Role| {
        let mut set = set.clone();
        // No other institution has the empty name.
        set.members.push(v1::Member {
            role: role.into(),
            office_key: vec![0].into(),
            ..v1::Member::default()
        });
        numbered(set)
    };
    (policy.threshold..=set.members.len() as u32).find_map(|threshold| {
        let mut roles = MEMBER_ROLES.to_vec();
        roles.retain(|role| {
            helps(
                &joined(*role),
                v1::QuorumPolicy {
                    threshold,
                    ..policy
                },
            )
        });
        (!roles.is_empty()).then_some((threshold, roles))
    })
}

/// The nearest policy that helps. `detect_only` is the last resort, after a higher threshold with fewer roles.
fn other_policy(set: &v1::MemberSet) -> Option<v1::QuorumPolicy> {
    let now = set.policy?;
    for detect_only in [now.detect_only, true] {
        for min_roles in (1..=now.min_roles).rev() {
            for threshold in (1..=now.threshold)
                .rev()
                .chain(now.threshold + 1..set.members.len() as u32)
            {
                let policy = v1::QuorumPolicy {
                    threshold,
                    min_roles,
                    detect_only,
                };
                if helps(set, policy) {
                    return Some(policy);
                }
            }
        }
    }
    None
}

fn advise_member(set: &v1::MemberSet) -> Bilingual {
    let Some((threshold, roles)) = further_member(set) else {
        return Bilingual::new(
            "要避免这种情况，需要更多机构加入，使得缺少任何一家时，成员数和角色数仍然足够。",
            "to avoid this, add institutions until enough members and roles remain after the loss of any one \
             institution",
        );
    };
    let Bilingual { zh, en } = if roles == MEMBER_ROLES {
        Bilingual::new("不限", "any")
    } else {
        either(roles.into_iter().map(terms::role).map(|it| (it.zh, it.en)))
    };
    let en = en.to_lowercase();
    Bilingual::new(
        format!(
            "要避免这种情况，请增加一家成员机构（角色：{zh}），并要求至少 {threshold} 家签名。"
        ),
        format!("to avoid this, add another member (role: {en}), with threshold = {threshold}"),
    )
}

fn advise_policy(set: &v1::MemberSet) -> Option<Bilingual> {
    let (now, next) = (set.policy?, other_policy(set)?);
    let (mut keys, mut zh, mut en) = (Vec::new(), "", "");
    if next.threshold != now.threshold {
        keys.push(format!("threshold = {}", next.threshold));
    }
    if next.min_roles != now.min_roles {
        keys.push(format!("min_roles = {}", next.min_roles));
        zh = "；这样，认证所需的角色就更少";
        en = "; fewer roles then suffice for a certificate";
    }
    if next.detect_only != now.detect_only {
        keys.push("detect_only = true".to_owned());
        zh = "；这样，一家机构就能造成分叉，只能事后发现";
        en = "; one institution can then fork the ledger, which can be detected but not prevented";
    }
    let keys = keys.join(", ");
    Some(Bilingual::new(
        format!("也可以在方案的 [policy] 中设置 {keys}{zh}。"),
        format!("or set {keys} in the plan's [policy]{en}"),
    ))
}

/// Joins Chinese and English names with "or", each of them once.
fn either<'a>(names: impl Iterator<Item = (&'a str, &'a str)>) -> Bilingual {
    let (mut zh, mut en) = (Vec::new(), Vec::new());
    for name in names {
        if !en.contains(&name.1) {
            zh.push(name.0);
            en.push(name.1);
        }
    }
    Bilingual::new(zh.join("或"), en.join(" or "))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests;
