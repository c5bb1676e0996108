//! The heights that the other members report having signed, and when each member last answered.
//!
//! They show whether this node lacks blocks (`core::lag`). A member may claim any height, so one counts only
//! if more members claim it than may lie.

use std::collections::BTreeMap;
use std::sync::Mutex;
use std::time::Duration;

use tokio::sync::Notify;
use tokio::time::Instant;

use crate::locked;

/// The newest heights of the other members.
#[derive(Debug, Default)]
pub(crate) struct Heights {
    heard: Mutex<BTreeMap<u64, (u64, Instant)>>,
    /// Notified when a member reports its height.
    changed: Notify,
}

impl Heights {
    /// Notes that `member` says that it signed the block at `height`.
    pub(crate) fn heard(&self, member: u64, height: u64) {
        let now = Instant::now();
        let heard = &mut *locked(&self.heard);
        let known = heard.entry(member).or_insert((height, now));
        *known = (known.0.max(height), now);
        self.changed.notify_one();
    }

    /// Returns once a member has reported its height since the last call.
    pub(crate) async fn changed(&self) {
        self.changed.notified().await;
    }

    /// The height that enough of `others` have reached, so that one of them is honest. Members that
    /// were not heard for the time `silence` do not count.
    pub(crate) fn newest(&self, others: &[u64], now: Instant, silence: Duration) -> Option<u64> {
        let heard = locked(&self.heard);
        let recent = others.iter().filter_map(|id| {
            let (height, at) = heard.get(id)?;
            (now.duration_since(*at) < silence).then_some(*height)
        });
        let mut heights: Vec<u64> = recent.collect();
        heights.sort_unstable_by(|a, b| b.cmp(a));
        // Of 4 members, this one included, one may lie; of 3 none.
        heights.get(others.len() / 3).copied()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_of_four_members_cannot_make_another_one_late() {
        const SILENCE: Duration = Duration::from_secs(5);
        let heights = Heights::default();
        let newest = |now| heights.newest(&[2, 3, 4], now, SILENCE);
        heights.heard(2, u64::MAX);
        let now = Instant::now();
        assert_eq!(newest(now), None);
        heights.heard(3, 7);
        heights.heard(3, 6);
        assert_eq!(newest(now), Some(7));
        // They were heard long ago.
        assert_eq!(newest(now + 2 * SILENCE), None);
    }
}
