//! Clients compete for counters, locks and accounts while faults happen, and `cairn_history` judges what they are told.
//!
//! Submissions, the read barrier and the state machine of `put` are the real code. The planted bugs are in the few lines
//! that stand for the API and the front ends. `CAIRN_SIM_SEEDS=100` runs more seeds.
//!
//! - `faults`: what goes wrong. `nodes`: the API.
//! - `client`: the tasks of one client. `library`: writes as the libraries do. `plain`: writes as a plain gRPC client.

mod client;
mod faults;
mod library;
mod nodes;
mod plain;

use std::cell::{Cell, RefCell};
use std::sync::Arc;
use std::time::Duration;

use cairn_history::{LogEntry, Recorder, Rule, Summary, Violation};
use cairn_ledger::apps::kv::recorded;
use cairn_ledger::chain::NEWEST_RULES;
use cairn_ledger::data::records::{self, Bodies};
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash;
use cairn_sim::logs;
use cairn_sim::registers::PLAIN_AUTHOR;
use cairn_sim::run::simulate_noted;
use cairn_sim::storm::begin;
use cairn_sim::world::{Setup, World};
use cairn_storage::View;

use self::client::{Client, Kind};
use self::nodes::Nodes;
use crate::seeds_or;

const SETUP: Setup = Setup {
    erasures: Some(NEWEST_RULES),
    ..Setup::FOUR
};
/// A planted bug must be caught within this many seeds.
const BUDGET: u64 = 8;

/// False responses that the checker must detect.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Bug {
    /// A compare-and-swap succeeds if another client has written an equal value.
    EqualValueSucceeds,
    /// A node checks the signers of an entry before it looks for the entry's outcome.
    RecordedEntryRefused,
    /// `SubmitEntry` returns OK at the deadline, whatever state the entry has reached.
    OkBeforeAwaitedState,
    /// Nodes serve the reads of clients without the barrier.
    NoReadBarrier,
}

/// What the clients and the faults of one seed share.
struct Run {
    nodes: Nodes,
    recorder: Recorder,
    /// The number of the author's newest key that is certified.
    key: Cell<u64>,
    /// The founders that are still members.
    members: RefCell<Vec<u64>>,
    requests: Cell<u64>,
    is_over: Cell<bool>,
}

impl Run {
    /// The start or the end of a call.
    fn now(&self) -> Duration {
        self.recorder.stamp(self.nodes.world.start.elapsed())
    }
}

async fn play(world: Arc<World>, bug: Option<Bug>) -> Result<Summary, Violation> {
    begin(&world).await;
    let run = Run {
        nodes: Nodes::new(world.clone(), bug),
        recorder: Recorder::default(),
        key: Cell::new(PLAIN_AUTHOR),
        members: RefCell::new(world.ids()),
        requests: Cell::new(0),
        is_over: Cell::new(false),
    };
    let client = |kind, number| Client::new(&run, kind, number).run();
    tokio::join!(
        client(Kind::Library, 1),
        client(Kind::Library, 2),
        client(Kind::Library, 3),
        client(Kind::Plain, 1),
        client(Kind::Plain, 2),
        faults::inject(&run, world.rng.fork()),
        faults::change_keys(&run, world.rng.fork()),
    );
    faults::end(&run).await;
    world.settle().await.unwrap();
    let view = world.core(1).unwrap().view().unwrap();
    cairn_history::check(&run.recorder.calls(), &accepted_writes(&view))
}

fn accepted_writes(view: &View) -> Vec<LogEntry> {
    let mut log = Vec::new();
    for leaf in 0..view.checkpoint().header().tree_size {
        let entry = records::read_entry(view, leaf, Bodies::All).unwrap();
        let signed = entry.unwrap().entry.unwrap();
        let envelope = canonical::decode(&signed.envelope).unwrap();
        let writes = recorded::writes(&envelope, &signed.body, &signed.values).unwrap();
        let values = writes.into_iter().map(|write| {
            let content = write.content.unwrap();
            let value = (!write.is_deletion).then(|| client::text(&content.value));
            (content.name, value)
        });
        log.push(LogEntry {
            id: hash::plain(&signed.envelope).to_string(),
            values: values.collect(),
        });
    }
    log.retain(|entry| !entry.values.is_empty());
    log
}

fn check(seed: u64, bug: Option<Bug>) -> Result<Summary, Violation> {
    logs();
    let result = simulate_noted(seed, SETUP, |world| play(world, bug));
    result.notes.check().unwrap();
    result.answer
}

#[test]
fn histories_are_strictly_serializable_and_have_true_outcomes() {
    let mut summaries = Vec::new();
    for seed in seeds_or(0..3) {
        let summary = check(seed, None).unwrap_or_else(|violation| {
            panic!("{violation}\nreplay: CAIRN_SIM_SEED={seed} tools/test histories_are")
        });
        println!("seed {seed}: {summary}");
        summaries.push(summary);
    }
    // The seeds must reach every response together, or the test has not tested it.
    if summaries.len() > 1 {
        let occurs = |count: fn(&Summary) -> usize| summaries.iter().any(|seed| count(seed) > 0);
        assert!(occurs(|seed| seed.reads));
        assert!(occurs(|seed| seed.succeeded));
        assert!(occurs(|seed| seed.deletions));
        assert!(occurs(|seed| seed.conditions));
        assert!(occurs(|seed| seed.unchanged));
        assert!(occurs(|seed| seed.conflicts));
        assert!(occurs(|seed| seed.failed));
        assert!(occurs(|seed| seed.unknown_with_effect));
        assert!(occurs(|seed| seed.unknown - seed.unknown_with_effect));
        assert!(occurs(|seed| seed.repetitions));
    }
}

/// A bug counts as caught only if it breaks one of these `rules`, and the same seed passes without the bug.
fn assert_caught(bug: Bug, rules: &[Rule]) {
    let caught = (0..BUDGET).find_map(|seed| Some((seed, check(seed, Some(bug)).err()?)));
    let (seed, violation) = caught.unwrap_or_else(|| panic!("{bug:?} is not caught"));
    println!("seed {seed}: {violation}");
    assert!(rules.contains(&violation.rule), "{violation}");
    if let Err(violation) = check(seed, None) {
        panic!("seed {seed} also fails without {bug:?}: {violation}");
    }
}

#[test]
fn success_because_of_an_equal_value_is_caught() {
    assert_caught(Bug::EqualValueSucceeds, &[Rule::NotOwnEntry]);
}

#[test]
fn the_refusal_of_a_recorded_entry_is_caught() {
    assert_caught(Bug::RecordedEntryRefused, &[Rule::FailedWriteTookEffect]);
}

#[test]
fn ok_before_the_awaited_state_is_caught() {
    let rules = [Rule::LostWrite, Rule::StaleResponse, Rule::EarlyWrite];
    assert_caught(Bug::OkBeforeAwaitedState, &rules);
}

#[test]
fn reads_without_the_barrier_are_caught() {
    assert_caught(Bug::NoReadBarrier, &[Rule::StaleResponse]);
}
