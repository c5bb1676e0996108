//! Computes the tree of the log again from its stored leaf hashes, and compares all tiles.

use std::collections::BTreeMap;

use bytes::Bytes;

use super::cursor::ensure;
use crate::data::log::{self, TreeId};
use crate::data::state::{MemoryState, Overlay, StateError, StateRead};
use crate::hash::Hash;

/// Leaves added to the tree at a time.
const LEAVES: u64 = 4096;
/// A full tile: 16 hashes.
const FULL_TILE: usize = 16 * 32;
/// Length of a tile's key up to its level: kind of record, tree and level. The index follows.
const TILE_LEVEL: usize = 1 + 33 + 1;

/// Checks the tiles of a log with so many leaves, and returns its root.
pub(super) fn check(state: &dyn StateRead, size: u64) -> Result<Hash, StateError> {
    // The last tile of each level.
    let mut edge = BTreeMap::<Vec<u8>, (Vec<u8>, Bytes)>::new();
    let mut root = TreeId::LEDGER.hash().empty_root();
    for first in (0..size).step_by(LEAVES as usize) {
        let leaves = log::hashes(state, &TreeId::LEDGER, 0, first..size.min(first + LEAVES))?;
        let mut base = MemoryState::default();
        base.commit(edge.values().cloned().collect());
        let mut overlay = Overlay::new(&base);
        root = log::append(&mut overlay, &TreeId::LEDGER, first, &leaves)?;
        let written = overlay.into_writes();
        expect_tiles(
            state,
            written.iter().filter(|(_, tile)| tile.len() == FULL_TILE),
        )?;
        // Keys ascend, so the last tile of each level stays.
        edge.extend(
            written
                .into_iter()
                .map(|pair| (pair.0[..TILE_LEVEL].to_vec(), pair)),
        );
    }
    expect_tiles(state, edge.values())?;
    Ok(root)
}

fn expect_tiles<'a>(
    state: &dyn StateRead,
    tiles: impl Iterator<Item = &'a (Vec<u8>, Bytes)>,
) -> Result<(), StateError> {
    let (keys, tiles): (Vec<_>, Vec<_>) = tiles.cloned().unzip();
    for ((key, tile), stored) in keys.iter().zip(tiles).zip(state.multi_get(&keys)?) {
        ensure(
            stored == Some(tile),
            || format!("tile {}", hex::encode(key)),
            "not the tile of these leaves",
        )?;
    }
    Ok(())
}
