//! Rules of objections and rulings: the only way for institutions to take a prize from somebody.
//!
//! An objection is recorded before it is decided, and decided once, by the notary and a second
//! institution. A ruling can strike a row only after those concerned had time to respond, for the
//! period in the lottery's rules. The result is not certified while an objection is open. A ruling
//! never changes the draw: it strikes rows, which then cannot hold a prize, or it finds that the
//! whole attempt has to be voided. After certification, objections can only concern single prizes.
//!
//! The draw is not repeated without the struck rows, because the institutions that decide could
//! compute its result in advance. An open objection does not prevent a winner from redeeming:
//! otherwise the notary could delay a winner until the redemption period has ended.
//!
//! What becomes of objections when an attempt is voided is in `standing`.

use cairn_proto::v1::{self, LotteryStage, PlaceStatus, RejectReason, RulingDecision};

use super::{
    RuleError, lottery_of, no_approvals, periods, places, require, require_attempt, require_author,
    require_document, require_field, require_second_institution, require_stage_in, require_with,
    rules_of, save, standing, time_left,
};
use crate::apps::lottery::OBJECTION_NAMESPACE;
use crate::apps::lottery::objections::{Relevance, relevance};
use crate::apps::lottery::places::{is_contestable, response_deadline, response_period_is_over};
use crate::data::state::StateError;
use crate::encoding::canonical;
use crate::hash::Hash;
use crate::runtime::allowance;
use crate::runtime::ctx::Ctx;
use crate::runtime::rule::AuthenticatedEntry;

/// The most rows of one objection: each changes the map, and people have to read the list.
pub(crate) const MAX_OBJECTION_ROWS: usize = 1_000;
/// The stages in which objections and rulings are possible.
pub const CONTESTABLE: [LotteryStage; 5] = [
    LotteryStage::Frozen,
    LotteryStage::Contributing,
    LotteryStage::Drawing,
    LotteryStage::Complete,
    LotteryStage::Certified,
];

pub(super) fn object(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::Objection,
) -> Result<(), RuleError> {
    let (id, mut lottery) = lottery_of(ctx, &given.lottery_id)?;
    let rules = rules_of(&lottery)?;
    require_author(ctx, entry, &rules.notary)?;
    no_approvals(entry)?;
    require_stage_in(&lottery, &CONTESTABLE)?;
    require_attempt(&lottery, given.attempt)?;
    let valid = given.serials.len() <= MAX_OBJECTION_ROWS
        && given.serials.is_sorted_by(|a, b| a < b)
        && given.serials.iter().all(|serial| *serial < lottery.rows);
    require_field(
        valid,
        format_args!("serials: at most {MAX_OBJECTION_ROWS} of the roster, ascending"),
    )?;
    let late = match lottery.stage() {
        // Otherwise the certification could be delayed forever.
        LotteryStage::Complete => {
            ctx.timestamp_ms > response_deadline(&lottery, lottery.completed_at_ms)
        }
        LotteryStage::Certified => given.serials.is_empty(),
        _ => false,
    };
    require(!late, RejectReason::ObjectionLate)?;
    require_document(ctx, &given.document_hash)?;
    standing::require_room(ctx, &id, &lottery, given.serials.len())?;

    ctx.charge_work(allowance::PLACE * given.serials.len() as u64)?;
    for serial in &given.serials {
        let mut place = places::place(ctx, &id, lottery.attempt, *serial)?;
        if places::contest(&mut place, ctx.timestamp_ms, ctx.leaf_index) {
            places::put(ctx, &id, lottery.attempt, *serial, &place);
        }
    }
    periods::begin(ctx, &id, &lottery, rules.objection_window_ms)?;
    standing::add(ctx, &id, &lottery, &entry.id, given.serials.len())?;
    let state = v1::ObjectionState {
        lottery_id: given.lottery_id,
        attempt: given.attempt,
        serials: given.serials,
        leaf_index: ctx.leaf_index,
        since_ms: ctx.timestamp_ms,
        ..Default::default()
    };
    let value = canonical::encode(&state);
    ctx.map_put(OBJECTION_NAMESPACE, entry.id.as_bytes(), value);
    lottery.objections += 1;
    lottery.objections_open += 1;
    save(ctx, &id, lottery)?;
    Ok(())
}

pub(super) fn rule(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::Ruling,
) -> Result<(), RuleError> {
    let (id, mut lottery) = lottery_of(ctx, &given.lottery_id)?;
    let rules = rules_of(&lottery)?;
    require_author(ctx, entry, &rules.notary)?;
    require_second_institution(ctx, entry, rules)?;
    require_stage_in(&lottery, &CONTESTABLE)?;
    require_attempt(&lottery, given.attempt)?;
    let decided = given.decision() != RulingDecision::Unspecified;
    require_field(decided, "decision: upheld or dismissed")?;
    let found = ctx.map_message(OBJECTION_NAMESPACE, &given.objection)?;
    let mut objection: v1::ObjectionState = found.ok_or(RejectReason::ObjectionUnknown)?;
    let is_dropped = relevance(&lottery, &objection) == Relevance::Dropped;
    require(
        objection.lottery_id == given.lottery_id && !is_dropped,
        RejectReason::ObjectionUnknown,
    )?;
    require(
        objection.decision() == RulingDecision::Unspecified,
        RejectReason::ObjectionRuled,
    )?;
    let upheld = given.decision() == RulingDecision::Upheld;
    let period_is_over = response_period_is_over(&lottery, &objection, ctx.timestamp_ms);
    let until = response_deadline(&lottery, objection.since_ms);
    require_with(
        period_is_over || !upheld,
        RejectReason::RulingEarly,
        match lottery.completed_at_ms {
            0 if !objection.serials.is_empty() => {
                "it begins when the results are published".to_owned()
            }
            _ => format!("it ends in {}", time_left(ctx, until)),
        },
    )?;
    if upheld {
        let since_ms = objection.since_ms.max(lottery.completed_at_ms);
        let period = (since_ms, rules.objection_window_ms);
        periods::require_confirmed(ctx, &id, period, RejectReason::RulingEarly)?;
    }
    require_document(ctx, &given.document_hash)?;

    ctx.charge_work(allowance::PLACE * objection.serials.len() as u64)?;
    lottery.tainted |= upheld && objection.serials.is_empty();
    for serial in &objection.serials {
        settle(ctx, &id, lottery.attempt, *serial, upheld)?;
    }
    objection.decision = given.decision;
    objection.ruling_leaf_index = ctx.leaf_index;
    let value = canonical::encode(&objection);
    ctx.map_put(OBJECTION_NAMESPACE, &given.objection, value);
    standing::remove_if_settled(ctx, &id, &lottery, &given.objection, &objection)?;
    // This objection was open, so the number is at least 1.
    lottery.objections_open -= 1;
    save(ctx, &id, lottery)?;
    Ok(())
}

/// Applies a ruling to a prize: strikes the row, or counts one open objection less.
fn settle(
    ctx: &mut Ctx<'_, '_>,
    id: &Hash,
    attempt: u32,
    serial: u64,
    upheld: bool,
) -> Result<(), StateError> {
    let mut place = places::place(ctx, id, attempt, serial)?;
    if !is_contestable(place.status()) {
        return Ok(());
    }
    if upheld {
        place = places::lost(ctx, PlaceStatus::Struck, place);
    } else {
        place.objections_open -= 1;
        if place.objections_open == 0 {
            place.contested_since_ms = 0;
        }
        place.leaf_index = ctx.leaf_index;
    }
    places::put(ctx, id, attempt, serial, &place);
    Ok(())
}
