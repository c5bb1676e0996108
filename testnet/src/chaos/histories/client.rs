//! The loop of one client: it reads, writes, and sometimes is killed and repeats a write from a new process.

use std::time::Duration;

use cairn_history::{Action, Call, Outcome, Seen, Task};
use tokio::time::{sleep, timeout};

use super::front_ends::{FrontEnd, Session};
use super::register::{Endpoints, Register, Request};
use crate::workload::rng::Rng;

/// The timeouts of sessions, in seconds. The short ones end during most faults, and the longest one outlasts them.
const TIMEOUTS_S: [u64; 4] = [1, 2, 4, 12];
/// The longest pause between two tasks. Shorter pauses would leave the nodes too little of a small machine.
const MAX_PAUSE_MS: u64 = 400;
/// A client is killed at most this long after a write has begun. That covers a whole write on an idle ledger.
const MAX_KILL_DELAY_MS: u64 = 300;
/// The most calls with one idempotency key.
const MAX_CALLS: usize = 3;

struct Client<'a> {
    register: &'a Register,
    front_end: &'a FrontEnd,
    name: String,
    rng: Rng,
    session: Option<Session>,
}

/// Runs tasks until the run is over.
pub(super) async fn run(
    register: &Register,
    front_end: &FrontEnd,
    name: String,
    rng: Rng,
) -> anyhow::Result<()> {
    let mut client = Client {
        register,
        front_end,
        name,
        rng,
        session: None,
    };
    while !register.is_over.get() {
        client.perform(Task::new(client.rng.next())).await?;
        // A new session has other nodes and another timeout, and does not remember the writes of the old one.
        if client.rng.below(20) == 0 {
            client.session = None;
        }
        sleep(client.rng.millis(MAX_PAUSE_MS)).await;
    }
    Ok(())
}

impl Client<'_> {
    async fn perform(&mut self, task: Task) -> anyhow::Result<()> {
        let names = task.names();
        let mut seen = Vec::new();
        for names in names.chunks(self.front_end.names_per_read()) {
            match self.read(names).await? {
                Some(found) => seen.extend(found),
                None => return Ok(()),
            }
        }
        let writes = task.writes(&seen);
        if writes.is_empty() {
            return Ok(());
        }
        let number = self.register.new_request();
        // For a write without a condition, `is_new` would not tell a repetition from a value that was there already.
        let has_key = self.front_end.has_idempotency_keys()
            && writes[0].if_version.is_some()
            && self.rng.below(2) == 0;
        let request = Request {
            number,
            writes,
            idempotency_key: has_key.then(|| format!("request {number}")),
        };
        for _ in 0..MAX_CALLS {
            let outcome = self.write(&request).await?;
            let is_open = matches!(outcome, Outcome::Unknown(_) | Outcome::Killed);
            if !has_key || !(is_open || self.rng.below(8) == 0) {
                break;
            }
            self.session = None;
        }
        Ok(())
    }

    async fn read(&mut self, names: &[String]) -> anyhow::Result<Option<Vec<Seen>>> {
        let mut session = self.take_session().await?;
        let start = self.register.now();
        let seen = session.read(self.register, names).await?;
        if let Some(seen) = &seen {
            self.record(start, Action::Read(seen.clone()));
        }
        self.session = Some(session);
        Ok(seen)
    }

    async fn write(&mut self, request: &Request) -> anyhow::Result<Outcome> {
        let mut session = self.take_session().await?;
        let lifetime = if self.rng.below(12) == 0 {
            self.rng.millis(MAX_KILL_DELAY_MS)
        } else {
            Duration::MAX
        };
        let start = self.register.now();
        let outcome = timeout(lifetime, session.write(self.register, request)).await;
        let outcome = outcome.unwrap_or(Ok(Outcome::Killed))?;
        // Dropping the session kills its process.
        self.session = (outcome != Outcome::Killed).then_some(session);
        let action = Action::Write {
            request: request.number,
            writes: request.writes.clone(),
            outcome: outcome.clone(),
        };
        self.record(start, action);
        Ok(outcome)
    }

    async fn take_session(&mut self) -> anyhow::Result<Session> {
        if let Some(session) = self.session.take() {
            return Ok(session);
        }
        let mut nodes = self.register.nodes.clone();
        nodes.sort_by_cached_key(|_| self.rng.next());
        // A client with one node cannot avoid a node that is behind or cut off.
        if self.rng.below(3) == 0 {
            nodes.truncate(1);
        }
        let seconds = self.rng.pick(&TIMEOUTS_S).copied().unwrap_or(1);
        let endpoints = Endpoints {
            nodes,
            timeout: Duration::from_secs(seconds),
        };
        Session::open(self.front_end, self.register, endpoints).await
    }

    fn record(&self, start: Duration, action: Action) {
        self.register.recorder.record(Call {
            client: self.name.clone(),
            start,
            end: self.register.now(),
            action,
        });
    }
}
