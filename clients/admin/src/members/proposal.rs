//! Turns a change that somebody asks for into the body of an entry.
//!
//! A card has all keys of a member, and may be older than the ledger. So a rotation takes only the keys
//! from it that the ledger has never seen. A member set names an office by its author's id, which stays
//! when the key is replaced. So a new office key is recorded as an `author-rekey`: that ends the old key
//! in all its roles, while a change of members would end only its vote.

use std::path::Path;

use bytes::Bytes;
use cairn_client::cause::Intent;
use cairn_client::failure::Failure;
use cairn_client::remedy::Remedy;
use cairn_client::session::{Session, ledger_client};
use cairn_client::submit::reject_reason;
use cairn_ledger::edition::PREPARED_MEMBERS;
use cairn_ledger::encoding::canonical;
use cairn_ledger::runtime::signers;
use cairn_proto::v1::{self, EntryKind};

use super::old_keys::history;
use super::{Change, Edits, in_force, next, prepared};
use crate::card;

/// Whether a change is only prepared, and takes effect when an office activates it.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub enum Prepare {
    /// If it adds a member, and the ledger's edition has preparations. A new node that starts late or has a wrong key
    /// then cannot stop the ledger.
    #[default]
    ForNewMembers,
    /// Whatever it changes.
    Always,
    /// Never: new members count at once.
    Never,
}

/// The kind and the body of the entry that makes or prepares a change.
pub async fn proposal(
    session: &Session,
    change: &Change,
    edits: &Edits,
    prepare: Prepare,
) -> Result<(EntryKind, Bytes), Failure> {
    let current = in_force(session).await?;
    expect_newcomers(session, &current, change, edits)?;
    let (mut rotated, mut rekeys) = (current.clone(), Vec::new());
    for card in &edits.rotate {
        let rekey = rotate(session, &mut rotated, card).await?;
        rekeys.extend(rekey.map(|rekey| (card, rekey)));
    }
    let others = Edits {
        rotate: Vec::new(),
        ..edits.clone()
    };
    let mut next = next(rotated, change, &others)?;
    name_offices_by_id(session, &mut next).await?;
    let is_unchanged = (&next.members, next.policy) == (&current.members, current.policy);
    let prepare = match prepare {
        Prepare::ForNewMembers if next.members.iter().any(|member| member.raft_id == 0) => {
            PREPARED_MEMBERS.is_in(session.checkpoint().await?.header().rules_version)
        }
        _ => prepare == Prepare::Always,
    };
    if prepare {
        expect_unprepared(session, &current, &next).await?;
    }
    let next_members = Some(next);
    match &rekeys[..] {
        [] if prepare => {
            let withdraw = false;
            let body = v1::MembershipPreparation {
                next_members,
                withdraw,
            };
            Ok((EntryKind::MembershipPreparation, canonical::encode(&body)))
        }
        [] => {
            let body = v1::MembershipChange { next_members };
            Ok((EntryKind::MembershipChange, canonical::encode(&body)))
        }
        [(_, rekey)] if is_unchanged && !prepare => {
            Ok((EntryKind::AuthorRekey, canonical::encode(rekey)))
        }
        [(card, rekey), ..] => Err(Failure::failed(format!(
            "{} has a new office key, which needs a separate change. Have that change recorded first, and then \
             propose the other changes again",
card.display(),
)).with_remedy(Remedy::RotateAuthor { card: card.to_path_buf(), author: hex::encode(&rekey.author) })),
    }
}

/// Fails if this change of members removes a node whose early certificates the others are still copying. A member
/// that does not respond can always be removed.
pub async fn expect_compared(
    session: &Session,
    kind: EntryKind,
    body: &[u8],
) -> Result<(), Failure> {
    let change = canonical::decode::<v1::MembershipChange>(body).ok();
    let Some(next) = change
        .filter(|_| kind == EntryKind::MembershipChange)
        .and_then(|change| change.next_members)
    else {
        return Ok(());
    };
    let mut leaving = in_force(session).await?.members;
    leaving.retain(|member| {
        !next
            .members
            .iter()
            .any(|staying| staying.raft_id == member.raft_id)
    });
    if leaving.is_empty() {
        return Ok(());
    }
    let ask = async |channel| {
        let mut client = ledger_client(channel);
        let response = client
            .get_leader_status(v1::GetLeaderStatusRequest {})
            .await?;
        Ok(response.into_inner().uncompared_members)
    };
    let uncompared = session
        .ask_several("checking the exchange of certificates", ask)
        .await?
        .concat();
    match leaving
        .iter()
        .find(|member| uncompared.contains(&member.raft_id))
    {
        Some(member) => Err(Failure::needs(
            Intent::LeaveCertificates,
            format!(
                "no draft was written: the nodes are still comparing their certificates with member {}, {}, which may \
             hold the only proof of an entry's earliest date. Try again later",
                member.raft_id, member.institution
            ),
        )),
        None => Ok(()),
    }
}

/// Fails if a card that is to be added has the key of a member that stays, or of a former member.
fn expect_newcomers(
    session: &Session,
    current: &v1::MemberSet,
    change: &Change,
    edits: &Edits,
) -> Result<(), Failure> {
    // A plan may remove further members, and the rules reject a key that is used twice.
    if change.plan.is_some() {
        return Ok(());
    }
    for path in &change.cards {
        let newcomer = card::read(path)?.member;
        let same = current.members.iter().find(|member| {
            member.cosign_key == newcomer.cosign_key && !edits.remove.contains(&member.raft_id)
        });
        if let Some(member) = same {
            return Err(Failure::failed(format!(
                "{} is the card of member {}, {}, which is a member already",
                path.display(),
                member.raft_id,
                member.institution
            ))
            .with_remedy(Remedy::ListMembers));
        }
        let is_same_node = |member: &v1::Member| member.cosign_key == newcomer.cosign_key;
        if let Some(former) = history(session, current).find(is_same_node) {
            let reason = reject_reason(v1::RejectReason::MembershipKeyTaken);
            return Err(Failure::refused(
                reason,
                format!(
                    "{} has the node keys that member {}, {}, has used before ({reason}). To return, an institution needs \
                 new node keys and an empty data directory",
                    path.display(),
                    former.raft_id,
                    former.institution
                ),
            ).with_remedy(Remedy::RekeyMember(path.to_path_buf())));
        }
    }
    Ok(())
}

/// Fails if the same change is prepared already. A second draft would only stay in the inboxes.
async fn expect_unprepared(
    session: &Session,
    current: &v1::MemberSet,
    next: &v1::MemberSet,
) -> Result<(), Failure> {
    // The ledger gives new members their numbers.
    let without_numbers = |set: &v1::MemberSet| {
        let mut members = set.members.clone();
        members.iter_mut().for_each(|member| member.raft_id = 0);
        (members, set.policy)
    };
    let prepared = prepared::current(session, current).await?;
    if prepared.is_some_and(|prepared| without_numbers(&prepared) == without_numbers(next)) {
        return Err(
            Failure::failed("this change is prepared already").with_remedy(Remedy::ActivateChange)
        );
    }
    Ok(())
}

/// Gives a member of `set` the new keys on its `card`. Returns the entry for a new office key.
async fn rotate(
    session: &Session,
    set: &mut v1::MemberSet,
    card: &Path,
) -> Result<Option<v1::AuthorRekey>, Failure> {
    let edits = Edits {
        rotate: vec![card.to_owned()],
        ..Edits::default()
    };
    let by_card = next(set.clone(), &Change::default(), &edits)?;
    let earlier: Vec<_> = history(session, set).collect();
    let is_new = |field: fn(&v1::Member) -> &Bytes, member: &v1::Member| {
        earlier.iter().all(|old| field(old) != field(member))
    };
    let (before, mut rekey) = (set.clone(), None);
    for (member, card) in set.members.iter_mut().zip(by_card.members) {
        if is_new(|it| &it.cosign_key, &card) {
            member.cosign_key = card.cosign_key.clone();
        }
        if is_new(|it| &it.peer_id, &card) {
            member.peer_id = card.peer_id.clone();
        }
        if is_new(|it| &it.seed_key, &card) {
            member.seed_key = card.seed_key.clone();
            member.seed_key_proof = card.seed_key_proof.clone();
        }
        let public_key = card.office_key;
        if public_key == member.office_key {
            continue;
        }
        if member.office_key.is_empty() {
            member.office_key = public_key;
        } else if author_of(session, &public_key).await?.is_none() {
            let author = member.office_key.clone();
            rekey = Some(v1::AuthorRekey { author, public_key });
        }
    }
    if *set == before && rekey.is_none() {
        return Err(Failure::failed(format!(
            "{} has no key that is new to the ledger: this rotation is recorded already, or the card has former \
             keys, which cannot be used again",
            card.display()
        )).with_remedy(Remedy::RekeyMember(card.to_path_buf())));
    }
    Ok(rekey)
}

/// Replaces each office key that belongs to an author by that author's id.
pub(super) async fn name_offices_by_id(
    session: &Session,
    set: &mut v1::MemberSet,
) -> Result<(), Failure> {
    for member in &mut set.members {
        if let Some(id) = author_of(session, &member.office_key).await? {
            member.office_key = id;
        }
    }
    Ok(())
}

/// The id of the author that signs with `key`, or once did.
async fn author_of(session: &Session, key: &[u8]) -> Result<Option<Bytes>, Failure> {
    if key.is_empty() {
        return Ok(None);
    }
    let known: Option<v1::AuthorKey> = session.map_message(signers::KEY_NAMESPACE, key).await?;
    Ok(known.map(|known| known.author))
}
