//! Detects a leader that forks the Raft log, with the hashes of the newest proposals.
//!
//! Raft assumes that two entries with the same term and index are the same, so a malicious leader
//! could send each follower another one. Each proposal therefore contains the index and hash of the
//! newest proposal in its leader's log, and each node compares them with its own log when it
//! appends the proposal. If they differ, the log names the responsible leader: that of the term in
//! which the differing entry was made, according to the leader of the later proposal.
//!
//! A difference does not stop the node, because a malicious leader could then stop every honest
//! member with one wrong hash. The next certificate stops the members that have the wrong entries.
//! If they are too many for a certificate, people decide whose log counts.
//!
//! A proposal cannot name the one directly before it: several may be in flight, and the leader does
//! not know yet which of them Raft has accepted.

use std::collections::BTreeMap;
use std::sync::Mutex;

use cairn_ledger::apply::Proposal;
use cairn_ledger::hash::{self, Hash};
use openraft::EntryPayload;

use crate::locked;
use crate::types::{Entry, LogId};

/// How many proposals are remembered for the comparison: more than can be in flight.
const COMPARED: usize = 64;
/// How many terms are remembered with their leaders.
const TERMS: usize = 64;

/// A proposal in the log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
struct Proposed {
    term: u64,
    hash: Hash,
}

/// The newest proposals and terms in this node's log, and the leaders.
#[derive(Debug, Default)]
struct Inner {
    proposals: BTreeMap<u64, Proposed>,
    /// The terms in the log, by the index of their first entry, as far as this process has seen the
    /// log.
    terms: BTreeMap<u64, u64>,
    leaders: BTreeMap<u64, u64>,
    fork: Option<String>,
}

/// The newest proposals and terms in this node's log.
#[derive(Debug, Default)]
pub(crate) struct LogHashes(Mutex<Inner>);

fn keep_last<T>(map: &mut BTreeMap<u64, T>, most: usize) {
    while map.len() > most {
        map.pop_first();
    }
}

impl LogHashes {
    /// Notes that `leader` leads in `term`.
    pub(crate) fn leads(&self, term: u64, leader: u64) {
        let inner = &mut *locked(&self.0);
        inner.leaders.insert(term, leader);
        keep_last(&mut inner.leaders, TERMS);
    }

    /// The newest proposal in the log: its index, and the hash of its bytes.
    pub(crate) fn newest(&self) -> Option<(u64, Hash)> {
        let inner = locked(&self.0);
        let newest = inner.proposals.last_key_value();
        newest.map(|(index, known)| (*index, known.hash))
    }

    /// Notes an entry that will be appended, and compares the proposal that it names.
    pub(crate) fn appended(&self, entry: &Entry) {
        let (index, term) = (entry.log_id.index, *entry.log_id.leader_id);
        {
            let terms = &mut locked(&self.0).terms;
            if terms.last_key_value().is_none_or(|(_, last)| *last != term) {
                terms.insert(index, term);
                keep_last(terms, TERMS);
            }
        }
        let EntryPayload::Normal(payload) = &entry.payload else {
            return;
        };
        let hash = hash::plain(&payload.0);
        let inner = &mut *locked(&self.0);
        if let Some((before, named)) = Proposal::built_on(&payload.0)
            && let Some(known) = inner.proposals.get(&before)
            && known.hash != named
        {
            let led = |term| match inner.leaders.get(&term) {
                Some(leader) => format!("member {leader}, leader of term {term},"),
                None => format!("the leader of term {term}"),
            };
            let fork = format!(
                "{} sent this node another log entry {before} than {} built on",
                led(known.term),
                led(term)
            );
            tracing::error!("a leader forked the log: {fork}");
            inner.fork.get_or_insert(fork);
        }
        inner.proposals.insert(index, Proposed { term, hash });
        keep_last(&mut inner.proposals, COMPARED);
    }

    /// Notes that the log was truncated: entries from `index` on are removed.
    pub(crate) fn keep_below(&self, index: u64) {
        let inner = &mut *locked(&self.0);
        drop(inner.proposals.split_off(&index));
        drop(inner.terms.split_off(&index));
    }

    /// Whether a leader claims that an entry is `committed` that its own log does not contain. This
    /// is known if its log is the same as this one up to `before`, and this one has another entry
    /// at that index. Raft does not check this, and a follower that believed it would repeat the
    /// claim once it leads.
    pub(crate) fn denies(&self, before: Option<LogId>, committed: LogId) -> bool {
        let inner = locked(&self.0);
        let term_at = |index: u64| Some(*inner.terms.range(..=index).next_back()?.1);
        let same = before.is_some_and(|before| {
            committed.index <= before.index && term_at(before.index) == Some(*before.leader_id)
        });
        same && term_at(committed.index).is_some_and(|term| term != *committed.leader_id)
    }

    /// Whether this log may contain the entry `id`. False if it has another entry at that index.
    pub(crate) fn may_have(&self, id: LogId) -> bool {
        let inner = locked(&self.0);
        let mut up_to = inner.terms.range(..=id.index);
        match (up_to.next_back(), inner.terms.first_key_value()) {
            (Some((_, term)), _) => *term == *id.leader_id,
            // The entry is older than the known terms. Terms never decrease in a log.
            (None, Some((_, first))) => *id.leader_id <= *first,
            (None, None) => true,
        }
    }

    /// A description of the first fork that was detected.
    pub(crate) fn fork(&self) -> Option<String> {
        locked(&self.0).fork.clone()
    }
}

#[cfg(test)]
mod tests {
    use cairn_ledger::canonical;
    use cairn_proto::v1;
    use openraft::type_config::alias::CommittedLeaderIdOf;

    use super::*;
    use crate::types::{Payload, Types};

    /// A proposal with its own timestamp, which names the newest one in `log`.
    fn proposal(log: &LogHashes, term: u64, index: u64, timestamp_ms: u64) -> Entry {
        let built_on = log.newest().map(|(log_index, hash)| v1::BuiltOn {
            log_index,
            hash: hash.to_bytes(),
        });
        let proposal = v1::Proposal {
            timestamp_ms,
            built_on,
            ..v1::Proposal::default()
        };
        Entry {
            log_id: LogId::new(CommittedLeaderIdOf::<Types>::new(term), index),
            payload: EntryPayload::Normal(Payload(canonical::encode(&proposal))),
        }
    }

    #[test]
    fn what_a_leader_calls_committed_is_in_its_log() {
        let log = LogHashes::default();
        for (term, index) in [(1, 4), (1, 5), (3, 6), (3, 7)] {
            log.appended(&proposal(&log, term, index, index));
        }
        let id = |term, index| LogId::new(CommittedLeaderIdOf::<Types>::new(term), index);
        for (term, index, lie) in [(1, 5, false), (3, 5, true), (3, 6, false), (1, 6, true)] {
            let denied = log.denies(Some(id(3, 7)), id(term, index));
            assert_eq!(denied, lie, "{term} {index}");
        }
        assert!(!log.denies(Some(id(4, 7)), id(3, 5)), "its log may differ");
        assert!(!log.denies(Some(id(3, 7)), id(3, 2)), "unknown here");
        log.keep_below(6);
        assert!(!log.denies(Some(id(3, 7)), id(3, 6)));
    }

    #[test]
    fn entries_of_another_term_are_not_in_the_log() {
        let log = LogHashes::default();
        let id = |term, index| LogId::new(CommittedLeaderIdOf::<Types>::new(term), index);
        assert!(log.may_have(id(9, 9)), "nothing is known");
        for (term, index) in [(1, 4), (1, 5), (3, 6)] {
            log.appended(&proposal(&log, term, index, index));
        }
        for (term, index, may) in [
            (1, 0, true),
            (7, 0, false),
            (1, 4, true),
            (3, 5, false),
            (1, 6, false),
            (3, 6, true),
        ] {
            assert_eq!(log.may_have(id(term, index)), may, "{term} {index}");
        }
    }

    /// The logs of two followers, to which leader 1 sent different entries at index 5 in term 3.
    fn deceived(one: u64, other: u64) -> [LogHashes; 2] {
        [one, other].map(|time| {
            let log = LogHashes::default();
            log.leads(3, 1);
            log.appended(&proposal(&log, 3, 4, 1));
            log.appended(&proposal(&log, 3, 5, time));
            log
        })
    }

    #[test]
    fn who_was_sent_another_proposal_names_its_leader_with_the_next_one() {
        let [honest, deceived] = deceived(7, 8);
        let next = proposal(&honest, 3, 6, 9);
        honest.appended(&next);
        deceived.appended(&next);
        assert_eq!(honest.fork(), None);
        let fork = deceived.fork().unwrap();
        assert!(
            fork.starts_with("member 1, leader of term 3, sent"),
            "{fork}"
        );
        assert!(fork.contains("another log entry 5"), "{fork}");
    }

    #[test]
    fn a_leader_that_keeps_its_forks_apart_is_named_when_the_next_one_leads() {
        let [one, other] = deceived(7, 8);
        for log in [&one, &other] {
            log.appended(&proposal(log, 3, 6, 9));
            assert_eq!(log.fork(), None, "each is sent what fits");
            log.leads(4, 2);
        }
        let next = proposal(&one, 4, 8, 10);
        other.appended(&next);
        let fork = other.fork().unwrap();
        assert!(fork.starts_with("member 1, leader of term 3"), "{fork}");
        assert!(fork.contains("member 2, leader of term 4"), "{fork}");
    }

    #[test]
    fn what_was_cut_or_never_known_is_compared_with_nothing() {
        let [one, other] = deceived(7, 8);
        other.keep_below(5);
        other.appended(&proposal(&one, 3, 6, 9));
        assert_eq!(other.fork(), None);
        assert_eq!(LogHashes::default().newest(), None);
    }
}
