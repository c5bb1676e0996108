//! Keeps, for each organising institution, the list of its real draws that are not certified
//! ([`crate::lottery::others`]).
//!
//! Rules cannot search the map, and a proof cannot show that no such lottery exists. A list can. The
//! first blocks of edition 5 add the lotteries of earlier editions, and no lottery opens until they
//! have. So the list is complete for every lottery whose proofs contain it.

use bytes::Bytes;
use cairn_proto::v1;

use super::listed;
use crate::apps::lottery::others::{is_drawn, is_uncertified_draw};
use crate::apps::lottery::{LISTING_NAMESPACE, UNCERTIFIED_NAMESPACE, prove};
use crate::crypto::hash::Hash;
use crate::data::edition::UNCERTIFIED_DRAWS;
use crate::data::state::StateError;
use crate::encoding::canonical;
use crate::runtime::ctx::Ctx;

/// The most draws that a list names. Every applicant's proof contains it.
pub const MAX_NAMED_DRAWS: usize = 8;
/// The most lotteries of earlier editions that one block looks at.
pub(super) const LOTTERIES_PER_BLOCK: usize = 256;
/// The position after the last lottery.
const DONE: u64 = u64::MAX;

/// The leaf from which on lotteries of earlier editions are not listed yet, given the map's value.
pub(super) fn unlisted_from(value: Option<Bytes>) -> Result<Option<u64>, StateError> {
    let Some(value) = value else {
        return Ok(None);
    };
    let bytes = <[u8; 8]>::try_from(&value[..]).map_err(|_| StateError::Corrupt {
        place: format!("the map's value under {LISTING_NAMESPACE}"),
        detail: "not 8 bytes".to_owned(),
    })?;
    Ok(Some(u64::from_be_bytes(bytes)).filter(|leaf| *leaf != DONE))
}

/// Like [`unlisted_from`], in a block.
pub(super) fn unlisted(ctx: &Ctx<'_, '_>) -> Result<Option<u64>, StateError> {
    match UNCERTIFIED_DRAWS.is_in(ctx.edition)
        && !UNCERTIFIED_DRAWS.is_in(ctx.chain.genesis.rules_version)
    {
        true => unlisted_from(ctx.map_get(LISTING_NAMESPACE, &[])?),
        false => Ok(None),
    }
}

/// Lists the next lotteries of earlier editions, before the entries of the block after `parent`.
pub(crate) fn list_earlier(ctx: &mut Ctx<'_, '_>, parent: &v1::Header) -> Result<(), StateError> {
    let is_first =
        UNCERTIFIED_DRAWS.is_in(ctx.edition) && !UNCERTIFIED_DRAWS.is_in(parent.rules_version);
    let Some(from) = unlisted(ctx)?.or(is_first.then_some(0)) else {
        return Ok(());
    };
    let found = prove::lotteries(ctx.state, from, LOTTERIES_PER_BLOCK + 1)?;
    for (_, id) in found.iter().take(LOTTERIES_PER_BLOCK) {
        let (id, lottery) = listed(ctx, id.as_bytes())?;
        change(ctx, &id, None, &lottery)?;
    }
    let next = found.get(LOTTERIES_PER_BLOCK).map(|(leaf, _)| *leaf);
    if next.is_some() || !is_first {
        let next = next.unwrap_or(DONE).to_be_bytes();
        ctx.map_put(LISTING_NAMESPACE, &[], Bytes::copy_from_slice(&next));
    }
    Ok(())
}

/// Updates the list for a lottery whose state changes from `before` to `after`.
pub(super) fn update(
    ctx: &mut Ctx<'_, '_>,
    id: &Hash,
    before: &v1::LotteryState,
    after: &v1::LotteryState,
) -> Result<(), StateError> {
    match unlisted(ctx)? {
        Some(leaf) if leaf <= after.open_leaf_index => Ok(()),
        _ => change(ctx, id, standing(before), after),
    }
}

/// Whether the lottery is drawn; `None` if it does not belong on the list.
fn standing(lottery: &v1::LotteryState) -> Option<bool> {
    is_uncertified_draw(lottery).then(|| is_drawn(lottery))
}

fn change(
    ctx: &mut Ctx<'_, '_>,
    id: &Hash,
    before: Option<bool>,
    lottery: &v1::LotteryState,
) -> Result<(), StateError> {
    let after = standing(lottery);
    if before == after {
        return Ok(());
    }
    let name = super::name_of(ctx, &lottery.organiser)?;
    let kept = ctx.map_message(UNCERTIFIED_NAMESPACE, name.as_bytes())?;
    let mut list: v1::UncertifiedDraws = kept.unwrap_or_default();
    list.revision += 1;
    list.count = (list.count + u64::from(after.is_some())).saturating_sub(before.is_some().into());
    list.draws.retain(|draw| draw.lottery_id != id.0[..]);
    if let Some(drawn) = after {
        list.draws.push(v1::UncertifiedDraw {
            lottery_id: id.to_bytes(),
            title: super::rules_of(lottery)?.title.clone(),
            drawn,
        });
    }
    if list.draws.len() > MAX_NAMED_DRAWS {
        list.draws.remove(0);
    }
    let value = canonical::encode(&list);
    ctx.map_put(UNCERTIFIED_NAMESPACE, name.as_bytes(), value);
    Ok(())
}
