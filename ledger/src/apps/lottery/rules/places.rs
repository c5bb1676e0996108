//! Rules of prizes after the draw.
//!
//! The draw never changes. Only entries change a prize: a ruling strikes a row, a promotion gives
//! free prizes to the next ranks of the waiting list, and a redemption uses a prize up. So there
//! are never more prizes than the tier's quota. When a prize is free and who is next is defined in
//! `lottery::places`.

use cairn_proto::v1::{self, LotteryStage, PlaceStatus, RejectReason};

use super::{
    RuleError, lottery_of, no_approvals, periods, require, require_attempt, require_field,
    require_stage_in, require_untainted, require_with, rules_of, save, time_left, unknown_tier,
};
use crate::apps::lottery::places::{
    WaitingListWalk, held_since, is_contestable, is_free, list_end, reached, redeemable_until,
};
use crate::apps::lottery::rows::RowName;
use crate::apps::lottery::{PLACE_NAMESPACE, index, place_key, rounds};
use crate::data::state::StateError;
use crate::edition;
use crate::encoding::canonical;
use crate::hash::Hash;
use crate::runtime::allowance;
use crate::runtime::ctx::Ctx;
use crate::runtime::rule::AuthenticatedEntry;

/// The most prizes of one promotion: each makes two changes in the map, and people have to read the
/// list.
pub const MAX_PROMOTED: usize = 1_000;
/// Ranks of the waiting list in one read.
const RANKS_PER_READ: u64 = 256;

/// The state of a row's prize; the default value if nothing has happened since the draw.
pub(super) fn place(
    ctx: &Ctx<'_, '_>,
    id: &Hash,
    attempt: u32,
    serial: u64,
) -> Result<v1::PlaceState, StateError> {
    let kept = ctx.map_message(PLACE_NAMESPACE, &place_key(id, attempt, serial))?;
    Ok(kept.unwrap_or_default())
}

pub(super) fn put(
    ctx: &mut Ctx<'_, '_>,
    id: &Hash,
    attempt: u32,
    serial: u64,
    place: &v1::PlaceState,
) {
    let key = place_key(id, attempt, serial);
    ctx.map_put(PLACE_NAMESPACE, &key, canonical::encode(place));
}

/// The new state of a prize, changed by the current entry.
pub(super) fn new_state(ctx: &Ctx<'_, '_>, status: PlaceStatus) -> v1::PlaceState {
    v1::PlaceState {
        status: status as i32,
        since_ms: ctx.timestamp_ms,
        leaf_index: ctx.leaf_index,
        ..Default::default()
    }
}

/// The state of a prize that its row loses with the current entry. The history of its choices stays.
pub(super) fn lost(
    ctx: &Ctx<'_, '_>,
    status: PlaceStatus,
    before: v1::PlaceState,
) -> v1::PlaceState {
    v1::PlaceState {
        choices: before.choices,
        chose_as: before.chose_as,
        ..new_state(ctx, status)
    }
}

/// Notes on a row's prize that an objection is open since `since_ms`, so that the winner sees it. Returns
/// whether the prize can still be lost.
pub(super) fn contest(place: &mut v1::PlaceState, since_ms: u64, leaf_index: u64) -> bool {
    if !is_contestable(place.status()) {
        return false;
    }
    if place.objections_open == 0 {
        place.contested_since_ms = since_ms;
    }
    place.objections_open += 1;
    place.leaf_index = leaf_index;
    true
}

/// The rank of `serial`, if it is in `tier`.
pub(super) fn rank_in_tier(
    ctx: &Ctx<'_, '_>,
    id: &Hash,
    attempt: u32,
    tier: u32,
    serial: u64,
) -> Result<Option<u64>, StateError> {
    let Some(rank) = index::rank_of(ctx.state, id, attempt, serial)? else {
        return Ok(None);
    };
    let rank = u64::from(rank);
    let there = index::ranking_slice(ctx.state, id, attempt, tier, rank, 1)?;
    Ok((there == [serial]).then_some(rank))
}

/// The result of the last tier that a row entered, and its rank there; `None` if it was in none of
/// `tiers`, which must include all that come after the row's own.
pub(super) fn last_rank<'l>(
    ctx: &Ctx<'_, '_>,
    id: &Hash,
    lottery: &'l v1::LotteryState,
    serial: u64,
    tiers: &[u32],
) -> Result<Option<(&'l v1::TierResult, u64)>, StateError> {
    // The stored rank is that of the last tier, so later ones are asked first.
    for tier in tiers.iter().rev() {
        let result = lottery.results.get(*tier as usize);
        let rank = rank_in_tier(ctx, id, lottery.attempt, *tier, serial)?;
        if let Some(found) = result.zip(rank) {
            return Ok(Some(found));
        }
    }
    Ok(None)
}

/// Promotes rows from the waiting list. Any author may do this: it involves no choice, and the
/// waiting list must not depend on one institution.
pub(super) fn promote(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::Promotion,
) -> Result<(), RuleError> {
    let (id, mut lottery) = lottery_of(ctx, &given.lottery_id)?;
    let rules = rules_of(&lottery)?;
    no_approvals(entry)?;
    require_stage_in(&lottery, &[LotteryStage::Complete, LotteryStage::Certified])?;
    require_attempt(&lottery, given.attempt)?;
    require_untainted(&lottery)?;
    let tier = usize::try_from(given.tier).unwrap_or(usize::MAX);
    let (Some(terms), Some(result)) = (rules.tiers.get(tier), lottery.results.get(tier)) else {
        return Err(unknown_tier(&lottery).into());
    };
    let list = rounds::list_of(rules, given.tier);
    require_field(
        list == given.tier,
        format_args!("tier: {list}, whose waiting list gets the prizes of this one"),
    )?;
    let valid = (1..=MAX_PROMOTED).contains(&given.vacated.len())
        && given.vacated.is_sorted_by(|a, b| a < b);
    require_field(
        valid,
        format_args!("vacated: 1 to {MAX_PROMOTED} serials, ascending"),
    )?;
    let first_waiting = reached(result);
    let served: Vec<u32> = (0..=given.tier)
        .filter(|tier| rounds::list_of(rules, *tier) == given.tier)
        .collect();
    ctx.charge_work(allowance::PLACE * (given.vacated.len() * served.len()) as u64)?;
    for serial in &given.vacated {
        let rank = last_rank(ctx, &id, &lottery, *serial, &served)?;
        let place = place(ctx, &id, lottery.attempt, *serial)?;
        let row = RowName::of(&lottery, *serial);
        require_with(
            rank.is_some_and(|(result, rank)| rank < reached(result)),
            RejectReason::PromotionNotFree,
            format_args!("{row} has no prize of this tier"),
        )?;
        require_with(
            is_free(&lottery, &place, ctx.timestamp_ms),
            RejectReason::PromotionNotFree,
            format_args!(
                "that of {row} is {}",
                describe_status(ctx, &lottery, &place)
            ),
        )?;
        if is_contestable(place.status()) {
            let period = (held_since(&lottery, &place), rules.redemption_window_ms);
            periods::require_confirmed(ctx, &id, period, RejectReason::PromotionNotFree)?;
        }
    }
    let ranks = first_waiting..list_end(terms, result);
    let wanted = given.vacated.len();
    let walk = next_in_line(ctx, &id, &lottery, given.tier, ranks, wanted)?;
    require(
        given.serials == walk.promoted,
        RejectReason::PromotionMismatch,
    )?;

    periods::begin(ctx, &id, &lottery, rules.redemption_window_ms)?;
    // Struck rows on the waiting list are skipped permanently: their prizes cannot become free
    // again.
    for serial in given.vacated.iter().chain(&walk.passed_over) {
        let before = place(ctx, &id, lottery.attempt, *serial)?;
        let vacated = lost(ctx, PlaceStatus::Vacated, before);
        put(ctx, &id, lottery.attempt, *serial, &vacated);
    }
    for serial in &walk.promoted {
        // Open objections against the row still wait for a ruling.
        let promoted = v1::PlaceState {
            status: PlaceStatus::Promoted as i32,
            since_ms: ctx.timestamp_ms,
            leaf_index: ctx.leaf_index,
            ..place(ctx, &id, lottery.attempt, *serial)?
        };
        put(ctx, &id, lottery.attempt, *serial, &promoted);
    }
    if walk.through > first_waiting {
        lottery.results[tier].promoted_through = walk.through;
    }
    lottery.promotion_entries += u64::from(edition::COUNTED_ENTRIES.applies_to(&lottery));
    save(ctx, &id, lottery)?;
    Ok(())
}

/// Why a prize is not free, in words.
fn describe_status(
    ctx: &Ctx<'_, '_>,
    lottery: &v1::LotteryState,
    place: &v1::PlaceState,
) -> String {
    match place.status() {
        PlaceStatus::Vacated => "given to the next already".to_owned(),
        PlaceStatus::Redeemed => "redeemed".to_owned(),
        _ => match redeemable_until(lottery, place) {
            Some(until) => format!("held for another {}", time_left(ctx, until)),
            None => "held; only an objection that is upheld takes it".to_owned(),
        },
    }
}

/// The next `wanted` rows of these ranks that are not struck, or fewer at the end of the list.
fn next_in_line(
    ctx: &Ctx<'_, '_>,
    id: &Hash,
    lottery: &v1::LotteryState,
    tier: u32,
    ranks: std::ops::Range<u64>,
    wanted: usize,
) -> Result<WaitingListWalk, StateError> {
    let mut walk = WaitingListWalk::new(ranks.start, wanted);
    while walk.through < ranks.end && !walk.is_full() {
        let most = (ranks.end - walk.through).min(RANKS_PER_READ) as usize;
        let attempt = lottery.attempt;
        let page = index::ranking_slice(ctx.state, id, attempt, tier, walk.through, most)?;
        if page.is_empty() {
            return Err(StateError::Corrupt {
                place: format!("ranking of lottery {id}, tier {tier}"),
                detail: format!("it ends at rank {}", walk.through),
            });
        }
        for serial in page {
            if walk.is_full() {
                break;
            }
            walk.ask(serial, place(ctx, id, attempt, serial)?.status());
        }
    }
    Ok(walk)
}
