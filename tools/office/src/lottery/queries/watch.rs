//! Follows a running lottery.
//!
//! When a node announces a checkpoint, the lottery's state is read and verified. If nothing is
//! announced for a while, it is read anyway, perhaps from another node.

use std::pin::pin;
use std::time::Duration;

use cairn_client::failure::Failure;
use cairn_client::session::{Patience, Session, is_retryable, ledger_client};
use cairn_client::system;
use cairn_ledger::hash::Hash;
use cairn_ledger::lottery::schedule::Wait;
use cairn_proto::v1;
use tonic::{Status, Streaming};

use crate::lottery::state::Proven;

/// Interval between calls of [`Watcher::tick`].
const TICK: Duration = Duration::from_secs(1);
/// Minimum time between two reads of the state, because a busy ledger has many checkpoints.
const MIN_READ_INTERVAL: Duration = Duration::from_millis(250);
/// Without an announcement for this time, the state is read anyway.
const MAX_READ_INTERVAL: Duration = Duration::from_secs(30);
/// What this does, for error messages.
const WHAT: &str = "following checkpoints";

/// Sees how a lottery changes.
pub trait Watcher: Send {
    /// The newest state, often the same as before.
    fn see(&mut self, lottery: Proven) -> Result<(), Failure>;

    /// A second has passed.
    fn tick(&mut self) {}
}

/// Follows a lottery until it waits for nothing more: it is certified, and all winners had their
/// turn to choose if they choose in an order; or its last attempt was voided.
pub async fn watch(
    session: &Session,
    lottery_id: &Hash,
    watcher: &mut dyn Watcher,
) -> Result<(), Failure> {
    let mut newest = 0;
    let mut backoff = Patience::new(session.timeout());
    loop {
        let answer = session.retry(WHAT, async |channel| {
            let request = v1::WatchCheckpointsRequest {};
            ledger_client(channel).watch_checkpoints(request).await
        });
        let mut stream = ticking(answer, watcher).await?.into_inner();
        let mut heard = false;
        let ended = loop {
            let lottery = ticking(Proven::read(session, lottery_id), watcher).await?;
            let wait = lottery.waits_for(&session.chain, system::now_ms())?;
            let is_over = wait == Wait::Nothing;
            let height = lottery.checkpoint.header().height;
            // Another node may be behind the previous one.
            if height >= newest {
                newest = height;
                watcher.see(lottery)?;
            }
            if is_over {
                return Ok(());
            }
            match ticking(next(&mut stream), watcher).await {
                Ok(()) => heard = true,
                Err(status) if is_retryable(&status) => break status,
                Err(status) => return Err(status.into()),
            }
        };
        if heard {
            backoff = Patience::new(session.timeout());
        }
        session.pass_over(WHAT, &ended, &mut backoff).await?;
    }
}

/// Waits for the next announcement, but not for long, and skips those that follow immediately.
async fn next(stream: &mut Streaming<v1::WatchCheckpointsResponse>) -> Result<(), Status> {
    let ended = || Status::unavailable("the node ended the stream");
    // An idle ledger has no new checkpoints, but the state is still read.
    let Ok(announced) = tokio::time::timeout(MAX_READ_INTERVAL, stream.message()).await else {
        return Ok(());
    };
    announced?.ok_or_else(ended)?;
    tokio::time::sleep(MIN_READ_INTERVAL).await;
    // One read covers all checkpoints that were announced in the meantime.
    while let Ok(more) = tokio::time::timeout(Duration::ZERO, stream.message()).await {
        more?.ok_or_else(ended)?;
    }
    Ok(())
}

/// Completes `work`, and tells the watcher each second that passes.
async fn ticking<T>(work: impl Future<Output = T>, watcher: &mut dyn Watcher) -> T {
    let mut work = pin!(work);
    let mut seconds = tokio::time::interval(TICK);
    loop {
        tokio::select! {
            done = &mut work => return done,
            _ = seconds.tick() => watcher.tick(),
        }
    }
}
