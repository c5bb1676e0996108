//! Rules of erasure: an order on the ledger erases the restricted bodies of other entries, or restricted values of
//! transactions.
//!
//! Envelope, signatures, leaf and outcome of an erased entry stay, and all proofs remain valid.
//! A body counts as erased from the block of the order on (`records::erased`), and every node removes it
//! from its files later (`code::erasures`). Copies elsewhere are not affected.

use std::collections::BTreeMap;

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind, RejectReason};

use super::mandates::signed_by_granters;
use super::{RuleError, require, require_field, require_with, text_field};
use crate::apps::health_codes::code::{ERASED_NAMESPACE, ORDER_NAMESPACE};
use crate::data::header;
use crate::data::records::erased::{self, Position, ValueId};
use crate::data::records::{self, values};
use crate::data::state::StateError;
use crate::encoding::canonical;
use crate::hash::Hash;
use crate::runtime::allowance;
use crate::runtime::ctx::Ctx;
use crate::runtime::rule::AuthenticatedEntry;

/// The most entries and values of one erasure: each is looked up within the block.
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
        given.entry_ids.is_empty()
            && given.values.is_empty()
            && given.kind != 0
            && through_height > 0
            && given.before_ms > 0,
        "kind, through_height, before_ms: all three, and neither entry_ids nor values",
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

/// The records that an erasure empties, by their keys in the map's namespace of erasures.
type Targets = BTreeMap<Vec<u8>, Vec<u8>>;

fn erase_entries(ctx: &mut Ctx<'_, '_>, given: &v1::BodyErasure) -> Result<(), RuleError> {
    let (ids, rest) = given.entry_ids.as_chunks::<32>();
    let value_ids = Vec::from_iter(ValueId::listed_in(given));
    let count = ids.len() + value_ids.len();
    require_field(
        given.values.len().is_multiple_of(ValueId::LEN) && value_ids.is_sorted_by(|a, b| a < b),
        "values: 34 bytes each, ascending",
    )?;
    require_field(
        rest.is_empty() && (1..=MAX_ERASED).contains(&count) && ids.is_sorted_by(|a, b| a < b),
        format_args!(
            "entry_ids: 32 bytes each, ascending; together with the values, 1 to {MAX_ERASED}"
        ),
    )?;
    text_field("legal_basis", &given.legal_basis)?;
    ctx.charge_work(allowance::RECORD * count as u64)?;
    let mut targets = Targets::new();
    for id in ids {
        add_entry(ctx, &Hash(*id), &mut targets)?;
    }
    for of_one_entry in value_ids.chunk_by(|a, b| a.entry_id == b.entry_id) {
        let found = recorded(ctx, &of_one_entry[0].entry_id)?;
        require_with(
            found.envelope.kind() == EntryKind::Transaction,
            RejectReason::ErasureNotAllowed,
            "values: only a transaction has values; list other entries in entry_ids",
        )?;
        let writes = values::writes_at(ctx.state, &found.place)?;
        for id in of_one_entry {
            add_value(ctx, &found, &writes, *id, &mut targets)?;
        }
    }
    // The state of leaf 0 would have no bytes, and the map cannot hold such a value.
    require_with(
        ctx.leaf_index > 0,
        RejectReason::ErasureNotAllowed,
        "an erasure by ids cannot be the first entry of the log; record any other entry first",
    )?;

    let state = canonical::encode(&v1::ErasedState {
        leaf_index: ctx.leaf_index,
    });
    for (map_key, record_key) in targets {
        ctx.map_put(ERASED_NAMESPACE, &map_key, state.clone());
        ctx.state.put(record_key, Bytes::new());
    }
    Ok(())
}

fn recorded(ctx: &Ctx<'_, '_>, id: &Hash) -> Result<records::Recorded, RuleError> {
    let found = records::recorded(ctx.state, id, ctx.height)?;
    Ok(found.ok_or(RejectReason::ErasureUnknown)?)
}

/// Adds the body of an entry, or the only value of a transaction. Whoever gives the id of a larger transaction means
/// one version, and must not erase the others.
fn add_entry(ctx: &Ctx<'_, '_>, id: &Hash, targets: &mut Targets) -> Result<(), RuleError> {
    let found = recorded(ctx, id)?;
    if found.envelope.kind() == EntryKind::Transaction {
        let writes = values::writes_at(ctx.state, &found.place)?;
        require_with(
            writes.len() == 1,
            RejectReason::ErasureNotAllowed,
            format_args!(
                "entry_ids: {id} is a transaction with several writes; list the ones to erase in values"
            ),
        )?;
        let id = ValueId {
            entry_id: *id,
            position: 0,
        };
        return add_value(ctx, &found, &writes, id, targets);
    }
    let is_erased = found.is_erased(id, &|namespace, raw| ctx.map_get(namespace, raw))?;
    require(!is_erased, RejectReason::ErasureTwice)?;
    may_erase(ctx, &found)?;
    targets.insert(id.0.to_vec(), found.body_key());
    Ok(())
}

fn add_value(
    ctx: &Ctx<'_, '_>,
    transaction: &records::Recorded,
    writes: &[v1::Write],
    id: ValueId,
    targets: &mut Targets,
) -> Result<(), RuleError> {
    let write = writes
        .get(usize::from(id.position))
        .ok_or(RejectReason::ErasureUnknown)?;
    require(write.restricted, RejectReason::ErasureNotAllowed)?;
    let recorded_at = Position::Height(transaction.height);
    let erased = erased::value_erased_by(id, recorded_at, &|namespace, raw| {
        ctx.map_get(namespace, raw)
    })?;
    let record_key = values::key(&transaction.place, id.position);
    let is_repeated = targets.insert(id.to_bytes().to_vec(), record_key).is_some();
    Ok(require(
        erased.is_none() && !is_repeated,
        RejectReason::ErasureTwice,
    )?)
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
