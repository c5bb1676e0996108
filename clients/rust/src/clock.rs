//! Checks this machine's clock, before something is signed or handed out.
//!
//! With a node, the reference is the ledger's time. Without one, it is the newest time that a file on this
//! machine knows, such as a journal or a proof. Either shows only that a clock is behind.
//!
//! An entry that ends before the present ledger time would be rejected as expired, which does not
//! tell people that their clock is wrong.

use cairn_ledger::encoding::duration;
use cairn_ledger::entry::again::lifetime_ms;

use crate::failure::Failure;
use crate::session::Session;
use crate::system;

/// A clock that is behind by less than this was corrected, or differs as clocks do.
const TOLERANCE_MS: u64 = 300_000;

/// This machine's time. Fails if it is more than five minutes before `known_ms`, a time that has passed
/// according to `source`, such as "the journal".
pub fn now_after(known_ms: u64, source: &str) -> Result<u64, Failure> {
    let now_ms = system::now_ms();
    let reference = format!("the newest time in {source}");
    let outcome = "nothing was signed or handed out";
    compare(now_ms, TOLERANCE_MS, known_ms, &reference, outcome).map(|()| now_ms)
}

/// Fails if an entry that is signed now would have ended already.
pub async fn check_now(session: &Session) -> Result<(), Failure> {
    check(session, system::now_ms() + lifetime_ms(&session.chain)).await
}

/// Fails if an entry that can be recorded until `not_after_ms` has ended already, by the clocks of
/// the members that certified the newest known checkpoint.
pub async fn check(session: &Session, not_after_ms: u64) -> Result<(), Failure> {
    let ledger_ms = session.ledger_time_ms().await;
    let now_ms = system::now_ms().min(not_after_ms);
    let outcome = "nothing was signed: it would have expired already";
    let slack_ms = not_after_ms - now_ms;
    compare(now_ms, slack_ms, ledger_ms, "the ledger's", outcome)
}

/// Fails if `now_ms` is `slack_ms` or more before `known_ms`.
fn compare(
    now_ms: u64,
    slack_ms: u64,
    known_ms: u64,
    reference: &str,
    outcome: &str,
) -> Result<(), Failure> {
    if now_ms.saturating_add(slack_ms) > known_ms {
        return Ok(());
    }
    let behind = duration::label(known_ms.saturating_sub(now_ms));
    let failure = Failure::failed(format!(
        "this machine's clock is {behind} behind {reference}, so {outcome}; set the clock, and try again"
    ));
    Err(failure
        .in_chinese("这台电脑的时间慢了，因此没有签名，也没有发放任何内容；请校准时间后重试。"))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn a_clock_may_be_a_little_behind_a_file() {
        let now_ms = system::now_ms();
        for known_ms in [0, now_ms, now_ms + TOLERANCE_MS / 2] {
            assert!(now_after(known_ms, "the proof").is_ok());
        }
        let failure = now_after(now_ms + 86_400_000, "the proof").unwrap_err();
        let text = failure.to_string();
        assert!(
            text.contains("behind the newest time in the proof"),
            "{text}"
        );
    }
}
