//! What the parts of a verification have counted.

use std::collections::BTreeMap;

/// The result of one part, or the sum of several.
#[derive(Debug, Default)]
pub struct Tally {
    /// Whether a body was erased.
    pub has_erased: bool,
    /// By kind, the height of the first erased body that is still there.
    pub unswept: BTreeMap<i32, u64>,
    pub(super) parts: usize,
    pub(super) entries: u64,
    pub(super) keys: u64,
    /// The outcomes in the blocks, and those that are stored by entry.
    pub(super) of_blocks: Sum,
    pub(super) by_entry: Sum,
}

impl Tally {
    /// Adds the result of other parts.
    pub fn add(&mut self, other: &Tally) {
        self.has_erased |= other.has_erased;
        self.parts += other.parts;
        self.entries += other.entries;
        self.keys += other.keys;
        self.of_blocks.merge(other.of_blocks.0);
        self.by_entry.merge(other.by_entry.0);
        for (kind, height) in &other.unswept {
            self.note_unswept(*kind, *height);
        }
    }

    pub(super) fn note_unswept(&mut self, kind: i32, height: u64) {
        let first = self.unswept.entry(kind).or_insert(height);
        *first = height.min(*first);
    }
}

/// A keyed checksum of a set of records, independent of their order. Without the key, nobody can
/// find two sets with the same sum.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Sum([u128; 2]);

impl Sum {
    pub(super) fn add(&mut self, secret: &[u8; 32], key: &[u8], record: &[u8]) {
        let mut hasher = blake3::Hasher::new_keyed(secret);
        let hash = hasher
            .update(&(key.len() as u64).to_be_bytes())
            .update(key)
            .update(record)
            .finalize();
        let (halves, _) = hash.as_bytes().as_chunks();
        self.merge([halves[0], halves[1]].map(u128::from_be_bytes));
    }

    fn merge(&mut self, other: [u128; 2]) {
        self.0 = [0, 1].map(|at| self.0[at].wrapping_add(other[at]));
    }
}
