//! A cache of log tiles that proofs have read, with the roots between their hashes.
//!
//! A tile only grows, so a cached tile stays valid for all later states of the same ledger. A state
//! received from another node may have another history and starts with an empty cache.

use std::collections::HashMap;
use std::sync::{Arc, PoisonError, RwLock};

use super::tile::ReadTile;

/// The most cached tiles, 1 KiB each: the lowest level of a log with a million leaves.
const MAX_TILES: usize = 65_536;

/// Tiles by level and index.
#[derive(Default)]
pub struct TileCache(RwLock<HashMap<(u8, u64), Arc<ReadTile>>>);

impl std::fmt::Debug for TileCache {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("TileCache")
    }
}

impl TileCache {
    /// The cached tiles at these levels and indexes that have enough hashes.
    pub(super) fn find(&self, wanted: &[(u8, u64, usize)]) -> Vec<Option<Arc<ReadTile>>> {
        let kept = self.0.read().unwrap_or_else(PoisonError::into_inner);
        let find = |(level, index, needed): &(u8, u64, usize)| {
            let tile = kept.get(&(*level, *index));
            tile.filter(|tile| tile.len >= *needed).cloned()
        };
        wanted.iter().map(find).collect()
    }

    /// Adds a tile. If there are too many, every second one is removed.
    pub(super) fn insert(&self, level: u8, index: u64, tile: Arc<ReadTile>) {
        let mut kept = self.0.write().unwrap_or_else(PoisonError::into_inner);
        if kept.len() >= MAX_TILES {
            let mut stays = true;
            kept.retain(|_, _| {
                stays = !stays;
                stays
            });
        }
        kept.insert((level, index), tile);
    }
}
