//! What clients request, and what they are told.

use std::fmt;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// The digits of an entry id that a report shows.
const SHORT_ID: usize = 12;

/// One call of a client.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Call {
    /// The client's name in reports.
    pub client: String,
    /// A time before the client sent anything.
    pub start: Duration,
    /// A time after the client had the response.
    pub end: Duration,
    /// The request and the response.
    pub action: Action,
}

/// A request with its response. A read that fails says nothing, and is not recorded.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Action {
    /// A read of one or more names from one state.
    Read(Vec<Seen>),
    /// A put, a deletion or a transaction.
    Write {
        /// Identifies the request. Only calls with the same idempotency key have the same number.
        request: u64,
        /// All of them take effect, or none. Conditions come last.
        writes: Vec<Write>,
        /// What the client was told.
        outcome: Outcome,
    },
}

/// The latest version of a name, as a client has read it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Seen {
    /// The name.
    pub name: String,
    /// 0 if the name was never written.
    pub version: u64,
    /// `None` if the name was never written, or is deleted.
    pub value: Option<String>,
}

/// What a request does with one name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Write {
    /// The name.
    pub name: String,
    /// What becomes of the name.
    pub change: Change,
    /// The version that the name must have.
    pub if_version: Option<u64>,
}

/// What becomes of a name.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Change {
    /// The next version has this value.
    Put(String),
    /// The next version deletes the name.
    Delete,
    /// The name keeps its version, which is only a condition for the other writes.
    Check,
}

impl Change {
    /// The value that is put.
    pub fn value(&self) -> Option<&str> {
        match self {
            Change::Put(value) => Some(value),
            Change::Delete | Change::Check => None,
        }
    }
}

/// What a client was told about a write. Entry ids are in hexadecimal.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Outcome {
    /// The entry with this id has written the values.
    Succeeded(String),
    /// Nothing was recorded, because the names already had the values, or there was no value to delete.
    Unchanged,
    /// The write failed, because a name did not have the expected version, or another write came first.
    Conflict,
    /// The write failed with this reason.
    Failed(String),
    /// One of the entries with these ids may be recorded.
    Unknown(Vec<String>),
    /// The client was killed, so not even the entry ids are known.
    Killed,
}

/// Collects the calls of all clients. Clones share them.
#[derive(Debug, Clone, Default)]
pub struct Recorder(Arc<Mutex<Recorded>>);

#[derive(Debug, Default)]
struct Recorded {
    calls: Vec<Call>,
    latest: Duration,
}

impl Recorder {
    /// The start or the end of a call, `elapsed` after the run began. Each time is later than the one before, so the
    /// order of events survives a clock that stands still.
    pub fn stamp(&self, elapsed: Duration) -> Duration {
        let mut recorded = self.lock();
        recorded.latest = elapsed.max(recorded.latest + Duration::from_nanos(1));
        recorded.latest
    }

    /// Adds a call that has ended.
    pub fn record(&self, call: Call) {
        self.lock().calls.push(call);
    }

    /// All calls so far.
    pub fn calls(&self) -> Vec<Call> {
        self.lock().calls.clone()
    }

    fn lock(&self) -> MutexGuard<'_, Recorded> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

pub(crate) fn short_id(id: &str) -> &str {
    id.get(..SHORT_ID).unwrap_or(id)
}

pub(crate) fn comma_separated(items: impl IntoIterator<Item = impl ToString>) -> String {
    Vec::from_iter(items.into_iter().map(|item| item.to_string())).join(", ")
}

impl fmt::Display for Call {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let start = self.start.as_secs_f64();
        let end = self.end.as_secs_f64();
        write!(out, "{start:.3} s to {end:.3} s, {}: ", self.client)?;
        match &self.action {
            Action::Read(seen) => write!(out, "read {}", comma_separated(seen)),
            Action::Write {
                request,
                writes,
                outcome,
            } => {
                let writes = comma_separated(writes);
                write!(out, "request {request}, {writes}: {outcome}")
            }
        }
    }
}

impl fmt::Display for Seen {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Seen {
            name,
            version,
            value,
        } = self;
        match value {
            Some(value) => write!(out, "{name} = {value:?} (version {version})"),
            None => write!(out, "{name} without a value (version {version})"),
        }
    }
}

impl fmt::Display for Write {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.change {
            Change::Put(value) => write!(out, "put {} = {value:?}", self.name)?,
            Change::Delete => write!(out, "delete {}", self.name)?,
            Change::Check => write!(out, "check {}", self.name)?,
        }
        match self.if_version {
            Some(version) => write!(out, " if version {version}"),
            None => Ok(()),
        }
    }
}

impl fmt::Display for Outcome {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Outcome::Succeeded(id) => write!(out, "succeeded with entry {}", short_id(id)),
            Outcome::Unchanged => write!(out, "unchanged"),
            Outcome::Conflict => write!(out, "failed with a conflict"),
            Outcome::Failed(reason) => write!(out, "failed with {reason}"),
            Outcome::Unknown(ids) => {
                let ids = comma_separated(ids.iter().map(|id| short_id(id)));
                write!(out, "unknown, with the entries [{ids}]")
            }
            Outcome::Killed => write!(out, "killed"),
        }
    }
}
