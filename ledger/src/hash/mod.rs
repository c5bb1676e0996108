//! Hashing with BLAKE3, and domain separation.
//!
//! A [`Domain`] is BLAKE3 in keyed mode with the key BLAKE3(tag): one compression for short inputs, and
//! no two domains can be confused. BLAKE3's `derive_key` mode would hash the tag again before each input.
//! Entry ids, body hashes and document hashes are plain BLAKE3, so that anybody can compute them with
//! `b3sum`. The trees in `log` have the prefixes of RFC 9162 instead of a domain. `lanes` hashes many inputs
//! at once.

mod lanes;

use std::cmp::Ordering;
use std::fmt;
use std::mem;

/// Inputs up to this total size are hashed from the stack.
const SHORT: usize = 256;

/// A BLAKE3 hash, 32 bytes.
#[derive(Clone, Copy, PartialEq, Eq, Hash, Default)]
pub struct Hash(pub [u8; 32]);

impl Hash {
    /// All zero, which is not the hash of anything: the root of an empty map, and the parent of the
    /// genesis block.
    pub const ZERO: Hash = Hash([0; 32]);
    /// Bytes of a hash.
    pub const LEN: usize = 32;

    /// The hash as an array.
    pub fn as_bytes(&self) -> &[u8; 32] {
        &self.0
    }

    /// Creates a hash from exactly 32 bytes.
    pub fn from_slice(bytes: &[u8]) -> Option<Hash> {
        bytes.try_into().ok().map(Hash)
    }

    /// The hash as a protobuf `bytes` value.
    pub fn to_bytes(self) -> bytes::Bytes {
        bytes::Bytes::copy_from_slice(&self.0)
    }
}

/// The order of the bytes. Comparing numbers saves a call of `memcmp` at each step of a sort or search.
impl Ord for Hash {
    #[inline]
    fn cmp(&self, other: &Hash) -> Ordering {
        let first = |hash: &Hash| hash.0.first_chunk().copied().map(u64::from_be_bytes);
        let rest = || self.0.cmp(&other.0);
        first(self).cmp(&first(other)).then_with(rest)
    }
}

impl PartialOrd for Hash {
    #[inline]
    fn partial_cmp(&self, other: &Hash) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl fmt::Display for Hash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&hex::encode(self.0))
    }
}

impl fmt::Debug for Hash {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Hash({self})")
    }
}

/// A domain for hashes: its tag, and the key derived from it.
#[derive(Debug)]
pub struct Domain {
    tag: &'static str,
    key: std::sync::OnceLock<[u8; 32]>,
}

impl Domain {
    /// Creates the domain with this tag. `docs/spec/formats.md` lists all tags.
    pub const fn new(tag: &'static str) -> Self {
        Self {
            tag,
            key: std::sync::OnceLock::new(),
        }
    }

    /// The tag.
    pub fn tag(&self) -> &'static str {
        self.tag
    }

    /// BLAKE3(tag): the key of the keyed mode.
    pub fn key(&self) -> &[u8; 32] {
        self.key
            .get_or_init(|| *blake3::hash(self.tag.as_bytes()).as_bytes())
    }

    /// The keyed hash of `data`.
    pub fn hash(&self, data: &[u8]) -> Hash {
        Hash(*blake3::keyed_hash(self.key(), data).as_bytes())
    }

    /// The keyed hash of all parts, each after its length (u64, big-endian), so that different
    /// lists of parts have different hashes.
    pub fn hash_parts(&self, parts: &[&[u8]]) -> Hash {
        // Most inputs are short: hashed in one call, they take half the time.
        let mut short = [0; SHORT];
        let mut rest = &mut short[..];
        let fits = parts.iter().all(|part| {
            let Some((to, behind)) = mem::take(&mut rest).split_at_mut_checked(8 + part.len())
            else {
                return false;
            };
            to[..8].copy_from_slice(&(part.len() as u64).to_be_bytes());
            to[8..].copy_from_slice(part);
            rest = behind;
            true
        });
        if fits {
            let len = SHORT - rest.len();
            return self.hash(&short[..len]);
        }
        let mut hasher = blake3::Hasher::new_keyed(self.key());
        for part in parts {
            hasher.update(&(part.len() as u64).to_be_bytes());
            hasher.update(part);
        }
        Hash(*hasher.finalize().as_bytes())
    }
}

/// BLAKE3 of `data`, without a domain: entry ids and body hashes.
pub fn plain(data: &[u8]) -> Hash {
    Hash(*blake3::hash(data).as_bytes())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn short_and_long_parts_are_hashed_behind_their_lengths() {
        let domain = Domain::new("cairn v1 map key");
        let bytes = [7; 2 * SHORT];
        for first in [0, 1, 100] {
            for second in (0..2 * SHORT).filter(|len| *len < 3 || len.abs_diff(SHORT) < 130) {
                let parts = [&bytes[..first], &bytes[..second]];
                let behind = |part: &&[u8]| [&(part.len() as u64).to_be_bytes(), *part].concat();
                let whole: Vec<u8> = parts.iter().flat_map(behind).collect();
                assert_eq!(domain.hash_parts(&parts), domain.hash(&whole));
            }
        }
    }
}
