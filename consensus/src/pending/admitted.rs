//! A cache of the entries whose signatures this node has verified, as leaf hashes.
//!
//! A leaf hash covers envelope and signatures, so an entry that passed admission need not be
//! verified again once it is committed. The cache is bounded. An entry that was removed from it is
//! verified again.

use std::collections::{HashSet, VecDeque};
use std::sync::Mutex;

use cairn_ledger::hash::Hash;

use crate::locked;

/// The most leaf hashes in the cache: well over what can be queued and in flight between admission
/// and apply.
const CAPACITY: usize = 262_144;

/// The cache. It removes the oldest hash first.
#[derive(Debug, Default)]
pub(crate) struct AdmittedCache {
    inner: Mutex<(HashSet<Hash>, VecDeque<Hash>)>,
}

impl AdmittedCache {
    pub(crate) fn insert(&self, signed_hash: Hash) {
        let (set, order) = &mut *locked(&self.inner);
        if set.insert(signed_hash) {
            order.push_back(signed_hash);
            if order.len() > CAPACITY
                && let Some(oldest) = order.pop_front()
            {
                set.remove(&oldest);
            }
        }
    }

    pub(crate) fn contains(&self, signed_hash: &Hash) -> bool {
        locked(&self.inner).0.contains(signed_hash)
    }
}
