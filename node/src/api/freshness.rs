//! Decides whether this node may answer a read of the current state, such as a value or a health code's status.
//!
//! A removed node never may, because it receives no further blocks. Other nodes refuse if their certificate is older
//! than the request allows, because many clients read a response without verifying it. Cairn's own clients allow any age,
//! and judge the certificate themselves.
//!
//! Checkpoints, entries, blocks and receipts do not become false with time, so their handlers do not call this module.

use std::time::Duration;

use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::governance::epochs::MembershipStatus;
use tonic::codegen::http::HeaderMap;
use tonic::{Code, Request, Status};

use super::errors::{Failure, invalid, reason};
use crate::backend::Backend;

/// The HTTP header, or the gRPC metadata, that replaces [`DEFAULT_MAX_AGE`].
pub const MAX_AGE_HEADER: &str = "cairn-max-age";
/// The same limit as in the client libraries. Members renew the certificate every 3 s.
const DEFAULT_MAX_AGE: Duration = Duration::from_secs(30);

/// The oldest certificate that a request accepts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct MaxAge(Duration);

impl MaxAge {
    /// Reads the limit of a request: a number of seconds, or `any`.
    fn from_headers(headers: &HeaderMap) -> Result<MaxAge, Status> {
        let Some(value) = headers.get(MAX_AGE_HEADER) else {
            return Ok(MaxAge(DEFAULT_MAX_AGE));
        };
        let limit = match value.to_str().unwrap_or_default() {
            "any" => Ok(Duration::MAX),
            seconds => seconds.parse().map(Duration::from_secs),
        };
        limit.map(MaxAge).map_err(|_| {
            invalid(
                MAX_AGE_HEADER,
                "must be a whole number of seconds, or \"any\"",
            )
        })
    }

    /// The comparison is two-sided, because a clock that is behind would hide a stale certificate.
    fn check(self, latest_as_of_ms: u64, now_ms: u64) -> Result<(), Status> {
        let age = Duration::from_millis(now_ms.abs_diff(latest_as_of_ms));
        if age <= self.0 {
            return Ok(());
        }
        let message = format!(
            "this node's newest certificate is {} s old, so the current state is unknown: the node is behind, the \
             ledger has no quorum, or the node's clock is wrong; use another node, or accept an older state with \
             the header \"{MAX_AGE_HEADER}: SECONDS\" or \"{MAX_AGE_HEADER}: any\"",
            age.as_secs()
        );
        let failure = Failure::new(Code::Unavailable, reason::OLD_ANSWER, message);
        Err(failure.retry_in(Duration::from_secs(1)).into())
    }
}

/// Returns an error unless the state under `checkpoint` counts as the current one for this request.
pub fn check_current<T>(
    backend: &Backend,
    checkpoint: &CertifiedCheckpoint,
    request: &Request<T>,
) -> Result<(), Status> {
    if let Some(MembershipStatus::Removed { height }) =
        backend.core().map(|core| core.membership_status())
    {
        let message = format!(
            "the members removed this node in block {height}, so it does not know the current state; use another node"
        );
        return Err(Failure::new(Code::Unavailable, reason::NODE_REMOVED, message).into());
    }
    let max_age = MaxAge::from_headers(request.metadata().as_ref())?;
    max_age.check(checkpoint.latest_as_of_ms(), backend.now_ms())
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    const NOW_MS: u64 = 1_800_000_000_000;

    fn max_age(header: Option<&str>) -> Result<MaxAge, Status> {
        let mut headers = HeaderMap::new();
        if let Some(value) = header {
            headers.insert("cairn-max-age", value.parse().unwrap());
        }
        MaxAge::from_headers(&headers)
    }

    #[test]
    fn the_limit_is_30_seconds_in_both_directions_unless_the_header_sets_another() {
        for (header, latest_as_of_ms, is_accepted) in [
            (None, NOW_MS - 30_000, true),
            (None, NOW_MS - 30_001, false),
            (None, NOW_MS + 30_001, false),
            (Some("60"), NOW_MS - 60_000, true),
            (Some("60"), NOW_MS - 60_001, false),
            (Some("5"), NOW_MS - 6_000, false),
            (Some("any"), 0, true),
        ] {
            let checked = max_age(header).unwrap().check(latest_as_of_ms, NOW_MS);
            assert_eq!(checked.is_ok(), is_accepted, "{header:?} {latest_as_of_ms}");
        }
    }

    #[test]
    fn a_malformed_header_is_an_invalid_request() {
        for value in ["", "-1", "1.5", "30s", "forever"] {
            let error = max_age(Some(value)).unwrap_err();
            assert_eq!(error.code(), Code::InvalidArgument, "{value}");
        }
    }
}
