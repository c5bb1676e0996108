//! Sealed records: values with a checksum that also covers their key.
//!
//! RocksDB's checksums protect a block or a log record only until it is decoded. Votes, log entries
//! and signing records therefore have a checksum of their own, from writing to use. It detects
//! accidental damage, not forgery.

use bytes::Bytes;

/// Eight bytes of BLAKE3: damage stays undetected with a probability of 2^-64.
pub const CHECKSUM_BYTES: usize = 8;

fn checksum(key: &[u8], value: &[u8]) -> [u8; CHECKSUM_BYTES] {
    let mut hasher = blake3::Hasher::new();
    hasher.update(&(key.len() as u64).to_be_bytes());
    hasher.update(key);
    hasher.update(value);
    let mut checksum = [0; CHECKSUM_BYTES];
    checksum.copy_from_slice(&hasher.finalize().as_bytes()[..CHECKSUM_BYTES]);
    checksum
}

/// A value that is being written, with space for its checksum in front, so that a long value is
/// sealed without copying it.
#[derive(Debug, Clone)]
pub struct Unsealed(Vec<u8>);

impl Unsealed {
    /// An empty value with capacity for `len` bytes.
    pub fn with_capacity(len: usize) -> Self {
        let mut bytes = Vec::with_capacity(CHECKSUM_BYTES + len);
        bytes.resize(CHECKSUM_BYTES, 0);
        Self(bytes)
    }

    /// The stored form of the value under `key`.
    pub(crate) fn seal(self, key: &[u8]) -> Vec<u8> {
        let Self(mut sealed) = self;
        let (place, value) = sealed.split_at_mut(CHECKSUM_BYTES);
        place.copy_from_slice(&checksum(key, value));
        sealed
    }
}

impl Extend<u8> for Unsealed {
    fn extend<I: IntoIterator<Item = u8>>(&mut self, bytes: I) {
        self.0.extend(bytes);
    }
}

impl From<&[u8]> for Unsealed {
    fn from(value: &[u8]) -> Self {
        let mut unsealed = Self::with_capacity(value.len());
        unsealed.0.extend_from_slice(value);
        unsealed
    }
}

/// The stored form of `value` under `key`.
pub fn seal(key: &[u8], value: &[u8]) -> Vec<u8> {
    Unsealed::from(value).seal(key)
}

/// Checks the checksum and returns the value, or `None` if it does not match `key`.
pub fn unseal(key: &[u8], sealed: &Bytes) -> Option<Bytes> {
    let value = sealed.get(CHECKSUM_BYTES..)?;
    (sealed[..CHECKSUM_BYTES] == checksum(key, value)).then(|| sealed.slice(CHECKSUM_BYTES..))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_flipped_bit_and_every_other_key_is_rejected() {
        let sealed = Bytes::from(seal(b"key", b"value"));
        assert_eq!(unseal(b"key", &sealed).unwrap(), &b"value"[..]);
        assert_eq!(unseal(b"kex", &sealed), None);
        assert_eq!(unseal(b"ke", &sealed), None);
        for bit in 0..sealed.len() * 8 {
            let mut damaged = sealed.to_vec();
            damaged[bit / 8] ^= 1 << (bit % 8);
            assert_eq!(unseal(b"key", &Bytes::from(damaged)), None);
        }
        for len in 0..sealed.len() {
            assert_eq!(unseal(b"key", &sealed.slice(..len)), None);
        }
    }
}
