//! What the clients and the faults of a run share.

use std::cell::{Cell, RefCell};
use std::net::SocketAddr;
use std::path::PathBuf;
use std::time::{Duration, Instant};

use cairn_history::{Change, Recorder, Write};
use cairn_ledger::chain::Chain;
use cairn_ledger::hash::Hash;

use crate::harness::programs::Programs;

/// The register that all clients use, and the calls so far.
pub(super) struct Register {
    pub(super) chain: Chain,
    pub(super) author: Hash,
    /// The file of the author's newest key that is certified.
    pub(super) key: RefCell<PathBuf>,
    /// The founders' nodes, and then the node that joins and leaves.
    pub(super) nodes: Vec<SocketAddr>,
    pub(super) programs: Programs,
    /// Where clients run and keep their files.
    pub(super) folder: PathBuf,
    pub(super) recorder: Recorder,
    pub(super) began: Instant,
    pub(super) next_request: Cell<u64>,
    /// Whether the clients should end.
    pub(super) is_over: Cell<bool>,
}

/// A put, a deletion or a transaction.
pub(super) struct Request {
    pub(super) number: u64,
    pub(super) writes: Vec<Write>,
    pub(super) idempotency_key: Option<String>,
}

/// The settings of a session.
pub(super) struct Endpoints {
    pub(super) nodes: Vec<SocketAddr>,
    pub(super) timeout: Duration,
}

impl Request {
    /// The puts and deletions.
    pub(super) fn changes(&self) -> impl Iterator<Item = &Write> {
        self.writes
            .iter()
            .filter(|write| write.change != Change::Check)
    }

    /// The name and the required version of each condition.
    pub(super) fn conditions(&self) -> impl Iterator<Item = (&str, u64)> {
        let checks = self
            .writes
            .iter()
            .filter(|write| write.change == Change::Check);
        checks.filter_map(|write| Some((write.name.as_str(), write.if_version?)))
    }
}

impl Register {
    /// The start or the end of a call.
    pub(super) fn now(&self) -> Duration {
        self.recorder.stamp(self.began.elapsed())
    }

    pub(super) fn new_request(&self) -> u64 {
        self.next_request.set(self.next_request.get() + 1);
        self.next_request.get()
    }
}

/// The addresses as URLs.
pub(super) fn urls(nodes: &[SocketAddr]) -> Vec<String> {
    nodes.iter().map(|node| format!("http://{node}")).collect()
}
