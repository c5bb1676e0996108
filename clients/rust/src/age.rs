//! Tells whether an answer is old: from a node that is behind, or from a ledger that certifies nothing.
//!
//! What an old answer says was so at its time. What happened since is unknown.

/// Members renew the newest certificate every 3 s, also on an idle ledger.
const RENEWED_WITHIN_MS: u64 = 20_000;

/// Whether an answer that was the latest one at `latest_as_of_ms` is old at `now_ms`.
pub fn is_old(latest_as_of_ms: u64, now_ms: u64) -> bool {
    now_ms.saturating_sub(latest_as_of_ms) > RENEWED_WITHIN_MS
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_answer_is_old_when_members_should_have_confirmed_a_newer_one() {
        assert!(!is_old(1_000, 0), "by a clock that is behind");
        assert!(!is_old(1_000, 21_000));
        assert!(is_old(1_000, 21_001));
    }
}
