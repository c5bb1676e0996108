//! Consensus: Raft orders proposals, every node computes the same blocks from them, and members
//! cosign the headers.
//!
//! openraft, the clock and the network are behind interfaces (`types`, [`network`]), so that the
//! simulator runs the same code as a node. Raft tolerates crashes and lost messages, but no
//! malicious members. Cosignatures limit what a malicious leader can do (`cosign`). Rules and
//! proofs are in `ledger`, disks in `storage`, transport, gRPC and admission in `node`.
//!
//! # The path of an entry
//!
//! 1. **Submitted.** [`Core::submit`] accepts an admitted entry. `ordering::submit` passes it to the
//!    leader's `pending::queue`, and `pending::tracker` tracks the entry until it has an outcome. If no block includes
//!    the entry, `ordering::overdue` passes it to the other members, and `leadership::omission` deposes the leader.
//! 2. **Ordered.** On the leader, `ordering::sequencer` creates a proposal from the queued entries. Raft
//!    replicates it (`raft::network`), and commits it once a majority has synced it (`raft::log`).
//! 3. **Applied.** On every node, `raft::state_machine` gives the proposal to `apply::applier`, which
//!    computes the block with `cairn_ledger::engine::apply` and writes it to the state.
//! 4. **Certified.** `cosign` signs the header of a checkpoint, and collects the cosignatures of the
//!    others into a certificate. [`Core::wait`] returns, and [`Core::view`] can prove the entry.
//!
//! # Modules
//!
//! From the top down. A module uses only those below it.
//!
//! | module | contents |
//! |---|---|
//! | `core` | [`Core`]: the start, requests of other members, the status; [`SelfRepair`] |
//! | `ordering` | the write path: submitting, forwarding, overdue entries, the sequencer |
//! | `read_barrier` | confirms that the view has every certified block, for linearizable reads |
//! | `leadership` | elections after a lost leader, stepping down, deposing a leader, leadership transfer |
//! | `certificate_sync` | the exchange of stored certificates, which gives every node the earliest dates |
//! | [`repair`] | replacing a damaged state with another member's |
//! | [`recovery`] | detection of a disk that was rolled back; the certified state during an outage; lost disks, backups, and checks of a stopped node |
//! | `raft` | the adapter to openraft: log, forks, requests of the leader, state machine, snapshot transfer, membership, removal of erased bodies |
//! | `apply` | applying committed entries, installing snapshots |
//! | `pending` | entries without an outcome: the leader's queue, waiting clients, overdue entries, rejections |
//! | `snapshot` | creating, keeping and verifying snapshots of the state; pending erasures |
//! | `damage` | [`DataError`], and [`is_damage`]: whether an error shows damaged data |
//! | `cosign` | cosignatures, certificates, epochs, evidence of equivocation |
//! | `peers` | checks of other members' messages; links, quorum, clocks |
//! | `ledger_state` | the state store, its caches, and the newest view |
//! | `map_changes` | [`MapChanges`]: the keys that the latest blocks changed, for read replicas |
//! | `meter` | [`Meter`]: the progress of long work |
//! | `stop` | [`StopSignal`]: stops the node, and keeps the reason |
//! | `types`, [`network`], `threads` | openraft's types; the interfaces to peers and time; blocking work |

#![cfg_attr(test, allow(clippy::unwrap_used))]
#![cfg_attr(not(test), warn(clippy::disallowed_methods))]

mod apply;
mod certificate_sync;
mod core;
mod cosign;
mod damage;
mod leadership;
mod ledger_state;
mod map_changes;
mod meter;
pub mod network;
mod ordering;
mod peers;
mod pending;
mod raft;
mod read_barrier;
pub mod recovery;
pub mod repair;
mod snapshot;
mod stop;
mod threads;
mod types;

pub use crate::core::Core;
pub use crate::core::backlog::Backlog;
pub use crate::core::compact::CompactError;
pub use crate::core::config::{CoreConfig, InitError, StartError};
pub use crate::core::lag::Lag;
pub use crate::core::self_repair::{RepairHost, SelfRepair};
pub use crate::core::start::check_log_has;
pub use crate::core::status::{CoreStatus, PeerView};
pub use crate::core::submission::{EntryReport, SubmitOutcome};
pub use crate::cosign::CosignError;
pub use crate::cosign::stored_epochs;
pub use crate::damage::{DataError, is_damage, is_disk_full};
pub use crate::leadership::leadership_transfer::TransferError;
pub use crate::map_changes::MapChanges;
pub use crate::meter::Meter;
pub use crate::network::{
    Clock, Inbound, Lane, MAX_FRAME_BYTES, Network, NetworkError, SystemClock,
};
pub use crate::ordering::admission::NotAdmitted;
pub use crate::peers::key_proof::WrongSetting;
pub use crate::peers::quorum::{Cosigners, Quorum};
pub use crate::pending::rejected::SubmitRejected;
pub use crate::raft::snapshot_transfer::receive::STALLED_AFTER;
pub use crate::raft::timing::Timing;
pub use crate::read_barrier::ReadBarrierError;
pub use crate::recovery::log_repair::LogRepair;
pub use crate::recovery::rollback::ResumeError;
pub use crate::snapshot::erasures::{ErasureStep, PendingErasures};
pub use crate::snapshot::rules::SnapshotRules;
pub use crate::stop::{StopCause, StopSignal};
pub use crate::threads::{Io, SIMULATED_ENTRY_CACHE_BYTES};

use std::hash::{BuildHasher as _, RandomState};
use std::sync::{Mutex, MutexGuard, PoisonError};

/// A random secret of this process. No result depends on it, so simulations stay repeatable.
fn secret() -> [u8; 32] {
    let mut secret = [0; 32];
    for (number, part) in secret.as_chunks_mut::<8>().0.iter_mut().enumerate() {
        *part = RandomState::new().hash_one(number).to_be_bytes();
    }
    secret
}

/// Locks a mutex, also after a panic of another thread: the data in our mutexes are consistent
/// between statements.
fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}
