//! In one term, a node votes for one candidate and one node leads; at one height, a member cosigns
//! one header, also after crashes. This checks the messages. (Bugs 1, 3 and 17 in `planted`.)

use std::collections::BTreeMap;

use bytes::Bytes;

use crate::frames::Ballot;
use crate::notes::Notes;

const NAME: &str = "one_vote_one_leader_one_cosignature";

/// The votes, leaders and cosignatures in all messages so far.
#[derive(Debug, Default)]
pub struct SentMessages {
    votes: BTreeMap<(u64, u64), u64>,
    leaders: BTreeMap<u64, u64>,
    cosigned: BTreeMap<(u64, u64), Bytes>,
}

impl SentMessages {
    pub fn voted(&mut self, notes: &Notes, voter: u64, (term, candidate): Ballot) {
        let first = *self.votes.entry((voter, term)).or_insert(candidate);
        if first != candidate {
            let what = format!("{voter} voted for {first} and for {candidate} in term {term}");
            notes.violation(NAME, what);
        }
    }

    /// Notes the leader of a term. Returns true for its first message.
    pub fn led(&mut self, notes: &Notes, (term, leader): Ballot) -> bool {
        let new = !self.leaders.contains_key(&term);
        let first = *self.leaders.entry(term).or_insert(leader);
        if first != leader {
            notes.violation(NAME, format!("{first} and {leader} lead in term {term}"));
        }
        new
    }

    /// Forgets the votes of `node` for itself that did not make it the leader. Nobody else may know of them, and
    /// they cannot count once that node is off for good.
    pub fn forget_lost_elections(&mut self, node: u64) {
        self.votes.retain(|(voter, term), candidate| {
            (*voter, *candidate) != (node, node) || self.leaders.get(term) == Some(&node)
        });
    }

    pub fn leader_of(&self, term: u64) -> Option<u64> {
        self.leaders.get(&term).copied()
    }

    pub fn cosigned(&mut self, notes: &Notes, member: u64, height: u64, hash: &Bytes) {
        let first = self.cosigned.entry((member, height));
        let first = first.or_insert_with(|| hash.clone());
        if first != hash {
            notes.violation(NAME, format!("{member} cosigned two headers at {height}"));
        }
    }

    /// The height of the newest header that `member` cosigned.
    pub fn highest(&self, member: u64) -> u64 {
        let mut of = self.cosigned.range((member, 0)..=(member, u64::MAX));
        of.next_back().map_or(0, |((_, height), _)| *height)
    }
}
