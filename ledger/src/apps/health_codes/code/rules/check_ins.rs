//! Rules of check-ins: stations record that they saw the holders, and a region's rule counts the
//! days.
//!
//! A code counts once per day, from the day on which its status was set. When the region's rule is
//! met, the code is released in the same block, without a decision by anybody. Codes that the rule
//! does not release, or that were already counted on that day, do not change. A release never makes a
//! code stricter than it would have been, now or later. It does not renew a code that has expired, but lets a
//! renewal follow.

use bytes::Bytes;
use cairn_proto::v1::{self, CodeStatus, RejectReason};

use super::regions::{only_eases, rule_of};
use super::{RuleError, codes_of, keys_of, no_approvals, require};
use crate::apps::health_codes::code::{
    NAMESPACE, check_in_day, effective_status, history, status_if_valid,
};
use crate::data::map;
use crate::data::state::{StateError, Writes};
use crate::edition::{CHECK_INS_AFTER_EXPIRY, Edition, RELEASES_KEEP_LAPSES};
use crate::encoding::canonical;
use crate::runtime::ctx::Ctx;
use crate::runtime::rule::AuthenticatedEntry;

/// The rule of `region`, if the entry is signed by one of its stations alone.
pub(super) fn station_rule(
    ctx: &Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    region: &str,
) -> Result<v1::RegionRule, RuleError> {
    no_approvals(entry)?;
    let rule = rule_of(ctx, region)?;
    require(rule.check_ins > 0, RejectReason::RegionRuleMissing)?;
    require(
        rule.stations.contains(&entry.author),
        RejectReason::CheckInWrongStation,
    )?;
    Ok(rule)
}

pub(super) fn record(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    given: v1::CheckIn,
) -> Result<(), RuleError> {
    let rule = station_rule(ctx, entry, &given.region)?;
    only_eases(ctx, &rule)?;
    let codes = codes_of(&given.codes)?;
    let waited = ctx.timestamp_ms.checked_sub(given.observed_at_ms);
    require(
        waited.is_some_and(|waited| waited <= rule.check_in_delay_ms),
        RejectReason::CheckInTime,
    )?;
    let keys = keys_of(codes);
    let found = ctx.map_get_many(&keys)?;
    let (mut counted, mut past) = (Vec::new(), Writes::new());
    let (mut is_stricter, mut locks_out) = (false, false);
    for ((code, key), value) in codes.iter().zip(keys).zip(found) {
        let value = value.ok_or(RejectReason::CodeUnknown)?;
        let state = decode(code, &value)?;
        require(state.region == given.region, RejectReason::CodeOtherRegion)?;
        let now = ctx.timestamp_ms;
        let sequence = state.sequence;
        let milder = keeps_lapse(&state, &rule).then_some((state.lapses_at_ms, state.on_lapse));
        locks_out |= is_locked_out(&state, &rule, now, ctx.edition);
        if let Some(mut after) = count(ctx, state, &rule, given.observed_at_ms) {
            // Stored without a blind: the previous state of a released code is no secret.
            let replaced = (after.sequence > sequence).then(|| v1::ReplacedState {
                state: value,
                ..Default::default()
            });
            if let Some(replaced) = &replaced {
                after.previous = history::link(replaced).to_bytes();
                past.push(history::record(&key, sequence, replaced));
                match milder {
                    Some(lapse) if RELEASES_KEEP_LAPSES.is_in(ctx.edition) => {
                        (after.lapses_at_ms, after.on_lapse) = lapse;
                    }
                    Some((at_ms, _)) => is_stricter |= at_ms > now && at_ms < after.valid_until_ms,
                    None => {}
                }
            }
            counted.push((key, canonical::encode(&after)));
        }
    }

    if locks_out {
        let why = "it does not count for a code that expired while it was restricted, so that code cannot be renewed";
        ctx.note_before(CHECK_INS_AFTER_EXPIRY, why);
    }
    if is_stricter {
        let why = "a code that it releases stays restricted beyond the lapse of its order";
        ctx.note_before(RELEASES_KEEP_LAPSES, why);
    }
    ctx.state.extend(past);
    ctx.map_put_many(counted);
    Ok(())
}

/// Whether the code's lapse leads to a milder status than a release by `rule`, which therefore has to keep it.
pub fn keeps_lapse(code: &v1::CodeState, rule: &v1::RegionRule) -> bool {
    code.lapses_at_ms != 0 && code.on_lapse < rule.release_to
}

/// The status from which a check-in at `now_ms` may release the code.
pub fn counted_status(code: &v1::CodeState, now_ms: u64, edition: Edition) -> Option<CodeStatus> {
    match CHECK_INS_AFTER_EXPIRY.is_in(edition) && now_ms >= code.valid_from_ms {
        true => Some(status_if_valid(code, now_ms)),
        false => effective_status(code, now_ms),
    }
}

/// Whether check-ins would release the code if it had not expired, but do not in this edition.
pub fn is_locked_out(
    code: &v1::CodeState,
    rule: &v1::RegionRule,
    now_ms: u64,
    edition: Edition,
) -> bool {
    !CHECK_INS_AFTER_EXPIRY.is_in(edition)
        && now_ms >= code.valid_until_ms
        && rule
            .release_from
            .contains(&status_if_valid(code, now_ms).into())
}

/// Decodes a value that this node wrote itself.
pub(super) fn decode(code: &[u8; 32], value: &Bytes) -> Result<v1::CodeState, StateError> {
    map::decode(value.clone(), NAMESPACE, code)
}

/// The new state of a code after a check-in, or `None` if the check-in does not count.
fn count(
    ctx: &Ctx<'_, '_>,
    before: v1::CodeState,
    rule: &v1::RegionRule,
    observed_at_ms: u64,
) -> Option<v1::CodeState> {
    let (now_ms, leaf_index) = (ctx.timestamp_ms, ctx.leaf_index);
    let shown = counted_status(&before, now_ms, ctx.edition)?;
    if !rule.release_from.contains(&(shown as i32)) || observed_at_ms < before.valid_from_ms {
        return None;
    }
    let day = check_in_day(rule, observed_at_ms);
    let last = before.last_check_in_day;
    if before.check_ins > 0 && day <= last {
        return None;
    }
    let missed = rule.consecutive && day != last.saturating_add(1);
    let check_ins = if missed { 1 } else { before.check_ins + 1 };
    if check_ins < rule.check_ins {
        return Some(v1::CodeState {
            check_ins,
            last_check_in_day: day,
            ..before
        });
    }
    Some(v1::CodeState {
        status: rule.release_to,
        sequence: before.sequence + 1,
        valid_from_ms: now_ms,
        lapses_at_ms: 0,
        on_lapse: 0,
        check_ins: 0,
        last_check_in_day: 0,
        released_at_leaf: leaf_index,
        ..before
    })
}
