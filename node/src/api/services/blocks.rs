//! Streams of blocks and checkpoints, for clients that replay or follow the chain.
//!
//! A stream reads each block from the newest view, so it never keeps an old one alive, and lets
//! other calls run between blocks. A block larger than gRPC clients accept is sent in parts, each
//! with complete entries and their outcomes.

use std::mem;
use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use cairn_consensus::Core;
use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::data::records::{self, Bodies};
use cairn_proto::v1;
use futures::{Stream, StreamExt, stream};
use prost::Message as _;
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};
use tonic::Status;

use super::reader::{ByteBudget, MAX_LIST_BYTES, Reader};
use crate::api::errors::{self, not_found, reason};
use crate::api::readiness::other_nodes_hint;
use crate::backend::Backend;

/// The largest gap between two heights in which skipped certificates are searched for watchers.
/// Earlier ones are omitted; the newest certificate covers them.
const MAX_GAP: u64 = 1_000;
/// Members renew the newest certificate every 3 s, also on an idle ledger. Clients consider a certificate
/// stale after this time.
const MAX_SILENCE: Duration = Duration::from_secs(20);

/// A certified block is missing from the view.
pub fn missing(core: &Core, height: u64) -> Status {
    let other_nodes_hint = other_nodes_hint(core);
    let message = format!(
        "block {height} is not covered by the newest certified checkpoint{other_nodes_hint}"
    );
    not_found(reason::BLOCK_NOT_FOUND, message)
}

/// Blocks by height.
pub struct Blocks {
    core: Core,
    bodies: Bodies,
}

impl Blocks {
    /// Reads blocks from the newest view of `core`, with the given access to restricted bodies.
    pub fn new(core: Core, bodies: Bodies) -> Self {
        Self { core, bodies }
    }

    /// The block at `height`, split into one or more messages within the size limit, with its
    /// certificate if it is a certified checkpoint.
    pub fn at(&self, height: u64) -> Result<Vec<v1::StreamBlocksResponse>, Status> {
        let reader = Reader::newest(&self.core)?;
        if height > reader.header().height {
            return Err(missing(&self.core, height));
        }
        let block = records::read_block(&*reader.view, height, self.bodies);
        let block = block.map_err(errors::state)?;
        let checkpoint = self.core.checkpoint_at(height).map_err(errors::state)?;
        Ok(in_parts(
            block.ok_or_else(|| missing(&self.core, height))?,
            checkpoint.as_ref(),
        ))
    }

    /// The blocks from `first` to `last`, each read when it is asked for, on the thread of this call
    /// and not on that of the connection.
    pub fn stream(
        self,
        first: u64,
        last: u64,
    ) -> impl Stream<Item = Result<v1::StreamBlocksResponse, Status>> + Send {
        let (blocks, pool) = (Arc::new(self), Handle::current());
        let blocks = stream::iter(first..=last).then(move |height| {
            let blocks = blocks.clone();
            let parts = pool.spawn(async move { blocks.at(height) });
            async move {
                // The task fails only during shutdown.
                let parts = parts.await.unwrap_or_else(|_| Err(errors::stopping()));
                stream::iter(match parts {
                    Ok(parts) => parts.into_iter().map(Ok).collect(),
                    Err(status) => vec![Err(status)],
                })
            }
        });
        blocks.flatten()
    }
}

/// Splits a block into messages within the clients' size limit. Their entries and outcomes,
/// concatenated, are the block's.
fn in_parts(
    mut block: v1::Block,
    checkpoint: Option<&v1::Checkpoint>,
) -> Vec<v1::StreamBlocksResponse> {
    let proposal = block.proposal.as_mut();
    let entries = proposal.map_or_else(Vec::new, |proposal| mem::take(&mut proposal.entries));
    let mut rest = entries
        .into_iter()
        .zip(mem::take(&mut block.outcomes))
        .peekable();
    let mut parts = Vec::new();
    loop {
        let mut budget = ByteBudget::new(MAX_LIST_BYTES);
        let mut part = block.clone();
        while let Some((entry, outcome)) = rest.next_if(|(entry, outcome)| {
            let bytes = entry.encoded_len() + outcome.encoded_len();
            budget.try_take(bytes)
        }) {
            part.proposal.get_or_insert_default().entries.push(entry);
            part.outcomes.push(outcome);
        }
        let more = rest.peek().is_some();
        parts.push(v1::StreamBlocksResponse {
            block: Some(part),
            checkpoint: checkpoint.cloned(),
            more,
        });
        if !more {
            return parts;
        }
    }
}

/// The position of a client that watches certificates.
struct Watcher {
    backend: Backend,
    certified: watch::Receiver<Option<Arc<CertifiedCheckpoint>>>,
    /// Heights that may still hold certificates.
    heights: RangeInclusive<u64>,
    last_sent: Option<u64>,
    /// The height and the time of the newest certificate.
    newest: (u64, u64),
    /// When the stream ends unless a newer certificate comes. The node's clock may be what is wrong, so it is
    /// not compared with the certificate's time.
    behind_at: Instant,
}

/// Every certified checkpoint from now on, the newest first known one included. It ends only with an
/// error. A replica has only those that it has copied.
pub fn checkpoints(
    backend: Backend,
) -> impl Stream<Item = Result<v1::WatchCheckpointsResponse, Status>> + Send {
    let mut certified = backend.certified();
    certified.mark_changed();
    let watcher = Watcher {
        backend,
        certified,
        heights: RangeInclusive::new(1, 0),
        last_sent: None,
        newest: (0, 0),
        behind_at: Instant::now() + MAX_SILENCE,
    };
    stream::unfold(Some(watcher), |watcher| async move {
        let mut watcher = watcher?;
        let response = watcher.next().await;
        let response = response.map(|checkpoint| v1::WatchCheckpointsResponse {
            checkpoint: Some(checkpoint),
        });
        let watcher = response.is_ok().then_some(watcher);
        Some((response, watcher))
    })
}

impl Watcher {
    async fn next(&mut self) -> Result<v1::Checkpoint, Status> {
        loop {
            for height in self.heights.by_ref() {
                if let Some(checkpoint) =
                    self.backend.checkpoint_at(height).map_err(errors::state)?
                {
                    return Ok(checkpoint);
                }
            }
            let changed = timeout_at(self.behind_at, self.certified.changed()).await;
            let changed = changed.map_err(|_| errors::behind(MAX_SILENCE))?;
            changed.map_err(|_| errors::stopping())?;
            let Some(newest) = self.certified.borrow_and_update().clone() else {
                continue;
            };
            let height = newest.header().height;
            // A node that is cut off still renews its own cosignature, which does not change this time.
            if (height, newest.latest_as_of_ms()) > self.newest {
                self.newest = (height, newest.latest_as_of_ms());
                self.behind_at = Instant::now() + MAX_SILENCE;
            }
            if self.last_sent.is_none_or(|last_sent| last_sent < height) {
                let first = self.last_sent.map_or(height, |last_sent| {
                    (last_sent + 1).max(height.saturating_sub(MAX_GAP))
                });
                self.heights = first..=height;
                self.last_sent = Some(height);
            }
        }
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use cairn_ledger::engine::genesis::MAX_ENTRY_BYTES;

    use super::*;

    /// A block with entries of these sizes.
    fn block(sizes: impl IntoIterator<Item = u32>) -> v1::Block {
        let entries = sizes.into_iter().enumerate().map(|(n, size)| {
            let entry = v1::SignedEntry {
                body: vec![7; size as usize].into(),
                ..Default::default()
            };
            let outcome = v1::Outcome {
                entry_id: vec![1; 32].into(),
                leaf_index: n as u64,
                ..Default::default()
            };
            (entry, outcome)
        });
        let (entries, outcomes) = entries.unzip();
        v1::Block {
            header: vec![2; 400].into(),
            proposal: Some(v1::Proposal {
                timestamp_ms: 3,
                entries,
                ..Default::default()
            }),
            outcomes,
        }
    }

    #[test]
    fn a_block_of_any_size_comes_in_messages_that_clients_take_and_whole() {
        let most = MAX_ENTRY_BYTES - 16;
        let large = [
            block([most; 5]),
            block(std::iter::repeat_n(300, 55_000)),
            block([1, most, 1, 1, most / 2, most / 2, most]),
        ];
        for block in large {
            let parts = in_parts(block.clone(), None);
            assert!(parts.len() > 1);
            let mut whole = v1::Block::default();
            for (n, part) in parts.iter().enumerate() {
                assert!(part.encoded_len() < 4 << 20, "{}", part.encoded_len());
                assert_eq!(part.more, n + 1 < parts.len());
                // Protobuf merges concatenated messages: repeated fields are appended, and the others keep
                // their values.
                let part = part.block.as_ref().unwrap().encode_to_vec();
                whole.merge(&part[..]).unwrap();
            }
            assert_eq!(whole, block);
        }
        for small in [block([]), block([5, 6]), v1::Block::default()] {
            let parts = in_parts(small.clone(), Some(&v1::Checkpoint::default()));
            assert_eq!(parts.len(), 1);
            assert_eq!(parts[0].block, Some(small));
            assert!(parts[0].checkpoint.is_some() && !parts[0].more);
        }
    }
}
