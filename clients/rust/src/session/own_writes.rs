//! Read your own writes: a read of the current state covers every write that the session had finished before.
//!
//! A read begins with [`Session::min_tree_size`], sends that size if its request has the field, and checks the size of
//! the response's certificate, because an old or dishonest node ignores the field.
//!
//! The leaf of a write that is only committed is one node's claim, and could be any number. So it is never used as a
//! size. The next read gets the entry's receipt instead.

use std::collections::BTreeMap;
use std::sync::{MutexGuard, PoisonError};

use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::encoding::canonical;
use cairn_ledger::hash::Hash;
use cairn_proto::v1::{self, EntryState};
use futures::FutureExt as _;
use futures::future::BoxFuture;
use tonic::{Code, Status};
use tonic_types::{ErrorDetails, StatusExt as _};

use crate::age::is_old;
use crate::cause::Cause;
use crate::cause_key::{NOT_CERTIFIED, WRONG_ANSWER};
use crate::failure::{Failure, FailureKind};
use crate::ids::EntryKey;
use crate::nodes::selector::Dated;
use crate::nodes::{Backoff, CallError, Link};
use crate::session::Session;
use crate::session::linearizable::READ_NOT_CONFIRMED;
use crate::system;

/// The reason with which a node says that its log is shorter than a request needs.
const SIZE_NOT_REACHED: &str = "SIZE_NOT_REACHED";

/// What a session has written.
#[derive(Debug, Default)]
pub(super) struct OwnWrites {
    /// A log of this size is proven to cover the certified writes, and the results of linearizable reads.
    tree_size: u64,
    /// By node: the committed write with the highest claimed leaf, and the latest one. A log with both has the others.
    committed: BTreeMap<usize, Vec<Committed>>,
}

#[derive(Debug, Clone, Copy)]
struct Committed {
    id: Hash,
    claimed_leaf: u64,
    at_ms: u64,
}

impl OwnWrites {
    fn remove(&mut self, id: &Hash) {
        for writes in self.committed.values_mut() {
            writes.retain(|write| write.id != *id);
        }
    }
}

/// The size of the log that the certificate of a read has to reach.
#[derive(Debug, Clone, Copy)]
pub struct MinTreeSize(pub(crate) u64);

impl MinTreeSize {
    /// Fails like a node that is behind if this checkpoint of a response states a smaller log. Call it inside
    /// [`Session::retry`], which then retries, also at other nodes. The caller verifies the checkpoint afterwards.
    pub fn check(self, checkpoint: Option<&v1::Checkpoint>) -> Result<(), Status> {
        let header =
            checkpoint.map(|checkpoint| canonical::decode::<v1::Header>(&checkpoint.header));
        match header {
            Some(Ok(header)) => self.check_size(header.tree_size),
            _ => Ok(()),
        }
    }

    pub(crate) fn check_size(self, size: u64) -> Result<(), Status> {
        if size >= self.0 {
            return Ok(());
        }
        let message = format!(
            "the node's certificate covers {size} entries, and this read needs {}",
            self.0
        );
        let details = ErrorDetails::with_error_info(SIZE_NOT_REACHED, "cairn", []);
        Err(Status::with_error_details(
            Code::Unavailable,
            message,
            details,
        ))
    }
}

impl Session {
    /// The size of a log that covers the session's writes so far. Waits until the committed ones are certified.
    pub async fn min_tree_size(&self) -> Result<MinTreeSize, Failure> {
        if self.period_end_ms == Some(0) {
            return Ok(MinTreeSize(0));
        }
        let committed = Vec::from_iter(self.own_writes().committed.values().flatten().copied());
        for write in committed {
            self.prove_committed(write).await?;
        }
        Ok(MinTreeSize(self.own_writes().tree_size))
    }

    /// Makes all later reads of this session cover the entry at this leaf, which another process has written. Waits
    /// until a node has the certificate. If none has it by the timeout, the call fails, and the session is unchanged.
    pub async fn cover(&self, leaf_index: u64) -> Result<(), Failure> {
        let covers = |checkpoint: &CertifiedCheckpoint| checkpoint.header().tree_size > leaf_index;
        let mut backoff = Backoff::new(self.timeout());
        while !covers(
            &self
                .first_where(|| self.checkpoint().boxed(), covers)
                .await?,
        ) {
            if !backoff.pause().await {
                let message = format!("no node has a certificate that covers leaf {leaf_index}");
                return Err(Failure::unknown(message).with_key(SIZE_NOT_REACHED));
            }
        }
        self.cover_from_now_on(leaf_index + 1);
        Ok(())
    }

    /// Reads the current state under a recent certificate that reaches `min`. `ask` gets the `min_tree_size` for its
    /// request, and verifies the response.
    pub(crate) async fn read_current<T, F>(
        &self,
        what: &str,
        min: MinTreeSize,
        ask: impl Fn(Link, u64) -> F,
        certificate: fn(&T) -> &CertifiedCheckpoint,
    ) -> Result<T, Failure>
    where
        F: Future<Output = Result<T, CallError>>,
    {
        let ask = &ask;
        let dated = move |link| async move {
            // A disaster recovery may have shortened the log since the read began.
            let min = MinTreeSize(min.0.min(self.known_tree_size()));
            let response = ask(link, min.0).await.and_then(|value| {
                self.record_checkpoint(certificate(&value));
                min.check_size(certificate(&value).header().tree_size)?;
                Ok(value)
            });
            if matches!(&response, Err(CallError::Status(status)) if is_behind(status)) {
                self.leave_behind(link).await;
            }
            response.map(|value| Dated {
                as_of_ms: certificate(&value).latest_as_of_ms(),
                value,
            })
        };
        let response = self.selector.ask_newest(what, dated).await;
        response.map_err(|failure| match failure.cause_key() {
            READ_NOT_CONFIRMED => failure.because(Cause::NotLinearizable),
            _ => failure,
        })
    }

    /// Prepares the retry of a read for which the node at `link` is behind.
    async fn leave_behind(&self, link: Link) {
        // Only its certificate would show a disaster recovery.
        let _ = self.checkpoint_of(link).await;
        // Behind a load balancer, the second connection may lead to another node.
        let nodes = &self.selector.nodes;
        if let [second] = nodes.alternatives(link)[..] {
            nodes.use_link(second);
        }
    }

    /// Notes the outcome of an entry that the session has submitted at `link`.
    pub(crate) fn record_write(&self, link: Link, status: &v1::EntryStatus) {
        let id = Hash::from_slice(&status.entry_id).unwrap_or_default();
        let mut own = self.own_writes();
        own.remove(&id);
        match status.state() {
            EntryState::Certified => own.tree_size = own.tree_size.max(status.leaf_index + 1),
            EntryState::Committed => {
                let writes = own
                    .committed
                    .entry(self.selector.nodes.number(link))
                    .or_default();
                let highest = writes
                    .iter()
                    .copied()
                    .max_by_key(|write| write.claimed_leaf);
                *writes =
                    Vec::from_iter(highest.filter(|write| write.claimed_leaf > status.leaf_index));
                writes.push(Committed {
                    id,
                    claimed_leaf: status.leaf_index,
                    at_ms: system::now_ms().max(self.known_time_ms()),
                });
            }
            _ => {}
        }
    }

    /// Makes all later reads cover a verified log of this size.
    pub(super) fn cover_from_now_on(&self, tree_size: u64) {
        let mut own = self.own_writes();
        own.tree_size = own.tree_size.max(tree_size);
    }

    /// A disaster recovery may have dropped the certified writes.
    pub(super) fn forget_certified_writes(&self) {
        self.own_writes().tree_size = 0;
    }

    /// Boxed, because it reads a checkpoint, whose read begins with [`Session::min_tree_size`].
    fn prove_committed(&self, write: Committed) -> BoxFuture<'_, Result<(), Failure>> {
        async move {
            let id = write.id;
            let session = self.at_any_age();
            let mut backoff = Backoff::new(self.timeout());
            loop {
                let failure = match session.receipt(EntryKey::Id(id)).await {
                    Ok((_, entry)) => {
                        let mut own = self.own_writes();
                        own.tree_size = own.tree_size.max(entry.leaf_index + 1);
                        own.remove(&id);
                        return Ok(());
                    }
                    Err(failure) => failure,
                };
                // The members would have certified the entry by now. Only this read fails, and later ones go on.
                if is_old(write.at_ms, session.checkpoint().await?.latest_as_of_ms()) {
                    self.own_writes().remove(&id);
                    let message = format!("a node reported entry {id} as committed, but no node proves it");
                    return Err(Failure::unknown(message).with_key(WRONG_ANSWER).undecided([id]));
                }
                if failure.kind() != FailureKind::NotFound {
                    return Err(failure);
                }
                if !backoff.pause().await {
                    let message = format!("this read has to cover entry {id}, which was not certified before the timeout");
                    return Err(Failure::unknown(message).with_key(NOT_CERTIFIED).undecided([id]));
                }
            }
        }
        .boxed()
    }

    fn own_writes(&self) -> MutexGuard<'_, OwnWrites> {
        self.own_writes
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }
}

fn is_behind(status: &Status) -> bool {
    let info = status.get_details_error_info();
    info.is_some_and(|info| info.reason == SIZE_NOT_REACHED)
}
