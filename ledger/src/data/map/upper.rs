//! The upper pages, which a node need not store for each block, because it can compute them again.

use bytes::Bytes;

use super::leaf::{leaves_of, root_of_leaves};
use super::page::{self, Branch, MAX_LEAVES, Place, SPAN, WIDTH};
use crate::data::keyspace;
use crate::data::state::{StateError, StateRead};
use crate::hash::Hash;

/// The position of a page down to depth 16. There are 69,905 of them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct UpperPage {
    depth: u8,
    prefix: u16,
}

impl UpperPage {
    /// The page of the whole trie.
    pub const ROOT: UpperPage = UpperPage {
        depth: 0,
        prefix: 0,
    };

    /// The page with this key in the state, if it is an upper one.
    pub fn of(key: &[u8]) -> Option<UpperPage> {
        let (depth, prefix) = match *key.strip_prefix(&[keyspace::MAP_PAGE])? {
            [0] => (0, [0, 0]),
            [depth @ (4 | 8), first] => (depth, [first, 0]),
            [depth @ (12 | 16), first, second] => (depth, [first, second]),
            _ => return None,
        };
        let prefix = u16::from_be_bytes(prefix);
        (prefix.unbounded_shl(depth.into()) == 0).then_some(UpperPage { depth, prefix })
    }

    /// Its key in the state.
    pub fn key(self) -> Vec<u8> {
        self.place().state_key()
    }

    /// The subtrees, from 0 to 15, that lead from the root to this page.
    pub fn path(self) -> impl ExactSizeIterator<Item = usize> {
        let slot = move |depth| usize::from(self.prefix << depth >> 12);
        (0..self.depth).step_by(SPAN).map(slot)
    }

    /// Computes the stored form of this page from the pages and values below it. Whoever reads it
    /// checks it against the map's root, like any stored page.
    pub fn compute(self, state: &dyn StateRead) -> Result<Bytes, StateError> {
        let place = self.place();
        let (first, last) = (
            place.child(0).state_key(),
            place.child(WIDTH - 1).state_key(),
        );
        let mut branches = state.scan(&first[..2 + place.depth / 8], &first, WIDTH)?;
        branches.retain(|(key, _)| key[..] <= last[..]);
        let mut slots = Vec::with_capacity(WIDTH);
        if branches.is_empty() {
            // One scan for all buckets.
            let pairs = place.pairs(state, WIDTH * MAX_LEAVES)?;
            for (slot, leaves) in place.groups(&leaves_of(&pairs)) {
                slots.push((slot, root_of_leaves(leaves, place.depth + SPAN)));
            }
        } else {
            for (slot, child) in (0..WIDTH).map(|slot| (slot, place.child(slot))) {
                let wanted = child.state_key();
                let hash = match branches.iter().find(|(key, _)| *key == wanted) {
                    Some((_, stored)) => Branch::decode(&child, stored.clone())?.root(),
                    None => root_of_leaves(&leaves_of(&child.bucket(state)?), child.depth),
                };
                slots.push((slot, hash));
            }
        }
        Ok(Branch::from_subtrees(slots).stored())
    }

    /// Its number, if it is at depth 16. Computing all those pages would read the whole map.
    pub fn lowest(self) -> Option<u16> {
        (self.depth == 16).then_some(self.prefix)
    }

    /// The hashes of the subtrees in the stored form of a page.
    pub fn subtrees(stored: &[u8]) -> [Hash; WIDTH] {
        page::subtrees(stored)
    }

    /// The stored form of the page with these subtrees.
    pub fn with_subtrees(hashes: [Hash; WIDTH]) -> Bytes {
        Branch::from_subtrees(hashes.into_iter().enumerate()).stored()
    }

    fn place(self) -> Place {
        self.path()
            .fold(Place::ROOT, |place, slot| place.child(slot))
    }
}
