//! Reads of a disk in which the held pages replace their marks.

use std::sync::Arc;

use bytes::Bytes;
use cairn_ledger::data::map::UpperPage;

use super::tree::Tree;
use crate::disk::{DiskError, DiskRead, Limit};

/// A disk, and the pages that are marked on it.
pub(super) struct Reader {
    pub(super) disk: Arc<dyn DiskRead>,
    pub(super) pages: Tree,
}

impl Reader {
    fn held(&self, key: &[u8]) -> Option<Bytes> {
        self.pages.get(UpperPage::of(key)?)
    }

    fn filled(&self, (key, value): (Bytes, Bytes)) -> (Bytes, Bytes) {
        let value = self.held(&key).unwrap_or(value);
        (key, value)
    }
}

impl DiskRead for Reader {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, DiskError> {
        match self.held(key) {
            None => self.disk.get(key),
            found => Ok(found),
        }
    }

    fn multi_get(&self, keys: &[Vec<u8>]) -> Result<Vec<Option<Bytes>>, DiskError> {
        let stored = self.disk.multi_get(keys)?.into_iter().zip(keys);
        Ok(stored
            .map(|(value, key)| self.held(key).or(value))
            .collect())
    }

    fn scan(
        &self,
        prefix: &[u8],
        from: &[u8],
        limit: Limit,
    ) -> Result<Vec<(Bytes, Bytes)>, DiskError> {
        let stored = self.disk.scan(prefix, from, limit)?.into_iter();
        let (mut pairs, mut bytes) = (0, 0);
        // A page is longer than its mark, so fewer may fit.
        let found = stored
            .map(|pair| self.filled(pair))
            .take_while(|(key, value)| {
                let size = key.len() + value.len();
                let fits = !limit.is_reached(pairs, bytes, size);
                (pairs, bytes) = (pairs + 1, bytes + size);
                fits
            });
        Ok(found.collect())
    }

    fn last(&self, prefix: &[u8]) -> Result<Option<(Bytes, Bytes)>, DiskError> {
        Ok(self.disk.last(prefix)?.map(|pair| self.filled(pair)))
    }
}
