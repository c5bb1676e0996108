//! Transfers a snapshot from the leader to a member that is far behind: `send` and `receive`, and
//! here the messages between them.

pub(crate) mod cancellable;
pub(crate) mod receive;
pub(crate) mod send;

use std::time::Duration;

use serde::{Deserialize, Serialize};

use crate::peers::message_checks::Claim;
use crate::types::{LogId, Payload, SnapshotMeta, Vote};

/// Without progress for this time, a sender gives up its snapshot, and a receiver its verification.
const PATIENCE: Duration = Duration::from_secs(600);

/// A request of the sender.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Request {
    /// Offers a snapshot. The answer says from where on to send it.
    Offer {
        meta: SnapshotMeta,
        /// An encoded `cairn.v1.Checkpoint`.
        certificate: Vec<u8>,
        /// The names and lengths of the files.
        files: Vec<(String, u64)>,
    },
    /// A part of the file with the index `file`.
    Chunk {
        transfer: u64,
        file: u32,
        offset: u64,
        bytes: Payload,
    },
    /// Everything is sent. Asks the receiver to verify and install it.
    Finish { transfer: u64 },
    /// Asks how far the verification is.
    Progress { transfer: u64 },
}

/// An answer of the receiver.
#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Answer {
    /// Continue sending from here.
    Go {
        transfer: u64,
        file: u32,
        offset: u64,
    },
    /// The snapshot is being verified.
    Checking,
    /// The snapshot is installed, or is not needed.
    Done,
    /// The share that is verified.
    Verified { per_mille: u16 },
}

/// These requests contain no vote. The receiver checks that they come from the leader that it
/// follows.
impl Claim for Request {
    fn vote(&self) -> Option<&Vote> {
        None
    }

    fn log_ids(&self) -> impl Iterator<Item = &LogId> {
        let meta = match self {
            Request::Offer { meta, .. } => Some(meta),
            Request::Chunk { .. } | Request::Finish { .. } | Request::Progress { .. } => None,
        };
        meta.into_iter().flat_map(|meta| {
            let members = meta.last_membership.log_id().iter();
            meta.last_log_id.iter().chain(members)
        })
    }
}
