//! The configuration of a node's consensus, and errors at its start.

use std::io;
use std::sync::Arc;

use cairn_ledger::chain::Chain;
use cairn_ledger::state::StateError;
use cairn_storage::{DatabaseVersions, Disk, LogError, StoreError};
use ed25519_dalek::SigningKey;

use crate::cosign::CosignError;
use crate::network::{Clock, Network};
use crate::raft::timing::Timing;
use crate::snapshot::rules::SnapshotRules;
use crate::threads::Io;

/// The parts and settings of a node's consensus.
pub struct CoreConfig {
    /// This member's `raft_id`.
    pub raft_id: u64,
    /// The ledger's genesis and chain id.
    pub chain: Arc<Chain>,
    /// The member's cosigning key.
    pub cosign_key: SigningKey,
    /// The disk of the database `raft/`: log, vote, sign guard.
    pub raft_disk: Arc<dyn Disk>,
    /// The versions of the database `ledger/`: the state, and its snapshots.
    pub ledger: Arc<dyn DatabaseVersions>,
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
    /// The ledger has another cosigning key for this member. Check the key file.
    #[error(
        "the ledger lists another cosigning key for member {raft_id}; after a rotation start the node as joining until it has caught up"
    )]
    WrongKey {
        /// The member's `raft_id`.
        raft_id: u64,
    },
    /// The folder belongs to another node. Two nodes must never use the same one.
    #[error("this raft folder belongs to member {found}, not {raft_id}")]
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
    /// Raft did not start.
    #[error("Raft: {0}")]
    Raft(String),
}

/// Why the cluster was not formed.
#[derive(Debug, thiserror::Error)]
pub enum InitError {
    /// The cluster was formed before, or this node already takes part in it. There is nothing to
    /// do.
    #[error("this node already has a Raft log: the cluster is formed")]
    AlreadyFormed,
    /// Too few of the other members answered what this node voted for and signed before. Start them
    /// and try again. If this node has stopped, its log says why.
    #[error(
        "this node still asks the other members what it voted for and signed before: start them, then try again"
    )]
    NotReady,
    /// Raft rejected the request, or has stopped.
    #[error("Raft: {0}")]
    Raft(String),
}
