//! Rules for the results: the draw, its publication in batches, and the notary's certification.

use cairn_proto::v1::{self, LotteryStage, RejectReason};

use super::{
    RuleError, lottery_of, no_approvals, periods, require, require_attempt, require_author,
    require_document, require_stage, require_untainted, require_with, rules_of, save, time_left,
    unknown_tier,
};
use crate::apps::lottery::places::objections_until;
use crate::apps::lottery::publication::{self, public_ranks};
use crate::apps::lottery::{index, prove, recompute, rounds};
use crate::data::log::{self, TreeId};
use crate::data::state::{Overlay, StateError, StateRead};
use crate::encoding::canonical;
use crate::hash::Hash;
use crate::runtime::ctx::Ctx;
use crate::runtime::rule::AuthenticatedEntry;

/// Draws the lottery once the seed is known: stores rankings, ranks, trees and results of all tiers, and
/// of the order of choice.
pub(super) fn draw(
    state: &mut Overlay<'_>,
    id: &Hash,
    lottery: &mut v1::LotteryState,
    seed: &Hash,
) -> Result<(), StateError> {
    let mut entrants = index::entrants(state, id, lottery.rows)?;
    entrants.remove(lottery.removed.iter().copied());
    let rules = rules_of(lottery)?;
    let rounds = rounds::draw(seed, rules, &entrants);
    let mut results = Vec::new();
    for (tier, round) in (0u32..).zip(&rounds) {
        index::put_ranking(state, id, lottery.attempt, tier, &round.ranking);
        let tree = TreeId::ranking(id, lottery.attempt, tier);
        let leaves = recompute::ranking_leaves(&round.ranking);
        let root = log::append_kept_leaves(state, &tree, 0, &leaves)?;
        results.push(recompute::tier_result(round, &root));
    }
    let tiers = rounds.iter().take(rules.tiers.len());
    let rankings = tiers.map(|round| &round.ranking);
    index::put_ranks(state, id, lottery.attempt, entrants.rows(), rankings);
    lottery.seed = seed.to_bytes();
    lottery.stage = LotteryStage::Drawing as i32;
    lottery.results = results;
    Ok(())
}

pub(super) fn batch(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::BatchResult,
) -> Result<(), RuleError> {
    let (id, mut lottery) = lottery_of(ctx, &given.lottery_id)?;
    let rules = rules_of(&lottery)?;
    require_author(ctx, entry, &rules.institute)?;
    no_approvals(entry)?;
    require_stage(&lottery, LotteryStage::Drawing)?;
    require_attempt(&lottery, given.attempt)?;
    require_untainted(&lottery)?;
    let per_batch = u64::from(rules.rows_per_batch);
    let tier = usize::try_from(given.tier).unwrap_or(usize::MAX);
    let result = lottery.results.get(tier);
    let result = result.ok_or_else(|| unknown_tier(&lottery))?;
    let ranks = public_ranks(rules, result);
    let first = u64::from(given.batch) * per_batch;
    require(
        given.batch == result.batches_published && first < ranks,
        RejectReason::BatchOutOfOrder,
    )?;
    let count = per_batch.min(ranks - first);
    // Lengths are checked first, so that no more is read than a batch may have.
    require(
        given.serials.len() as u64 == count,
        RejectReason::BatchMismatch,
    )?;
    let drawn = index::ranking_slice(
        ctx.state,
        &id,
        lottery.attempt,
        given.tier,
        first,
        given.serials.len(),
    )?;
    require(given.serials == drawn, RejectReason::BatchMismatch)?;

    lottery.results[tier].batches_published += 1;
    if publication::is_complete(rules_of(&lottery)?, &lottery.results) {
        lottery.stage = LotteryStage::Complete as i32;
        lottery.completed_at_ms = ctx.timestamp_ms;
        periods::begin(ctx, &id, &lottery, rules_of(&lottery)?.objection_window_ms)?;
    }
    save(ctx, &id, lottery)?;
    Ok(())
}

/// Names the first rank at which a rejected batch differs from the draw.
pub(super) fn explain_mismatch(state: &dyn StateRead, body: &[u8]) -> Result<String, StateError> {
    let Ok(batch) = canonical::decode::<v1::BatchResult>(body) else {
        return Ok(String::new());
    };
    let id = Hash::from_slice(&batch.lottery_id).unwrap_or_default();
    let Some(rank) = prove::first_difference(state, &id, &batch)? else {
        return Ok(String::new());
    };
    // Messages count batches and ranks from 1.
    let (tier, number, rank) = (batch.tier, u64::from(batch.batch) + 1, rank + 1);
    Ok(format!(
        "batch {number} of tier {tier} differs from the draw at rank {rank}"
    ))
}

pub(super) fn certify(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::LotteryCertify,
) -> Result<(), RuleError> {
    let (id, mut lottery) = lottery_of(ctx, &given.lottery_id)?;
    require_author(ctx, entry, &rules_of(&lottery)?.notary)?;
    no_approvals(entry)?;
    require_stage(&lottery, LotteryStage::Complete)?;
    require_attempt(&lottery, given.attempt)?;
    require(!rules_of(&lottery)?.test_draw, RejectReason::TestDraw)?;
    require(!lottery.tainted, RejectReason::AttemptTainted)?;
    let waiting = lottery.objections_open;
    require_with(
        waiting == 0,
        RejectReason::ObjectionsOpen,
        format_args!("{waiting} wait for a ruling"),
    )?;
    let until = objections_until(&lottery).unwrap_or(0);
    require_with(
        ctx.timestamp_ms > until,
        RejectReason::ObjectionsOpen,
        format_args!("the window ends in {}", time_left(ctx, until)),
    )?;
    let rules = rules_of(&lottery)?;
    let period = (lottery.completed_at_ms, rules.objection_window_ms);
    periods::require_confirmed(ctx, &id, period, RejectReason::ObjectionsOpen)?;
    require_document(ctx, &given.document_hash)?;

    periods::begin(ctx, &id, &lottery, rules.redemption_window_ms)?;
    lottery.certified_at_ms = ctx.timestamp_ms;
    lottery.document_hash = given.document_hash;
    lottery.stage = LotteryStage::Certified as i32;
    save(ctx, &id, lottery)?;
    Ok(())
}
