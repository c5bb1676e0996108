//! The ledger's state on this node: the store, a cache of its map, and the newest view.

use std::sync::{Arc, Mutex};

use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::data::log::TileCache;
use cairn_ledger::data::map::MapCache;
use cairn_storage::{Disk, StateSnapshot, StateStore, View};

use crate::locked;
use crate::map_changes::MapChanges;

/// The state, shared by all parts of a node that read it.
pub(crate) struct LedgerState {
    pub(crate) store: Arc<StateStore>,
    /// The cache of the map, shared by apply and the proofs of all views.
    pub(crate) cache: Arc<MapCache>,
    /// The cache of the log's tiles, shared by the proofs of all views. It is replaced together
    /// with the state.
    tiles: Mutex<Arc<TileCache>>,
    view: Mutex<Option<Arc<View>>>,
    pub(crate) map_changes: MapChanges,
}

impl LedgerState {
    pub(crate) fn of(store: Arc<StateStore>, cache_bytes: usize) -> LedgerState {
        LedgerState {
            store,
            cache: Arc::new(MapCache::new(cache_bytes)),
            tiles: Mutex::default(),
            view: Mutex::default(),
            map_changes: MapChanges::default(),
        }
    }

    /// The newest view, from which reads are answered.
    pub(crate) fn view(&self) -> Option<Arc<View>> {
        locked(&self.view).clone()
    }

    /// Replaces the view by `snapshot`, the state at the checkpoint `certified`.
    pub(crate) fn serve(&self, snapshot: StateSnapshot, certified: Arc<CertifiedCheckpoint>) {
        let tiles = locked(&self.tiles).clone();
        let view = View::new(snapshot, certified, self.cache.clone(), tiles);
        *locked(&self.view) = Some(Arc::new(view));
    }

    /// Replaces the state by the one on `disk`, which came from another member.
    pub(crate) fn replace(&self, disk: Arc<dyn Disk>) {
        *locked(&self.tiles) = Arc::default();
        self.cache.clear();
        self.map_changes.clear();
        self.store.replace(disk);
    }
}
