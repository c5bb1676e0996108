//! The wall clock.

/// The time by this machine's clock, seconds since 1970.
pub fn now_s() -> anyhow::Result<u64> {
    let since = std::time::SystemTime::now().duration_since(std::time::UNIX_EPOCH)?;
    Ok(since.as_secs())
}
