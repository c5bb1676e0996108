//! Buckets in memory, in 40 bytes for each leaf.
//!
//! That is enough to hash a bucket again, and to know that a key is absent. The rest of a key and its value are the
//! leaf's *details*. They save a read, and the cache drops them first. A bucket with whole keys also keeps the hashes of
//! its four *quarters*, so that a change or a proof hashes only one quarter.

use std::ops::Range;
use std::sync::Arc;

use super::leaf::{Leaf, PREFIX, Value, make_lean, prefix_of};
use super::patterns::Patterns;
use super::quarters::{BucketHashes, QUARTERS};
use crate::hash::Hash;

/// Longer values are not cached; they are read from the state each time.
pub(super) const MAX_VALUE: usize = 1 << 10;
/// The bucket's hash, and the number of its leaves.
const HEAD: usize = Hash::LEN + 1;
/// Set in the number of leaves if the hashes of the quarters follow.
const HAS_QUARTERS: u8 = 0x80;
/// With fewer leaves, the hashes of the quarters save nothing.
const MIN_LEAVES_FOR_QUARTERS: usize = 6;
/// The prefix of the key, the length of the packed value (2), and the leaf's hash.
const LEAF: usize = PREFIX + 2 + Hash::LEN;
/// Set in the length of a lean leaf.
const LEAN: u16 = 1 << 15;
const REST_OF_KEY: usize = Hash::LEN - PREFIX;

/// The head, the hashes of the quarters, all leaves, and then their details.
#[derive(Debug, Clone)]
pub(super) struct Bucket(pub(super) Arc<[u8]>);

/// The details of leaves, in the order in which a full cache drops them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Details {
    /// Only a proof that another key is absent needs the rest of a key. Other callers know the key. The hashes of the
    /// quarters go with the keys.
    Keys,
    Values,
}

/// The bytes of a bucket, and those of its details.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Sizes {
    pub(super) all: u16,
    pub(super) keys: u16,
    pub(super) values: u16,
}

/// A leaf that takes the place of some leaves of a bucket, or of none. Consecutive edits can share those positions.
#[derive(Debug)]
pub(super) struct Edit<'v> {
    pub(super) replaced: Range<usize>,
    pub(super) leaf: Leaf<'v>,
}

/// A part of an edited bucket.
enum Run<'e, 'v> {
    Kept(Range<usize>),
    New(&'e Leaf<'v>),
}

impl Bucket {
    /// The bucket of these sorted leaves. [`Self::set_hashes`] has to follow.
    pub(super) fn encode(leaves: &[Leaf<'_>], patterns: &Patterns) -> Bucket {
        let details = leaves.iter().map(max_details_len).sum();
        let has_keys = leaves.iter().any(|leaf| !leaf.is_lean);
        let mut writer = Writer::new(leaves.len(), has_keys, details);
        for leaf in leaves {
            writer.push(leaf, patterns);
        }
        writer.finish()
    }

    /// This bucket after sorted edits. The other leaves are copied in runs. [`Self::set_hashes`] has to follow.
    pub(super) fn edited(&self, edits: &[Edit<'_>], patterns: &Patterns) -> Bucket {
        let heads = self.heads();
        let mut details = self.details();
        let added: usize = edits.iter().map(|edit| max_details_len(&edit.leaf)).sum();
        let has_keys = edits.iter().any(|edit| !edit.leaf.is_lean);
        let mut writer = Writer::new(self.len_after(edits), has_keys, details.len() + added);
        let mut next = 0;
        for run in self.runs(edits) {
            match run {
                Run::New(leaf) => writer.push(leaf, patterns),
                Run::Kept(kept) => {
                    details = &details[details_len(&heads[next..kept.start])..];
                    next = kept.end;
                    let copied;
                    (copied, details) = details.split_at(details_len(&heads[kept.clone()]));
                    writer.copy(&heads[kept], copied);
                }
            }
        }
        writer.finish()
    }

    /// The number of leaves after sorted edits.
    pub(super) fn len_after(&self, edits: &[Edit<'_>]) -> usize {
        let len = |run| match run {
            Run::Kept(kept) => kept.len(),
            Run::New(_) => 1,
        };
        self.runs(edits).map(len).sum()
    }

    /// The leaves after sorted edits.
    pub(super) fn leaves_after<'v>(&'v self, edits: &[Edit<'v>]) -> Vec<Leaf<'v>> {
        let mut leaves = Vec::with_capacity(self.heads().len() + edits.len());
        for run in self.runs(edits) {
            match run {
                Run::Kept(kept) => leaves.extend(self.leaves_at(kept)),
                Run::New(leaf) => leaves.push(*leaf),
            }
        }
        leaves
    }

    fn runs<'e, 'v>(&self, edits: &'e [Edit<'v>]) -> impl Iterator<Item = Run<'e, 'v>> {
        let len = self.heads().len();
        let mut edits = edits.iter().peekable();
        let mut next = 0;
        std::iter::from_fn(move || {
            let end = edits.peek().map_or(len, |edit| edit.replaced.start);
            if next < end {
                return Some(Run::Kept(std::mem::replace(&mut next, end)..end));
            }
            let edit = edits.next()?;
            next = edit.replaced.end;
            Some(Run::New(&edit.leaf))
        })
    }

    /// The hash of the whole.
    pub(super) fn hash(&self) -> Hash {
        Hash::from_slice(&self.0[..Hash::LEN]).unwrap_or_default()
    }

    /// The hashes of the quarters, if the bucket keeps them.
    pub(super) fn quarters(&self) -> Option<[Hash; QUARTERS]> {
        let hashes = self.0[HEAD..self.heads_start()].as_chunks().0;
        hashes.first_chunk().map(|hashes| hashes.map(Hash))
    }

    pub(super) fn set_hashes(&mut self, hashes: &BucketHashes<Hash>) {
        let heads_start = self.heads_start();
        let bytes = Arc::make_mut(&mut self.0);
        bytes[..Hash::LEN].copy_from_slice(&hashes.root.0);
        let places = bytes[HEAD..heads_start].as_chunks_mut().0;
        for (place, hash) in places.iter_mut().zip(&hashes.quarters) {
            *place = hash.0;
        }
    }

    fn heads_start(&self) -> usize {
        heads_start(self.0[Hash::LEN] & HAS_QUARTERS != 0)
    }

    /// The bytes of each leaf, without its details.
    fn heads(&self) -> &[[u8; LEAF]] {
        let count = usize::from(self.0[Hash::LEN] & !HAS_QUARTERS);
        &self.0[self.heads_start()..].as_chunks().0[..count]
    }

    fn details(&self) -> &[u8] {
        &self.0[self.heads_start() + size_of_val(self.heads())..]
    }

    /// All leaves in the order of their keys.
    pub(super) fn leaves(&self) -> impl ExactSizeIterator<Item = Leaf<'_>> {
        self.leaves_at(0..self.heads().len())
    }

    /// The leaves at these positions.
    pub(super) fn leaves_at(
        &self,
        positions: Range<usize>,
    ) -> impl ExactSizeIterator<Item = Leaf<'_>> {
        let heads = self.heads();
        let mut rest = &self.details()[details_len(&heads[..positions.start])..];
        heads[positions].iter().map(move |head| {
            let mut key = Hash::ZERO;
            key.0[..PREFIX].copy_from_slice(&head[..PREFIX]);
            if !is_lean(head) {
                key.0[PREFIX..].copy_from_slice(&rest[..REST_OF_KEY]);
                rest = &rest[REST_OF_KEY..];
            }
            let packed;
            (packed, rest) = rest.split_at(value_len(head).into());
            Leaf {
                key,
                hash: Hash::from_slice(&head[PREFIX + 2..]).unwrap_or_default(),
                value: match packed {
                    [] => Value::Unread,
                    packed => Value::Packed(packed),
                },
                is_lean: is_lean(head),
            }
        })
    }

    /// The positions of the leaves whose keys have the same first `bits` as `key`, at most those of a prefix. If there
    /// are none, the range begins where `key` belongs.
    pub(super) fn positions(&self, key: &Hash, bits: usize) -> Range<usize> {
        let first_bits = |bytes: &[u8]| {
            let number = bytes.first_chunk().copied().map_or(0, u64::from_be_bytes);
            number >> (u64::BITS as usize - bits)
        };
        let wanted = first_bits(&key.0);
        // The processor overlaps the reads of a scan, but not those of a binary search.
        let (mut start, mut end) = (0, 0);
        for head in self.heads() {
            start += usize::from(first_bits(head) < wanted);
            end += usize::from(first_bits(head) <= wanted);
        }
        start..end
    }

    /// The leaf that can be that of `key`.
    pub(super) fn leaf_matching(&self, key: &Hash) -> Option<Leaf<'_>> {
        let positions = Some(self.positions(key, 8 * PREFIX)).filter(|found| !found.is_empty())?;
        self.leaves_at(positions).find(|leaf| leaf.matches(key))
    }

    /// Whether the value of every leaf is cached.
    pub(super) fn has_values(&self) -> bool {
        self.heads().iter().all(|head| value_len(head) > 0)
    }

    /// The same bucket, with the value of the leaf that has this hash. `None` if it has no such leaf.
    pub(super) fn with_value(
        &self,
        hash: &Hash,
        value: &[u8],
        patterns: &Patterns,
    ) -> Option<Bucket> {
        let (at, leaf) = (0..)
            .zip(self.leaves())
            .find(|(_, leaf)| leaf.hash == *hash)?;
        let edit = Edit {
            replaced: at..at + 1,
            leaf: leaf.with(Value::Plain(value)),
        };
        let mut writer = Writer::like(self, max_details_len(&edit.leaf));
        for leaf in self.leaves_after(&[edit]) {
            writer.push(&leaf, patterns);
        }
        Some(writer.finish())
    }

    /// The same bucket with lean leaves, and without these details. `None` if two keys have the same prefix.
    pub(super) fn without(&self, details: Details) -> Option<Bucket> {
        self.lean(|_| details != Details::Values)
    }

    /// What a change of the keys with the sorted prefixes `needed` reads of this bucket: lean leaves, and the values
    /// of those keys. `None` if no such key is between the bucket's first and last leaf.
    pub(super) fn needed_for(&self, needed: &[u64]) -> Option<Bucket> {
        let first = prefix_of(self.heads().first()?);
        let last = prefix_of(self.heads().last()?);
        let needed = &needed[needed.partition_point(|other| *other < first)..];
        let needed = &needed[..needed.iter().take_while(|other| **other <= last).count()];
        if needed.is_empty() {
            return None;
        }
        self.lean(|leaf| needed.contains(&prefix_of(&leaf.key.0)))
    }

    fn lean(&self, keeps_value: impl Fn(&Leaf<'_>) -> bool) -> Option<Bucket> {
        let mut leaves = Vec::from_iter(self.leaves());
        for leaf in leaves.iter_mut().filter(|leaf| !keeps_value(leaf)) {
            leaf.value = Value::Unread;
        }
        make_lean(&mut leaves).then(|| {
            let mut bucket = Bucket::encode(&leaves, &Patterns::default());
            Arc::make_mut(&mut bucket.0)[..Hash::LEN].copy_from_slice(&self.0[..Hash::LEN]);
            bucket
        })
    }

    /// The memory of its own allocation, which the allocator rounds up by an eighth on average.
    pub(super) fn allocated_bytes(&self) -> usize {
        const REFERENCE_COUNTS: usize = 16;
        (self.0.len() + REFERENCE_COUNTS) / 8 * 9
    }

    pub(super) fn sizes(&self) -> Sizes {
        let values = self.heads().iter().map(value_len).sum();
        let details = self.0.len() - HEAD - size_of_val(self.heads());
        Sizes {
            all: self.0.len() as u16,
            keys: details as u16 - values,
            values,
        }
    }

    /// The bytes of so many buckets with so many leaves in all, without details.
    pub(super) fn lean_len(buckets: u64, leaves: u64) -> u64 {
        buckets * HEAD as u64 + leaves * LEAF as u64
    }
}

fn heads_start(has_quarters: bool) -> usize {
    HEAD + usize::from(has_quarters) * QUARTERS * Hash::LEN
}

fn length_field(head: &[u8; LEAF]) -> u16 {
    u16::from_le_bytes([head[PREFIX], head[PREFIX + 1]])
}

fn is_lean(head: &[u8; LEAF]) -> bool {
    length_field(head) & LEAN != 0
}

fn value_len(head: &[u8; LEAF]) -> u16 {
    length_field(head) & !LEAN
}

fn details_len(heads: &[[u8; LEAF]]) -> usize {
    let len = |head| usize::from(value_len(head)) + usize::from(!is_lean(head)) * REST_OF_KEY;
    heads.iter().map(len).sum()
}

fn max_details_len(leaf: &Leaf<'_>) -> usize {
    let value = match leaf.value {
        Value::Plain(value) if value.len() <= MAX_VALUE => value.len() + 1,
        Value::Packed(packed) => packed.len(),
        Value::Plain(_) | Value::Unread => 0,
    };
    value + usize::from(!leaf.is_lean) * REST_OF_KEY
}

/// Writes the leaves of a bucket in order.
struct Writer {
    bytes: Vec<u8>,
    next_head: usize,
}

impl Writer {
    fn new(leaves: usize, has_keys: bool, details_len: usize) -> Writer {
        let has_quarters = has_keys && leaves >= MIN_LEAVES_FOR_QUARTERS;
        let next_head = heads_start(has_quarters);
        let mut bytes = Vec::with_capacity(next_head + LEAF * leaves + details_len);
        bytes.resize(next_head + LEAF * leaves, 0);
        bytes[Hash::LEN] = leaves as u8 | if has_quarters { HAS_QUARTERS } else { 0 };
        Writer { bytes, next_head }
    }

    /// For the leaves of `bucket`, with its hashes, and with room for further details.
    fn like(bucket: &Bucket, added: usize) -> Writer {
        let mut bytes = Vec::with_capacity(bucket.0.len() + added);
        bytes.extend_from_slice(&bucket.0[..bucket.0.len() - bucket.details().len()]);
        Writer {
            bytes,
            next_head: bucket.heads_start(),
        }
    }

    fn push(&mut self, leaf: &Leaf<'_>, patterns: &Patterns) {
        let bytes = &mut self.bytes;
        if !leaf.is_lean {
            bytes.extend_from_slice(&leaf.key.0[PREFIX..]);
        }
        let start = bytes.len();
        match leaf.value {
            Value::Plain(value) if value.len() <= MAX_VALUE => patterns.pack(value, bytes),
            Value::Packed(packed) => bytes.extend_from_slice(packed),
            Value::Plain(_) | Value::Unread => {}
        }
        let len = (bytes.len() - start) as u16 | if leaf.is_lean { LEAN } else { 0 };
        let head = &mut bytes[self.next_head..][..LEAF];
        head[..PREFIX].copy_from_slice(&leaf.key.0[..PREFIX]);
        head[PREFIX..PREFIX + 2].copy_from_slice(&len.to_le_bytes());
        head[PREFIX + 2..].copy_from_slice(&leaf.hash.0);
        self.next_head += LEAF;
    }

    fn copy(&mut self, heads: &[[u8; LEAF]], details: &[u8]) {
        let heads = heads.as_flattened();
        self.bytes[self.next_head..][..heads.len()].copy_from_slice(heads);
        self.next_head += heads.len();
        self.bytes.extend_from_slice(details);
    }

    fn finish(self) -> Bucket {
        Bucket(self.bytes.into())
    }
}
