//! What the API and the metrics read from: a member's consensus, or a replica's copy.

use std::sync::Arc;

use cairn_consensus::{Clock as _, Core, MapChanges, StopCause, SystemClock};
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::data::state::StateError;
use cairn_ledger::governance::epochs::Epochs;
use cairn_proto::v1;
use cairn_storage::View;
use tokio::sync::watch;

use crate::replica::Replica;

/// The running node, in either of its roles.
#[derive(Clone)]
pub enum Backend {
    Member(Core),
    Replica(Arc<Replica>),
}

/// The source of certified views, from which proofs are made.
pub trait Views {
    /// The newest certified view.
    fn view(&self) -> Option<Arc<View>>;

    /// The member sets, at least up to the epoch of a view that was taken before.
    fn known_epochs(&self) -> Arc<Epochs>;
}

impl Views for Core {
    fn view(&self) -> Option<Arc<View>> {
        Core::view(self)
    }

    fn known_epochs(&self) -> Arc<Epochs> {
        self.epochs().borrow().clone()
    }
}

impl Views for Backend {
    fn view(&self) -> Option<Arc<View>> {
        match self {
            Backend::Member(core) => core.view(),
            Backend::Replica(replica) => replica.view(),
        }
    }

    fn known_epochs(&self) -> Arc<Epochs> {
        match self {
            Backend::Member(core) => core.known_epochs(),
            Backend::Replica(replica) => replica.epochs(),
        }
    }
}

impl Backend {
    /// The consensus core, if this node is a member.
    pub fn core(&self) -> Option<&Core> {
        match self {
            Backend::Member(core) => Some(core),
            Backend::Replica(_) => None,
        }
    }

    /// The newest certificate. It is updated for a later checkpoint and for newer cosignatures.
    pub fn certified(&self) -> watch::Receiver<Option<Arc<CertifiedCheckpoint>>> {
        match self {
            Backend::Member(core) => core.certified(),
            Backend::Replica(replica) => replica.certified(),
        }
    }

    /// True from the start until the view has caught up with the ledger, or has failed to.
    pub fn is_starting(&self) -> watch::Receiver<bool> {
        match self {
            Backend::Member(core) => core.is_starting(),
            Backend::Replica(replica) => replica.is_starting(),
        }
    }

    /// The certified checkpoint at `height`. A replica has only its newest one.
    pub fn checkpoint_at(&self, height: u64) -> Result<Option<v1::Checkpoint>, StateError> {
        match self {
            Backend::Member(core) => core.checkpoint_at(height),
            Backend::Replica(replica) => {
                let view = replica.view().filter(|view| view.height() == height);
                Ok(view.map(|view| view.checkpoint().to_proto()))
            }
        }
    }

    /// The keys that the latest blocks have changed.
    pub fn map_changes(&self) -> &MapChanges {
        match self {
            Backend::Member(core) => core.map_changes(),
            Backend::Replica(replica) => &replica.changes,
        }
    }

    /// Why this member stopped taking part, or this replica stopped following. `None` while it runs normally.
    pub fn stopped(&self) -> watch::Receiver<Option<String>> {
        match self {
            Backend::Member(core) => core.stopped(),
            Backend::Replica(replica) => replica.stopped(),
        }
    }

    /// The kind of that reason.
    pub fn stop_cause(&self) -> Option<StopCause> {
        match self {
            Backend::Member(core) => core.stop_signal().cause(),
            Backend::Replica(replica) => replica.stop_cause(),
        }
    }

    /// The time that this node uses, in milliseconds since 1970.
    pub fn now_ms(&self) -> u64 {
        match self {
            Backend::Member(core) => core.now_ms(),
            Backend::Replica(_) => SystemClock.now_ms(),
        }
    }
}
