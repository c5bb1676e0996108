//! How often snapshots are made.

use std::time::Duration;

/// The number of blocks between two snapshots: a few minutes at some 50 blocks per second.
pub(crate) const SNAPSHOT_EVERY_BLOCKS: u64 = 5_000;
/// The bytes of proposals between two snapshots.
/// Each snapshot flushes a memtable, which takes the apply thread about 0.2 s.
pub(crate) const SNAPSHOT_EVERY_BYTES: u64 = 64 << 20;

/// The size of the Raft log: about six days of a city that checks in everybody daily.
const LOG_BYTES: u64 = 4 << 30;

/// How long an erasure waits to be batched with later ones. This leaves half an hour for the removal itself.
const AFTER_ERASURE: Duration = Duration::from_secs(1_800);

/// When snapshots are made.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SnapshotRules {
    /// Blocks since the last snapshot.
    pub every_blocks: u64,
    /// Bytes of proposals since the last snapshot.
    pub every_bytes: u64,
    /// So much of the Raft log is kept for members that are away, although a snapshot covers it.
    pub log_bytes: u64,
    /// The time from an erasure until the node begins to remove its bodies from its files.
    pub after_erasure: Duration,
}

impl Default for SnapshotRules {
    fn default() -> Self {
        Self {
            every_blocks: SNAPSHOT_EVERY_BLOCKS,
            every_bytes: SNAPSHOT_EVERY_BYTES,
            log_bytes: LOG_BYTES,
            after_erasure: AFTER_ERASURE,
        }
    }
}
