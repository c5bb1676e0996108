//! Runs one simulation from its seed: a runtime with simulated time, a world and a scenario.

use std::future::Future;
use std::sync::Arc;
use std::time::Duration;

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

/// Runs one simulation, and also returns its notes.
pub fn simulate_noted<T, F>(
    seed: u64,
    setup: Setup,
    scenario: impl FnOnce(Arc<World>) -> F,
) -> SimulationResult<T>
where
    F: Future<Output = T>,
{
    let runtime = tokio::runtime::Builder::new_current_thread()
        .enable_time()
        .start_paused(true)
        .rng_seed(tokio::runtime::RngSeed::from_bytes(&seed.to_be_bytes()))
        .build()
        .unwrap();
    runtime.block_on(async {
        let world = Arc::new(World::new(seed, setup));
        let answer = scenario(world.clone()).await;
        SimulationResult {
            answer,
            hash: world.trace.hash(),
            events: world.trace.events(),
            simulated: world.start.elapsed(),
            notes: world.notes.clone(),
        }
    })
}
