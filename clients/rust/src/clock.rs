//! Compares this machine's clock with the ledger's, before something is signed.
//!
//! An entry that ends before the present ledger time would be rejected as expired, which does not
//! tell people that their clock is wrong.

use cairn_ledger::duration;
use cairn_ledger::entry::again::lifetime_ms;

use crate::failure::Failure;
use crate::session::Session;
use crate::system;

/// Fails if an entry that is signed now would have ended already.
pub async fn check_now(session: &Session) -> Result<(), Failure> {
    check(session, system::now_ms() + lifetime_ms(&session.chain)).await
}

/// Fails if an entry that can be recorded until `not_after_ms` has ended already, by the clocks of
/// the members that certified the newest known checkpoint.
pub async fn check(session: &Session, not_after_ms: u64) -> Result<(), Failure> {
    let ledger_ms = session.ledger_time_ms().await;
    if not_after_ms > ledger_ms {
        return Ok(());
    }
    let behind = duration::label(ledger_ms.saturating_sub(system::now_ms()));
    Err(Failure::Failed(format!(
        "this machine's clock is {behind} behind the ledger's, so nothing was signed: it would have \
         expired already; set the clock, and try again"
    )))
}
