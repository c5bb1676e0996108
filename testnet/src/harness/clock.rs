//! The wall clock. If this process has a [`ShiftedClock`], as in tests, waiting moves that clock.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::ensure;

use super::members::Members;
use super::shifted_clock::ShiftedClock;

/// The length of periods that cost no real time. No step takes so long on a busy machine.
const LONG_PERIOD_MS: u64 = 120_000;

/// The time by this machine's clock, milliseconds since 1970.
pub fn now_ms() -> anyhow::Result<u64> {
    let since = SystemTime::now().duration_since(UNIX_EPOCH)?;
    Ok(since.as_millis().try_into()?)
}

/// The time by this machine's clock, seconds since 1970.
pub fn now_s() -> anyhow::Result<u64> {
    Ok(now_ms()? / 1_000)
}

/// The length for a period of a lottery: `short_ms` if it has to pass in real time.
pub fn period_ms(short_ms: u64) -> u64 {
    ShiftedClock::inherited().map_or(short_ms, |_| LONG_PERIOD_MS)
}

/// Returns once the time is `at_ms` or later, also for the `members`.
pub async fn advance_to(members: &Members, at_ms: u64) -> anyhow::Result<()> {
    let left_ms = at_ms.saturating_sub(now_ms()?);
    match ShiftedClock::inherited() {
        Some(clock) if left_ms > 0 => {
            members.wait_for_confirmed_periods().await?;
            clock.set(clock.ahead_s()? + i64::try_from(left_ms.div_ceil(1_000))?)?;
            ensure!(now_ms()? >= at_ms, "the clock's library is not preloaded");
            members.wait_for_time(at_ms).await
        }
        _ => {
            tokio::time::sleep(Duration::from_millis(left_ms)).await;
            Ok(())
        }
    }
}

/// Seconds since 1970 as a time in UTC, as `cairn` reads it.
pub fn rfc3339(seconds: u64) -> String {
    // In eras of 400 years, with years that begin in March: then leap days are at their end.
    let days = seconds / 86_400 + 719_468;
    let (era, day) = (days / 146_097, days % 146_097);
    let year = (day - day / 1_460 + day / 36_524 - day / 146_096) / 365;
    let day = day - (365 * year + year / 4 - year / 100);
    let month = (5 * day + 2) / 153;
    let day = day - (153 * month + 2) / 5 + 1;
    let (year, month) = (era * 400 + year + (month + 2) / 12, (month + 2) % 12 + 1);
    let (hour, minute, second) = (seconds / 3_600 % 24, seconds / 60 % 60, seconds % 60);
    format!("{year}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}Z")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn times_are_right_around_leap_days_and_new_year() {
        assert_eq!(rfc3339(0), "1970-01-01T00:00:00Z");
        assert_eq!(rfc3339(1_709_251_199), "2024-02-29T23:59:59Z");
        assert_eq!(rfc3339(1_798_761_599), "2026-12-31T23:59:59Z");
        assert_eq!(rfc3339(4_107_542_400), "2100-03-01T00:00:00Z");
    }
}
