//! How much of the map the cache has loaded. It only decides about reads ahead, so a race does no harm.

use std::sync::atomic::Ordering::Relaxed;
use std::sync::atomic::{AtomicU8, AtomicU16};

use super::shard::Loss;

#[derive(Debug, Default)]
pub(super) struct Progress {
    /// The keys whose first byte is below this were loaded.
    next: AtomicU16,
    /// The greatest [`Loss`] since then.
    loss: AtomicU8,
}

impl Progress {
    pub(super) fn restart(&self) {
        self.next.store(0, Relaxed);
        self.loss.store(Loss::Nothing as u8, Relaxed);
    }

    pub(super) fn note(&self, loss: Loss) {
        if loss > Loss::Nothing {
            self.loss.fetch_max(loss as u8, Relaxed);
        }
    }

    pub(super) fn is_complete(&self) -> bool {
        self.next.load(Relaxed) > u8::MAX.into() && self.loss.load(Relaxed) == Loss::Nothing as u8
    }

    /// The first byte of the keys to load next. `None` after the last, or if they would only replace other pages.
    pub(super) fn next(&self) -> Option<u8> {
        let has_room = self.loss.load(Relaxed) < Loss::Pages as u8;
        self.next.load(Relaxed).try_into().ok().filter(|_| has_room)
    }

    /// Notes that the keys with this first byte were loaded, unless there was a restart meanwhile.
    pub(super) fn passed(&self, first_byte: u8) {
        let passed = first_byte.into();
        let _ = self
            .next
            .compare_exchange(passed, passed + 1, Relaxed, Relaxed);
    }
}
