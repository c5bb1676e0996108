//! Decides when a node that has started may serve the current state.
//!
//! After a short stop, the node's certificate looks recent, although the others may have certified later blocks. So the
//! node first waits until its view has the height that the others report. It gives up if it gets no nearer to that
//! height, so that reads keep working during an outage.

use std::time::Duration;

use tokio::time::{Instant, sleep};

use super::shared::Shared;
use crate::cosign::others;

/// The interval at which the progress is checked.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// The time without progress after which the node gives up. It covers connecting, the rollback check and an election.
const STALLED_AFTER: Duration = Duration::from_secs(5);

/// What a starting node knows at one moment.
#[derive(Debug, Clone, Copy)]
struct Heights {
    /// The height that the other members have signed, once enough of them were heard.
    others: Option<u64>,
    applied: u64,
    view: Option<u64>,
}

/// Ends [`Shared::is_starting`].
pub(super) fn watch(shared: &Shared) -> impl Future<Output = ()> + use<> {
    let me = shared.me;
    let cosigner = shared.cosigner.clone();
    let links = shared.links.clone();
    let ledger = shared.ledger.clone();
    let heights = move || {
        let peers: Vec<u64> = others(&cosigner.epochs.get(), me).collect();
        let heard = links.heights.newest(&peers, Instant::now(), STALLED_AFTER);
        Heights {
            others: heard.or(peers.is_empty().then(|| cosigner.signer.signed_height())),
            applied: cosigner.certifier.progress().tip,
            view: ledger.view().map(|view| view.height()),
        }
    };
    let is_starting = shared.is_starting.clone();
    async move {
        wait(heights).await;
        is_starting.send_replace(false);
    }
}

/// Returns when the view has the first height that the others reported, or when the node has stalled below it.
async fn wait(heights: impl Fn() -> Heights) {
    let mut target = None;
    let mut applied = heights().applied;
    let mut deadline = Instant::now() + STALLED_AFTER;
    while Instant::now() < deadline {
        let now = heights();
        target = target.or(now.others);
        if let Some(target) = target {
            if now.view >= Some(target) {
                return;
            }
            // Blocks beyond the target are no progress: a majority can commit them without ever certifying.
            if now.applied.min(target) > applied {
                applied = now.applied;
                deadline = Instant::now() + STALLED_AFTER;
            }
        }
        sleep(POLL_INTERVAL).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The seconds of a paused clock for which a node waits, given its heights in each second.
    async fn seconds_waited(heights: impl Fn(u64) -> (Option<u64>, u64, u64)) -> u64 {
        let began = Instant::now();
        wait(|| {
            let (others, applied, view) = heights(began.elapsed().as_secs());
            Heights {
                others,
                applied,
                view: Some(view),
            }
        })
        .await;
        began.elapsed().as_secs()
    }

    #[tokio::test(start_paused = true)]
    async fn a_node_waits_for_the_blocks_that_it_missed_for_as_long_as_it_gets_them() {
        assert_eq!(seconds_waited(|_| (Some(7), 7, 7)).await, 0);
        let heard_late = |second| ((second >= 2).then_some(7), 7, 7);
        assert_eq!(seconds_waited(heard_late).await, 2);
        let always_behind = |second| (Some(60 + second), second, second);
        assert_eq!(seconds_waited(always_behind).await, 60);
    }

    #[tokio::test(start_paused = true)]
    async fn a_node_that_cannot_catch_up_stops_waiting() {
        assert_eq!(seconds_waited(|_| (None, 7, 7)).await, 5, "alone");
        assert_eq!(seconds_waited(|_| (Some(9), 7, 7)).await, 5, "no leader");
        let never_certified = |second| (Some(9), 7 + second, 7);
        assert_eq!(seconds_waited(never_certified).await, 7);
    }
}
