//! Follows a running lottery.
//!
//! When a node announces a checkpoint, the lottery's state is read and verified. If nothing is
//! announced for a while, it is read anyway, perhaps from another node.

use std::pin::pin;
use std::time::Duration;

use cairn_audit::lottery::state::Proven;
use cairn_client::failure::Failure;
use cairn_client::session::Session;
use cairn_client::streams::{Checkpoints, Event};
use cairn_client::system;
use cairn_ledger::apps::lottery::schedule::Wait;
use cairn_ledger::hash::Hash;

/// Interval between calls of [`Watcher::tick`].
const TICK: Duration = Duration::from_secs(1);
/// Minimum time between two reads of the state, because a busy ledger has many checkpoints.
const MIN_READ_INTERVAL: Duration = Duration::from_millis(250);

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
    // A screen in a hall shows how old its state is, and goes on when the ledger does.
    let mut checkpoints = Checkpoints::patient(session);
    loop {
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
        if let Event::New(_) = ticking(checkpoints.next(), watcher).await? {
            ticking(tokio::time::sleep(MIN_READ_INTERVAL), watcher).await;
            // One read covers all checkpoints that were announced in the meantime.
            checkpoints.skip_arrived();
        }
    }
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
