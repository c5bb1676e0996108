//! One request to an output, whose outcome is recorded in the copy, also if the monitor is stopped meanwhile.

use std::sync::mpsc::{Receiver, channel};
use std::thread;
use std::time::Duration;

use cairn_client::failure::Failure;
use tokio::sync::oneshot;

use crate::copy::LedgerCopy;
use crate::copy::outbox::{self, Queue};
use crate::webhook::Rejection;

/// For how long a monitor that is stopped waits for a request under way, so as not to repeat it at the next start.
const STOP_WITHIN: Duration = Duration::from_secs(3);

pub(super) type Outcome = Result<(), Rejection>;

/// For how long an output gets no request after this outcome.
pub(super) fn pause_after(interval: Duration, outcome: &Outcome) -> Duration {
    match outcome {
        Ok(()) => interval,
        Err(rejection) => interval.max(rejection.retry_after),
    }
}

pub(super) struct Attempt<'a> {
    pub copy: &'a LedgerCopy,
    pub output: &'a str,
    pub queue: Queue,
    /// The number of the last event that is sent.
    pub last_number: u64,
    /// The pause that the output needs after each request.
    pub interval: Duration,
    /// Returns the time in milliseconds since 1970.
    pub clock: fn() -> u64,
}

impl Attempt<'_> {
    /// Works on a thread that nobody joins, so that an output that hangs delays no other, and the end of the
    /// monitor only briefly.
    pub(crate) async fn run(
        &self,
        work: impl FnOnce() -> Outcome + Send + 'static,
    ) -> Result<Outcome, Failure> {
        let (report, outcome) = channel();
        let (done, is_done) = oneshot::channel();
        let thread = thread::Builder::new().spawn(move || {
            let _ = report.send(work());
            drop(report);
            let _ = done.send(());
        });
        if let Err(error) = thread {
            return Ok(Err(error.into()));
        }
        let under_way = UnderWay {
            attempt: self,
            outcome,
        };
        let _ = is_done.await;
        let lost = |_| Err("its thread failed".to_owned().into());
        let outcome = under_way.outcome.try_recv().unwrap_or_else(lost);
        self.record(outcome).await
    }

    /// Begins at once to record the outcome, and returns it. That is finished also if the result is not awaited.
    pub(crate) fn record(
        &self,
        outcome: Outcome,
    ) -> impl Future<Output = Result<Outcome, Failure>> + use<> {
        let (output, queue, number) = (self.output.to_owned(), self.queue, self.last_number);
        let (pause, now_ms) = (pause_after(self.interval, &outcome), (self.clock)());
        let pause = now_ms..now_ms + u64::try_from(pause.as_millis()).unwrap_or_default();
        self.copy.with(move |db| {
            let transaction = db.unchecked_transaction()?;
            if outcome.is_ok() {
                outbox::mark_delivered(db, &output, queue, number)?;
            }
            if !pause.is_empty() {
                outbox::set_pause(db, &output, pause)?;
            }
            transaction.commit()?;
            Ok(outcome)
        })
    }
}

/// Records an outcome that nobody has taken when it is dropped.
struct UnderWay<'a> {
    attempt: &'a Attempt<'a>,
    outcome: Receiver<Outcome>,
}

impl Drop for UnderWay<'_> {
    fn drop(&mut self) {
        if let Ok(outcome) = self.outcome.recv_timeout(STOP_WITHIN) {
            drop(self.attempt.record(outcome));
        }
    }
}
