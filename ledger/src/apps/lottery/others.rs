//! The organiser's other real lotteries that were drawn and not certified.
//!
//! An organiser could hold several lotteries for one event and have only the best one certified. The
//! rules cannot know what an event is, so they do not forbid it, but every result names the others. A
//! lottery counts as soon as somebody can compute its ranking: otherwise the organiser would leave out
//! the last entry of a draw that it does not like.

use cairn_proto::v1::{self, LotteryStage};
use prost::Message as _;

use super::close;
use crate::crypto::hash::Hash;

/// What is known about the organiser's other uncertified draws.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OtherDraws {
    /// Nothing: proofs of lotteries that were opened before edition 5 do not say it.
    Unknown,
    /// These are all.
    Known {
        /// Those whose ids are known.
        draws: Vec<OtherDraw>,
        /// How many more there are.
        more: u64,
    },
}

/// A real lottery that was drawn and not certified.
#[derive(Debug, Clone, PartialEq, Eq)]
#[non_exhaustive]
pub struct OtherDraw {
    /// Its id.
    pub id: Hash,
    /// Its title.
    pub title: String,
    /// Whether the ledger has drawn it. Otherwise only the last part of its seed is missing, which
    /// somebody can know.
    pub is_drawn: bool,
}

/// The key of the organiser's list under [`UNCERTIFIED_NAMESPACE`](super::UNCERTIFIED_NAMESPACE). `None`
/// if the lottery was opened before edition 5.
pub fn key(lottery: &v1::LotteryState) -> Option<&[u8]> {
    Some(lottery.institutions.as_ref()?.organiser.as_bytes())
}

/// Whether this is a real lottery that is not certified, although somebody can have computed a ranking
/// of it. For lotteries opened before edition 5, it needs the whole state.
pub fn is_uncertified_draw(lottery: &v1::LotteryState) -> bool {
    let is_real = lottery.rules.as_ref().is_some_and(|rules| !rules.test_draw);
    is_real && lottery.stage() != LotteryStage::Certified && is_seen(lottery)
}

/// Whether the ledger has drawn one of the attempts.
pub(super) fn is_drawn(lottery: &v1::LotteryState) -> bool {
    !lottery.seed.is_empty() || lottery.voids.iter().any(|void| void.drawn)
}

/// Whether somebody can have computed the ranking of an attempt that could become the result.
pub(super) fn is_seen(lottery: &v1::LotteryState) -> bool {
    lottery.seen
        || is_drawn(lottery)
        || lottery.close_certified
        || close::one_institution_knows(lottery)
}

impl OtherDraws {
    /// From the verified `value` under [`key`], which is `None` if the map has none.
    pub fn from_map(id: &Hash, lottery: &v1::LotteryState, value: Option<&[u8]>) -> OtherDraws {
        let list = v1::UncertifiedDraws::decode(value.unwrap_or_default());
        let Some(list) = key(lottery).and(list.ok()) else {
            return OtherDraws::Unknown;
        };
        let others = list.draws.iter().filter(|draw| draw.lottery_id != id.0[..]);
        let draws: Vec<OtherDraw> = others
            .filter_map(|draw| {
                Some(OtherDraw {
                    id: Hash::from_slice(&draw.lottery_id)?,
                    title: draw.title.clone(),
                    is_drawn: draw.drawn,
                })
            })
            .collect();
        // The lottery itself is counted, even if a newer one has displaced it.
        let is_named = list.draws.iter().any(|draw| draw.lottery_id == id.0[..]);
        let is_displaced =
            list.count > list.draws.len() as u64 && lottery.seen && is_uncertified_draw(lottery);
        let known = draws.len() as u64 + u64::from(is_named || is_displaced);
        OtherDraws::Known {
            draws,
            more: list.count.saturating_sub(known),
        }
    }

    /// From the whole states of all lotteries of the organiser, in any edition. The one with the id
    /// `own` is left out.
    pub fn among<'a>(
        own: Option<&Hash>,
        lotteries: impl IntoIterator<Item = (Hash, &'a v1::LotteryState)>,
    ) -> OtherDraws {
        let others = lotteries.into_iter();
        let others = others.filter(|(id, lottery)| Some(id) != own && is_uncertified_draw(lottery));
        let draws = others.map(|(id, lottery)| OtherDraw {
            id,
            title: (lottery.rules.as_ref()).map_or_else(String::new, |rules| rules.title.clone()),
            is_drawn: is_drawn(lottery),
        });
        OtherDraws::Known {
            draws: draws.collect(),
            more: 0,
        }
    }

    /// Those whose ids are known.
    pub fn draws(&self) -> &[OtherDraw] {
        match self {
            OtherDraws::Unknown => &[],
            OtherDraws::Known { draws, .. } => draws,
        }
    }

    /// How many there are; `None` if that is unknown.
    pub fn count(&self) -> Option<u64> {
        match self {
            OtherDraws::Unknown => None,
            OtherDraws::Known { draws, more } => Some(more.saturating_add(draws.len() as u64)),
        }
    }

    /// A stable name for programs: `unknown`, `none` or `some`.
    pub fn key(&self) -> &'static str {
        match self.count() {
            None => "unknown",
            Some(0) => "none",
            Some(_) => "some",
        }
    }
}
