//! Handles times that were set by wrong clocks, after the clocks were corrected.
//!
//! A cosignature with a time in the future is replaced by a newer one with the right time, and so
//! is a certificate with such a time. Otherwise the ledger would seem current until that time, even
//! if members are missing. A timestamp in the Raft log that is ahead of real time is accepted if
//! this node can tell that clocks were wrong when it was made. The time that members use is in
//! `members_clock`.

use cairn_ledger::checkpoint::CertifiedCheckpoint;
use cairn_proto::v1;
use prost::Message as _;

use super::observer::Observer;
use super::{Cosigner, others};
use crate::locked;
use crate::peers::message_checks::clocks::MAX_AHEAD_MS;

/// A timestamp counts only if more than one other member cosigned it, because one may lie.
const MORE_THAN_ONE: usize = 2;

/// Whether `at_ms` is further in the future than clocks may differ.
fn is_to_come(at_ms: u64, now_ms: u64) -> bool {
    at_ms > now_ms.saturating_add(MAX_AHEAD_MS)
}

/// Whether a member's cosignature of the time `new_ms` replaces its previous one of `known_ms`.
pub(super) fn replaces(new_ms: u64, known_ms: u64, now_ms: u64) -> bool {
    new_ms > known_ms || (is_to_come(known_ms, now_ms) && new_ms < known_ms)
}

/// Whether a member's newest cosignature, of the time `at_ms`, must be renewed.
pub(super) fn is_due(at_ms: u64, now_ms: u64, every_ms: u64) -> bool {
    is_to_come(at_ms, now_ms) || now_ms.saturating_sub(at_ms) >= every_ms
}

/// Orders certificates: by height, then by the time until which they show the latest block, then by
/// the number of cosignatures.
pub(super) fn freshness(certified: &CertifiedCheckpoint, now_ms: u64) -> (u64, u64, usize) {
    let latest_ms = certified.latest_as_of_ms();
    let latest_ms = match is_to_come(latest_ms, now_ms) {
        true => 0,
        false => latest_ms,
    };
    let count = certified.to_proto().cosignatures.len();
    (certified.header().height, latest_ms, count)
}

/// The timestamp of the newest block that `member` cosigned.
fn ledger_time(observer: &Observer, member: u64) -> u64 {
    let header = observer.of(member).map(|notice| notice.header.clone());
    let header = header.and_then(|header| v1::Header::decode(header).ok());
    header.map_or(0, |header| header.timestamp_ms)
}

impl Cosigner {
    /// The latest timestamp that an honest leader may have made. Ledger time has reached it,
    /// according to blocks that this member or more than one other cosigned; or clocks had reached
    /// it, namely this member's own at its last cosignature, or the members' time since this node's
    /// start (`shown_ms`).
    pub(crate) fn latest_stamp_ms(&self, shown_ms: u64) -> u64 {
        let epochs = self.epochs.borrow().clone();
        let inner = locked(&self.inner);
        let others = others(&epochs, self.me);
        let mut times: Vec<u64> = others.map(|id| ledger_time(&inner.observer, id)).collect();
        times.sort_unstable();
        let enough = MORE_THAN_ONE.max(times.len() / 2);
        let place = times.len().checked_sub(enough);
        let ledger_ms = place.map_or(0, |place| times[place]);
        let ledger_ms = ledger_ms.max(ledger_time(&inner.observer, self.me));
        let own = inner.observer.of(self.me);
        let own_ms = own.and_then(|notice| notice.cosignature.as_ref());
        let shown_ms = shown_ms.max(own_ms.map_or(0, |cosignature| cosignature.cosigned_at_ms));
        // Nothing is added to ledger time here: otherwise a leader could advance it without limit
        // in small steps.
        ledger_ms.max(shown_ms.saturating_add(MAX_AHEAD_MS))
    }
}
