//! Notices that this node lacks blocks that other members have, so that clients are sent elsewhere.
//!
//! Members send their newest cosignature at least once a second, and its height (`peers::heights`) is
//! compared with this node's newest block. A node that keeps up is always a few milliseconds behind,
//! so only blocks count that others had some seconds ago. If no member is heard, nothing newer is
//! known, and the node goes on answering reads.

use std::sync::Arc;
use std::time::Duration;

use tokio::sync::watch;
use tokio::time::Instant;

use crate::cosign::{Certifier, others};
use crate::peers::links::Links;

/// The interval at which heights are compared.
const CHECK_INTERVAL: Duration = Duration::from_millis(500);
/// A node that keeps up applies a block within this time after others have signed it. A member that
/// was not heard for this time does not count.
const GRACE_PERIOD: Duration = Duration::from_secs(5);

/// Whether this node lacks blocks that other members have.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Default)]
pub enum Lag {
    /// The node has just started and has not heard the others yet.
    #[default]
    Unknown,
    /// It has the blocks that the others had some seconds ago, or no other member is heard.
    None,
    /// It lacks this many blocks.
    Blocks(u64),
}

/// Compares heights, as time goes on.
#[derive(Debug)]
struct LagDetector {
    began: Instant,
    /// Whether the others were heard at the last comparison.
    heard: bool,
    goal: Option<TargetHeight>,
}

/// A height that this node has not reached.
#[derive(Debug)]
struct TargetHeight {
    height: u64,
    set: Instant,
    /// From when on it counts.
    due: Instant,
}

impl LagDetector {
    fn new(now: Instant) -> LagDetector {
        LagDetector {
            began: now,
            heard: false,
            goal: None,
        }
    }

    /// Compares this node's `tip` with the `newest` height of the others, if they are heard.
    fn lag(&mut self, now: Instant, tip: u64, newest: Option<u64>) -> Lag {
        let Some(newest) = newest else {
            self.heard = false;
            self.goal = None;
            return match now.duration_since(self.began) < GRACE_PERIOD {
                true => Lag::Unknown,
                false => Lag::None,
            };
        };
        // Right after a start or a disconnection, the node may lack any number of blocks.
        let mut late = !std::mem::replace(&mut self.heard, true);
        if let Some(reached) = self.goal.take_if(|goal| goal.height <= tip) {
            // If the node was slow to reach this height, it is assumed to lag behind the current one, too.
            late = now.duration_since(reached.set) >= GRACE_PERIOD;
        }
        if self.goal.is_none() && newest > tip {
            let due = if late { now } else { now + GRACE_PERIOD };
            self.goal = Some(TargetHeight {
                height: newest,
                set: now,
                due,
            });
        }
        match &self.goal {
            Some(goal) if goal.due <= now => Lag::Blocks(newest.saturating_sub(tip).max(1)),
            _ => Lag::None,
        }
    }
}

/// Compares this node's newest block with those of the others until the runtime ends.
pub(crate) async fn follow(
    me: u64,
    certifier: Arc<Certifier>,
    links: Arc<Links>,
    lag: watch::Sender<Lag>,
) {
    let mut comparison = LagDetector::new(Instant::now());
    loop {
        let others: Vec<u64> = others(&certifier.epochs.get(), me).collect();
        let now = Instant::now();
        let found = match others.is_empty() {
            true => Lag::None,
            false => {
                let newest = links.heights.newest(&others, now, GRACE_PERIOD);
                comparison.lag(now, certifier.progress().tip, newest)
            }
        };
        lag.send_if_modified(|known| {
            let changed = *known != found;
            *known = found;
            changed
        });
        // A new height counts at once, so that a node is ready as soon as it knows that it lacks nothing.
        let _ = tokio::time::timeout(CHECK_INTERVAL, links.heights.changed()).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_secs(1);

    #[test]
    fn steady_writes_are_no_lag_and_missing_blocks_are() {
        let start = Instant::now();
        let mut comparison = LagDetector::new(start);
        assert_eq!(comparison.lag(start, 10, None), Lag::Unknown);
        // It was down, so the first comparison counts at once.
        let now = start + SECOND;
        assert_eq!(comparison.lag(now, 10, Some(4_010)), Lag::Blocks(4_000));
        assert_eq!(comparison.lag(now, 4_009, Some(4_020)), Lag::Blocks(11));
        assert_eq!(comparison.lag(now, 4_010, Some(4_020)), Lag::None);
        // The others are always 10 blocks ahead, and it reaches each height within a second.
        for second in 0..60 {
            let (now, tip) = (now + second * SECOND, 4_020 + 10 * u64::from(second));
            assert_eq!(comparison.lag(now, tip, Some(tip + 10)), Lag::None);
        }
        // It applies nothing any more.
        let (now, tip) = (now + 60 * SECOND, 4_620);
        assert_eq!(comparison.lag(now, tip, Some(tip + 10)), Lag::None);
        let late = comparison.lag(now + GRACE_PERIOD, tip, Some(tip + 60));
        assert_eq!(late, Lag::Blocks(60));
    }

    #[test]
    fn a_node_that_stays_behind_is_late_all_the_time() {
        let start = Instant::now();
        let mut comparison = LagDetector::new(start);
        assert_eq!(comparison.lag(start, 0, Some(0)), Lag::None);
        // It applies each block seven seconds after the others.
        for second in 1..60_u32 {
            let (tip, newest) = (second.saturating_sub(7), second);
            let now = start + second * SECOND;
            let lag = comparison.lag(now, tip.into(), Some(newest.into()));
            assert_eq!(lag == Lag::None, second < 6, "{second}: {lag:?}");
        }
    }

    #[test]
    fn without_other_members_nothing_newer_is_known() {
        let start = Instant::now();
        let mut comparison = LagDetector::new(start);
        assert_eq!(comparison.lag(start + SECOND, 7, None), Lag::Unknown);
        assert_eq!(comparison.lag(start + GRACE_PERIOD, 7, None), Lag::None);
        // It was cut off and is back.
        let back = start + 60 * SECOND;
        assert_eq!(comparison.lag(back, 7, Some(900)), Lag::Blocks(893));
    }
}
