//! Verifies a whole map against its root, for a state received from another node.
//!
//! When [`check`] returns, every page that a lookup, a proof or an update can reach has the hash
//! that its parent contains, and there is exactly one value per leaf. Pages and values are read in
//! parallel in the order of their keys, so the memory needed does not grow with the map.

use bytes::Bytes;

use super::leaf::{Leaf, Value, root_of_leaves};
use super::page::{Branch, Place, WIDTH};
use crate::data::keyspace;
use crate::data::state::{StateError, StateRead};
use crate::hash::Hash;

/// Values read at a time: some ten kilobytes.
const READ_BATCH: usize = 256;

/// Verifies every page and value of the map with this `root`, and returns the number of keys.
pub fn check(state: &dyn StateRead, root: &Hash) -> Result<u64, StateError> {
    Subtree(Place::ROOT, *root).check(state)
}

/// A part of the map, with the hash that it must have.
#[derive(Debug)]
pub(crate) struct Subtree(Place, Hash);

/// Verifies the first pages of a map, and returns up to 256 subtrees below them, which cover all keys.
pub(crate) fn subtrees(state: &dyn StateRead, root: &Hash) -> Result<Vec<Subtree>, StateError> {
    let (mut open, mut found) = (vec![Subtree(Place::ROOT, *root)], Vec::new());
    while let Some(Subtree(place, hash)) = open.pop() {
        match state
            .get(&place.state_key())?
            .filter(|_| place.depth < 8 && hash != Hash::ZERO)
        {
            None => found.push(Subtree(place, hash)),
            Some(stored) => {
                let branch = Branch::read(&place, stored, &hash)?;
                open.extend(
                    (0..WIDTH)
                        .rev()
                        .map(|slot| Subtree(place.child(slot), branch.slot(slot))),
                );
            }
        }
    }
    Ok(found)
}

impl Subtree {
    /// Verifies its pages and values, and returns the number of its keys.
    pub(crate) fn check(&self, state: &dyn StateRead) -> Result<u64, StateError> {
        let Subtree(place, hash) = self;
        let mut values = Values::new(state, place.first_byte());
        if *hash != Hash::ZERO {
            check_page(state, place, hash, &mut values)?;
        }
        match values.next_if(|key| place.holds(key))? {
            None => Ok(values.taken),
            Some(leaf) => Err(corrupt(
                leaf.key.as_bytes(),
                "a value that the map does not have",
            )),
        }
    }
}

fn check_page(
    state: &dyn StateRead,
    place: &Place,
    expected: &Hash,
    values: &mut Values<'_>,
) -> Result<(), StateError> {
    let Some(stored) = state.get(&place.state_key())? else {
        let leaves = values.below(place)?;
        return place.expect(expected, &root_of_leaves(&leaves, place.depth));
    };
    let branch = Branch::read(place, stored, expected)?;
    for slot in 0..WIDTH {
        let hash = branch.slot(slot);
        if hash != Hash::ZERO {
            check_page(state, &place.child(slot), &hash, values)?;
        }
    }
    Ok(())
}

fn corrupt(key: &[u8], detail: &str) -> StateError {
    StateError::Corrupt {
        place: format!("the map's value {}", hex::encode(key)),
        detail: detail.to_owned(),
    }
}

/// All values in the order of their keys.
struct Values<'a> {
    state: &'a dyn StateRead,
    batch: std::iter::Peekable<std::vec::IntoIter<(Bytes, Bytes)>>,
    from: Option<Vec<u8>>,
    taken: u64,
}

impl<'a> Values<'a> {
    fn new(state: &'a dyn StateRead, first_byte: u8) -> Self {
        let first = (first_byte > 0).then_some(first_byte);
        Self {
            state,
            batch: Vec::new().into_iter().peekable(),
            from: Some(keyspace::key(keyspace::MAP_VALUE, &[first.as_slice()])),
            taken: 0,
        }
    }

    /// Reads the leaves of the bucket at `place`.
    fn below(&mut self, place: &Place) -> Result<Vec<Leaf<'static>>, StateError> {
        let mut leaves = Vec::new();
        while let Some(leaf) = self.next_if(|key| place.holds(key))? {
            leaves.push(leaf);
            place.fits_bucket(leaves.len())?;
        }
        Ok(leaves)
    }

    /// Returns the next leaf if its key satisfies `wanted`.
    fn next_if(
        &mut self,
        wanted: impl Fn(&Hash) -> bool,
    ) -> Result<Option<Leaf<'static>>, StateError> {
        if self.batch.peek().is_none()
            && let Some(from) = self.from.take()
        {
            let batch = self.state.scan(&[keyspace::MAP_VALUE], &from, READ_BATCH)?;
            if batch.len() == READ_BATCH
                && let Some((last, _)) = batch.last()
            {
                self.from = Some([last, &[0][..]].concat());
            }
            self.batch = batch.into_iter().peekable();
        }
        let Some((key, value)) = self.batch.peek() else {
            return Ok(None);
        };
        let key = Hash::from_slice(&key[1..]).ok_or_else(|| corrupt(&key[1..], "no key"))?;
        if !wanted(&key) {
            return Ok(None);
        }
        let leaf = Leaf::new(key, value).with(Value::Unread);
        self.batch.next();
        self.taken += 1;
        Ok(Some(leaf))
    }
}
