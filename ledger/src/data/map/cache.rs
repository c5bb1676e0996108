//! The cache of the map: pages that updates and proofs have read or made.
//!
//! Pages, and buckets with their values, are stored by the hash of their subtree, so an entry stays
//! valid for every state with that hash and needs no invalidation. A page is verified against its
//! hash before it is stored. Pages that an update replaces are removed, so that the cache does not
//! grow with the number of blocks.

use std::collections::HashMap;
use std::hash::{BuildHasherDefault, Hasher};
use std::mem;
use std::sync::{Mutex, MutexGuard, PoisonError};

use bytes::Bytes;

use super::bucket::Bucket;
use super::page::{Branch, Place};
use crate::crypto::hash::Hash;
use crate::data::state::{StateError, StateRead};

/// The number of parts. Each has its own lock and an equal share of the size.
const SHARDS: usize = 64;
/// Approximate memory of a cached page besides its bytes.
const PAGE_OVERHEAD: usize = 128;

/// A part of the cache with a limited size.
#[derive(Debug)]
pub struct MapCache {
    /// The size limit of a part in bytes.
    share: usize,
    shards: [Mutex<Shard>; SHARDS],
}

#[derive(Debug, Default)]
struct Shard {
    pages: ByHash,
    bytes: usize,
}

impl Shard {
    fn find(&self, hash: &Hash) -> Option<&Page> {
        self.pages
            .get(&first(hash))
            .filter(|page| page.hash() == hash)
    }

    fn remove(&mut self, hash: &Hash) -> Option<Page> {
        let page = self.pages.remove(&first(hash))?;
        self.bytes -= page.bytes();
        (page.hash() == hash).then_some(page)
    }

    /// Adds a page. If the part is too large, every second page is removed: updates touch all pages
    /// in turn, so the most recently used pages are not the next ones needed.
    fn insert(&mut self, hash: Hash, page: Page, share: usize) {
        self.remove(&hash);
        if page.bytes() > share {
            return;
        }
        self.bytes += page.bytes();
        self.pages.insert(first(&hash), page);
        while self.bytes > share {
            let mut stays = true;
            self.pages.retain(|_, _| {
                stays = !stays;
                stays
            });
            self.bytes = self.pages.values().map(Page::bytes).sum();
        }
    }
}

/// Pages by the first bytes of their hash. The whole hash is compared on access. If two hashes
/// begin alike, only one page is cached.
type ByHash = HashMap<u64, Page, BuildHasherDefault<IdentityHasher>>;

fn first(hash: &Hash) -> u64 {
    hash.0
        .first_chunk()
        .map_or(0, |first| u64::from_le_bytes(*first))
}

/// A hasher that returns its input, because hashes are evenly distributed already.
#[derive(Debug, Default)]
struct IdentityHasher(u64);

impl Hasher for IdentityHasher {
    fn finish(&self) -> u64 {
        self.0
    }

    fn write(&mut self, bytes: &[u8]) {
        if let Some(first) = bytes.first_chunk() {
            self.write_u64(u64::from_le_bytes(*first));
        }
    }

    fn write_u64(&mut self, first: u64) {
        self.0 = first;
    }
}

/// A cached page.
#[derive(Debug)]
pub(super) enum Page {
    Branch(Box<Branch>),
    Bucket(Box<Bucket>),
}

impl Page {
    fn hash(&self) -> &Hash {
        match self {
            Page::Branch(branch) => branch.root(),
            Page::Bucket(bucket) => bucket.hash(),
        }
    }

    fn bytes(&self) -> usize {
        PAGE_OVERHEAD
            + match self {
                Page::Branch(_) => mem::size_of::<Branch>(),
                Page::Bucket(bucket) => bucket.len(),
            }
    }
}

impl MapCache {
    /// Creates a cache with about this many bytes at most; 0 disables it.
    pub fn new(bytes: usize) -> MapCache {
        MapCache {
            share: bytes / SHARDS,
            shards: std::array::from_fn(|_| Mutex::default()),
        }
    }

    /// Calls `look` with the page whose subtree has the hash `hash`, if it is cached. The page is
    /// not returned as a counted reference: updating the counter would cost an additional cache
    /// miss.
    pub(super) fn find<T>(&self, hash: &Hash, visit: impl FnOnce(&Page) -> T) -> Option<T> {
        self.shard(hash).find(hash).map(visit)
    }

    /// Like [`Self::find`], but reads the page at `place` from the state and caches it if
    /// necessary.
    pub(super) fn with_page<T>(
        &self,
        state: &dyn StateRead,
        place: &Place,
        hash: &Hash,
        mut visit: impl FnMut(&Page) -> T,
    ) -> Result<T, StateError> {
        if let Some(seen) = self.find(hash, &mut visit) {
            return Ok(seen);
        }
        let kept = read(state, place, hash, state.get(&place.state_key())?)?;
        let seen = visit(&kept);
        self.insert(*hash, kept);
        Ok(seen)
    }

    /// Removes the pages at these places from the cache and returns them, because they are about to
    /// be replaced. The result is `None` for an empty subtree. The hashes are those of their
    /// subtrees.
    pub(super) fn take(
        &self,
        state: &dyn StateRead,
        places: &[(Place, Hash)],
    ) -> Result<Vec<Option<Page>>, StateError> {
        let take = |(_, hash): &(Place, Hash)| self.shard(hash).remove(hash);
        let found: Vec<Option<Page>> = places.iter().map(take).collect();
        let missing = found.iter().zip(places);
        let missing = missing.filter(|(kept, (_, hash))| kept.is_none() && *hash != Hash::ZERO);
        let keys: Vec<Vec<u8>> = missing.map(|(_, (place, _))| place.state_key()).collect();
        let mut stored = state.multi_get(&keys)?.into_iter();
        let pages = found.into_iter().zip(places);
        pages
            .map(|(kept, (place, hash))| match kept {
                None if *hash != Hash::ZERO => {
                    read(state, place, hash, stored.next().flatten()).map(Some)
                }
                kept => Ok(kept),
            })
            .collect()
    }

    /// Adds a page whose subtree has the hash `hash`.
    pub(super) fn insert(&self, hash: Hash, page: Page) {
        if self.share > 0 {
            self.shard(&hash).insert(hash, page, self.share);
        }
    }

    fn shard(&self, hash: &Hash) -> MutexGuard<'_, Shard> {
        let shard = &self.shards[usize::from(hash.0[31]) % SHARDS];
        shard.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Reads the page at `place`, whose subtree must have the hash `hash`. `stored` is its record in
/// the state.
fn read(
    state: &dyn StateRead,
    place: &Place,
    hash: &Hash,
    stored: Option<Bytes>,
) -> Result<Page, StateError> {
    if let Some(stored) = stored {
        let branch = Branch::read(place, &stored, hash)?;
        return Ok(Page::Branch(branch.into()));
    }
    let values = place.values(state)?;
    let bucket = Bucket::new(&place.leaves(&values)?, place.depth);
    place.expect(hash, bucket.hash())?;
    Ok(Page::Bucket(bucket.into()))
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::cell::Cell;
    use std::collections::BTreeMap;

    use super::super::{prove, update, verify};
    use super::*;
    use crate::crypto::hash;
    use crate::data::state::MemoryState;

    /// A state that counts what is read of it.
    struct Counted<'a>(&'a MemoryState, Cell<usize>);

    impl StateRead for Counted<'_> {
        fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StateError> {
            self.1.set(self.1.get() + 1);
            self.0.get(key)
        }

        fn scan(
            &self,
            prefix: &[u8],
            from: &[u8],
            limit: usize,
        ) -> Result<Vec<(Bytes, Bytes)>, StateError> {
            self.0.scan(prefix, from, limit)
        }
    }

    fn key(number: u32) -> Hash {
        hash::plain(&number.to_be_bytes())
    }

    /// Brings values into a map; its new root.
    fn changed(
        state: &mut MemoryState,
        root: &Hash,
        numbers: std::ops::Range<u32>,
        value: u8,
    ) -> Hash {
        let pairs = numbers.map(|number| (key(number), Bytes::from(vec![value; 9])));
        let pairs: BTreeMap<Hash, Bytes> = pairs.collect();
        let (root, writes) = update(&*state, &MapCache::new(0), root, pairs).unwrap();
        state.commit(writes);
        root
    }

    #[test]
    fn a_warm_proof_is_the_cold_one_on_every_state_and_reads_nothing_twice() {
        for bytes in [0, 200_000, 4 << 20] {
            let cache = MapCache::new(bytes);
            let mut state = MemoryState::default();
            let mut root = Hash::ZERO;
            for (round, count) in [1, 20, 900, 2_000].into_iter().enumerate() {
                root = changed(&mut state, &root, 0..count, round as u8 + 1);
                for number in 0..count + 20 {
                    let cold = prove(&state, &root, &key(number)).unwrap();
                    for _ in 0..2 {
                        assert_eq!(cache.prove(&state, &root, &key(number)).unwrap(), cold);
                    }
                    assert_eq!(
                        verify(&root, &key(number), &cold).unwrap().is_some(),
                        number < count
                    );
                }
            }
            let counted = Counted(&state, Cell::new(0));
            for _ in 0..2 {
                cache.prove(&counted, &root, &key(7)).unwrap();
            }
            cache.get_many(&counted, &root, &[key(7)]).unwrap();
            let reads = counted.1.get();
            match bytes {
                0 => assert!(reads >= 6, "{reads}"),
                200_000 => {}
                _ => assert_eq!(reads, 0),
            }
            let kept = |shard: &Mutex<Shard>| {
                let shard = shard.lock().unwrap();
                let sum = shard.pages.values().map(Page::bytes).sum::<usize>();
                assert_eq!(shard.bytes, sum);
                sum
            };
            assert!(cache.shards.iter().map(kept).sum::<usize>() <= bytes);
        }
    }

    #[test]
    fn what_is_damaged_when_it_is_read_is_not_kept() {
        let mut state = MemoryState::default();
        let root = changed(&mut state, &Hash::ZERO, 0..2_000, 1);
        let valid = prove(&state, &root, &key(7)).unwrap();
        let place = Place::ROOT.state_key();
        let page = state.get(&place).unwrap().unwrap();
        let mut damaged = page.to_vec();
        for byte in &mut damaged[5..] {
            *byte ^= 1;
        }
        let put = |state: &mut MemoryState, page: Bytes| {
            state.commit([(place.clone(), page)].into());
        };
        let cache = MapCache::new(1 << 20);
        put(&mut state, damaged.into());
        assert!(cache.prove(&state, &root, &key(7)).is_err());
        put(&mut state, page);
        assert_eq!(cache.prove(&state, &root, &key(7)).unwrap(), valid);
    }
}
