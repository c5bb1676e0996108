//! Handles times that were set by wrong clocks, after the clocks were corrected.
//!
//! A cosignature with a time in the future is replaced by a newer one with the right time, and so
//! is a certificate with such a time. Otherwise the ledger would seem current until that time, even
//! if members are missing. The time that members use is in `peers::members_clock`.

use cairn_ledger::data::checkpoint::CertifiedCheckpoint;

use crate::peers::message_checks::clocks::MAX_AHEAD_MS;

/// Whether `at_ms` is further in the future than clocks may differ.
fn is_in_future(at_ms: u64, now_ms: u64) -> bool {
    at_ms > now_ms.saturating_add(MAX_AHEAD_MS)
}

/// Whether a member's cosignature of the time `new_ms` replaces its previous one of `known_ms`.
pub(super) fn replaces(new_ms: u64, known_ms: u64, now_ms: u64) -> bool {
    new_ms > known_ms || (is_in_future(known_ms, now_ms) && new_ms < known_ms)
}

/// Whether a member's newest cosignature, of the time `at_ms`, must be renewed.
pub(super) fn is_due(at_ms: u64, now_ms: u64, every_ms: u64) -> bool {
    is_in_future(at_ms, now_ms) || now_ms.saturating_sub(at_ms) >= every_ms
}

/// Orders certificates: by height, then by the time until which they show the latest block, then by
/// the number of cosignatures.
pub(super) fn freshness(certified: &CertifiedCheckpoint, now_ms: u64) -> (u64, u64, usize) {
    let latest_ms = certified.latest_as_of_ms();
    let latest_ms = match is_in_future(latest_ms, now_ms) {
        true => 0,
        false => latest_ms,
    };
    let count = certified.to_proto().cosignatures.len();
    (certified.header().height, latest_ms, count)
}
