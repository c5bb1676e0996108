//! The disks of simulated nodes: a simulated disk, and the effects of some planted bugs.
//!
//! Without a planted bug, all calls are passed on unchanged.

use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, OnceLock, PoisonError};

use bytes::Bytes;
use cairn_ledger::data::keyspace;
use cairn_ledger::encoding::canonical;
use cairn_proto::v1;
use cairn_storage::SimDisk;
use cairn_storage::disk::{Batch, Disk, DiskError, DiskRead, Durability, Limit, Op};

use crate::frames::{APPLIED, GUARD, VOTE};
use crate::notes::{Mark, Notes};
use crate::planted::Planted;
use crate::tampering;

const EQUIVOCATION: &[u8] = &[0, b'e'];

/// For how many blocks the planted bug in detecting duplicates remembers entries.
const REMEMBERED_BLOCKS: u64 = 40;

/// How a simulation changes the data on disks.
#[derive(Debug, Clone)]
pub struct Tamper {
    pub planted: Planted,
    pub notes: Notes,
    /// The number of members at the beginning.
    pub members: u64,
    /// Whether leaders request no checkpoints.
    pub unflagged: Arc<AtomicBool>,
}

/// The blocks that a node wrote. A planted bug still returns them after another state was
/// installed.
#[derive(Debug, Clone, Default)]
pub struct OldBlocks(Arc<Mutex<BTreeMap<Vec<u8>, Bytes>>>);

impl OldBlocks {
    fn blocks(&self) -> MutexGuard<'_, BTreeMap<Vec<u8>, Bytes>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }

    fn get(&self, key: &[u8]) -> Option<Bytes> {
        self.blocks().get(key).cloned()
    }

    fn keep(&self, batch: &Batch<'_>) {
        for op in batch.ops() {
            if let Op::Put { key, value } = op
                && key.first() == Some(&keyspace::BLOCK)
            {
                let value = || Bytes::copy_from_slice(value);
                self.blocks().entry(key.to_vec()).or_insert_with(value);
            }
        }
    }
}

/// The disk of one node.
#[derive(Debug, Clone)]
pub struct FaultyDisk {
    pub disk: SimDisk,
    pub tamper: Tamper,
    /// Whether the next sync does nothing.
    pub skips: Arc<AtomicBool>,
    pub old_blocks: OldBlocks,
    /// The error of the first write or sync that failed.
    pub error: Arc<OnceLock<DiskError>>,
}

impl FaultyDisk {
    pub fn new(disk: SimDisk, tamper: Tamper) -> Self {
        Self {
            disk,
            tamper,
            skips: Arc::default(),
            old_blocks: OldBlocks::default(),
            error: Arc::default(),
        }
    }

    fn noted(&self, result: Result<(), DiskError>) -> Result<(), DiskError> {
        result.inspect_err(|error| drop(self.error.set(error.clone())))
    }

    fn tampered<T>(&self, read: Result<T, DiskError>, absent: T) -> Result<T, DiskError> {
        match read {
            Err(DiskError::Corrupt { .. })
                if self.tamper.planted == Planted::DamageReadsAsAbsent =>
            {
                Ok(absent)
            }
            read => read,
        }
    }

    /// The value read under `key`. With a planted bug, a damaged record gets a valid checksum.
    fn sealed(&self, key: &[u8], value: Bytes) -> Bytes {
        match self.tamper.planted {
            Planted::LogChecksumsIgnored if is_record(key) => tampering::resealed(key, &value),
            _ => value,
        }
    }

    fn forgets(&self, key: &[u8]) -> bool {
        self.tamper.planted == Planted::EvidenceDropped && key.starts_with(EQUIVOCATION)
    }

    /// The same changes, but with other values under some keys.
    fn rewritten(&self, batch: &Batch<'_>) -> Option<Batch<'static>> {
        let value = |op: &Op<'_>| -> Option<Vec<u8>> {
            let Op::Put { key, value } = op else {
                return None;
            };
            if is_record(key) && self.tamper.unflagged.load(Ordering::Relaxed) {
                return tampering::unflagged(key, value);
            }
            let forgets = self.tamper.planted == Planted::MembersForgotten;
            let position = forgets && key[..] == *APPLIED;
            position.then(|| tampering::with_first_members(value, self.tamper.members))?
        };
        let ops = batch.ops();
        let values: Vec<_> = ops.iter().map(value).collect();
        values.iter().any(Option::is_some).then(|| {
            let mut tampered = Batch::new();
            for (op, value) in ops.iter().zip(values) {
                match value {
                    Some(value) => tampered.put(key_of(op).to_vec(), value),
                    None => add(&mut tampered, op),
                }
            }
            tampered
        })
    }

    /// Adds deletions to a block's changes, so that the outcomes of old entries are forgotten.
    fn forgetting(&self, batch: &Batch<'_>) -> Result<Batch<'static>, DiskError> {
        let ops: Vec<_> = batch.ops().iter().collect();
        let mut tampered = batch_of(&ops);
        let height = ops.iter().find_map(|op| {
            let height = key_of(op).strip_prefix(&[keyspace::BLOCK])?;
            Some(u64::from_be_bytes(height.try_into().ok()?))
        });
        let Some(old) = height.and_then(|height| height.checked_sub(REMEMBERED_BLOCKS)) else {
            return Ok(tampered);
        };
        let key = keyspace::key(keyspace::BLOCK, &[&old.to_be_bytes()]);
        let block = self.disk.get(&key)?;
        let block: Option<v1::Block> = block.and_then(|bytes| canonical::decode(&bytes).ok());
        for outcome in block.unwrap_or_default().outcomes {
            tampered.delete(keyspace::key(keyspace::OUTCOME, &[&outcome.entry_id]));
        }
        Ok(tampered)
    }
}

/// Whether this is the key of a record in the Raft log. It must fit `storage/src/raft_log.rs`.
fn is_record(key: &[u8]) -> bool {
    key.first() == Some(&b'r') && key.len() == 9
}

fn key_of<'a>(op: &'a Op<'_>) -> &'a [u8] {
    match op {
        Op::Put { key, .. } | Op::Delete { key } => key,
        Op::DeleteRange { from, .. } => from,
    }
}

fn add(batch: &mut Batch<'static>, op: &Op<'_>) {
    match op {
        Op::Put { key, value } => batch.put(key.to_vec(), value.to_vec()),
        Op::Delete { key } => batch.delete(key.to_vec()),
        Op::DeleteRange { from, to } => batch.delete_range(from.to_vec(), to.to_vec()),
    }
}

/// A batch with these changes.
fn batch_of(ops: &[&Op<'_>]) -> Batch<'static> {
    let mut batch = Batch::new();
    ops.iter().for_each(|op| add(&mut batch, op));
    batch
}

fn has(batch: &Batch<'_>, key: &[u8]) -> bool {
    batch.ops().iter().any(|op| key_of(op) == key)
}

/// Whether the batch truncates the Raft log, as opposed to purging it.
fn truncates(batch: &Batch<'_>) -> bool {
    let removes = |op: &Op<'_>| !matches!(op, Op::Put { .. }) && key_of(op).first() == Some(&b'r');
    batch.ops().iter().any(removes) && !has(batch, b"mp")
}

impl DiskRead for FaultyDisk {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, DiskError> {
        if self.tamper.planted == Planted::GapsReadAsDamage && self.disk.was_torn() {
            return Err(DiskError::Corrupt {
                place: "the simulated write-ahead log".to_owned(),
                detail: "checksum mismatch".to_owned(),
            });
        }
        if let Some(old) = self.old_blocks.get(key) {
            return Ok(Some(old));
        }
        let value = self.tampered(self.disk.get(key), None)?;
        Ok(value.map(|value| self.sealed(key, value)))
    }

    fn multi_get(&self, keys: &[Vec<u8>]) -> Result<Vec<Option<Bytes>>, DiskError> {
        self.tampered(self.disk.multi_get(keys), vec![None; keys.len()])
    }

    fn scan(
        &self,
        prefix: &[u8],
        from: &[u8],
        limit: Limit,
    ) -> Result<Vec<(Bytes, Bytes)>, DiskError> {
        let mut pairs = self.tampered(self.disk.scan(prefix, from, limit), Vec::new())?;
        for (key, value) in &mut pairs {
            *value = self.sealed(key, value.clone());
        }
        Ok(pairs)
    }

    fn last(&self, prefix: &[u8]) -> Result<Option<(Bytes, Bytes)>, DiskError> {
        self.tampered(self.disk.last(prefix), None)
    }
}

impl Disk for FaultyDisk {
    fn write(&self, batch: &Batch<'_>, durability: Durability) -> Result<(), DiskError> {
        if truncates(batch) {
            self.tamper.notes.mark(Mark::LogTruncatedOnAFollower);
        }
        let rewritten = self.rewritten(batch);
        let batch = rewritten.as_ref().unwrap_or(batch);
        let buffered = Durability::Buffered;
        let written = match self.tamper.planted {
            Planted::OldBlocksStay => {
                self.old_blocks.keep(batch);
                self.disk.write(batch, durability)
            }
            Planted::DedupeForgets => self.disk.write(&self.forgetting(batch)?, durability),
            Planted::SyncLies => self.disk.write(batch, buffered),
            Planted::VoteNotSynced | Planted::GuardNotSynced => {
                let key = match self.tamper.planted {
                    Planted::VoteNotSynced => VOTE,
                    _ => GUARD,
                };
                if has(batch, key) {
                    self.skips.store(true, Ordering::Relaxed);
                }
                self.disk.write(batch, buffered)
            }
            Planted::BlockInTwoBatches if has(batch, APPLIED) => {
                let (position, rest): (Vec<_>, Vec<_>) =
                    batch.ops().iter().partition(|op| key_of(op) == APPLIED);
                self.disk.write(&batch_of(&position), buffered)?;
                self.disk.write(&batch_of(&rest), durability)
            }
            Planted::EvidenceDropped => {
                let kept: Vec<_> = batch
                    .ops()
                    .iter()
                    .filter(|op| !self.forgets(key_of(op)))
                    .collect();
                self.disk.write(&batch_of(&kept), durability)
            }
            Planted::FullDiskDropsWrites => match self.disk.is_full() {
                true => Ok(()),
                false => self.disk.write(batch, durability),
            },
            Planted::FailedSyncRetried => match self.disk.write(batch, durability) {
                Err(
                    DiskError::Io {
                        doing: "syncing", ..
                    }
                    | DiskError::Latched { .. },
                ) => {
                    self.disk.unlatch();
                    self.disk.write(batch, buffered)
                }
                written => written,
            },
            _ => self.disk.write(batch, durability),
        };
        self.noted(written)
    }

    fn sync(&self) -> Result<(), DiskError> {
        match self.tamper.planted {
            Planted::SyncLies => Ok(()),
            _ if self.skips.swap(false, Ordering::Relaxed) => Ok(()),
            // The operating system marks pages as clean after a failed sync, so a second sync does
            // not write them.
            Planted::FailedSyncRetried => {
                if self.disk.sync().is_err() {
                    self.disk.unlatch();
                }
                Ok(())
            }
            _ => self.noted(self.disk.sync()),
        }
    }

    fn snapshot(&self) -> Result<Arc<dyn DiskRead>, DiskError> {
        self.disk.snapshot()
    }

    fn checkpoint(&self, path: &Path) -> Result<(), DiskError> {
        self.disk.checkpoint(path)
    }

    fn approximate_bytes(&self) -> Result<u64, DiskError> {
        self.disk.approximate_bytes()
    }

    fn approximate_bytes_between(&self, first: &[u8], last: &[u8]) -> u64 {
        self.disk.approximate_bytes_between(first, last)
    }

    fn compact(&self, first: &[u8], last: &[u8]) -> Result<(), DiskError> {
        match self.tamper.planted {
            Planted::NoCompaction => Ok(()),
            _ => self.noted(self.disk.compact(first, last)),
        }
    }

    fn tail_marker(&self) -> Result<Option<Bytes>, DiskError> {
        match self.tamper.planted {
            Planted::NoTailMarker => Ok(Some(Bytes::from_static(&[0; 16]))),
            _ => self.disk.tail_marker(),
        }
    }

    fn set_tail_marker(&self, marker: &[u8], durability: Durability) -> Result<(), DiskError> {
        // With its tail marker, the node would notice the lost data and refuse to start. That is
        // tested by another bug.
        match self.tamper.planted {
            Planted::SyncLies
            | Planted::VoteNotSynced
            | Planted::GuardNotSynced
            | Planted::NoTailMarker => Ok(()),
            _ => self.noted(self.disk.set_tail_marker(marker, durability)),
        }
    }
}
