//! Reads the buckets below a branch with one scan, if several of them are needed.

use std::borrow::Cow;

use bytes::Bytes;

use super::page::{MAX_LEAVES, Place, WIDTH};
use crate::data::state::{StateError, StateRead};
use crate::hash::Hash;

/// One scan for all sixteen buckets costs about as much as a scan for each of so many.
const MIN_KEYS: usize = 5;

/// The values below one branch. The default reads each bucket by itself.
#[derive(Default)]
pub(super) struct ReadAhead {
    /// The branch, if its values are still to be read.
    unread: Option<Place>,
    /// All of them, or none.
    pairs: Vec<(Hash, Bytes)>,
}

impl ReadAhead {
    /// For so many keys below the branch at `place`.
    pub(super) fn below(place: &Place, keys: usize) -> ReadAhead {
        // A scan cannot end in the middle of a byte.
        let is_cheaper = keys >= MIN_KEYS && place.depth.is_multiple_of(8);
        ReadAhead {
            unread: is_cheaper.then_some(*place),
            pairs: Vec::new(),
        }
    }

    /// The pairs at `place`, if they were read, and are a bucket.
    pub(super) fn known(&self, place: &Place) -> Option<&[(Hash, Bytes)]> {
        let pairs = place.among(&self.pairs);
        (1..=MAX_LEAVES).contains(&pairs.len()).then_some(pairs)
    }

    /// The pairs of the bucket at `place`.
    pub(super) fn bucket(
        &mut self,
        state: &dyn StateRead,
        place: &Place,
    ) -> Result<Cow<'_, [(Hash, Bytes)]>, StateError> {
        if let Some(branch) = self.unread.take() {
            let pairs = branch.pairs(state, WIDTH * MAX_LEAVES)?;
            if pairs.len() < WIDTH * MAX_LEAVES {
                self.pairs = pairs;
            }
        }
        match self.known(place) {
            Some(pairs) => Ok(pairs.into()),
            None => place.bucket(state).map(Cow::from),
        }
    }
}
