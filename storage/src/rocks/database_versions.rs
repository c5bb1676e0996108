//! [`DatabaseVersions`] on RocksDB: a folder for each version, and hard links for snapshots.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use bytes::Bytes;
use cairn_files::volume;

use crate::database_versions::{
    BACKUP_FOLDER, BACKUP_LOCK, DatabaseVersions, RESTORE_FOLDER, SnapshotFile,
};
use crate::disk::{Disk, DiskError};
use crate::held_pages::HeldPages;
use crate::rocks::damage::{KnownDamage, Version};
use crate::rocks::files::{io_error, make_folder, remove_folder, sync_folder, write_durably};
use crate::rocks::incoming::{self, Incoming};
use crate::rocks::layout::{INCOMING, KEPT, NOTE, STAGED, read_pointer, versions, write_pointer};
use crate::rocks::open::{OpenDb, TemporaryFolder};
use crate::rocks::{Memory, Purpose, RocksDisk};

/// The database of one version.
type Database = HeldPages<RocksDisk>;

fn not_begun() -> DiskError {
    DiskError::Unsupported {
        what: "pending database version",
    }
}

/// Versions as folders `<n>` with RocksDB databases.
#[derive(Debug)]
pub struct RocksDatabaseVersions {
    folder: PathBuf,
    memory: Memory,
    open: Mutex<Open>,
}

#[derive(Debug)]
struct Open {
    /// The highest version number so far. Numbers are not used again, because a dropped
    /// version may still be in use.
    last: u64,
    /// An error only after [`RocksDatabaseVersions::open_damaged`].
    current: Result<(u64, Arc<Database>), DiskError>,
    begun: Option<(u64, Begun)>,
    /// Versions that are removed when nobody uses them any more.
    dropped: Vec<(u64, Weak<OpenDb>)>,
}

/// A version beside the current one.
#[derive(Debug)]
enum Begun {
    /// An opened database and its memory.
    Disk(Arc<Database>, Memory),
    /// Files that are still being received.
    Files(Arc<Incoming>),
}

impl RocksDatabaseVersions {
    /// Opens the current version in `folder`, and removes all others. If it has known damage, compactions are suspended.
    pub fn open(folder: &Path, memory: &Memory) -> Result<Self, DiskError> {
        make_folder(folder)?;
        let number = match read_pointer(folder)? {
            Some(number) => number,
            None => {
                write_pointer(folder, 0)?;
                0
            }
        };
        // Opening locks the database, so files of a running node are never removed.
        let version = Version::new(folder, number);
        let damage = version.damage_as_error();
        let disk = RocksDisk::open_as(&version.path(), Purpose::Ledger, memory, damage.is_some())?;
        let current = HeldPages::open(disk, memory.page_bytes)?;
        damage.into_iter().for_each(|it| current.set_damage(it));
        sweep(folder, number)?;
        sweep_kept(&folder.join(KEPT))?;
        Ok(Self::with(
            folder,
            memory,
            number,
            Ok((number, Arc::new(current))),
        ))
    }

    /// Like [`Self::open`], but if damage keeps the current version from opening, another one can still be begun and
    /// adopted. The next [`Self::open`] then removes the damaged one.
    pub fn open_damaged(folder: &Path, memory: &Memory) -> Result<Self, DiskError> {
        match Self::open(folder, memory) {
            Err(error @ DiskError::Corrupt { .. }) => {
                // Otherwise each interrupted attempt would leave a state behind.
                if let Ok(Some(number)) = read_pointer(folder) {
                    sweep(folder, number)?;
                }
                let last = versions(folder)?.into_iter().max().unwrap_or(0);
                Ok(Self::with(folder, memory, last, Err(error)))
            }
            opened => opened,
        }
    }

    fn with(
        folder: &Path,
        memory: &Memory,
        last: u64,
        current: Result<(u64, Arc<Database>), DiskError>,
    ) -> Self {
        Self {
            folder: folder.to_path_buf(),
            memory: memory.clone(),
            open: Mutex::new(Open {
                last,
                current,
                begun: None,
                dropped: Vec::new(),
            }),
        }
    }

    /// Whether this file belongs to a snapshot in the state's `folder`.
    pub fn is_of_snapshot(folder: &Path, file: &Path) -> bool {
        file.starts_with(folder.join(KEPT))
    }

    /// Creates `folder` for a state that arrives as files, and returns the folder to put them in.
    /// [`Self::open`] then uses them as the current version.
    pub fn begin_with_files(folder: &Path) -> Result<PathBuf, DiskError> {
        remove_folder(folder)?;
        let first = folder.join("0");
        make_folder(&first)?;
        write_pointer(folder, 0)?;
        Ok(first)
    }

    /// The files of the complete snapshots in the state's `folder`.
    pub fn snapshot_files(folder: &Path) -> Vec<PathBuf> {
        let kept = folder.join(KEPT);
        let heights = versions(&kept).unwrap_or_default().into_iter();
        let complete = heights.filter(|height| kept.join(format!("{height}{NOTE}")).exists());
        let files = complete.flat_map(|height| fs::read_dir(kept.join(height.to_string())));
        files.flatten().flatten().map(|file| file.path()).collect()
    }

    fn opened(&self) -> MutexGuard<'_, Open> {
        self.open.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The folder of the next version. It replaces one that was begun.
    fn next_folder(&self, open: &mut Open) -> (u64, PathBuf) {
        self.drop_begun(open);
        open.last += 1;
        (open.last, self.folder.join(open.last.to_string()))
    }

    fn drop_begun(&self, open: &mut Open) {
        if let Some((number, begun)) = open.begun.take() {
            let users = match begun {
                Begun::Disk(disk, _) => disk.below().users(),
                Begun::Files(_) => Weak::new(),
            };
            open.dropped.push((number, users));
        }
        self.remove_dropped(open);
    }

    fn remove_dropped(&self, open: &mut Open) {
        open.dropped.retain(|(number, users)| {
            let folder = self.folder.join(number.to_string());
            if users.strong_count() > 0 {
                return true;
            }
            let removed = remove_folder(&folder);
            if let Err(error) = &removed {
                tracing::warn!(%error, "an unused database version could not be removed yet");
            }
            removed.is_err()
        });
    }

    fn snapshot_folder(&self, height: u64) -> PathBuf {
        self.folder.join(KEPT).join(height.to_string())
    }

    /// Makes a database in `folder` from the snapshot at `height`.
    fn link_snapshot(&self, height: u64, folder: &Path) -> Result<(), DiskError> {
        let snapshot = self.snapshot_folder(height);
        let files = self.files(height)?.into_iter();
        incoming::link(
            files.map(|file| (file.clone(), snapshot.join(file.name))),
            folder,
        )
    }

    /// Begins a version whose files `fill` puts into its folder.
    fn begin_with(
        &self,
        open: &mut Open,
        fill: impl FnOnce(&Path) -> Result<(), DiskError>,
    ) -> Result<Arc<dyn Disk>, DiskError> {
        let ((number, folder), memory) = (self.next_folder(open), self.memory.separate());
        let disk = fill(&folder).and_then(|()| open_version(&self.folder, number, &memory));
        let disk = Arc::new(disk.inspect_err(|_| open.dropped.push((number, Weak::new())))?);
        open.begun = Some((number, Begun::Disk(Arc::clone(&disk), memory)));
        Ok(disk)
    }

    /// Removes received files, unless their transfer is running.
    fn remove_incoming(&self, open: &Open) -> Result<(), DiskError> {
        if open.begun.is_some() {
            return Ok(());
        }
        remove_folder(&self.folder.join(INCOMING))
    }

    fn note_of(&self, height: u64) -> PathBuf {
        self.folder.join(KEPT).join(format!("{height}{NOTE}"))
    }
}

impl DatabaseVersions for RocksDatabaseVersions {
    fn current(&self) -> Result<Arc<dyn Disk>, DiskError> {
        Ok(self.opened().current.clone()?.1)
    }

    fn begin(&self) -> Result<Arc<dyn Disk>, DiskError> {
        let mut open = self.opened();
        let (number, _) = self.next_folder(&mut open);
        let disk = Arc::new(open_version(&self.folder, number, &self.memory)?);
        let memory = self.memory.clone();
        open.begun = Some((number, Begun::Disk(Arc::clone(&disk), memory)));
        Ok(disk)
    }

    fn adopt(&self) -> Result<Arc<dyn Disk>, DiskError> {
        let mut open = self.opened();
        let Some((number, Begun::Disk(disk, memory))) = &open.begun else {
            return Err(not_begun());
        };
        let (number, disk, memory) = (*number, Arc::clone(disk), memory.clone());
        open.begun = None;
        disk.sync()?;
        // The folder's own entry has to be durable before the pointer names it.
        sync_folder(&self.folder)?;
        // After a version's folder was lost, its number is used again, with other tables of the same names.
        let version = Version::new(&self.folder, number);
        if !version.hashes().is_empty() {
            version.set_hashes(&BTreeMap::new())?;
        }
        write_pointer(&self.folder, number)?;
        if let Ok((before, old)) = std::mem::replace(&mut open.current, Ok((number, disk.clone())))
        {
            open.dropped.push((before, old.below().users()));
        }
        self.memory.shrink_for(&memory);
        // If it stays, it names another version.
        let _ = version.set_damage(KnownDamage::default());
        Ok(disk)
    }

    fn contain_damage(&self, found: &[DiskError]) -> Result<bool, DiskError> {
        // Locked, so that no finding is recorded for a version that has replaced the damaged one.
        let open = self.opened();
        let (number, disk) = open.current.clone()?;
        let version = Version::new(&self.folder, number);
        let is_its_own = |error: &&DiskError| matches!(error, DiskError::Corrupt { place, .. } if Path::new(place).starts_with(version.path()));
        let found = found.iter().filter(is_its_own).cloned();
        let all = Vec::from_iter(disk.damage().into_iter().chain(found));
        let Some(first) = all.first() else {
            return Ok(false);
        };
        disk.set_damage(first.clone());
        let suspended = disk.below().suspend_compactions();
        all.iter().try_for_each(|it| version.record_damage(it))?;
        match disk.below().has_failed_compaction() {
            true => Ok(true),
            false => suspended.map(|()| false),
        }
    }

    fn abort(&self) {
        self.drop_begun(&mut self.opened());
    }

    fn remove_unused(&self) -> Result<bool, DiskError> {
        let backup = self.folder.join(BACKUP_FOLDER);
        // The first is RocksDB's name for the second while it is written.
        for copy in [
            backup.with_extension("tmp"),
            backup,
            self.folder.join(STAGED),
            self.folder.with_file_name(RESTORE_FOLDER),
        ] {
            if !remove_leftover(&copy, &self.folder.with_file_name(BACKUP_LOCK))? {
                return Ok(false);
            }
        }
        let mut open = self.opened();
        self.remove_dropped(&mut open);
        self.remove_incoming(&open)?;
        Ok(open.dropped.is_empty() && open.begun.is_none())
    }

    fn free_bytes(&self) -> Result<u64, DiskError> {
        let stat = rustix::fs::statvfs(&self.folder);
        let stat =
            stat.map_err(|error| io_error("checking free disk space", &self.folder)(error.into()))?;
        Ok(stat.f_bavail.saturating_mul(stat.f_frsize))
    }

    fn create_snapshot(&self, height: u64) -> Result<(), DiskError> {
        // A node that makes a snapshot has installed those files, or goes on without them.
        self.remove_incoming(&self.opened())?;
        self.remove_snapshot(height)?;
        let kept = self.folder.join(KEPT);
        make_folder(&kept)?;
        self.current()?.checkpoint(&self.snapshot_folder(height))?;
        sync_folder(&kept)
    }

    fn put_note(&self, height: u64, note: &[u8]) -> Result<(), DiskError> {
        write_durably(&self.note_of(height), note)
    }

    fn snapshots(&self) -> Result<Vec<(u64, Bytes)>, DiskError> {
        let mut kept = Vec::new();
        for height in versions(&self.folder.join(KEPT))? {
            let path = self.note_of(height);
            match fs::read(&path) {
                Ok(note) => kept.push((height, note.into())),
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(error) => return Err(io_error("reading a snapshot's metadata", &path)(error)),
            }
        }
        kept.sort_unstable();
        Ok(kept)
    }

    fn remove_snapshot(&self, height: u64) -> Result<(), DiskError> {
        // The note goes first: an incomplete snapshot must not have one.
        let note = self.note_of(height);
        match fs::remove_file(&note) {
            Ok(()) => sync_folder(&self.folder.join(KEPT))?,
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(io_error("removing a snapshot's metadata", &note)(error)),
        }
        remove_folder(&self.snapshot_folder(height))
    }

    fn files(&self, height: u64) -> Result<Vec<SnapshotFile>, DiskError> {
        let folder = self.snapshot_folder(height);
        let failed = io_error("listing a snapshot", &folder);
        let mut files = Vec::new();
        for entry in fs::read_dir(&folder).map_err(&failed)? {
            let entry = entry.map_err(&failed)?;
            files.push(SnapshotFile {
                name: entry.file_name().to_string_lossy().into_owned(),
                bytes: entry.metadata().map_err(&failed)?.len(),
            });
        }
        files.sort_by_cached_key(|file| (!file.is_table(), file.name.len(), file.name.clone()));
        Ok(files)
    }

    fn read_file(
        &self,
        height: u64,
        name: &str,
        offset: u64,
        most: usize,
    ) -> Result<Bytes, DiskError> {
        let path = self.snapshot_folder(height).join(name);
        let failed = io_error("reading a snapshot", &path);
        let file = File::open(&path).map_err(&failed)?;
        let len = file.metadata().map_err(&failed)?.len();
        let left = usize::try_from(len.saturating_sub(offset)).unwrap_or(usize::MAX);
        let mut bytes = vec![0; left.min(most)];
        file.read_exact_at(&mut bytes, offset).map_err(&failed)?;
        Ok(bytes.into())
    }

    fn stage_backup(&self, state: &dyn Disk) -> Result<(), DiskError> {
        let backup = self.folder.join(BACKUP_FOLDER);
        remove_folder(&backup)?;
        state.checkpoint(&backup)
    }

    fn temporary(&self, from: Option<u64>) -> Result<Arc<dyn Disk>, DiskError> {
        let mut open = self.opened();
        open.last += 1;
        let number = open.last;
        let folder = TemporaryFolder(self.folder.join(number.to_string()));
        make_folder(&folder.0)?;
        if let Some(height) = from {
            self.link_snapshot(height, &folder.0)?;
        }
        let disk = open_version(&self.folder, number, &self.memory)?;
        disk.below().db.remove_when_closed(folder);
        // An erasure is not finished while this version exists.
        open.dropped.push((number, disk.below().users()));
        Ok(Arc::new(disk))
    }

    fn begin_from(&self, height: u64) -> Result<Arc<dyn Disk>, DiskError> {
        self.begin_with(&mut self.opened(), |folder| {
            self.link_snapshot(height, folder)
        })
    }

    fn receive(&self, from: u64, files: &[SnapshotFile]) -> Result<u64, DiskError> {
        let mut open = self.opened();
        let (incoming, kept) = Incoming::begin(&self.folder.join(INCOMING), from, files)?;
        let (number, _) = self.next_folder(&mut open);
        open.begun = Some((number, Begun::Files(incoming.into())));
        Ok(kept)
    }

    fn discard(&self) -> Result<(), DiskError> {
        self.abort();
        self.remove_incoming(&self.opened())
    }

    fn write_file(&self, name: &str, offset: u64, bytes: &[u8]) -> Result<(), DiskError> {
        let incoming = self.opened().incoming()?;
        incoming.write(name, offset, bytes)
    }

    fn received(&self) -> Result<Arc<dyn Disk>, DiskError> {
        let mut open = self.opened();
        let incoming = open.incoming()?;
        self.begin_with(&mut open, |folder| incoming.link_into(folder))
    }
}

impl Open {
    fn incoming(&self) -> Result<Arc<Incoming>, DiskError> {
        match &self.begun {
            Some((_, Begun::Files(incoming))) => Ok(incoming.clone()),
            _ => Err(not_begun()),
        }
    }
}

/// Removes a `copy` that an interrupted command has left. Returns false if a command holds the `lock`.
pub fn remove_leftover(copy: &Path, lock: &Path) -> Result<bool, DiskError> {
    if copy.exists() {
        let lock = File::open(lock);
        if lock.as_ref().is_ok_and(|lock| lock.try_lock().is_err()) {
            return Ok(false);
        }
        remove_folder(copy)?;
    }
    Ok(true)
}

fn open_version(folder: &Path, number: u64, memory: &Memory) -> Result<Database, DiskError> {
    let disk = RocksDisk::open(&folder.join(number.to_string()), Purpose::Ledger, memory)?;
    HeldPages::open(disk, memory.page_bytes)
}

fn sweep(folder: &Path, current: u64) -> Result<(), DiskError> {
    for number in versions(folder)? {
        if number != current {
            remove_folder(&folder.join(number.to_string()))?;
        }
    }
    Ok(())
}

/// Removes snapshots without a note, notes without a snapshot, and unfinished files.
fn sweep_kept(kept: &Path) -> Result<(), DiskError> {
    for path in volume::contents(kept).map_err(io_error("listing snapshots", kept))? {
        let name = path
            .file_name()
            .and_then(|name| name.to_str())
            .unwrap_or("");
        let snapshot = name.strip_suffix(NOTE).unwrap_or(name);
        let numbered = snapshot.parse::<u64>().is_ok();
        let note = kept.join(format!("{snapshot}{NOTE}"));
        if numbered && note.is_file() && kept.join(snapshot).is_dir() {
            continue;
        }
        if path.is_dir() {
            remove_folder(&path)?;
        } else {
            fs::remove_file(&path).map_err(io_error("removing a file", &path))?;
        }
    }
    Ok(())
}
