//! Loads the whole map into the cache, in steps between which the state may change.
//!
//! It is due after a start, after the state was replaced, and after a large update has borrowed the memory.

use super::cache::MapCache;
use super::page::{Place, WIDTH};
use super::read_ahead::ReadAhead;
use super::shard::Page;
use crate::data::state::{StateError, StateRead};
use crate::hash::Hash;

impl MapCache {
    /// Whether it holds the whole map, so that nothing is gained by reading ahead.
    pub fn is_complete(&self) -> bool {
        self.progress.is_complete()
    }

    /// Loads the next 256th of the map with this root. Returns false instead if nothing is due. After an error, the
    /// next call goes on with the following part.
    pub fn fill(&self, state: &dyn StateRead, root: &Hash) -> Result<bool, StateError> {
        self.reclaim(root);
        let is_free = self.keeps_buckets() && !self.is_lent();
        let Some(first_byte) = self.progress.next().filter(|_| is_free) else {
            return Ok(false);
        };
        let mut first = Hash::ZERO;
        first.0[0] = first_byte;
        let filled = self.fill_below(state, &first, &Place::ROOT, root, &mut ReadAhead::default());
        self.progress.passed(first_byte);
        filled.map(|()| true)
    }

    /// Loads the keys of a subtree that begin with the same byte as `first`.
    fn fill_below(
        &self,
        state: &dyn StateRead,
        first: &Hash,
        place: &Place,
        hash: &Hash,
        siblings: &mut ReadAhead,
    ) -> Result<(), StateError> {
        let page = match self.cached(place, hash) {
            _ if *hash == Hash::ZERO => return Ok(()),
            Some(Page::Bucket(bucket)) if bucket.has_values() => return Ok(()),
            Some(branch @ Page::Branch(_)) => branch,
            Some(Page::Bucket(_)) | None => self.load(state, place, hash, siblings)?,
        };
        let Page::Branch(branch) = page else {
            return Ok(());
        };
        let mut children = ReadAhead::below(place, usize::MAX);
        for slot in (0..WIDTH).filter(|slot| place.depth >= 8 || *slot == place.slot(first)) {
            let (child, hash) = (place.child(slot), branch.slot(slot));
            self.fill_below(state, first, &child, &hash, &mut children)?;
        }
        Ok(())
    }
}
