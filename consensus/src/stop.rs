//! Why a node stops taking part. Any part of the node may stop it, and the first reason counts:
//! later ones are consequences of it.

use std::fmt;
use std::sync::{Arc, OnceLock};

use tokio::sync::watch;

/// The kind of reason for which a node stopped.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StopCause {
    /// The Raft log, the sign guard, the state or a snapshot could not be read or written.
    Storage,
    /// The same, because no space is left.
    DiskFull,
    /// A committed entry could not be applied, or a snapshot not be installed.
    Apply,
    /// The node has another block than the members certified, or than it signed before.
    Diverged,
    /// The node's data are older than what it signed.
    RolledBack,
    /// The same, found only after the node had been resumed, so it may have signed on old data.
    ResumedOnCopy,
    /// The members know the node under another `raft_id`.
    WrongRaftId,
    /// The member cannot return safely after the loss of its disk.
    RecoveryRefused,
    /// Raft ended without an error.
    ShutDown,
    /// A thread or a task panicked, which is a bug.
    Panic,
}

impl StopCause {
    /// Whether a failed read or write may be all that is wrong, so that another state could help.
    pub(crate) fn is_of_storage(self) -> bool {
        matches!(
            self,
            StopCause::Storage | StopCause::DiskFull | StopCause::Apply
        )
    }
}

/// Stops a node, and tells why it stopped. Clones share the reason, and keep no database open.
#[derive(Debug, Clone, Default)]
pub struct StopSignal {
    cause: Arc<OnceLock<StopCause>>,
    reason: watch::Sender<Option<String>>,
}

impl StopSignal {
    /// Stops the node, unless it has stopped already. `reason` is for operators.
    pub fn stop(&self, cause: StopCause, reason: impl fmt::Display) {
        if self.cause.set(cause).is_ok() {
            self.reason.send_replace(Some(reason.to_string()));
        }
    }

    /// Why the node stopped. `None` while it takes part.
    pub fn cause(&self) -> Option<StopCause> {
        self.cause.get().copied()
    }

    /// The reason in words. `None` while the node takes part.
    pub fn reason(&self) -> Option<String> {
        self.reason.borrow().clone()
    }

    /// The same, for whoever waits for a stop.
    pub fn subscribe(&self) -> watch::Receiver<Option<String>> {
        self.reason.subscribe()
    }
}
