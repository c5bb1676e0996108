//! Days: when a date begins, and to which date a time belongs.
//!
//! A region's rule sets when its day begins. Where no region is meant, or its rule does not say it,
//! days are those of this machine, as its user expects. The caller tells which ([`Days::label`]).

use cairn_client::failure::Failure;
use cairn_client::json::duration::Moment;
use cairn_client::session::Session;
use cairn_client::system;
use cairn_ledger::apps::health_codes::code::DAY_MS;
use cairn_proto::v1;

use super::mandate::region_rule;

const MINUTE_MS: i64 = 60_000;
const DAY_MINUTES: i64 = 1_440;
/// The rule counts minutes from the day's beginning to midnight UTC. Up to this number, the region is
/// east of Greenwich, otherwise west: a day that begins 19 hours before midnight is one of UTC-5.
const EAST_MINUTES: i64 = 780;

/// Whose days are meant.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Days {
    /// Those of a region.
    Region {
        /// The region's name.
        name: String,
        /// How far its time is ahead of UTC.
        offset_ms: i64,
    },
    /// Those of this machine's time zone.
    Machine,
}

impl Days {
    /// The days of a region.
    pub async fn of_region(session: &Session, region: &str) -> Result<Days, Failure> {
        let rule = region_rule(session, region).await?;
        Ok(rule.map_or(Days::Machine, |rule| Days::of_rule(&rule)))
    }

    /// The days that a region's rule sets.
    pub fn of_rule(rule: &v1::RegionRule) -> Days {
        if rule.check_ins == 0 {
            return Days::Machine;
        }
        let minutes = match i64::from(rule.day_offset_minutes) {
            east if east <= EAST_MINUTES => east,
            west => west - DAY_MINUTES,
        };
        Days::Region {
            name: rule.region.clone(),
            offset_ms: minutes * MINUTE_MS,
        }
    }

    fn offset_ms(&self, at_ms: u64) -> i64 {
        match self {
            Days::Region { offset_ms, .. } => *offset_ms,
            Days::Machine => system::utc_offset_ms(at_ms),
        }
    }

    /// The day of a time, counted from 1970.
    pub fn day_of(&self, time_ms: u64) -> u64 {
        time_ms.saturating_add_signed(self.offset_ms(time_ms)) / DAY_MS
    }

    /// When a day begins, in milliseconds since 1970.
    pub fn begin_ms(&self, day: u64) -> u64 {
        let midnight = day.saturating_mul(DAY_MS);
        let at = |offset_ms: i64| midnight.saturating_add_signed(-offset_ms);
        // The offset at midnight UTC may differ from the one at this midnight, by summer time.
        at(self.offset_ms(at(self.offset_ms(midnight))))
    }

    /// The time in milliseconds since 1970.
    pub fn resolve(&self, moment: Moment) -> u64 {
        match moment {
            Moment::Day(day) => self.begin_ms(day),
            Moment::Time(time_ms) => time_ms,
        }
    }

    /// Says whose days these are, with their offset at a time: `suzhou, UTC+08:00`.
    pub fn label(&self, at_ms: u64) -> String {
        let whose = match self {
            Days::Region { name, .. } => name,
            Days::Machine => "this machine",
        };
        let minutes = self.offset_ms(at_ms) / MINUTE_MS;
        let sign = if minutes < 0 { '-' } else { '+' };
        let (hours, minutes) = (minutes.abs() / 60, minutes.abs() % 60);
        format!("{whose}, UTC{sign}{hours:02}:{minutes:02}")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn days(day_offset_minutes: u32) -> Days {
        Days::of_rule(&v1::RegionRule {
            region: "here".to_owned(),
            check_ins: 1,
            day_offset_minutes,
            ..Default::default()
        })
    }

    #[test]
    fn a_day_begins_at_the_regions_midnight() {
        let hour = DAY_MS / 24;
        for (minutes, begins_ms, label) in [
            (480, 10 * DAY_MS - 8 * hour, "here, UTC+08:00"),
            (1_140, 10 * DAY_MS + 5 * hour, "here, UTC-05:00"),
            (0, 10 * DAY_MS, "here, UTC+00:00"),
        ] {
            let days = days(minutes);
            assert_eq!(days.begin_ms(10), begins_ms);
            assert_eq!(
                [begins_ms - 1, begins_ms].map(|at| days.day_of(at)),
                [9, 10]
            );
            assert_eq!(days.label(0), label);
            assert_eq!(days.resolve(Moment::Time(7)), 7);
        }
    }

    #[test]
    fn a_rule_without_check_ins_sets_no_days() {
        assert_eq!(Days::of_rule(&v1::RegionRule::default()), Days::Machine);
        let day = Days::Machine.day_of(1_700_000_000_000);
        assert_eq!(Days::Machine.day_of(Days::Machine.begin_ms(day)), day);
    }
}
