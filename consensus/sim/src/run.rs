//! Runs one simulation from its seed: a runtime with simulated time, a world and a scenario.

use std::future::{Future, poll_fn};
use std::panic::{AssertUnwindSafe, catch_unwind, resume_unwind};
use std::pin::pin;
use std::sync::Arc;
use std::task::Poll;
use std::time::Duration;

use crate::invariants::nothing_panics::Panics;
use crate::invariants::{Violation, no_node_stops_unexpectedly};
use crate::notes::Notes;
use crate::world::{Setup, World};

/// The results of one simulation.
pub struct SimulationResult<T> {
    pub answer: T,
    /// The hash of all events.
    pub hash: String,
    pub events: u64,
    /// The simulated duration.
    pub simulated: Duration,
    pub notes: Notes,
}

/// Runs one simulation. Returns its result and the hash of all events.
pub fn simulate<T, F>(
    seed: u64,
    setup: Setup,
    scenario: impl FnOnce(Arc<World>) -> F,
) -> (T, String)
where
    F: Future<Output = T>,
{
    let ran = simulate_noted(seed, setup, scenario);
    (ran.answer, ran.hash)
}

/// Runs one simulation, and also returns its notes. Panics if [`try_simulate`] returns an error.
pub fn simulate_noted<T, F>(
    seed: u64,
    setup: Setup,
    scenario: impl FnOnce(Arc<World>) -> F,
) -> SimulationResult<T>
where
    F: Future<Output = T>,
{
    let ran = try_simulate(seed, setup, scenario);
    SimulationResult {
        answer: (ran.answer).unwrap_or_else(|violation| panic!("seed {seed}: {violation}")),
        hash: ran.hash,
        events: ran.events,
        simulated: ran.simulated,
        notes: ran.notes,
    }
}

/// Runs one simulation. Whatever the scenario checks, it fails if anything panicked, or if a node
/// stopped unexpectedly.
pub fn try_simulate<T, F>(
    seed: u64,
    setup: Setup,
    scenario: impl FnOnce(Arc<World>) -> F,
) -> SimulationResult<Result<T, Violation>>
where
    F: Future<Output = T>,
{
    let panics = Panics::default();
    panics.watch_this_thread();
    let of_workers = panics.clone();
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .start_paused(true)
        .rng_seed(tokio::runtime::RngSeed::from_bytes(&seed.to_be_bytes()))
        .on_thread_start(move || of_workers.watch_this_thread())
        .build()
        .unwrap();
    let world = runtime.block_on(async { Arc::new(World::new(seed, setup)) });
    let played = catch_unwind(AssertUnwindSafe(|| {
        runtime.block_on(async {
            let mut scenario = pin!(scenario(world.clone()));
            // The scenario might wait for ever for a task that has panicked.
            poll_fn(|context| match panics.check() {
                Ok(()) => scenario.as_mut().poll(context).map(Ok),
                Err(violation) => Poll::Ready(Err(violation)),
            })
            .await
        })
    }));
    let answer = played.unwrap_or_else(|panic| match panics.check() {
        Err(violation) => Err(violation),
        // The program has replaced the panic hook.
        Ok(()) => resume_unwind(panic),
    });
    let stops = no_node_stops_unexpectedly::check(&world);
    let (hash, events) = (world.trace.hash(), world.trace.events());
    let simulated = runtime.block_on(async { world.start.elapsed() });
    // Tasks may also panic when they are dropped.
    drop(runtime);
    world.network.close();
    SimulationResult {
        answer: panics.check().and(stops).and(answer),
        hash,
        events,
        simulated,
        notes: world.notes.clone(),
    }
}
