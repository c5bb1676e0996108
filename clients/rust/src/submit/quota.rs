//! Fails at once if an author's quota is used up for longer than the caller waits.

use std::time::Duration;

use cairn_ledger::encoding::canonical;
use cairn_ledger::runtime::allowance::{HOUR_MS, MAX_RECORDED, MAX_REJECTED, NAMESPACE};
use cairn_ledger::runtime::signers::KEY_NAMESPACE;
use cairn_proto::v1::{self, RejectReason};
use tokio::time::timeout;
use tonic::Status;
use tonic_types::StatusExt as _;

use crate::failure::Failure;
use crate::session::Session;
use crate::submit::reject_reason;
use crate::system;
use crate::text::timestamp;

/// Timeout for the proof of which quota is used up. The failure is the same without it.
const USAGE_TIMEOUT: Duration = Duration::from_secs(3);

/// When the quota is reset, if this error says that it is used up for longer than `left`.
pub(super) fn spent_until_ms(status: &Status, left: Duration) -> Option<u64> {
    let reason = status.get_details_error_info()?.reason;
    if reason != reject_reason(RejectReason::AllowanceSpent) {
        return None;
    }
    let now_ms = system::now_ms();
    // A proxy can drop the delay.
    let delay = status
        .get_details_retry_info()
        .and_then(|info| info.retry_delay);
    let delay = delay.unwrap_or(Duration::from_millis(next_hour_ms(now_ms) - now_ms));
    let delay_ms = u64::from(u32::try_from(delay.as_millis()).unwrap_or(u32::MAX));
    // Quotas are reset at full hours. The rounding removes the difference between the clocks.
    (delay > left).then(|| (now_ms + delay_ms + HOUR_MS / 2) / HOUR_MS * HOUR_MS)
}

pub(super) fn next_hour_ms(now_ms: u64) -> u64 {
    (now_ms / HOUR_MS + 1) * HOUR_MS
}

impl Session {
    /// The refusal of an entry whose author has no quota before `until_ms`.
    pub(super) async fn quota_spent(&self, entry: &v1::SignedEntry, until_ms: u64) -> Failure {
        let usage = timeout(USAGE_TIMEOUT, Box::pin(self.quota_usage(entry))).await;
        let recorded = format!("{} GiB of entries", MAX_RECORDED >> 30);
        let rejected = format!("{} MiB of rejected entries", MAX_REJECTED >> 20);
        let quota = match usage.ok().flatten() {
            Some(usage) if usage.rejected >= MAX_REJECTED => rejected,
            Some(usage) if usage.recorded >= MAX_RECORDED => recorded,
            _ => format!("{recorded}, or of {rejected}"),
        };
        let reason = reject_reason(RejectReason::AllowanceSpent);
        let message = format!(
            "the author has used up its hourly quota of {quota}; submit again at {} or later ({reason})",
            timestamp(until_ms)
        );
        Failure::refused(reason, message)
    }

    async fn quota_usage(&self, entry: &v1::SignedEntry) -> Option<v1::AuthorHour> {
        let session = self.at_any_age();
        let envelope: v1::Envelope = canonical::decode(&entry.envelope).ok()?;
        let owner = session.map_message::<v1::AuthorKey>(KEY_NAMESPACE, &envelope.author);
        let author = owner.await.ok()??.author;
        session.map_message(NAMESPACE, &author).await.ok()?
    }
}
