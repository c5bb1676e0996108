//! What signers need to know about the granters: who gains or loses that right, and whether enough of them remain.
//!
//! No rule keeps members from ending their last granters. Nobody could then change a mandate or erase a body.

use std::collections::BTreeSet;

use bytes::Bytes;
use cairn_client::drafts;
use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_client::session::Session;
use cairn_ledger::apps::health_codes::code::granters::{Authors, Granters, follow_members};
use cairn_ledger::edition::MEMBERS_GRANT;
use cairn_ledger::governance::epochs;
use cairn_proto::v1::{self, EntryKind};

use super::granters::Situation;
use super::{old_keys, prepared};
use crate::rules;

/// The edition from which granters can follow the members.
const EDITION: u32 = MEMBERS_GRANT.first_edition();

/// What a draft means for the granters.
#[derive(Debug, Clone, Default)]
pub struct Review {
    /// Who gains and who loses the right to grant, and who the granters are then.
    pub changes: Vec<Bilingual>,
    /// That too few granters remain, and the way out.
    pub warning: Option<Bilingual>,
}

/// What a draft does, as far as granters depend on it.
enum Act {
    Revocation(Bytes),
    /// The change to [`EDITION`].
    Edition,
    Members(v1::MemberSet),
    /// A disaster recovery with these members.
    Recovery(v1::MemberSet),
}

impl Act {
    /// None for other drafts. The rules say what is wrong with one that cannot be read.
    fn of(entry: &v1::SignedEntry) -> Option<Act> {
        match drafts::envelope(entry).ok()?.kind() {
            kind @ EntryKind::AuthorRevoke => {
                let body: v1::AuthorRevoke = drafts::body_of(entry, kind).ok()?;
                Some(Act::Revocation(body.author))
            }
            kind @ EntryKind::RulesChange => {
                let body: v1::RulesChange = drafts::body_of(entry, kind).ok()?;
                (body.rules_version == EDITION).then_some(Act::Edition)
            }
            kind @ EntryKind::MembershipChange => {
                let body: v1::MembershipChange = drafts::body_of(entry, kind).ok()?;
                body.next_members.map(Act::Members)
            }
            kind @ EntryKind::MembershipPreparation => {
                let body: v1::MembershipPreparation = drafts::body_of(entry, kind).ok()?;
                (body.next_members.filter(|_| !body.withdraw)).map(Act::Members)
            }
            _ => (epochs::restart_of(entry).ok()?.next_members).map(Act::Recovery),
        }
    }

    /// The situation after it. None if it is outdated, or recorded already.
    async fn applied<'a>(
        &self,
        session: &Session,
        before: &Situation<'a>,
    ) -> Result<Option<Situation<'a>>, Failure> {
        Ok(match self {
            Act::Revocation(id) => {
                let mut after = before.clone();
                let author = after.authors.get_mut(id);
                author.into_iter().for_each(|it| it.public_key.clear());
                Some(after)
            }
            Act::Edition => (before.edition < EDITION).then(|| before.in_edition(EDITION)),
            Act::Members(next) | Act::Recovery(next) => {
                match next.epoch == before.members.epoch + 1 {
                    true => Some(before.with_members(session, next.clone()).await?),
                    false => None,
                }
            }
        })
    }
}

/// Whether a draft can affect the granters, as far as that is known without a node.
pub fn may_concern(genesis: Option<&v1::Genesis>, entry: &v1::SignedEntry) -> bool {
    let act = Act::of(entry);
    let Some(genesis) = genesis else {
        return act.is_some();
    };
    let founders = genesis.members.clone().unwrap_or_default();
    let named = Granters::of(genesis, EDITION, &founders, &Authors::new());
    match act {
        Some(Act::Revocation(id)) => follow_members(genesis) || named.ids.contains(&id),
        Some(_) => named.required > 0,
        None => false,
    }
}

/// Reviews a draft against the certified state of the session's node.
pub async fn of_draft(session: &Session, entry: &v1::SignedEntry) -> Result<Review, Failure> {
    let concerns = may_concern(Some(&session.chain.genesis), entry);
    let Some(act) = Act::of(entry).filter(|_| concerns) else {
        return Ok(Review::default());
    };
    let before = Situation::present(session).await?;
    let Some(after) = act.applied(session, &before).await? else {
        return Ok(Review::default());
    };
    let offices = old_keys::offices_so_far(session, &before.members);
    let warn = |before: &Situation<'_>, after: &Situation<'_>, when| {
        let (before, after) = (Count::of(before, &offices), Count::of(after, &offices));
        after
            .needs_warning(&before, &act)
            .then(|| after.warning(when))
    };
    let mut warning = warn(&before, &after, ("此后", "after this"));
    if warning.is_none() {
        let later = with_what_is_agreed(session, &before, &act).await?;
        let when = (
            "已商定的新版规则或已准备的成员变更生效后",
            "after this, and the edition or change of members that is agreed already",
        );
        let after = act.applied(session, &later).await?;
        warning = after.and_then(|after| warn(&later, &after, when));
    }
    Ok(Review {
        changes: changes(&before, &after, &act),
        warning,
    })
}

/// The situation once an agreed edition has begun, and a prepared change is made, unless `act` ends them. Neither gets
/// another review.
async fn with_what_is_agreed<'a>(
    session: &Session,
    present: &Situation<'a>,
    act: &Act,
) -> Result<Situation<'a>, Failure> {
    let mut later = present.clone();
    if let Act::Revocation(_) | Act::Members(_) = act
        && let Some(next) = rules::in_force(session).await?.next
    {
        later = later.in_edition(next.rules_version);
    }
    if let Act::Revocation(_) | Act::Edition = act
        && let Some(next) = prepared::current(session, &present.members).await?
    {
        later = later.with_members(session, next).await?;
    }
    Ok(later)
}

fn changes(before: &Situation<'_>, after: &Situation<'_>, act: &Act) -> Vec<Bilingual> {
    let (old, new) = (before.granters(), after.granters());
    let is_edition = matches!(act, Act::Edition);
    if old == new && !is_edition {
        return Vec::new();
    }
    let mut changes = Vec::new();
    let gain = after.names(new.ids.iter().filter(|id| !old.ids.contains(id)));
    if !gain.en.is_empty() {
        changes.push(Bilingual::new(
            format!("成为授权单位，可以参与授权和清除：{}。", gain.zh),
            format!("gaining the right to grant and erase: {}", gain.en),
        ));
    }
    let loss = before.names(old.ids.iter().filter(|id| !new.ids.contains(id)));
    if !loss.en.is_empty() {
        changes.push(Bilingual::new(
            format!("不再是授权单位：{}。", loss.zh),
            format!("losing the right to grant and erase: {}", loss.en),
        ));
    }
    if old.ids == new.ids && is_edition {
        changes.push(Bilingual::new(
            "没有单位获得或失去授权的权力。",
            "nobody gains or loses the right to grant and erase",
        ));
    }
    let (all, required) = (after.names(&new.ids), new.required);
    changes.push(Bilingual::new(
        format!("此后须由以下授权单位中的 {required} 家签署：{}。", all.zh),
        format!("then {required} of these have to sign: {}", all.en),
    ));
    if is_edition {
        changes.push(match follow_members(after.genesis) {
            true => Bilingual::new(
                "此后授权单位随成员机构变更：即各成员机构，但发码部门除外。",
                "from then on, the granters are the present members' offices, except authorities",
            ),
            false => Bilingual::new(
                "这个账本的授权单位始终是创世文件指定的单位。",
                "the granters of this ledger stay those that its genesis names",
            ),
        });
    }
    changes
}

/// The granters of a situation, by whether the members can count on them.
struct Count<'a> {
    situation: &'a Situation<'a>,
    required: usize,
    /// Those that are members' offices, or never were.
    reliable: usize,
    /// Those that can sign, but are no member's office any more.
    former: Vec<Bytes>,
    revoked: Vec<Bytes>,
}

impl<'a> Count<'a> {
    /// `offices` are those of all members so far.
    fn of(situation: &'a Situation<'a>, offices: &BTreeSet<Bytes>) -> Count<'a> {
        let Granters { ids, required } = situation.granters();
        let (revoked, signing): (Vec<_>, Vec<_>) =
            ids.into_iter().partition(|id| situation.is_revoked(id));
        let has_left = |id: &Bytes| offices.contains(id) && situation.member(id).is_none();
        let (former, reliable): (Vec<_>, Vec<_>) = signing.into_iter().partition(has_left);
        Count {
            situation,
            required: required as usize,
            reliable: reliable.len(),
            former,
            revoked,
        }
    }

    fn signing(&self) -> usize {
        self.reliable + self.former.len()
    }

    fn is_short(&self) -> bool {
        self.reliable < self.required
    }

    /// Members may have taken over former offices, which no proof shows. So a shortage that rests on those is told
    /// only when it grows, and not with every later entry.
    fn needs_warning(&self, before: &Count<'_>, act: &Act) -> bool {
        let has_grown = self.reliable + before.required < before.reliable + self.required
            || self.signing() + before.required < before.signing() + self.required;
        self.is_short()
            && match act {
                Act::Edition => true,
                Act::Revocation(_) => has_grown,
                Act::Members(_) | Act::Recovery(_) => has_grown || self.signing() < self.required,
            }
    }

    fn warning(&self, (when_zh, when): (&str, &str)) -> Bilingual {
        let (required, signing, reliable) = (self.required, self.signing(), self.reliable);
        let former = self.situation.names(&self.former);
        let shortage = match signing < required {
            true => Bilingual::new(
                format!(
                    "{when_zh}，授权单位不足：须有 {required} 家签署，而只有 {signing} 家能签。\
                     无法再变更授权和地区规则，也无法清除内容。"
                ),
                format!(
                    "{when}, too few granters remain: {required} have to sign, and only {signing} can.\n\
                     Nobody can then change a mandate or a region's rule, or erase a body."
                ),
            ),
            false => Bilingual::new(
                format!(
                    "{when_zh}，授权单位不足：须有 {required} 家签署，而除去已不是成员机构的{}，只有 {reliable} 家。\
                     没有这些单位的密钥，就无法变更授权和地区规则，也无法清除内容。",
                    former.zh
                ),
                format!(
                    "{when}, too few granters remain: {required} have to sign, and there are only {reliable} besides\n\
                     the former members' offices of {}.\n\
                     Without their keys, nobody can then change a mandate or a region's rule, or erase a body.",
                    former.en
                ),
            ),
        };
        let way = self.way_out();
        Bilingual::new(shortage.zh + &way.zh, shortage.en + "\n" + &way.en)
    }

    fn way_out(&self) -> Bilingual {
        let situation = self.situation;
        if follow_members(situation.genesis) {
            let then = situation.in_edition(EDITION);
            if !Count::of(&then, &BTreeSet::new()).is_short() {
                return Bilingual::new(
                    format!("办法：改用第 {EDITION} 版规则，由现有成员机构担任授权单位。"),
                    format!(
                        "To fix this, upgrade to edition {EDITION}, in which the present \
                         members' offices are the granters."
                    ),
                );
            }
        }
        let lost = Vec::from_iter(self.former.iter().chain(&self.revoked));
        if self.reliable + lost.len() < self.required {
            return Bilingual::new(
                "办法：发码部门和没有机构签名密钥的成员不是授权单位。请增加其他成员机构，或降低签名规则要求的数量。",
                "To fix this, add another member, or lower the threshold. Authorities, and members without an \
                 office, are not granters.",
            );
        }
        let named = |id: &&Bytes| format!("{} {}", situation.name(id), hex::encode(id));
        let named = Vec::from_iter(lost.iter().map(named));
        Bilingual::new(
            format!(
                "办法：不要注销，而是为这些单位更换密钥，交给现有成员机构保管；已注销的单位也可以更换：{}。",
                named.join("、")
            ),
            format!(
                "To fix this, do not revoke the author. Rotate its key instead, to a new key that a \
             present member keeps.\n\
             A rotation also restores a revoked author:\n{}",
                named.join("\n")
            ),
        )
    }
}
