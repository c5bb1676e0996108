//! What a running gate does besides verifying: it follows its files, renews its trust file, and warns.
//!
//! No pass waits for the network.

use std::convert::Infallible;
use std::path::Path;
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use cairn_client::failure::FailureKind;
use cairn_client::{file, system};
use cairn_ledger::apps::health_codes::code::DAY_MS;
use cairn_office::gate::running_gate::{RunningGate, Warning};
use cairn_office::gate::trust;

use crate::exit::Failure;
use crate::global::{Global, connect_to};
use crate::output;
use crate::remedies;

/// How often an idle gate looks at its files and at the clock.
const TICK: Duration = Duration::from_secs(1);
/// The time between renewals. A gate that has a network only now and then must not miss it for long.
const RENEW_MS: u64 = 600_000;
/// The time after a renewal that failed.
const RETRY_MS: u64 = 30_000;
/// The same if a pass of unknown members was shown. Anybody can make such passes.
const URGENT_MS: u64 = 3_000;

/// A gate that the scanner's thread shares with the upkeep.
#[derive(Debug)]
pub struct Shared(Mutex<State>);

/// The gate, and what was said about it.
#[derive(Debug)]
pub struct State {
    pub gate: RunningGate,
    /// Whether a pass of unknown members was shown since the last renewal began.
    pub lacks_members: bool,
    /// The warnings that are on stderr, and when they were printed.
    told: Vec<(Warning, u64)>,
}

impl Shared {
    pub fn new(gate: RunningGate) -> Shared {
        Shared(Mutex::new(State {
            gate,
            lacks_members: false,
            told: Vec::new(),
        }))
    }

    pub fn lock(&self) -> MutexGuard<'_, State> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Prints the warnings that are new at `now_ms`, or were printed a day ago.
    pub fn warn(&self, now_ms: u64) {
        let mut state = self.lock();
        let mut due = state.gate.warnings(now_ms);
        let told = &mut state.told;
        told.retain(|(it, at_ms)| due.contains(it) && now_ms.abs_diff(*at_ms) < DAY_MS);
        due.retain(|warning| told.iter().all(|(it, _)| it != warning));
        told.extend(due.iter().map(|warning| (warning.clone(), now_ms)));
        // Passes must not wait if nobody reads stderr.
        drop(state);
        due.iter().for_each(print);
    }
}

/// Prints a warning for people.
pub fn print(warning: &Warning) {
    output::note(format_args!(
        "{}: {}",
        warning.level(),
        remedies::gate_warning(warning)
    ));
}

/// Follows the files and warns, also while nobody shows a pass.
pub async fn watch(shared: &Shared, now_ms: impl Fn() -> u64) -> Infallible {
    loop {
        tokio::time::sleep(TICK).await;
        shared.lock().gate.refresh();
        shared.warn(now_ms());
    }
}

/// Renews the trust file `path` again and again, if the user has named nodes.
pub async fn renew(global: &Global, shared: &Shared, path: &Path) -> Infallible {
    if !global.has_nodes {
        return std::future::pending().await;
    }
    let (mut tried_ms, mut pause_ms) = (0, 0);
    loop {
        tokio::time::sleep(TICK).await;
        // By the wall clock, which also counts the time in which the machine slept.
        let waited_ms = system::now_ms().abs_diff(tried_ms);
        let is_urgent = waited_ms >= URGENT_MS && std::mem::take(&mut shared.lock().lacks_members);
        if is_urgent || waited_ms >= pause_ms {
            let result = renew_once(global, shared, path).await;
            pause_ms = if result.is_ok() { RENEW_MS } else { RETRY_MS };
            tried_ms = system::now_ms();
            shared.lock().gate.renewed(result);
        }
    }
}

async fn renew_once(global: &Global, shared: &Shared, path: &Path) -> Result<(), Failure> {
    let chain_id = shared.lock().gate.gate().trust().own().chain().id;
    // A new session each time, which reads the files of TLS again.
    let session = connect_to(global, &chain_id).await?;
    let before = file::read(path, file::FileKind::Proof).ok();
    let renewed = trust::renew(&session, path).await;
    // After a rollback, this names what the gate has lost. A changed file ends the gate's own warning.
    if let Err(failure) = &renewed
        && failure.kind() == FailureKind::Fork
        && file::read(path, file::FileKind::Proof).ok() != before
    {
        output::note(format_args!("note: {failure}"));
    }
    for notice in renewed?.notices {
        output::note(format_args!("note: {notice}"));
    }
    Ok(())
}
