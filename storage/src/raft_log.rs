//! The Raft log: records by index, a few named slots, and detection of lost writes.
//!
//! Guarantees:
//!
//! - Indexes are contiguous. A gap, a damaged record or a damaged slot is an error that stops the
//!   node; it is never read as an absent value.
//! - Every batch contains the next *write number*. After each sync, and before any request is
//!   answered, the tail marker is set to the number that the sync covered. A database with a lower
//!   number has lost votes or acknowledged entries and is not opened; its node rejoins under a new
//!   raft id. A database that lost only unsynced writes is opened.
//! - A write is durable once [`LogStore::sync`], or the write with [`Durability::Synced`], has
//!   returned.
//!
//! `consensus` defines the content: openraft's entries and votes.

use std::ops::Range;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;

use crate::disk::{Batch, Disk, DiskError, Durability, Limit};
use crate::seal::{Unsealed, seal, unseal};

/// Key prefix of records; the index (8) follows.
pub(crate) const RECORD: u8 = b'r';
/// Key prefix of slots; one byte follows.
const SLOT: u8 = b'm';
/// Internal slot: the number of the last write.
const WRITE_NUMBER: u8 = b'w';
/// Internal slot: the last purged index (8), then the caller's bytes.
const PURGED: u8 = b'p';
/// Up to this many records are removed one by one. A range tombstone slows down all later reads, so
/// it is used only for more.
const DELETE_ONE_BY_ONE: u64 = 64;
/// A compaction needs so much free space, and a node that stops waits for it.
const COMPACTED_AT_ONCE: u64 = 256 << 20;
/// Reads start again if a truncation interferes. Truncations are rare, so this many in a row
/// indicate an error.
const READ_ATTEMPTS: usize = 16;

/// Named values beside the records.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Slot {
    /// Raft's term and vote.
    Vote,
    /// The last committed log id that this node knows.
    Committed,
    /// The newest header that this node cosigned: see `guard`.
    SignGuard,
    /// The node's identity, written once by `consensus`.
    Identity,
    /// The highest header that each member cosigned, as this node saw it. Members ask for it after
    /// a restart.
    Observed,
    /// Whether the sign guard and the vote are known to be complete. `consensus` defines the values.
    GuardState,
}

impl Slot {
    /// All slots.
    pub const ALL: [Slot; 6] = [
        Slot::Vote,
        Slot::Committed,
        Slot::SignGuard,
        Slot::Identity,
        Slot::Observed,
        Slot::GuardState,
    ];

    pub(crate) fn key(self) -> [u8; 2] {
        // A slot cannot be used before it is in the list, so a repair cannot lose it.
        assert!(Self::ALL.contains(&self), "Slot::ALL lacks {self:?}");
        let slot = match self {
            Slot::Vote => b'v',
            Slot::Committed => b'c',
            Slot::SignGuard => b'g',
            Slot::Identity => b'i',
            Slot::Observed => b's',
            Slot::GuardState => b'd',
        };
        [SLOT, slot]
    }
}

/// Why the log could not be read or written. [`LogError::Gap`] and [`LogError::Purged`] are
/// mistakes of the caller; all others must stop the node.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum LogError {
    /// The disk failed.
    #[error(transparent)]
    Disk(#[from] DiskError),
    /// A record is damaged. `damaged_log` can save the slots and the later records.
    #[error("the raft log is damaged at {place}: {detail}")]
    Damaged {
        /// Which record.
        place: String,
        /// What is wrong.
        detail: &'static str,
    },
    /// Synced records are missing: the database is older than its tail marker. Let the node rejoin
    /// under a new raft id.
    #[error(
        "the raft log lost synced writes: write {synced} was synced (next index \
         {synced_next_index}), but the last one found is {found}"
    )]
    LostTail {
        /// The last write known to be synced.
        synced: u64,
        /// The index after the last record at that time.
        synced_next_index: u64,
        /// The last write found.
        found: u64,
    },
    /// The database has writes, but its tail marker is missing, so losses cannot be excluded.
    #[error("the raft log has {writes} writes and no tail marker beside it")]
    NoTailMarker {
        /// The last write found.
        writes: u64,
    },
    /// The records do not continue the log.
    #[error("the next index is {expected}, not {got}")]
    Gap {
        /// The only index that may come next.
        expected: u64,
        /// The index that was given.
        got: u64,
    },
    /// This part of the log was purged.
    #[error("index {index} was purged, with all up to {purged}")]
    Purged {
        /// The index asked for.
        index: u64,
        /// The last purged one.
        purged: u64,
    },
}

/// The range of the log and its counters.
#[derive(Debug, Clone, Copy)]
struct Extent {
    /// The first record, if there is any.
    first: Option<u64>,
    /// The index that the next record must have; any, if `first` and `purged` are empty.
    next: u64,
    purged: Option<u64>,
    /// The number of the last write.
    writes: u64,
    /// How often records were removed.
    removals: u64,
}

impl Extent {
    fn last(&self) -> Option<u64> {
        self.first.map(|_| self.next - 1)
    }
}

/// The Raft log on a disk.
pub struct LogStore {
    disk: Arc<dyn Disk>,
    extent: Mutex<Extent>,
    /// The write number in the tail marker.
    marked: Mutex<u64>,
}

impl std::fmt::Debug for LogStore {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "LogStore({:?})", self.extent())
    }
}

pub(crate) fn record_key(index: u64) -> Vec<u8> {
    let mut key = Vec::with_capacity(9);
    key.push(RECORD);
    key.extend_from_slice(&index.to_be_bytes());
    key
}

fn index_of(key: &[u8]) -> Result<u64, LogError> {
    key.get(1..)
        .and_then(|index| index.try_into().ok())
        .map(u64::from_be_bytes)
        .ok_or_else(|| LogError::Damaged {
            place: format!("key {key:02x?}"),
            detail: "invalid record key",
        })
}

pub(crate) fn read_sealed(disk: &dyn Disk, key: &[u8]) -> Result<Option<Bytes>, LogError> {
    let Some(sealed) = disk.get(key)? else {
        return Ok(None);
    };
    let value = unseal(key, &sealed).ok_or_else(|| LogError::Damaged {
        place: format!("slot {}", key.escape_ascii()),
        detail: "the checksum does not match",
    })?;
    Ok(Some(value))
}

/// Splits off a leading big-endian number.
fn number(value: &Bytes, place: &'static str) -> Result<(u64, Bytes), LogError> {
    match value.split_first_chunk::<8>() {
        Some((number, _)) => Ok((u64::from_be_bytes(*number), value.slice(8..))),
        None => Err(LogError::Damaged {
            place: place.into(),
            detail: "too short",
        }),
    }
}

/// The last purged index and the bytes stored with it.
pub(crate) fn read_purged(disk: &dyn Disk) -> Result<Option<(u64, Bytes)>, LogError> {
    let value = read_sealed(disk, &[SLOT, PURGED])?;
    value
        .map(|value| number(&value, "the purged index"))
        .transpose()
}

/// Checks that a pair of the database is the record `expected`, and returns its content.
pub(crate) fn open_record(expected: u64, key: &[u8], sealed: &Bytes) -> Result<Bytes, LogError> {
    let damaged = |detail| LogError::Damaged {
        place: format!("record {expected}"),
        detail,
    };
    if index_of(key)? != expected {
        return Err(damaged("missing"));
    }
    unseal(key, sealed).ok_or_else(|| damaged("the checksum does not match"))
}

/// The content of the tail marker.
#[derive(Debug, Clone, Copy, Default)]
pub(crate) struct Synced {
    /// The number of the last write that is known to be synced.
    pub(crate) writes: u64,
    /// The index after the last record at that time.
    pub(crate) next: u64,
}

impl Synced {
    pub(crate) fn to_bytes(self) -> Vec<u8> {
        [self.writes, self.next].map(u64::to_be_bytes).concat()
    }
}

/// Checks that no synced write is missing. Returns the number of the last write, and the tail marker, which only
/// a new database lacks.
pub(crate) fn check_tail(disk: &dyn Disk) -> Result<(u64, Option<Synced>), LogError> {
    let writes = match read_sealed(disk, &[SLOT, WRITE_NUMBER])? {
        Some(value) => number(&value, "the write number")?.0,
        None => 0,
    };
    let Some(marker) = disk.tail_marker()? else {
        if writes > 0 {
            return Err(LogError::NoTailMarker { writes });
        }
        return Ok((writes, None));
    };
    let (synced, rest) = number(&marker, "the tail marker")?;
    let (next, _) = number(&rest, "the tail marker")?;
    if writes < synced {
        return Err(LogError::LostTail {
            synced,
            synced_next_index: next,
            found: writes,
        });
    }
    Ok((
        writes,
        Some(Synced {
            writes: synced,
            next,
        }),
    ))
}

impl LogStore {
    /// Opens the log on `disk`, and checks that no synced record is missing.
    pub fn open(disk: Arc<dyn Disk>) -> Result<Self, LogError> {
        let (writes, synced) = check_tail(&*disk)?;
        if synced.is_none() {
            // The marker exists from before the first write.
            disk.set_tail_marker(&Synced::default().to_bytes(), Durability::Synced)?;
        }
        let marked = synced.unwrap_or_default().writes;
        let purged = read_purged(&*disk)?.map(|(index, _)| index);
        let first = disk.scan(&[RECORD], &[], Limit::pairs(1))?;
        let first = first.first().map(|(key, _)| index_of(key)).transpose()?;
        let last = disk.last(&[RECORD])?;
        let last = last.map(|(key, _)| index_of(&key)).transpose()?;
        let store = Self {
            extent: Mutex::new(Extent {
                first,
                next: last.or(purged).map_or(0, |index| index + 1),
                purged,
                writes,
                removals: 0,
            }),
            marked: Mutex::new(marked),
            disk,
        };
        store.check_ends()?;
        Ok(store)
    }

    /// Checks the first and the last record, and that the log begins where the purged part ended.
    /// Records between are checked when they are read.
    fn check_ends(&self) -> Result<(), LogError> {
        let extent = *self.extent();
        let (Some(first), Some(last)) = (extent.first, extent.last()) else {
            return Ok(());
        };
        if let Some(purged) = extent.purged
            && first != purged + 1
        {
            return Err(LogError::Damaged {
                place: format!("record {first}"),
                detail: "the log does not begin where its purged part ends",
            });
        }
        for end in [first, last] {
            self.read(end..end + 1, 0)?;
        }
        Ok(())
    }

    /// Appends records. They are durable after the next sync.
    pub fn append(&self, records: Vec<(u64, Unsealed)>) -> Result<(), LogError> {
        let Some((start, _)) = records.first() else {
            return Ok(());
        };
        let start = *start;
        let mut extent = self.extent();
        let fresh = extent.first.is_none() && extent.purged.is_none();
        let mut expected = if fresh { start } else { extent.next };
        let mut batch = Batch::new();
        for (index, record) in records {
            if index != expected {
                return Err(LogError::Gap {
                    expected,
                    got: index,
                });
            }
            let key = record_key(index);
            let sealed = record.seal(&key);
            batch.put(key, sealed);
            expected += 1;
        }
        self.write(&mut extent, batch)?;
        extent.first.get_or_insert(start);
        extent.next = expected;
        Ok(())
    }

    /// The records in `range` that exist, without gaps from the start of the range or of the log.
    /// Their total size stays below `byte_budget`, except that the first record is always returned.
    pub fn read(
        &self,
        range: Range<u64>,
        byte_budget: usize,
    ) -> Result<Vec<(u64, Bytes)>, LogError> {
        for _ in 0..READ_ATTEMPTS {
            let before = *self.extent();
            let Some(first) = before.first else {
                return Ok(Vec::new());
            };
            let (start, end) = (range.start.max(first), range.end.min(before.next));
            if start >= end {
                return Ok(Vec::new());
            }
            let read = self.read_present(start, end, byte_budget);
            // If records were removed during the scan, its result is not consistent.
            if self.extent().removals == before.removals {
                return read;
            }
        }
        Err(LogError::Damaged {
            place: format!("records {} to {}", range.start, range.end),
            detail: "repeatedly removed while being read",
        })
    }

    /// Reads records that must exist.
    fn read_present(
        &self,
        start: u64,
        end: u64,
        byte_budget: usize,
    ) -> Result<Vec<(u64, Bytes)>, LogError> {
        let limit = Limit {
            pairs: usize::try_from(end - start).unwrap_or(usize::MAX),
            bytes: byte_budget,
        };
        let pairs = self.disk.scan(&[RECORD], &record_key(start), limit)?;
        if pairs.is_empty() {
            return Err(LogError::Damaged {
                place: format!("record {start}"),
                detail: "missing",
            });
        }
        (start..)
            .zip(pairs)
            .map(|(index, (key, sealed))| Ok((index, open_record(index, &key, &sealed)?)))
            .collect()
    }

    /// Removes the records from `index` (included) on.
    pub fn truncate_from(&self, index: u64) -> Result<(), LogError> {
        let mut extent = self.extent();
        if let Some(purged) = extent.purged
            && index <= purged
        {
            return Err(LogError::Purged { index, purged });
        }
        let Some(first) = extent.first else {
            return Ok(());
        };
        if index >= extent.next {
            return Ok(());
        }
        let start = index.max(first);
        let mut batch = Batch::new();
        remove(&mut batch, start, extent.next);
        self.write(&mut extent, batch)?;
        extent.removals += 1;
        extent.next = start;
        if start == first {
            extent.first = None;
        }
        Ok(())
    }

    /// Removes the records up to and including `index`, which may be after the last one, and stores
    /// `record` (the purged log id). A lower index than last time changes nothing.
    pub fn purge_to(&self, index: u64, record: &[u8]) -> Result<(), LogError> {
        let mut extent = self.extent();
        if extent.purged.is_some_and(|purged| index < purged) {
            return Ok(());
        }
        let mut batch = Batch::new();
        if let Some(first) = extent.first {
            remove(&mut batch, first, extent.next.min(index + 1));
        }
        put_purged(&mut batch, index, record);
        self.write(&mut extent, batch)?;
        extent.removals += 1;
        extent.purged = Some(index);
        if extent.first.is_none() || index + 1 >= extent.next {
            extent.first = None;
            extent.next = index + 1;
        } else {
            extent.first = extent.first.max(Some(index + 1));
        }
        Ok(())
    }

    /// Removes purged and truncated records from the files, for a part of the log from `first` on. Returns
    /// where the next part begins.
    pub fn compact_from(&self, first: u64) -> Result<Option<u64>, LogError> {
        let end = self.extent().next;
        let last = first_where(first..end, |last| {
            self.bytes_between(first, last) >= COMPACTED_AT_ONCE
        });
        let last = if last < end { last } else { u64::MAX };
        self.disk.compact(&record_key(first), &record_key(last))?;
        Ok(last.checked_add(1))
    }

    /// The last index that is followed by at least so many bytes in tables, or 0.
    pub fn before_newest(&self, bytes: u64) -> u64 {
        let end = self.extent().next;
        first_where(0..end, |index| self.bytes_between(index + 1, end) < bytes).saturating_sub(1)
    }

    fn bytes_between(&self, first: u64, last: u64) -> u64 {
        self.disk
            .approximate_bytes_between(&record_key(first), &record_key(last))
    }

    /// The index of the first record.
    pub fn first_index(&self) -> Option<u64> {
        self.extent().first
    }

    /// The index of the last record.
    pub fn last_index(&self) -> Option<u64> {
        self.extent().last()
    }

    /// The last purged index and the bytes stored with it.
    pub fn purged(&self) -> Result<Option<(u64, Bytes)>, LogError> {
        read_purged(&*self.disk)
    }

    /// Writes a slot.
    pub fn put_meta(
        &self,
        slot: Slot,
        value: &[u8],
        durability: Durability,
    ) -> Result<(), LogError> {
        let key = slot.key();
        let mut batch = Batch::new();
        batch.put(key.to_vec(), seal(&key, value));
        let mut extent = self.extent();
        self.write(&mut extent, batch)?;
        drop(extent);
        match durability {
            Durability::Buffered => Ok(()),
            // Outside the lock, so that appends continue while the disk syncs.
            Durability::Synced => self.sync(),
        }
    }

    /// Reads a slot.
    pub fn get_meta(&self, slot: Slot) -> Result<Option<Bytes>, LogError> {
        read_sealed(&*self.disk, &slot.key())
    }

    /// Syncs all earlier writes, so that they survive a crash.
    pub fn sync(&self) -> Result<(), LogError> {
        let covered = *self.extent();
        self.disk.sync()?;
        let mut marked = self.marked.lock().unwrap_or_else(PoisonError::into_inner);
        // The marker never covers more than a completed sync, and never decreases.
        if covered.writes > *marked {
            let Extent { writes, next, .. } = covered;
            let marker = Synced { writes, next }.to_bytes();
            self.disk.set_tail_marker(&marker, Durability::Buffered)?;
            *marked = covered.writes;
        }
        Ok(())
    }

    /// The underlying disk, for its size.
    pub fn disk(&self) -> &Arc<dyn Disk> {
        &self.disk
    }

    fn extent(&self) -> MutexGuard<'_, Extent> {
        self.extent.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Writes `batch` with the next write number. The caller holds the lock on the extent, so that
    /// numbers increase in the order of the batches.
    fn write(&self, extent: &mut Extent, mut batch: Batch<'_>) -> Result<(), LogError> {
        let writes = extent.writes + 1;
        put_write_number(&mut batch, writes);
        self.disk.write(&batch, Durability::Buffered)?;
        extent.writes = writes;
        Ok(())
    }
}

pub(crate) fn put_purged(batch: &mut Batch<'_>, index: u64, record: &[u8]) {
    let key = [SLOT, PURGED];
    batch.put(
        key.to_vec(),
        seal(&key, &[&index.to_be_bytes(), record].concat()),
    );
}

pub(crate) fn put_write_number(batch: &mut Batch<'_>, writes: u64) {
    let key = [SLOT, WRITE_NUMBER];
    batch.put(key.to_vec(), seal(&key, &writes.to_be_bytes()));
}

/// Removes the records from `start` (included) to `end` (excluded).
fn remove(batch: &mut Batch<'_>, start: u64, end: u64) {
    if start >= end {
        return;
    }
    if end - start <= DELETE_ONE_BY_ONE {
        for index in start..end {
            batch.delete(record_key(index));
        }
    } else {
        batch.delete_range(record_key(start), record_key(end));
    }
}

/// A binary search for the index from which on `holds` is true.
fn first_where(mut range: Range<u64>, holds: impl Fn(u64) -> bool) -> u64 {
    while !range.is_empty() {
        let middle = range.start.midpoint(range.end);
        range = if holds(middle) {
            range.start..middle
        } else {
            middle + 1..range.end
        };
    }
    range.start
}
