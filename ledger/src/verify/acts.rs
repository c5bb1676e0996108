//! Verifies the acts of an authority in a proof file, and finds the period for which they are complete.

use cairn_proto::v1;

use super::kv::require;
use super::{VerifiedValue, VerifyError};
use crate::apps::health_codes::code::{ACTS_OF_NAMESPACE, acts};
use crate::encoding::canonical;

/// Consecutive acts of an authority.
#[derive(Debug, Clone, PartialEq)]
pub struct VerifiedActs<'a> {
    /// The number of acts in the authority's log.
    pub total: u64,
    /// The acts.
    pub range: &'a v1::ActRange,
    /// The start of the period of ledger time whose acts are all in the range.
    pub from_ms: u64,
    /// The end of that period (exclusive), which need not be after its start. `None`: it ends with the checkpoint.
    pub to_ms: Option<u64>,
}

/// Verifies that `range` is a part of the authority's log that `value` proves.
pub fn acts<'a>(
    value: &VerifiedValue,
    range: &'a v1::ActRange,
) -> Result<VerifiedActs<'a>, VerifyError> {
    require(
        value.namespace == ACTS_OF_NAMESPACE,
        "authority's log for its acts",
    )?;
    let log = value.value.as_ref().map(|log| canonical::decode(log));
    let log: v1::AuthorityLog = log
        .unwrap_or_else(|| Ok(acts::nothing()))
        .map_err(|_| VerifyError::Missing("readable value of the map"))?;
    require(
        log.size == 0 || !range.acts.is_empty(),
        "act of the authority",
    )?;
    // Other acts with the time of the first or the last one may be outside the range.
    let first = range.acts.first().filter(|_| range.first_index > 0);
    let from_ms = first.map_or(0, |first| first.timestamp_ms.saturating_add(1));
    let end = range.first_index.saturating_add(range.acts.len() as u64);
    let last = range.acts.last().filter(|_| end < log.size);
    let to_ms = last.map(|last| last.timestamp_ms);
    let as_of_ms = value.checkpoint.header().timestamp_ms;
    let end_ms = to_ms.unwrap_or(as_of_ms.saturating_add(1));
    acts::verify_window(&log, as_of_ms, from_ms, end_ms, range)?;
    Ok(VerifiedActs {
        total: log.size,
        range,
        from_ms,
        to_ms,
    })
}
