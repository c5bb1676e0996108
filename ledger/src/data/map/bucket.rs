//! Buckets in memory: leaves with their values, and the hashes of all their subtrees.
//!
//! Hashes and values always match, also after a replacement. Reading the leaves belongs to `page`,
//! and caching buckets to `cache`.

use std::mem;

use super::page::{Leaf, split_at_bit};
use super::{bit, node_hash};
use crate::crypto::hash::Hash;

/// Longer values are not cached; they are read from the state each time.
const MAX_VALUE: usize = 1 << 10;

/// A bucket with the hashes of all its subtrees.
///
/// A proof follows one path and copies the hashes beside it. Most of this memory is not in the
/// processor's cache, so the time depends on the number of 64-byte cache lines that are read one
/// after the other. The data are therefore in one allocation, in cells of one cache line: first the
/// links of the path, sixteen forks per cell, so that the hashes to copy are known early; then the
/// hashes of each fork's halves; then the leaves.
#[derive(Debug)]
pub(super) struct Bucket {
    /// The hash of the whole bucket.
    hash: Hash,
    root: Content,
    forks: usize,
    cells: Vec<Cell>,
    /// The value of each leaf, in separate allocations, so that replacing one does not copy the
    /// others.
    values: Vec<Box<[u8]>>,
    /// Bytes of all values.
    values_len: usize,
}

/// Two hashes: of a fork's halves, or a leaf's key and value hash. Or the [`Link`]s of sixteen
/// forks.
#[derive(Debug, Clone, Copy)]
#[repr(align(64))]
struct Cell([Hash; 2]);

/// The content of a subtree of a bucket.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Content {
    Nothing,
    /// One leaf, by its index.
    Leaf(usize),
    /// More than one leaf, by the index of the fork.
    Fork(usize),
}

/// [`Content`] in two bytes. That is enough for at most 32 leaves with forks on up to 256 levels.
#[derive(Debug, Clone, Copy)]
struct Link([u8; 2]);

impl Link {
    const NOTHING: u16 = u16::MAX;
    const LEAF: u16 = 1 << 15;

    fn new(content: Content) -> Link {
        let number = match content {
            Content::Nothing => Link::NOTHING,
            Content::Leaf(leaf) => Link::LEAF | leaf as u16,
            Content::Fork(fork) => fork as u16,
        };
        Link(number.to_le_bytes())
    }

    fn content(self) -> Content {
        match u16::from_le_bytes(self.0) {
            Link::NOTHING => Content::Nothing,
            leaf if leaf & Link::LEAF != 0 => Content::Leaf(usize::from(leaf & !Link::LEAF)),
            fork => Content::Fork(usize::from(fork)),
        }
    }
}

/// The number of forks whose links have the size of one hash.
const FORKS_IN_A_HASH: usize = 8;

impl Bucket {
    pub(super) fn new(leaves: &[Leaf<'_>], depth: usize) -> Bucket {
        let mut builder = Builder {
            links: Vec::with_capacity(leaves.len()),
            pairs: Vec::with_capacity(leaves.len()),
        };
        let (root, hash) = builder.grow(leaves, 0, depth);
        let Builder { links, pairs } = builder;
        let forks = pairs.len();
        let mut cells = Vec::with_capacity(cells_of_links(forks) + forks + leaves.len());
        cells.resize(cells_of_links(forks), Cell([Hash::ZERO; 2]));
        for (fork, [left, right]) in links.into_iter().enumerate() {
            let bytes = &mut cells[fork / (2 * FORKS_IN_A_HASH)].0[fork / FORKS_IN_A_HASH % 2].0;
            let at = 4 * (fork % FORKS_IN_A_HASH);
            bytes[at..at + 2].copy_from_slice(&Link::new(left).0);
            bytes[at + 2..at + 4].copy_from_slice(&Link::new(right).0);
        }
        cells.extend(pairs.into_iter().map(Cell));
        cells.extend(leaves.iter().map(|leaf| Cell([leaf.key, leaf.value_hash])));
        let values: Vec<Box<[u8]>> = leaves.iter().map(|leaf| cached_value(leaf.value)).collect();
        Bucket {
            hash,
            root,
            forks,
            cells,
            values_len: values.iter().map(|value| value.len()).sum(),
            values,
        }
    }

    /// Replaces the values of `changes` if all of them have a leaf here. Unchanged subtrees are not
    /// hashed again. The bucket belongs to a page at `depth`.
    pub(super) fn replace(&mut self, changes: &[Leaf<'_>], depth: usize) -> bool {
        let all = changes
            .iter()
            .all(|change| self.find(&change.key, depth).is_some());
        if all {
            self.hash = self.replace_below(self.root, self.hash, changes, depth);
        }
        all
    }

    /// Replaces values in the subtree at `depth` that has the content `holds` and the hash `hash`,
    /// and returns its new hash.
    fn replace_below(
        &mut self,
        content: Content,
        hash: Hash,
        changes: &[Leaf<'_>],
        depth: usize,
    ) -> Hash {
        let [first, ..] = changes else {
            return hash;
        };
        match content {
            Content::Nothing => hash,
            Content::Leaf(leaf) => {
                let at = self.first_leaf() + leaf;
                self.cells[at] = Cell([first.key, first.value_hash]);
                let before = mem::replace(&mut self.values[leaf], cached_value(first.value));
                self.values_len = self.values_len - before.len() + self.values[leaf].len();
                first.hash()
            }
            Content::Fork(fork) => {
                let (lefts, rights) = split_at_bit(changes, depth);
                let [left, right] = *self.hashes(fork);
                let left = self.replace_below(self.half(fork, 0), left, lefts, depth + 1);
                let right = self.replace_below(self.half(fork, 1), right, rights, depth + 1);
                let at = cells_of_links(self.forks) + fork;
                self.cells[at] = Cell([left, right]);
                node_hash(&left, &right)
            }
        }
    }

    /// The content of the whole bucket.
    pub(super) fn root(&self) -> Content {
        self.root
    }

    /// The hash of the whole.
    pub(super) fn hash(&self) -> &Hash {
        &self.hash
    }

    /// The content of the left half of a fork (0) or of the right one (1).
    pub(super) fn half(&self, fork: usize, half: usize) -> Content {
        let bytes = &self.cells[fork / (2 * FORKS_IN_A_HASH)].0[fork / FORKS_IN_A_HASH % 2].0;
        let at = 4 * (fork % FORKS_IN_A_HASH) + 2 * half;
        Link([bytes[at], bytes[at + 1]]).content()
    }

    /// The hashes of a fork's halves.
    pub(super) fn hashes(&self, fork: usize) -> &[Hash; 2] {
        &self.cells[cells_of_links(self.forks) + fork].0
    }

    /// The index of the leaf with this key, in the bucket of a page at `depth`. This reads two
    /// cache lines; a binary search would read four.
    pub(super) fn find(&self, key: &Hash, mut depth: usize) -> Option<usize> {
        let mut content = self.root;
        loop {
            match content {
                Content::Nothing => return None,
                Content::Leaf(leaf) => return (self.leaf(leaf).key == *key).then_some(leaf),
                Content::Fork(fork) => content = self.half(fork, bit(key, depth).into()),
            }
            depth += 1;
        }
    }

    pub(super) fn leaf(&self, leaf: usize) -> Leaf<'_> {
        let Cell([key, value_hash]) = self.cells[self.first_leaf() + leaf];
        Leaf {
            key,
            value_hash,
            value: &self.values[leaf],
        }
    }

    /// All leaves in the order of their keys.
    pub(super) fn leaves(&self) -> Vec<Leaf<'_>> {
        (0..self.values.len()).map(|leaf| self.leaf(leaf)).collect()
    }

    /// Bytes in memory.
    pub(super) fn len(&self) -> usize {
        mem::size_of::<Bucket>()
            + mem::size_of_val(&self.cells[..])
            + mem::size_of_val(&self.values[..])
            + self.values_len
    }

    fn first_leaf(&self) -> usize {
        cells_of_links(self.forks) + self.forks
    }
}

fn cells_of_links(forks: usize) -> usize {
    forks.div_ceil(2 * FORKS_IN_A_HASH)
}

/// The cached form of a value: empty if it is too long.
fn cached_value(value: &[u8]) -> Box<[u8]> {
    match value.len() <= MAX_VALUE {
        true => value.into(),
        false => Box::default(),
    }
}

/// The forks of a bucket that is being made.
struct Builder {
    links: Vec<[Content; 2]>,
    pairs: Vec<[Hash; 2]>,
}

impl Builder {
    /// Adds the subtree of `leaves` at `depth`, after `before` other leaves, and returns its
    /// content and hash.
    fn grow(&mut self, leaves: &[Leaf<'_>], before: usize, depth: usize) -> (Content, Hash) {
        match leaves {
            [] => (Content::Nothing, Hash::ZERO),
            [leaf] => (Content::Leaf(before), leaf.hash()),
            _ => {
                let (left, right) = split_at_bit(leaves, depth);
                let behind = before + left.len();
                let (left, l) = self.grow(left, before, depth + 1);
                let (right, r) = self.grow(right, behind, depth + 1);
                self.links.push([left, right]);
                self.pairs.push([l, r]);
                (Content::Fork(self.pairs.len() - 1), node_hash(&l, &r))
            }
        }
    }
}
