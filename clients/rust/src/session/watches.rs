//! What the watches of a session share, so that many watches do not delay the session's other calls.
//!
//! The watches take turns to fetch, and one request for the newest checkpoint serves all of them.

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::Duration;

use cairn_ledger::data::checkpoint::CertifiedCheckpoint;
use tokio::sync::Semaphore;
use tokio::time::{Instant, timeout};

use crate::failure::Failure;
use crate::session::Session;

/// The least time between two rounds of a watch. Members certify no more often under load.
pub(crate) const POLL_INTERVAL: Duration = Duration::from_millis(250);
/// The watches that fetch at once. More would take the processor and the node's time from the other calls.
const CONCURRENT_FETCHES: usize = 2;
/// A watch fetches out of turn after this time, so that a few stalled watches cannot stop all others.
const TURN_TIMEOUT: Duration = Duration::from_secs(10);

#[derive(Debug)]
pub(super) struct Watches {
    turns: Semaphore,
    /// The checkpoint that a watch has fetched last, and when that watch requested it.
    polled: Mutex<Option<(Instant, CertifiedCheckpoint)>>,
}

impl Default for Watches {
    fn default() -> Watches {
        Watches {
            turns: Semaphore::new(CONCURRENT_FETCHES),
            polled: Mutex::default(),
        }
    }
}

impl Session {
    /// Runs a watch's `fetch` when it is that watch's turn.
    pub(crate) async fn in_turn<T>(&self, fetch: impl Future<Output = T>) -> T {
        let _turn = timeout(TURN_TIMEOUT, self.watches.turns.acquire()).await;
        fetch.await
    }

    /// The newest checkpoint, from a recent request that any watch of this session sent after `since`.
    pub(crate) async fn polled_checkpoint(
        &self,
        since: Instant,
    ) -> Result<CertifiedCheckpoint, Failure> {
        self.min_tree_size().await?;
        let polled = self.polled().clone();
        if let Some((requested_at, checkpoint)) = polled
            && requested_at > since
            && requested_at.elapsed() < POLL_INTERVAL
            && checkpoint.header().tree_size >= self.known_tree_size()
            && self.check_age(&checkpoint).is_ok()
        {
            return Ok(checkpoint);
        }
        let requested_at = Instant::now();
        let checkpoint = self.checkpoint_without_going_back().await?;
        *self.polled() = Some((requested_at, checkpoint.clone()));
        Ok(checkpoint)
    }

    fn polled(&self) -> MutexGuard<'_, Option<(Instant, CertifiedCheckpoint)>> {
        self.watches
            .polled
            .lock()
            .unwrap_or_else(PoisonError::into_inner)
    }
}
