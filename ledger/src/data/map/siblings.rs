//! The cached buckets below one branch.
//!
//! A bucket that has whole keys is from a cache with plenty of room. It keeps its own allocation, so that a read copies
//! nothing and a change moves no other bucket. Lean buckets lie one after another in pieces of one size, because
//! allocations that grow with their buckets are rounded up, and leave gaps that nothing else fits into.

use std::ops::Range;

use super::bucket::{Bucket, Details, Sizes};
use super::page::WIDTH;

/// Not the size of a branch: the allocator would put both on the same pages, and could not return these to the system
/// when a large update borrows the memory of values.
pub(super) const PIECE: usize = 1_280;

/// Up to sixteen buckets.
#[derive(Debug, Default)]
pub(super) struct Siblings {
    #[expect(clippy::vec_box, reason = "each piece is an allocation of its own")]
    pieces: Vec<Box<[u8; PIECE]>>,
    /// Those of the buckets in the pieces.
    sizes: [Sizes; WIDTH],
    separate: Option<Box<Separate>>,
}

/// The buckets that have their own allocations.
#[derive(Debug, Default)]
struct Separate {
    buckets: [Option<Bucket>; WIDTH],
    /// The memory of all, and the bytes of their [`Details`].
    bytes: usize,
    detail_bytes: [usize; 2],
}

impl Separate {
    fn set(&mut self, slot: usize, bucket: Option<Bucket>) {
        let sizes = |bucket: &Option<Bucket>| {
            bucket.as_ref().map_or([0; 3], |bucket| {
                let sizes = bucket.sizes();
                [
                    bucket.allocated_bytes(),
                    sizes.keys.into(),
                    sizes.values.into(),
                ]
            })
        };
        let before = sizes(&self.buckets[slot]);
        let after = sizes(&bucket);
        let [keys, values] = &mut self.detail_bytes;
        for (at, counter) in [&mut self.bytes, keys, values].into_iter().enumerate() {
            *counter = *counter + after[at] - before[at];
        }
        self.buckets[slot] = bucket;
    }
}

impl Siblings {
    /// The memory that they take.
    pub(super) fn bytes(&self) -> usize {
        let separate = self.separate.as_ref();
        let separate = separate.map_or(0, |separate| size_of::<Separate>() + separate.bytes);
        separate + self.pieces.len() * (PIECE + size_of::<usize>())
    }

    /// The bytes of these details.
    pub(super) fn bytes_of(&self, details: Details) -> usize {
        let of = |sizes: &Sizes| match details {
            Details::Keys => usize::from(sizes.keys),
            Details::Values => usize::from(sizes.values),
        };
        let separate = self.separate.as_ref();
        let separate = separate.map_or(0, |separate| separate.detail_bytes[details as usize]);
        separate + self.sizes.iter().map(of).sum::<usize>()
    }

    /// A bucket that its reader can use without a lock.
    pub(super) fn get(&self, slot: usize) -> Option<Bucket> {
        let len = usize::from(self.sizes[slot].all);
        if len == 0 {
            return self.separate.as_ref()?.buckets[slot].clone();
        }
        let start = self.start(slot);
        Some(Bucket(self.read(start, start + len).into()))
    }

    /// Replaces or removes a bucket.
    pub(super) fn set(&mut self, slot: usize, bucket: Option<&Bucket>) {
        if bucket.is_some_and(|bucket| bucket.sizes().keys > 0) {
            self.separate
                .get_or_insert_default()
                .set(slot, bucket.cloned());
            return self.set_in_pieces(slot, None);
        }
        if let Some(separate) = &mut self.separate {
            separate.set(slot, None);
        }
        self.separate.take_if(|separate| separate.bytes == 0);
        self.set_in_pieces(slot, bucket);
    }

    fn set_in_pieces(&mut self, slot: usize, bucket: Option<&Bucket>) {
        let new = bucket.map_or(&[][..], |bucket| &bucket.0[..]);
        let (start, end) = (self.start(slot), self.start(slot + 1));
        if start + new.len() != end {
            let behind = end..self.start(WIDTH);
            let count = (start + new.len() + behind.len()).div_ceil(PIECE);
            if count > self.pieces.len() {
                self.pieces.resize_with(count, || Box::new([0; PIECE]));
            }
            self.copy_within(behind, start + new.len());
            self.pieces.truncate(count);
        }
        self.write(start, new);
        self.sizes[slot] = bucket.map(Bucket::sizes).unwrap_or_default();
    }

    /// The buckets that `shrink` returns for these.
    pub(super) fn shrunk(&self, shrink: impl Fn(&Bucket) -> Option<Bucket>) -> Siblings {
        let mut smaller = Siblings::default();
        for slot in 0..WIDTH {
            let bucket = self.get(slot).and_then(|bucket| shrink(&bucket));
            smaller.set(slot, bucket.as_ref());
        }
        smaller
    }

    fn start(&self, slot: usize) -> usize {
        let before = self.sizes[..slot].iter();
        before.map(|sizes| usize::from(sizes.all)).sum()
    }

    /// Like `copy_within` of a slice.
    fn copy_within(&mut self, mut source: Range<usize>, mut to: usize) {
        let is_forward = to < source.start;
        while !source.is_empty() {
            // Each step stays within one piece of the source, and one of the target.
            if is_forward {
                let room = PIECE - (source.start % PIECE).max(to % PIECE);
                let len = room.min(source.len());
                self.copy_part(source.start, to, len);
                source.start += len;
                to += len;
            } else {
                let to_end = to + source.len();
                let room = ((source.end - 1) % PIECE).min((to_end - 1) % PIECE) + 1;
                let len = room.min(source.len());
                source.end -= len;
                self.copy_part(source.end, to_end - len, len);
            }
        }
    }

    fn copy_part(&mut self, from: usize, to: usize, len: usize) {
        let source = from % PIECE..from % PIECE + len;
        match self.pieces.get_disjoint_mut([from / PIECE, to / PIECE]) {
            Ok([piece, target]) => target[to % PIECE..][..len].copy_from_slice(&piece[source]),
            Err(_) => self.pieces[to / PIECE].copy_within(source, to % PIECE),
        }
    }

    fn read(&self, mut at: usize, end: usize) -> Vec<u8> {
        let mut bytes = Vec::with_capacity(end - at);
        while at < end {
            let len = (end - at).min(PIECE - at % PIECE);
            bytes.extend_from_slice(&self.pieces[at / PIECE][at % PIECE..][..len]);
            at += len;
        }
        bytes
    }

    fn write(&mut self, mut at: usize, mut bytes: &[u8]) {
        while !bytes.is_empty() {
            let part;
            (part, bytes) = bytes.split_at(bytes.len().min(PIECE - at % PIECE));
            self.pieces[at / PIECE][at % PIECE..][..part.len()].copy_from_slice(part);
            at += part.len();
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn bytes_move_across_pieces_as_in_a_slice(from in 0..2 * PIECE, to in 0..2 * PIECE, len in 0..2 * PIECE) {
            let mut expected = Vec::from_iter((0..4 * PIECE).map(|at| (at % 251) as u8));
            let mut siblings = Siblings::default();
            siblings.pieces.resize_with(4, || Box::new([0; PIECE]));
            siblings.write(0, &expected);
            siblings.copy_within(from..from + len, to);
            expected.copy_within(from..from + len, to);
            prop_assert_eq!(siblings.read(0, 4 * PIECE), expected);
        }
    }
}
