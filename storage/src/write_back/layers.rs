//! Reads of buffers and the disk below them, as if they were one disk.

use std::collections::BTreeMap;
use std::sync::{Arc, PoisonError, RwLock, RwLockReadGuard};

use bytes::Bytes;

use super::buffer::{Buffer, Version};
use crate::disk::{DiskError, DiskRead, Limit};

/// A buffer, as it was at one version.
pub(super) struct Layer {
    pub(super) buffer: Arc<RwLock<Buffer>>,
    pub(super) version: Version,
}

impl Layer {
    fn read(&self) -> RwLockReadGuard<'_, Buffer> {
        self.buffer.read().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A disk with buffers above it. A later layer hides an earlier one.
pub(super) struct Layers<D: ?Sized> {
    pub(super) buffers: Vec<Layer>,
    pub(super) disk: Arc<D>,
}

impl<D: DiskRead + ?Sized> Layers<D> {
    fn buffered(&self, key: &[u8]) -> Option<Bytes> {
        let mut newest_first = self.buffers.iter().rev();
        newest_first.find_map(|layer| layer.read().get(key, layer.version))
    }
}

impl<D: DiskRead + ?Sized> DiskRead for Layers<D> {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, DiskError> {
        match self.buffered(key) {
            None => self.disk.get(key),
            found => Ok(found),
        }
    }

    fn multi_get(&self, keys: &[Vec<u8>]) -> Result<Vec<Option<Bytes>>, DiskError> {
        let mut values: Vec<_> = keys.iter().map(|key| self.buffered(key)).collect();
        if values.iter().all(Option::is_none) {
            return self.disk.multi_get(keys);
        }
        let missing = keys
            .iter()
            .zip(&values)
            .filter(|(_, value)| value.is_none());
        let missing: Vec<_> = missing.map(|(key, _)| key.clone()).collect();
        let places = values.iter_mut().filter(|value| value.is_none());
        for (place, stored) in places.zip(self.disk.multi_get(&missing)?) {
            *place = stored;
        }
        Ok(values)
    }

    fn scan(
        &self,
        prefix: &[u8],
        from: &[u8],
        limit: Limit,
    ) -> Result<Vec<(Bytes, Bytes)>, DiskError> {
        let mut buffered = BTreeMap::new();
        for layer in &self.buffers {
            let buffer = layer.read();
            buffered.extend(buffer.range(prefix, from, layer.version).take(limit.pairs));
        }
        let mut stored = self.disk.scan(prefix, from, limit)?;
        if buffered.is_empty() {
            return Ok(stored);
        }
        let (mut pairs, mut bytes) = (Vec::new(), 0);
        loop {
            // Only the byte limit can end a scan of the disk before the merged scan is full.
            let last = stored.last().filter(|_| limit.bytes < usize::MAX);
            let unread = last.map(|(key, _)| Bytes::from([&key[..], &[0]].concat()));
            let later = unread.as_ref().map(|key| buffered.split_off(key));
            let mut merged: BTreeMap<_, _> = stored.into_iter().collect();
            merged.append(&mut buffered);
            for (key, value) in merged {
                let size = key.len() + value.len();
                if limit.is_reached(pairs.len(), bytes, size) {
                    return Ok(pairs);
                }
                bytes += size;
                pairs.push((key, value));
            }
            let Some((unread, later)) = unread.zip(later) else {
                return Ok(pairs);
            };
            (stored, buffered) = (self.disk.scan(prefix, &unread, limit)?, later);
        }
    }

    fn last(&self, prefix: &[u8]) -> Result<Option<(Bytes, Bytes)>, DiskError> {
        let buffered = self.buffers.iter();
        let buffered =
            buffered.filter_map(|layer| layer.read().range(prefix, &[], layer.version).next_back());
        let all = self.disk.last(prefix)?.into_iter().chain(buffered);
        // For equal keys, `max_by` returns the last one, which is from the newest layer.
        Ok(all.max_by(|(a, _), (b, _)| a.cmp(b)))
    }
}
