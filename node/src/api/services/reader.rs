//! Helpers for reads: the certified view of an answer, page tokens and request fields.
//!
//! All data in one answer come from one view, with size and roots from its certificate. Page tokens
//! contain the tree size of the first page, so a listing is not changed by new entries.

use std::sync::Arc;
use std::time::Duration;

use bytes::Bytes;
use cairn_ledger::data::map;
use cairn_ledger::edition::LINEARIZABLE_READS;
use cairn_ledger::encoding::canonical;
use cairn_ledger::governance::epochs::Epochs;
use cairn_ledger::hash::Hash;
use cairn_proto::v1;
use cairn_storage::View;
use prost::Message as _;
use tokio::sync::OwnedSemaphorePermit;
use tonic::{Code, Request, Status};

use crate::api::errors::{self, Failure, invalid, reason};
use crate::api::freshness::check_current;
use crate::api::limits::connections::{Connection, DeferredLongRead};
use crate::backend::{Backend, Views};

/// The space for lists in an answer. gRPC clients accept 4 MiB by default.
pub const MAX_LIST_BYTES: usize = 3 << 20;
/// The space for membership changes beside a proof, enough for about two hundred.
pub const MAX_CHANGES_BYTES: usize = 512 << 10;
/// How long a read waits for the log size that it needs. A busy leader makes a checkpoint every 250 ms.
const SIZE_WAIT: Duration = Duration::from_secs(1);
/// How long a read waits for a node that is starting. After a short stop, the node catches up sooner than that.
const START_WAIT: Duration = Duration::from_secs(1);
/// Tag and length of an item, or of an entry and its outcome.
const ITEM_HEAD: usize = 8;

/// The remaining space for a list in an answer.
pub struct ByteBudget {
    left: usize,
    empty: bool,
}

impl ByteBudget {
    /// A budget of `bytes`.
    pub fn new(bytes: usize) -> ByteBudget {
        ByteBudget {
            left: bytes,
            empty: true,
        }
    }

    /// Whether an item of this size fits; if so, it is counted. The first item always fits, so that
    /// a listing can continue.
    pub fn try_take(&mut self, bytes: usize) -> bool {
        let bytes = bytes + ITEM_HEAD;
        let fits = self.empty || bytes <= self.left;
        if fits {
            self.left = self.left.saturating_sub(bytes);
            self.empty = false;
        }
        fits
    }
}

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

    /// Returns an error if the client knows a larger tree than this view.
    pub fn check_size(&self, size: u64) -> Result<(), Status> {
        let have = self.header().tree_size;
        if size <= have {
            return Ok(());
        }
        let message = format!("size {size} is beyond this node's certified view of {have}");
        let failure = Failure::new(Code::Unavailable, reason::SIZE_NOT_REACHED, message);
        Err(failure
            .with("tree_size", have.to_string())
            .retry_in(Duration::from_secs(1))
            .into())
    }

    /// The member sets, at least up to the view's epoch.
    pub fn epochs(&self) -> &Epochs {
        &self.epochs
    }

    /// The certified header.
    pub fn header(&self) -> &v1::Header {
        self.view.checkpoint().header()
    }

    pub fn checkpoint(&self) -> v1::Checkpoint {
        self.view.checkpoint().to_proto()
    }

    /// The membership changes up to the certificate's epoch.
    pub fn epoch_changes(&self) -> Result<Vec<v1::EpochChange>, Status> {
        self.epoch_changes_up_to(self.header().epoch)
    }

    /// The first membership changes up to `epoch`, as many as fit beside a proof. Clients can
    /// request the others.
    pub fn epoch_changes_up_to(&self, epoch: u64) -> Result<Vec<v1::EpochChange>, Status> {
        // From memory: every proof asks, and a scan of the state costs as much as the rest of the answer.
        let changes = usize::try_from(epoch)
            .ok()
            .and_then(|epoch| self.epochs.changes_after(0).get(..epoch))
            .ok_or_else(|| errors::unreadable(&format!("the members of epoch {epoch}")))?;
        let mut budget = ByteBudget::new(MAX_CHANGES_BYTES);
        let fit = changes
            .iter()
            .take_while(|change| budget.try_take(change.encoded_len()));
        Ok(fit.cloned().collect())
    }

    /// A key of the map with its proof.
    pub fn map_proof(&self, namespace: &str, key: &[u8]) -> Result<v1::MapProof, Status> {
        let proof = self.view.prove(&map::map_key(namespace, key));
        proof.map_err(|e| errors::unreadable(&e))
    }

    /// The proofs of these hashed keys.
    pub fn map_proofs(&self, keys: &[Hash]) -> Result<Vec<v1::MapProof>, Status> {
        self.view.prove_many(keys).map_err(errors::state)
    }

    /// A value with everything needed to verify it offline.
    pub fn map_receipt(&self, namespace: &str, key: Bytes) -> Result<v1::MapReceipt, Status> {
        Ok(v1::MapReceipt {
            namespace: namespace.to_owned(),
            proof: Some(self.map_proof(namespace, &key)?),
            key,
            checkpoint: Some(self.checkpoint()),
            epoch_changes: self.epoch_changes()?,
        })
    }
}

/// Decodes the value in a proof. `None` if the proof shows its absence.
pub fn proven<M>(proof: Option<&v1::MapProof>) -> Result<Option<M>, Status>
where
    M: prost::Message + Default + cairn_proto::schema::Described,
{
    match proof {
        Some(proof) if !proof.value.is_empty() => canonical::decode(&proof.value)
            .map(Some)
            .map_err(|e| errors::unreadable(&e)),
        _ => Ok(None),
    }
}

/// A field of 32 bytes.
pub fn hash(field: &str, bytes: &[u8]) -> Result<Hash, Status> {
    Hash::from_slice(bytes).ok_or_else(|| {
        let hint = match bytes.len() {
            // 64 hex digits are also valid Base64, of 48 bytes.
            48 => "; in the JSON of gRPC clients such as grpcurl, write it in Base64, not in hex digits",
            _ => "",
        };
        invalid(field, format!("must be 32 bytes, has {}{hint}", bytes.len()))
    })
}

/// The page size: `requested`, or `default` for 0. A size above `max` is an error.
pub fn page_size(requested: u32, default: u32, max: u32) -> Result<usize, Status> {
    let size = match requested {
        0 => default,
        requested if requested <= max => requested,
        _ => return Err(invalid("page_size", format!("must be at most {max}"))),
    };
    usize::try_from(size).map_err(|_| invalid("page_size", "is too large for this machine"))
}

/// The cursor of a listing: its next position, and the tree size at its first page.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Page {
    /// The listing ends here.
    pub tree_size: u64,
    /// The next position.
    pub next: u64,
}

impl Page {
    /// Parses a page token. An empty one starts a new listing.
    pub fn from_token(token: &str, tree_size: u64) -> Result<Page, Status> {
        if token.is_empty() {
            return Ok(Page { tree_size, next: 0 });
        }
        let bad = |message| -> Status {
            Failure::new(Code::InvalidArgument, reason::PAGE_TOKEN_INVALID, message).into()
        };
        let foreign = || bad("page_token was not issued by this method");
        let bytes = hex::decode(token).map_err(|_| foreign())?;
        let (size, next) = bytes.split_first_chunk::<8>().ok_or_else(foreign)?;
        let next: [u8; 8] = next.try_into().map_err(|_| foreign())?;
        let page = Page {
            tree_size: u64::from_be_bytes(*size),
            next: u64::from_be_bytes(next),
        };
        if page.tree_size > tree_size {
            // Either the token is from a node that is ahead of this one, or it is invalid.
            let message = "page_token refers to a tree larger than this node's certified view";
            return Err(
                Failure::new(Code::Unavailable, reason::SIZE_NOT_REACHED, message)
                    .retry_in(Duration::from_secs(1))
                    .into(),
            );
        }
        Ok(page)
    }

    /// The token of the next page, if there is one.
    pub fn token_if(&self, more: bool, next: u64) -> String {
        if more {
            Page::token(self.tree_size, next)
        } else {
            String::new()
        }
    }

    /// The token of the page that begins at `next`.
    pub fn token(tree_size: u64, next: u64) -> String {
        hex::encode([tree_size.to_be_bytes(), next.to_be_bytes()].concat())
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn page_tokens_come_back_as_given_and_nothing_else_does() {
        let page = Page::from_token("", 9).unwrap();
        assert_eq!((page.tree_size, page.next), (9, 0));
        let token = Page::token(9, 4);
        let page = Page::from_token(&token, 30).unwrap();
        assert_eq!((page.tree_size, page.next), (9, 4));
        for bad in ["x", "00", &token[2..], &format!("{token}00")] {
            assert!(Page::from_token(bad, 30).is_err(), "{bad}");
        }
        let ahead = Page::from_token(&token, 8).unwrap_err();
        assert_eq!(ahead.code(), Code::Unavailable);
    }

    #[test]
    fn page_sizes_are_bounded() {
        assert_eq!(page_size(0, 100, 1000).unwrap(), 100);
        assert_eq!(page_size(1000, 100, 1000).unwrap(), 1000);
        assert!(page_size(1001, 100, 1000).is_err());
    }
}
