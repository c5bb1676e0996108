//! The view: one snapshot of the state, with the certified checkpoint for it. The node answers
//! reads from it.
//!
//! The snapshot is taken right after the checkpoint's block, so all answers from one view agree
//! with one certificate. `consensus` decides when views are made and replaced; `cairn_ledger::data::map`
//! makes the proofs.

use std::sync::Arc;

use bytes::Bytes;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::data::log::{LogError, TileCache};
use cairn_ledger::data::map::MapCache;
use cairn_ledger::data::records;
use cairn_ledger::data::state::{StateError, StateRead};
use cairn_ledger::hash::Hash;
use cairn_proto::v1;

use crate::state_store::StateSnapshot;

/// A state and its certificate.
#[derive(Debug, Clone)]
pub struct View {
    snapshot: StateSnapshot,
    checkpoint: Arc<CertifiedCheckpoint>,
    cache: Arc<MapCache>,
    tiles: Arc<TileCache>,
}

impl View {
    /// Creates a view. The caller guarantees that `snapshot` is the state after the block that
    /// `checkpoint` certifies. `cache` and `tiles` hold what proofs of earlier views have read.
    pub fn new(
        snapshot: StateSnapshot,
        checkpoint: Arc<CertifiedCheckpoint>,
        cache: Arc<MapCache>,
        tiles: Arc<TileCache>,
    ) -> Self {
        Self {
            snapshot,
            checkpoint,
            cache,
            tiles,
        }
    }

    /// The value of a map key, or its absence, with a proof.
    pub fn prove(&self, key: &Hash) -> Result<v1::MapProof, StateError> {
        self.cache
            .prove(&self.snapshot, self.checkpoint.map_root(), key)
    }

    /// Like [`Self::prove`] for each key, with one read for all values.
    pub fn prove_many(&self, keys: &[Hash]) -> Result<Vec<v1::MapProof>, StateError> {
        let root = self.checkpoint.map_root();
        self.cache.prefetch(&self.snapshot, root, keys)?;
        keys.iter().map(|key| self.prove(key)).collect()
    }

    /// Loads a further part of the map into the cache. Returns false if none is due.
    pub fn fill_cache(&self) -> Result<bool, StateError> {
        self.cache.fill(&self.snapshot, self.checkpoint.map_root())
    }

    /// Proves that the entries at these leaf indexes are in the log of the first `size` leaves,
    /// which the checkpoint covers.
    pub fn prove_entries(
        &self,
        leaf_indexes: &[u64],
        size: u64,
    ) -> Result<Vec<v1::InclusionProof>, LogError> {
        records::prove_entries(&self.snapshot, &self.tiles, leaf_indexes, size)
    }

    /// Proves that the first `old` leaves of the log are the beginning of the first `new` ones, which the checkpoint
    /// covers.
    pub fn prove_consistency(&self, old: u64, new: u64) -> Result<Vec<Hash>, LogError> {
        self.tiles.consistency_proof(&self.snapshot, old, new)
    }

    /// The height of the checkpoint.
    pub fn height(&self) -> u64 {
        self.checkpoint.header().height
    }

    /// The certificate of this state.
    pub fn checkpoint(&self) -> &CertifiedCheckpoint {
        &self.checkpoint
    }

    /// The state.
    pub fn snapshot(&self) -> &StateSnapshot {
        &self.snapshot
    }
}

impl StateRead for View {
    fn get(&self, key: &[u8]) -> Result<Option<Bytes>, StateError> {
        self.snapshot.get(key)
    }

    fn multi_get(&self, keys: &[Vec<u8>]) -> Result<Vec<Option<Bytes>>, StateError> {
        self.snapshot.multi_get(keys)
    }

    fn scan(
        &self,
        prefix: &[u8],
        from: &[u8],
        limit: usize,
    ) -> Result<Vec<(Bytes, Bytes)>, StateError> {
        self.snapshot.scan(prefix, from, limit)
    }
}
