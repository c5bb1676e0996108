//! The cached buckets below one branch, in one allocation.
//!
//! With an allocation each, growing buckets left gaps that took a third more memory.

use super::bucket::Bucket;
use super::page::WIDTH;

/// Up to sixteen buckets, one after another.
#[derive(Debug, Default)]
pub(super) struct Siblings {
    bytes: Vec<u8>,
    /// Bucket i lies between the elements i and i + 1.
    bounds: [u32; WIDTH + 1],
    details_len: usize,
}

impl Siblings {
    /// The memory that they take.
    pub(super) fn bytes(&self) -> usize {
        self.bytes.capacity()
    }

    /// The bytes of all details.
    pub(super) fn details_len(&self) -> usize {
        self.details_len
    }

    /// A copy of a bucket, so that its reader needs no lock.
    pub(super) fn get(&self, slot: usize) -> Option<Bucket> {
        let bytes = &self.bytes[self.bounds[slot] as usize..self.bounds[slot + 1] as usize];
        (!bytes.is_empty()).then(|| Bucket(bytes.to_vec()))
    }

    /// Replaces or removes a bucket.
    pub(super) fn set(&mut self, slot: usize, bucket: Option<&Bucket>) {
        let new = bucket.map_or(&[][..], |bucket| &bucket.0);
        let (start, end) = (self.bounds[slot] as usize, self.bounds[slot + 1] as usize);
        self.details_len += Bucket::details_len(new);
        self.details_len -= Bucket::details_len(&self.bytes[start..end]);
        let (old_len, new_end) = (self.bytes.len(), start + new.len());
        let len = old_len - end + new_end;
        if len > old_len {
            self.bytes.reserve_exact(size_class(len) - old_len);
            self.bytes.resize(len, 0);
        }
        self.bytes.copy_within(end..old_len, new_end);
        self.bytes[start..new_end].copy_from_slice(new);
        self.bytes.truncate(len);
        self.bytes.shrink_to(size_class(len));
        for bound in &mut self.bounds[slot + 1..] {
            *bound = *bound - end as u32 + new_end as u32;
        }
    }

    /// These buckets without their details.
    pub(super) fn lean(&self) -> Siblings {
        let mut lean = Siblings::default();
        lean.bytes
            .reserve_exact(size_class(self.bytes.len() - self.details_len));
        for slot in 0..WIDTH {
            if let Some(bucket) = self.get(slot).and_then(Bucket::lean) {
                lean.bytes.extend_from_slice(&bucket.0);
            }
            lean.bounds[slot + 1] = lean.bytes.len() as u32;
        }
        lean
    }
}

/// What an allocation of `len` bytes really takes: jemalloc has four sizes for each doubling.
fn size_class(len: usize) -> usize {
    len.next_multiple_of((len.next_power_of_two() / 8).max(16))
}
