//! Rules of erasure: an order on the ledger erases the restricted bodies of other entries.
//!
//! Envelope, signatures, leaf and outcome of an erased entry stay, and all proofs remain valid.
//! A body counts as erased from the block of the order on (`records::erased`), and every node removes it
//! from its files later (`code::erasures`). Copies elsewhere are not affected.

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind, RejectReason};

use super::mandates::signed_by_granters;
use super::{RuleError, require, require_field, require_with, text_field};
use crate::apps::health_codes::code::{ERASED_NAMESPACE, ORDER_NAMESPACE};
use crate::data::header;
use crate::data::records::{self, erased};
use crate::data::state::StateError;
use crate::encoding::canonical;
use crate::hash::Hash;
use crate::runtime::allowance;
use crate::runtime::ctx::Ctx;
use crate::runtime::rule::AuthenticatedEntry;

/// The most entries of one erasure: each is looked up within the block.
pub(crate) const MAX_ERASED: usize = 1_024;

pub(super) fn erase(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::BodyErasure,
) -> Result<(), RuleError> {
    signed_by_granters(ctx, entry)?;
    match (given.kind, given.through_height, given.before_ms) {
        (0, 0, 0) => erase_entries(ctx, &given),
        _ => erase_kind(ctx, &given),
    }
}

/// Its work does not depend on the number of bodies, and neither does the size of the map.
fn erase_kind(ctx: &mut Ctx<'_, '_>, given: &v1::BodyErasure) -> Result<(), RuleError> {
    let (kind, through_height) = (given.kind(), given.through_height);
    require_field(
        given.entry_ids.is_empty() && given.kind != 0 && through_height > 0 && given.before_ms > 0,
        "kind, through_height, before_ms: all three, and no entry_ids",
    )?;
    text_field("legal_basis", &given.legal_basis)?;
    require(ctx.is_erasable(kind), RejectReason::ErasureNotAllowed)?;
    let last = records::header_at(ctx.state, through_height)?;
    let last = last.ok_or(RejectReason::ErasureTooFar)?;
    let last = header::read(&ctx.chain.id, &last).map_err(|error| StateError::Corrupt {
        place: format!("block {through_height}"),
        detail: error.to_string(),
    })?;
    require(
        last.timestamp_ms < given.before_ms,
        RejectReason::ErasureTooFar,
    )?;
    let mut kinds = erased::kinds(&|namespace, raw| ctx.map_get(namespace, raw))?;
    if let Some(earlier) = kinds.iter().find(|it| it.kind == given.kind) {
        // It replaces the earlier one, so it must cover all of its bodies.
        let reached = earlier.through_height;
        require_with(
            reached < through_height || (reached == through_height && erased::can_be_awaited(kind)),
            RejectReason::ErasureTwice,
            format_args!("bodies of this kind are erased up to block {reached}"),
        )?;
    }

    kinds.retain(|it| it.kind != given.kind);
    kinds.push(v1::ErasedKind {
        kind: given.kind,
        through_height,
        tree_size: last.tree_size,
        leaf_index: ctx.leaf_index,
    });
    kinds.sort_by_key(|it| it.kind);
    let value = canonical::encode(&v1::ErasedKinds { kinds });
    ctx.map_put(erased::ERASED_KINDS_NAMESPACE, &[], value);
    Ok(())
}

fn erase_entries(ctx: &mut Ctx<'_, '_>, given: &v1::BodyErasure) -> Result<(), RuleError> {
    let (ids, rest) = given.entry_ids.as_chunks::<32>();
    require_field(
        rest.is_empty() && (1..=MAX_ERASED).contains(&ids.len()) && ids.is_sorted_by(|a, b| a < b),
        format_args!("entry_ids: 1 to {MAX_ERASED} of 32 bytes each, ascending"),
    )?;
    text_field("legal_basis", &given.legal_basis)?;
    ctx.charge_work(allowance::RECORD * ids.len() as u64)?;
    let mut body_keys = Vec::with_capacity(ids.len());
    for id in ids {
        let found = records::recorded(ctx.state, &Hash(*id), ctx.height)?;
        let found = found.ok_or(RejectReason::ErasureUnknown)?;
        let taken = found.is_erased(&Hash(*id), &|namespace, raw| ctx.map_get(namespace, raw))?;
        require(!taken, RejectReason::ErasureTwice)?;
        may_erase(ctx, &found)?;
        body_keys.push(found.body_key);
    }

    let state = canonical::encode(&v1::ErasedState {
        leaf_index: ctx.leaf_index,
    });
    for (id, body_key) in ids.iter().zip(body_keys) {
        ctx.map_put(ERASED_NAMESPACE, id, state.clone());
        ctx.state.put(body_key, Bytes::new());
    }
    Ok(())
}

/// Whether the body of `found` is not needed any more and was restricted.
fn may_erase(ctx: &Ctx<'_, '_>, found: &records::Recorded) -> Result<(), RuleError> {
    let envelope = &found.envelope;
    let allowed = erased::has_restricted_body(envelope) && ctx.is_erasable(envelope.kind());
    require(allowed, RejectReason::ErasureNotAllowed)?;
    if envelope.kind() == EntryKind::StatusChunk && found.accepted {
        let order: Option<v1::OrderState> = ctx.map_message(ORDER_NAMESPACE, &envelope.subject)?;
        let applied = order.is_some_and(|order| order.applied);
        require(applied, RejectReason::ErasureTooEarly)?;
    }
    Ok(())
}
