//! Rules that keep a backdated block from shortening a period ([`crate::apps::lottery::periods`]).
//!
//! An entry that begins a period puts its block on a list, and a certificate in the chain takes it
//! off. Whatever needs the period to be over is rejected until then. So a postponement never opens a
//! period again whose end has had an effect.
//!
//! A postponement moves the close of contributions, and with it the beacon's round. A leader must not
//! be able to choose between two rounds after seeing the first. So the first one stays only if the
//! beginning is confirmed before the chain has a block later than the close. Members have to certify
//! such a block before the round is public, so by then the choice is made.

use cairn_proto::v1::{self, LotteryStage, RejectReason, SeedProfile};

use super::{RuleError, listed, require_with, rules_of, save};
use crate::apps::lottery::notice::notice_until;
use crate::apps::lottery::periods::{MAX_POSTPONEMENTS, TOLERANCE_MS, start};
use crate::apps::lottery::{UNCONFIRMED_NAMESPACE, beacon, recompute};
use crate::data::checkpoint::CertifiedCheckpoint;
use crate::data::state::StateError;
use crate::edition::CONFIRMED_PERIODS;
use crate::encoding::canonical;
use crate::hash::Hash;
use crate::runtime::ctx::Ctx;

/// The most blocks of one lottery on the list. The last one then stands for later ones, too.
const MAX_BLOCKS: usize = 8;

fn list(ctx: &Ctx<'_, '_>) -> Result<v1::UnconfirmedPeriods, StateError> {
    let kept = ctx.map_message(UNCONFIRMED_NAMESPACE, &[])?;
    Ok(kept.unwrap_or_default())
}

/// Writes the list of beginnings that wait for a certificate.
pub(crate) fn put_unconfirmed(ctx: &mut Ctx<'_, '_>, mut list: v1::UnconfirmedPeriods) {
    list.revision += 1;
    ctx.map_put(UNCONFIRMED_NAMESPACE, &[], canonical::encode(&list));
}

/// Notes that this block begins a period of `length_ms`.
pub(super) fn begin(
    ctx: &mut Ctx<'_, '_>,
    id: &Hash,
    lottery: &v1::LotteryState,
    length_ms: u64,
) -> Result<(), StateError> {
    if !CONFIRMED_PERIODS.applies_to(lottery) || length_ms == 0 {
        return Ok(());
    }
    let mut list = list(ctx)?;
    let is_own = |period: &v1::PeriodBegun| period.lottery_id == id.0[..];
    let is_full = list.periods.iter().filter(|period| is_own(period)).count() >= MAX_BLOCKS;
    match list.periods.iter_mut().rfind(|period| is_own(period)) {
        Some(last) if is_full || last.height == ctx.height => last.height = ctx.height,
        _ => list.periods.push(v1::PeriodBegun {
            lottery_id: id.to_bytes(),
            from_ms: ctx.timestamp_ms,
            height: ctx.height,
        }),
    }
    put_unconfirmed(ctx, list);
    Ok(())
}

/// Whether no certificate can postpone a period any more that began at `since_ms`.
pub(super) fn is_confirmed(
    ctx: &Ctx<'_, '_>,
    id: &Hash,
    since_ms: u64,
) -> Result<bool, StateError> {
    // A real block would carry the newest certificate, which a dry run does not have.
    if !CONFIRMED_PERIODS.is_in_new_lotteries(ctx.edition) || ctx.is_dry_run() {
        return Ok(true);
    }
    let can_postpone =
        |period: &v1::PeriodBegun| period.lottery_id == id.0[..] && period.from_ms <= since_ms;
    Ok(!list(ctx)?.periods.iter().any(can_postpone))
}

/// Checks that the beginning of a period is confirmed, if the rules have this period. `reason` is that
/// for an entry before its end.
pub(super) fn require_confirmed(
    ctx: &Ctx<'_, '_>,
    id: &Hash,
    (since_ms, length_ms): (u64, u64),
    reason: RejectReason,
) -> Result<(), RuleError> {
    Ok(require_with(
        length_ms == 0 || is_confirmed(ctx, id, since_ms)?,
        reason,
        "no certificate has confirmed yet when the period began: submit it again in a moment",
    )?)
}

/// Processes a certificate that the block after `parent` carries: it confirms the beginnings up to its
/// height, or postpones them.
pub(crate) fn confirm_periods(
    ctx: &mut Ctx<'_, '_>,
    parent: &v1::Header,
    certificate: &CertifiedCheckpoint,
) -> Result<(), StateError> {
    let certified = (certificate.header().height, certificate.certified_by_ms());
    confirm(ctx, (parent.timestamp_ms, parent.tree_size), certified)
}

fn confirm(
    ctx: &mut Ctx<'_, '_>,
    (parent_ms, tree_size): (u64, u64),
    (height, certified_by_ms): (u64, u64),
) -> Result<(), StateError> {
    if !CONFIRMED_PERIODS.is_in_new_lotteries(ctx.edition) {
        return Ok(());
    }
    let v1::UnconfirmedPeriods { revision, periods } = list(ctx)?;
    let (confirmed, periods): (Vec<_>, Vec<_>) = periods
        .into_iter()
        .partition(|period| period.height <= height);
    if confirmed.is_empty() {
        return Ok(());
    }
    put_unconfirmed(ctx, v1::UnconfirmedPeriods { revision, periods });
    for period in confirmed {
        let (id, lottery) = listed(ctx, &period.lottery_id)?;
        let is_past_close = lottery.stage() == LotteryStage::Contributing
            && rules_of(&lottery)?.seed_profile() == SeedProfile::Beacon
            && period.from_ms <= lottery.contributing_since_ms
            && parent_ms > lottery.contributions_close_ms;
        let until_ms = match is_past_close {
            true => certified_by_ms.max(parent_ms),
            false => certified_by_ms,
        };
        let is_late = is_past_close || until_ms > period.from_ms.saturating_add(TOLERANCE_MS);
        if is_late && lottery.postponements.len() < MAX_POSTPONEMENTS {
            let postponement = v1::Postponement {
                from_ms: period.from_ms,
                until_ms,
                tree_size,
            };
            postpone(ctx, &id, lottery, postponement)?;
        }
    }
    Ok(())
}

/// Records a postponement, and moves the close of contributions if it is concerned.
pub(crate) fn postpone(
    ctx: &mut Ctx<'_, '_>,
    id: &Hash,
    mut lottery: v1::LotteryState,
    postponement: v1::Postponement,
) -> Result<(), StateError> {
    lottery.postponements.push(postponement);
    if lottery.stage() == LotteryStage::Contributing {
        let since_ms = lottery.contributing_since_ms;
        set_close(ctx, &mut lottery, since_ms)?;
    }
    save(ctx, id, lottery)
}

/// Sets the close and the beacon's round for contributions that began in a block of `since_ms`.
pub(super) fn set_close(
    ctx: &Ctx<'_, '_>,
    lottery: &mut v1::LotteryState,
    since_ms: u64,
) -> Result<(), StateError> {
    let rules = rules_of(lottery)?;
    let begin = notice_until(lottery).unwrap_or(0);
    let begin = begin.max(start(lottery, since_ms));
    let close = begin.saturating_add(rules.contribution_window_ms);
    lottery.beacon_round = match rules.seed_profile() {
        SeedProfile::Closed => 0,
        SeedProfile::Beacon => {
            let chain = recompute::beacon_of(ctx.chain, rules)?;
            beacon::pinned_round(chain, close, rules.beacon_margin_ms)
        }
    };
    lottery.contributions_close_ms = close;
    Ok(())
}
