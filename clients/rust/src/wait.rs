//! Waits for a time by this machine's clock, for a recent response, and for the certificate of what is recorded.

use std::time::Duration;

use crate::cause_key::{NOT_CERTIFIED, OLD_ANSWER};
use crate::failure::Failure;
use crate::nodes::Backoff;
use crate::progress::Progress;
use crate::session::Session;
use crate::system;

/// Added to times that the ledger decides about, so that the leader's clock has also passed them.
pub const CLOCK_MARGIN_MS: u64 = 50;

/// Waits until `at_ms`. `what` names the seconds that the progress counts.
pub async fn until(at_ms: u64, what: &'static str, progress: &dyn Progress) {
    let left = || Duration::from_millis(at_ms.saturating_sub(system::now_ms()));
    let total = left().as_secs() + 1;
    if left().is_zero() {
        return;
    }
    progress.begin(what);
    while !left().is_zero() {
        tokio::time::sleep(left().min(Duration::from_secs(1))).await;
        progress.at(total - left().as_secs().min(total), total);
    }
}

/// Repeats `read` while its response is stale, until the session's timeout.
///
/// This is for the first read after [`until`]. Nobody may be there to start the step again, so it waits for a
/// certificate as long as it would wait for a node.
pub async fn recent<T, F>(session: &Session, read: impl Fn() -> F) -> Result<T, Failure>
where
    F: Future<Output = Result<T, Failure>>,
{
    let mut backoff = Backoff::new(session.timeout());
    loop {
        match read().await {
            Err(failure) if failure.cause_key() == OLD_ANSWER && backoff.pause().await => {}
            result => return result,
        }
    }
}

/// Reads the certified state until it shows `what`, which is recorded. A node may be slightly behind.
pub async fn certified<T, F>(
    session: &Session,
    what: &str,
    read: impl Fn() -> F,
) -> Result<T, Failure>
where
    F: Future<Output = Result<Option<T>, Failure>>,
{
    let mut backoff = Backoff::new(session.timeout());
    loop {
        if let Some(found) = read().await? {
            return Ok(found);
        }
        if !backoff.pause().await {
            return Err(Failure::not_found(format!(
                "{what} is recorded, but was not certified before the timeout"
            ))
            .with_key(NOT_CERTIFIED)
            .in_chinese("已经记入账本，但成员机构还没有认证。请稍后再看。"));
        }
    }
}
