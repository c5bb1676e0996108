//! Rules of recognition: a region recognises other ledgers, or refuses to recognise an order.
//!
//! Neither changes a code or an order, but gates follow them. So they are acts like orders: within a mandate for the
//! region, approved as that requires, and in the authority's log. Like orders, they outlast their mandate. Any mandate
//! for the region can end them, because that only brings back what held before.

use cairn_proto::v1::{self, ActKind, CodeStatus, RejectReason, Role};

use super::orders::check_approval;
use super::{
    MAX_TEXT, RuleError, hash_field, mandate, no_approvals, require, require_field, require_with,
    text, text_field,
};
use crate::apps::health_codes::code::{
    DAY_MS, ORDER_NAMESPACE, ORDER_REJECTION_NAMESPACE, RECOGNITION_NAMESPACE, acts,
    order_rejection_key, recognition_key,
};
use crate::data::edition::RECOGNITION_ACTS;
use crate::encoding::canonical;
use crate::runtime::ctx::Ctx;
use crate::runtime::rejection::Decided;
use crate::runtime::rule::AuthenticatedEntry;

/// The most regions of another ledger in one recognition, which is one value of the map.
pub const MAX_REGIONS: usize = 1_000;

/// The author's mandate for `region`, if the entry has the approval that it requires.
fn approved(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    region: &str,
) -> Result<v1::Mandate, RuleError> {
    let mandate = mandate(ctx, entry, region)?;
    match RECOGNITION_ACTS.is_in(ctx.edition) {
        true => check_approval(ctx, entry, &mandate)?,
        false => no_approvals(entry)?,
    }
    if mandate.approver_role() != Role::Unspecified {
        let why = "it lacks the approval that the mandate requires";
        ctx.note_before(RECOGNITION_ACTS, why);
    }
    Ok(mandate)
}

/// Rejects the entry unless a limit of its mandate holds. Earlier editions only note it.
fn within_mandate(ctx: &mut Ctx<'_, '_>, holds: bool, limit: &str) -> Decided {
    if !holds {
        ctx.note_before(RECOGNITION_ACTS, limit);
    }
    let is_allowed = holds || !RECOGNITION_ACTS.is_in(ctx.edition);
    require_with(is_allowed, RejectReason::OutsideMandate, limit)
}

fn log(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    act: &v1::AuthorityAct,
) -> Result<(), RuleError> {
    if RECOGNITION_ACTS.is_in(ctx.edition) {
        acts::append(ctx, &entry.author, act)?;
    }
    Ok(())
}

pub(super) fn recognise(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::Recognition,
) -> Result<(), RuleError> {
    let mandate = approved(ctx, entry, &given.region)?;
    require_field(
        (1..=MAX_REGIONS).contains(&given.regions.len())
            && given.regions.iter().all(|region| text(region))
            && given.regions.is_sorted_by(|a, b| a < b),
        format_args!("regions: 1 to {MAX_REGIONS}, ascending, of 1 to {MAX_TEXT} bytes each"),
    )?;
    require_field(
        !given.statuses.is_empty()
            && given.statuses.is_sorted_by(|a, b| a < b)
            && !given.statuses.contains(&(CodeStatus::Unspecified as i32)),
        "statuses: at least one, ascending",
    )?;
    require_field(
        given.genesis_hash.len() == 32 && given.genesis_hash != ctx.chain.id.0[..],
        "genesis_hash: 32 bytes, of another ledger than this one",
    )?;
    let is_future = given.not_after_ms > ctx.timestamp_ms;
    require_field(is_future, "not_after_ms: later than now")?;
    let mut statuses = given.statuses.iter();
    within_mandate(
        ctx,
        statuses.all(|status| mandate.statuses.contains(status)),
        "a recognition can have only the statuses of the mandate",
    )?;
    // As for orders, the longest duration limits only restrictions.
    let longest = mandate.max_duration_ms;
    let is_unlimited = longest == 0 || given.statuses == [CodeStatus::Green as i32];
    let is_in_time = is_unlimited || given.not_after_ms - ctx.timestamp_ms <= longest;
    let days = longest as f64 / DAY_MS as f64;
    let limit = format!("a recognition of yellow or red has to end within {days} days");
    within_mandate(ctx, is_in_time, &limit)?;
    put(ctx, entry, given, false)
}

pub(super) fn revoke(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::RecognitionRevoke,
) -> Result<(), RuleError> {
    approved(ctx, entry, &given.region)?;
    let key = recognition_key(&given.genesis_hash, &given.region);
    let found: Option<v1::RecognitionState> = ctx.map_message(RECOGNITION_NAMESPACE, &key)?;
    let found = found.filter(|state| !state.revoked);
    let found = found.ok_or(RejectReason::RecognitionUnknown)?;
    let recognition = found.recognition.unwrap_or_default();
    put(ctx, entry, recognition, true)
}

fn put(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    recognition: v1::Recognition,
    revoked: bool,
) -> Result<(), RuleError> {
    let (kind, until_ms) = match revoked {
        true => (ActKind::RecognitionRevoked, 0),
        false => (ActKind::LedgerRecognised, recognition.not_after_ms),
    };
    let act = v1::AuthorityAct {
        region: recognition.region.clone(),
        until_ms,
        genesis_hash: recognition.genesis_hash.clone(),
        ..acts::act(ctx, kind)
    };
    log(ctx, entry, &act)?;
    let key = recognition_key(&recognition.genesis_hash, &recognition.region);
    let state = v1::RecognitionState {
        recognition: Some(recognition),
        authority: entry.author.clone(),
        revoked,
        leaf_index: ctx.leaf_index,
    };
    ctx.map_put(RECOGNITION_NAMESPACE, &key, canonical::encode(&state));
    Ok(())
}

pub(super) fn reject_order(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::OrderRejection,
) -> Result<(), RuleError> {
    let mandate = approved(ctx, entry, &given.region)?;
    hash_field("genesis_hash", &given.genesis_hash)?;
    hash_field("order_id", &given.order_id)?;
    text_field("reason", &given.reason)?;
    if given.genesis_hash == ctx.chain.id.0[..] {
        let order: Option<v1::OrderState> = ctx.map_message(ORDER_NAMESPACE, &given.order_id)?;
        let order = order.and_then(|state| state.order);
        let order = order.ok_or(RejectReason::OrderUnknown)?;
        // Errors in an order of the own region are corrected or appealed against.
        require_field(
            order.region != given.region,
            "region: another than the order's",
        )?;
    }
    let key = order_rejection_key(&given.genesis_hash, &given.order_id, &given.region);
    let found = ctx.map_message(ORDER_REJECTION_NAMESPACE, &key)?;
    let found = found.and_then(|state: v1::OrderRejectionState| state.rejection);
    let is_rejected = found.is_some_and(|newest| !newest.revoke);
    let kind = if given.revoke {
        require(is_rejected, RejectReason::OrderRejectionUnknown)?;
        ActKind::RejectionRevoked
    } else {
        require(!is_rejected, RejectReason::OrderRejectionExists)?;
        within_mandate(
            ctx,
            mandate.statuses.contains(&CodeStatus::Green.into()),
            "a rejection lets yellow and red codes pass, which needs green in the mandate",
        )?;
        ActKind::OrderRejected
    };

    let act = v1::AuthorityAct {
        region: given.region.clone(),
        genesis_hash: given.genesis_hash.clone(),
        rejected_order_id: given.order_id.clone(),
        ..acts::act(ctx, kind)
    };
    log(ctx, entry, &act)?;
    let state = v1::OrderRejectionState {
        rejection: Some(given),
        authority: entry.author.clone(),
        leaf_index: ctx.leaf_index,
    };
    ctx.map_put(ORDER_REJECTION_NAMESPACE, &key, canonical::encode(&state));
    Ok(())
}
