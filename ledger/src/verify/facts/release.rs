//! How far a health code is from its release by check-ins.

use cairn_proto::v1::{self, CodeStatus};

use super::code::CodeFacts;
use crate::apps::health_codes::code::check_in_day;
use crate::apps::health_codes::code::rules::counted_status;

/// The check-ins that release a code, at the time of its facts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReleaseFacts {
    /// Number of days with a check-in that the region's rule asks for.
    pub required: u32,
    /// Number of check-ins that the holder still needs; at least 1.
    pub remaining: u32,
    /// Whether a day without a check-in starts the count again.
    pub consecutive: bool,
    /// Whether a check-in of the present day has been counted, so that another one is not.
    pub counted_today: bool,
    /// The status after the release.
    pub to: CodeStatus,
}

impl ReleaseFacts {
    /// The release of a code under its region's rule; `None` if check-ins do not release it. An expired code is
    /// released only if its check-ins count in this edition of the rules.
    pub fn in_edition(
        code: &CodeFacts,
        rule: &v1::RegionRule,
        edition: u32,
    ) -> Option<ReleaseFacts> {
        let status = counted_status(&code.state, code.at_ms, edition.into())?;
        if rule.check_ins == 0 || !rule.release_from.contains(&status.into()) {
            return None;
        }
        let (today, last) = (check_in_day(rule, code.at_ms), code.state.last_check_in_day);
        // The state keeps a broken series until the next check-in.
        let is_broken = rule.consecutive && today > last.saturating_add(1);
        let counted = if is_broken { 0 } else { code.state.check_ins };
        Some(ReleaseFacts {
            required: rule.check_ins,
            // After a change to a milder rule, only the next check-in releases the code.
            remaining: rule.check_ins.saturating_sub(counted).max(1),
            consecutive: rule.consecutive,
            counted_today: counted > 0 && today <= last,
            to: rule.release_to(),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::apps::health_codes::code::DAY_MS;

    #[test]
    fn the_remaining_check_ins_follow_the_days_and_the_rule() {
        // Two check-ins, the last one on day 5. The order lapses on day 9.
        let state = v1::CodeState {
            status: CodeStatus::Yellow.into(),
            on_lapse: CodeStatus::Green.into(),
            lapses_at_ms: 9 * DAY_MS,
            valid_until_ms: 30 * DAY_MS,
            check_ins: 2,
            last_check_in_day: 5,
            ..Default::default()
        };
        for (check_ins, consecutive, day, expected) in [
            (3, true, 5, Some((1, true))),
            (3, true, 6, Some((1, false))),
            (3, true, 7, Some((3, false))),
            (3, false, 7, Some((1, false))),
            (2, true, 6, Some((1, false))),
            (0, true, 6, None),
            (3, true, 9, None),
        ] {
            let rule = v1::RegionRule {
                check_ins,
                consecutive,
                release_from: vec![CodeStatus::Yellow.into()],
                release_to: CodeStatus::Green.into(),
                ..Default::default()
            };
            let found = ReleaseFacts::in_edition(
                &CodeFacts::at(&state, day * DAY_MS),
                &rule,
                crate::chain::NEWEST_RULES,
            );
            let found = found.map(|release| (release.remaining, release.counted_today));
            assert_eq!(found, expected, "{check_ins}, {consecutive}, day {day}");
        }
    }
}
