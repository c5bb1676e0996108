//! A thread that does one kind of work, in the order of the calls.
//!
//! Allocators keep freed memory for the thread that used it. With a pool of threads, each would in turn
//! keep the memory of a whole batch.

use std::sync::mpsc::{Sender, channel};
use std::thread::{self, JoinHandle};

use cairn_client::failure::Failure;
use tokio::sync::oneshot;

type Job<S> = Box<dyn FnOnce(&S) + Send>;

/// Dropping it waits for the work that was begun, and then drops the thread's `S`.
pub(crate) struct Worker<S> {
    /// Each task waits for its result, so the queue is no longer than the number of tasks.
    running: Option<(Sender<Job<S>>, JoinHandle<()>)>,
}

impl<S: Send + 'static> Worker<S> {
    pub(crate) fn start(name: &str, state: S) -> Result<Worker<S>, Failure> {
        let (sender, jobs) = channel::<Job<S>>();
        let builder = thread::Builder::new().name(name.to_owned());
        let thread = builder.spawn(move || jobs.into_iter().for_each(|job| job(&state)));
        let thread =
            thread.map_err(|it| Failure::failed(format!("cannot start a thread: {it}")))?;
        let running = Some((sender, thread));
        Ok(Worker { running })
    }

    /// Begins `work` at once. It is finished also if the result is not awaited.
    pub(crate) fn run<T, F>(
        &self,
        work: F,
    ) -> impl Future<Output = Result<T, Failure>> + use<S, T, F>
    where
        T: Send + 'static,
        F: FnOnce(&S) -> Result<T, Failure> + Send + 'static,
    {
        let (done, result) = oneshot::channel();
        if let Some((sender, _)) = &self.running {
            let _ = sender.send(Box::new(move |state| drop(done.send(work(state)))));
        }
        let lost = |_| Err(Failure::failed("a thread of the monitor failed"));
        async move { result.await.unwrap_or_else(lost) }
    }
}

impl<S> Drop for Worker<S> {
    fn drop(&mut self) {
        if let Some((sender, thread)) = self.running.take() {
            drop(sender);
            let _ = thread.join();
        }
    }
}
