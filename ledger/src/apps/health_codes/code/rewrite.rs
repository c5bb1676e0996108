//! Keeps health codes out of the map's values, from edition 5 on.
//!
//! Anybody can read the state of an order or an appeal, because its key is a public entry id. Up to
//! edition 4, both contain a code. From edition 5 on, rules write them without it, and blocks rewrite
//! the old ones. A hash does not take the code's place: proofs of absence show hashed keys with the
//! hashes of their values, so a code's key in the map would be enough to watch it change.
//!
//! The map's keys are hashes and cannot be listed by namespace, so the rewrite finds old values through
//! the log. It goes from the newest leaf to the oldest, because recent orders are read most. Its
//! position is in the map, where certificates, snapshots and replays cover it.
//!
//! Nodes withhold old values until they are rewritten. If they did so for ever, nobody could prove an old order in
//! public, or erase its code.

use bytes::Bytes;
use cairn_proto::v1::{self, EntryKind};
use prost::Message;

use super::{APPEAL_NAMESPACE, ORDER_NAMESPACE};
use crate::data::state::{StateError, StateRead};
use crate::data::{map, records};
use crate::edition::NO_CODES_IN_MAP;
use crate::encoding::canonical;
use crate::runtime::ctx::Ctx;

/// The map's namespace of the rewrite. The key is empty, and the value is the number of leaves that are
/// left (8, big-endian). A ledger that began with edition 5 or later has none.
pub(crate) const NAMESPACE: &str = "rewrite";
/// The most leaves that one block looks at. Their bodies are not read.
pub const LEAVES_PER_BLOCK: u64 = 1_024;

/// A value of the map that contains restricted data in earlier editions.
pub(super) trait Redacted: Message + Default + Clone + PartialEq {
    /// Where the map has it. The key is the id of the entry that created it.
    const PLACE: &'static str;

    /// The value without anything that only a restricted body tells.
    fn redacted(self) -> Self;
}

impl Redacted for v1::OrderState {
    const PLACE: &'static str = ORDER_NAMESPACE;

    fn redacted(self) -> Self {
        Self {
            last_code: Bytes::new(),
            ..self
        }
    }
}

impl Redacted for v1::AppealState {
    const PLACE: &'static str = APPEAL_NAMESPACE;

    /// The order's id is the envelope's subject. The hash of the statement goes, too: it has no salt,
    /// and an erasure must leave nothing of the body.
    fn redacted(self) -> Self {
        let appeal = self.appeal.map(|appeal| v1::Appeal {
            order_id: appeal.order_id,
            ..v1::Appeal::default()
        });
        Self { appeal, ..self }
    }
}

/// Writes the state of an order or an appeal in the form of the block's edition.
pub(super) fn put<M: Redacted>(ctx: &mut Ctx<'_, '_>, id: &[u8], value: M) {
    let value = match NO_CODES_IN_MAP.is_in(ctx.edition) {
        true => value.redacted(),
        false => value,
    };
    ctx.map_put(M::PLACE, id, canonical::encode(&value));
}

/// Rewrites the values of the next leaves, before the entries of the block after `parent`.
pub(crate) fn advance(ctx: &mut Ctx<'_, '_>, parent: &v1::Header) -> Result<(), StateError> {
    if !NO_CODES_IN_MAP.is_in(ctx.edition) {
        return Ok(());
    }
    let end = match NO_CODES_IN_MAP.is_in(parent.rules_version) {
        true => leaves_left(ctx.map_get(NAMESPACE, &[])?)?,
        false => parent.tree_size,
    };
    if end == 0 {
        return Ok(());
    }
    let start = end.saturating_sub(LEAVES_PER_BLOCK);
    for (id, kind) in records::ids_and_kinds(ctx.state, start..end)? {
        match kind {
            EntryKind::StatusOrder => rewrite::<v1::OrderState>(ctx, id.as_bytes())?,
            EntryKind::Appeal => rewrite::<v1::AppealState>(ctx, id.as_bytes())?,
            _ => {}
        }
    }
    ctx.map_put(NAMESPACE, &[], Bytes::copy_from_slice(&start.to_be_bytes()));
    Ok(())
}

fn rewrite<M: Redacted>(ctx: &mut Ctx<'_, '_>, id: &[u8]) -> Result<(), StateError> {
    let value = ctx.map_message::<M>(M::PLACE, id)?;
    let value = value.ok_or_else(|| StateError::Corrupt {
        place: format!("the {} {}", M::PLACE, hex::encode(id)),
        detail: "it is in the log, but not in the map".to_owned(),
    })?;
    put(ctx, id, value);
    Ok(())
}

fn leaves_left(value: Option<Bytes>) -> Result<u64, StateError> {
    let Some(value) = value else {
        return Ok(0);
    };
    let bytes = <[u8; 8]>::try_from(&value[..]).map_err(|_| StateError::Corrupt {
        place: format!("the map's value under {NAMESPACE}"),
        detail: "not 8 bytes".to_owned(),
    })?;
    Ok(u64::from_be_bytes(bytes))
}

/// Whether old values may be left in `state`, whose newest block has this edition.
pub(crate) fn is_unfinished(state: &dyn StateRead, edition: u32) -> Result<bool, StateError> {
    if !NO_CODES_IN_MAP.is_in(edition) {
        return Ok(false);
    }
    let value = map::get(state, &map::map_key(NAMESPACE, &[]))?;
    Ok(leaves_left(value)? > 0)
}

/// Whether this value of the map, under a header of this edition, still waits to be rewritten. Nodes
/// do not show it to the public.
pub fn is_pending(edition: u32, namespace: &str, value: &[u8]) -> bool {
    /// What cannot be read is not known to be harmless.
    fn differs<M: Redacted>(value: &[u8]) -> bool {
        let same = |value: M| value.clone().redacted() == value;
        !M::decode(value).is_ok_and(same)
    }
    match namespace {
        _ if !NO_CODES_IN_MAP.is_in(edition) => false,
        ORDER_NAMESPACE => differs::<v1::OrderState>(value),
        APPEAL_NAMESPACE => differs::<v1::AppealState>(value),
        _ => false,
    }
}
