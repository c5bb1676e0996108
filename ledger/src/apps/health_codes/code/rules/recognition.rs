//! Rules of recognition: a region recognises other ledgers, or refuses to recognise an order.
//!
//! Both are statements of an authority with a mandate for the region. Neither changes a code or an
//! order.

use cairn_proto::v1::{self, CodeStatus, RejectReason};

use super::{
    MAX_TEXT, RuleError, hash_field, mandate, no_approvals, require, require_field, text,
    text_field,
};
use crate::apps::health_codes::code::{
    ORDER_NAMESPACE, ORDER_REJECTION_NAMESPACE, RECOGNITION_NAMESPACE, order_rejection_key,
    recognition_key,
};
use crate::encoding::canonical;
use crate::runtime::ctx::Ctx;
use crate::runtime::rule::AuthenticatedEntry;

/// The most regions of another ledger in one recognition, which is one value of the map.
pub const MAX_REGIONS: usize = 1_000;

pub(super) fn recognise(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::Recognition,
) -> Result<(), RuleError> {
    mandate(ctx, entry, &given.region)?;
    no_approvals(entry)?;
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
    put(ctx, entry, given, false);
    Ok(())
}

pub(super) fn revoke(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::RecognitionRevoke,
) -> Result<(), RuleError> {
    mandate(ctx, entry, &given.region)?;
    no_approvals(entry)?;
    let key = recognition_key(&given.genesis_hash, &given.region);
    let found: Option<v1::RecognitionState> = ctx.map_message(RECOGNITION_NAMESPACE, &key)?;
    let found = found.filter(|state| !state.revoked);
    let found = found.ok_or(RejectReason::RecognitionUnknown)?;
    let recognition = found.recognition.unwrap_or_default();
    put(ctx, entry, recognition, true);
    Ok(())
}

fn put(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    recognition: v1::Recognition,
    revoked: bool,
) {
    let key = recognition_key(&recognition.genesis_hash, &recognition.region);
    let state = v1::RecognitionState {
        recognition: Some(recognition),
        authority: entry.author.clone(),
        revoked,
        leaf_index: ctx.leaf_index,
    };
    ctx.map_put(RECOGNITION_NAMESPACE, &key, canonical::encode(&state));
}

pub(super) fn reject_order(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::OrderRejection,
) -> Result<(), RuleError> {
    mandate(ctx, entry, &given.region)?;
    no_approvals(entry)?;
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
    require(
        ctx.map_get(ORDER_REJECTION_NAMESPACE, &key)?.is_none(),
        RejectReason::OrderRejectionExists,
    )?;

    let state = v1::OrderRejectionState {
        rejection: Some(given),
        authority: entry.author.clone(),
        leaf_index: ctx.leaf_index,
    };
    ctx.map_put(ORDER_REJECTION_NAMESPACE, &key, canonical::encode(&state));
    Ok(())
}
