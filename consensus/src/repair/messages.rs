//! The messages with which a member fetches another's state. They use the snapshot lane.

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::types::{Payload, StoredMembership};

/// The most bytes of records in one part, unless a single record is longer.
pub(super) const MAX_PART_BYTES: usize = 2 << 20;
/// The most records in one part. Each takes memory beside its bytes.
pub(super) const MAX_PART_RECORDS: usize = 32_768;

/// The time after which both sides give up on a state of this size: the sender must not keep it for ever, and a liar must
/// not keep the receiver waiting.
pub(super) fn time_for(bytes: u64) -> Duration {
    const MIN_BYTES_PER_SECOND: u64 = 128 << 10;
    Duration::from_secs(600 + bytes / MIN_BYTES_PER_SECOND)
}

/// How long both sides wait for a broken link, when the transfer has `lasted` so long. A longer wait would cost more
/// than a new beginning with another member. The minimum is twice the lane's deadline.
pub(super) fn patience(lasted: Duration) -> Duration {
    lasted.clamp(Duration::from_secs(30), Duration::from_secs(600))
}

/// A request of the receiver.
#[derive(Debug, Serialize, Deserialize)]
pub(super) enum Request {
    /// Asks for the newest certified state. The answer is an [`Offer`].
    Open { known_epoch: u64 },
    /// Asks for the records of the state at `height`, from the key `from` on. The answer is a [`Part`].
    Read {
        height: u64,
        from: Payload,
        bytes: u32,
    },
}

/// The state that the sender keeps for the receiver from now on.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Offer {
    /// An encoded `cairn.v1.Checkpoint`.
    pub(super) certificate: Payload,
    /// An encoded `cairn.v1.EpochsResponse`.
    pub(super) epoch_changes: Payload,
    /// Raft's configuration, for a receiver whose own log does not have it.
    pub(super) membership: StoredMembership,
    /// About the size of the state on the sender's disk.
    pub(super) bytes: u64,
}

/// Some records.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Part {
    /// Length-delimited `cairn.v1.StateRecord`s with ascending keys. Empty after the last one.
    pub(super) records: Payload,
    /// About how many of the offer's bytes come before the next part.
    pub(super) bytes_done: u64,
}
