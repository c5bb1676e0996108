//! Limits the events of a condition that begins and ends again and again.
//!
//! A node that alternates between true and false answers could otherwise fill the copy with events, and keep the
//! outputs busy with them.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

/// So often, a condition ends as soon as its cause has gone.
const FREE_REPEATS: u32 = 3;
/// After that, its cause has to stay away for this time.
const QUIET: Duration = Duration::from_secs(3_600);

/// By a condition's name: how often it has begun without a quiet time, and when its cause was last seen.
#[derive(Default)]
pub(crate) struct Flapping(BTreeMap<String, (u32, Instant)>);

impl Flapping {
    /// Notes that the cause of a condition is there, with which the condition `begins`, or goes on.
    pub(crate) fn seen(&mut self, name: &str, begins: bool, now: Instant) {
        let before = self.recent_repeats(name, now);
        self.0
            .insert(name.to_owned(), (before + u32::from(begins), now));
    }

    pub(crate) fn may_end(&self, name: &str, now: Instant) -> bool {
        self.recent_repeats(name, now) <= FREE_REPEATS
    }

    fn recent_repeats(&self, name: &str, now: Instant) -> u32 {
        let recent = self.0.get(name).filter(|(_, at)| now - *at < QUIET);
        recent.map_or(0, |(repeats, _)| *repeats)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_flapping_condition_ends_only_after_a_quiet_time() {
        let (mut flapping, now) = (Flapping::default(), Instant::now());
        let ends = [(); 4].map(|()| {
            flapping.seen("a", true, now);
            flapping.may_end("a", now)
        });
        assert_eq!(ends, [true, true, true, false]);
        assert!(flapping.may_end("b", now));
        flapping.seen("a", false, now + QUIET / 2);
        assert!(!flapping.may_end("a", now + QUIET));
        let later = now + 2 * QUIET;
        assert!(flapping.may_end("a", later));
        flapping.seen("a", true, later);
        assert!(flapping.may_end("a", later));
    }
}
