//! Which connections may have their signatures verified in a batch with those of others.
//!
//! After a batch has failed, each of its signatures is verified again, so one invalid signature slows down all calls of
//! the batch. Anybody can send such a signature, and anybody can repeat a recorded entry. But only an author has an
//! entry that the ledger has not seen yet. A stranger can copy such an entry only to a node that is behind, and then
//! slows down one group.

use std::sync::atomic::{AtomicBool, Ordering};

/// What a connection has submitted so far.
#[derive(Debug, Default)]
pub struct Reputation {
    has_sent_new_entry: AtomicBool,
    has_sent_invalid_signature: AtomicBool,
}

impl Reputation {
    /// Whether the connection's entries may share a batch.
    pub fn is_good(&self) -> bool {
        self.has_sent_new_entry.load(Ordering::Relaxed)
            && !self.has_sent_invalid_signature.load(Ordering::Relaxed)
    }

    /// Notes that an entry which this node did not know has been queued.
    pub fn note_new_entry(&self) {
        self.has_sent_new_entry.store(true, Ordering::Relaxed);
    }

    /// Notes an invalid signature. It is never forgotten, because a stranger may share a proxy's connection with authors.
    pub fn note_invalid_signature(&self) {
        self.has_sent_invalid_signature
            .store(true, Ordering::Relaxed);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_connection_shares_batches_from_its_first_new_entry_until_its_first_invalid_signature() {
        let reputation = Reputation::default();
        assert!(!reputation.is_good());
        reputation.note_new_entry();
        assert!(reputation.is_good());
        reputation.note_invalid_signature();
        reputation.note_new_entry();
        assert!(!reputation.is_good());
    }
}
