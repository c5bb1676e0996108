//! Decides whether a response is recent enough to say what holds now.
//!
//! A response is as old as its certificate. It is stale if the node is behind, or if the ledger has no quorum: what
//! the response says was true at its time, and what has happened since is unknown.

use std::cell::RefCell;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use cairn_ledger::encoding::duration;

use crate::cause::Cause;
use crate::failure::{Failure, FailureKind};
use crate::system;
use crate::text::timestamp;

/// The default of [`Settings::max_age`](crate::settings::Settings::max_age).
pub const MAX_AGE: Duration = Duration::from_secs(30);

/// Members renew the newest certificate every 3 s, also on an idle ledger.
pub(crate) const RENEWED_WITHIN_MS: u64 = 20_000;

/// Whether the members should have renewed, by `now_ms`, a certificate that was the latest one at `latest_as_of_ms`.
pub fn is_old(latest_as_of_ms: u64, now_ms: u64) -> bool {
    now_ms.saturating_sub(latest_as_of_ms) > RENEWED_WITHIN_MS
}

/// The time of a response's certificate, and this machine's time when the response arrived. A response does not
/// become stale while a long job works on it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Age {
    as_of_ms: u64,
    received_ms: u64,
}

impl Age {
    /// The age of a response that arrives now.
    pub fn now(as_of_ms: u64) -> Age {
        Age {
            as_of_ms,
            received_ms: system::now_ms(),
        }
    }

    /// The time as of which the response holds, if the members should have renewed its certificate since.
    pub fn old_since_ms(self) -> Option<u64> {
        is_old(self.as_of_ms, self.received_ms).then_some(self.as_of_ms)
    }

    /// Fails if the response is older than `max_age`. `None` accepts any age.
    ///
    /// A certificate from the future fails too, because a clock that is behind makes stale responses look recent.
    pub fn check(self, max_age: Option<Duration>) -> Result<(), Failure> {
        let distance_ms = self.received_ms.abs_diff(self.as_of_ms);
        if max_age.is_none_or(|max_age| Duration::from_millis(distance_ms) <= max_age) {
            return Ok(());
        }
        let time = timestamp(self.as_of_ms);
        let distance = duration::label(distance_ms);
        let message = if self.as_of_ms > self.received_ms {
            format!(
                "the current state is unknown: the newest certificate is dated {time}, which is {distance} ahead of \
                 this machine's clock. Set the clock"
            )
        } else {
            format!(
                "the current state is unknown: the newest certificate is from {time}, {distance} ago. The node is \
                 behind, the ledger has no quorum, or this machine's clock is ahead"
            )
        };
        Err(Failure::unknown(message).because(Cause::OldAnswer(self.as_of_ms)))
    }

    /// Like [`Age::check`], for a proof that was saved earlier.
    pub fn check_file(self, max_age: Duration) -> Result<(), Failure> {
        self.check(Some(max_age)).map_err(|_| {
            let limit = duration::label(max_age.as_secs().saturating_mul(1_000));
            let message = format!(
                "the proof is authentic, but it is {self}, and the limit for its age is {limit}"
            );
            Failure::failed(message).with_key(crate::cause_key::OLD_ANSWER)
        })
    }

    /// Turns a "not found" into "unknown" if this response is older than `max_age`: what was absent then may exist
    /// now. Other failures are returned unchanged.
    pub fn check_absence(self, failure: Failure, max_age: Option<Duration>) -> Failure {
        let is_absence = failure.kind() == FailureKind::NotFound && !failure.is_retryable();
        match self.check(max_age) {
            Err(stale) if is_absence => {
                stale.map(|message| format!("{message} (as of that certificate: {failure})"))
            }
            _ => failure,
        }
    }
}

impl std::fmt::Display for Age {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let distance = duration::label(self.received_ms.abs_diff(self.as_of_ms));
        let direction = if self.as_of_ms > self.received_ms {
            "ahead of this machine's clock"
        } else {
            "ago"
        };
        write!(
            f,
            "as of {} ({distance} {direction})",
            timestamp(self.as_of_ms)
        )
    }
}

tokio::task_local! {
    /// One for each session that the observed work has opened.
    static OBSERVED: RefCell<Vec<LastAnswer>>;
}

/// Does `work`, and also returns the age of its result, so that a front end that accepts stale responses cannot
/// forget to show their age.
///
/// The last response of each session counts that `work` opens in this task. Work with a session for each node is as
/// recent as the best of them.
pub async fn observe<T>(work: impl Future<Output = T>) -> (T, Option<Age>) {
    let observed = async {
        let result = work.await;
        let sessions = OBSERVED.with(RefCell::take);
        (result, sessions.iter().filter_map(LastAnswer::get).max())
    };
    OBSERVED.scope(RefCell::default(), observed).await
}

/// The age of a session's last response.
#[derive(Debug, Clone, Default)]
pub(crate) struct LastAnswer(Arc<Mutex<Option<Age>>>);

impl LastAnswer {
    /// A new one, of which [`observe`] knows if it runs this task.
    pub(crate) fn observed() -> LastAnswer {
        let last = LastAnswer::default();
        let _ = OBSERVED.try_with(|sessions| sessions.borrow_mut().push(last.clone()));
        last
    }

    pub(crate) fn set(&self, as_of_ms: u64) {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some(Age::now(as_of_ms));
    }

    pub(crate) fn get(&self) -> Option<Age> {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;
    use crate::cause_key::OLD_ANSWER;

    #[test]
    fn an_answer_is_old_when_members_should_have_confirmed_a_newer_one() {
        assert!(!is_old(1_000, 0), "by a clock that is behind");
        assert!(!is_old(1_000, 21_000));
        assert!(is_old(1_000, 21_001));
    }

    #[test]
    fn a_certificate_may_be_thirty_seconds_before_or_after_the_clock() {
        let check = |as_of_ms, max_age| {
            let received_ms = 100_000;
            Age {
                as_of_ms,
                received_ms,
            }
            .check(max_age)
        };
        for as_of_ms in [70_000, 100_000, 130_000] {
            check(as_of_ms, Some(MAX_AGE)).unwrap();
        }
        for as_of_ms in [0, 69_999, 130_001] {
            let failure = check(as_of_ms, Some(MAX_AGE)).unwrap_err();
            assert_eq!(failure.cause_key(), OLD_ANSWER);
            assert!(failure.is_retryable());
            assert!(failure.to_string().contains("clock"), "{failure}");
            check(as_of_ms, None).unwrap();
        }
    }

    #[tokio::test]
    async fn work_is_as_old_as_the_last_answer_of_its_best_session() {
        let now = system::now_ms();
        let age = async |sessions: &[&[u64]]| {
            let work = async {
                for answers in sessions {
                    let session = LastAnswer::observed();
                    answers.iter().for_each(|as_of_ms| session.set(*as_of_ms));
                }
            };
            observe(work).await.1.and_then(Age::old_since_ms)
        };
        assert_eq!(age(&[]).await, None);
        assert_eq!(age(&[&[now, 5]]).await, Some(5));
        assert_eq!(age(&[&[5, now + 600_000]]).await, None);
        assert_eq!(age(&[&[now + 600_000], &[5]]).await, None);
        assert_eq!(age(&[&[7], &[], &[5]]).await, Some(7));
    }
}
