//! Competing transactions, deletions, conditions, retries, erasures, and changes of leaders and keys, compared with
//! a model.
//!
//! Under each certificate of each node, readers and a follower must see exactly what the model has after that block.
//! So nobody sees a part of a transaction. `CAIRN_SIM_SEEDS=100` runs more seeds.
//!
//! - `model`: what the registers must contain. `writers`: what clients write. `readers`: what clients see.

mod model;
mod readers;
mod writers;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};
use std::time::Duration;

use cairn_consensus::Core;
use cairn_ledger::apps::kv::decide::Action;
use cairn_ledger::chain::NEWEST_RULES;
use cairn_ledger::data::admission::Admitted;
use cairn_ledger::data::records::erased::ValueId;
use cairn_ledger::data::records::{self, Bodies};
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryKind};
use cairn_sim::fixture::GRANTERS;
use cairn_sim::mechanisms::Mechanism;
use cairn_sim::notes::Mark;
use cairn_sim::registers::{APPROVED_AUTHOR, APPROVER, PLAIN_AUTHOR, RegisterWrite, name_hash};
use cairn_sim::rng::Rng;
use cairn_sim::scenarios::{self, Scenario};
use cairn_sim::storm::begin;
use cairn_sim::world::{Setup, World};
use cairn_storage::View;
use tokio::task::{AbortHandle, JoinSet};
use tokio::time::sleep;

use self::model::{Conflict, Model, Request};
use self::readers::Follower;
use crate::rollback::run_with;
use crate::seeds_or;

const AUTHORS: [u64; 2] = [PLAIN_AUTHOR, APPROVED_AUTHOR];
const OFFICES: [u64; 4] = [1, 2, 3, 4];
const STEPS: u64 = 100;

const SETUP: Setup = Setup {
    erasures: Some(NEWEST_RULES),
    ..Setup::FOUR
};

/// A transaction of all names of the first author has more than one segment.
fn names_of(author: u64) -> impl Iterator<Item = String> {
    let count = if author == PLAIN_AUTHOR { 18 } else { 3 };
    (0..count).map(|number| format!("licence {number}"))
}

/// What was submitted, and what the model makes of the blocks so far.
#[derive(Default)]
struct History {
    requests: BTreeMap<Hash, Request>,
    /// The model after each block.
    models: Vec<Model>,
    /// The situations that have occurred.
    covered: BTreeSet<&'static str>,
}

impl History {
    /// Applies the blocks that are new in `view`, and checks their outcomes. Returns the model of the view.
    fn model_of(&mut self, view: &View) -> &Model {
        for height in self.models.len() as u64..=view.height() {
            let mut model = self.models.last().cloned().unwrap_or_default();
            let block = records::read_block(view, height, Bodies::None).unwrap();
            for outcome in block.unwrap().outcomes {
                let id = Hash::from_slice(&outcome.entry_id).unwrap();
                let request = self.requests.get(&id).unwrap_or(&Request::Other);
                if let Request::Write { write, .. } = request {
                    self.covered.extend(situations_of_rows(&model, write));
                }
                let is_accepted = model.apply(id, height, request);
                assert_eq!(
                    outcome.rejected == 0,
                    is_accepted,
                    "{outcome:?} {request:?}"
                );
                self.covered.extend(situation(request, is_accepted));
            }
            self.models.push(model);
        }
        &self.models[usize::try_from(view.height()).unwrap()]
    }
}

/// What the seeds must reach together, or the test has not tested it.
const SITUATIONS: [&str; 15] = [
    "named value",
    "transaction",
    "conflict",
    "deletion",
    "put after a deletion",
    "nothing to delete",
    "condition that holds",
    "condition that fails",
    "approval",
    "write with a new key",
    "erasure by id",
    "erasure by position",
    "erasure by kind",
    "rejected erasure",
    "new leader",
];

fn situation(request: &Request, is_accepted: bool) -> Option<&'static str> {
    Some(match request {
        Request::Write { write, .. } if !is_accepted => {
            (write.writes.len() > 1).then_some("conflict")?
        }
        Request::Write { write, keys } if keys[0] != write.author => "write with a new key",
        Request::Write { keys, .. } if keys.len() > 1 => "approval",
        Request::Write { write, .. } if write.kind == EntryKind::NamedValue => "named value",
        Request::Write { .. } => "transaction",
        Request::Rekey { .. } | Request::Other => return None,
        _ if !is_accepted => "rejected erasure",
        Request::EraseById(_) => "erasure by id",
        Request::EraseByPosition(..) => "erasure by position",
        Request::EraseByKind { .. } => "erasure by kind",
    })
}

/// The situations of deletions and conditions. A rejection counts only if it has a single cause.
fn situations_of_rows(before: &Model, write: &RegisterWrite) -> Vec<&'static str> {
    let rows = write.writes.iter();
    let conflicts = rows
        .clone()
        .filter_map(|row| before.conflict(write.author, row));
    match Vec::from_iter(conflicts)[..] {
        [] => {}
        [Conflict::Condition] => return vec!["condition that fails"],
        [Conflict::NothingToDelete] => return vec!["nothing to delete"],
        _ => return Vec::new(),
    }
    let situations = rows.filter_map(|row| match row.action {
        Action::Delete { .. } => Some("deletion"),
        Action::Check => Some("condition that holds"),
        Action::Put => {
            let name = name_hash(write.author, &row.put.name);
            let is_deleted = before.latest_version(&name) > 0 && before.current(&name).is_none();
            is_deleted.then_some("put after a deletion")
        }
    });
    situations.collect()
}

/// Checks each view of one node, until the task is aborted.
async fn check_views(world: Arc<World>, core: Core, history: Arc<Mutex<History>>) {
    let chain = &world.ledger.chain;
    let mut certified = core.certified();
    let mut follower = Follower::default();
    let mut checked_height = None;
    loop {
        if let Some(view) = core
            .view()
            .filter(|view| Some(view.height()) > checked_height)
        {
            checked_height = Some(view.height());
            let mut history = history.lock().unwrap();
            let expected = &history.model_of(&view).histories;
            readers::check_proofs(chain, &view, expected, 1);
            readers::check_batch(chain, &view, expected);
            follower.follow(chain, &view);
            assert_eq!(follower.histories, *expected);
        }
        if certified.changed().await.is_err() {
            return;
        }
    }
}

/// The clients and the faults of one seed.
struct Run {
    world: Arc<World>,
    rng: Rng,
    history: Arc<Mutex<History>>,
    submitted: Vec<Admitted>,
    tasks: JoinSet<()>,
    /// By node, the task that checks its views.
    checks: BTreeMap<u64, AbortHandle>,
}

impl Run {
    /// What clients know: the newest certified state. Entries that are on their way make it stale.
    fn known(&self) -> Model {
        let history = self.history.lock().unwrap();
        history.models.last().cloned().unwrap_or_default()
    }

    async fn start_nodes(&mut self) {
        for id in self.world.ids() {
            self.world.try_start(id).await.unwrap();
            self.checks.entry(id).or_insert_with(|| {
                let core = self.world.core(id).unwrap();
                let check = check_views(self.world.clone(), core, self.history.clone());
                self.tasks.spawn(check)
            });
        }
    }

    /// Crashes the leader, or makes it hand over. At most one node is down.
    async fn change_leader(&mut self) -> Option<()> {
        self.start_nodes().await;
        let leader = self.world.leader()?;
        if self.rng.per_mille(500) {
            self.checks.remove(&leader)?.abort();
            self.world.crash(&[leader], false).await;
        } else {
            let core = self.world.core(leader)?;
            self.tasks.spawn(async move {
                let _ = core.transfer_leadership_to(None).await;
            });
        }
        sleep(Duration::from_millis(self.rng.between(0, 1_500))).await;
        Some(())
    }

    fn send(&mut self, entry: Admitted) {
        let (_, core) = self.rng.pick(&self.world.running()).cloned().unwrap();
        self.tasks.spawn(async move {
            core.submit(vec![entry], v1::WaitFor::Certified).await;
        });
    }

    fn submit(&mut self, entry: Admitted, request: Request) {
        let mut history = self.history.lock().unwrap();
        history.requests.insert(entry.id, request);
        drop(history);
        self.submitted.push(entry.clone());
        self.send(entry);
    }

    fn sign_and_submit(&mut self, write: RegisterWrite) {
        let mut keys = self.known().keys_for(write.author);
        // Without its approval, a write must never be recorded.
        if self.rng.per_mille(100) {
            keys.truncate(1);
        }
        let entry = self.world.ledger.sign_write(&write, &keys, self.rng.next());
        self.submit(entry, Request::Write { write, keys });
    }

    fn write(&mut self, choose: fn(&Model, &Rng) -> Option<RegisterWrite>) -> Option<()> {
        self.sign_and_submit(choose(&self.known(), &self.rng)?);
        Some(())
    }

    /// Sends a recent entry again. A write may be signed again first, which gives it another id.
    fn retry(&mut self) -> Option<()> {
        let recent = &self.submitted[self.submitted.len().saturating_sub(5)..];
        let entry = self.rng.pick(recent)?.clone();
        let request = self.history.lock().unwrap().requests[&entry.id].clone();
        match request {
            Request::Write { write, .. } if self.rng.per_mille(500) => self.sign_and_submit(write),
            _ => self.send(entry),
        }
        Some(())
    }

    /// Erases any value, also a public or an erased one, or one of a rejected entry.
    fn erase(&mut self) -> Option<()> {
        let (entry_id, count) = *self.rng.pick(&self.known().recorded_writes())?;
        let mut body = v1::BodyErasure {
            legal_basis: "a law".to_owned(),
            ..Default::default()
        };
        let request = if self.rng.per_mille(150) {
            let height = self.history.lock().unwrap().models.len() as u64 - 1;
            let through_height = self.rng.between(1, height);
            body.set_kind(EntryKind::NamedValue);
            body.through_height = through_height;
            body.before_ms = u64::MAX;
            Request::EraseByKind { through_height }
        } else if self.rng.per_mille(if count == 1 { 800 } else { 150 }) {
            body.entry_ids = entry_id.to_bytes();
            Request::EraseById(entry_id)
        } else {
            let position = u16::try_from(self.rng.between(0, count as u64 - 1)).unwrap();
            body.values = ValueId { entry_id, position }.to_bytes().to_vec().into();
            Request::EraseByPosition(entry_id, position.into())
        };
        let entry = self.world.ledger.signed_by_members(
            EntryKind::BodyErasure,
            canonical::encode(&body),
            &GRANTERS,
            self.rng.next(),
        );
        self.submit(entry, request);
        Some(())
    }

    fn rekey(&mut self) -> Option<()> {
        let author = *self.rng.pick(&[PLAIN_AUTHOR, APPROVED_AUTHOR, APPROVER])?;
        let key = self.rng.next();
        let entry = self.world.ledger.rekey(author, key, &OFFICES);
        self.submit(entry, Request::Rekey { author, key });
        Some(())
    }
}

/// Plays one seed, and returns the situations that it has covered.
async fn play(world: Arc<World>) -> BTreeSet<&'static str> {
    begin(&world).await;
    let mut run = Run {
        rng: world.rng.fork(),
        world: world.clone(),
        history: Arc::default(),
        submitted: Vec::new(),
        tasks: JoinSet::new(),
        checks: BTreeMap::new(),
    };
    run.start_nodes().await;
    let registration = world.ledger.register_approved_author(&OFFICES, 0);
    run.submit(registration, Request::Other);
    sleep(Duration::from_secs(2)).await;
    let first_term = world.core(1).unwrap().status().term;
    for _ in 0..STEPS {
        let _ = match run.rng.between(1, 100) {
            1..=43 => run.write(writers::valid_write),
            44..=47 => run.write(writers::false_condition),
            48..=50 => run.write(writers::deletion_without_value),
            51..=65 => run.retry(),
            66..=92 => run.erase(),
            93..=96 => run.rekey(),
            _ => run.change_leader().await,
        };
        let pause_ms = *run.rng.pick(&[0, 0, 5, 150]).unwrap();
        sleep(Duration::from_millis(pause_ms)).await;
    }
    run.start_nodes().await;
    world.settle().await.unwrap();

    let mut history = run.history.lock().unwrap();
    for (_, core) in world.running() {
        let view = core.view().unwrap();
        let expected = &history.model_of(&view).histories;
        readers::check_proofs(&world.ledger.chain, &view, expected, usize::MAX);
        readers::check_names(&world.ledger.chain, &view, expected);
        if core.status().term > first_term {
            history.covered.insert("new leader");
        }
    }
    history.covered.clone()
}

#[test]
fn readers_and_followers_see_the_model_under_every_certificate() {
    let mut covered = BTreeSet::new();
    let seeds = seeds_or(0..3);
    for seed in &seeds {
        println!("CAIRN_SIM_SEED={seed}");
        run_with(*seed, SETUP, async |world| {
            covered.extend(play(world).await)
        });
    }
    if seeds.len() > 1 {
        assert_eq!(covered, SITUATIONS.into());
    }
}

#[test]
fn storms_write_transactions_and_their_erased_values_leave_all_files() {
    use Mechanism::{Backup, ErasureByIds, ErasureOfKind, Kill, Register};
    let setup = Setup {
        mechanisms: [Register, ErasureByIds, ErasureOfKind, Kill, Backup]
            .into_iter()
            .collect(),
        ..SETUP
    };
    let mut marks = BTreeMap::new();
    for seed in 0..3 {
        let run = scenarios::run(seed, setup, Scenario::Storm);
        assert_eq!(run.outcome.err(), None, "seed {seed}");
        marks.extend(run.notes.marks());
    }
    for mark in [
        Mark::TransactionRecorded,
        Mark::TransactionApproved,
        Mark::TransactionConflicted,
        Mark::ValueErasedByPosition,
        Mark::ValuesErasedByKind,
        Mark::RemovalFinished,
    ] {
        assert!(marks.contains_key(&mark), "{}", mark.name());
    }
}
