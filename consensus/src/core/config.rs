//! The configuration of a node's consensus, and errors at its start.

use std::io;
use std::sync::Arc;

use bytes::Bytes;
use cairn_ledger::chain::Chain;
use cairn_ledger::data::state::StateError;
use cairn_ledger::governance::epochs::NodeKeys;
use cairn_storage::{DatabaseVersions, Disk, LogError, StoreError};
use ed25519_dalek::SigningKey;

use crate::cosign::CosignError;
use crate::damage::{DataError, is_damage};
use crate::network::{Clock, Network};
use crate::raft::timing::Timing;
use crate::snapshot::rules::SnapshotRules;
use crate::stop::StopCause;
use crate::threads::Io;

/// The parts and settings of a node's consensus.
pub struct CoreConfig {
    /// This member's `raft_id`.
    pub raft_id: u64,
    /// The ledger's genesis and chain id.
    pub chain: Arc<Chain>,
    /// The member's cosigning key.
    pub cosign_key: SigningKey,
    /// The peer id of the node's network key.
    pub peer_id: Bytes,
    /// The disk of the database `raft/`: log, vote, sign guard.
    pub raft_disk: Arc<dyn Disk>,
    /// Whether `raft/` was copied since this node last ran. The rollback check then waits for all members.
    pub is_copy: bool,
    /// The versions of the database `ledger/`: the state, and its snapshots.
    pub ledger: Arc<dyn DatabaseVersions>,
    /// The size of the cache for pages and values of the map.
    pub map_cache_bytes: usize,
    /// When snapshots are made.
    pub snapshots: SnapshotRules,
    /// The connections to the other members.
    pub network: Arc<dyn Network>,
    /// The wall clock.
    pub clock: Arc<dyn Clock>,
    /// Timeouts and intervals.
    pub timing: Timing,
    /// Whether to use threads.
    pub io: Io,
    /// Makes Raft's random choices, such as election timeouts, repeatable. `None`: they differ in
    /// each run.
    pub seed: Option<u64>,
}

impl CoreConfig {
    pub(super) fn node_keys(&self) -> NodeKeys {
        NodeKeys {
            raft_id: self.raft_id,
            cosign_key: self.cosign_key.verifying_key().to_bytes(),
            peer_id: self.peer_id.clone(),
        }
    }
}

/// Why a node did not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// The ledger has no member with this `raft_id`. Check the configured `raft_id` and genesis
    /// file.
    #[error(
        "the ledger has no member with raft_id {raft_id}; start a new member's node as joining"
    )]
    NotAMember {
        /// The configured `raft_id`.
        raft_id: u64,
    },
    /// The members removed this member.
    #[error(
        "the members removed member {raft_id} in block {height}; do not start this node again. To rejoin, the institution joins as a new member"
    )]
    Removed {
        /// The member's `raft_id`.
        raft_id: u64,
        /// The block with the change.
        height: u64,
    },
    /// The members replaced the keys with which this node was started.
    #[error(
        "the members replaced the keys of member {raft_id} in block {height}; point network_key and cosign_key at the new ones"
    )]
    KeysReplaced {
        /// The member's `raft_id`.
        raft_id: u64,
        /// The block with the change.
        height: u64,
    },
    /// The ledger has other keys for this member. Check the key files.
    #[error(
        "the ledger lists a different cosigning key or network key for member {raft_id}; check the key files. If the \
         keys were rotated while this node was stopped, start it as joining"
    )]
    WrongKey {
        /// The member's `raft_id`.
        raft_id: u64,
    },
    /// The folder belongs to another node. Two nodes must never use the same one.
    #[error("this raft directory belongs to member {found}, not {raft_id}")]
    OtherNode {
        /// The `raft_id` in the folder.
        found: u64,
        /// The configured `raft_id`.
        raft_id: u64,
    },
    /// The genesis allows blocks that do not fit into a frame between members.
    #[error("the genesis allows blocks of {bytes} bytes, more than the {most} that peers can send")]
    BlocksTooLarge {
        /// The block size that the genesis allows.
        bytes: u32,
        /// The block size that a frame can hold.
        most: usize,
    },
    /// The log entries that the state lacks are purged, and no snapshot replaces them.
    #[error(
        "the ledger's state is behind the Raft log: it needs entry {needed} next, but the log is purged up to entry \
         {purged}, and no snapshot covers the gap. If ledger/ in the data directory was moved or replaced, move it \
         back. Otherwise run cairn-node repair with a recent backup of any member. Do not delete raft/"
    )]
    StateBehindLog {
        /// The index of the first entry that the state lacks.
        needed: u64,
        /// The last index that the log no longer has.
        purged: u64,
    },
    /// The state is damaged. `repair::Repair::before_start` can replace it.
    #[error(transparent)]
    DamagedState(Box<StartError>),
    /// The Raft log could not be opened.
    #[error("the Raft log: {0}")]
    Log(#[from] LogError),
    /// The state could not be opened.
    #[error("the ledger's state: {0}")]
    Store(#[from] StoreError),
    /// The ledger's state could not be read.
    #[error(transparent)]
    State(#[from] StateError),
    /// The state contradicts the sign guard or a certificate.
    #[error(transparent)]
    Cosign(#[from] CosignError),
    /// A thread could not be started, or a record could not be read or written.
    #[error("starting: {0}")]
    Io(#[from] io::Error),
    /// The timing settings cannot work, such as election timeouts shorter than heartbeats.
    #[error("timing: {0}")]
    Timing(#[from] openraft::ConfigError),
    /// Raft did not start, for example because a committed entry could not be applied again.
    #[error("Raft: {reason}")]
    Raft {
        /// The kind of failure.
        cause: StopCause,
        /// The failure in words.
        reason: String,
    },
}

impl From<DataError> for StartError {
    fn from(error: DataError) -> Self {
        // The start meets this type only while it opens the state and its snapshots.
        let is_of_state = is_damage(&error) && !matches!(error, DataError::Log(_));
        let error = Self::Io(error.into());
        if is_of_state {
            Self::DamagedState(error.into())
        } else {
            error
        }
    }
}

impl StartError {
    /// Wraps this error in [`Self::DamagedState`] if the state has caused it.
    pub(super) fn blame_state(self, ledger: &dyn DatabaseVersions) -> Self {
        let is_of_state = match &self {
            Self::DamagedState(_) | Self::Log(_) => false,
            Self::Store(error) => is_damage(error),
            Self::State(error) => is_damage(error),
            _ => {
                matches!(self.cause(), Some(StopCause::Storage | StopCause::Apply))
                    && ledger.current().is_ok_and(|disk| disk.damage().is_some())
            }
        };
        if is_of_state {
            Self::DamagedState(self.into())
        } else {
            self
        }
    }

    /// The cause for which the same failure stops a running node. `None`: it occurs only at a start.
    pub fn cause(&self) -> Option<StopCause> {
        match self {
            Self::Log(error) => Some(StopCause::of(error, StopCause::Storage)),
            Self::Store(error) => Some(StopCause::of(error, StopCause::Storage)),
            Self::Io(error) => Some(StopCause::of(error, StopCause::Storage)),
            Self::State(_) => Some(StopCause::Storage),
            Self::DamagedState(error) => error.cause(),
            Self::Cosign(error) => Some(StopCause::of(error, error.cause())),
            Self::Raft { cause, .. } => Some(*cause),
            _ => None,
        }
    }
}

/// Why the cluster was not formed.
#[derive(Debug, thiserror::Error)]
pub enum InitError {
    /// The cluster was formed before, or this node already takes part in it. There is nothing to
    /// do.
    #[error("this node already has a Raft log: the cluster is already bootstrapped")]
    AlreadyFormed,
    /// Too few of the other members answered the rollback check. Start them and try again. If this
    /// node has stopped, its log says why.
    #[error(
        "this node is waiting for the other members to respond to its rollback check: start them, then try again"
    )]
    NotReady,
    /// Raft rejected the request, or has stopped.
    #[error("Raft: {0}")]
    Raft(String),
}
