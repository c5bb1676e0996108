//! Simulated power losses, and the state that the next start finds.

use std::sync::{Arc, MutexGuard};

use super::{LOSABLE_BATCHES, Medium, SimDisk};

impl SimDisk {
    /// Simulates a crash. Of the unsynced batches, the first `keep(their number)` survive: draw it
    /// from the seed, return 0 for the strictest power loss, or the number itself for a killed
    /// process on a running machine. Earlier handles and snapshots fail from now on. The returned
    /// handle is the disk after the restart, without pending faults. The tail marker stays: see
    /// [`Self::tear`].
    pub fn crash(&self, keep: impl FnOnce(u64) -> u64) -> SimDisk {
        let mut medium = self.medium();
        let unsynced = medium.written - medium.synced;
        let left = medium.synced + keep(unsynced).min(unsynced);
        medium.torn = false;
        self.restart(medium, left)
    }

    /// Simulates a power loss of a disk that wrote pages back in any order. For each batch, `lost`
    /// says whether it is missing from the write-ahead log: 1 is the first unsynced batch, 0 the
    /// last synced one, and lower numbers are older ones (64 at most), which only damage can
    /// remove. The database returns in its state before the first gap. The tail marker falls back
    /// to the newest one that was synced or that a surviving batch contains.
    pub fn tear(&self, mut lost: impl FnMut(i64) -> bool) -> SimDisk {
        let mut medium = self.medium();
        let synced = medium.synced;
        let from = synced.saturating_sub(LOSABLE_BATCHES - 1);
        let from = from.max(medium.history_from + 1);
        let (mut left, mut torn) = (medium.written, false);
        let mut marker = medium.marker_synced.clone();
        for batch in from..=medium.written {
            if lost(batch.cast_signed().wrapping_sub_unsigned(synced)) {
                left = left.min(batch - 1);
                continue;
            }
            torn |= left < batch;
            let carried = medium.carried.get(&batch).cloned().flatten();
            marker = marker.max(carried);
        }
        medium.torn = torn;
        (medium.marker, medium.marker_synced) = (marker.clone(), marker);
        self.restart(medium, left)
    }

    /// Whether the last start found a gap: a surviving batch after a missing one.
    pub fn was_torn(&self) -> bool {
        self.medium().torn
    }

    fn restart(&self, mut medium: MutexGuard<'_, Medium>, left: u64) -> SimDisk {
        medium.roll_back_to(left);
        medium.start += 1;
        medium.snapshots.clear();
        medium.latch = None;
        medium.failed_compaction = None;
        medium.fail_writes = false;
        medium.fail_syncs = false;
        Self {
            medium: Arc::clone(&self.medium),
            start: Arc::new(medium.start),
        }
    }

    /// Simulates a crash with a damaged write-ahead log: the newest `batches` *synced* batches (64
    /// at most) are lost, too. The tail marker stays.
    pub fn crash_losing_synced(&self, batches: u64) -> SimDisk {
        let disk = self.crash(|_| 0);
        let mut medium = disk.medium();
        let left = medium.synced.saturating_sub(batches.min(LOSABLE_BATCHES));
        let left = left.max(medium.history_from);
        medium.roll_back_to(left);
        drop(medium);
        disk
    }

    /// The batches that a crash may lose.
    pub fn unsynced(&self) -> u64 {
        let medium = self.medium();
        medium.written - medium.synced
    }
}
