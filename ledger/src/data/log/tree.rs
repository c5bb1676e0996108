//! Merkle trees stored in tiles: appending, roots, and the hashes that proofs need.
//!
//! A tile at (level L, index i) contains the hashes of the complete subtrees of height 4L at
//! positions 16i to 16i + 15. Only the last tile of a level may have fewer hashes; it is written
//! again as it fills. Incomplete subtrees are not stored: their roots are computed from the last
//! tiles when needed. Rosters and rankings omit some tiles of leaves (`append_kept_leaves`).
//!
//! Key: record ‖ tree id (33) ‖ level (1) ‖ index (8). A tile may be longer than an older size needs,
//! never shorter.

use std::cell::Cell;
use std::ops::Range;
use std::sync::Arc;

use bytes::Bytes;

use super::tile::{self, ReadTile, SPAN, Tile, WIDTH};
use super::{TileCache, TreeHash, TreeId};
use crate::data::keyspace;
use crate::data::state::{Overlay, StateError, StateRead, Writes};
use crate::hash::Hash;

/// Tile levels that a tree of up to 2^64 - 1 leaves has.
const LEVELS: usize = 16;

/// Appends `leaves` to the `old_size` leaves of `tree`, and returns the new root.
///
/// A tree whose last tiles do not contain exactly `old_size` leaves is corrupt.
pub fn append(
    state: &mut Overlay<'_>,
    tree: &TreeId,
    old_size: u64,
    leaves: &[Hash],
) -> Result<Hash, StateError> {
    append_tiles(state, tree, old_size, leaves, u64::MAX)
}

/// Like [`append`], but does not store tiles of leaves that are all added by this call. The caller
/// must be able to compute these leaves again (`inclusion_proof_from`).
pub(crate) fn append_kept_leaves(
    state: &mut Overlay<'_>,
    tree: &TreeId,
    old_size: u64,
    leaves: &[Hash],
) -> Result<Hash, StateError> {
    append_tiles(state, tree, old_size, leaves, old_size)
}

/// Appends leaves. Full tiles of leaves are only stored if they begin below leaf `stored_below`;
/// all other tiles always.
fn append_tiles(
    state: &mut Overlay<'_>,
    tree: &TreeId,
    old_size: u64,
    leaves: &[Hash],
    stored_below: u64,
) -> Result<Hash, StateError> {
    if old_size.checked_add(leaves.len() as u64).is_none() {
        return Err(corrupt(tree, 0, 0, "more than 2^64 - 1 leaves".to_owned()));
    }
    let with = tree.hash();
    let mut edge = read_edge(state, tree, old_size)?;
    let mut fresh = leaves.to_vec();
    for (level, tile) in edge.iter_mut().enumerate() {
        if fresh.is_empty() {
            break;
        }
        let mut index = (old_size >> (SPAN * level as u32)) / WIDTH as u64;
        let mut above = Vec::with_capacity(fresh.len() / WIDTH + 1);
        for hash in fresh {
            if let Some(root) = tile.push(with, hash) {
                if level > 0 || index * (WIDTH as u64) < stored_below {
                    state.put(tile_key(tree, level as u8, index), tile.encode());
                }
                tile.clear();
                above.push(root);
                index += 1;
            }
        }
        if !tile.is_empty() {
            state.put(tile_key(tree, level as u8, index), tile.encode());
        }
        fresh = above;
    }
    Ok(fold_edge(with, &edge))
}

/// The root of a tree with `size` leaves, and the tiles that [`append`] reads. The root covers all of these.
pub(crate) fn last_tiles(
    state: &dyn StateRead,
    tree: &TreeId,
    size: u64,
) -> Result<(Hash, Writes), StateError> {
    let edge = read_edge(state, tree, size)?;
    let begun = (0u8..).zip(&edge).filter(|(_, tile)| !tile.is_empty());
    let tiles = begun.map(|(level, tile)| {
        let index = (size >> (SPAN * u32::from(level))) / WIDTH as u64;
        (tile_key(tree, level, index), tile.encode())
    });
    Ok((fold_edge(tree.hash(), &edge), tiles.collect()))
}

/// The root of the first `size` leaves of `tree`.
pub fn root(state: &dyn StateRead, tree: &TreeId, size: u64) -> Result<Hash, StateError> {
    let empty = || tree.hash().empty_root();
    if size == 0 {
        return Ok(empty());
    }
    let mut roots = roots_of_ranges(
        state,
        tree,
        std::slice::from_ref(&(0..size)),
        HashSource::Nothing,
    )?;
    Ok(roots.pop().unwrap_or_else(empty))
}

/// The hashes `range` of a tile level: the roots of complete subtrees with 16^level leaves each.
pub fn hashes(
    state: &dyn StateRead,
    tree: &TreeId,
    level: u8,
    range: Range<u64>,
) -> Result<Vec<Hash>, StateError> {
    let width = WIDTH as u64;
    let tiles: Vec<u64> = (range.start / width..range.end.div_ceil(width)).collect();
    let keys: Vec<Vec<u8>> = tiles.iter().map(|at| tile_key(tree, level, *at)).collect();
    let mut hashes = Vec::with_capacity(tiles.len() * WIDTH);
    for (index, tile) in tiles.iter().zip(state.multi_get(&keys)?) {
        let tile = tile.unwrap_or_default();
        let wanted = range.start.max(index * width)..range.end.min((index + 1) * width);
        let within = (wanted.start % width) as usize..(wanted.end - index * width) as usize;
        let found = tile.as_chunks().0.get(within);
        let found = found.ok_or_else(|| {
            corrupt(
                tree,
                level,
                *index,
                "the tile is missing or too short".to_owned(),
            )
        })?;
        hashes.extend(found.iter().copied().map(Hash));
    }
    Ok(hashes)
}

impl TreeHash {
    /// The root of `leaves`, computed without a state. It needs memory for one hash per level.
    pub fn root_of(self, leaves: &[Hash]) -> Hash {
        // The complete subtrees so far, the largest first; bit h of the count says whether there is
        // one of height h.
        let mut peaks: Vec<Hash> = Vec::new();
        for (count, leaf) in (0u64..).zip(leaves) {
            let mut hash = *leaf;
            for _ in 0..count.trailing_ones() {
                if let Some(left) = peaks.pop() {
                    hash = self.node(&left, &hash);
                }
            }
            peaks.push(hash);
        }
        peaks
            .into_iter()
            .rev()
            .reduce(|right, left| self.node(&left, &right))
            .unwrap_or_else(|| self.empty_root())
    }
}

/// Sources of hashes besides the tiles in the state.
#[derive(Clone, Copy)]
pub(super) enum HashSource<'a> {
    Nothing,
    /// Returns the hashes of leaves whose tiles are not stored.
    Leaves(&'a dyn Fn(u64) -> Option<Hash>),
    /// The cache of tiles that earlier proofs have read.
    Tiles(&'a TileCache),
}

/// A tile from the state or from the cache.
enum Found {
    Stored(Bytes),
    Kept(Arc<ReadTile>),
}

/// The roots of the leaves in each range, read with one `multi_get`.
///
/// Each range must be one that the recursion of RFC 9162 visits: it starts at a multiple of the
/// least power of two that is not below its length.
pub(super) fn roots_of_ranges(
    state: &dyn StateRead,
    tree: &TreeId,
    ranges: &[Range<u64>],
    known: HashSource<'_>,
) -> Result<Vec<Hash>, StateError> {
    // Level, index, and how many hashes are needed.
    let need = |part: Subtree| {
        let (level, index) = part.tile();
        let needed = part.first_in_tile() + (1 << (part.height % SPAN));
        (level, index, needed)
    };
    let parts = ranges
        .iter()
        .flat_map(|range| Subtree::within(range.clone()));
    let mut wanted: Vec<(u8, u64, usize)> = parts.map(need).collect();
    // Neighbouring parts often need the same tile. Sorting thousands of parts would take longer.
    wanted.dedup_by(|(level, index, needed), (kept_level, kept_index, most)| {
        let same = (level, index) == (kept_level, kept_index);
        *most = if same { *needed.max(most) } else { *most };
        same
    });
    wanted.sort_unstable_by(|a, b| b.cmp(a));
    wanted.dedup_by_key(|(level, index, _)| (*level, *index));
    let with = tree.hash();
    let tiles = find(state, tree, &wanted, known)?;
    // Where the tile of the last part is in `wanted`: the next part often needs the same one.
    let found_at = Cell::new(0);
    let root_of_part = |part: &Subtree| {
        let (level, index) = part.tile();
        let (first, height) = (part.first_in_tile(), part.height % SPAN);
        let is_same = |tile: &(u8, u64, usize)| (tile.0, tile.1) == (level, index);
        if !wanted.get(found_at.get()).is_some_and(is_same) {
            let at = wanted.binary_search_by(|tile| (level, index).cmp(&(tile.0, tile.1)));
            found_at.set(at.unwrap_or(wanted.len()));
        }
        let root = match tiles.get(found_at.get()).and_then(Option::as_ref) {
            Some(Found::Kept(tile)) => tile.part(first, height),
            Some(Found::Stored(tile)) => tile::part(with, tile.as_chunks().0, first, height),
            None => None,
        };
        let missing = || "the tile is missing or too short".to_owned();
        root.ok_or_else(|| corrupt(tree, level, index, missing()))
    };
    let mut parts = Vec::new();
    ranges
        .iter()
        .map(|range| {
            parts.clear();
            parts.extend(Subtree::within(range.clone()));
            let Some((last, before)) = parts.split_last() else {
                return Ok(with.empty_root());
            };
            before
                .iter()
                .rev()
                .try_fold(root_of_part(last)?, |right, part| {
                    Ok(with.node(&root_of_part(part)?, &right))
                })
        })
        .collect()
}

/// The tiles at these levels and indexes, in their order.
fn find(
    state: &dyn StateRead,
    tree: &TreeId,
    wanted: &[(u8, u64, usize)],
    known: HashSource<'_>,
) -> Result<Vec<Option<Found>>, StateError> {
    let mut tiles: Vec<Option<Found>> = match known {
        HashSource::Tiles(kept) => {
            let found = kept.find(wanted).into_iter();
            found.map(|tile| tile.map(Found::Kept)).collect()
        }
        HashSource::Nothing | HashSource::Leaves(_) => wanted.iter().map(|_| None).collect(),
    };
    let unknown: Vec<usize> = (0..wanted.len())
        .filter(|at| tiles[*at].is_none())
        .collect();
    if unknown.is_empty() {
        return Ok(tiles);
    }
    let key = |at: &usize| tile_key(tree, wanted[*at].0, wanted[*at].1);
    let keys: Vec<Vec<u8>> = unknown.iter().map(key).collect();
    for (at, stored) in unknown.into_iter().zip(state.multi_get(&keys)?) {
        let (level, index, _) = wanted[at];
        tiles[at] = match (stored, known) {
            (Some(stored), HashSource::Tiles(kept)) => {
                let tile = Arc::new(ReadTile::of(tree.hash(), stored.as_chunks().0));
                kept.insert(level, index, tile.clone());
                Some(Found::Kept(tile))
            }
            (None, HashSource::Leaves(leaf)) if level == 0 => {
                Tile::of_leaves(index, leaf).map(|tile| Found::Stored(tile.encode()))
            }
            (stored, _) => stored.map(Found::Stored),
        };
    }
    Ok(tiles)
}

/// A complete subtree: the `index`-th of those with 2^height leaves.
#[derive(Clone, Copy)]
struct Subtree {
    height: u32,
    index: u64,
}

impl Subtree {
    /// The complete subtrees that make up `range`, from the left: the largest first.
    fn within(range: Range<u64>) -> impl Iterator<Item = Subtree> {
        let mut start = range.start;
        std::iter::from_fn(move || {
            let height = range.end.saturating_sub(start).checked_ilog2()?;
            let index = start >> height;
            start += 1 << height;
            Some(Subtree { height, index })
        })
    }

    /// The tile that holds its part of the tree: level and index.
    fn tile(&self) -> (u8, u64) {
        let index = (self.index << (self.height % SPAN)) / WIDTH as u64;
        ((self.height / SPAN) as u8, index)
    }

    /// The first of that tile's hashes that it covers.
    fn first_in_tile(&self) -> usize {
        (self.index << (self.height % SPAN)) as usize % WIDTH
    }
}

/// The last tile of each level; an empty one where the tiles end with a full one.
fn read_edge(
    state: &dyn StateRead,
    tree: &TreeId,
    size: u64,
) -> Result<[Tile; LEVELS], StateError> {
    let partial: Vec<(usize, u64, usize)> = (0..LEVELS)
        .map(|level| (level, size >> (SPAN * level as u32)))
        .map(|(level, count)| {
            let held = (count % WIDTH as u64) as usize;
            (level, count / WIDTH as u64, held)
        })
        .filter(|&(_, _, held)| held > 0)
        .collect();
    let keys: Vec<Vec<u8>> = partial
        .iter()
        .map(|&(level, index, _)| tile_key(tree, level as u8, index))
        .collect();
    let tiles = state.multi_get(&keys)?;

    let mut edge: [Tile; LEVELS] = Default::default();
    for (&(level, index, held), stored) in partial.iter().zip(tiles) {
        let stored = stored.unwrap_or_default();
        edge[level] = Tile::decode(&stored, held).ok_or_else(|| {
            let detail = format!("{} bytes do not hold {held} hashes", stored.len());
            corrupt(tree, level as u8, index, detail)
        })?;
    }
    Ok(edge)
}

/// The root of the last tiles of all levels. Lower levels are further right in the tree.
fn fold_edge(with: TreeHash, edge: &[Tile; LEVELS]) -> Hash {
    edge.iter()
        .fold(None, |right, tile| tile.fold(with, right))
        .unwrap_or_else(|| with.empty_root())
}

fn tile_key(tree: &TreeId, level: u8, index: u64) -> Vec<u8> {
    keyspace::key(
        keyspace::TILE,
        &[tree.as_bytes(), &[level], &index.to_be_bytes()],
    )
}

fn corrupt(tree: &TreeId, level: u8, index: u64, detail: String) -> StateError {
    StateError::Corrupt {
        place: format!("tile {index} of level {level} of {tree:?}"),
        detail,
    }
}
