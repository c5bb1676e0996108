//! Chooses the certified view for a read. `cairn_reads` builds the response from that view.

use std::sync::Arc;
use std::time::Duration;

use cairn_consensus::Core;
use cairn_ledger::data::log::LogError;
use cairn_ledger::data::state::{StateError, StateRead};
use cairn_ledger::edition::LINEARIZABLE_READS;
use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_reads::{CertifiedView, History, ReadError};
use cairn_storage::View;
use tokio::sync::OwnedSemaphorePermit;
use tonic::{Request, Response, Status};

use super::disk_reads;
use crate::api::errors;
use crate::api::freshness::check_current;
use crate::api::limits::connections::{Connection, DeferredLongRead};
use crate::api::readiness::other_nodes_hint;
use crate::backend::{Backend, Views};

/// How long a read waits for the log size that it needs. A busy leader makes a checkpoint every 250 ms.
const SIZE_WAIT: Duration = Duration::from_secs(1);
/// How long a read waits for a node that is starting. After a short stop, the node catches up sooner than that.
const START_WAIT: Duration = Duration::from_secs(1);

/// Reads from one certified view.
pub struct Reader {
    /// The state to read.
    pub view: Arc<View>,
    /// The member sets, at least up to the view's epoch.
    epochs: Arc<Epochs>,
    /// The permit of a [`DeferredLongRead`].
    _long_read: Option<OwnedSemaphorePermit>,
}

/// What a request says about the state that it needs.
#[derive(Debug, Clone, Copy)]
pub struct ReadOptions {
    pub min_tree_size: u64,
    /// Whether the read skips the barrier.
    pub local: bool,
}

impl Reader {
    /// The newest certified view.
    pub fn newest(node: &impl Views) -> Result<Reader, Status> {
        let view = node.view().ok_or_else(errors::no_view)?;
        // Read after the view, because the members who certified it are known by then.
        let epochs = node.known_epochs();
        Ok(Reader {
            view,
            epochs,
            _long_read: None,
        })
    }

    /// The newest certified view, for a local read of the current state. Fails while the node is starting, and if the
    /// view is stale: see `freshness`.
    pub async fn current<T>(backend: &Backend, request: &Request<T>) -> Result<Reader, Status> {
        Reader::current_reaching(backend, request, 0).await
    }

    /// The view for a read of a register or a document. It has every write that was certified before this call, unless
    /// the request asks for a local read. A failed barrier never leads to a local read.
    pub async fn linearizable<T>(
        backend: &Backend,
        request: &Request<T>,
        options: ReadOptions,
    ) -> Result<Reader, Status> {
        let reader = Reader::current_reaching(backend, request, options.min_tree_size).await?;
        let is_long = request.extensions().get::<DeferredLongRead>().is_some();
        if options.local && !is_long {
            return Ok(reader);
        }
        let edition = reader.header().rules_version;
        // A view that is held keeps erased bodies on the disk.
        drop(reader);
        match backend {
            _ if options.local => {}
            Backend::Member(core) => core
                .read_barrier()
                .await
                .map_err(errors::read_not_confirmed)?,
            Backend::Replica(_) if LINEARIZABLE_READS.is_in(edition) => {
                return Err(errors::no_registers());
            }
            Backend::Replica(_) => {}
        }
        let mut permit = None;
        if is_long {
            permit = Connection::of(request)?.long_read().await;
        }
        Ok(Reader {
            _long_read: permit,
            ..Reader::newest(backend)?
        })
    }

    /// The newest certified view, which must have at least `min_tree_size` leaves. A client that has just written is
    /// usually only one certificate ahead, so the node waits briefly before it fails.
    pub async fn reaching(backend: &Backend, min_tree_size: u64) -> Result<Reader, Status> {
        let reader = Reader::newest(backend)?;
        if reader.header().tree_size >= min_tree_size {
            return Ok(reader);
        }
        // A view that is held keeps erased bodies on the disk.
        drop(reader);
        let mut certified = backend.certified();
        let reached = certified.wait_for(|newest| {
            newest
                .as_ref()
                .is_some_and(|newest| newest.header().tree_size >= min_tree_size)
        });
        let _ = tokio::time::timeout(SIZE_WAIT, reached).await;
        let reader = Reader::newest(backend)?;
        reader.check_size(min_tree_size)?;
        Ok(reader)
    }

    /// Like [`Reader::current`], for a view that [reaches](Reader::reaching) `min_tree_size`.
    async fn current_reaching<T>(
        backend: &Backend,
        request: &Request<T>,
        min_tree_size: u64,
    ) -> Result<Reader, Status> {
        let mut is_starting = backend.is_starting();
        if *is_starting.borrow() {
            backend.view().ok_or_else(errors::no_view)?;
            let started = is_starting.wait_for(|is_starting| !is_starting);
            if !matches!(tokio::time::timeout(START_WAIT, started).await, Ok(Ok(_))) {
                return Err(errors::starting());
            }
        }
        let reader = Reader::reaching(backend, min_tree_size).await?;
        check_current(backend, reader.view.checkpoint(), request)?;
        Ok(reader)
    }

    /// The member sets, at least up to the view's epoch.
    pub fn epochs(&self) -> &Epochs {
        &self.epochs
    }

    /// Runs a short read, which waits for the disk only on another thread.
    pub async fn answer<T: Send + 'static>(
        self,
        read: impl Fn(&Reader) -> Result<T, ReadError> + Send + 'static,
    ) -> Result<Response<T>, Status> {
        disk_reads::answer(move || read(&self).map_err(errors::of_read)).await
    }
}

impl CertifiedView for Reader {
    fn state(&self) -> &dyn StateRead {
        &*self.view
    }

    fn header(&self) -> &v1::Header {
        self.view.checkpoint().header()
    }

    fn checkpoint(&self) -> v1::Checkpoint {
        self.view.checkpoint().to_proto()
    }

    fn all_epoch_changes(&self) -> &[v1::EpochChange] {
        // From memory: every proof needs them, and a scan of the state costs as much as the rest of the response.
        self.epochs.changes_after(0)
    }

    fn prove_key(&self, key: &Hash) -> Result<v1::MapProof, StateError> {
        self.view.prove(key)
    }

    fn prove_keys(&self, keys: &[Hash]) -> Result<Vec<v1::MapProof>, StateError> {
        self.view.prove_many(keys)
    }

    fn prove_entries(
        &self,
        leaves: &[u64],
        size: u64,
    ) -> Result<Vec<v1::InclusionProof>, LogError> {
        self.view.prove_entries(leaves, size)
    }

    fn prove_consistency(&self, old: u64, new: u64) -> Result<Vec<Hash>, LogError> {
        self.view.prove_consistency(old, new)
    }
}

/// The history that a member's consensus knows.
#[derive(Clone)]
pub struct MemberHistory(pub Core);

impl History for MemberHistory {
    fn entry_status(&self, id: &Hash) -> Result<v1::EntryStatus, StateError> {
        self.0.entry_status(id)
    }

    fn checkpoint_at(&self, height: u64) -> Result<Option<v1::Checkpoint>, StateError> {
        self.0.checkpoint_at(height)
    }

    fn first_checkpoint_of(&self, height: u64) -> Result<Option<v1::Checkpoint>, StateError> {
        self.0.first_checkpoint_of(height)
    }

    fn other_nodes_hint(&self) -> String {
        other_nodes_hint(&self.0)
    }
}

/// The response of a long read, which has a thread that may wait for the disk.
pub fn respond<T>(result: Result<T, ReadError>) -> Result<Response<T>, Status> {
    result.map(Response::new).map_err(errors::of_read)
}
