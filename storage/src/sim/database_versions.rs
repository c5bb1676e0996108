//! Simulated versions: each is a simulated disk, and a copy is one file with all pairs.
//!
//! Keeps the guarantees of [`DatabaseVersions`] across [`SimDatabaseVersions::crash`]: pointer,
//! copies and notes are durable at once, and a version that was only begun is lost. Received bytes and a staged
//! backup stay, and the map's upper pages are held in memory, as with RocksDB.

use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use bytes::{Buf, BufMut, Bytes};

use crate::database_versions::{DatabaseVersions, SnapshotFile};
use crate::disk::{Batch, Disk, DiskError, Durability};
use crate::held_pages::HeldPages;
use crate::sim::{Medium, SimDisk};

type Database = HeldPages<SimDisk>;

/// The one file of a simulated copy.
const PAIRS: &str = "pairs";

/// The space for states other than the current one, in bytes.
const ROOM: u64 = 1 << 30;

#[derive(Debug, Clone, Default)]
struct Disks {
    current: SimDisk,
    /// The current version, once it is open.
    open: Option<Arc<Database>>,
    begun: Option<Arc<Database>>,
    temporary: Vec<Weak<Database>>,
    /// Replaced and temporary versions, which exist for as long as anybody reads them.
    dropped: Vec<Dropped>,
    incoming: Incoming,
    kept: BTreeMap<u64, (Bytes, Option<Bytes>)>,
    backup: Option<SimDisk>,
    /// Each command that makes a backup has a clone.
    backup_lock: Arc<()>,
    page_bytes: usize,
}

/// A version that exists while this process has a handle of it. Those of a process that was killed keep no files.
#[derive(Debug, Clone)]
struct Dropped {
    medium: Weak<Mutex<Medium>>,
    start: Weak<u64>,
}

impl Dropped {
    fn of(disk: &SimDisk) -> Dropped {
        Dropped {
            medium: Arc::downgrade(&disk.medium),
            start: Arc::downgrade(&disk.start),
        }
    }

    fn disk(&self) -> Option<SimDisk> {
        let (medium, start) = self.medium.upgrade().zip(self.start.upgrade())?;
        Some(SimDisk { medium, start })
    }
}

/// The file that another node sends, or has sent.
#[derive(Debug, Clone, Default)]
struct Incoming {
    /// The sender and its offer.
    source: (u64, Vec<SnapshotFile>),
    bytes: Vec<u8>,
    is_arriving: bool,
}

impl Disks {
    fn current(&mut self) -> Result<Arc<Database>, DiskError> {
        let open = self
            .open
            .clone()
            .map_or_else(|| self.database(self.current.clone()), Ok)?;
        Ok(self.open.insert(open).clone())
    }

    fn database(&self, disk: SimDisk) -> Result<Arc<Database>, DiskError> {
        let damage = disk.medium().known_damage.clone();
        let database = HeldPages::open(disk, self.page_bytes)?;
        damage.into_iter().for_each(|it| database.set_damage(it));
        Ok(Arc::new(database))
    }

    fn begin(&mut self, disk: SimDisk) -> Result<Arc<dyn Disk>, DiskError> {
        let begun = self.database(disk)?;
        self.begun = Some(begun.clone());
        Ok(begun)
    }

    fn remove_incoming(&mut self) {
        if !self.incoming.is_arriving && self.begun.is_none() {
            self.incoming = Incoming::default();
        }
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
            let _dead = begun.below().crash(|_| 0);
        }
        let mut kept = disks.kept.clone();
        kept.retain(|_, (_, note)| note.is_some());
        Self {
            disks: Arc::new(Mutex::new(Disks {
                current: disks.current.crash(keep),
                incoming: Incoming {
                    is_arriving: false,
                    ..disks.incoming.clone()
                },
                kept,
                backup: disks.backup.clone(),
                page_bytes: disks.page_bytes,
                ..Disks::default()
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
        let there = disks.begun.is_some() || disks.incoming.is_arriving;
        (there, disks.begun.as_ref().map(|it| it.below().clone()))
    }

    /// Sets the memory for the map's upper pages, of the versions that are opened from now on.
    pub fn hold_pages(&self, bytes: usize) {
        self.disks().page_bytes = bytes;
    }

    /// Keeps a staged backup from being removed, until the result is dropped. `None`: another command has the lock.
    pub fn lock_backup(&self) -> Option<Arc<()>> {
        let lock = &self.disks().backup_lock;
        (Arc::strong_count(lock) == 1).then(|| lock.clone())
    }

    /// All that a search of the folder would find, by place.
    pub fn contents(&self) -> [(&'static str, Vec<Bytes>); 5] {
        let disks = self.disks();
        let dropped = disks.dropped.iter().filter_map(Dropped::disk);
        let dropped = dropped.flat_map(|disk| disk.contents());
        [
            ("the state", disks.current.contents()),
            (
                "a snapshot",
                disks.kept.values().map(|it| it.0.clone()).collect(),
            ),
            ("another version", dropped.collect()),
            (
                "a staged backup",
                disks.backup.iter().flat_map(SimDisk::contents).collect(),
            ),
            ("received files", vec![disks.incoming.bytes.clone().into()]),
        ]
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
    for (key, value) in disk.pairs_with_remnants() {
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
        Ok(self.disks().current()?)
    }

    fn begin(&self) -> Result<Arc<dyn Disk>, DiskError> {
        self.disks().begin(SimDisk::new())
    }

    fn abort(&self) {
        let mut disks = self.disks();
        (disks.begun, disks.incoming.is_arriving) = (None, false);
    }

    fn discard(&self) -> Result<(), DiskError> {
        self.abort();
        self.disks().remove_incoming();
        Ok(())
    }

    fn remove_unused(&self) -> Result<bool, DiskError> {
        let mut disks = self.disks();
        if disks.backup.is_some() && Arc::strong_count(&disks.backup_lock) > 1 {
            return Ok(false);
        }
        disks.backup = None;
        disks.remove_incoming();
        disks.dropped.retain(|it| it.disk().is_some());
        Ok(disks.dropped.is_empty() && !disks.incoming.is_arriving && disks.begun.is_none())
    }

    fn free_bytes(&self) -> Result<u64, DiskError> {
        Ok(ROOM.saturating_sub(self.disks().incoming.bytes.len() as u64))
    }

    fn adopt(&self) -> Result<Arc<dyn Disk>, DiskError> {
        let mut disks = self.disks();
        let begun = disks.begun.take().ok_or_else(not_begun)?;
        begun.sync()?;
        let replaced = std::mem::replace(&mut disks.current, begun.below().clone());
        disks.dropped.push(Dropped::of(&replaced));
        disks.open = Some(begun.clone());
        Ok(begun)
    }

    fn contain_damage(&self, found: &[DiskError]) -> Result<bool, DiskError> {
        let current = self.disks().current()?;
        found.iter().for_each(|it| current.set_damage(it.clone()));
        let mut medium = current.below().powered("recording damage")?;
        medium.known_damage = current.damage();
        Ok(medium.failed_compaction.is_some())
    }

    fn create_snapshot(&self, height: u64) -> Result<(), DiskError> {
        let mut disks = self.disks();
        disks.remove_incoming();
        disks.current()?.stored()?.sync()?;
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
        let mut disks = self.disks();
        let mut temporary = disks.temporary.iter().filter_map(Weak::upgrade);
        let temporary = temporary.find(|it| std::ptr::addr_eq(Arc::as_ptr(it), state));
        let database = temporary.map_or_else(|| disks.current(), Ok)?;
        disks.backup = Some(disk_of(pairs_of(database.stored()?))?);
        Ok(())
    }

    fn temporary(&self, from: Option<u64>) -> Result<Arc<dyn Disk>, DiskError> {
        let pairs = from.map(|height| self.read_file(height, PAIRS, 0, usize::MAX));
        let disk = disk_of(pairs.transpose()?.unwrap_or_default())?;
        let mut disks = self.disks();
        disks.dropped.push(Dropped::of(&disk));
        let database = disks.database(disk)?;
        disks.temporary.push(Arc::downgrade(&database));
        Ok(database)
    }

    fn begin_from(&self, height: u64) -> Result<Arc<dyn Disk>, DiskError> {
        let disk = disk_of(self.read_file(height, PAIRS, 0, usize::MAX)?)?;
        self.disks().begin(disk)
    }

    fn receive(&self, from: u64, files: &[SnapshotFile]) -> Result<u64, DiskError> {
        if files.iter().any(|file| file.name != PAIRS) {
            return Err(not_begun());
        }
        let (mut disks, source) = (self.disks(), (from, files.to_vec()));
        if disks.incoming.source != source {
            (disks.incoming.source, disks.incoming.bytes) = (source, Vec::new());
        }
        (disks.begun, disks.incoming.is_arriving) = (None, true);
        Ok(disks.incoming.bytes.len() as u64)
    }

    fn write_file(&self, _name: &str, offset: u64, bytes: &[u8]) -> Result<(), DiskError> {
        let mut disks = self.disks();
        if !disks.incoming.is_arriving {
            return Err(not_begun());
        }
        let file = &mut disks.incoming.bytes;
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
        if !std::mem::take(&mut disks.incoming.is_arriving) {
            return Err(not_begun());
        }
        let disk = disk_of(disks.incoming.bytes.clone().into())?;
        disks.begin(disk)
    }
}
