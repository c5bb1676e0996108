//! Pairs in memory, sorted by key, with the earlier values that snapshots still read.

use std::collections::BTreeMap;
use std::collections::btree_map::Entry;

use bytes::Bytes;

use crate::disk::{self, Batch};

/// The longest key that a buffer takes. All keys of the ledger are shorter.
pub(super) const MAX_KEY_BYTES: usize = WORDS * 8 - 1;
const WORDS: usize = 6;
/// The memory of a pair beside its value: key, versions, and unused room in the tree.
const PAIR_OVERHEAD: usize = 176;

/// A key that compares like its bytes, without reading other memory: the bytes, filled up with
/// zeros, and their number in the last one.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Key([u64; WORDS]);

impl Key {
    /// A longer key is truncated. It still compares correctly with all keys that a buffer can contain.
    fn of(key: &[u8]) -> Key {
        let (mut bytes, kept) = ([0; WORDS * 8], key.len().min(MAX_KEY_BYTES));
        bytes[..kept].copy_from_slice(&key[..kept]);
        bytes[MAX_KEY_BYTES] = u8::try_from(key.len()).unwrap_or(u8::MAX);
        let (words, _) = bytes.as_chunks();
        Key(std::array::from_fn(|at| u64::from_be_bytes(words[at])))
    }

    fn to_vec(self) -> Vec<u8> {
        let bytes = self.0.map(u64::to_be_bytes);
        let bytes = bytes.as_flattened();
        bytes[..usize::from(bytes[MAX_KEY_BYTES])].to_vec()
    }
}

/// Counts the snapshots of a buffer. A snapshot reads the values up to its own version.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Version(u64);

impl Version {
    /// Reads the newest values.
    pub(super) const NEWEST: Version = Version(u64::MAX);
}

#[derive(Debug)]
struct Values {
    newest: (Version, Bytes),
    /// The oldest first.
    earlier: Vec<(Version, Bytes)>,
}

impl Values {
    fn at(&self, version: Version) -> Option<&Bytes> {
        if self.newest.0 <= version {
            return Some(&self.newest.1);
        }
        let seen = self
            .earlier
            .partition_point(|(written, _)| *written <= version);
        self.earlier[..seen].last().map(|(_, value)| value)
    }
}

#[derive(Debug, Default)]
pub(super) struct Buffer {
    pairs: BTreeMap<Key, Values>,
    version: Version,
    bytes: usize,
}

impl Buffer {
    /// About how much memory it takes.
    pub(super) fn bytes(&self) -> usize {
        self.bytes
    }

    /// Sets `key`, which has at most [`MAX_KEY_BYTES`].
    pub(super) fn put(&mut self, key: &[u8], value: &[u8]) {
        let newest = (self.version, Bytes::copy_from_slice(value));
        self.bytes += PAIR_OVERHEAD + value.len();
        match self.pairs.entry(Key::of(key)) {
            Entry::Vacant(place) => {
                let earlier = Vec::new();
                place.insert(Values { newest, earlier });
            }
            Entry::Occupied(place) => {
                let values = place.into_mut();
                let replaced = std::mem::replace(&mut values.newest, newest);
                match replaced.0 == self.version {
                    // No snapshot can read the replaced value, so it is freed.
                    true => self.bytes -= PAIR_OVERHEAD + replaced.1.len(),
                    false => values.earlier.push(replaced),
                }
            }
        }
    }

    /// The version at which reads see what was put so far, and nothing that is put later.
    pub(super) fn snapshot(&mut self) -> Version {
        let seen = self.version;
        self.version.0 += 1;
        seen
    }

    pub(super) fn get(&self, key: &[u8], version: Version) -> Option<Bytes> {
        self.pairs.get(&Key::of(key))?.at(version).cloned()
    }

    /// The pairs whose keys start with `prefix` and are at least `from`, ascending.
    pub(super) fn range(
        &self,
        prefix: &[u8],
        from: &[u8],
        version: Version,
    ) -> impl DoubleEndedIterator<Item = (Bytes, Bytes)> {
        let start = Key::of(from.max(prefix));
        let end = disk::prefix_end(prefix).map_or(Key([u64::MAX; WORDS]), |end| Key::of(&end));
        self.pairs
            .range(start..end.max(start))
            .filter_map(move |(key, values)| {
                let value = values.at(version)?.clone();
                Some((key.to_vec().into(), value))
            })
    }

    /// The newest value of each key, sorted, so that a database inserts them quickly.
    pub(super) fn batch(&self) -> Batch<'_> {
        let mut batch = Batch::with_capacity(self.pairs.len());
        for (key, values) in &self.pairs {
            batch.put(key.to_vec(), &values.newest.1[..]);
        }
        batch
    }
}
