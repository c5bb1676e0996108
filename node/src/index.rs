//! Builds this member's index of entries, in the folder `index/`.
//!
//! It is a database of its own, so it is in no snapshot or backup. It follows the certified view in the
//! background, so appends do not wait for it. Nothing else depends on it: after any error, or if it belongs to
//! another history, it is deleted and built again.
//!
//! The public names of an author are indexed only after a request for them, and only until they have caught up. So
//! requests can make the node read each entry once more, on this one thread, and the entries always come first.

use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use anyhow::ensure;
use bytes::{Buf as _, Bytes};
use cairn_ledger::data::log::{self, TreeId};
use cairn_ledger::data::state::StateError;
use cairn_ledger::engine::index::{self, GROUP};
use cairn_ledger::hash::Hash;
use cairn_storage::{Memory, Purpose, RocksDisk, StateStore, View};
use ed25519_dalek::SigningKey;
use tokio::sync::watch;

use crate::backend::{Backend, Views as _};

/// The leaves of one write. If each is a transaction of 1,000 new names, their records have 32 MB.
const BATCH: u64 = 16 * GROUP;
/// An answer reads the leaves that are not indexed yet, up to this many.
const MAX_UNINDEXED: u64 = 256 * GROUP;
/// The end of the stored position, in an index that has the table of names. Release 0.1.4 does not keep that table up
/// to date. It rebuilds an index with this mark, and this release rebuilds one without it.
const LAYOUT: &[u8] = b"names";
/// The most authors whose public names wait to be indexed. Readers ask again for further authors.
const MAX_WAITING_AUTHORS: usize = 64;
/// The pause of an index that has caught up, so that entries share a write.
const PAUSE: Duration = Duration::from_millis(250);
/// The pause after repeated errors, such as those of a full disk.
const RETRY_AFTER: Duration = Duration::from_secs(60);

/// The index of one member.
pub struct Index {
    folder: PathBuf,
    memory: Memory,
    chain_id: Hash,
    key: SigningKey,
    state: watch::Sender<State>,
    /// The authors whose public names wait to be indexed. They take turns.
    waiting: Mutex<VecDeque<Bytes>>,
}

#[derive(Clone)]
enum State {
    Closed,
    /// It is not known yet whether it belongs to this node's log.
    Unchecked(StateStore),
    /// With the number of indexed leaves, which are those of this node's log.
    Open(StateStore, u64),
    /// A search has failed.
    Unreadable(String),
}

impl Index {
    /// The index in the data folder `data`, with `bytes` of memory. `key` is the cosigning key.
    pub fn new(data: &Path, bytes: usize, chain_id: Hash, key: SigningKey) -> Index {
        Index {
            folder: data.join("index"),
            memory: Memory::within(bytes),
            chain_id,
            key,
            state: watch::Sender::new(State::Closed),
            waiting: Mutex::default(),
        }
    }

    /// Runs a `search` of the first `size` leaves of `view`, which gets the chain id and the key for its signature.
    /// `None`: the index is not ready.
    pub fn search<T>(
        &self,
        view: &View,
        size: u64,
        search: impl FnOnce(&index::Index<'_>, &Hash, &SigningKey) -> Result<T, StateError>,
    ) -> Option<T> {
        let State::Open(records, indexed) = self.state.borrow().clone() else {
            return None;
        };
        let index = index::Index {
            records: &records,
            indexed,
            state: view,
        };
        let answer =
            (size <= indexed + MAX_UNINDEXED).then(|| search(&index, &self.chain_id, &self.key))?;
        answer
            .map_err(|error| {
                self.state
                    .send_replace(State::Unreadable(error.to_string()))
            })
            .ok()
    }

    /// Has the public names of this author indexed, unless too many authors are waiting.
    pub fn index_public_names(&self, author: &[u8]) {
        let mut waiting = self.waiting();
        if waiting.len() < MAX_WAITING_AUTHORS && waiting.iter().all(|other| other != author) {
            // A copy, so that the request is not kept in memory.
            waiting.push_back(Bytes::copy_from_slice(author));
        }
    }

    /// Keeps the index up to date.
    pub async fn follow(self: Arc<Self>, backend: Backend) {
        let mut after_error = PAUSE;
        loop {
            let (index, view) = (self.clone(), backend.view());
            let step = move || {
                view.map_or(Ok(false), |view| {
                    index.advance(&view).inspect_err(|_| index.delete())
                })
            };
            match tokio::task::spawn_blocking(step).await {
                Ok(Ok(true)) => {}
                Ok(Ok(false)) => tokio::time::sleep(PAUSE).await,
                Ok(Err(error)) => {
                    tracing::warn!("the index of entries is being rebuilt: {error:#}");
                    tokio::time::sleep(std::mem::replace(&mut after_error, RETRY_AFTER)).await;
                }
                Err(_) => return,
            }
        }
    }

    /// Indexes the next leaves, and then the next public names. Returns whether more are waiting.
    fn advance(&self, view: &View) -> anyhow::Result<bool> {
        let (size, state) = (
            view.checkpoint().header().tree_size,
            self.state.borrow().clone(),
        );
        let (store, indexed) = match state {
            State::Closed => {
                let disk = RocksDisk::open(&self.folder, Purpose::Ledger, &self.memory)?;
                self.state.send_replace(State::Unchecked(StateStore::open(
                    Arc::new(disk),
                    &self.chain_id,
                )?));
                return Ok(true);
            }
            State::Unchecked(store) => return self.check(store, view),
            State::Open(store, indexed) => (store, indexed),
            State::Unreadable(error) => anyhow::bail!(error),
        };
        let end = (indexed + BATCH).min(size / GROUP * GROUP);
        if end > indexed {
            store.commit_block(&index::records(view, indexed..end)?, &position(view, end)?)?;
            self.state.send_modify(|state| {
                if let State::Open(_, indexed) = state {
                    *indexed = end;
                }
            });
        }
        Ok(end == indexed + BATCH || self.advance_public_names(&store, end.max(indexed), view)?)
    }

    /// Indexes the next public names of the author whose turn it is. Returns whether an author was waiting.
    fn advance_public_names(
        &self,
        store: &StateStore,
        indexed: u64,
        view: &View,
    ) -> anyhow::Result<bool> {
        let Some(author) = self.waiting().front().cloned() else {
            return Ok(false);
        };
        let index = index::Index {
            records: store,
            indexed,
            state: view,
        };
        let records = index.public_name_records(&author)?;
        if records.is_empty() {
            self.waiting().pop_front();
            return Ok(true);
        }
        // The position of the entries stays as it is.
        let unchanged = match store.applied()? {
            Some(stored) => stored.to_vec(),
            None => position(view, 0)?,
        };
        store.commit_block(&records, &unchanged)?;
        self.waiting().rotate_left(1);
        Ok(true)
    }

    fn waiting(&self) -> MutexGuard<'_, VecDeque<Bytes>> {
        self.waiting.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Compares the stored position with the log. Returns false while the view has not reached it.
    fn check(&self, store: StateStore, view: &View) -> anyhow::Result<bool> {
        let (header, mut indexed) = (view.checkpoint().header(), 0);
        if let Some(mut position) = store.applied()? {
            ensure!(
                position.ends_with(LAYOUT),
                "an earlier release has written it"
            );
            position.truncate(position.len() - LAYOUT.len());
            indexed = position.try_get_u64()?;
            // A power loss or a repair takes the state back for a while. A restart does so for good, in a new epoch.
            if header.epoch <= position.try_get_u64()? && header.tree_size < indexed {
                return Ok(false);
            }
            let root = log::root(view, &TreeId::LEDGER, indexed.min(header.tree_size))?;
            ensure!(
                position == root.0[..],
                "it belongs to another history of this ledger"
            );
        }
        if let entries @ MAX_UNINDEXED.. = header.tree_size - indexed {
            tracing::info!(
                entries,
                "building the index of entries; until then, clients read the log"
            );
        }
        self.state.send_replace(State::Open(store, indexed));
        Ok(true)
    }

    fn delete(&self) {
        self.state.send_replace(State::Closed);
        // If this fails, so does the next attempt, which says why.
        let _ = cairn_files::volume::remove_folder(&self.folder);
    }
}

/// The stored position of an index of the first `indexed` leaves.
fn position(view: &View, indexed: u64) -> anyhow::Result<Vec<u8>> {
    let root = log::root(view, &TreeId::LEDGER, indexed)?;
    let epoch = view.checkpoint().header().epoch;
    Ok([
        &indexed.to_be_bytes()[..],
        &epoch.to_be_bytes(),
        &root.0,
        LAYOUT,
    ]
    .concat())
}
