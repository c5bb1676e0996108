//! Rule of redemption: a winner redeems a prize once, within the redemption period, with the
//! holder's signature.
//!
//! The row is proven against the frozen roster, because the bodies of chunks may be withheld. Only
//! rows that hold a prize can redeem one. Signatures for another shop, lottery or time are invalid.
//! The shop must hand out the goods only after this entry is committed.

use cairn_proto::v1::{self, LotteryStage, PlaceStatus, RejectReason, Role};

use super::{
    Rejection, RuleError, author, has_role, lottery_of, no_approvals, places, require,
    require_attempt, require_stage, rules_of,
};
use crate::apps::lottery::places::redeemable_until;
use crate::apps::lottery::{holder, recompute, rounds};
use crate::data::log::{self, TreeHash};
use crate::hash::Hash;
use crate::runtime::ctx::Ctx;
use crate::runtime::rule::AuthenticatedEntry;

/// How long a holder's signature is valid: long enough to be scanned and certified during a change
/// of leader, but short enough that a photograph of the code is soon worthless.
pub const SIGNATURE_LIFETIME_MS: u64 = 60_000;
/// The tolerance for holders' clocks that are ahead of ledger time, which may itself be behind.
/// Such a code is valid longer by that difference.
pub const SIGNATURE_AHEAD_MS: u64 = 15_000;

/// Whether a redemption code can be used at a given time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Freshness {
    /// It was signed recently enough.
    Fresh,
    /// It was signed this many milliseconds ago: too long.
    Expired(u64),
    /// It was signed this many milliseconds in the future: one of the clocks is wrong.
    Ahead(u64),
}

/// Whether a code signed at `signed_at_ms` can be used at `now_ms`.
pub fn freshness(signed_at_ms: u64, now_ms: u64) -> Freshness {
    let ahead = signed_at_ms.saturating_sub(now_ms);
    let age = now_ms.saturating_sub(signed_at_ms);
    match (ahead > SIGNATURE_AHEAD_MS, age > SIGNATURE_LIFETIME_MS) {
        (true, _) => Freshness::Ahead(ahead),
        (_, true) => Freshness::Expired(age),
        _ => Freshness::Fresh,
    }
}

pub(super) fn redeem(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::Redemption,
) -> Result<(), RuleError> {
    let (id, lottery) = lottery_of(ctx, &given.lottery_id)?;
    require(
        has_role(&author(ctx, entry)?, Role::PointOfSale),
        RejectReason::RoleNotAllowed,
    )?;
    no_approvals(entry)?;
    require_stage(&lottery, LotteryStage::Certified)?;
    require_attempt(&lottery, given.attempt)?;
    check_row(&given, &lottery)?;
    let place = held_place(ctx, &id, &lottery, &given)?;
    let until = redeemable_until(&lottery, &place);
    require(
        until.is_some_and(|until| ctx.timestamp_ms <= until),
        RejectReason::RedemptionWindow,
    )?;
    let presented = holder::Presented {
        chain_id: &ctx.chain.id,
        lottery_id: &id,
        attempt: given.attempt,
        serial: given.serial,
        shop: &entry.author,
        signed_at_ms: given.signed_at_ms,
    };
    require(
        presented.is_signed_by(&given.holder_key, &given.holder_signature),
        RejectReason::RedemptionHolderInvalid,
    )?;
    require(
        freshness(given.signed_at_ms, ctx.timestamp_ms) == Freshness::Fresh,
        RejectReason::RedemptionCodeExpired,
    )?;

    let mut redeemed = places::new_state(ctx, PlaceStatus::Redeemed);
    redeemed.shop = entry.author.clone();
    places::put(ctx, &id, lottery.attempt, given.serial, &redeemed);
    Ok(())
}

fn out_of_range(what: &str) -> Rejection {
    let wanted = format_args!("{what}: as the roster and its proof have it");
    Rejection::new(RejectReason::FieldOutOfRange, wanted)
}

/// Checks that the row, with this holder key, is in the frozen roster.
fn check_row(given: &v1::Redemption, lottery: &v1::LotteryState) -> Result<(), RuleError> {
    let row = holder::row_of(given);
    let row = row.ok_or_else(|| out_of_range("identity_hash, holder_key, tag, tier, weight"))?;
    let path = log::read_path(&given.path).map_err(|_| out_of_range("path"))?;
    let root = recompute::root_of(lottery)?;
    TreeHash::Blake3
        .verify_inclusion(&row.leaf_hash(), given.serial, lottery.rows, &path, &root)
        .map_err(|_| RejectReason::RedemptionWrongRow)?;
    Ok(())
}

/// The state of the row's prize, which must be neither redeemed nor lost.
fn held_place(
    ctx: &Ctx<'_, '_>,
    id: &Hash,
    lottery: &v1::LotteryState,
    given: &v1::Redemption,
) -> Result<v1::PlaceState, RuleError> {
    let place = places::place(ctx, id, lottery.attempt, given.serial)?;
    match place.status() {
        PlaceStatus::Redeemed => return Err(RejectReason::RedemptionTwice.into()),
        PlaceStatus::Struck | PlaceStatus::Vacated | PlaceStatus::Renounced => {
            return Err(RejectReason::RedemptionNotAWinner.into());
        }
        PlaceStatus::Promoted => {}
        PlaceStatus::Unspecified => {
            let entered = rounds::tiers_from(rules_of(lottery)?, given.tier);
            let entered: Vec<u32> = entered.collect();
            let rank = places::last_rank(ctx, id, lottery, given.serial, &entered)?;
            require(
                rank.is_some_and(|(result, rank)| rank < result.winners),
                RejectReason::RedemptionNotAWinner,
            )?;
        }
    }
    Ok(place)
}
