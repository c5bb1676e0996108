//! Computes the effect of a complete order on its codes: for all codes or none, or code by code.
//!
//! This module only reads: the chunks from their entries, and many codes in one read. It also finds
//! the code that prevents an order from taking effect. Codes are processed in the order of their
//! map keys, which makes reads and writes fast; results are in the order's own order.

use bytes::Bytes;
use cairn_proto::v1::{self, OrderMode, RejectReason, Visibility};
use prost::Message;

use super::check_ins::decode;
use super::{RuleError, easing, order_of, require};
use crate::apps::health_codes::code::{
    NAMESPACE, ORDER_NAMESPACE, Rejected, change_leaf, history, rejected_root,
};
use crate::data::log::TreeHash;
use crate::data::map;
use crate::data::records::{self, Bodies};
use crate::data::state::{StateError, StateRead, Writes};
use crate::edition::EASING_NEEDS_MANDATE;
use crate::encoding::canonical;
use crate::hash::Hash;
use crate::runtime::ctx::Ctx;

/// The reasons for which [`changeable`] rejects a code.
pub(super) const CODE_REASONS: [RejectReason; 3] = [
    RejectReason::CodeUnknown,
    RejectReason::CodeOtherRegion,
    RejectReason::CodeStaleSequence,
];

/// The codes in one read. An order may have a million.
const READ_AT_ONCE: usize = 8_192;

/// The changes that an order makes.
pub(super) struct Effects {
    /// New values of the map, by key.
    pub changed: Vec<(Hash, Bytes)>,
    /// Records of the replaced states.
    pub replaced: Writes,
    pub outcome: v1::OrderEffect,
    /// Whether one of the changes ends a status early that the mandate may not end. Only earlier editions
    /// make such a change.
    pub ends_early: bool,
}

/// One change of an order.
struct Change<'a> {
    code: &'a [u8; 32],
    /// The code's key in the map.
    key: Hash,
    expected: u64,
    chunk: &'a v1::StatusChunk,
}

/// All chunks of an order, if `last` is its last one.
fn chunks(
    state: &dyn StateRead,
    order: &v1::OrderState,
    last: &v1::StatusChunk,
) -> Result<Vec<v1::StatusChunk>, StateError> {
    let earlier = order.chunk_leaves.iter().map(|leaf| chunk_at(state, *leaf));
    earlier.chain([Ok(last.clone())]).collect()
}

/// The changes of all chunks, in their order.
fn changes(chunks: &[v1::StatusChunk]) -> Vec<Change<'_>> {
    fn of_chunk(chunk: &v1::StatusChunk) -> impl Iterator<Item = Change<'_>> {
        let codes = chunk.codes.as_chunks::<32>().0.iter();
        let expected = codes.zip(&chunk.expected_sequences);
        expected.map(|(code, expected)| Change {
            code,
            key: map::map_key(NAMESPACE, code),
            expected: *expected,
            chunk,
        })
    }
    chunks.iter().flat_map(of_chunk).collect()
}

/// The codes of `changes` as stored in the map, in the order of the map keys, with the positions of
/// the changes.
fn codes(
    changes: &[Change<'_>],
    read: impl Fn(&[Hash]) -> Result<Vec<Option<Bytes>>, StateError>,
) -> impl Iterator<Item = Result<(usize, Option<Bytes>), StateError>> {
    let order = map::in_order(changes.iter().map(|change| &change.key));
    (0..order.len())
        .step_by(READ_AT_ONCE)
        .flat_map(move |first| {
            let part = order[first..].iter().take(READ_AT_ONCE).copied();
            let keys: Vec<Hash> = part.clone().map(|at| changes[at].key).collect();
            match read(&keys) {
                Ok(values) => part.zip(values).map(Ok).collect(),
                Err(error) => vec![Err(error)],
            }
        })
}

/// The present state of a code, or the reason why an order for `region` cannot change it.
pub fn changeable(
    region: &str,
    code: &[u8; 32],
    expected: u64,
    present: Option<v1::CodeState>,
) -> Result<v1::CodeState, Rejected> {
    let rejected = |reason, found| Rejected {
        code: *code,
        expected,
        found,
        reason,
    };
    match present {
        None => Err(rejected(RejectReason::CodeUnknown, None)),
        Some(state) if state.region != region => {
            let found = Some(state.sequence);
            Err(rejected(RejectReason::CodeOtherRegion, found))
        }
        Some(state) if state.sequence != expected => {
            let found = Some(state.sequence);
            Err(rejected(RejectReason::CodeStaleSequence, found))
        }
        Some(state) => Ok(state),
    }
}

fn check_change(
    region: &str,
    change: &Change<'_>,
    present: Option<&Bytes>,
) -> Result<Result<v1::CodeState, Rejected>, StateError> {
    let present = present
        .map(|value| decode(change.code, value))
        .transpose()?;
    Ok(changeable(region, change.code, change.expected, present))
}

/// The value that blinds the replaced state of a code.
fn blind(chunk: &v1::StatusChunk, code: &[u8; 32]) -> Bytes {
    // Only chunks with a blind are accepted.
    let of_chunk: &[u8; 32] = chunk.blind[..].try_into().unwrap_or(&[0; 32]);
    history::blind(of_chunk, code).to_bytes()
}

/// The effect of the order with `state` if `last` is its last chunk.
pub(super) fn compute(
    ctx: &Ctx<'_, '_>,
    state: &v1::OrderState,
    mandate: &v1::Mandate,
    last: &v1::StatusChunk,
) -> Result<Effects, RuleError> {
    let (order, now_ms) = (order_of(state)?, ctx.timestamp_ms);
    let chunks = chunks(ctx.state, state, last)?;
    let changes = changes(&chunks);
    let leaf = |change: &Change<'_>| change_leaf(change.code, change.expected);
    let leaves: Vec<Hash> = changes.iter().map(leaf).collect();
    require(
        order.changes_root == TreeHash::Blake3.root_of(&leaves).0[..],
        RejectReason::OrderMismatch,
    )?;
    drop(leaves);
    ctx.make_room(changes.iter().map(|change| &change.key));
    let mut changed = Vec::with_capacity(changes.len());
    let mut replaced = Vec::with_capacity(changes.len());
    let (mut rejected, mut ends_early) = (Vec::new(), false);
    for code in codes(&changes, |keys| ctx.map_get_many(keys)) {
        let (at, value) = code?;
        let change = &changes[at];
        let before = match check_change(&order.region, change, value.as_ref())? {
            Ok(before) => before,
            Err(why) => {
                rejected.push((at, why));
                continue;
            }
        };
        if easing::ends_early(order, mandate, &before, now_ms, ctx.edition).is_some() {
            if EASING_NEEDS_MANDATE.is_in(ctx.edition) {
                let why = Rejected {
                    code: *change.code,
                    expected: change.expected,
                    found: Some(before.sequence),
                    reason: RejectReason::OutsideMandate,
                };
                rejected.push((at, why));
                continue;
            }
            ends_early = true;
        }
        let past = v1::ReplacedState {
            state: value.unwrap_or_default(),
            blind: blind(change.chunk, change.code),
        };
        replaced.push(history::record(&change.key, before.sequence, &past));
        let after = v1::CodeState {
            status: order.status,
            sequence: before.sequence + 1,
            previous: history::link(&past).to_bytes(),
            valid_from_ms: now_ms,
            lapses_at_ms: order.lapses_at_ms,
            on_lapse: order.on_lapse,
            order_id: last.order_id.clone(),
            check_ins: 0,
            last_check_in_day: 0,
            released_at_leaf: 0,
            ..before
        };
        changed.push((change.key, canonical::encode(&after)));
    }
    rejected.sort_unstable_by_key(|(at, _)| *at);
    let rejected: Vec<Rejected> = rejected.into_iter().map(|(_, why)| why).collect();
    if let (OrderMode::AllOrNothing, Some(first)) = (order.mode(), rejected.first()) {
        return Err(match first.reason {
            RejectReason::OutsideMandate => easing::rejection().into(),
            reason => reason.into(),
        });
    }
    let root = match rejected.is_empty() {
        true => Bytes::new(),
        false => rejected_root(&rejected).to_bytes(),
    };
    Ok(Effects {
        outcome: v1::OrderEffect {
            changed: changed.len() as u32,
            rejected: rejected.len() as u32,
            rejected_root: root,
            timestamp_ms: now_ms,
        },
        changed,
        replaced,
        ends_early,
    })
}

/// The first rejected change of an order, and its position among the changes.
fn find_rejected(
    state: &dyn StateRead,
    order: &v1::OrderState,
    last: &v1::StatusChunk,
) -> Result<Option<(usize, Rejected)>, StateError> {
    let region = &order_of(order)?.region;
    let chunks = chunks(state, order, last)?;
    let changes = changes(&chunks);
    let mut first: Option<(usize, Rejected)> = None;
    for code in codes(&changes, |keys| map::get_many(state, keys)) {
        let (at, value) = code?;
        if first.is_none_or(|(earlier, _)| at < earlier) {
            let rejected = check_change(region, &changes[at], value.as_ref())?.err();
            first = rejected.map(|why| (at, why)).or(first);
        }
    }
    Ok(first)
}

/// Whether everybody can read the chunks that an order has so far.
fn chunks_are_public(state: &dyn StateRead, order: &v1::OrderState) -> Result<bool, StateError> {
    for leaf_index in &order.chunk_leaves {
        let signed = records::signed_entry(state, *leaf_index, Bodies::None)?;
        let envelope = signed.and_then(|signed| v1::Envelope::decode(signed.envelope).ok());
        if envelope.is_none_or(|envelope| envelope.visibility() != Visibility::Public) {
            return Ok(false);
        }
    }
    Ok(true)
}

/// Names the first code for which the last chunk of an order was rejected. Whoever has that chunk can
/// submit it again, so a code of another, restricted chunk is named by its position only.
pub(super) fn explain_rejected(state: &dyn StateRead, body: &[u8]) -> Result<String, StateError> {
    let Ok(last) = canonical::decode::<v1::StatusChunk>(body) else {
        return Ok(String::new());
    };
    let Some(order) = map::message(state, ORDER_NAMESPACE, &last.order_id)? else {
        return Ok(String::new());
    };
    let Some((at, rejected)) = find_rejected(state, &order, &last)? else {
        return Ok(String::new());
    };
    let is_own = last.codes.as_chunks::<32>().0.contains(&rejected.code);
    let code = match is_own || chunks_are_public(state, &order)? {
        true => hex::encode(rejected.code),
        false => format!("number {} of the order, in ascending order,", at + 1),
    };
    let expected = rejected.expected;
    Ok(match (rejected.reason, rejected.found) {
        (RejectReason::CodeStaleSequence, Some(found)) => {
            format!("code {code} has sequence {found}, the order expects {expected}")
        }
        (RejectReason::CodeOtherRegion, _) => format!("code {code} is of another region"),
        _ => format!("code {code} was never issued"),
    })
}

/// The body of an accepted chunk.
pub(super) fn chunk_at(
    state: &dyn StateRead,
    leaf_index: u64,
) -> Result<v1::StatusChunk, StateError> {
    let lost = |detail: String| StateError::Corrupt {
        place: format!("the status chunk at leaf {leaf_index}"),
        detail,
    };
    let signed = records::signed_entry(state, leaf_index, Bodies::All)?;
    let signed = signed.ok_or_else(|| lost("no entry".to_owned()))?;
    v1::StatusChunk::decode(signed.body).map_err(|error| lost(error.to_string()))
}
