//! Power failures at given points inside a node's own operations, where no external event could
//! cause one.
//!
//! One failpoint is set at a time. When it triggers, the node's network stops at once, and its
//! disks too if the operation writes to them. The scenario then switches the node off.

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use tokio::sync::watch;

/// The point at which the power fails.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum CrashPoint {
    /// Before a cosignature is sent.
    Cosigning,
    /// Before the next part of a snapshot is written.
    Receiving,
    /// After a snapshot was verified, and before the pointer file names it.
    Adopting,
    /// Right after the pointer file was changed.
    Adopted,
}

impl CrashPoint {
    /// The points during an install.
    pub const INSTALL: [CrashPoint; 3] = [
        CrashPoint::Receiving,
        CrashPoint::Adopting,
        CrashPoint::Adopted,
    ];
}

/// The node and the point at which its power fails. Without a node, the first one that gets there
/// fails.
#[derive(Debug, Clone, Copy)]
pub struct Failpoint {
    pub node: Option<u64>,
    pub point: CrashPoint,
}

/// The failpoint of a simulation. Clones share it.
#[derive(Debug, Clone)]
pub struct Failpoints {
    set: Arc<Mutex<Option<Failpoint>>>,
    triggered: watch::Sender<Option<u64>>,
}

impl Default for Failpoints {
    fn default() -> Self {
        Self {
            set: Arc::default(),
            triggered: watch::Sender::new(None),
        }
    }
}

impl Failpoints {
    fn failpoint(&self) -> MutexGuard<'_, Option<Failpoint>> {
        self.set.lock().unwrap_or_else(PoisonError::into_inner)
    }

    pub fn set(&self, failpoint: Failpoint) {
        *self.failpoint() = Some(failpoint);
    }

    /// Removes the failpoint if it has not triggered yet.
    pub fn disarm(&self) {
        *self.failpoint() = None;
    }

    /// Whether the power of `node` fails now, at `point`.
    pub fn triggers(&self, node: u64, point: CrashPoint) -> bool {
        let mut failpoint = self.failpoint();
        let meant = |failpoint: &mut Failpoint| {
            failpoint.point == point && failpoint.node.is_none_or(|of| of == node)
        };
        // Only one at a time: the previous failure was not handled yet.
        if self.triggered.borrow().is_some() || failpoint.take_if(meant).is_none() {
            return false;
        }
        self.triggered.send_replace(Some(node));
        true
    }

    /// Whether the power of `node` has failed and it was not switched off yet.
    pub fn has_triggered(&self, node: u64) -> bool {
        *self.triggered.borrow() == Some(node)
    }

    /// Waits until the power of a node has failed.
    pub async fn triggered(&self) {
        let mut triggered = self.triggered.subscribe();
        let _ = triggered.wait_for(Option::is_some).await;
    }

    /// The node whose power has failed. Each failure is returned once.
    pub fn take_triggered(&self) -> Option<u64> {
        self.triggered.send_replace(None)
    }
}
