//! The rules of entries about lotteries. Only these rules reject such an entry or change a lottery.
//!
//! A rule checks everything before it writes anything, so a rejected entry changes only its
//! outcome. A failed read is an error, never a rejection. The time comes with the block.
//! Signatures, expiry and duplicates are checked before a rule is called.

mod blocks;
mod choices;
mod listing;
mod objections;
mod open;
mod other_draws;
mod periods;
mod places;
mod rebuild;
mod redemption;
mod results;
mod roster;
mod seeding;
mod standing;
mod void;

use bytes::Bytes;
use cairn_proto::v1::{self, LotteryStage, RejectReason, Role};

use super::{BRIEF_NAMESPACE, CONTRIBUTING_NAMESPACE, Missing, NAMESPACE, close, in_brief, others};
use crate::apps::evidence;
use crate::data::state::StateError;
use crate::edition;
use crate::encoding::{canonical, duration};
use crate::hash::Hash;
use crate::runtime::ctx::{Awaited, Ctx};
use crate::runtime::rejection::{
    Decided, Rejection, RuleError, require, require_field, require_with,
};
use crate::runtime::rule::{AuthenticatedEntry, Kind, decoded, kind, no_approvals};

pub use crate::runtime::roster_tags::MAX_LOTTERY_ROWS;
pub(crate) use blocks::block_wanted_at;
pub use choices::MAX_CHOICES;
#[cfg(test)]
pub(crate) use choices::MAX_RECORDED_CHOICES;
pub(crate) use listing::list_earlier;
pub use objections::CONTESTABLE;
pub(crate) use open::MAX_ATTEMPTS;
#[cfg(test)]
pub(crate) use open::MAX_CHOOSERS;
pub use open::{MAX_CONTRIBUTORS, MAX_TICKETS, MAX_TIERS, RulesError, check_closed, check_rules};
#[cfg(test)]
pub(crate) use other_draws::MAX_NAMED_DRAWS;
pub(crate) use periods::{confirm_periods, postpone, put_unconfirmed};
pub use places::MAX_PROMOTED;
pub(crate) use rebuild::{rebuild_indexes, rebuild_voided};
pub use redemption::{Freshness, SIGNATURE_AHEAD_MS, SIGNATURE_LIFETIME_MS, freshness};
pub use roster::{MAX_CORRECTIONS, MAX_REMOVED};
#[cfg(test)]
pub(crate) use seeding::MAX_CONTRIBUTING;
pub use seeding::MAX_DICE;
pub(crate) use seeding::note_certificate;
#[cfg(test)]
pub(crate) use standing::MAX_STANDING;
#[cfg(test)]
pub(crate) use standing::MAX_STANDING_ROWS;
pub use void::UNDER_WAY;

/// The kinds of entries about lotteries.
pub(crate) static KINDS: [Kind; 15] = [
    kind!(LotteryOpen: LotteryOpen, Public => open::open),
    kind!(RosterChunk: RosterChunk, Public, about lottery_id => roster::chunk)
        .checking(|body| roster::columns(&decoded(body)?, MAX_TIERS).map(drop))
        .bulk(),
    kind!(RosterFreeze: RosterFreeze, Public, about lottery_id => roster::freeze),
    kind!(RosterCorrection: RosterCorrection, Public, about lottery_id => roster::correct),
    kind!(DiceRoll: DiceRoll, Public, about lottery_id => seeding::dice),
    kind!(SeedContribution: SeedContribution, Public, about lottery_id => seeding::contribution),
    kind!(BeaconRound: BeaconRound, Public, about lottery_id => seeding::beacon_round),
    kind!(BatchResult: BatchResult, Public, about lottery_id => results::batch)
        .bulk()
        .explained(&[RejectReason::BatchMismatch], results::explain_mismatch),
    kind!(LotteryCertify: LotteryCertify, Public, about lottery_id => results::certify),
    kind!(LotteryVoid: LotteryVoid, Public, about lottery_id => void::void),
    kind!(Objection: Objection, Public, about lottery_id => objections::object),
    kind!(Ruling: Ruling, Public, about lottery_id => objections::rule),
    kind!(Promotion: Promotion, Public, about lottery_id => places::promote),
    kind!(Redemption: Redemption, Restricted, about lottery_id => redemption::redeem),
    kind!(UnitChoices: UnitChoices, Public, about lottery_id => choices::choose),
];

impl From<Missing> for RuleError {
    fn from(missing: Missing) -> Self {
        RuleError::Failed(missing.into())
    }
}

/// The lottery that an entry is about.
fn lottery_of(ctx: &Ctx<'_, '_>, lottery_id: &[u8]) -> Result<(Hash, v1::LotteryState), RuleError> {
    let id = Hash::from_slice(lottery_id).ok_or(RejectReason::LotteryUnknown)?;
    let lottery = load(ctx, &id)?.ok_or(RejectReason::LotteryUnknown)?;
    Ok((id, lottery))
}

fn load(ctx: &Ctx<'_, '_>, id: &Hash) -> Result<Option<v1::LotteryState>, StateError> {
    ctx.map_message(NAMESPACE, id.as_bytes())
}

/// A lottery whose id is on one of the lists in the map.
fn listed(ctx: &Ctx<'_, '_>, raw: &[u8]) -> Result<(Hash, v1::LotteryState), StateError> {
    let id = Hash::from_slice(raw).ok_or_else(|| not_in_map(raw))?;
    Ok((id, load(ctx, &id)?.ok_or_else(|| not_in_map(raw))?))
}

fn not_in_map(id: &[u8]) -> StateError {
    StateError::Corrupt {
        place: "a list of lotteries".to_owned(),
        detail: format!("no lottery {}", hex::encode(id)),
    }
}

/// Writes a lottery's state, and everything that follows from it, so that no rule can forget a part.
fn save(ctx: &mut Ctx<'_, '_>, id: &Hash, mut lottery: v1::LotteryState) -> Result<(), StateError> {
    if edition::NAMED_INSTITUTIONS.applies_to(&lottery) {
        let contributors = close::in_seed(rules_of(&lottery)?, &lottery);
        lottery.institutions.get_or_insert_default().contributors = contributors;
        lottery.seen = others::is_seen(&lottery);
    }
    if edition::UNCERTIFIED_DRAWS.is_in(ctx.edition) {
        let before = load(ctx, id)?.unwrap_or_default();
        other_draws::note_concurrent(ctx, id, &before, &mut lottery)?;
        listing::update(ctx, id, &before, &lottery)?;
    }
    let brief = canonical::encode(&in_brief(&lottery));
    ctx.map_put(NAMESPACE, id.as_bytes(), canonical::encode(&lottery));
    ctx.map_put(BRIEF_NAMESPACE, id.as_bytes(), brief);
    Ok(())
}

/// The institution of an author that a lottery's state names.
fn name_of(ctx: &Ctx<'_, '_>, id: &[u8]) -> Result<String, StateError> {
    let author = ctx.author(id)?.ok_or_else(|| StateError::Corrupt {
        place: "the state of a lottery".to_owned(),
        detail: format!("there is no author {}", hex::encode(id)),
    })?;
    Ok(author.name)
}

/// The lotteries whose close waits for a certificate.
fn contributing(ctx: &Ctx<'_, '_>) -> Result<v1::ContributingLotteries, StateError> {
    let kept = ctx.map_message(CONTRIBUTING_NAMESPACE, &[])?;
    Ok(kept.unwrap_or_default())
}

fn save_contributing(ctx: &mut Ctx<'_, '_>, mut ids: Vec<Bytes>, before: u64) {
    ids.sort();
    let list = v1::ContributingLotteries {
        revision: before + 1,
        lottery_ids: ids,
    };
    ctx.map_put(CONTRIBUTING_NAMESPACE, &[], canonical::encode(&list));
}

/// Removes a lottery from the list of those whose close waits for a certificate.
fn forget_contributing(ctx: &mut Ctx<'_, '_>, id: &Hash) -> Result<(), StateError> {
    let list = contributing(ctx)?;
    let mut ids = list.lottery_ids;
    let before = ids.len();
    ids.retain(|listed| listed != &id.0[..]);
    if ids.len() < before {
        save_contributing(ctx, ids, list.revision);
    }
    Ok(())
}

/// The rules of a lottery, which its state always has.
fn rules_of(lottery: &v1::LotteryState) -> Result<&v1::LotteryOpen, StateError> {
    lottery.rules.as_ref().ok_or_else(|| StateError::Corrupt {
        place: format!("lottery opened at leaf {}", lottery.open_leaf_index),
        detail: "no rules".to_owned(),
    })
}

/// Checks that the entry's author is this institution of the lottery.
fn require_author(
    ctx: &Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    office: &Bytes,
) -> Result<(), RuleError> {
    if entry.author == office {
        return Ok(());
    }
    let detail = format!("it is {}", ctx.name_of(office)?);
    Err(Rejection::new(RejectReason::LotteryWrongOffice, detail).into())
}

/// Checks that this institution approved, and nobody else.
fn require_approval(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    office: &Bytes,
) -> Result<(), RuleError> {
    let given = &entry.approvals;
    let approved = given.contains(office);
    if !approved {
        ctx.report_missing_approval(Awaited {
            whose: ctx.name_of(office)?,
            authors: vec![office.clone()],
            count: 1,
            ..Awaited::default()
        })?;
    }
    let others = given.len() - usize::from(approved);
    Ok(require(others == 0, RejectReason::ApprovalUnexpected)?)
}

/// Checks that one more party of the lottery approved, and that it is of another institution than
/// the notary.
fn require_second_institution(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    rules: &v1::LotteryOpen,
) -> Result<(), RuleError> {
    let name = |author: Option<v1::Author>| author.map(|author| author.name);
    let [second] = &entry.approvals[..] else {
        require(entry.approvals.is_empty(), RejectReason::ApprovalUnexpected)?;
        let offices = [&rules.registrar, &rules.institute];
        let [registrar, institute] = offices.map(|id| ctx.name_of(id));
        let whose = format!(
            "{} or {}, whichever is of another institution than the notary",
            registrar?, institute?
        );
        let notary = name(ctx.author(&rules.notary)?);
        let mut authors = Vec::new();
        for id in offices {
            if name(ctx.author(id)?) != notary && !authors.contains(id) {
                authors.push(id.clone());
            }
        }
        return Ok(ctx.report_missing_approval(Awaited {
            whose,
            authors,
            count: 1,
            ..Awaited::default()
        })?);
    };
    let of_lottery = *second == rules.registrar || *second == rules.institute;
    require(
        of_lottery && name(ctx.author(second)?) != name(ctx.author(&rules.notary)?),
        RejectReason::ApprovalUnexpected,
    )?;
    Ok(())
}

/// How long it is until `until_ms`, in words.
fn time_left(ctx: &Ctx<'_, '_>, until_ms: u64) -> String {
    duration::label(until_ms.saturating_sub(ctx.timestamp_ms))
}

fn unknown_tier(lottery: &v1::LotteryState) -> Rejection {
    let tiers = lottery.results.len();
    let wanted = format_args!("tier: from 0, and the lottery has {tiers}");
    Rejection::new(RejectReason::FieldOutOfRange, wanted)
}

/// Checks that the document is recorded as evidence, so that everybody can ask for what is cited.
fn require_document(ctx: &Ctx<'_, '_>, hash: &[u8]) -> Result<(), RuleError> {
    let recorded = ctx.map_get(evidence::NAMESPACE, hash)?.is_some();
    require(recorded, RejectReason::DocumentNotRecorded)?;
    Ok(())
}

fn require_stage(lottery: &v1::LotteryState, wanted: LotteryStage) -> Decided {
    require_stage_in(lottery, &[wanted])
}

fn require_stage_in(lottery: &v1::LotteryState, wanted: &[LotteryStage]) -> Decided {
    let stage = lottery.stage();
    let detail = format_args!("it is {stage:?}, and has to be one of {wanted:?}");
    require_with(
        wanted.contains(&stage),
        RejectReason::LotteryWrongStage,
        detail,
    )
}

fn require_attempt(lottery: &v1::LotteryState, attempt: u32) -> Decided {
    require_with(
        lottery.attempt == attempt,
        RejectReason::LotteryWrongAttempt,
        format_args!("it is in attempt {}", lottery.attempt),
    )
}

/// Rejects what only serves the result of an attempt, if that attempt can only be voided. Lotteries opened
/// before edition 3 still take it.
fn require_untainted(lottery: &v1::LotteryState) -> Result<(), RejectReason> {
    let only_void = lottery.tainted && edition::TAINT_STOPS_ATTEMPT.applies_to(lottery);
    require(!only_void, RejectReason::AttemptTainted)
}

/// The entry's author. Entries of unregistered authors never reach a rule.
fn author(ctx: &Ctx<'_, '_>, entry: &AuthenticatedEntry<'_>) -> Result<v1::Author, RuleError> {
    let author = ctx.author(&entry.author)?;
    Ok(author.ok_or(RejectReason::RoleNotAllowed)?)
}

fn has_role(author: &v1::Author, role: Role) -> bool {
    author.role == role as i32
}

#[cfg(test)]
mod tests;
