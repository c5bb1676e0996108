//! The organiser's other real lotteries, among which somebody could have picked the best result.
//!
//! An organiser could hold several lotteries for one event. The rules cannot know what an event is, so they
//! do not forbid it, but every result names the others: those that were frozen and unfinished while this
//! one ran, whatever became of them. Nobody can compute a ranking before the freeze.
//! A lottery that was voided for good after its result could be computed is named by all later ones.
//!
//! Proofs of edition 5 name only the *uncertified draws*: those that are not certified, although one
//! institution can compute their ranking. For such lotteries, a node says which others ran beside them.

use cairn_proto::v1::{self, LotteryStage, SeedProfile};
use prost::Message as _;

use super::close;
use crate::edition::{CONCURRENT_DRAWS, NAMED_EXPOSED_DRAWS};
use crate::hash::Hash;

/// The most lotteries that a list names.
pub(super) const MAX_NAMED: usize = 8;

/// What is known about the organiser's other draws.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum OtherDraws {
    /// Nothing: proofs of lotteries that were opened before edition 5 do not say it.
    Unknown,
    /// These are all; before edition 6, all that are not certified.
    Known {
        /// Those whose ids are known.
        draws: Vec<OtherDraw>,
        /// How many more there are.
        more: u64,
    },
}

/// Another real lottery of the organiser.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct OtherDraw {
    /// Its id.
    pub id: Hash,
    /// Its title.
    pub title: String,
    /// Whether the ledger is known to have drawn it.
    pub is_drawn: bool,
    /// Whether it is known to be an [uncertified draw](is_uncertified_draw). If it is one and not drawn,
    /// only the last part of its seed is missing.
    pub is_uncertified: bool,
}

impl OtherDraw {
    fn listed(
        draw: &v1::UncertifiedDraw,
        uncertified: &[v1::UncertifiedDraw],
    ) -> Option<OtherDraw> {
        let uncertified = uncertified
            .iter()
            .find(|it| it.lottery_id == draw.lottery_id);
        Some(OtherDraw {
            id: Hash::from_slice(&draw.lottery_id)?,
            title: draw.title.clone(),
            is_drawn: draw.drawn || uncertified.is_some_and(|it| it.drawn),
            is_uncertified: uncertified.is_some(),
        })
    }

    fn of((id, lottery): (Hash, &v1::LotteryState)) -> OtherDraw {
        OtherDraw {
            id,
            title: (lottery.rules.as_ref()).map_or_else(String::new, |rules| rules.title.clone()),
            is_drawn: is_drawn(lottery),
            is_uncertified: is_uncertified_draw(lottery),
        }
    }
}

/// The key of the organiser's list under [`UNCERTIFIED_NAMESPACE`](super::UNCERTIFIED_NAMESPACE). `None`
/// if the lottery was opened before edition 5.
pub fn key(lottery: &v1::LotteryState) -> Option<&[u8]> {
    Some(lottery.institutions.as_ref()?.organiser.as_bytes())
}

/// Whether this is a real lottery that is not certified, although somebody can have computed a ranking
/// of it. For lotteries opened before edition 5, it needs the whole state.
pub fn is_uncertified_draw(lottery: &v1::LotteryState) -> bool {
    is_real(lottery) && lottery.stage() != LotteryStage::Certified && is_seen(lottery)
}

fn is_real(lottery: &v1::LotteryState) -> bool {
    lottery.rules.as_ref().is_some_and(|rules| !rules.test_draw)
}

/// Whether this is a real lottery whose roster has been frozen, also if a correction opened it again.
fn was_frozen(lottery: &v1::LotteryState) -> bool {
    let mut corrections = lottery.corrections.iter();
    is_real(lottery)
        && (lottery.stage() != LotteryStage::Open || corrections.any(|it| it.frozen_at_ms > 0))
}

/// A lottery that was voided for good after its ranking could be computed never counts as finished, so
/// the one that replaces it names it.
pub(super) fn is_finished(lottery: &v1::LotteryState) -> bool {
    match lottery.stage() {
        LotteryStage::Certified => true,
        LotteryStage::Voided => !is_seen(lottery),
        _ => false,
    }
}

/// Whether this is a real lottery that was frozen and is not finished.
pub fn is_running(lottery: &v1::LotteryState) -> bool {
    was_frozen(lottery) && !is_finished(lottery)
}

/// Whether this real lottery counts as finished, although institutions together could compute a result of it before
/// they let it be voided: its contributions had closed, or it has no beacon and they had begun. It needs the whole
/// state, and the time of the last void, or a later one if that is unknown.
pub fn is_exposed(lottery: &v1::LotteryState, voided_ms: u64) -> bool {
    let rules = lottery.rules.as_ref();
    let close_ms = lottery.contributions_close_ms;
    let was_computable = match rules.map(v1::LotteryOpen::seed_profile) {
        // The state does not say how far earlier attempts came.
        Some(SeedProfile::Closed) => close_ms > 0 || lottery.attempt > 1,
        _ => (1..voided_ms).contains(&close_ms) || lottery.seen_rows > 0,
    };
    let has_ended = lottery.stage() == LotteryStage::Voided && is_finished(lottery);
    is_real(lottery) && has_ended && was_computable
}

/// Whether `other` is [exposed](is_exposed), and the proofs of `own` leave it out for their edition.
pub fn omits_exposed(own: &v1::LotteryState, other: &v1::LotteryState, voided_ms: u64) -> bool {
    let is_earlier = (other.voids.last()).is_some_and(|it| it.leaf_index < own.open_leaf_index);
    may_omit_exposed(own) && is_earlier && is_exposed(other, voided_ms)
}

/// Whether this is a real lottery whose proofs do not count the [exposed](is_exposed) ones before it.
pub fn may_omit_exposed(lottery: &v1::LotteryState) -> bool {
    is_real(lottery) && !NAMED_EXPOSED_DRAWS.applies_to(lottery)
}

/// Whether the lottery's proofs count all that ran beside it.
pub(super) fn counts_concurrent(lottery: &v1::LotteryState) -> bool {
    is_real(lottery) && CONCURRENT_DRAWS.applies_to(lottery)
}

/// Whether this is a real lottery whose proofs do not count all that ran beside it.
pub fn omits_concurrent(lottery: &v1::LotteryState) -> bool {
    is_real(lottery) && !CONCURRENT_DRAWS.applies_to(lottery)
}

/// Whether the lottery's proofs can leave out an uncertified draw, or a lottery that ran beside it.
pub fn may_omit_beside(lottery: &v1::LotteryState) -> bool {
    key(lottery).is_none() || omits_concurrent(lottery)
}

/// Whether the proofs of `own` leave out `other` in that way. The arguments are those of [`ran_beside`].
pub fn omits_beside(own: (&v1::LotteryState, u64), other: (&v1::LotteryState, u64)) -> bool {
    let is_unlisted_draw = key(own.0).is_none() && is_uncertified_draw(other.0);
    may_omit_beside(own.0) && (is_unlisted_draw || ran_beside(own, other))
}

/// Whether `other` can have been running between the opening of `own` and its end. Each is a whole state,
/// with the time of its opening, or an earlier one if that is unknown.
pub fn ran_beside(own: (&v1::LotteryState, u64), other: (&v1::LotteryState, u64)) -> bool {
    let ended_before = |lottery: &v1::LotteryState, (later, time_ms): (&v1::LotteryState, u64)| {
        is_finished(lottery)
            && match lottery
                .voids
                .last()
                .filter(|_| lottery.certified_at_ms == 0)
            {
                Some(void) => void.leaf_index < later.open_leaf_index,
                None => lottery.certified_at_ms < time_ms,
            }
    };
    let (state, opened_ms) = other;
    // A void or a correction replaces the time of the first freeze.
    let is_first_freeze = state.voids.is_empty() && state.corrections.is_empty();
    let frozen_ms = opened_ms.max(if is_first_freeze {
        state.frozen_at_ms
    } else {
        0
    });
    was_frozen(state) && !ended_before(state, own) && !ended_before(own.0, (state, frozen_ms))
}

/// Those that were running when the lottery was opened, and those that were frozen since.
pub(super) fn concurrent_so_far(
    id: &Hash,
    lottery: &v1::LotteryState,
    lists: &v1::UncertifiedDraws,
) -> v1::ConcurrentDraws {
    let mut all = lottery.concurrent.clone().unwrap_or_default();
    let since = lists.frozen.saturating_sub(all.frozen_before);
    let older = (lists.frozen_draws.len() as u64).saturating_sub(since);
    let newer = lists.frozen_draws.iter().skip(older as usize);
    let is_own = |draw: &v1::UncertifiedDraw| draw.lottery_id == id.0[..];
    // In a record, the lists can be newer than the state.
    let is_counted = was_frozen(lottery) || newer.clone().any(is_own);
    all.count = (all.count).saturating_add(since.saturating_sub(is_counted.into()));
    all.draws
        .extend(newer.filter(|draw| !is_own(draw)).cloned());
    all.draws.truncate(MAX_NAMED);
    let listed = || lists.frozen_draws.iter().chain(&lists.draws);
    for draw in &mut all.draws {
        draw.drawn |= listed().any(|it| it.drawn && it.lottery_id == draw.lottery_id);
    }
    all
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
        let named = |draws: &[v1::UncertifiedDraw]| -> Vec<OtherDraw> {
            let others = draws.iter().filter(|draw| draw.lottery_id != id.0[..]);
            others
                .filter_map(|draw| OtherDraw::listed(draw, &list.draws))
                .collect()
        };
        if counts_concurrent(lottery) {
            let all = match is_finished(lottery) {
                true => lottery.concurrent.clone().unwrap_or_default(),
                false => concurrent_so_far(id, lottery, &list),
            };
            let draws = named(&all.draws);
            let more = all.count.saturating_sub(draws.len() as u64);
            return OtherDraws::Known { draws, more };
        }
        let draws = named(&list.draws);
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

    /// The uncertified draws among the whole states of the organiser's lotteries. The one with the id
    /// `own` is left out.
    pub fn among<'a>(
        own: Option<&Hash>,
        lotteries: impl IntoIterator<Item = (Hash, &'a v1::LotteryState)>,
    ) -> OtherDraws {
        let others = lotteries.into_iter();
        let others = others.filter(|(id, lottery)| Some(id) != own && is_uncertified_draw(lottery));
        OtherDraws::Known {
            draws: others.map(OtherDraw::of).collect(),
            more: 0,
        }
    }

    /// These uncertified draws, and those of the lotteries that ran `beside` this one that are none.
    pub fn and<'a>(
        self,
        beside: impl IntoIterator<Item = (Hash, &'a v1::LotteryState)>,
    ) -> OtherDraws {
        let mut draws = self.draws().to_vec();
        let more = self.count().unwrap_or(0) - draws.len() as u64;
        for other in beside.into_iter().map(OtherDraw::of) {
            if !other.is_uncertified && draws.iter().all(|it| it.id != other.id) {
                draws.push(other);
            }
        }
        match draws.is_empty() {
            true => self,
            false => OtherDraws::Known { draws, more },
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
}
