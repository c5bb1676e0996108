//! Piggybacks the commit index on the next append, unless a follower is waiting for it.
//!
//! After each commit, openraft sends every follower an append without entries, a *commit notice*.
//! That doubles the messages of a block. A follower needs the notice at once only to cosign a
//! checkpoint, or to answer a client whose entry it forwarded. Every later request has the same or
//! a higher commit index, so it supersedes a delayed notice.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use futures::{Stream, StreamExt as _, stream};
use tokio::time::{Instant, timeout_at};

/// The longest delay of a notice. An idle leader proposes a checkpoint within this time.
const MAX_DELAY: Duration = Duration::from_millis(25);

/// Shared by the sequencer and the connections to followers.
#[derive(Debug, Clone, Default)]
pub(crate) struct CommitNotices {
    may_wait: Arc<AtomicBool>,
}

impl CommitNotices {
    /// Notes a proposal, behind `in_flight` others that are not applied yet.
    pub(crate) fn proposed(&self, followers_wait: bool, in_flight: usize) {
        if followers_wait || in_flight == 0 {
            self.may_wait.store(!followers_wait, Ordering::Relaxed);
        }
    }

    /// The requests for one follower, without the notices that a later request supersedes.
    pub(crate) fn delay<T>(
        self,
        requests: impl Stream<Item = T> + Unpin,
        is_notice: fn(&T) -> bool,
    ) -> impl Stream<Item = T> {
        // The first request finds out where the follower's log ends, so it never waits.
        let start = (requests.fuse(), self, true);
        stream::unfold(start, move |(mut requests, notices, is_first)| async move {
            let mut request = requests.next().await?;
            let until = Instant::now() + MAX_DELAY;
            while !is_first && is_notice(&request) && notices.may_wait.load(Ordering::Relaxed) {
                match timeout_at(until, requests.next()).await {
                    Ok(Some(later)) => request = later,
                    Ok(None) | Err(_) => break,
                }
            }
            Some((request, (requests, notices, false)))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Requests come at these milliseconds; those in lower case are notices. Returns what is sent, and when.
    async fn sent(notices: &CommitNotices, requests: &[(u64, char)]) -> Vec<(u128, char)> {
        let began = Instant::now();
        let requests = stream::iter(requests).then(|(ms, request)| async move {
            tokio::time::sleep_until(began + Duration::from_millis(*ms)).await;
            *request
        });
        let sent = notices
            .clone()
            .delay(Box::pin(requests), |request| request.is_lowercase());
        sent.map(|request| (began.elapsed().as_millis(), request))
            .collect()
            .await
    }

    #[tokio::test(start_paused = true)]
    async fn a_notice_is_overtaken_or_sent_late_unless_a_follower_waits() {
        let requests = [
            (0, 'a'),
            (1, 'B'),
            (2, 'b'),
            (5, 'C'),
            (6, 'c'),
            (100, 'D'),
            (101, 'd'),
        ];
        let notices = CommitNotices::default();
        notices.proposed(false, 0);
        let expected = [
            (0, 'a'),
            (1, 'B'),
            (5, 'C'),
            (31, 'c'),
            (100, 'D'),
            (101, 'd'),
        ];
        assert_eq!(sent(&notices, &requests).await, expected);

        notices.proposed(true, 0);
        // The checkpoint before it is still in flight.
        notices.proposed(false, 1);
        let at_once = requests.map(|(ms, request)| (u128::from(ms), request));
        assert_eq!(sent(&notices, &requests).await, at_once);
    }
}
