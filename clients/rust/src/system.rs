//! The system's clock, time zone and random numbers. `cairn_ledger` uses none of them.

use std::time::{SystemTime, UNIX_EPOCH};

use chrono::{DateTime, Local, TimeZone as _};

/// The current time in milliseconds since 1970. 0 if the clock is before 1970.
pub fn now_ms() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH);
    since.map_or(0, |since| {
        u64::try_from(since.as_millis()).unwrap_or(u64::MAX)
    })
}

/// How far this machine's time zone is ahead of UTC at a time, in milliseconds.
pub fn utc_offset_ms(at_ms: u64) -> i64 {
    let time = i64::try_from(at_ms).ok();
    let time = time.and_then(DateTime::from_timestamp_millis);
    let offset = time.map(|time| Local.offset_from_utc_datetime(&time.naive_utc()));
    offset.map_or(0, |offset| i64::from(offset.local_minus_utc()) * 1_000)
}

/// Random bytes for keys, salts, codes and nonces.
///
/// # Panics
///
/// If the system has no randomness, because no key would be safe.
pub fn random<const N: usize>() -> [u8; N] {
    let mut bytes = [0; N];
    getrandom::fill(&mut bytes).expect("the operating system gives randomness");
    bytes
}
