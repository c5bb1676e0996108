//! Says what a key that an entry replaces or drops can still do.
//!
//! Whoever replaces a key may believe that its thief is locked out. A change of members does not always
//! achieve that, so signers read this before they sign, and again when the change is made.

use std::collections::BTreeSet;

use bytes::Bytes;
use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_client::session::Session;
use cairn_client::{authors, drafts};
use cairn_ledger::governance::epochs;
use cairn_ledger::runtime::signers;
use cairn_proto::v1::{self, EntryKind};

use super::granters::Situation;
use super::{in_force, proposed};

/// What the keys can still do that a draft replaces or drops. Empty for other drafts, and for an outdated one.
pub async fn of_draft(
    session: &Session,
    entry: &v1::SignedEntry,
) -> Result<Vec<Bilingual>, Failure> {
    let next = match drafts::envelope(entry)?.kind() {
        kind @ EntryKind::AuthorRekey => {
            return of_rekey(session, &drafts::body_of(entry, kind)?).await;
        }
        kind @ EntryKind::AuthorRevoke => {
            return of_revocation(session, &drafts::body_of(entry, kind)?).await;
        }
        kind @ EntryKind::MembershipPreparation
            if drafts::body_of::<v1::MembershipPreparation>(entry, kind)?.withdraw =>
        {
            return Ok(Vec::new());
        }
        EntryKind::MembershipChange | EntryKind::MembershipPreparation => None,
        _ => match epochs::restart_of(entry) {
            Ok(restart) => restart.next_members,
            Err(_) => return Ok(Vec::new()),
        },
    };
    let current = in_force(session).await?;
    match next.or_else(|| proposed(entry, &current).ok()) {
        Some(next) => of_change(session, &current, &next).await,
        None => Ok(Vec::new()),
    }
}

/// What the keys of `current` that `next` lacks can still do.
pub(super) async fn of_change(
    session: &Session,
    current: &v1::MemberSet,
    next: &v1::MemberSet,
) -> Result<Vec<Bilingual>, Failure> {
    let mut notes = Vec::new();
    for member in &current.members {
        let name = &member.institution;
        let is_dropped = |key: fn(&v1::Member) -> &Bytes| {
            !key(member).is_empty() && next.members.iter().all(|it| key(it) != key(member))
        };
        if is_dropped(|it| &it.office_key) {
            notes.extend(of_office(session, member, next).await?);
        }
        if is_dropped(|it| &it.seed_key) {
            let author = session.map_value(signers::SEED_KEY_NAMESPACE, &member.seed_key);
            notes.push(match author.await?.value {
                None => Bilingual::new(
                    format!("{name}原来参与摇号的密钥，仍用于已经开始的摇号。"),
                    format!("the old seed key of {name} still contributes to lotteries that are open"),
                ),
                Some(_) => Bilingual::new(
                    format!("{name}原来参与摇号的密钥，仍用于已经开始的摇号；在注销登记了它的单位之前，也可用于新的摇号。"),
                    format!("the old seed key of {name} still contributes to lotteries that are open, and to new ones until the author that was registered with it is revoked"),
                ),
            });
        }
        if is_dropped(|it| &it.cosign_key) {
            notes.push(Bilingual::new(
                format!("{name}原来的认证密钥不能认证新区块，但足够多的旧密钥可以伪造另一段历史。变更认证后请销毁它。"),
                format!("the old cosigning key of {name} certifies no new block, but enough old keys together can \
                    sign another history; destroy the key once the change is certified"),
            ));
        }
    }
    Ok(notes)
}

/// What the offices can still do that were a member's, and are none of the members `in_force`.
pub async fn of_former_offices(
    session: &Session,
    in_force: &v1::MemberSet,
) -> Result<Vec<Bilingual>, Failure> {
    let mut seen: BTreeSet<Bytes> = (in_force.members.iter().map(|it| it.office_key.clone()))
        .chain([Bytes::new()])
        .collect();
    let former = history(session, in_force).filter(|it| seen.insert(it.office_key.clone()));
    let former: Vec<_> = former.collect();
    let mut notes = Vec::new();
    for member in &former {
        notes.extend(of_office(session, member, in_force).await?);
    }
    Ok(notes)
}

/// The members of all epochs up to `current`, the newest first.
pub(super) fn history(
    session: &Session,
    current: &v1::MemberSet,
) -> impl Iterator<Item = v1::Member> {
    let earlier = (0..current.epoch).rev();
    let earlier = earlier.filter_map(|epoch| session.members_of(epoch));
    (current.members.clone().into_iter()).chain(earlier.flat_map(|set| set.members))
}

/// The offices of all members up to those `in_force`.
pub(crate) fn offices_so_far(session: &Session, in_force: &v1::MemberSet) -> BTreeSet<Bytes> {
    history(session, in_force).map(|it| it.office_key).collect()
}

/// What the office of a member can do under the `members`, who lack it. None if it is revoked.
async fn of_office(
    session: &Session,
    member: &v1::Member,
    members: &v1::MemberSet,
) -> Result<Option<Bilingual>, Failure> {
    if authors::of_id(session, &member.office_key).await?.is_none() {
        return Ok(None);
    }
    let present = Situation::present(session).await?;
    let then = present.with_members(session, members.clone()).await?;
    let (name, id) = (&member.institution, hex::encode(&member.office_key));
    let (zh, en) = match then.granters().ids.contains(&member.office_key) {
        true => (
            "，参与授权和清除",
            ", grants mandates and erases bodies with other granters",
        ),
        false => ("", ""),
    };
    Ok(Some(Bilingual::new(
        format!(
            "{name}原来的机构签名密钥不能再变更成员，但仍能以它的名义记入记录{zh}，并保留它在摇号中的职责。要终止它，请注销这个单位，或为它更换密钥。"
        ),
        format!(
            "the old office key of {name} cannot change members, but still records entries in that institution's \
             name{en}, and keeps its parts in lotteries; to end that, revoke the author {id}"
        ),
    )))
}

/// Says that a member loses its vote, if the author is its office.
async fn of_revocation(
    session: &Session,
    revocation: &v1::AuthorRevoke,
) -> Result<Vec<Bilingual>, Failure> {
    let members = in_force(session).await?.members.into_iter();
    let members = members.filter(|member| member.office_key == revocation.author);
    let note = |member: v1::Member| {
        let v1::Member {
            raft_id,
            institution,
            ..
        } = member;
        Bilingual::new(
            format!(
                "这是现任成员机构{institution}（{raft_id}）的签名密钥。它的节点继续运行，但更换密钥之前，它不能签署任何变更，而变更所需的签名数量不变。"
            ),
            format!(
                "this is the office key of member {raft_id}, {institution}. The member's node keeps running, but \
                 the member cannot sign a change until a rotation gives it a new key. Changes still need \
                 as many signatures as before"
            ),
        )
    };
    Ok(members.map(note).collect())
}

async fn of_rekey(session: &Session, rekey: &v1::AuthorRekey) -> Result<Vec<Bilingual>, Failure> {
    let author = session.map_message(signers::NAMESPACE, &rekey.author);
    let Some(v1::Author { name, seed_key, .. }) = author.await? else {
        return Ok(Vec::new());
    };
    let mut notes = vec![Bilingual::new(
        format!(
            "{name}原来的密钥不能再签任何记录，也不能使用收件箱。新密钥接替它的全部职责。旧密钥已经记入的内容仍然有效。"
        ),
        format!(
            "the old key of {name} can no longer sign entries or use the inbox. The new key takes over all \
             roles: as a member's office, as a granter, in mandates and in lotteries. What the old key has \
             recorded stays valid"
        ),
    )];
    if !seed_key.is_empty() {
        notes.push(Bilingual::new(
            format!("{name}参与摇号的密钥不变。"),
            format!("the seed key of {name} stays as it is"),
        ));
    }
    Ok(notes)
}
