//! Rules of appeals and decisions: a holder objects to an order in effect, and an institution with
//! another role decides.
//!
//! For one code and one order, one appeal is open at a time, and it is decided once. A decision
//! changes no code: that takes another order that cites the contested one, before or after the
//! decision.
//!
//! An authority may file an appeal for a holder who comes to its counter. But that one does not keep
//! another office from filing one, or an authority could block appeals against its own orders.

use cairn_proto::v1::{self, RejectReason, Role};

use super::check_ins::decode;
use super::regions::rule_of;
use super::{Rejection, RuleError, hash_field, hash_or_none, no_approvals, require, require_field};
use crate::apps::health_codes::code::{
    APPEAL_NAMESPACE, APPEAL_OF_NAMESPACE, NAMESPACE, ORDER_NAMESPACE, rewrite,
};
use crate::crypto::hash::Hash;
use crate::data::edition::UNBLOCKED_APPEALS;
use crate::data::records::{self, Bodies};
use crate::data::state::StateError;
use crate::encoding::canonical;
use crate::runtime::ctx::Ctx;
use crate::runtime::rule::AuthenticatedEntry;
use crate::runtime::signers::KEY_NAMESPACE;

pub(super) fn appeal(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::Appeal,
) -> Result<(), RuleError> {
    no_approvals(entry)?;
    let wanted = || Rejection::new(RejectReason::FieldOutOfRange, "code: 32 bytes");
    let code = Hash::from_slice(&given.code).ok_or_else(wanted)?.0;
    hash_field("statement_commitment", &given.statement_commitment)?;
    let order = ctx.map_message(ORDER_NAMESPACE, &given.order_id)?;
    let order: v1::OrderState = order.ok_or(RejectReason::OrderUnknown)?;
    require(order.applied, RejectReason::OrderNotInEffect)?;
    let region = order.order.unwrap_or_default().region;
    let state = ctx.map_get(NAMESPACE, &code)?;
    let state = decode(&code, &state.ok_or(RejectReason::CodeUnknown)?)?;
    require(state.region == region, RejectReason::CodeOtherRegion)?;
    require(
        rule_of(ctx, &region)?.appeals_role != 0,
        RejectReason::RegionRuleMissing,
    )?;
    let pair = [&given.order_id[..], &code].concat();
    let by_authority = is_authority(ctx, &entry.author)?;
    if let Some(newest) = ctx.map_get(APPEAL_OF_NAMESPACE, &pair)? {
        let newest: Option<v1::AppealState> = ctx.map_message(APPEAL_NAMESPACE, &newest)?;
        if let Some(open) = newest.filter(|state| state.decision.is_none()) {
            let gives_way = UNBLOCKED_APPEALS.is_in(ctx.edition)
                && !by_authority
                && is_by_authority(ctx, &open)?;
            require(gives_way, RejectReason::AppealOpen)?;
        }
    }

    if by_authority {
        let why = "an authority's appeal blocks any other for the same code and order until it is decided";
        ctx.note_before(UNBLOCKED_APPEALS, why);
    }
    let state = v1::AppealState {
        appeal: Some(given),
        leaf_index: ctx.leaf_index,
        ..Default::default()
    };
    rewrite::put(ctx, entry.id.as_bytes(), state);
    ctx.map_put(APPEAL_OF_NAMESPACE, &pair, entry.id.to_bytes());
    Ok(())
}

fn is_authority(ctx: &Ctx<'_, '_>, id: &[u8]) -> Result<bool, StateError> {
    let author = ctx.author(id)?;
    Ok(author.is_some_and(|author| author.role() == Role::Authority))
}

/// The appeal's state names no author, and it may be of an earlier edition, so this reads its envelope.
fn is_by_authority(ctx: &Ctx<'_, '_>, appeal: &v1::AppealState) -> Result<bool, StateError> {
    let signed = records::signed_entry(ctx.state, appeal.leaf_index, Bodies::None)?;
    let envelope = signed.and_then(|it| canonical::decode::<v1::Envelope>(&it.envelope).ok());
    let envelope = envelope.ok_or_else(|| StateError::Corrupt {
        place: format!("the appeal at leaf {}", appeal.leaf_index),
        detail: "no entry".to_owned(),
    })?;
    let key: Option<v1::AuthorKey> = ctx.map_message(KEY_NAMESPACE, &envelope.author)?;
    is_authority(ctx, &key.unwrap_or_default().author)
}

pub(super) fn decide(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::Decision,
) -> Result<(), RuleError> {
    no_approvals(entry)?;
    let correcting = &given.correcting_order_id;
    hash_field("reasons_commitment", &given.reasons_commitment)?;
    require_field(
        hash_or_none(correcting) && (given.granted || correcting.is_empty()),
        "correcting_order_id: 32 bytes where the appeal is granted, or absent",
    )?;
    let found = ctx.map_message(APPEAL_NAMESPACE, &given.appeal_id)?;
    let mut state: v1::AppealState = found.ok_or(RejectReason::AppealUnknown)?;
    let against = state.appeal.clone().unwrap_or_default().order_id;
    let order: Option<v1::OrderState> = ctx.map_message(ORDER_NAMESPACE, &against)?;
    let region = order
        .and_then(|state| state.order)
        .unwrap_or_default()
        .region;
    let role = rule_of(ctx, &region)?.appeals_role;
    require(role != 0, RejectReason::RegionRuleMissing)?;
    let author = ctx.author(&entry.author)?;
    require(
        author.is_some_and(|author| author.role == role),
        RejectReason::DecisionWrongOffice,
    )?;
    require(state.decision.is_none(), RejectReason::AppealDecided)?;
    if !correcting.is_empty() {
        let order: Option<v1::OrderState> = ctx.map_message(ORDER_NAMESPACE, correcting)?;
        let cites = order
            .and_then(|state| state.order)
            .is_some_and(|order| order.corrects == against);
        require(cites, RejectReason::CorrectionUnknown)?;
    }

    let id = given.appeal_id.clone();
    state.decision = Some(given);
    state.decision_leaf_index = ctx.leaf_index;
    rewrite::put(ctx, &id, state);
    Ok(())
}
