//! Rules for voiding an attempt: who may do it, for which reasons, and how the next attempt begins.
//!
//! Only members who together satisfy the policy can void an attempt, never the parties of the
//! lottery alone. A voided attempt stays in the map, with seed and ranking if they were known.
//! Between the close of contributions and the draw no void is possible, so that nobody can reject a
//! beacon round after seeing it. Whether the reason is a good one is for people to judge. Which objections
//! hold in the next attempt is in `standing`.

use bytes::Bytes;
use cairn_proto::v1::{self, LotteryStage, RejectReason, SeedProfile};

use super::{
    RuleError, contributing, forget_contributing, lottery_of, name_of, open, periods, require,
    require_attempt, require_document, require_field, require_stage_in, require_with, rules_of,
    save, seeding, standing,
};
use crate::apps::lottery::{ATTEMPT_NAMESPACE, attempt_key, close, recompute};
use crate::data::state::StateError;
use crate::edition;
use crate::encoding::canonical;
use crate::governance::members;
use crate::hash::Hash;
use crate::runtime::allowance;
use crate::runtime::ctx::Ctx;
use crate::runtime::rule::AuthenticatedEntry;

/// The longest reason, in bytes. Details belong into the cited document.
const MAX_REASON: usize = 500;

/// The stages in which an attempt can be voided.
pub const UNDER_WAY: [LotteryStage; 4] = [
    LotteryStage::Frozen,
    LotteryStage::Contributing,
    LotteryStage::Drawing,
    LotteryStage::Complete,
];

pub(super) fn void(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::LotteryVoid,
) -> Result<(), RuleError> {
    let (id, mut lottery) = lottery_of(ctx, &given.lottery_id)?;
    members::signed_by_members(ctx, entry)?;
    require_stage_in(&lottery, &UNDER_WAY)?;
    require_attempt(&lottery, given.attempt)?;
    require_field(
        (1..=MAX_REASON).contains(&given.reason.len()),
        format_args!("reason: 1 to {MAX_REASON} bytes"),
    )?;
    require_field(
        matches!(given.evidence_hash.len(), 0 | 32),
        "evidence_hash: of 32 bytes, or absent",
    )?;
    require_field(
        given.absentees.is_sorted_by(|a, b| a < b),
        "absentees: ascending, each once",
    )?;
    let missed = close_was_missed(ctx, &id, &lottery)?;
    require_with(
        missed || !round_is_pending(ctx, &lottery)?,
        RejectReason::VoidRoundPending,
        format_args!("it is round {}", lottery.beacon_round),
    )?;
    check_absentees(&lottery, &given.absentees, ctx.timestamp_ms)?;
    if !given.absentees.is_empty() {
        let window_ms = rules_of(&lottery)?.contribution_window_ms;
        let period = (lottery.contributing_since_ms, window_ms);
        periods::require_confirmed(ctx, &id, period, RejectReason::VoidNotAbsent)?;
    }
    // If the close was missed, the chain itself proves the reason.
    if !(missed && given.evidence_hash.is_empty()) {
        require_document(ctx, &given.evidence_hash)?;
    }
    let standing = standing::list(ctx, &id)?;
    ctx.charge_work(allowance::PLACE * standing.rows)?;

    forget_contributing(ctx, &id)?;
    let last_knows = last_contributor_knows(&lottery)?;
    lottery.voids.push(v1::AttemptVoid {
        attempt: lottery.attempt,
        reason: given.reason,
        evidence_hash: given.evidence_hash,
        leaf_index: ctx.leaf_index,
        drawn: !lottery.seed.is_empty(),
    });
    let ended = v1::LotteryState {
        stage: LotteryStage::Voided as i32,
        ..lottery
    };
    let key = attempt_key(&id, ended.attempt);
    ctx.map_put(ATTEMPT_NAMESPACE, &key, canonical::encode(&ended));
    next_attempt(ctx, &id, (ended, last_knows), given.absentees, &standing)
}

/// Whether the contributor that a closed lottery waits for can compute the ranking. Before edition 5,
/// the rules count keys instead of institutions, and only after a first contribution.
fn last_contributor_knows(lottery: &v1::LotteryState) -> Result<bool, StateError> {
    if edition::NAMED_INSTITUTIONS.applies_to(lottery) {
        return Ok(close::one_institution_knows(lottery));
    }
    let rules = rules_of(lottery)?;
    Ok(rules.seed_profile() == SeedProfile::Closed
        && !lottery.contributions.is_empty()
        && close::awaited(rules, lottery).len() <= 1)
}

/// Whether the chain shows that the close was not certified before the round could be known. The
/// round is then never accepted, and a void needs no other document.
fn close_was_missed(
    ctx: &Ctx<'_, '_>,
    id: &Hash,
    lottery: &v1::LotteryState,
) -> Result<bool, StateError> {
    let waits_for_round = lottery.stage() == LotteryStage::Contributing
        && rules_of(lottery)?.seed_profile() == SeedProfile::Beacon
        && !lottery.close_certified;
    let list = contributing(ctx)?;
    Ok(waits_for_round && !list.lottery_ids.iter().any(|listed| listed == &id.0[..]))
}

fn round_is_pending(ctx: &Ctx<'_, '_>, lottery: &v1::LotteryState) -> Result<bool, StateError> {
    let rules = rules_of(lottery)?;
    if rules.seed_profile() == SeedProfile::Closed {
        return Ok(false);
    }
    let beacon = recompute::beacon_of(ctx.chain, rules)?;
    Ok(close::round_is_pending(beacon, lottery, ctx.timestamp_ms))
}

/// Checks that a void may name these contributors as absent, and that each is awaited.
fn check_absentees(
    lottery: &v1::LotteryState,
    named: &[Bytes],
    now_ms: u64,
) -> Result<(), RuleError> {
    if named.is_empty() {
        return Ok(());
    }
    let rules = rules_of(lottery)?;
    let awaited = close::awaited(rules, lottery);
    let all_awaited = named.iter().all(|key| {
        awaited
            .iter()
            .any(|contributor| contributor.seed_key == key)
    });
    require(
        all_awaited && close::may_drop(rules, lottery, now_ms),
        RejectReason::VoidNotAbsent,
    )?;
    Ok(())
}

/// Begins the next attempt on the same roster, unless this was the last one, or the contributors
/// that are left could not open this lottery.
fn next_attempt(
    ctx: &mut Ctx<'_, '_>,
    id: &Hash,
    (ended, last_knows): (v1::LotteryState, bool),
    absentees: Vec<Bytes>,
    standing: &v1::StandingObjections,
) -> Result<(), RuleError> {
    let rules = rules_of(&ended)?;
    let mut dropped = ended.dropped.clone();
    dropped.extend(absentees);
    if ended.attempt >= rules.max_attempts || !others_contribute(ctx, &ended, &dropped)? {
        save(ctx, id, ended)?;
        return Ok(());
    }
    let (with_dice, notice_ms) = (rules.with_dice, rules.notice_ms);
    // After the close, the ranking can be computed without the ledger once the beacon's round is public. In a
    // closed lottery, the last contributor can do it before.
    let is_closed = (1..ctx.timestamp_ms).contains(&ended.contributions_close_ms);
    let is_seen = is_closed || last_knows || !ended.seed.is_empty();
    let seen_rows = match is_seen && edition::NOTICE_PERIODS.applies_to(&ended) {
        true => ended.rows,
        false => ended.seen_rows,
    };
    let mut next = v1::LotteryState {
        stage: LotteryStage::Frozen as i32,
        attempt: ended.attempt + 1,
        open_leaf_index: ended.open_leaf_index,
        rows: ended.rows,
        roster_root: ended.roster_root,
        tickets: ended.tickets,
        rules: ended.rules,
        voids: ended.voids,
        organiser: ended.organiser,
        dropped,
        rules_version: ended.rules_version,
        // The notice period starts again, so that people who were forgotten can be added.
        frozen_at_ms: match ended.frozen_at_ms {
            0 => 0,
            _ => ctx.timestamp_ms,
        },
        removed: ended.removed,
        corrections: ended.corrections,
        seen_rows,
        institutions: ended.institutions,
        listed_units: ended.listed_units,
        postponements: ended.postponements,
        seen: ended.seen,
        concurrent: ended.concurrent,
        ..Default::default()
    };
    standing::carry_over(ctx, id, standing, &mut next)?;
    if with_dice {
        periods::begin(ctx, id, &next, notice_ms)?;
        save(ctx, id, next)?;
        return Ok(());
    }
    seeding::begin_contributing(ctx, id, next)
}

/// Whether the contributors that are left satisfy the rules for opening the lottery.
fn others_contribute(
    ctx: &Ctx<'_, '_>,
    lottery: &v1::LotteryState,
    dropped: &[Bytes],
) -> Result<bool, RuleError> {
    if dropped.is_empty() {
        return Ok(true);
    }
    let rules = rules_of(lottery)?;
    let organiser = name_of(ctx, &lottery.organiser)?;
    let notary = name_of(ctx, &rules.notary)?;
    let set = members::current_set(ctx)?;
    let mut left = rules.clone();
    left.contributors
        .retain(|contributor| !dropped.contains(&contributor.seed_key));
    let signers = [&organiser, &notary];
    let are_enough = (lottery.institutions.as_ref())
        .is_none_or(|names| open::check_closed(&left, &names.organiser, &names.registrar).is_ok());
    Ok(are_enough && open::has_outside_member(&left, &set, &signers))
}
