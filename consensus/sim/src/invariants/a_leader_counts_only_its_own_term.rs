//! A leader commits an entry of an earlier term only together with a later one of its own term,
//! unless an earlier leader had committed it. (Bug 4 in `planted`.)

use crate::frames::{Ballot, LogId};
use crate::invariants::one_vote_one_leader_one_cosignature::SentMessages;
use crate::notes::Notes;

const NAME: &str = "a_leader_counts_only_its_own_term";

/// What leaders have claimed to be committed.
#[derive(Debug, Default)]
pub struct Claims {
    highest: u64,
}

impl Claims {
    pub fn highest(&self) -> u64 {
        self.highest
    }

    /// Checks the claim of `leader` that all entries up to `committed` are committed.
    pub fn claims(
        &mut self,
        notes: &Notes,
        messages: &SentMessages,
        leader: Ballot,
        committed: LogId,
    ) {
        let (term, index) = committed;
        let own = term == leader.0;
        // It committed the entry itself when it led in that term, but has not announced it.
        let known = messages.leader_of(term) == Some(leader.1);
        // The first entry, which forms the cluster, has term 0.
        if index > self.highest && term > 0 && !own && !known {
            let what = format!("{leader:?} calls {committed:?} committed");
            notes.violation(NAME, what);
        }
        self.heard(committed);
    }

    /// Notes that the entry is committed, because a snapshot or a leader's claim covers it.
    pub fn heard(&mut self, (_, index): LogId) {
        self.highest = self.highest.max(index);
    }
}
