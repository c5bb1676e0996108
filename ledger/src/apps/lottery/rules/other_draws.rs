//! Writes what [`crate::apps::lottery::others`] reads: each organiser's uncertified draws and running lotteries,
//! and in a lottery's state those that ran beside it.
//!
//! A freeze does not change the states of the organiser's other lotteries, because their number has no limit.
//! It is counted once, in the organiser's list. A lottery notes that list when it opens and when it finishes.

use cairn_proto::v1::{self, LotteryStage};

use crate::apps::lottery::UNCERTIFIED_NAMESPACE;
use crate::apps::lottery::others::{
    MAX_NAMED, concurrent_so_far, counts_concurrent, is_drawn, is_exposed, is_finished, is_running,
    is_uncertified_draw,
};
use crate::data::records::{self, Bodies};
use crate::data::state::StateError;
use crate::encoding::canonical;
use crate::hash::Hash;
use crate::runtime::ctx::Ctx;

/// The most draws that a list names. Every applicant's proof contains it.
pub(crate) const MAX_NAMED_DRAWS: usize = MAX_NAMED;

pub(super) fn change_uncertified(
    ctx: &mut Ctx<'_, '_>,
    id: &Hash,
    before: &v1::LotteryState,
    after: &v1::LotteryState,
) -> Result<(), StateError> {
    let [was, is] = [before, after].map(|it| is_uncertified_draw(it).then(|| is_drawn(it)));
    if was == is {
        return Ok(());
    }
    let mut lists = lists_of(ctx, after)?;
    lists.count = (lists.count + u64::from(is.is_some())).saturating_sub(was.is_some().into());
    lists.draws.retain(|draw| draw.lottery_id != id.0[..]);
    if is.is_some() {
        push(&mut lists.draws, (id, after), MAX_NAMED_DRAWS)?;
    }
    put(ctx, after, lists)
}

pub(super) fn change_running(
    ctx: &mut Ctx<'_, '_>,
    id: &Hash,
    before: &v1::LotteryState,
    after: &v1::LotteryState,
) -> Result<(), StateError> {
    let [was, is] = [before, after].map(|it| is_running(it).then(|| is_drawn(it)));
    if was == is {
        return Ok(());
    }
    let mut lists = lists_of(ctx, after)?;
    match (was, is) {
        (None, _) => {
            lists.running += 1;
            push(&mut lists.running_draws, (id, after), MAX_NAMED_DRAWS)?;
            lists.frozen += 1;
            // One more, because the lottery that reads them is among them.
            push(&mut lists.frozen_draws, (id, after), MAX_NAMED_DRAWS + 1)?;
        }
        (Some(_), Some(drawn)) => {
            let all = lists
                .running_draws
                .iter_mut()
                .chain(&mut lists.frozen_draws);
            for draw in all.filter(|draw| draw.lottery_id == id.0[..]) {
                draw.drawn = drawn;
            }
        }
        (Some(_), None) => {
            lists.running = lists.running.saturating_sub(1);
            (lists.running_draws).retain(|draw| draw.lottery_id != id.0[..]);
        }
    }
    put(ctx, after, lists)
}

/// Lists an exposed lottery as running again, for good, so that the one which repeats it names it.
pub(super) fn change_exposed(
    ctx: &mut Ctx<'_, '_>,
    id: &Hash,
    before: &v1::LotteryState,
    after: &v1::LotteryState,
) -> Result<(), StateError> {
    let has_ended = [before, after].map(|it| it.stage() == LotteryStage::Voided) == [false, true];
    let Some(void) = after.voids.last().filter(|_| has_ended) else {
        return Ok(());
    };
    // The void that is being applied is not recorded yet.
    let recorded = records::read_entry(ctx.state, void.leaf_index, Bodies::None)?;
    let voided_ms = recorded.map_or(ctx.timestamp_ms, |entry| entry.timestamp_ms);
    if !is_exposed(after, voided_ms) {
        return Ok(());
    }
    let mut lists = lists_of(ctx, after)?;
    lists.running += 1;
    push(&mut lists.running_draws, (id, after), MAX_NAMED_DRAWS)?;
    put(ctx, after, lists)
}

/// Notes the organiser's other lotteries in the state of one that has just been opened or finished.
pub(super) fn note_concurrent(
    ctx: &Ctx<'_, '_>,
    id: &Hash,
    before: &v1::LotteryState,
    after: &mut v1::LotteryState,
) -> Result<(), StateError> {
    let is_new = before.rules.is_none();
    if !counts_concurrent(after) || !(is_new || is_finished(after) && !is_finished(before)) {
        return Ok(());
    }
    let lists = lists_of(ctx, after)?;
    let concurrent = match is_new {
        true => v1::ConcurrentDraws {
            count: lists.running,
            draws: lists.running_draws,
            frozen_before: lists.frozen,
        },
        false => concurrent_so_far(id, after, &lists),
    };
    after.concurrent = Some(concurrent).filter(|it| *it != v1::ConcurrentDraws::default());
    Ok(())
}

/// The lists of the lottery's organiser.
fn lists_of(
    ctx: &Ctx<'_, '_>,
    lottery: &v1::LotteryState,
) -> Result<v1::UncertifiedDraws, StateError> {
    let name = super::name_of(ctx, &lottery.organiser)?;
    let kept = ctx.map_message(UNCERTIFIED_NAMESPACE, name.as_bytes())?;
    Ok(kept.unwrap_or_default())
}

/// Writes the lists of the lottery's organiser, as their next revision.
fn put(
    ctx: &mut Ctx<'_, '_>,
    lottery: &v1::LotteryState,
    mut lists: v1::UncertifiedDraws,
) -> Result<(), StateError> {
    let name = super::name_of(ctx, &lottery.organiser)?;
    lists.revision += 1;
    ctx.map_put(
        UNCERTIFIED_NAMESPACE,
        name.as_bytes(),
        canonical::encode(&lists),
    );
    Ok(())
}

/// Appends a lottery, which displaces the first if there are more than `most` then.
fn push(
    draws: &mut Vec<v1::UncertifiedDraw>,
    (id, lottery): (&Hash, &v1::LotteryState),
    most: usize,
) -> Result<(), StateError> {
    draws.push(v1::UncertifiedDraw {
        lottery_id: id.to_bytes(),
        title: super::rules_of(lottery)?.title.clone(),
        drawn: is_drawn(lottery),
    });
    if draws.len() > most {
        draws.remove(0);
    }
    Ok(())
}
