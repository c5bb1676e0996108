//! Rule for a region's settings: how check-ins release codes, which stations record them, and who
//! decides appeals.

use cairn_proto::v1::{self, CodeStatus, RejectReason, Role};

use super::mandates::signed_by_granters;
use super::{RuleError, require_field, text_field};
use crate::apps::health_codes::code::REGION_RULE_NAMESPACE;
use crate::edition::CHECK_INS_ONLY_EASE;
use crate::encoding::canonical;
use crate::runtime::ctx::Ctx;
use crate::runtime::rejection::Decided;
use crate::runtime::rule::AuthenticatedEntry;

/// The most stations of a region. The settings are one value of the map, which every check-in
/// reads.
pub(crate) const MAX_STATIONS: usize = 4_096;
/// The most check-ins that a region may require: a year of days.
const MAX_CHECK_INS: u32 = 366;
const DAY_MINUTES: u32 = 1_440;

pub(super) fn set(
    ctx: &mut Ctx<'_, '_>,
    entry: &AuthenticatedEntry<'_>,
    rule: v1::RegionRule,
) -> Result<(), RuleError> {
    signed_by_granters(ctx, entry)?;
    check(&rule)?;
    only_eases(ctx, &rule)?;
    let region = rule.region.clone();
    let state = v1::RegionRuleState {
        rule: Some(rule),
        leaf_index: ctx.leaf_index,
    };
    let value = canonical::encode(&state);
    ctx.map_put(REGION_RULE_NAMESPACE, region.as_bytes(), value);
    Ok(())
}

fn check(rule: &v1::RegionRule) -> Decided {
    text_field("region", &rule.region)?;
    let by_others = rule.appeals_role() != Role::Authority;
    require_field(by_others, "appeals_role: another than authority")?;
    let silent = v1::RegionRule {
        region: rule.region.clone(),
        paper_validity_ms: rule.paper_validity_ms,
        appeals_role: rule.appeals_role,
        ..Default::default()
    };
    if *rule == silent {
        return Ok(());
    }
    require_field(
        (1..=MAX_CHECK_INS).contains(&rule.check_ins),
        format_args!("check_ins: 1 to {MAX_CHECK_INS}, or nothing of how check-ins release"),
    )?;
    require_field(
        rule.day_offset_minutes < DAY_MINUTES,
        format_args!("day_offset_minutes: below {DAY_MINUTES}"),
    )?;
    require_field(
        (1..=MAX_STATIONS).contains(&rule.stations.len())
            && rule.stations.iter().all(|station| station.len() == 32)
            && rule.stations.is_sorted_by(|a, b| a < b),
        format_args!("stations: 1 to {MAX_STATIONS} of 32 bytes each, ascending"),
    )?;
    let unspecified = CodeStatus::Unspecified as i32;
    require_field(
        !rule.release_from.is_empty()
            && rule.release_from.is_sorted_by(|a, b| a < b)
            && !rule.release_from.contains(&unspecified),
        "release_from: at least one, ascending",
    )?;
    require_field(
        !rule.release_from.contains(&rule.release_to) && rule.release_to != unspecified,
        "release_to: none of release_from",
    )
}

/// Checks that a release is no restriction: that would need an order, with a mandate and an approval. Check-ins ask
/// this too, because their rule may be of an earlier edition.
pub(super) fn only_eases(ctx: &mut Ctx<'_, '_>, rule: &v1::RegionRule) -> Result<(), RuleError> {
    let eases = rule.release_from.iter().all(|from| rule.release_to < *from);
    let decided = require_field(
        eases,
        "release_to of the region's rule: milder than each of release_from",
    );
    ctx.enforce_since(CHECK_INS_ONLY_EASE, decided.map_err(RuleError::from))
}

/// The settings of `region`.
pub(super) fn rule_of(ctx: &Ctx<'_, '_>, region: &str) -> Result<v1::RegionRule, RuleError> {
    let found = ctx.map_message(REGION_RULE_NAMESPACE, region.as_bytes())?;
    let rule = found.and_then(|state: v1::RegionRuleState| state.rule);
    Ok(rule.ok_or(RejectReason::RegionRuleMissing)?)
}
