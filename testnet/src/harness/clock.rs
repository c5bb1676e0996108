//! The wall clock. If this process has a [`ShiftedClock`], as in tests, waiting moves that clock.

use std::time::{Duration, SystemTime, UNIX_EPOCH};

use anyhow::ensure;
use chrono::{DateTime, SecondsFormat};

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
    let time = DateTime::UNIX_EPOCH + Duration::from_secs(seconds);
    time.to_rfc3339_opts(SecondsFormat::Secs, true)
}
