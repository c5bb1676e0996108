//! What a call asks of its driver, and what the driver returns.

use bytes::Bytes;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::hash::Hash;
use cairn_ledger::verify::Version;
use cairn_proto::v1::{self, RejectReason};

use crate::rotation::{Found, Search};

/// How recent a response must be. The driver repeats a read until a response is [accepted](Freshness::accepts), and
/// fails the request at the timeout.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Freshness {
    /// If true, the certificate must not be stale, and a read of versions must be linearizable, whatever the session's
    /// settings are. If false, a local read of any age is enough.
    pub is_current: bool,
    /// The least size of the certified log.
    pub tree_size: u64,
    /// The least height of the certified block.
    pub height: u64,
    /// The earliest time of the certificate, in milliseconds since 1970.
    pub since_ms: u64,
}

impl Freshness {
    /// Whether a response under this certificate has the required size, height and time.
    pub fn accepts(&self, checkpoint: &CertifiedCheckpoint) -> bool {
        let header = checkpoint.header();
        header.tree_size >= self.tree_size
            && header.height >= self.height
            && checkpoint.latest_as_of_ms() >= self.since_ms
    }
}

/// A read of the latest versions of up to 1,000 names.
#[derive(Debug, Clone)]
pub struct VersionsRequest {
    /// The hashes of the names.
    pub name_hashes: Vec<Hash>,
    /// Reads the versions that were the latest when the log had this size.
    pub at_tree_size: Option<u64>,
    /// Whether the call compares the values, and so gains from the author's own restricted values.
    pub compares_values: bool,
    /// How recent the response must be.
    pub freshness: Freshness,
    /// For each name, the version that the caller expects, or 0. Empty if the caller expects none.
    pub(crate) expected_versions: Vec<u64>,
}

impl VersionsRequest {
    /// Whether a response lacks a version that the caller has read. Before edition 11, the node may just be behind, so
    /// the driver should try the other nodes before it returns that response.
    pub fn lacks_expected(&self, versions: &[Option<Version>]) -> bool {
        let mut pairs = self.expected_versions.iter().zip(versions);
        pairs.any(|(expected, latest)| *expected > version_number(latest.as_ref()))
    }
}

/// The number of a version, or 0 for none.
pub(crate) fn version_number(version: Option<&Version>) -> u64 {
    version.map_or(0, |version| version.state.version)
}

/// A request to the nodes. Each has the [`Response`] of the same name.
#[derive(Debug, Clone)]
pub enum Request {
    /// Proves a value of the map, with a local read.
    Map {
        /// The namespace of the key.
        namespace: &'static str,
        /// The key.
        key: Vec<u8>,
        /// How recent the response must be.
        freshness: Freshness,
    },
    /// Proves the latest versions of names.
    Versions(VersionsRequest),
    /// Waits until a node has such a certificate.
    Certificate(Freshness),
    /// Searches the members' indexes, up to such a certificate.
    Search(Search, Freshness),
    /// Proves the entry with this id, which is certified.
    Entry(Hash),
    /// Submits entries, and waits until they are certified. The entries do not depend on each other.
    Submit(Vec<v1::SignedEntry>),
}

/// The verified result of a [`Request`].
#[derive(Debug, Clone)]
pub enum Response {
    /// A value of the map, or its absence.
    Map {
        /// The value.
        value: Option<Bytes>,
        /// The certificate of the proof.
        checkpoint: CertifiedCheckpoint,
    },
    /// The versions of the first names of the request.
    Versions {
        /// At least one. `None` stands for a name without a value.
        versions: Vec<Option<Version>>,
        /// The certificate of the proofs.
        checkpoint: CertifiedCheckpoint,
    },
    /// A node has the certificate.
    Certificate,
    /// The entries that the indexes have listed, in the order of the log.
    Search(Vec<Found>),
    /// A certified entry.
    Entry {
        /// The entry's index in the log.
        leaf_index: u64,
        /// What the author has signed.
        envelope: v1::Envelope,
    },
    /// The verdicts on the first entries of the request. There is at least one.
    Submit(Vec<Verdict>),
}

/// How a request has failed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct RequestFailure {
    /// Whether the same request may succeed later.
    pub is_retryable: bool,
    /// For a submission, the result of its [`Attempts`](crate::Attempts).
    pub may_be_recorded: bool,
}

/// What the ledger has decided about a submitted entry.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Verdict {
    /// The entry is certified.
    Accepted {
        /// The entry's index in the log.
        leaf_index: u64,
    },
    /// Another entry has taken a version or the idempotency key first.
    Lost {
        /// The block that rejected the entry.
        height: u64,
        /// Whether the driver has verified that block. If not, the register has to confirm the rejection.
        is_proven: bool,
    },
}

impl Verdict {
    /// Whether a rejection with this reason is [`Verdict::Lost`]. Any other rejection fails the request.
    pub fn is_lost_race(reason: &str) -> bool {
        let races = [
            RejectReason::VersionConflict,
            RejectReason::IdempotencyKeyUsed,
        ];
        races.iter().any(|race| race.short_name() == reason)
    }
}
