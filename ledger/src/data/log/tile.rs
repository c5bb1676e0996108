//! Tiles: sixteen neighbouring hashes of one tree level, stored as one value.
//!
//! A proof reads one tile per four levels, and computes at most eleven hashes in it. The roots
//! between are not stored: that would save most of these 0.8 µs per tile, but cost 12 bytes per
//! leaf. Hashes are only appended to a tile, so a fuller tile begins with its earlier versions.

use bytes::Bytes;

use super::TreeHash;
use crate::hash::Hash;

/// Hashes in a full tile: one read for four levels. With 256, as in tlog-tiles, each append would write up to
/// 8 KiB again.
pub(super) const WIDTH: usize = 16;
/// Tree levels that one tile spans: the binary logarithm of [`WIDTH`].
pub(super) const SPAN: u32 = 4;

/// A tile being filled.
#[derive(Debug, Default)]
pub(super) struct Tile {
    hashes: Vec<[u8; 32]>,
}

impl Tile {
    /// Parses a stored tile, which must have exactly `len` hashes.
    pub(super) fn decode(stored: &[u8], len: usize) -> Option<Tile> {
        let (hashes, []) = stored.as_chunks::<32>() else {
            return None;
        };
        let hashes = hashes.to_vec();
        (hashes.len() == len).then_some(Tile { hashes })
    }

    pub(super) fn encode(&self) -> Bytes {
        Bytes::copy_from_slice(self.hashes.as_flattened())
    }

    /// The full tile of leaves at `index`, if `leaf` returns all of their hashes.
    pub(super) fn of_leaves(index: u64, leaf: &dyn Fn(u64) -> Option<Hash>) -> Option<Tile> {
        let first = index * WIDTH as u64;
        let hashes = (0..WIDTH as u64).map(|at| leaf(first | at).map(|hash| hash.0));
        let hashes = hashes.collect::<Option<_>>()?;
        Some(Tile { hashes })
    }

    pub(super) fn clear(&mut self) {
        self.hashes.clear();
    }

    pub(super) fn is_empty(&self) -> bool {
        self.hashes.is_empty()
    }

    /// Adds a hash. Returns the tile's root if the tile is now full.
    pub(super) fn push(&mut self, with: TreeHash, hash: Hash) -> Option<Hash> {
        self.hashes.push(hash.0);
        (self.hashes.len() == WIDTH).then(|| root(with, &self.hashes))
    }

    /// The root of the tile's hashes, combined with `right` if there is one. A full tile is counted
    /// on the level above.
    pub(super) fn fold(&self, with: TreeHash, right: Option<Hash>) -> Option<Hash> {
        let (mut rest, mut folded) = (self.hashes.len(), right);
        while rest > 0 {
            let height = rest.trailing_zeros();
            rest -= 1 << height;
            let left = part(with, &self.hashes, rest, height)?;
            folded = Some(folded.map_or(left, |right| with.node(&left, &right)));
        }
        folded
    }
}

/// A tile that was read, with all roots between its hashes and its own root, because proofs often
/// need the same ones.
#[derive(Debug)]
pub(super) struct ReadTile {
    pub(super) len: usize,
    /// The roots by height. Those that an incomplete tile lacks are zero.
    roots: [Hash; 2 * WIDTH - 2],
}

impl ReadTile {
    /// Computes the roots of a stored tile.
    pub(super) fn of(with: TreeHash, stored: &[[u8; 32]]) -> ReadTile {
        let len = stored.len().min(WIDTH);
        let mut roots = [Hash::ZERO; 2 * WIDTH - 2];
        for (root, hash) in roots.iter_mut().zip(&stored[..len]) {
            *root = Hash(*hash);
        }
        for height in 1..SPAN {
            for index in 0..len >> height {
                let left = place(2 * index, height - 1);
                roots[place(index, height)] = with.node(&roots[left], &roots[left + 1]);
            }
        }
        ReadTile { len, roots }
    }

    /// Like the function [`part`], but without hashing.
    pub(super) fn part(&self, first: usize, height: u32) -> Option<Hash> {
        let known = first + (1 << height) <= self.len;
        known.then(|| self.roots[place(first >> height, height)])
    }
}

/// The position of the `index`-th root of a height: after those of all lower heights.
fn place(index: usize, height: u32) -> usize {
    2 * WIDTH - ((2 * WIDTH) >> height) + index
}

/// The root of 2^height hashes of a stored tile, from the hash `first` on, if the tile has them.
/// `height` is below [`SPAN`].
pub(super) fn part(with: TreeHash, tile: &[[u8; 32]], first: usize, height: u32) -> Option<Hash> {
    let hashes = tile.get(first..first + (1 << height))?;
    Some(root(with, hashes))
}

/// The root over a power of two of hashes.
fn root(with: TreeHash, hashes: &[[u8; 32]]) -> Hash {
    match hashes {
        [hash] => Hash(*hash),
        _ => {
            let (left, right) = hashes.split_at(hashes.len() / 2);
            with.node(&root(with, left), &root(with, right))
        }
    }
}
