//! Rules for the seed: digits, contributions, and what completes it. That is the beacon's round after
//! a certified close, or in the closed profile the last contributor.
//!
//! The seed begins with the digits or, without them, with the freeze; if the rules have a notice
//! period, not before its end.

use std::collections::BTreeSet;

use bytes::Bytes;
use cairn_proto::v1::{self, LotteryStage, RejectReason, SeedProfile};

use super::{
    RuleError, contributing, listed, lottery_of, no_approvals, periods, require, require_attempt,
    require_author, require_document, require_field, require_stage, require_untainted,
    require_with, results, rules_of, save, save_contributing, time_left,
};
use crate::apps::lottery::close::{self, Shown};
use crate::apps::lottery::notice::notice_until;
use crate::apps::lottery::rows::{takes_part, taking_part};
use crate::apps::lottery::{beacon, recompute, seed};
use crate::data::state::StateError;
use crate::edition;
use crate::hash::Hash;
use crate::runtime::allowance;
use crate::runtime::ctx::Ctx;
use crate::runtime::rule::AuthenticatedEntry;

/// The most dice of one roll: 32 give 82 bits.
pub const MAX_DICE: usize = 32;
/// The most lotteries whose close waits for a certificate. Every certificate checks all of them,
/// and their list is written again with each change.
pub(crate) const MAX_CONTRIBUTING: usize = 1_000;

pub(super) fn dice(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    roll: v1::DiceRoll,
) -> Result<(), RuleError> {
    let (id, mut lottery) = lottery_of(ctx, &roll.lottery_id)?;
    require_author(ctx, entry, &rules_of(&lottery)?.notary)?;
    no_approvals(entry)?;
    require_stage(&lottery, LotteryStage::Frozen)?;
    require_attempt(&lottery, roll.attempt)?;
    require_untainted(&lottery)?;
    check_digits(&lottery, &roll)?;
    require_notice_over(ctx, &id, &lottery)?;
    require_contributing_slot(ctx, rules_of(&lottery)?)?;
    require_document(ctx, &roll.evidence_hash)?;

    lottery.dice = roll.digits;
    lottery.callers = roll.callers;
    begin_contributing(ctx, &id, lottery)
}

fn check_digits(lottery: &v1::LotteryState, roll: &v1::DiceRoll) -> Result<(), RuleError> {
    let representatives = rules_of(lottery)?.representatives;
    if representatives == 0 {
        let valid = (1..=MAX_DICE).contains(&roll.digits.len())
            && roll.digits.iter().all(|digit| (1..=6).contains(digit));
        require_field(
            valid,
            format_args!("digits: of 1 to {MAX_DICE} dice, each 1 to 6"),
        )?;
        return Ok(require_field(
            roll.callers.is_empty(),
            "callers: none for dice",
        )?);
    }
    // Fewer people than that may have applied.
    let representatives = taking_part(lottery).min(representatives.into()) as usize;
    let valid = roll.digits.len() == representatives && roll.digits.iter().all(|digit| *digit <= 9);
    require_field(
        valid,
        format_args!("digits: {representatives}, each 0 to 9, by the lottery's rules"),
    )?;
    let distinct: BTreeSet<&u64> = roll.callers.iter().collect();
    let may_call = |serial: &u64| *serial < lottery.rows && takes_part(lottery, *serial);
    let valid = roll.callers.len() == representatives
        && distinct.len() == representatives
        && roll.callers.iter().all(may_call);
    require_field(
        valid,
        format_args!("callers: {representatives} different applicants of the roster"),
    )?;
    Ok(())
}

/// Checks that the roster has been public for as long as the rules say.
fn require_notice_over(
    ctx: &Ctx<'_, '_>,
    id: &Hash,
    lottery: &v1::LotteryState,
) -> Result<(), RuleError> {
    let until = notice_until(lottery).unwrap_or(0);
    require_with(
        ctx.timestamp_ms >= until,
        RejectReason::NoticePeriod,
        format_args!("the notice period ends in {}", time_left(ctx, until)),
    )?;
    let period = (lottery.frozen_at_ms, rules_of(lottery)?.notice_ms);
    periods::require_confirmed(ctx, id, period, RejectReason::NoticePeriod)
}

/// Checks that the list of lotteries that wait for a certificate is not full, if this one will be
/// on it.
pub(super) fn require_contributing_slot(
    ctx: &Ctx<'_, '_>,
    rules: &v1::LotteryOpen,
) -> Result<(), RuleError> {
    let waits = rules.seed_profile() == SeedProfile::Beacon;
    let full = waits && contributing(ctx)?.lottery_ids.len() >= MAX_CONTRIBUTING;
    Ok(require(!full, RejectReason::LotteriesTooMany)?)
}

/// Begins Contributing. The block's time determines the close and the beacon's round, or the end of a
/// notice period that is not over. The rules set a duration, not a time of day, which could pass while
/// a long registration continues.
pub(super) fn begin_contributing(
    ctx: &mut Ctx<'_, '_>,
    id: &Hash,
    mut lottery: v1::LotteryState,
) -> Result<(), RuleError> {
    lottery.stage = LotteryStage::Contributing as i32;
    if edition::CONFIRMED_PERIODS.applies_to(&lottery) {
        lottery.contributing_since_ms = ctx.timestamp_ms;
    }
    periods::set_close(ctx, &mut lottery, ctx.timestamp_ms)?;
    let rules = rules_of(&lottery)?;
    periods::begin(ctx, id, &lottery, rules.contribution_window_ms)?;
    // A closed lottery waits for its contributors, not for a certificate and a round.
    if rules.seed_profile() == SeedProfile::Beacon {
        let list = contributing(ctx)?;
        let mut ids = list.lottery_ids;
        ids.push(id.to_bytes());
        save_contributing(ctx, ids, list.revision);
    }
    Ok(save(ctx, id, lottery)?)
}

pub(super) fn contribution(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::SeedContribution,
) -> Result<(), RuleError> {
    let (id, mut lottery) = lottery_of(ctx, &given.lottery_id)?;
    no_approvals(entry)?;
    require_stage(&lottery, LotteryStage::Contributing)?;
    require_attempt(&lottery, given.attempt)?;
    require_untainted(&lottery)?;
    require_notice_over(ctx, &id, &lottery)?;
    let rules = rules_of(&lottery)?;
    let closed = rules.seed_profile() == SeedProfile::Closed;
    require(
        close::takes_contributions(rules, &lottery, ctx.timestamp_ms),
        RejectReason::ContributionLate,
    )?;
    require(
        close::expected(rules, &lottery).any(|c| c.seed_key == given.seed_key),
        RejectReason::ContributorUnknown,
    )?;
    let before = &lottery.contributions;
    require(
        before.iter().all(|c| c.seed_key != given.seed_key),
        RejectReason::ContributionTwice,
    )?;
    ctx.charge_work(allowance::PAIRING)?;
    let root = recompute::drawn_root_of(&lottery)?;
    let message =
        seed::contribution_message(&recompute::frozen(&ctx.chain.id, &id, &lottery, &root));
    seed::verify_contribution(&given.seed_key, &message, &given.signature)
        .map_err(|_| RejectReason::ContributionInvalid)?;

    lottery.contributions.push(v1::Contribution {
        seed_key: given.seed_key,
        signature: given.signature,
        timestamp_ms: ctx.timestamp_ms,
    });
    if closed && close::awaited(rules_of(&lottery)?, &lottery).is_empty() {
        let seed = recompute::seed_of(&ctx.chain.id, &id, &lottery, None)?;
        results::draw(ctx.state, &id, &mut lottery, &seed)?;
    }
    save(ctx, &id, lottery)?;
    Ok(())
}

/// Processes a verified certificate in the chain: of a checkpoint with the time
/// `header_timestamp_ms`, which existed by `cosigned_by_ms`, the latest time among the counted
/// cosignatures.
///
/// It may prove the close of lotteries that wait for it ([`close::shown_by`]).
pub(crate) fn note_certificate(
    ctx: &mut Ctx<'_, '_>,
    header_timestamp_ms: u64,
    cosigned_by_ms: u64,
) -> Result<(), StateError> {
    let list = contributing(ctx)?;
    let mut waiting: Vec<Bytes> = Vec::new();
    for raw in &list.lottery_ids {
        let (id, mut lottery) = listed(ctx, raw)?;
        // The close can still move.
        if !periods::is_confirmed(ctx, &id, lottery.contributing_since_ms)? {
            waiting.push(raw.clone());
            continue;
        }
        let rules = rules_of(&lottery)?;
        let beacon = recompute::beacon_of(ctx.chain, rules)?;
        let terms = (beacon, rules);
        match close::shown_by(terms, &lottery, header_timestamp_ms, cosigned_by_ms) {
            Shown::InTime => {
                lottery.close_certified = true;
                save(ctx, &id, lottery)?;
            }
            Shown::NotYet => waiting.push(raw.clone()),
            Shown::TooLate => {}
        }
    }
    if waiting.len() < list.lottery_ids.len() {
        save_contributing(ctx, waiting, list.revision);
    }
    Ok(())
}

pub(super) fn beacon_round(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::BeaconRound,
) -> Result<(), RuleError> {
    let (id, mut lottery) = lottery_of(ctx, &given.lottery_id)?;
    no_approvals(entry)?;
    require_stage(&lottery, LotteryStage::Contributing)?;
    // Also of a tainted attempt: it cannot be voided while the round is pending.
    require_attempt(&lottery, given.attempt)?;
    require(
        given.round == lottery.beacon_round,
        RejectReason::BeaconWrongRound,
    )?;
    require(
        lottery.close_certified && ctx.timestamp_ms > lottery.contributions_close_ms,
        RejectReason::BeaconCloseNotCertified,
    )?;
    ctx.charge_work(allowance::PAIRING)?;
    // A closed lottery has no certified close, so this lottery has a beacon.
    let chain = recompute::beacon_of(ctx.chain, rules_of(&lottery)?)?;
    let randomness = beacon::verify_round(chain, given.round, &given.signature)
        .map_err(|_| RejectReason::BeaconInvalid)?;
    let seed = recompute::seed_of(&ctx.chain.id, &id, &lottery, Some(&randomness))?;

    lottery.beacon_signature = given.signature;
    results::draw(ctx.state, &id, &mut lottery, &seed)?;
    save(ctx, &id, lottery)?;
    Ok(())
}
