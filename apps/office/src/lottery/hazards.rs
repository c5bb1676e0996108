//! Finds rules that the ledger accepts, but that can cost applicants a right or a prize.
//!
//! Rules cannot be changed after the opening, so the organiser has to state the intent of each hazard.

use std::collections::BTreeMap;

use cairn_client::cause::Intent;
use cairn_client::failure::Failure;
use cairn_client::language::Bilingual;
use cairn_ledger::apps::health_codes::code::DAY_MS;
use cairn_ledger::edition::{LOTTERY_CONTACTS, UNIT_LISTS};
use cairn_proto::v1;

use crate::lottery::likeness::likeness;
use crate::lottery::told;

/// A part of the rules that can harm applicants.
#[derive(Debug)]
pub struct Hazard {
    /// The intent with which the organiser accepts the hazard.
    pub intent: Intent,
    /// What can happen to applicants.
    pub effect: Bilingual,
}

impl Hazard {
    pub(super) fn refusal(self) -> Failure {
        let refusal = Failure::needs(self.intent, self.effect.en);
        refusal.in_chinese(self.effect.zh)
    }
}

/// The hazards of these rules on a ledger with this edition. A test draw has none, because it gives nobody a prize.
pub fn find(rules: &v1::LotteryOpen, edition: u32) -> Vec<Hazard> {
    if rules.test_draw {
        return Vec::new();
    }
    let checks = [
        (Intent::ShortPeriods, short_periods(rules)),
        (Intent::WithoutUnits, without_units(rules, edition)),
        (Intent::SimilarUnits, similar_units(&rules.units)),
        (Intent::FewerUnits, fewer_units(rules)),
        (Intent::WithoutContact, without_contact(rules, edition)),
    ];
    let found = checks.into_iter();
    found
        .filter_map(|(intent, effect)| effect.map(|effect| Hazard { intent, effect }))
        .collect()
}

/// A period of 0 is not short: the rules then state that there is no such period.
fn short_periods(rules: &v1::LotteryOpen) -> Option<Bilingual> {
    let periods = [
        (rules.notice_ms, "公示期", "the notice period"),
        (
            rules.objection_window_ms,
            "异议期和申辩期",
            "the period for objections and hearings",
        ),
        (
            rules.redemption_window_ms,
            "领取期限",
            "the period for redemption",
        ),
    ];
    let short = periods
        .into_iter()
        .filter(|(ms, ..)| (1..DAY_MS).contains(ms));
    let short = short.map(|(ms, zh, en)| {
        let length = told::period(ms);
        Bilingual::new(
            format!("{zh}只有 {}", length.zh),
            format!("{en} is only {}", length.en),
        )
    });
    let Bilingual { zh, en } = told::joined(short, "；", "; ");
    (!en.is_empty()).then(|| {
        Bilingual::new(
            format!("{zh}。不足一天，申请人很难及时得知并作出反应。请延长期限，或改为测试摇号。"),
            format!("{en}. In a real draw, applicants can easily miss a period of less than a day"),
        )
    })
}

fn without_units(rules: &v1::LotteryOpen, edition: u32) -> Option<Bilingual> {
    (UNIT_LISTS.is_in(edition) && rules.order_of_choice && rules.units.is_empty()).then(|| {
        Bilingual::new(
            "规则中没有房源清单：账本会接受不存在的房号，也会把同一套房源的两种写法当作两套。请在开设前加上房源清单。",
            "the rules have no list of units (units_file), so the ledger would accept a flat that does not \
             exist, or one flat under two names",
        )
    })
}

fn without_contact(rules: &v1::LotteryOpen, edition: u32) -> Option<Bilingual> {
    let is_missing = LOTTERY_CONTACTS.is_in(edition) && rules.contact.is_empty();
    (is_missing && rules.redemption_window_ms > 0).then(|| {
        Bilingual::new(
            "规则中没有咨询方式：结果、凭证和短信都不会告诉中签者到哪里领取。请在咨询方式里写明领取地点。",
            "the rules have no contact, so no result, secret receipt or text message tells winners where to redeem \
             their prizes. List the counters in the contact",
        )
    })
}

/// Reports only the first pair of names.
fn similar_units(units: &[String]) -> Option<Bilingual> {
    let mut seen: BTreeMap<String, &String> = BTreeMap::new();
    let mut pairs = Vec::new();
    for unit in units {
        if let Some(earlier) = seen.insert(likeness(unit), unit) {
            pairs.push((earlier, unit));
        }
    }
    let (one, other) = pairs.first()?;
    let count = pairs.len();
    Some(Bilingual::new(
        format!(
            "房源清单上的“{one}”和“{other}”可能是同一套房源，账本却会把它们当作两套（这样的情况共 {count} 处）。请在开设前核对清单。"
        ),
        format!(
            "\"{one}\" and \"{other}\" in the list of units may be one flat, but the ledger would give them \
             to two winners (such pairs: {count})"
        ),
    ))
}

fn fewer_units(rules: &v1::LotteryOpen) -> Option<Bilingual> {
    let units = rules.units.len() as u64;
    let prizes: u64 = rules.tiers.iter().map(|tier| u64::from(tier.quota)).sum();
    (units > 0 && units < prizes).then(|| {
        Bilingual::new(
            format!(
                "房源清单上只有 {units} 套房源，名额却有 {prizes} 个：排在后面的中签人可能无房可选。请在开设前核对清单和名额。"
            ),
            format!(
                "the list has fewer units ({units}) than there are prizes ({prizes}), so the last winners \
                 may get no unit"
            ),
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_period_of_less_than_a_day_is_short_and_none_at_all_is_not() {
        let with = |notice_ms, objection_window_ms, redemption_window_ms| {
            let rules = v1::LotteryOpen {
                notice_ms,
                objection_window_ms,
                redemption_window_ms,
                ..Default::default()
            };
            short_periods(&rules).map(|effect| effect.en)
        };
        assert_eq!(with(0, DAY_MS, 0), None);
        let effect = with(DAY_MS - 1_000, 1, 3_600_000).unwrap_or_default();
        for part in [
            "period is only 86,399 seconds",
            "hearings is only 1 millisecond;",
            "is only 1 hour.",
        ] {
            assert!(effect.contains(part), "{effect}");
        }
    }

    #[test]
    fn a_list_needs_a_unit_for_each_prize() {
        let tier = v1::Tier {
            quota: 1,
            ..Default::default()
        };
        for (units, is_hazard) in [(0, false), (1, true), (2, false), (3, false)] {
            let rules = v1::LotteryOpen {
                tiers: vec![tier.clone(), tier.clone()],
                units: (0..units).map(|n| format!("1-10{n}")).collect(),
                ..Default::default()
            };
            assert_eq!(fewer_units(&rules).is_some(), is_hazard, "{units}");
        }
    }
}
