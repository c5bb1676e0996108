//! Collects the nodes that an update has to hash, and then hashes them in SIMD lanes.
//!
//! A node's *height* is the number of planned nodes on the longest path below it, including itself. Nodes of one height
//! do not depend on each other, so they are hashed together.

use super::{NODE, marked_as_node, moved_up, node_hash, side_by_side};
use crate::hash::Hash;

/// Stands for a node's hash until it is computed. Like that hash, it is neither empty nor a leaf.
const UNHASHED: Hash = Hash([1; Hash::LEN]);

/// Computes the hashes of a trie's nodes, either at once or later.
pub(super) trait NodeHasher {
    /// A hash, or what stands for it.
    type Hash: Copy;

    fn known(&mut self, hash: Hash) -> Self::Hash;

    /// The node above two subtrees that together have at least two leaves.
    fn node(&mut self, left: Self::Hash, right: Self::Hash) -> Self::Hash;

    /// The hash, if it is empty or a leaf. For a node, it is the hash of some node.
    fn peek<'a>(&'a self, hash: &'a Self::Hash) -> &'a Hash;

    /// Like [`super::join`].
    fn join(&mut self, left: Self::Hash, right: Self::Hash) -> Self::Hash {
        match moved_up(self.peek(&left), self.peek(&right)) {
            Some(&hash) => self.known(hash),
            None => self.node(left, right),
        }
    }
}

/// Hashes each node by itself, which is faster for the few nodes of a proof.
pub(super) struct AtOnce;

impl NodeHasher for AtOnce {
    type Hash = Hash;

    fn known(&mut self, hash: Hash) -> Hash {
        hash
    }

    fn node(&mut self, left: Hash, right: Hash) -> Hash {
        node_hash(&left, &right)
    }

    fn peek<'a>(&'a self, hash: &'a Hash) -> &'a Hash {
        hash
    }
}

/// A hash that a [`Plan`] has or will compute.
#[derive(Debug, Clone, Copy)]
pub(super) struct Planned {
    position: u32,
    height: u16,
}

/// The nodes that wait to be hashed.
#[derive(Debug, Default)]
pub(super) struct Plan {
    hashes: Vec<Hash>,
    /// For each height from 1 on, the positions of each node and of its two halves.
    nodes: Vec<Vec<[u32; 3]>>,
}

impl NodeHasher for Plan {
    type Hash = Planned;

    fn known(&mut self, hash: Hash) -> Planned {
        let position = self.hashes.len() as u32;
        self.hashes.push(hash);
        Planned {
            position,
            height: 0,
        }
    }

    fn node(&mut self, left: Planned, right: Planned) -> Planned {
        let position = self.known(UNHASHED).position;
        let below = left.height.max(right.height);
        if self.nodes.len() <= below.into() {
            self.nodes.push(Vec::new());
        }
        self.nodes[usize::from(below)].push([position, left.position, right.position]);
        Planned {
            position,
            height: below + 1,
        }
    }

    fn peek<'a>(&'a self, planned: &'a Planned) -> &'a Hash {
        self.hash(*planned)
    }
}

impl Plan {
    /// Hashes all nodes.
    pub(super) fn compute(&mut self) {
        for nodes in &mut self.nodes {
            let halves = |[_, left, right]: &[u32; 3]| {
                side_by_side(&self.hashes[*left as usize], &self.hashes[*right as usize])
            };
            let computed = NODE.hash_blocks(&Vec::from_iter(nodes.iter().map(halves)));
            for ([position, ..], hash) in nodes.drain(..).zip(computed) {
                self.hashes[position as usize] = marked_as_node(hash);
            }
        }
    }

    /// The hash. That of a node is valid after [`Self::compute`].
    pub(super) fn hash(&self, planned: Planned) -> &Hash {
        &self.hashes[planned.position as usize]
    }

    /// Forgets all hashes, after they were computed.
    pub(super) fn clear(&mut self) {
        self.hashes.clear();
    }
}
