//! The tasks of one client: it reads, writes, and sometimes is killed and repeats a write with its idempotency key.

use std::time::Duration;

use cairn_history::{Action, Call, Change, Outcome, Seen, Task, Write};
use cairn_ledger::apps::kv::prove::Source;
use cairn_ledger::apps::kv::{Put, decide, latest_key};
use cairn_ledger::data::records::Bodies;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::{self, Content};
use cairn_sim::registers::{PLAIN_AUTHOR, name_hash};
use cairn_sim::rng::Rng;
use cairn_storage::View;
use tokio::time::{Instant, sleep, timeout};

use super::{Bug, Run, library, plain};

/// The timeouts of calls. The short ones end during most faults, and the longest one outlasts them.
const TIMEOUTS_MS: [u64; 4] = [200, 600, 1_500, 5_000];
/// The most calls with one idempotency key.
const MAX_CALLS: usize = 3;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Kind {
    Library,
    Plain,
}

pub struct Client<'a> {
    pub run: &'a Run,
    pub rng: Rng,
    kind: Kind,
    name: String,
}

pub fn text(value: &[u8]) -> String {
    String::from_utf8(value.to_vec()).unwrap()
}

/// The write as the ledger's clients take it. All values and deletions are public.
pub fn ledger_write(write: &Write) -> decide::Write {
    let name = write.name.clone();
    match &write.change {
        Change::Put(value) => decide::Write::from(Put {
            name,
            value: value.clone().into(),
            is_public: true,
            if_version: write.if_version,
        }),
        Change::Delete => {
            let mut deletion = decide::Write::deletion(name, String::new(), write.if_version);
            deletion.put.is_public = true;
            deletion
        }
        Change::Check => decide::Write::condition(name, write.if_version.unwrap()),
    }
}

impl<'a> Client<'a> {
    pub fn new(run: &'a Run, kind: Kind, number: u32) -> Self {
        Client {
            run,
            rng: run.nodes.world.rng.fork(),
            kind,
            name: format!("{kind:?} {number}"),
        }
    }

    pub async fn run(self) {
        while !self.run.is_over.get() {
            self.perform(Task::new(self.rng.next())).await;
            let pause_ms = *self.rng.pick(&[1, 1, 100, 800]).unwrap();
            sleep(Duration::from_millis(pause_ms)).await;
        }
    }

    pub fn any_node(&self) -> u64 {
        *self.rng.pick(&self.run.nodes.world.ids()).unwrap()
    }

    pub fn any_deadline(&self) -> Instant {
        Instant::now() + Duration::from_millis(*self.rng.pick(&TIMEOUTS_MS).unwrap())
    }

    async fn perform(&self, task: Task) -> Option<()> {
        let mut names = task.names();
        let is_unconditional = names.is_empty();
        // The ledger has only conditional writes, so a plain client has to read the version.
        if is_unconditional && self.kind == Kind::Plain {
            names = task
                .writes(&[])
                .into_iter()
                .map(|write| write.name)
                .collect();
        }
        let seen = if names.is_empty() {
            Vec::new()
        } else {
            self.read(self.any_node(), &names).await?
        };
        let mut writes = task.writes(&seen);
        for (write, seen) in writes.iter_mut().zip(&seen) {
            if write.change == Change::Delete && seen.value.is_none() {
                return Some(());
            }
            write.if_version = Some(seen.version);
        }
        if writes.is_empty() {
            return Some(());
        }
        let request = self.run.requests.get() + 1;
        self.run.requests.set(request);
        // For a write without a condition, the result would not tell a repetition from a value that was there already.
        let has_key = self.kind == Kind::Library && !is_unconditional && self.rng.per_mille(500);
        let idempotency_key = has_key.then(|| format!("request {request}"));
        for _ in 0..MAX_CALLS {
            let outcome = self
                .write(request, &writes, idempotency_key.as_deref())
                .await;
            let is_open = matches!(outcome, Outcome::Unknown(_) | Outcome::Killed);
            if !has_key || !(is_open || self.rng.per_mille(150)) {
                break;
            }
            sleep(Duration::from_millis(self.rng.between(0, 500))).await;
        }
        Some(())
    }

    /// A linearizable read of all names at one node. `None`: the read has failed.
    async fn read(&self, node: u64, names: &[String]) -> Option<Vec<Seen>> {
        let start = self.run.now();
        let nodes = &self.run.nodes;
        let has_barrier = nodes.bug != Some(Bug::NoReadBarrier);
        let view = nodes.view(node, has_barrier, self.any_deadline()).await?;
        let hashes = Vec::from_iter(names.iter().map(|name| name_hash(PLAIN_AUTHOR, name)));
        let seen = |(name, latest): (&String, Option<verify::Version>)| {
            let (version, value) = match latest.map(|latest| (latest.state.version, latest.content))
            {
                None => (0, None),
                Some((version, Content::Deleted(_))) => (version, None),
                Some((version, Content::Present(value))) => (version, Some(text(&value))),
                Some((_, content)) => panic!("the public value of {name} is {content:?}"),
            };
            let name = name.clone();
            Seen {
                name,
                version,
                value,
            }
        };
        let latest = self.latest_versions(&view, &hashes, None);
        let seen = Vec::from_iter(names.iter().zip(latest).map(seen));
        self.record(start, Action::Read(seen.clone()));
        Some(seen)
    }

    /// Proves and verifies versions, as `BatchGetValues` and its client do.
    pub fn latest_versions(
        &self,
        view: &View,
        hashes: &[Hash],
        at_tree_size: Option<u64>,
    ) -> Vec<Option<verify::Version>> {
        let source = Source {
            state: view,
            prove: &|key| view.prove(key),
            checkpoint: view.checkpoint().to_proto(),
            epoch_changes: Vec::new(),
            bodies: Bodies::Public,
        };
        let keys = Vec::from_iter(hashes.iter().map(latest_key));
        let proofs = view.prove_many(&keys).unwrap();
        let response = source.values(hashes, proofs, at_tree_size).unwrap();
        let chain = &self.run.nodes.world.ledger.chain;
        verify::latest_values(chain, view.checkpoint(), hashes, at_tree_size, &response).unwrap()
    }

    async fn write(
        &self,
        request: u64,
        writes: &[Write],
        idempotency_key: Option<&str>,
    ) -> Outcome {
        let start = self.run.now();
        let lifetime = if self.rng.per_mille(60) {
            Duration::from_millis(self.rng.between(0, 60))
        } else {
            Duration::MAX
        };
        let call = async {
            match self.kind {
                Kind::Library => library::write(self, writes, idempotency_key).await,
                Kind::Plain => plain::write(self, request, writes).await,
            }
        };
        let outcome = timeout(lifetime, call).await.unwrap_or(Outcome::Killed);
        let action = Action::Write {
            request,
            writes: writes.to_vec(),
            outcome: outcome.clone(),
        };
        self.record(start, action);
        outcome
    }

    fn record(&self, start: Duration, action: Action) {
        self.run.recorder.record(Call {
            client: self.name.clone(),
            start,
            end: self.run.now(),
            action,
        });
    }
}
