//! Keeps a task from being reported as failed after it has sent an entry.
//!
//! A submission knows its own outcome. But a task can also end after a submission, for example while it fetches the
//! receipt, or can be abandoned during one.

use std::collections::BTreeSet;
use std::sync::{Mutex, MutexGuard, PoisonError};

use cairn_ledger::hash::{self, Hash};
use cairn_proto::v1::{self, EntryState};

use crate::cause_key::SESSION_CLOSED;
use crate::failure::Failure;
use crate::outbox::Outbox;

/// An outbox that remembers what one task has sent, such as a command or a call of a library.
#[derive(Debug, Default)]
pub struct SentEntries(Mutex<Sent>);

#[derive(Debug, Default)]
struct Sent {
    undecided: BTreeSet<Hash>,
    accepted: Accepted,
}

#[derive(Debug, Default, Clone, Copy)]
enum Accepted {
    #[default]
    None,
    One(Hash),
    Several,
}

impl SentEntries {
    /// Gives the task an unknown outcome if it was interrupted after it had sent an entry. A refusal stays as it is.
    pub fn explain(&self, failure: Failure) -> Failure {
        let is_interruption = failure.is_retryable() || failure.cause_key() == SESSION_CLOSED;
        if !is_interruption || failure.is_outcome_unknown() {
            return failure;
        }
        let sent = self.sent();
        let undecided = sent.undecided.iter().copied();
        match sent.accepted {
            Accepted::None if sent.undecided.is_empty() => failure,
            Accepted::One(id) => failure.undecided(undecided.chain([id])),
            Accepted::None | Accepted::Several => failure.undecided(undecided),
        }
    }

    fn sent(&self) -> MutexGuard<'_, Sent> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Outbox for SentEntries {
    fn keep(&self, entry: &v1::SignedEntry) -> Result<(), Failure> {
        self.sent().undecided.insert(hash::plain(&entry.envelope));
        Ok(())
    }

    fn decided(&self, status: &v1::EntryStatus) {
        let id = Hash::from_slice(&status.entry_id).unwrap_or_default();
        let mut sent = self.sent();
        sent.undecided.remove(&id);
        if status.state() != EntryState::Rejected {
            sent.accepted = match sent.accepted {
                Accepted::None => Accepted::One(id),
                Accepted::One(only) if only == id => Accepted::One(id),
                Accepted::One(_) | Accepted::Several => Accepted::Several,
            };
        }
    }

    fn refused(&self, id: &Hash) {
        self.sent().undecided.remove(id);
    }

    fn not_delivered(&self, id: &Hash) {
        self.refused(id);
    }
}

#[cfg(test)]
#[allow(clippy::unwrap_used)]
mod tests {
    use super::*;

    #[test]
    fn an_interruption_is_a_failure_only_until_an_entry_is_sent() {
        let sent = SentEntries::default();
        let entry = v1::SignedEntry::default();
        let id = hash::plain(&entry.envelope);
        let interrupted = || sent.explain(Failure::unknown("no node responds"));
        assert!(!interrupted().is_outcome_unknown());

        sent.keep(&entry).unwrap();
        assert_eq!(interrupted().entry_ids(), [id]);
        sent.not_delivered(&id);
        assert!(!interrupted().is_outcome_unknown());

        sent.decided(&v1::EntryStatus {
            entry_id: id.to_bytes(),
            state: EntryState::Certified.into(),
            ..Default::default()
        });
        assert_eq!(interrupted().entry_ids(), [id]);
        let conflict = sent.explain(Failure::refused("VERSION_CONFLICT", "one row conflicts"));
        assert!(!conflict.is_outcome_unknown());
    }
}
