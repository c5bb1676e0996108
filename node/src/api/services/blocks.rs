//! Streams of blocks and checkpoints, for clients that replay or follow the chain.
//!
//! A stream reads each block from the newest view, so it never keeps an old one alive, and lets
//! other calls run between blocks.

use std::ops::RangeInclusive;
use std::sync::Arc;
use std::time::Duration;

use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use cairn_ledger::data::records::Bodies;
use cairn_proto::v1;
use cairn_reads::blocks;
use futures::{Stream, StreamExt, stream};
use tokio::runtime::Handle;
use tokio::sync::watch;
use tokio::time::{Instant, timeout_at};
use tonic::Status;

use super::reader::{MemberHistory, Reader};
use crate::api::errors;
use crate::backend::Backend;

/// The largest gap between two heights in which skipped certificates are searched for watchers.
/// Earlier ones are omitted; the newest certificate covers them.
const MAX_GAP: u64 = 1_000;
/// Members renew the newest certificate every 3 s, also on an idle ledger. Clients consider a certificate
/// stale after this time.
const MAX_SILENCE: Duration = Duration::from_secs(20);

/// The blocks at these heights. Each is read when it is asked for, on the thread of this call and not on that of the
/// connection.
pub fn stream(
    history: MemberHistory,
    heights: RangeInclusive<u64>,
    bodies: Bodies,
) -> impl Stream<Item = Result<v1::StreamBlocksResponse, Status>> + Send {
    let pool = Handle::current();
    let blocks = stream::iter(heights).then(move |height| {
        let history = history.clone();
        let parts = pool.spawn(async move {
            let reader = Reader::newest(&history.0)?;
            blocks::parts(&reader, &history, height, bodies).map_err(errors::of_read)
        });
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
