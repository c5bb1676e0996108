//! A disk that remembers the first error that shows damage.
//!
//! Apply, the eraser and every client's read can meet damage, and most of them only pass the error on as text. The
//! repair asks here, so it does not depend on who has met it.

use std::path::Path;
use std::sync::{Arc, OnceLock};

use bytes::Bytes;

use crate::disk::{Activity, Batch, Disk, DiskError, DiskRead, Durability, Limit};

/// A disk or one of its snapshots, which share what they find.
pub(crate) struct Watched<D: ?Sized> {
    pub(crate) disk: Arc<D>,
    damage: Arc<OnceLock<DiskError>>,
}

impl<D: ?Sized> Watched<D> {
    pub(crate) fn new(disk: Arc<D>) -> Self {
        Self {
            disk,
            damage: Arc::default(),
        }
    }

    pub(crate) fn set_damage(&self, error: DiskError) {
        self.damage.get_or_init(|| error);
    }

    fn note<T>(&self, result: Result<T, DiskError>) -> Result<T, DiskError> {
        if let Err(error @ DiskError::Corrupt { .. }) = &result {
            self.set_damage(error.clone());
        }
        result
    }
}

impl<D: DiskRead + ?Sized> DiskRead for Watched<D> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, DiskError> {
        self.note(self.disk.get(key))
    }

    fn multi_get(&self, keys: &[Vec<u8>]) -> Result<Vec<Option<Bytes>>, DiskError> {
        self.note(self.disk.multi_get(keys))
    }

    fn scan(
        &self,
        prefix: &[u8],
        from: &[u8],
        limit: Limit,
    ) -> Result<Vec<(Bytes, Bytes)>, DiskError> {
        self.note(self.disk.scan(prefix, from, limit))
    }

    fn last(&self, prefix: &[u8]) -> Result<Option<(Bytes, Bytes)>, DiskError> {
        self.note(self.disk.last(prefix))
    }
}

impl<D: Disk> Disk for Watched<D> {
    fn write(&self, batch: &Batch<'_>, durability: Durability) -> Result<(), DiskError> {
        self.note(self.disk.write(batch, durability))
    }

    fn sync(&self) -> Result<(), DiskError> {
        self.note(self.disk.sync())
    }

    fn snapshot(&self) -> Result<Arc<dyn DiskRead>, DiskError> {
        let (disk, damage) = (self.disk.snapshot()?, self.damage.clone());
        Ok(Arc::new(Watched { disk, damage }))
    }

    fn checkpoint(&self, path: &Path) -> Result<(), DiskError> {
        self.note(self.disk.checkpoint(path))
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
        self.damage.get().cloned()
    }

    fn compact(&self, first: &[u8], last: &[u8]) -> Result<(), DiskError> {
        match self.damage() {
            Some(damage) => Err(damage),
            None => self.note(self.disk.compact(first, last)),
        }
    }

    fn merge_small_tables(&self) {
        if self.damage().is_none() {
            self.disk.merge_small_tables();
        }
    }

    fn tail_marker(&self) -> Result<Option<Bytes>, DiskError> {
        self.disk.tail_marker()
    }

    fn set_tail_marker(&self, marker: &[u8], durability: Durability) -> Result<(), DiskError> {
        self.disk.set_tail_marker(marker, durability)
    }
}
