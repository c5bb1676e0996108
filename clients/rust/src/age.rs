//! Tells whether an answer is old: from a node that is behind, or from a ledger that certifies nothing.
//!
//! What an old answer says was so at its time. What happened since is unknown.

use std::cell::RefCell;
use std::sync::{Arc, Mutex, PoisonError};

use crate::system;

/// Members renew the newest certificate every 3 s, also on an idle ledger.
const RENEWED_WITHIN_MS: u64 = 20_000;

/// Whether an answer that was the latest one at `latest_as_of_ms` is old at `now_ms`.
pub fn is_old(latest_as_of_ms: u64, now_ms: u64) -> bool {
    now_ms.saturating_sub(latest_as_of_ms) > RENEWED_WITHIN_MS
}

tokio::task_local! {
    /// One for each session that the observed work has opened.
    static OBSERVED: RefCell<Vec<LastAnswer>>;
}

/// Does `work`, and also returns the time as of which its result holds, if that is old. A front end that
/// runs its steps this way cannot forget an age.
///
/// The last answer of each session counts that `work` opens in this task. Work with a session for each
/// node is as recent as the best of them.
pub async fn observe<T>(work: impl Future<Output = T>) -> (T, Option<u64>) {
    let observed = async {
        let result = work.await;
        let sessions = OBSERVED.with(RefCell::take);
        let newest = sessions.iter().filter_map(LastAnswer::get).max();
        (result, newest.and_then(Age::old_since_ms))
    };
    OBSERVED.scope(RefCell::default(), observed).await
}

/// The age of an answer. The most recent one is the greatest.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Age {
    as_of_ms: u64,
    /// Decided when the answer came: it does not get old while a long job works on it.
    was_old: bool,
}

impl Age {
    fn old_since_ms(self) -> Option<u64> {
        self.was_old.then_some(self.as_of_ms)
    }
}

/// The age of a session's last answer.
#[derive(Debug, Clone, Default)]
pub(crate) struct LastAnswer(Arc<Mutex<Option<Age>>>);

impl LastAnswer {
    /// A new one, of which [`observe`] knows if it runs this task.
    pub fn observed() -> LastAnswer {
        let last = LastAnswer::default();
        let _ = OBSERVED.try_with(|sessions| sessions.borrow_mut().push(last.clone()));
        last
    }

    pub fn set(&self, as_of_ms: u64) {
        let was_old = is_old(as_of_ms, system::now_ms());
        *self.0.lock().unwrap_or_else(PoisonError::into_inner) = Some(Age { as_of_ms, was_old });
    }

    pub fn old_since_ms(&self) -> Option<u64> {
        self.get()?.old_since_ms()
    }

    fn get(&self) -> Option<Age> {
        *self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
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
            observe(work).await.1
        };
        assert_eq!(age(&[]).await, None);
        assert_eq!(age(&[&[now, 5]]).await, Some(5));
        assert_eq!(age(&[&[5, now + 600_000]]).await, None);
        assert_eq!(age(&[&[now + 600_000], &[5]]).await, None);
        assert_eq!(age(&[&[7], &[], &[5]]).await, Some(7));
    }
}
