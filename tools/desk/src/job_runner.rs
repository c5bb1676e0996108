//! Steps that take longer than a click: they go on while the page is closed, and the page shows how far
//! they are.
//!
//! Each step has a thread of its own, because long lists occupy all cores for seconds. At most one step
//! runs at a place, which is a draft or a lottery.

use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::thread;
use std::time::Duration;

use cairn_client::failure::Failure;
use cairn_client::progress::Progress;
use cairn_office::language::Both;
use tokio::sync::Notify;

use crate::error::Wrong;

/// A step that runs, or that ended a short time ago.
#[derive(Debug)]
pub struct Job {
    /// What it does.
    pub what: Both,
    done: AtomicU64,
    total: AtomicU64,
    notes: Mutex<Vec<String>>,
    outcome: Mutex<Option<Result<Both, Wrong>>>,
    ended: Notify,
    may_stop: AtomicBool,
    stop: Notify,
}

impl Job {
    /// How much is done, and of how much. The second number is 0 while it is not known.
    pub fn progress(&self) -> (u64, u64) {
        let read = |number: &AtomicU64| number.load(Ordering::Relaxed);
        (read(&self.done), read(&self.total))
    }

    /// What people should know about it, in English.
    pub fn notes(&self) -> Vec<String> {
        lock(&self.notes).clone()
    }

    /// Whether it still runs.
    pub fn is_running(&self) -> bool {
        lock(&self.outcome).is_none()
    }

    /// Reads the outcome, if it has ended: what was achieved, or the failure.
    pub fn with_outcome<T>(&self, read: impl FnOnce(&Result<Both, Wrong>) -> T) -> Option<T> {
        lock(&self.outcome).as_ref().map(read)
    }

    /// Lets people stop the step from now on, because it only waits for something.
    pub fn allow_stop(&self) {
        self.may_stop.store(true, Ordering::Relaxed);
    }

    /// Whether people can stop it.
    pub fn may_stop(&self) -> bool {
        self.is_running() && self.may_stop.load(Ordering::Relaxed)
    }

    /// Waits for the end, but not longer than a person waits for a click.
    pub async fn settle(&self) {
        let ended = self.ended.notified();
        if self.is_running() {
            let _ = tokio::time::timeout(Duration::from_millis(2_500), ended).await;
        }
    }
}

impl Progress for Job {
    fn at(&self, done: u64, total: u64) {
        self.done.store(done, Ordering::Relaxed);
        self.total.store(total, Ordering::Relaxed);
    }

    fn note(&self, text: &str) {
        lock(&self.notes).push(text.to_owned());
    }
}

/// All steps, by place.
#[derive(Debug, Default)]
pub struct Work(Mutex<BTreeMap<String, Arc<Job>>>);

impl Work {
    /// The last step at this place.
    pub fn at(&self, place: &str) -> Option<Arc<Job>> {
        lock(&self.0).get(place).cloned()
    }

    /// Whether any step runs.
    pub fn is_busy(&self) -> bool {
        lock(&self.0).values().any(|job| job.is_running())
    }

    /// Forgets how the last step at this place ended.
    pub fn forget(&self, place: &str) {
        lock(&self.0).retain(|at, job| at != place || job.is_running());
    }

    /// Fails if a step runs at this place.
    pub fn check_free(&self, place: &str) -> Result<(), Wrong> {
        check_free(&lock(&self.0), place)
    }

    /// Stops the step at this place, if it only waits.
    pub fn stop(&self, place: &str) {
        if let Some(job) = self.at(place).filter(|job| job.may_stop()) {
            job.stop.notify_one();
        }
    }

    /// Starts a step. Fails if another one runs there.
    pub fn start<F>(
        &self,
        place: &str,
        what: Both,
        run: impl FnOnce(Arc<Job>) -> F + Send + 'static,
    ) -> Result<Arc<Job>, Wrong>
    where
        F: Future<Output = Result<Both, Wrong>>,
    {
        let mut jobs = lock(&self.0);
        check_free(&jobs, place)?;
        let job = Arc::new(Job {
            what,
            done: AtomicU64::new(0),
            total: AtomicU64::new(0),
            notes: Mutex::default(),
            outcome: Mutex::default(),
            ended: Notify::new(),
            may_stop: AtomicBool::new(false),
            stop: Notify::new(),
        });
        let ours = job.clone();
        let started = thread::Builder::new().spawn(move || {
            let runtime = tokio::runtime::Builder::new_multi_thread()
                .worker_threads(2)
                .enable_all()
                .build();
            let outcome = match runtime {
                Ok(runtime) => runtime.block_on(async {
                    tokio::select! {
                        outcome = run(ours.clone()) => outcome,
                        () = ours.stop.notified() => Ok(Both::of("已停止等待。", "It no longer waits.")),
                    }
                }),
                Err(error) => Err(Failure::Failed(format!("cannot start: {error}")).into()),
            };
            *lock(&ours.outcome) = Some(outcome);
            ours.ended.notify_waiters();
        });
        started.map_err(|error| Failure::Failed(format!("cannot start: {error}")))?;
        jobs.insert(place.to_owned(), job.clone());
        Ok(job)
    }
}

fn check_free(jobs: &BTreeMap<String, Arc<Job>>, place: &str) -> Result<(), Wrong> {
    match jobs.get(place).filter(|job| job.is_running()) {
        None => Ok(()),
        Some(busy) => Err(Wrong::told(
            format!("请等这一步完成：{}", busy.what.zh),
            format!("Wait until this step has ended: {}", busy.what.en),
        )),
    }
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn one_step_runs_at_a_place_and_its_end_is_kept() {
        let work = Work::default();
        fn said() -> Both {
            Both::of("做完了", "done")
        }
        let (go, wait) = tokio::sync::oneshot::channel::<()>();
        let slow = async move |job: Arc<Job>| {
            job.at(1, 2);
            let _ = wait.await;
            Ok(said())
        };
        let job = work.start("a", said(), slow).unwrap();
        assert!(work.is_busy());
        let second = work.start("a", said(), async |_| Ok(said()));
        assert!(second.is_err());
        let elsewhere = work.start("b", said(), async |_| Ok(said())).unwrap();
        elsewhere.settle().await;
        go.send(()).unwrap();
        job.settle().await;
        assert_eq!(job.progress(), (1, 2));
        assert!(job.with_outcome(Result::is_ok).unwrap());
        work.forget("a");
        assert!(work.at("a").is_none() && work.at("b").is_some());
    }
}
