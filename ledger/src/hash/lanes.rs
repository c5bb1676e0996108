//! Hashes many inputs of one block at once, in the lanes of the widest SIMD instructions that the processor has.
//!
//! The function of `blake3` that does this is outside its stable interface. So the version of that crate is pinned,
//! and a test compares the results with those of the stable interface.

use blake3::platform::{Platform, words_from_le_bytes_32};
use blake3::{BLOCK_LEN, IncrementCounter};

use super::{Domain, Hash};

// The flags of the compression function, from table 3 of the BLAKE3 specification.
const CHUNK_START: u8 = 1 << 0;
const CHUNK_END: u8 = 1 << 1;
const ROOT: u8 = 1 << 3;
const KEYED_HASH: u8 = 1 << 4;

impl Domain {
    /// Like [`Domain::hash`] for each block, but several times faster.
    pub(crate) fn hash_blocks(&self, blocks: &[[u8; BLOCK_LEN]]) -> Vec<Hash> {
        self.hash_blocks_on(Platform::detect(), blocks)
    }

    fn hash_blocks_on(&self, platform: Platform, blocks: &[[u8; BLOCK_LEN]]) -> Vec<Hash> {
        let mut hashes = vec![[0; Hash::LEN]; blocks.len()];
        platform.hash_many(
            &Vec::from_iter(blocks),
            &words_from_le_bytes_32(self.key()),
            0,
            IncrementCounter::No,
            KEYED_HASH,
            CHUNK_START,
            CHUNK_END | ROOT,
            hashes.as_flattened_mut(),
        );
        hashes.into_iter().map(Hash).collect()
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    proptest! {
        #[test]
        fn lanes_and_portable_code_give_the_keyed_hash_of_each_block(
            blocks in prop::collection::vec(any::<[u8; BLOCK_LEN]>(), 0..40),
        ) {
            let domain = Domain::new("cairn v1 map node");
            let expected = Vec::from_iter(blocks.iter().map(|block| domain.hash(block)));
            for platform in [Platform::detect(), Platform::portable()] {
                prop_assert_eq!(&domain.hash_blocks_on(platform, &blocks), &expected);
            }
        }
    }
}
