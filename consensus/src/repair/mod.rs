//! Replaces a damaged state with a copy from another member.
//!
//! The node copies a member's newest certified state record by record, verifies it, applies its own Raft log to it, and
//! switches with one rename. Until then it changes nothing, and a running node takes part as before. The vote, the sign
//! guard and the Raft log are only read. `crate::SelfRepair` decides when a repair is due.
//!
//! Records are sent, and not files as for Raft's snapshots. RocksDB therefore never opens a file from an untrusted
//! member. A sender whose own disk is damaged also detects the damage, and is not mistaken for a dishonest node.
//!
//! A node that still takes part accepts only the state of a block that it has applied itself. A node that has stopped
//! because of damage receives no entries, so it also accepts a certified block beyond the end of its log, with the
//! checks of a Raft snapshot. It takes the list of voters from the sender only then, or if neither its state nor a
//! snapshot has one. No entry after that block is dropped.
//!
//! - `history`: the repairs so far, and their daily limit.
//! - `messages`, `send`: the protocol, and the sender's side.
//! - `fetch`: queries the members in turn, and verifies what they send.
//! - `own_log`: where that state lies in this node's Raft log.
//! - `switch`: brings that state up to date, and makes it the state in use.

mod fetch;
mod history;
mod messages;
mod own_log;
pub(crate) mod send;
mod switch;

use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, Mutex};

use cairn_ledger::chain::Chain;
use cairn_ledger::governance::epochs::Epochs;
use cairn_storage::{DatabaseVersions, Disk, LogStore, StateStore};
use tokio::sync::OwnedMutexGuard;

pub use self::history::{History, Refusal};
use crate::apply::installer::Installer;
use crate::cosign::stored_epochs;
use crate::damage::DataError;
use crate::locked;
use crate::meter::Meter;
use crate::network::Network;
use crate::recovery::replay::position_of;
use crate::snapshot::stored_positions;
use crate::stop::StopSignal;
use crate::threads::Io;
use crate::types::Position;

/// Why the state was not replaced. It is as before.
#[derive(Debug, thiserror::Error)]
pub enum Obstacle {
    /// The reason for each member. Try again later.
    #[error("no member can send its state{}", list(.0))]
    NoSender(BTreeMap<u64, String>),
    /// Try again once there is space.
    #[error(
        "the disk has too little space for a second copy of the state: {} MiB are free, and {} MiB are needed",
        free >> 20,
        needed.div_ceil(1 << 20)
    )]
    NoSpace {
        /// The free bytes.
        free: u64,
        /// The free bytes with which a repair begins.
        needed: u64,
    },
    /// The leader's snapshot is arriving, which replaces the state, too.
    #[error("a snapshot from the leader is arriving")]
    SnapshotArrives,
    /// The node's data may be evidence, and have to be kept.
    #[error(
        "this node has computed or signed a block {height} that conflicts with the other members' state"
    )]
    Diverged {
        /// The block.
        height: u64,
    },
    /// The node has stopped for a reason that another state does not remove.
    #[error("this node has stopped for a reason other than damage")]
    Stopped,
    /// This node's own disk or Raft log has failed.
    #[error("an error on this node: {0}")]
    Local(#[from] DataError),
}

fn list(reasons: &BTreeMap<u64, String>) -> String {
    let reasons = reasons.iter();
    let reasons = reasons.map(|(member, reason)| format!("; member {member}: {reason}"));
    reasons.collect()
}

impl From<std::io::Error> for Obstacle {
    fn from(error: std::io::Error) -> Self {
        Self::Local(error.into())
    }
}

/// A repair that has succeeded.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Repaired {
    /// The member whose state was taken.
    pub sender: u64,
    /// The certified block of that state.
    pub height: u64,
}

/// What lasts from one attempt to the next. Clones share it.
#[derive(Clone)]
pub struct Repair {
    meter: Arc<Meter>,
    false_senders: Arc<Mutex<BTreeSet<u64>>>,
}

impl Default for Repair {
    fn default() -> Self {
        Repair {
            meter: Arc::new(Meter::new(|line| tracing::info!("{line}"))),
            false_senders: Arc::default(),
        }
    }
}

/// The parts of a node that cannot start on its state.
pub struct Unstarted {
    /// The member's `raft_id`.
    pub raft_id: u64,
    /// The ledger's genesis and chain id.
    pub chain: Arc<Chain>,
    /// The members, as far as they are known without the state.
    pub epochs: Epochs,
    /// The disk of the database `raft/`.
    pub raft_disk: Arc<dyn Disk>,
    /// The versions of the database `ledger/`. The current one need not open.
    pub ledger: Arc<dyn DatabaseVersions>,
    /// The connections to the other members.
    pub network: Arc<dyn Network>,
    /// Whether to use threads.
    pub io: Io,
}

impl Repair {
    /// The present step, with the time that is left.
    pub fn progress(&self) -> Option<String> {
        self.meter.describe()
    }

    /// The members that have sent a false state. They are not asked again.
    pub fn false_senders(&self) -> BTreeSet<u64> {
        locked(&self.false_senders).clone()
    }

    /// Makes one attempt for a node that cannot start. After a success, open its databases again, and start it.
    pub async fn before_start(&self, node: &Unstarted) -> Result<Repaired, Obstacle> {
        let log = LogStore::open(node.raft_disk.clone()).map_err(DataError::from)?;
        let old = node.ledger.current().map(StateStore::new_unchecked).ok();
        let of_state = old.as_ref().and_then(|old| position_of(old).ok());
        let positions = of_state.into_iter().chain(stored_positions(&*node.ledger));
        let position = positions.max_by_key(|position| position.last_applied);
        let stored = old.as_ref().map(|old| stored_epochs(&node.chain, old));
        let stored = stored.and_then(Result::ok);
        let newer = stored.filter(|stored| stored.newest().epoch > node.epochs.newest().epoch);
        let attempt = Attempt {
            _reserved: None,
            repair: self.clone(),
            me: node.raft_id,
            chain: node.chain.clone(),
            epochs: newer.unwrap_or_else(|| node.epochs.clone()),
            log: Arc::new(log),
            versions: node.ledger.clone(),
            network: node.network.clone(),
            old,
            node: Node::Unstarted(position.unwrap_or_default()),
            io: node.io,
        };
        attempt.run().await
    }
}

/// The node whose state is replaced.
pub(crate) enum Node {
    /// With the newest position that its state or a snapshot still shows.
    Unstarted(Position),
    /// It takes part, or has stopped and still serves reads.
    Started(Arc<Installer>, StopSignal),
}

impl Node {
    /// The last entry that it has applied. All up to there are committed.
    fn position(&self) -> Position {
        match self {
            Node::Unstarted(position) => position.clone(),
            Node::Started(installer, _) => installer.applier.position(),
        }
    }

    /// Whether it receives and applies entries. Fails if its data have to be left alone.
    fn takes_part(&self) -> Result<bool, Obstacle> {
        let Node::Started(_, stopped) = self else {
            return Ok(false);
        };
        match stopped.cause() {
            None => Ok(true),
            Some(cause) if cause.is_of_storage() => Ok(false),
            Some(_) => Err(Obstacle::Stopped),
        }
    }
}

/// One attempt, in which each member is asked once.
pub(crate) struct Attempt {
    /// On a node that has started, this keeps the Raft log from being purged, and others from beginning a database
    /// version.
    pub(crate) _reserved: Option<OwnedMutexGuard<()>>,
    pub(crate) repair: Repair,
    pub(crate) me: u64,
    pub(crate) chain: Arc<Chain>,
    pub(crate) epochs: Epochs,
    pub(crate) log: Arc<LogStore>,
    pub(crate) versions: Arc<dyn DatabaseVersions>,
    pub(crate) network: Arc<dyn Network>,
    /// The damaged state, if it opens. Any read of it may fail.
    pub(crate) old: Option<StateStore>,
    pub(crate) node: Node,
    pub(crate) io: Io,
}

impl Attempt {
    /// Dropping the future cancels the work.
    pub(crate) async fn run(self) -> Result<Repaired, Obstacle> {
        let this = Arc::new(self);
        let repaired = async {
            let fetched = this.fetch().await?;
            let repaired = Repaired {
                sender: fetched.sender,
                height: fetched.height,
            };
            this.switch_to(fetched).await.map(|()| repaired)
        };
        let repaired = repaired.await;
        this.drop_unused().await;
        repaired
    }
}

impl Drop for Attempt {
    fn drop(&mut self) {
        // An erasure waits for the version that a cancelled attempt has begun.
        self.versions.abort();
        self.repair.meter.end();
    }
}
