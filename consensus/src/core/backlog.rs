//! The work that waits for the threads of consensus, from which a node can tell that one of them hangs.

use openraft::async_runtime::watch::WatchReceiver as _;

use super::Core;
use crate::raft::handle::read_state;

/// Where each thread stands, if work waits for it. A value that stays the same shows no progress.
#[derive(Debug, Clone, Copy, Default)]
pub struct Backlog {
    /// The first entry of the Raft log that is written, but not synced.
    pub unsynced: Option<u64>,
    /// The newest block, if later entries are committed.
    pub unapplied: Option<u64>,
}

impl Core {
    /// Returns when Raft has answered. Nothing waits in a node that has stopped taking part.
    pub async fn backlog(&self) -> Backlog {
        let shared = &self.shared;
        if shared.stopped.cause().is_some() || read_state(&shared.raft, |_| ()).await.is_err() {
            return Backlog::default();
        }
        let is_applying = {
            let metrics = shared.raft.metrics();
            let metrics = metrics.borrow_watched();
            metrics.local_committed.map(|id| id.index) > metrics.last_applied.map(|id| id.index)
        };
        let next = shared.durable.borrow().next;
        Backlog {
            unsynced: (shared.log.last_index() >= Some(next)).then_some(next),
            unapplied: is_applying.then(|| shared.certifier.progress().tip),
        }
    }
}
