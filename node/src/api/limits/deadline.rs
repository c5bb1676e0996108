//! The deadline of a call, from the client's header `grpc-timeout`.

use std::time::Duration;

use tonic::codegen::http::HeaderMap;

/// Slightly longer than the longest wait of a submission.
const MAX_CALL_TIME: Duration = Duration::from_secs(65);

/// How long the client waits, at most [`MAX_CALL_TIME`].
pub fn call_timeout(headers: &HeaderMap) -> Duration {
    let requested = headers.get("grpc-timeout").and_then(|v| v.to_str().ok());
    let requested = requested.and_then(grpc_timeout).unwrap_or(MAX_CALL_TIME);
    requested.min(MAX_CALL_TIME)
}

/// `grpc-timeout`: up to eight digits and a unit.
pub fn grpc_timeout(text: &str) -> Option<Duration> {
    let (digits, unit) = text.split_at_checked(text.len().checked_sub(1)?)?;
    if digits.is_empty() || digits.len() > 8 {
        return None;
    }
    let count: u64 = digits.parse().ok()?;
    Some(match unit {
        "H" => Duration::from_secs(count.checked_mul(3600)?),
        "M" => Duration::from_secs(count.checked_mul(60)?),
        "S" => Duration::from_secs(count),
        "m" => Duration::from_millis(count),
        "u" => Duration::from_micros(count),
        "n" => Duration::from_nanos(count),
        _ => return None,
    })
}
