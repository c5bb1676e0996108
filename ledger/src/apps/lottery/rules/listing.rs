//! Keeps the lists of each organiser's lotteries ([`crate::apps::lottery::others`]) complete.
//!
//! Rules cannot search the map, and a proof cannot show that no such lottery exists. A list can. The
//! first blocks of the edition that introduces a list add the lotteries of earlier editions, and no lottery
//! opens until they have. So a list is complete for every lottery whose proofs rely on it.

use bytes::Bytes;
use cairn_proto::v1;

use super::{listed, other_draws};
use crate::apps::lottery::{LISTING_NAMESPACE, prove};
use crate::data::map;
use crate::data::state::{StateError, StateRead};
use crate::edition::{EXPOSED_DRAWS, Feature, RUNNING_DRAWS, UNCERTIFIED_DRAWS};
use crate::hash::Hash;
use crate::runtime::ctx::Ctx;

/// The most lotteries of earlier editions that one block looks at.
const LOTTERIES_PER_BLOCK: usize = 256;
/// The position after the last lottery.
const DONE: u64 = u64::MAX;

/// Updates a list for a lottery whose state changes from the first to the second.
type Change =
    fn(&mut Ctx<'_, '_>, &Hash, &v1::LotteryState, &v1::LotteryState) -> Result<(), StateError>;

struct List {
    feature: Feature,
    /// The key of its position under [`LISTING_NAMESPACE`].
    key: &'static [u8],
    change: Change,
}

const LISTS: [List; 3] = [
    List {
        feature: UNCERTIFIED_DRAWS,
        key: &[],
        change: other_draws::change_uncertified,
    },
    List {
        feature: RUNNING_DRAWS,
        key: b"running",
        change: other_draws::change_running,
    },
    List {
        feature: EXPOSED_DRAWS,
        key: b"exposed",
        change: other_draws::change_exposed,
    },
];

impl List {
    /// The leaf from which on lotteries of earlier editions are not listed yet.
    fn unlisted(&self, ctx: &Ctx<'_, '_>) -> Result<Option<u64>, StateError> {
        match self.feature.is_in(ctx.edition)
            && !self.feature.is_in(ctx.chain.genesis.rules_version)
        {
            true => position(ctx.map_get(LISTING_NAMESPACE, self.key)?),
            false => Ok(None),
        }
    }

    fn add_earlier(&self, ctx: &mut Ctx<'_, '_>, parent: &v1::Header) -> Result<(), StateError> {
        let is_first = self.feature.is_in(ctx.edition) && !self.feature.is_in(parent.rules_version);
        let Some(from) = self.unlisted(ctx)?.or(is_first.then_some(0)) else {
            return Ok(());
        };
        let found = prove::lotteries(ctx.state, from, LOTTERIES_PER_BLOCK + 1)?;
        for (_, id) in found.iter().take(LOTTERIES_PER_BLOCK) {
            let (id, lottery) = listed(ctx, id.as_bytes())?;
            (self.change)(ctx, &id, &v1::LotteryState::default(), &lottery)?;
        }
        let next = found.get(LOTTERIES_PER_BLOCK).map(|(leaf, _)| *leaf);
        if next.is_some() || !is_first {
            let next = next.unwrap_or(DONE).to_be_bytes();
            ctx.map_put(LISTING_NAMESPACE, self.key, Bytes::copy_from_slice(&next));
        }
        Ok(())
    }
}

fn position(value: Option<Bytes>) -> Result<Option<u64>, StateError> {
    let Some(value) = value else {
        return Ok(None);
    };
    let bytes = <[u8; 8]>::try_from(&value[..]).map_err(|_| StateError::Corrupt {
        place: format!("the map's value under {LISTING_NAMESPACE}"),
        detail: "not 8 bytes".to_owned(),
    })?;
    Ok(Some(u64::from_be_bytes(bytes)).filter(|leaf| *leaf != DONE))
}

/// Whether all lotteries of earlier editions are listed.
pub(super) fn is_complete(ctx: &Ctx<'_, '_>) -> Result<bool, StateError> {
    LISTS
        .iter()
        .try_fold(true, |all, list| Ok(all && list.unlisted(ctx)?.is_none()))
}

/// Whether blocks still have lotteries to list.
pub(super) fn wants_blocks(state: &dyn StateRead) -> Result<bool, StateError> {
    LISTS.iter().try_fold(false, |any, list| {
        let value = map::get(state, &map::map_key(LISTING_NAMESPACE, list.key))?;
        Ok(any || position(value)?.is_some())
    })
}

/// Lists the next lotteries of earlier editions, before the entries of the block after `parent`.
pub(crate) fn list_earlier(ctx: &mut Ctx<'_, '_>, parent: &v1::Header) -> Result<(), StateError> {
    LISTS
        .iter()
        .try_for_each(|list| list.add_earlier(ctx, parent))
}

/// Updates the lists for a lottery whose state changes from `before` to `after`.
pub(super) fn update(
    ctx: &mut Ctx<'_, '_>,
    id: &Hash,
    before: &v1::LotteryState,
    after: &v1::LotteryState,
) -> Result<(), StateError> {
    for list in &LISTS {
        let is_listed = (list.unlisted(ctx)?).is_none_or(|leaf| after.open_leaf_index < leaf);
        if list.feature.is_in(ctx.edition) && is_listed {
            (list.change)(ctx, id, before, after)?;
        }
    }
    Ok(())
}
