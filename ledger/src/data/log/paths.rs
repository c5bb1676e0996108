//! Inclusion paths of many leaves, made together.
//!
//! The last subtree of each height may be incomplete. Its root must be computed, and is in most
//! paths, so this is done once. All hashes are in one piece of memory.

use std::ops::Range;

use bytes::{Bytes, BytesMut};

use super::proof::{LogError, inclusion_ranges};
use super::tree::{HashSource, roots_of_ranges};
use super::{TileCache, TreeId};
use crate::data::state::StateRead;
use crate::hash::Hash;

/// The inclusion paths of these leaves in the first `size` leaves of the ledger's own log, each from
/// the leaf up. `kept` is the cache of the log's tiles.
pub(crate) fn inclusion_paths(
    state: &dyn StateRead,
    kept: &TileCache,
    leaf_indexes: &[u64],
    size: u64,
) -> Result<Vec<Vec<Bytes>>, LogError> {
    // The subtrees whose roots are needed, and where each incomplete one is among them.
    let mut subtrees: Vec<Range<u64>> = Vec::new();
    let mut incomplete: Vec<usize> = Vec::new();
    let mut position_of = |subtree: Range<u64>| {
        if !(subtree.end - subtree.start).is_power_of_two() {
            let known = incomplete.iter().find(|at| subtrees[**at] == subtree);
            if let Some(known) = known {
                return *known;
            }
            incomplete.push(subtrees.len());
        }
        subtrees.push(subtree);
        subtrees.len() - 1
    };
    let mut paths: Vec<Vec<usize>> = Vec::with_capacity(leaf_indexes.len());
    for &index in leaf_indexes {
        if index >= size {
            return Err(LogError::NoSuchLeaf { index, size });
        }
        let siblings = inclusion_ranges(index, size).into_iter();
        paths.push(siblings.map(&mut position_of).collect());
    }
    let roots = roots_of_ranges(state, &TreeId::LEDGER, &subtrees, HashSource::Tiles(kept))?;
    let mut bytes = BytesMut::with_capacity(roots.len() * Hash::LEN);
    for root in &roots {
        bytes.extend_from_slice(root.as_bytes());
    }
    let bytes = bytes.freeze();
    let hash = |position: usize| bytes.slice(position * Hash::LEN..(position + 1) * Hash::LEN);
    let path = |path: Vec<usize>| path.into_iter().map(hash).collect();
    Ok(paths.into_iter().map(path).collect())
}
