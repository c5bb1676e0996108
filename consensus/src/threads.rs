//! Whether blocking work runs on other threads, as in a node, or inline, as in the simulator.

use std::num::NonZero;
use std::panic::resume_unwind;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::time::Duration;
use std::{io, thread};

use crate::meter::Meter;

/// The microseconds of work for which a thread is started. Simulations have less, and stay repeatable.
const MIN_THREAD_COST: u64 = 250_000;

/// How many bytes of Raft's newest entries a simulated member keeps in memory. This is so little
/// that it also reads entries from disk.
pub const SIMULATED_ENTRY_CACHE_BYTES: usize = 4 << 10;

/// Whether work is done on other threads.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Io {
    /// Apply and sync have their own threads, and forwarded signatures are verified on others.
    Threads,
    /// Everything runs as tasks on the calling runtime.
    Simulated {
        /// How long a sync takes.
        sync: Duration,
        /// How many bytes of Raft's newest entries stay in memory: [`SIMULATED_ENTRY_CACHE_BYTES`], or 0.
        entry_cache_bytes: usize,
    },
}

/// Runs work that may take long on another thread or, in the simulator, on the current one.
pub(crate) async fn run_blocking<T: Send + 'static, E: From<io::Error> + Send + 'static>(
    io: Io,
    work: impl FnOnce() -> Result<T, E> + Send + 'static,
) -> Result<T, E> {
    match io {
        Io::Simulated { .. } => work(),
        Io::Threads => tokio::task::spawn_blocking(work)
            .await
            .map_err(io::Error::other)?,
    }
}

/// Runs the tasks with these costs on all cores, and counts them in `meter`. No task begins after one has failed.
pub(crate) fn on_all_cores<E: Send>(
    costs: &[u64],
    meter: &Meter,
    task: impl Fn(usize) -> Result<(), E> + Sync,
) -> Result<(), E> {
    let next = AtomicUsize::new(0);
    let work = || loop {
        let number = next.fetch_add(1, Ordering::Relaxed);
        let Some(cost) = costs.get(number) else {
            return Ok(());
        };
        task(number).inspect_err(|_| next.store(costs.len(), Ordering::Relaxed))?;
        meter.add(*cost);
    };
    let worthwhile =
        usize::try_from(costs.iter().sum::<u64>() / MIN_THREAD_COST).unwrap_or(usize::MAX);
    let threads = thread::available_parallelism()
        .map_or(1, NonZero::get)
        .min(worthwhile);
    thread::scope(|scope| {
        let others: Vec<_> = (1..threads).map(|_| scope.spawn(work)).collect();
        let results = others
            .into_iter()
            .map(|other| other.join().unwrap_or_else(|panic| resume_unwind(panic)));
        std::iter::once(work()).chain(results).collect()
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_task_runs_once_and_a_failure_of_any_is_returned() {
        let (costs, meter, sum) = (
            [MIN_THREAD_COST; 50],
            Meter::new(|_| {}),
            AtomicUsize::new(0),
        );
        let task = |number: usize| {
            sum.fetch_add(1 << number, Ordering::Relaxed);
            io::Result::Ok(())
        };
        on_all_cores(&costs, &meter, task).unwrap();
        assert_eq!(sum.into_inner(), (1 << 50) - 1);
        for failing in 0..costs.len() {
            let task = |number| {
                thread::sleep(Duration::from_micros(50));
                (number != failing)
                    .then_some(())
                    .ok_or(io::ErrorKind::InvalidData)
            };
            assert!(on_all_cores(&costs, &meter, task).is_err());
        }
    }
}
