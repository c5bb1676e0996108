//! Simulated versions: each is a simulated disk, and a copy is one file with all pairs.
//!
//! Keeps the guarantees of [`DatabaseVersions`] across [`SimDatabaseVersions::crash`]: pointer,
//! copies and notes are durable at once, and a version that was only begun is lost.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::{Buf, BufMut, Bytes};

use crate::database_versions::{DatabaseVersions, SnapshotFile};
use crate::disk::{Batch, Disk, DiskError, Durability, Limit};
use crate::sim::SimDisk;

/// The one file of a simulated copy.
const PAIRS: &str = "pairs";

/// The space for states other than the current one, in bytes.
const ROOM: u64 = 1 << 30;

#[derive(Debug, Clone, Default)]
struct Disks {
    current: SimDisk,
    begun: Option<SimDisk>,
    incoming: Option<Vec<u8>>,
    kept: BTreeMap<u64, (Bytes, Option<Bytes>)>,
    backup: Option<SimDisk>,
}

impl Disks {
    /// Bytes of the copy that is being received.
    fn incoming(&self) -> u64 {
        self.incoming.as_ref().map_or(0, |file| file.len() as u64)
    }
}

/// Simulated versions. Clones are handles to the same ones.
#[derive(Debug, Clone, Default)]
pub struct SimDatabaseVersions {
    disks: Arc<Mutex<Disks>>,
}

impl SimDatabaseVersions {
    /// Creates one empty version.
    pub fn new() -> Self {
        Self::default()
    }

    /// Simulates a power loss on all disks: see [`SimDisk::crash`]. Versions that were only
    /// begun are lost. Older handles have no effect any more.
    pub fn crash(&self, keep: impl FnOnce(u64) -> u64) -> SimDatabaseVersions {
        let mut disks = self.disks();
        if let Some(begun) = disks.begun.take() {
            let _dead = begun.crash(|_| 0);
        }
        let mut kept = disks.kept.clone();
        kept.retain(|_, (_, note)| note.is_some());
        Self {
            disks: Arc::new(Mutex::new(Disks {
                current: disks.current.crash(keep),
                begun: None,
                incoming: None,
                kept,
                backup: None,
            })),
        }
    }

    /// The current disk, for fault injection.
    pub fn disk(&self) -> SimDisk {
        self.disks().current.clone()
    }

    /// Whether a version was begun or is being received and not yet adopted, and its disk.
    pub fn begun(&self) -> (bool, Option<SimDisk>) {
        let disks = self.disks();
        let there = disks.begun.is_some() || disks.incoming.is_some();
        (there, disks.begun.clone())
    }

    /// Takes the state that was staged for a backup.
    pub fn take_backup(&self) -> Option<SimDisk> {
        self.disks().backup.take()
    }

    fn disks(&self) -> MutexGuard<'_, Disks> {
        self.disks.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn absent(height: u64) -> DiskError {
    DiskError::Io {
        doing: "reading a copy",
        detail: format!("there is none at {height}"),
    }
}

fn not_begun() -> DiskError {
    DiskError::Unsupported {
        what: "pending database version",
    }
}

fn pairs_of(disk: &SimDisk) -> Bytes {
    let mut bytes = Vec::new();
    for (key, value) in disk.dump() {
        for part in [key, value] {
            bytes.put_u64(part.len() as u64);
            bytes.put_slice(&part);
        }
    }
    bytes.into()
}

/// A disk with the pairs of a copy, up to the first damaged one.
fn disk_of(mut bytes: Bytes) -> Result<SimDisk, DiskError> {
    let disk = SimDisk::new();
    let mut batch = Batch::new();
    let mut part = || {
        let len = usize::try_from(bytes.try_get_u64().ok()?).ok()?;
        (len <= bytes.len()).then(|| bytes.split_to(len))
    };
    while let (Some(key), Some(value)) = (part(), part()) {
        batch.put(key.to_vec(), value.to_vec());
    }
    disk.write(&batch, Durability::Synced)?;
    Ok(disk)
}

impl DatabaseVersions for SimDatabaseVersions {
    fn current(&self) -> Result<Arc<dyn Disk>, DiskError> {
        Ok(Arc::new(self.disk()))
    }

    fn begin(&self) -> Result<Arc<dyn Disk>, DiskError> {
        let disk = SimDisk::new();
        self.disks().begun = Some(disk.clone());
        Ok(Arc::new(disk))
    }

    fn abort(&self) {
        let mut disks = self.disks();
        (disks.begun, disks.incoming) = (None, None);
    }

    fn free_bytes(&self) -> Result<u64, DiskError> {
        let disks = self.disks();
        Ok(ROOM.saturating_sub(disks.incoming()))
    }

    fn adopt(&self) -> Result<Arc<dyn Disk>, DiskError> {
        let mut disks = self.disks();
        let begun = disks.begun.take().ok_or_else(not_begun)?;
        begun.sync()?;
        disks.current = begun.clone();
        Ok(Arc::new(begun))
    }

    fn create_snapshot(&self, height: u64) -> Result<(), DiskError> {
        let mut disks = self.disks();
        disks.current.sync()?;
        let pairs = pairs_of(&disks.current);
        disks.kept.insert(height, (pairs, None));
        Ok(())
    }

    fn put_note(&self, height: u64, note: &[u8]) -> Result<(), DiskError> {
        let mut disks = self.disks();
        let (_, slot) = disks.kept.get_mut(&height).ok_or_else(|| absent(height))?;
        *slot = Some(Bytes::copy_from_slice(note));
        Ok(())
    }

    fn snapshots(&self) -> Result<Vec<(u64, Bytes)>, DiskError> {
        let disks = self.disks();
        let noted =
            |(height, (_, note)): (&u64, &(Bytes, Option<Bytes>))| Some((*height, note.clone()?));
        Ok(disks.kept.iter().filter_map(noted).collect())
    }

    fn remove_snapshot(&self, height: u64) -> Result<(), DiskError> {
        self.disks().kept.remove(&height);
        Ok(())
    }

    fn files(&self, height: u64) -> Result<Vec<SnapshotFile>, DiskError> {
        let disks = self.disks();
        let (pairs, _) = disks.kept.get(&height).ok_or_else(|| absent(height))?;
        Ok(vec![SnapshotFile {
            name: PAIRS.to_owned(),
            bytes: pairs.len() as u64,
        }])
    }

    fn read_file(
        &self,
        height: u64,
        _name: &str,
        offset: u64,
        most: usize,
    ) -> Result<Bytes, DiskError> {
        let disks = self.disks();
        let (pairs, _) = disks.kept.get(&height).ok_or_else(|| absent(height))?;
        let from = usize::try_from(offset)
            .unwrap_or(usize::MAX)
            .min(pairs.len());
        Ok(pairs.slice(from..pairs.len().min(from.saturating_add(most))))
    }

    fn stage_backup(&self, state: &dyn Disk) -> Result<(), DiskError> {
        let (copy, mut batch) = (SimDisk::new(), Batch::new());
        for (key, value) in state.scan(&[], &[], Limit::pairs(usize::MAX))? {
            batch.put(key.to_vec(), value.to_vec());
        }
        copy.write(&batch, Durability::Synced)?;
        self.disks().backup = Some(copy);
        Ok(())
    }

    fn temporary(&self, from: Option<u64>) -> Result<Arc<dyn Disk>, DiskError> {
        let pairs = from.map(|height| self.read_file(height, PAIRS, 0, usize::MAX));
        Ok(Arc::new(disk_of(pairs.transpose()?.unwrap_or_default())?))
    }

    fn begin_from(&self, height: u64) -> Result<Arc<dyn Disk>, DiskError> {
        let mut disks = self.disks();
        let (pairs, _) = disks.kept.get(&height).ok_or_else(|| absent(height))?;
        let disk = disk_of(pairs.clone())?;
        disks.begun = Some(disk.clone());
        Ok(Arc::new(disk))
    }

    fn receive(&self, _from: u64, files: &[SnapshotFile]) -> Result<u64, DiskError> {
        if files.iter().any(|file| file.name != PAIRS) {
            return Err(not_begun());
        }
        let mut disks = self.disks();
        disks.begun = None;
        disks.incoming = Some(Vec::new());
        Ok(0)
    }

    fn write_file(&self, _name: &str, offset: u64, bytes: &[u8]) -> Result<(), DiskError> {
        let mut disks = self.disks();
        let file = disks.incoming.as_mut().ok_or_else(not_begun)?;
        let from = usize::try_from(offset).unwrap_or(usize::MAX);
        let end = from.saturating_add(bytes.len());
        if end as u64 > ROOM {
            return Err(DiskError::Full {
                detail: format!("{end} bytes where {ROOM} have room"),
            });
        }
        if file.len() < end {
            file.resize(end, 0);
        }
        file[from..end].copy_from_slice(bytes);
        Ok(())
    }

    fn received(&self) -> Result<Arc<dyn Disk>, DiskError> {
        let mut disks = self.disks();
        let file = disks.incoming.take().ok_or_else(not_begun)?;
        let disk = disk_of(file.into())?;
        disks.begun = Some(disk.clone());
        Ok(Arc::new(disk))
    }
}
