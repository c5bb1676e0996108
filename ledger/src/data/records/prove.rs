//! Proves that entries are in the log: the part of a receipt that is not the certificate.

use bytes::Bytes;
use cairn_proto::v1;

use super::{LeafRecord, corrupt, leaf_records};
use crate::data::log::{self, LogError, TileCache};
use crate::data::state::StateRead;

/// Proves that the entries of these leaves are in the log of the first `size` leaves. `cache` has
/// tiles of the log.
pub fn prove_entries(
    state: &dyn StateRead,
    cache: &TileCache,
    leaf_indexes: &[u64],
    size: u64,
) -> Result<Vec<v1::InclusionProof>, LogError> {
    let paths = log::inclusion_paths(state, cache, leaf_indexes, size)?;
    let records = leaf_records(state, leaf_indexes)?;
    let prove = |((index, path), record): ((&u64, Vec<Bytes>), Option<LeafRecord>)| {
        let record = record.ok_or_else(|| corrupt(&format!("leaf {index}"), "missing"))?;
        Ok(v1::InclusionProof {
            leaf_index: *index,
            path,
            parent_hash: record.parent_hash.to_bytes(),
        })
    };
    leaf_indexes
        .iter()
        .zip(paths)
        .zip(records)
        .map(prove)
        .collect()
}

/// Like [`prove_entries`] for one leaf, without a cache.
pub fn prove_entry(
    state: &dyn StateRead,
    leaf_index: u64,
    size: u64,
) -> Result<v1::InclusionProof, LogError> {
    let mut proofs = prove_entries(state, &TileCache::default(), &[leaf_index], size)?;
    Ok(proofs.swap_remove(0))
}
