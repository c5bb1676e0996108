//! Formats and parses times: `14 days`, `2026-06-01T08:30:00Z`.

use chrono::{DateTime, FixedOffset};

const DAY_MS: u64 = 86_400_000;

/// Units with their milliseconds, longest first.
const UNITS: [(u64, &str); 5] = [
    (DAY_MS, "days"),
    (3_600_000, "hours"),
    (60_000, "minutes"),
    (1_000, "seconds"),
    (1, "ms"),
];

/// Formats a duration in the longest unit that gives a whole number above one.
pub fn show(ms: u64) -> String {
    let fits = |(unit, _): &&(u64, &str)| ms > *unit && ms.is_multiple_of(*unit);
    let (unit, name) = UNITS.iter().find(fits).unwrap_or(&UNITS[4]);
    format!("{} {name}", ms / unit)
}

/// Parses a duration in the format of [`show`].
pub fn parse(text: &str) -> Option<u64> {
    let (count, name) = text.trim().split_once(' ')?;
    let name = name.trim();
    let known = |(_, unit): &&(u64, &str)| *unit == name || unit.strip_suffix('s') == Some(name);
    let (unit, _) = UNITS.iter().find(known)?;
    count.parse::<u64>().ok()?.checked_mul(*unit)
}

/// A point in time, as people type it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Moment {
    /// The beginning of a day, counted from 1970. When a day begins depends on the place.
    Day(u64),
    /// A time, in milliseconds since 1970.
    Time(u64),
}

impl Moment {
    /// The time in milliseconds since 1970, with days of UTC.
    pub fn in_utc(self) -> u64 {
        match self {
            Moment::Day(day) => day * DAY_MS,
            Moment::Time(time_ms) => time_ms,
        }
    }
}

/// Parses a date, or a time with its offset from UTC.
pub fn parse_moment(text: &str) -> Result<Moment, String> {
    let text = text.trim();
    let time_ms = |text: &str| {
        let time: DateTime<FixedOffset> = text.parse().ok()?;
        u64::try_from(time.timestamp_millis()).ok()
    };
    let time = time_ms(text).map(Moment::Time);
    let day = || time_ms(&format!("{text}T00:00:00Z")).map(|ms| Moment::Day(ms / DAY_MS));
    time.or_else(day).ok_or_else(|| {
        "must be a date, 2026-06-01, or a time with its offset from UTC, \
         2026-06-01T08:30:00+08:00 or 2026-06-01T00:30:00Z"
            .to_owned()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn what_is_shown_is_read_again_and_nothing_is_rounded() {
        for (ms, text) in [
            (14 * 86_400_000, "14 days"),
            (86_400_000, "24 hours"),
            (90_000, "90 seconds"),
            (60_000, "60 seconds"),
            (14, "14 ms"),
            (1, "1 ms"),
        ] {
            assert_eq!(show(ms), text);
            assert_eq!(parse(text), Some(ms));
        }
        assert_eq!(parse("1 day"), Some(86_400_000));
        for wrong in ["14", "days", "1 month", "-1 days", "99999999999999999 days"] {
            assert_eq!(parse(wrong), None, "{wrong}");
        }
    }

    #[test]
    fn days_and_times_are_read_and_others_explained() {
        assert_eq!(parse_moment("1970-01-02"), Ok(Moment::Day(1)));
        assert_eq!(parse_moment(" 1970-01-02 "), Ok(Moment::Day(1)));
        for (text, time_ms) in [
            ("1970-01-01T01:00:05Z", 3_605_000),
            ("1970-01-01T09:00:05+08:00", 3_605_000),
            ("1970-01-01T01:00:05.250Z", 3_605_250),
        ] {
            assert_eq!(parse_moment(text), Ok(Moment::Time(time_ms)), "{text}");
        }
        for wrong in [
            "",
            "2026",
            "2026-13-01",
            "2026-06-01T25:00:00Z",
            "2026-06-01T01:00:00",
            "1969-12-31",
            "1-1",
        ] {
            let result = parse_moment(wrong);
            assert!(
                result.is_err_and(|error| error.contains("2026-06-01")),
                "{wrong}"
            );
        }
    }
}
