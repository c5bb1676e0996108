//! Rules of erasure: an order on the ledger erases the restricted bodies of other entries.
//!
//! Envelope, signatures, leaf and outcome of an erased entry stay, and all proofs remain valid.
//! Every node removes the body from its state in the block of the order, and later from its files
//! (`code::erasures`). Copies elsewhere are not affected.

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind, RejectReason, Visibility};

use super::mandates::signed_by_granters;
use super::{RuleError, require, require_field, text_field};
use crate::apps::health_codes::code::{ERASED_NAMESPACE, ORDER_NAMESPACE};
use crate::crypto::hash::Hash;
use crate::data::records;
use crate::encoding::canonical;
use crate::runtime::allowance;
use crate::runtime::ctx::Ctx;
use crate::runtime::rule::AuthenticatedEntry;

/// The most entries of one erasure: each is looked up within the block.
pub const MAX_ERASED: usize = 1_024;

pub(super) fn erase(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::BodyErasure,
) -> Result<(), RuleError> {
    signed_by_granters(ctx, entry)?;
    let (ids, rest) = given.entry_ids.as_chunks::<32>();
    require_field(
        rest.is_empty() && (1..=MAX_ERASED).contains(&ids.len()) && ids.is_sorted_by(|a, b| a < b),
        format_args!("entry_ids: 1 to {MAX_ERASED} of 32 bytes each, ascending"),
    )?;
    text_field("legal_basis", &given.legal_basis)?;
    ctx.charge_work(allowance::RECORD * ids.len() as u64)?;
    let mut erased = Vec::with_capacity(ids.len());
    for id in ids {
        let found = records::recorded(ctx.state, &Hash(*id), ctx.height)?;
        let found = found.ok_or(RejectReason::ErasureUnknown)?;
        let taken = ctx.map_get(ERASED_NAMESPACE, id)?.is_some();
        require(!taken, RejectReason::ErasureTwice)?;
        may_erase(ctx, &found)?;
        erased.push(found.body_key);
    }

    let state = canonical::encode(&v1::ErasedState {
        leaf_index: ctx.leaf_index,
    });
    for (id, body_key) in ids.iter().zip(erased) {
        ctx.map_put(ERASED_NAMESPACE, id, state.clone());
        ctx.state.put(body_key, Bytes::new());
    }
    Ok(())
}

/// Whether the body of `found` is not needed any more and was restricted.
fn may_erase(ctx: &Ctx<'_, '_>, found: &records::Recorded) -> Result<(), RuleError> {
    let envelope = &found.envelope;
    let allowed = envelope.visibility() == Visibility::Restricted
        && ctx.is_erasable(envelope.kind())
        // Entries with an empty body have no record of it, so there is nothing to erase.
        && envelope.body_len > 0;
    require(allowed, RejectReason::ErasureNotAllowed)?;
    if envelope.kind() == EntryKind::StatusChunk && found.accepted {
        let order: Option<v1::OrderState> = ctx.map_message(ORDER_NAMESPACE, &envelope.subject)?;
        let applied = order.is_some_and(|order| order.applied);
        require(applied, RejectReason::ErasureTooEarly)?;
    }
    Ok(())
}
