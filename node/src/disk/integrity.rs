//! Checks at the start whether blocks are missing from the ledger's database.
//!
//! RocksDB detects damage in all files but one: a manifest that is truncated at a record looks like
//! an older one, and the tables that it no longer names are deleted. Storage then drops the log
//! that does not continue the tables, but a data directory of release 0.1.0 may lack blocks
//! in the middle. Clients would be told that their entries do not exist (although that could not be
//! proven). A table contains many consecutive blocks, so a sample of fixed size finds such a gap,
//! however long the ledger is.

use std::collections::BTreeSet;

use cairn_consensus::is_damage;
use cairn_ledger::data::records;
use cairn_storage::StateStore;

use crate::cause::Cause;

/// The number of blocks in the sample. A shorter ledger is checked completely.
const SAMPLE_SIZE: u64 = 512;

/// Fails if a sampled block is missing. One with a wrong checksum is passed over: unlike a missing one, it cannot make a
/// node sign something wrong, and the disk remembers the failed read.
pub fn check(state: &StateStore) -> anyhow::Result<()> {
    let Some(tip) = records::tip(state)? else {
        return Ok(());
    };
    let newest = tip.header.height;
    for height in sample(newest) {
        let header = records::header_at(state, height);
        let is_damaged = header.as_ref().is_err_and(|error| is_damage(error));
        if is_damaged && state.disk().damage().is_some() {
            continue;
        }
        if header?.is_none() {
            return Err(Cause::StateDamaged.error(format!(
                "the ledger's state is damaged: block {height} of {newest} is missing"
            )));
        }
    }
    Ok(())
}

/// Heights from 0 to `newest`: evenly spread, and denser towards the end, where tables are small.
fn sample(newest: u64) -> BTreeSet<u64> {
    let step = (newest / SAMPLE_SIZE).max(1);
    let even = (0..=newest).step_by(usize::try_from(step).unwrap_or(usize::MAX));
    let back = (0..64).map_while(|power| newest.checked_sub(1 << power));
    even.chain(back).chain([newest]).collect()
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use std::sync::Arc;

    use cairn_ledger::data::keyspace;
    use cairn_proto::v1;
    use cairn_storage::SimDisk;
    use prost::Message as _;

    use super::*;

    /// A state that has only these blocks.
    fn state_with(heights: impl Iterator<Item = u64>) -> StateStore {
        let state = StateStore::new_unchecked(Arc::new(SimDisk::new()));
        for height in heights {
            let header = v1::Header {
                height,
                timestamp_ms: 1,
                ..Default::default()
            };
            let header = header.encode_to_vec();
            // The height and the time of the last checkpoint come first.
            let tip = [&[0; 16][..], &header].concat();
            let block = v1::Block {
                header: header.into(),
                ..Default::default()
            };
            let block_key = keyspace::key(keyspace::BLOCK, &[&height.to_be_bytes()]);
            let writes = vec![
                (block_key, block.encode_to_vec().into()),
                (keyspace::key(keyspace::TIP, &[]), tip.into()),
            ];
            state.commit_block(&writes, &[]).unwrap();
        }
        state
    }

    #[test]
    fn a_state_that_lacks_blocks_in_the_middle_is_damaged() {
        check(&state_with(0..=20)).unwrap();
        let error = check(&state_with((0..7).chain(12..=20))).unwrap_err();
        assert!(error.to_string().contains("block 7 of 20"), "{error}");
    }

    #[test]
    fn a_short_ledger_is_looked_at_in_full_and_a_long_one_in_bounded_time() {
        assert_eq!(sample(0).len(), 1);
        assert_eq!(sample(300), (0..=300).collect());
        for newest in [512, 5_000, 10_000_000] {
            let all = sample(newest);
            assert!(all.len() <= 2 * 512 + 64, "{newest}: {}", all.len());
            assert!(all.contains(&0) && all.contains(&newest) && all.contains(&(newest - 1)));
        }
    }
}
