//! Worker pools: the threads on which calls are processed, and the measurement of their load.
//!
//! For the public, writes and long reads have a thread each, and short reads `read_threads`. The listener for
//! institutions and gates has another one, and so has the operator's. The kernel divides processor
//! time between the threads, so no pool can block another.

use std::io;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::{Duration, Instant};

use prometheus_client::metrics::gauge::Gauge;
use tokio::runtime::{Builder, Handle, Runtime};

/// Interval between two measurements of the load.
const SAMPLE_INTERVAL: Duration = Duration::from_millis(20);
/// The same for a listener without calls and without a delay.
const IDLE_INTERVAL: Duration = Duration::from_millis(200);
const IDLE_DELAY_US: i64 = 1_000;
/// Above this waiting time, long reads are rejected with a retry time.
const BUSY: Duration = Duration::from_millis(100);
/// Above this waiting time, other reads are rejected, too. A rejection costs a quarter of an
/// answer. People give up after about two seconds, so later answers are useless; rejecting earlier
/// would take answers from people who still wait.
const FULL: Duration = Duration::from_secs(2);

/// What kind of work a call is.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Work {
    /// A short read.
    Read,
    /// A write: signatures are verified, then the call waits for the outcome.
    Write,
    /// A long read: blocks, listings, histories, batches of codes.
    Export,
}

impl Work {
    /// The kind of work for a page, such as `/tile/0/000`.
    pub fn of_page(path: &str) -> Work {
        match path.starts_with("/tile/") {
            true => Work::Export,
            false => Work::Read,
        }
    }
}

/// Threads for the public in addition to the listener's own, on which short reads run.
#[derive(Debug, Clone)]
pub struct WorkerPools {
    /// For [`Work::Write`].
    pub writes: Handle,
    /// For [`Work::Export`].
    pub exports: Handle,
}

impl WorkerPools {
    /// The thread for this kind of work, or `None` for the listener's own.
    pub fn of(&self, work: Work) -> Option<&Handle> {
        match work {
            Work::Read => None,
            Work::Write => Some(&self.writes),
            Work::Export => Some(&self.exports),
        }
    }
}

/// A runtime with one worker thread.
pub fn thread(name: &str) -> io::Result<Runtime> {
    Builder::new_multi_thread()
        .worker_threads(1)
        .thread_name(name)
        .enable_all()
        .build()
}

/// How long a task on a listener's thread waits to be scheduled, in microseconds. After a peak, the
/// value falls slowly enough to be seen, and below a tenth within a second. The number of running
/// calls would not show the load: most reads end in the poll that begins them, and waiting ones are
/// still in sockets.
#[derive(Debug, Clone, Default)]
pub struct SchedulingDelay(pub Gauge, Arc<Measured>);

#[derive(Debug, Default)]
struct Measured {
    /// The delay of each thread.
    threads: Mutex<Vec<i64>>,
    /// Counts the calls.
    calls: AtomicU64,
}

impl SchedulingDelay {
    /// A delay that is shown in `gauge`. With several threads, it is that of the slowest.
    pub fn new(gauge: Gauge) -> Self {
        Self(gauge, Arc::default())
    }

    /// Measures the delay on this thread. It never returns.
    pub async fn measure(self) {
        let threads = || {
            self.1
                .threads
                .lock()
                .unwrap_or_else(PoisonError::into_inner)
        };
        let own = {
            let mut threads = threads();
            threads.push(0);
            threads.len() - 1
        };
        let mut calls = 0;
        loop {
            let start = Instant::now();
            tokio::task::yield_now().await;
            let took = i64::try_from(start.elapsed().as_micros()).unwrap_or(i64::MAX);
            {
                let mut threads = threads();
                threads[own] = took.max(threads[own] / 8 * 7);
                self.0.set(threads.iter().copied().max().unwrap_or(0));
            }
            let before = std::mem::replace(&mut calls, self.1.calls.load(Ordering::Relaxed));
            let is_idle = calls == before && self.0.get() < IDLE_DELAY_US;
            tokio::time::sleep(if is_idle {
                IDLE_INTERVAL
            } else {
                SAMPLE_INTERVAL
            })
            .await;
        }
    }

    /// Whether this kind of work must be shed at the current load.
    pub fn rejects(&self, work: Work) -> bool {
        self.1.calls.fetch_add(1, Ordering::Relaxed);
        let max = match work {
            // Writes have their own thread and their own limits.
            Work::Write => return false,
            Work::Export => BUSY,
            Work::Read => FULL,
        };
        u128::try_from(self.0.get()).unwrap_or(0) > max.as_micros()
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn who_reads_much_comes_back_first_and_who_writes_never_has_to() {
        let delay = SchedulingDelay::default();
        let rejected = |us: u128| {
            delay.0.set(i64::try_from(us).unwrap());
            [Work::Export, Work::Read, Work::Write].map(|work| delay.rejects(work))
        };
        assert_eq!(rejected(BUSY.as_micros()), [false, false, false]);
        assert_eq!(rejected(BUSY.as_micros() + 1), [true, false, false]);
        assert_eq!(rejected(FULL.as_micros() + 1), [true, true, false]);
    }

    #[tokio::test]
    async fn a_thread_that_is_held_up_shows_it_and_recovers_by_itself() {
        let delay = SchedulingDelay::default();
        tokio::spawn(delay.clone().measure());
        let busy = async {
            while !delay.rejects(Work::Export) {
                // Simulates another task that blocks the thread during the measurement.
                std::thread::sleep(BUSY + BUSY);
                tokio::task::yield_now().await;
            }
        };
        tokio::time::timeout(Duration::from_secs(60), busy)
            .await
            .unwrap();
        let recovered = async {
            while delay.rejects(Work::Export) {
                tokio::time::sleep(SAMPLE_INTERVAL).await;
            }
        };
        tokio::time::timeout(Duration::from_secs(60), recovered)
            .await
            .unwrap();
    }
}
