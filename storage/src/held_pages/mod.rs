//! A disk that holds the changed upper pages of the map in memory.
//!
//! Every block changes these pages, and they would be most of what it writes. Instead, the first block
//! that changes one stores a *mark* in its place: an empty value. The pages are stored before the
//! database is copied or closed, and when they take too much memory. So snapshots, backups and all
//! reads have every page. After a crash, the marked pages are computed from a journal, and from what
//! is below them.
//!
//! Never storing these pages would be a second layout, beside that of all stored databases and backups. Computing them
//! from all values takes 12 s or more for a city, during which a ledger of three members stands still. The cost is
//! that each change writes 36 bytes to the journal, from about two million keys on. If slow readers keep too many old
//! pages in memory, each block stores its pages until those reads end.
//!
//! `tree` holds the pages, `reader` reads them together with the disk, `journal` notes their changes, and
//! `recover` computes them.

mod journal;
mod reader;
mod recover;
mod tree;

use std::path::Path;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use bytes::Bytes;
use cairn_ledger::data::keyspace::MAP_PAGE;
use cairn_ledger::data::map::UpperPage;
use cairn_ledger::data::state::Writes;

use self::journal::Journal;
use self::reader::Reader;
use self::tree::{PAGE_BYTES, Tree};
use crate::disk::{Activity, Batch, Disk, DiskError, DiskRead, Durability, Limit, Op};
use crate::watched::Watched;

/// A disk whose upper pages are held in memory.
pub struct HeldPages<D: Disk> {
    disk: Arc<Watched<D>>,
    /// The limit for all held pages, including the old ones that snapshots keep.
    max_bytes: usize,
    /// Locked during a write that changes pages. Reads of other keys do not wait for it.
    pages: Mutex<Held>,
}

#[derive(Clone)]
struct Held {
    tree: Tree,
    journal: Journal,
}

impl<D: Disk> std::fmt::Debug for HeldPages<D> {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("HeldPages")
    }
}

impl<D: Disk> HeldPages<D> {
    /// Computes the pages that are marked on `disk`, and holds about `max_bytes` at most from now on.
    pub fn open(disk: D, max_bytes: usize) -> Result<Self, DiskError> {
        let disk = Arc::new(Watched::new(Arc::new(disk)));
        let (journal, subtrees) = Journal::read(&*disk)?;
        let tree = recover::recover(disk.clone(), &subtrees)?;
        Ok(Self {
            pages: Mutex::new(Held { tree, journal }),
            disk,
            max_bytes,
        })
    }

    /// The disk below, which has marks instead of the held pages.
    pub(crate) fn below(&self) -> &D {
        &self.disk.disk
    }

    /// Makes this the result of [`Disk::damage`], unless there is one.
    pub(crate) fn set_damage(&self, error: DiskError) {
        self.disk.set_damage(error);
    }

    fn pages(&self) -> MutexGuard<'_, Held> {
        self.pages.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// The disk below with all pages, for a simulated copy.
    pub(crate) fn stored(&self) -> Result<&D, DiskError> {
        self.store(&mut self.pages()).map(|()| self.below())
    }

    /// Stores all held pages.
    fn store(&self, pages: &mut Held) -> Result<(), DiskError> {
        let mut batch = Batch::new();
        for (place, page) in pages.tree.pages() {
            batch.put(place.key(), &page[..]);
        }
        if !batch.ops().is_empty() {
            self.disk.write(&batch, Durability::Buffered)?;
        }
        pages.tree.clear();
        // A batch of its own, so that the large one only sets keys.
        let removal = pages.journal.removal();
        if !removal.ops().is_empty() {
            self.disk.write(&removal, Durability::Buffered)?;
        }
        pages.journal = Journal::default();
        Ok(())
    }

    fn read<T>(&self, has_pages: bool, read: impl FnOnce(&dyn DiskRead) -> T) -> T {
        if !has_pages {
            return read(&*self.disk);
        }
        let locked = self.pages();
        let (disk, pages) = (self.disk.clone(), locked.tree.clone());
        read(&Reader { disk, pages })
    }
}

/// Whether the key of a page can begin like this.
fn has_pages(prefix: &[u8]) -> bool {
    prefix.first().is_none_or(|kind| *kind == MAP_PAGE)
}

impl<D: Disk> Drop for HeldPages<D> {
    fn drop(&mut self) {
        // The disk logs a failure, and the next start computes the pages.
        let _ = self.store(&mut self.pages());
    }
}

impl<D: Disk> DiskRead for HeldPages<D> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, DiskError> {
        self.read(has_pages(key), |disk| disk.get(key))
    }

    fn multi_get(&self, keys: &[Vec<u8>]) -> Result<Vec<Option<Bytes>>, DiskError> {
        self.read(keys.iter().any(|key| has_pages(key)), |disk| {
            disk.multi_get(keys)
        })
    }

    fn scan(
        &self,
        prefix: &[u8],
        from: &[u8],
        limit: Limit,
    ) -> Result<Vec<(Bytes, Bytes)>, DiskError> {
        self.read(has_pages(prefix), |disk| disk.scan(prefix, from, limit))
    }

    fn last(&self, prefix: &[u8]) -> Result<Option<(Bytes, Bytes)>, DiskError> {
        self.read(has_pages(prefix), |disk| disk.last(prefix))
    }
}

impl<D: Disk> Disk for HeldPages<D> {
    fn write(&self, batch: &Batch<'_>, durability: Durability) -> Result<(), DiskError> {
        let spares_pages = |op: &Op<'_>| matches!(op, Op::Put { key, .. } if !has_pages(key));
        if batch.ops().iter().all(spares_pages) {
            return self.disk.write(batch, durability);
        }
        let mut pages = self.pages();
        self.store(&mut pages)?;
        self.disk.write(batch, durability)
    }

    fn write_block<'a>(
        &self,
        mut batch: Batch<'a>,
        writes: &'a Writes,
        durability: Durability,
    ) -> Result<(), DiskError> {
        let mut pages = self.pages();
        let changed = writes
            .iter()
            .filter_map(|(key, _)| UpperPage::of(key))
            .count();
        let fits = |pages: &Held| {
            !pages.journal.is_full()
                && pages.tree.bytes_with_clones() + changed * PAGE_BYTES <= self.max_bytes
        };
        if !fits(&pages) {
            self.store(&mut pages)?;
            if !fits(&pages) {
                // Slow readers keep old pages. They cost writes, but no more memory.
                return self.disk.write_block(batch, writes, durability);
            }
        }
        // A copy, so that reads go on as before if the write fails.
        let mut after = pages.clone();
        for (key, value) in writes {
            let Some(place) = UpperPage::of(key) else {
                batch.put(&key[..], &value[..]);
                continue;
            };
            let held = after.tree.insert(place, value.clone());
            if held.is_none() {
                batch.put(&key[..], &[][..]);
            }
            after
                .journal
                .note(&mut batch, place, held.as_deref(), value);
        }
        after.journal.close(&mut batch);
        self.disk.write(&batch, durability)?;
        *pages = after;
        Ok(())
    }

    fn sync(&self) -> Result<(), DiskError> {
        self.disk.sync()
    }

    fn snapshot(&self) -> Result<Arc<dyn DiskRead>, DiskError> {
        let locked = self.pages();
        let (disk, pages) = (self.disk.snapshot()?, locked.tree.clone());
        Ok(Arc::new(Reader { disk, pages }))
    }

    fn checkpoint(&self, path: &Path) -> Result<(), DiskError> {
        let mut pages = self.pages();
        self.store(&mut pages)?;
        self.disk.checkpoint(path)
    }

    fn approximate_bytes(&self) -> Result<u64, DiskError> {
        self.disk.approximate_bytes()
    }

    fn approximate_bytes_between(&self, first: &[u8], last: &[u8]) -> u64 {
        self.disk.approximate_bytes_between(first, last)
    }

    fn activity(&self) -> Activity {
        self.disk.activity()
    }

    fn damage(&self) -> Option<DiskError> {
        self.disk.damage()
    }

    fn compact(&self, first: &[u8], last: &[u8]) -> Result<(), DiskError> {
        self.disk.compact(first, last)
    }

    fn merge_small_tables(&self) {
        self.disk.merge_small_tables();
    }

    fn tail_marker(&self) -> Result<Option<Bytes>, DiskError> {
        self.disk.tail_marker()
    }

    fn set_tail_marker(&self, marker: &[u8], durability: Durability) -> Result<(), DiskError> {
        self.disk.set_tail_marker(marker, durability)
    }
}
