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

use cairn_ledger::engine::apply::Proposal;
use cairn_ledger::hash::{self, Hash};
use openraft::EntryPayload;

use crate::locked;
use crate::types::Entry;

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

/// The newest proposals in this node's log, and the leaders.
#[derive(Debug, Default)]
struct Inner {
    proposals: BTreeMap<u64, Proposed>,
    leaders: BTreeMap<u64, u64>,
    fork: Option<String>,
}

/// The newest proposals in this node's log.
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
                "{} sent this node a log entry {before} that differs from the one that {} built on",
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
        drop(locked(&self.0).proposals.split_off(&index));
    }

    /// A description of the first fork that was detected.
    pub(crate) fn fork(&self) -> Option<String> {
        locked(&self.0).fork.clone()
    }
}

#[cfg(test)]
mod tests {
    use cairn_ledger::encoding::canonical;
    use cairn_proto::v1;
    use openraft::type_config::alias::CommittedLeaderIdOf;

    use super::*;
    use crate::types::{LogId, Payload, Types};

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
        assert!(fork.contains("a log entry 5 that differs"), "{fork}");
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
